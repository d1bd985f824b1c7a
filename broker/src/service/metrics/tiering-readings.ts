/** Metrics of tiered storage. A broker that has neither a bucket nor tiered replicas reports none. */
import type { RequestKind, RequestOutcome } from '@stratalog/bucket'
import type { Partition } from '../../partition/partition.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import { isUploadOverdue } from '../bucket/tiered-partitions.ts'
import { type Reading, reading } from './reading.ts'

export interface TieringSources {
  /** Null if the broker has no bucket. */
  readonly tiering: Pick<Tiering, 'statuses' | 'requestCounts' | 'memoryBytes'> | null
  readonly registry: { all(): Iterable<Pick<Partition, 'history'>> }
}

const KINDS: readonly RequestKind[] = ['put', 'get', 'list', 'delete']
const OUTCOMES: readonly RequestOutcome[] = ['ok', 'not-found', 'unavailable', 'rejected']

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
