/** Looks up offsets by position or time, and splits ranges for parallel readers. Each query fails independently. */

import type { StratalogError } from '@stratalog/proto'
import type { LogSplit } from '../../log/split-points.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PartitionBounds } from '../../partition/partition-types.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { invalidField } from '../invalid-field.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'

export type SearchablePartition = Pick<
  Partition,
  'awaitAcknowledged' | 'bounds' | 'state' | 'offsetForTimestamp' | 'maxTimestamp' | 'splits' | 'topicId'
>

/** A query has either `anchor` or `timestampMs`. A timestamp selects the first record at or after that time. */
export interface OffsetQuery {
  readonly topic: string
  readonly partition: number
  readonly anchor: 'earliest' | 'latest' | 'max-timestamp' | null
  readonly timestampMs: number | null
}

export interface OffsetResponse extends Partial<PartitionBounds> {
  readonly topic: string
  readonly partition: number
  /** The offset that was found; -1 if there is none. */
  readonly offset: number
  /** The timestamp of the record found; -1 if there is none, and for `earliest` and `latest`. */
  readonly timestampMs: number
  readonly error?: StratalogError
}

export interface SplitQuery extends NamedPartition {
  /** -1 = the log start. */
  readonly startOffset: number
  /** Exclusive; -1 = the visible end, which is the end of the records that consumers can read. */
  readonly endOffset: number
  /** The approximate size of each split; 0 = one split for the whole range. */
  readonly targetBytes: number
}

export interface SplitResponse extends Partial<PartitionBounds> {
  readonly topic: string
  readonly partition: number
  readonly topicId?: Buffer
  readonly splits?: readonly LogSplit[]
  readonly error?: StratalogError
}

type FindPartition = (topic: string, partition: number, topicId?: Uint8Array) => SearchablePartition | StratalogError

/** Maximum queries per request. More would block the event loop and need too much memory. */
const OFFSET_QUERIES_MAX = 100_000
const SPLIT_QUERIES_MAX = 10_000
/** Maximum splits per response; each takes 40 bytes. */
const SPLITS_MAX = 100_000
/** Maximum concurrent queries per request, because each may read from disk. */
const CONCURRENT_OFFSET_QUERIES = 8
const CONCURRENT_SPLIT_QUERIES = 4

export class OffsetQueries {
  readonly #findPartition: FindPartition
  readonly #toClientError: (error: unknown) => StratalogError

  /** @param toClientError converts an error for the client, and logs unexpected ones. */
  constructor(findPartition: FindPartition, toClientError: (error: unknown) => StratalogError) {
    this.#findPartition = findPartition
    this.#toClientError = toClientError
  }

  /** Returns results in query order. Request-level errors: INVALID_REQUEST. */
  async listOffsets(queries: readonly OffsetQuery[]): Promise<readonly OffsetResponse[]> {
    const lookUp = (query: OffsetQuery) => this.#lookUpOffset(query)
    return (await Array.fromAsync(runInBatches(queries, OFFSET_QUERIES_MAX, CONCURRENT_OFFSET_QUERIES, lookUp))).flat()
  }

  /** Returns results in query order. Request-level errors: INVALID_REQUEST. */
  async planSplits(queries: readonly SplitQuery[]): Promise<readonly SplitResponse[]> {
    const responses: SplitResponse[] = []
    let splitCount = 0
    for await (const batchResults of runInBatches(queries, SPLIT_QUERIES_MAX, CONCURRENT_SPLIT_QUERIES, (query) =>
      this.#planPartitionSplits(query),
    )) {
      for (const { splits } of batchResults) splitCount += splits?.length ?? 0
      if (splitCount > SPLITS_MAX) {
        throw invalidField('queries', `more than ${SPLITS_MAX} splits: ask for fewer partitions, or larger splits`)
      }
      responses.push(...batchResults)
    }
    return responses
  }

  async #lookUpOffset(query: OffsetQuery): Promise<OffsetResponse> {
    const { topic, partition } = query
    try {
      const replica = this.#servingPartition(topic, partition)
      await replica.awaitAcknowledged()
      const bounds = replica.bounds()
      return { topic, partition, ...bounds, ...(await search(replica, bounds, query)) }
    } catch (error) {
      return { topic, partition, offset: -1, timestampMs: -1, error: this.#toClientError(error) }
    }
  }

  async #planPartitionSplits(query: SplitQuery): Promise<SplitResponse> {
    const { topic, partition, topicId, targetBytes } = query
    try {
      const replica = this.#servingPartition(topic, partition, topicId)
      await replica.awaitAcknowledged()
      const bounds = replica.bounds()
      const { start, end } = rangeOf(query, bounds)
      return {
        topic,
        partition,
        topicId: replica.topicId,
        ...bounds,
        splits: await replica.splits(start, end, targetBytes),
      }
    } catch (error) {
      return { topic, partition, error: this.#toClientError(error) }
    }
  }

  #servingPartition(topic: string, partition: number, topicId?: Uint8Array): SearchablePartition {
    const replica = orThrow(this.#findPartition(topic, partition, topicId))
    const state = replica.state()
    if (state.kind === 'unavailable') throw state.error
    return replica
  }
}

/** Runs the queries `concurrency` at a time. Errors: INVALID_REQUEST if there are more than `countMax`. */
async function* runInBatches<Query, Result>(
  queries: readonly Query[],
  countMax: number,
  concurrency: number,
  runQuery: (query: Query) => Promise<Result>,
): AsyncGenerator<readonly Result[]> {
  if (queries.length > countMax) {
    throw invalidField('queries', `${queries.length} queries exceed the limit of ${countMax} per call`)
  }
  for (let first = 0; first < queries.length; first += concurrency) {
    yield await Promise.all(queries.slice(first, first + concurrency).map(runQuery))
  }
}

type Hit = Pick<OffsetResponse, 'offset' | 'timestampMs'> & { readonly leaderEpoch: number }

async function search(
  partition: SearchablePartition,
  { logStartOffset, visibleEnd, leaderEpoch }: PartitionBounds,
  { anchor, timestampMs }: OffsetQuery,
): Promise<Hit> {
  if (timestampMs === null) {
    if (anchor === 'earliest') return { offset: logStartOffset, timestampMs: -1, leaderEpoch }
    if (anchor === 'latest') return { offset: visibleEnd, timestampMs: -1, leaderEpoch }
    if (anchor === null) throw invalidField('position', 'an offset query needs an anchor (1 to 3) or a timestamp')
  }
  const hit = timestampMs === null ? await partition.maxTimestamp() : await partition.offsetForTimestamp(timestampMs)
  if (hit === null) return { offset: -1, timestampMs: -1, leaderEpoch }
  return { offset: hit.offset, timestampMs: hit.timestamp, leaderEpoch: hit.leaderEpoch }
}

function rangeOf(
  { startOffset, endOffset }: SplitQuery,
  bounds: PartitionBounds,
): { readonly start: number; readonly end: number } {
  if (startOffset < -1) throw invalidField('start_offset', `start_offset is ${startOffset}; -1 is the log start offset`)
  if (endOffset < -1) throw invalidField('end_offset', `end_offset is ${endOffset}; -1 is the visible end`)
  const start = startOffset === -1 ? bounds.logStartOffset : startOffset
  const end = endOffset === -1 ? bounds.visibleEnd : endOffset
  if (end < start && endOffset !== -1) {
    throw invalidField('end_offset', `end_offset ${end} is below start_offset ${start}`)
  }
  return { start, end }
}
