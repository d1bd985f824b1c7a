/** Looks up offsets for Kafka clients by position, time or leader epoch. Each query fails independently. */

import { mapConcurrently, type StratalogError } from '@stratalog/proto'
import type { EpochEnd, RecordReads } from '../../partition/kafka-read-path.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Isolation } from '../../partition/partition-types.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'

export interface TimeSearchablePartition
  extends Pick<Partition, 'awaitAcknowledged' | 'offsetForTimestamp' | 'maxTimestamp'> {
  readonly records: RecordReads
}

interface EpochAwareQuery extends NamedPartition {
  /** The client's current leader epoch; -1 = unknown. */
  readonly leaderEpoch: number
}

type TierPosition = 'earliest-local' | 'latest-tiered' | 'earliest-pending'

export interface RecordOffsetQuery extends EpochAwareQuery {
  /**
   * A number is a time in ms since 1970, and selects the first record at or after it. `earliest-local` is the first
   * offset on the leader's disk, `latest-tiered` the last in the bucket, and `earliest-pending` the one after that.
   */
  readonly position: 'earliest' | 'latest' | 'max-timestamp' | TierPosition | number
  /** With `committed`, no offset is found beyond the last stable offset, where the oldest open transaction begins. */
  readonly isolation: Isolation
}

/** Missing values are -1. */
export interface RecordOffset {
  readonly offset: number
  /** The record's timestamp, for a search by time. */
  readonly timestampMs: number
  readonly leaderEpoch: number
}

export interface EpochEndQuery extends EpochAwareQuery {
  /** The leader epoch whose end offset is requested. */
  readonly epoch: number
}

/** Maximum number of concurrent queries. They are limited because each may read from disk. */
const CONCURRENT_QUERIES = 8
const NOT_FOUND: RecordOffset = { offset: -1, timestampMs: -1, leaderEpoch: -1 }

export class RecordOffsets {
  readonly #findPartition: (query: NamedPartition) => TimeSearchablePartition | StratalogError
  readonly #toClientError: (error: unknown) => StratalogError

  /** @param toClientError converts an error for the client. */
  constructor(
    findPartition: (query: NamedPartition) => TimeSearchablePartition | StratalogError,
    toClientError: (error: unknown) => StratalogError,
  ) {
    this.#findPartition = findPartition
    this.#toClientError = toClientError
  }

  /** Returns results in query order. */
  offsets(queries: readonly RecordOffsetQuery[]): Promise<(RecordOffset | StratalogError)[]> {
    return this.#runAll(queries, offsetAt)
  }

  /** Returns the end offsets of leader epochs in query order (see KafkaReadPath.endOfEpoch); null for future epochs. */
  epochEnds(queries: readonly EpochEndQuery[]): Promise<(EpochEnd | null | StratalogError)[]> {
    return this.#runAll(queries, ({ records }, { epoch }) => records.endOfEpoch(epoch))
  }

  #runAll<Query extends EpochAwareQuery, Result>(
    queries: readonly Query[],
    runQuery: (partition: TimeSearchablePartition, query: Query) => Promise<Result>,
  ): Promise<(Result | StratalogError)[]> {
    return mapConcurrently(queries, CONCURRENT_QUERIES, async (query) => {
      try {
        const partition = orThrow(this.#findPartition(query))
        orThrow(partition.records.fault(query.leaderEpoch))
        return await runQuery(partition, query)
      } catch (error) {
        return this.#toClientError(error)
      }
    })
  }
}

async function offsetAt(
  partition: TimeSearchablePartition,
  { position, isolation }: RecordOffsetQuery,
): Promise<RecordOffset> {
  const { records } = partition
  if (position === 'earliest-local' || position === 'latest-tiered' || position === 'earliest-pending') {
    return tierOffset(records, position)
  }
  if (position !== 'earliest') await partition.awaitAcknowledged()
  const { start, end, stableEnd, leaderEpoch } = records.range()
  const latest = isolation === 'committed' ? stableEnd : end
  if (position === 'latest') return { offset: latest, timestampMs: -1, leaderEpoch }
  if (position === 'earliest') return { offset: start, timestampMs: -1, leaderEpoch: records.epochAt(start) }
  const isMax = position === 'max-timestamp'
  const hit = isMax ? await partition.maxTimestamp() : await partition.offsetForTimestamp(position)
  if (hit === null || (isolation === 'committed' && hit.offset >= records.range().stableEnd)) return NOT_FOUND
  return { offset: hit.offset, timestampMs: hit.timestamp, leaderEpoch: hit.leaderEpoch }
}

function tierOffset(records: RecordReads, position: TierPosition): RecordOffset {
  const { localStart, remoteEnd } = records.tiers()
  const at = (offset: number): RecordOffset => ({ offset, timestampMs: -1, leaderEpoch: records.epochAt(offset) })
  if (position === 'earliest-local') return at(localStart)
  if (remoteEnd === null) return NOT_FOUND
  return at(position === 'latest-tiered' ? remoteEnd - 1 : remoteEnd)
}
