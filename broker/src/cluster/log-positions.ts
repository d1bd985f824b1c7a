/**
 * Queries partition leaders for log bounds, the offset for a time, and the time of an offset. All leaders are queried
 * concurrently, and one that does not respond is skipped.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { decodeBatch, iterateBatches } from '@stratalog/proto/records'
import type { Partition } from '../partition/partition.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { afterElection } from './after-election.ts'
import type { BrokerContext } from './broker-context.ts'
import type { PartitionLeaders } from './cluster-types.ts'
import { nullOnError } from './leader-requests.ts'
import { LOG_POSITIONS, type LogPosition, type PositionQuery } from './peer-requests.ts'

export type { LogPosition, PositionQuery } from './peer-requests.ts'

type Context = Pick<BrokerContext, 'clock' | 'image' | 'registry' | 'requests'>

/** Maximum number of concurrent lookups, each of which may read from disk. */
const CONCURRENT_READS_MAX = 8
/** For a batch above this size, the first record's timestamp is used instead of decoding the batch. */
const DECODED_BYTES_MAX = 1024 * 1024

/** Each broker has one instance. */
export class LogPositions {
  /** Limits concurrent reads across all requests, because each read holds a batch in memory. */
  readonly #readSemaphore = new Semaphore(CONCURRENT_READS_MAX)
  readonly #context: Context
  readonly #leaders: Pick<PartitionLeaders, 'leaderOf'>

  constructor(context: Context, leaders: Pick<PartitionLeaders, 'leaderOf'>) {
    this.#context = context
    this.#leaders = leaders
    context.requests.serve(LOG_POSITIONS, (queries) => this.#lookUpLocally(queries))
  }

  /** Returns the results in query order; null where no leader responds. */
  async query(queries: readonly PositionQuery[]): Promise<readonly (LogPosition | null)[]> {
    const indexesByLeader = new Map<number, number[]>()
    for (const [index, { topicId, partition }] of queries.entries()) {
      const { leaderId } = this.#leaders.leaderOf(topicId, partition)
      if (leaderId !== null) indexesByLeader.getOrInsert(leaderId, []).push(index)
    }
    const results = new Array<LogPosition | null>(queries.length).fill(null)
    await Promise.all(
      [...indexesByLeader].map(async ([leaderId, indexes]) => {
        const selected = indexes.map((index) => queries[index]!)
        const positions = await nullOnError(this.#context.requests.send(leaderId, LOG_POSITIONS, selected))
        for (const [i, index] of indexes.entries()) results[index] = positions?.[i] ?? null
      }),
    )
    return results
  }

  /** Like {@link query}, but rides out a change of leaders. */
  async queryAfterElection(queries: readonly PositionQuery[]): Promise<readonly (LogPosition | null)[]> {
    let positions: readonly (LogPosition | null)[] = []
    await afterElection(this.#context.clock, async () => {
      positions = await this.query(queries)
      return positions.includes(null) ? null : positions
    })
    return positions
  }

  async #lookUpLocally(queries: readonly PositionQuery[]): Promise<(LogPosition | null)[]> {
    const positions: (LogPosition | null)[] = []
    for (let first = 0; first < queries.length; first += CONCURRENT_READS_MAX) {
      const chunk = queries.slice(first, first + CONCURRENT_READS_MAX)
      positions.push(...(await Promise.all(chunk.map((query) => this.#lookUpOne(query)))))
    }
    return positions
  }

  async #lookUpOne({ topicId, partition, offset, timestampMs }: PositionQuery): Promise<LogPosition | null> {
    const { image, registry } = this.#context
    const topic = image().topicsById.get(topicId)
    const replica = topic === undefined ? null : registry.get(topic.name, partition)
    if (replica === null || replica instanceof StratalogError || !replica.isServing) return null
    try {
      const { logStartOffset, visibleEnd, highWatermark } = replica.bounds()
      // A reader whose offset is below the log start skips the deleted records and continues at the log start.
      const next = offset === null ? null : Math.max(offset, logStartOffset)
      // If the reader has missed no record, the result reports a log start that is not beyond the reader's offset.
      const hasMissedNoRecords = offset !== null && replica.resumeOffset(offset) >= logStartOffset
      const open = replica.transactions.observeOldest()
      return {
        ...(open && { hold: { transaction: `${open.producerId}:${open.producerEpoch}`, ageMs: open.ageMs } }),
        logStartOffset: hasMissedNoRecords ? Math.min(offset, logStartOffset) : logStartOffset,
        visibleEnd,
        highWatermark,
        recordTimestampMs:
          next !== null && next < visibleEnd
            ? await this.#readSemaphore.run(() => recordTimestamp(replica, next))
            : null,
        offsetForTimestamp:
          timestampMs === null ? null : ((await replica.offsetForTimestamp(timestampMs))?.offset ?? null),
      }
    } catch (error) {
      if (isStratalogError(error)) return null
      throw error
    }
  }
}

/** The timestamp of the first record at or after `offset`; null if there is no such record or it has no timestamp. */
async function recordTimestamp(partition: Partition, offset: number): Promise<number | null> {
  const { bytes } = await partition.read(offset, 1)
  if (bytes === null) return null
  for (const { position, header } of iterateBatches(bytes)) {
    if (header.lastOffset < offset) continue
    if (header.baseOffset >= offset || header.sizeBytes > DECODED_BYTES_MAX)
      return timestampOrNull(header.baseTimestamp)
    const timestampMs = await withDecompressionLimit(header, async () => {
      for (const record of await decodeBatch(bytes, position)) if (record.offset >= offset) return record.timestamp
      return null
    })
    if (timestampMs !== null) return timestampOrNull(timestampMs)
  }
  return null
}

function timestampOrNull(timestampMs: number): number | null {
  return timestampMs < 0 ? null : timestampMs
}
