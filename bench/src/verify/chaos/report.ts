/** Renders the report of the fault-injection scenario `chaos` as text. */

import { plainTable } from '../../terminal/text-table.ts'
import { ANOMALIES, type Verdict } from '../history/index.ts'
import type { FaultGaps } from '../history/unavailability.ts'
import type { FaultRunReport } from './fault-run.ts'
import type { IdleReport } from './idle-partitions.ts'
import { FAULTS_BY_NAME } from './nemesis/faults.ts'

export interface ChaosReport extends FaultRunReport {
  readonly verdict: Verdict
  /** The write outages of each injected fault. */
  readonly faults: readonly FaultGaps[]
  readonly recoveriesMs: readonly { readonly fault: string; readonly tookMs: number }[]
  /** The clients' counters, by name. */
  readonly notes: Readonly<Record<string, number>>
  /** How many batches, and how many bytes, were compared between replicas. */
  readonly comparedBatches: number
  readonly comparedBytes: number
  /** Null if the run has no idle partitions or their check failed. */
  readonly idle: IdleReport | null
}

type FaultTexts = Readonly<Record<string, { readonly text: string }>>

export function renderReport(report: ChaosReport, kinds: FaultTexts = FAULTS_BY_NAME): string {
  const { verdict, notes, comparedBatches, comparedBytes, faults } = report
  const { totals } = verdict
  const lines = [
    renderFaults(report, kinds),
    '',
    faultsLine(report, faults.length, new Set(faults.map(({ fault }) => fault)).size),
    `${totals.invoked} values sent: ${totals.ok} acknowledged, ${totals.failed} refused, ${totals.unknown} unknown (${totals.unknownRead} of them read)`,
    `${totals.read} records read; ${totals.events} events checked; ${notes['duplicates'] ?? 0} retries deduplicated`,
    `${notes['seeks'] ?? 0} seeks, ${notes['subscriptions'] ?? 0} subscriptions, ${notes['answers'] ?? 0} end offset responses`,
    `${comparedBatches} batches (${(comparedBytes / 1e6).toFixed(1)} MB) compared between replicas`,
    ...(report.idle === null ? [] : [idleLine(report.idle)]),
    '',
    ...anomalyLines(verdict),
  ]
  return ['', ...lines, ...findingLines(report)].join('\n')
}

export function anomalyLines({ anomalies }: Verdict): string[] {
  return anomalies.flatMap(({ kind, illegal, count, examples }) => {
    const line = `${illegal ? 'ILLEGAL' : 'allowed'} ${kind}: ${count} (${ANOMALIES[kind].text})`
    return illegal ? [line, ...examples.map((example) => `    ${example}`)] : [line]
  })
}

function idleLine({ partitionCount, createMs, randomWriteCount, writeMs, readMs }: IdleReport): string {
  const [created, written, read] = [createMs, writeMs, readMs].map((ms) => (ms / 1000).toFixed(1))
  return (
    `${partitionCount} idle partitions created in ${created} s; ${randomWriteCount} records written to them under faults; ` +
    `in the end a record written to each in ${written} s, and all read in ${read} s`
  )
}

export function faultsLine({ tookMs, seed }: FaultRunReport, faultCount: number, kindCount: number): string {
  return `${faultCount} faults of ${kindCount} kinds in ${Math.round(tookMs / 1000)} s, seed ${seed}`
}

/** Returns a line for each problem, followed by the overall verdict. */
export function findingLines({ problems, valid, directory }: FaultRunReport): string[] {
  const verdict = valid ? 'no violation' : `VIOLATED; everything is kept in ${directory}`
  return [...problems.map((problem) => `VIOLATION ${problem}`), verdict]
}

/** Renders a row for each kind of fault, with its count, its longest write outages and its longest recovery. */
function renderFaults({ faults, recoveriesMs }: ChaosReport, kinds: FaultTexts): string {
  const names = [...new Set(faults.map(({ fault }) => fault))].sort()
  const rows = names.map((name) => {
    const occurrences = faults.filter(({ fault }) => fault === name)
    const recoveries = recoveriesMs.filter(({ fault }) => fault === name).map(({ tookMs }) => tookMs)
    return [
      name,
      occurrences.length,
      Math.round(Math.max(...occurrences.map(({ overallMs }) => overallMs))),
      Math.round(Math.max(...occurrences.map(({ partitionMs }) => partitionMs))),
      recoveries.length === 0 ? '-' : Math.round(Math.max(...recoveries)),
      kinds[name]?.text ?? '',
    ]
  })
  const head = ['fault', 'times', 'no write at all, ms', 'a partition, ms', 'recovered after, ms', 'what']
  return plainTable(head, rows, [0, 5])
}
