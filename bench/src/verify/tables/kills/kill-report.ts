/** The result of the kill scenario. */
import type { TopicRecord } from './check-table.ts'
import type { FaultCounts } from './process-killer.ts'

export interface TableReport {
  readonly topic: string
  /** The topic's committed records. */
  readonly records: readonly TopicRecord[]
  /** The number of records of aborted transactions that are in the log. */
  readonly abortedCount: number
  /** Includes expired snapshots. */
  readonly snapshotCount: number
  /** The number of snapshots that were read before they expired. */
  readonly checkedSnapshotCount: number
  /** The number of snapshots whose writer did not report them, as it was killed or did not learn the outcome. */
  readonly unreportedCount: number
  /** See `overlapCountOf`. */
  readonly overlapCount: number
  readonly mergeCount: number
  readonly sweptFileCount: number
  readonly problems: readonly string[]
}

export interface KillReport {
  readonly seed: number
  readonly durationMs: number
  readonly counts: FaultCounts
  /** The lines that the writers have printed on standard error. */
  readonly warnings: readonly string[]
  readonly tables: readonly TableReport[]
}

const PROBLEM_COUNT_MAX = 10

/** Returns the violations, and a note for each table whose writers did not overlap. */
export function problemsOf({ tables }: KillReport): string[] {
  return tables.flatMap(({ topic, problems, overlapCount }) => {
    const all = overlapCount === 0 ? ['its writers did not overlap', ...problems] : problems
    return all.slice(0, PROBLEM_COUNT_MAX).map((problem) => `${topic}: ${problem}`)
  })
}

export function renderKillReport({ seed, durationMs, counts, warnings, tables }: KillReport): string {
  const faults = `${counts.writerKills} writer kills, ${counts.brokerKills} broker kills, ${counts.pauses} pauses`
  const codeCounts = new Map<string, number>()
  for (const line of warnings) {
    const code = /"code":"(\w+)"/.exec(line)?.[1] ?? line
    codeCounts.set(code, (codeCounts.get(code) ?? 0) + 1)
  }
  return [
    `seed ${seed}, ${Math.round(durationMs / 1000)} s: ${faults}`,
    ...tables.map(renderTable),
    `warnings of the writers: ${[...codeCounts].map(([code, count]) => `${count} ${code}`).join(', ') || 'none'}`,
  ].join('\n')
}

function renderTable(table: TableReport): string {
  const figures = [
    `${table.records.length} committed and ${table.abortedCount} aborted records`,
    `${table.snapshotCount} snapshots (${table.checkedSnapshotCount} checked, ${table.unreportedCount} not reported)`,
    `${table.overlapCount} changes between live writers`,
    `${table.mergeCount} merges`,
    `${table.sweptFileCount} files swept`,
  ]
  return `${table.topic}: ${figures.join(', ')}`
}
