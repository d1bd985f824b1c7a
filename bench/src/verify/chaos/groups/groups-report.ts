/** The report of the scenario `groups` as text. */
import { percentile } from '../../../perf/results/statistics.ts'
import { plainTable } from '../../../terminal/text-table.ts'
import { faultsLine, findingLines } from '../report.ts'
import { GROUP_VIOLATIONS } from './group-checker.ts'
import type { HandOverKind } from './hand-overs.ts'
import type { GroupReport } from './run-groups.ts'

const HAND_OVERS: Readonly<Record<HandOverKind, string>> = {
  released: 'released by one member, assigned to another',
  returned: 'released by a member, assigned to it again after its restart',
  'taken-over': 'after the last record of a member that died or was silent',
}

export function renderGroupReport(report: GroupReport): string {
  const { verdict, lastSettleMs, closesMs, settleTimes } = report
  const { writtenCount, processedCount, duplicateCount, lateCount, staleReadCount, groupEpochs, ownershipCount } =
    verdict
  const faults = Object.entries(verdict.faults).sort(([a], [b]) => (a < b ? -1 : 1))
  const faultCount = faults.reduce((sum, [, count]) => sum + count, 0)
  const share = ((100 * duplicateCount) / Math.max(1, processedCount)).toFixed(3)
  const faultRows = faults.map(([name, count]) => {
    const took = settleTimes.filter(({ fault }) => fault === name).map(({ tookMs }) => tookMs)
    return [name, count, ms(took, 0.5), ms(took, 1)]
  })
  const handOverRows = Object.entries(HAND_OVERS).map(([kind, text]) => {
    const took = verdict.handOvers.filter((each) => each.kind === kind).map(({ tookMs }) => tookMs)
    return [text, took.length, ms(took, 0.5), ms(took, 0.95), ms(took, 1)]
  })
  const lines = [
    plainTable(['fault', 'times', 'settled after it, ms (median)', 'max'], faultRows),
    plainTable(['a partition was not read', 'times', 'median, ms', 'p95', 'max'], handOverRows),
    faultsLine(report, faultCount, faults.length),
    `${writtenCount} records written, ${processedCount} processed: ${duplicateCount} of them duplicates (${share} %), ${lateCount} while the partition was lost`,
    `${staleReadCount} times a member that had been paused still processed records of a partition that another one owned`,
    `${groupEpochs} rebalances; ${ownershipCount} partition assignments`,
    `settled after the last fault: ${lastSettleMs === null ? 'never' : `${Math.round(lastSettleMs)} ms`}; members closed in ${ms(closesMs, 0.5)} ms (median), at most ${ms(closesMs, 1)} ms`,
    '',
  ]
  for (const { kind, count, examples } of verdict.violations) {
    lines.push(`VIOLATION ${kind}: ${count} (${GROUP_VIOLATIONS[kind]})`, ...examples.map((each) => `    ${each}`))
  }
  return ['', ...lines, ...findingLines(report)].join('\n')
}

function ms(values: readonly number[], share: number): string {
  return values.length === 0 ? '-' : percentile(values, share).toFixed(0)
}
