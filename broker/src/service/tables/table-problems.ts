/** Finds the problems of tables. Like those of consumer groups, they do not make the cluster unhealthy. */
import { formatCount, pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { formatDuration, joinNames } from '../format-text.ts'
import { type Problem, TABLE_CONSEQUENCES, type TableProblemKind } from '../health/problem.ts'
import type { MonitoredTable } from './table-monitor.ts'

interface Rule {
  readonly kind: TableProblemKind
  /** The words that follow the name of one table, and the number of several. */
  readonly predicates: readonly [one: string, several: string]
  /** Returns null if the table does not have this problem. */
  readonly find: (table: MonitoredTable, nowMs: number) => Pick<Problem, 'text' | 'sinceAtMs'> | null
}

/** Tables are briefly without a writer during a deployment. */
const WRITERLESS_GRACE_MS = 60_000
const GAP_RECENT_MS = 24 * 3_600_000
/** Maximum problems of one kind that are listed individually. A longer list is replaced by a single summary. */
const LISTED_MAX = 3

const GAP_EFFECTS = {
  deleted: 'were deleted before the writer read them.',
  truncated: 'were lost from the log and reused, so the table may have two rows for each.',
  compacted: 'lost tombstones to compaction before the writer read them, so the table may show deleted keys.',
}

const RULES: readonly Rule[] = [
  {
    kind: 'table-retention',
    predicates: ['lacks records that retention will soon delete', 'lack records that retention will soon delete'],
    find: ({ isRetentionAtRisk, retentionRisk, retentionLeftMs }) => {
      if (!isRetentionAtRisk) return null
      const share = `The oldest have used up ${Math.floor(100 * (retentionRisk ?? 0))}% of the topic's retention`
      const time = retentionLeftMs ? `, and retention.ms leaves them ${formatDuration(retentionLeftMs)}` : ''
      return { text: `${share}${time}. Raise the retention until the table has caught up.`, sinceAtMs: null }
    },
  },
  {
    kind: 'table-diverged',
    predicates: ['has diverged from its source', 'have diverged from their sources'],
    find: ({ contents }) => {
      // The reason names columns, which not every caller may see.
      const text = 'Its rows may be wrong until `stratalog table resync` repairs it.'
      return contents?.divergence ? { text, sinceAtMs: contents.divergence.foundAtMs } : null
    },
  },
  {
    kind: 'table-failed',
    predicates: ['has failed', 'have failed'],
    find: ({ error }) => error && { text: `${error.code}: ${error.message.replace(/\.$/, '')}.`, sinceAtMs: null },
  },
  {
    kind: 'table-without-writer',
    predicates: ['has no writer', 'have no writer'],
    find: (table, nowMs) => {
      if (!lacksWriter(table, nowMs)) return null
      const lag = table.lagRecords ? `It lacks ${pluralize(table.lagRecords, 'record')}. ` : ''
      return { text: `${lag}Start a writer with \`stratalog table run\`.`, sinceAtMs: table.writerlessSinceMs }
    },
  },
  {
    kind: 'table-stale',
    predicates: ['is stale', 'are stale'],
    find: (table, nowMs) => {
      if (!table.isOverdue || table.error !== null || lacksWriter(table, nowMs)) return null
      const stalenessMs = table.stalenessMs ?? 0
      const lag = `It lacks ${pluralize(table.lagRecords ?? 0, 'record')}, of which the oldest has waited ${formatDuration(stalenessMs)}.`
      const advice = table.contents === null ? ' The brokers find no table; they need access to its location.' : ''
      return { text: lag + advice, sinceAtMs: nowMs - stalenessMs }
    },
  },
  {
    kind: 'table-gap',
    predicates: ['has a new gap', 'have new gaps'],
    find: ({ contents }, nowMs) => {
      const gap = contents?.gaps.at(-1)
      if (gap === undefined || nowMs - gap.foundAtMs >= GAP_RECENT_MS) return null
      const offsets = `Offsets ${formatCount(gap.startOffset)} to ${formatCount(gap.endOffset - 1)} of partition ${gap.partition}`
      return { text: `${offsets} ${GAP_EFFECTS[gap.cause]}`, sinceAtMs: gap.foundAtMs }
    },
  },
]

export function tableProblems(tables: readonly MonitoredTable[], nowMs: number): Problem[] {
  return RULES.flatMap(({ kind, predicates: [one, several], find }): Problem[] => {
    const consequence = TABLE_CONSEQUENCES[kind]
    const problems = tables.flatMap((table) => {
      const { topic } = table
      const found = find(table, nowMs)
      const [title, command] = [`The table of topic ${topic} ${one}`, cli`table describe ${topic}`]
      return found === null ? [] : [{ kind, consequence, title, ...found, place: { topic }, command }]
    })
    if (problems.length <= LISTED_MAX) return problems
    const times = problems.flatMap(({ sinceAtMs }) => sinceAtMs ?? [])
    const summary = {
      title: `${pluralize(problems.length, 'table')} ${several}`,
      text: `Their topics are ${joinNames(problems.map(({ place }) => place.topic))}.`,
      sinceAtMs: times.length === 0 ? null : times.reduce((min, each) => Math.min(min, each)),
    }
    return [{ kind, consequence, ...summary, place: {}, command: 'stratalog table list' }]
  })
}

function lacksWriter({ writerlessSinceMs }: MonitoredTable, nowMs: number): boolean {
  return writerlessSinceMs !== null && nowMs - writerlessSinceMs >= WRITERLESS_GRACE_MS
}
