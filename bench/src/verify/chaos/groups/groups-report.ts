/**
 * Renders the report of the fault-injection scenario `groups` as text. A consumer group has "settled" when it is
 * stable again after a fault, with all of its members and with an owner for every partition.
 */
import { percentile } from '../../../perf/results/statistics.ts'
import { plainTable } from '../../../terminal/text-table.ts'
import { faultsLine, findingLines } from '../report.ts'
import { GROUP_VIOLATIONS } from './group-checker.ts'
import type { HandOverKind } from './hand-overs.ts'
import type { GroupReport } from './run-groups.ts'

const HANDOVER_DESCRIPTIONS: Readonly<Record<HandOverKind, string>> = {
  released: 'released by one member, assigned to another',
  returned: 'released by a member, assigned to it again after its restart',
  'taken-over': 'taken over from a dead or silent member (timed from its last record)',
}

export function renderGroupReport(report: GroupReport): string {
  const { verdict, lastSettleMs, closeDurationsMs, settleTimes } = report
  const { writtenCount, processedCount, duplicateCount, lateCount, staleReadCount, groupEpochs, ownershipCount } =
    verdict
  const faults = Object.entries(verdict.faults).sort(([a], [b]) => (a < b ? -1 : 1))
  const faultCount = faults.reduce((sum, [, count]) => sum + count, 0)
  const duplicatePercent = ((100 * duplicateCount) / Math.max(1, processedCount)).toFixed(3)
  const faultRows = faults.map(([name, count]) => {
    const durationsMs = settleTimes.filter(({ fault }) => fault === name).map(({ tookMs }) => tookMs)
    return [name, count, formatPercentile(durationsMs, 0.5), formatPercentile(durationsMs, 1)]
  })
  const handOverRows = Object.entries(HANDOVER_DESCRIPTIONS).map(([kind, text]) => {
    const durationsMs = verdict.handOvers.filter((each) => each.kind === kind).map(({ tookMs }) => tookMs)
    return [
      text,
      durationsMs.length,
      formatPercentile(durationsMs, 0.5),
      formatPercentile(durationsMs, 0.95),
      formatPercentile(durationsMs, 1),
    ]
  })
  const lines = [
    plainTable(['fault', 'count', 'median time to settle (ms)', 'max (ms)'], faultRows),
    plainTable(['handover', 'count', 'median read pause (ms)', 'p95', 'max'], handOverRows),
    faultsLine(report, faultCount, faults.length),
    `${writtenCount} records written, ${processedCount} processed: ${duplicateCount} of them duplicates (${duplicatePercent} %), ${lateCount} after their member began to lose the partition`,
    `${staleReadCount} stale reads (a resumed member processed a partition that another member owned)`,
    `${groupEpochs} rebalances; ${ownershipCount} partition assignments`,
    `settled after the last fault: ${lastSettleMs === null ? 'never' : `${Math.round(lastSettleMs)} ms`}; members closed in ${formatPercentile(closeDurationsMs, 0.5)} ms (median), at most ${formatPercentile(closeDurationsMs, 1)} ms`,
    '',
  ]
  for (const { kind, count, examples } of verdict.violations) {
    lines.push(`VIOLATION ${kind}: ${count} (${GROUP_VIOLATIONS[kind]})`, ...examples.map((each) => `    ${each}`))
  }
  return ['', ...lines, ...findingLines(report)].join('\n')
}

function formatPercentile(values: readonly number[], quantile: number): string {
  return values.length === 0 ? '-' : percentile(values, quantile).toFixed(0)
}
