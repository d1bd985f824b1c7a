/** Metrics of tables, tiered storage, transactions, schemas and keys. */

import type { RequestKind, RequestOutcome } from '@stratalog/bucket'
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { KeyIndexes } from '../../keys/key-indexes.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import { isUploadOverdue } from '../bucket/tiered-partitions.ts'
import type { KeyApi } from '../keys/key-api.ts'
import type { LazySchemaServices } from '../schemas/lazy-schema-services.ts'
import type { MonitoredTable } from '../tables/table-monitor.ts'
import type { OpenTransactions } from '../transactions/open-transactions.ts'
import { type Reading, reading } from './reading.ts'
import { OTHER_LABEL } from './topic-counters.ts'

export interface TieringSources {
  /** Null if the broker has no bucket. */
  readonly tiering: Pick<Tiering, 'statuses' | 'requestCounts' | 'memoryBytes'> | null
  readonly registry: { all(): Iterable<Pick<Partition, 'history'>> }
}

const KINDS: readonly RequestKind[] = ['put', 'get', 'list', 'delete']
const OUTCOMES: readonly RequestOutcome[] = ['ok', 'not-found', 'unavailable', 'rejected']

export interface TransactionSources {
  readonly coordinator: Pick<TransactionCoordinator, 'endCounts' | 'activeCoordinators'>
  readonly open: Pick<OpenTransactions, 'oldestAgeMs'>
}

export interface KeySources {
  readonly keys: Pick<KeyApi, 'local' | 'survey'>
  readonly keyIndexes: Pick<KeyIndexes, 'all' | 'storeFailure'>
}

type Aggregate = (a: number, b: number) => number
/** A table for which `select` returns no number has no series. */
type Metric = readonly [
  name: string,
  aggregate: Aggregate,
  select: (table: MonitoredTable) => number | null | undefined,
]

const sum: Aggregate = (a, b) => a + b
const { min, max } = Math

const METRICS: readonly Metric[] = [
  ['stratalog_table_staleness_seconds', max, ({ stalenessMs }) => toSeconds(stalenessMs)],
  ['stratalog_table_stale', sum, ({ isOverdue }) => Number(isOverdue)],
  ['stratalog_table_failed', sum, ({ error }) => Number(error !== null)],
  ['stratalog_table_diverged', sum, ({ contents }) => Number(Boolean(contents?.divergence))],
  ['stratalog_table_catalog_lag_commits', max, ({ contents }) => contents?.catalogLag],
  ['stratalog_table_writers', min, ({ writerCount }) => writerCount],
  ['stratalog_table_lag_records', sum, ({ lagRecords }) => lagRecords],
  ['stratalog_table_retention_risk_ratio', max, ({ retentionRisk }) => retentionRisk],
  ['stratalog_table_retention_left_seconds', min, ({ retentionLeftMs }) => toSeconds(retentionLeftMs)],
  ['stratalog_table_rows', sum, ({ contents }) => contents?.rowCount],
  ['stratalog_table_upsert', sum, ({ mode }) => Number(mode === 'upsert')],
  ['stratalog_table_files', sum, ({ contents }) => contents?.fileCount],
  ['stratalog_table_bytes', sum, ({ contents }) => contents?.sizeBytes],
  ['stratalog_table_last_commit_timestamp_seconds', min, ({ contents }) => toSeconds(contents?.updatedAtMs)],
  ['stratalog_table_rejected_records', sum, ({ contents }) => contents?.rejectedCount],
  ['stratalog_table_misfit_records', sum, ({ contents }) => contents?.misfitCount],
  ['stratalog_table_missed_offsets', sum, ({ contents }) => contents?.missedCount],
  ['stratalog_table_last_gap_timestamp_seconds', max, ({ contents }) => toSeconds(contents?.gaps.at(-1)?.foundAtMs)],
]

/**
 * Metrics of the tables that this broker monitors. The tables in the worst state get their own time series; the rest
 * are aggregated under one label.
 * @param tablesMax the maximum number of tables with their own series.
 */
export function* tableReadings(tables: readonly MonitoredTable[], tablesMax: number): Generator<Reading> {
  const hasProblem = (table: MonitoredTable): number =>
    Number(table.isOverdue || table.error !== null || table.isRetentionAtRisk || table.state === 'diverged')
  const rowCount = ({ contents }: MonitoredTable): number => contents?.rowCount ?? 0
  const ranked = tables.toSorted((a, b) => hasProblem(b) - hasProblem(a) || rowCount(b) - rowCount(a))
  for (const [name, aggregate, select] of METRICS) {
    let others: number | null = null
    for (const [rank, table] of ranked.entries()) {
      const value = select(table) ?? null
      if (value === null) continue
      if (rank < tablesMax) yield reading(name, value, { topic: table.topic })
      else others = others === null ? value : aggregate(others, value)
    }
    if (others !== null) yield reading(name, others, { topic: OTHER_LABEL })
  }
}

function toSeconds(ms: number | null | undefined): number | null {
  return typeof ms === 'number' ? ms / 1000 : null
}

/** Metrics of the key indexes, and of the requests that use them. */
export function* keyReadings({ keys, keyIndexes }: KeySources, topicsMax: number): Generator<Reading> {
  const { conflict, ...completed } = keys.local.counts
  for (const [operation, count] of Object.entries(completed)) {
    yield reading('stratalog_key_operations_total', count, { operation })
  }
  yield reading('stratalog_key_conflicts_total', conflict)
  const indexes = keyIndexes.all
  yield reading('stratalog_key_indexes_failed', indexes.filter(({ failure }) => failure !== null).length)
  yield reading('stratalog_key_index_store_failed', Number(keyIndexes.storeFailure !== null))
  yield reading('stratalog_key_index_topics_unusable', keys.survey.problems().length)
  const lags = new Map<string, number>()
  for (const { partition, lag } of indexes.toSorted((a, b) => b.lag - a.lag)) {
    const topic = lags.has(partition.topic) || lags.size < topicsMax ? partition.topic : OTHER_LABEL
    if (!lags.has(topic)) lags.set(topic, lag)
  }
  for (const [topic, lag] of lags) yield reading('stratalog_key_index_lag_records', lag, { topic })
}

/** Metrics of the schema registry and of schema validation. Reading them loads nothing. */
export function* schemaReadings(schemas: Pick<LazySchemaServices, 'loaded' | 'sizeBytesMax'>): Generator<Reading> {
  const { loaded, sizeBytesMax } = schemas
  yield reading('stratalog_schema_registry_schemas', loaded?.link.state.schemaCount ?? 0)
  yield reading('stratalog_schema_registry_bytes', loaded?.link.state.sizeBytes ?? 0)
  yield reading('stratalog_schema_registry_bytes_max', sizeBytesMax)
  yield reading('stratalog_schema_validation_rejected_records_total', loaded?.validator.rejectedCount ?? 0)
  for (const [cause, count] of loaded?.records.decoder.failureCounts ?? []) {
    yield reading('stratalog_schema_decode_failures_total', count, { cause })
  }
  // Updates the copy for the next scrape. A broker without registry requests would otherwise report an old size.
  loaded?.link.current().catch(() => undefined)
}

/** Metrics of the transactions that this broker coordinates, and of those that are open in its partitions and groups. */
export function* transactionReadings({ coordinator, open }: TransactionSources): Generator<Reading> {
  for (const [outcome, count] of Object.entries(coordinator.endCounts)) {
    yield reading('stratalog_transactions_total', count, { outcome })
  }
  const counts = { open: 0, committing: 0 }
  for (const active of coordinator.activeCoordinators()) {
    for (const { state } of active.summaries()) counts[state]++
  }
  for (const [state, count] of Object.entries(counts)) yield reading('stratalog_transactions_active', count, { state })
  yield reading('stratalog_transaction_oldest_open_seconds', open.oldestAgeMs / 1000)
}

/** Metrics of tiered storage. A broker that has neither a bucket nor tiered replicas reports none. */
export function* tieringReadings({ tiering, registry }: TieringSources): Generator<Reading> {
  if (tiering === null) {
    let count = 0
    for (const { history } of registry.all()) if (history?.needsBucket) count++
    if (count > 0) yield reading('stratalog_tiered_replicas_failing', count)
    return
  }
  const replicas = tiering.statuses()
  const leaders = replicas.filter(({ isLeader }) => isLeader)
  const pendingAgeMs = leaders.reduce((oldest, each) => Math.max(oldest, each.pendingAgeMs), 0)
  yield reading('stratalog_tiered_remote_bytes', sumOf(leaders, 'remoteBytes'))
  yield reading('stratalog_tiered_pending_bytes', sumOf(leaders, 'pendingBytes'))
  yield reading('stratalog_tiered_oldest_pending_seconds', pendingAgeMs / 1000)
  yield reading('stratalog_tiered_partitions_overdue', leaders.filter(isUploadOverdue).length)
  yield reading('stratalog_tiered_replicas_failing', replicas.filter(({ problem }) => problem !== null).length)
  yield reading('stratalog_tiered_memory_bytes', tiering.memoryBytes)
  // Every series starts at 0, because `rate()` does not count the first value of a new one.
  for (const kind of KINDS) {
    const counts = tiering.requestCounts.filter((each) => each.kind === kind)
    for (const outcome of OUTCOMES) {
      const count = counts.find((each) => each.outcome === outcome)?.count ?? 0
      yield reading('stratalog_bucket_requests_total', count, { kind, outcome })
    }
    if (kind === 'put' || kind === 'get')
      yield reading('stratalog_bucket_bytes_total', sumOf(counts, 'bytes'), { kind })
  }
}

function sumOf<Field extends string>(items: readonly Readonly<Record<Field, number>>[], field: Field): number {
  return items.reduce((sum, item) => sum + item[field], 0)
}
