/** Renders the report of the chaos scenario `queues` as text. */
import { percentile } from '../../../perf/results/statistics.ts'
import { faultsLine, findingLines } from '../report.ts'
import { QUEUE_VIOLATIONS } from './queue-checker.ts'
import type { QueueReport } from './run-queues.ts'

export function renderQueueReport(report: QueueReport): string {
  const { verdict } = report
  const { storedCount, deliveryCount, repeatedCount, deadCount, repeatedDeadCount, waitsMs, violations } = verdict
  const counts = Object.values(verdict.faults)
  const faultCount = counts.reduce((sum, count) => sum + count, 0)
  const waitMs = (quantile: number): string => (waitsMs.length === 0 ? '-' : percentile(waitsMs, quantile).toFixed(0))
  const lines = [
    faultsLine(report, faultCount, counts.length),
    `${storedCount} jobs put, delivered ${deliveryCount} times: ${repeatedCount} done more than once, ${deadCount} dead, ${repeatedDeadCount} of them twice`,
    `without a fault a job waited ${waitMs(0.5)} ms for a worker (median), p99 ${waitMs(0.99)} ms, at most ${waitMs(1)} ms`,
    '',
  ]
  for (const { kind, count, examples } of violations) {
    lines.push(`VIOLATION ${kind}: ${count} (${QUEUE_VIOLATIONS[kind]})`, ...examples.map((each) => `    ${each}`))
  }
  return ['', ...lines, ...findingLines(report)].join('\n')
}
