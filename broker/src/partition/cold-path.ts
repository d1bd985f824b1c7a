/**
 * Reads the part of a partition that is only in the bucket: from the log start up to the local start.
 *
 * Invariant: a failure of the bucket is reported as STORAGE_ERROR, which clients retry. It never marks the replica as
 * corrupt, and never becomes OFFSET_OUT_OF_RANGE, at which consumers would skip records.
 */
import type { HistorySplit, Pointer } from '@stratalog/bucket'
import { isStratalogError, StratalogError, toLeaderEpoch, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import type { TimestampHit } from '../log/log-reader.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ReadOptions } from '../log/segment-read.ts'
import type { Listeners } from '../runtime/listeners.ts'
import type { TickLoop } from '../runtime/tick-loop.ts'
import { PartitionRead, type PendingLoad, withoutDeleted } from './partition-read.ts'

/** A range of a partition's history. The end is exclusive. */
export interface ColdRange {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly pointer: Pointer
  readonly startOffset: number
  readonly endOffset: number
}

/** The current history of a partition in the bucket, for a replica that a recovery starts from it. */
export interface SurvivingHistory {
  readonly pointer: Pointer
  /** The leader epoch at its last offset. */
  readonly endEpoch: number
  /** The end of its last batch that readers see. */
  readonly visibleEnd: number
  /** Yields the batches of the whole history, or of its last 16 MiB or so, in order and in groups. */
  batches(part: 'all' | 'newest'): AsyncIterable<readonly Buffer[]>
}

/** A broker's access to history; `tiering` implements it. All methods fail with the errors of the object store. */
export interface ColdReads {
  /**
   * Returns cached batches from the one that contains the range's start: at most `maxBytes`, but at least one if the
   * range has any. Otherwise starts to load them.
   */
  tryRead(range: ColdRange, maxBytes: number): Pick<PartitionRead, 'chunks' | 'nextOffset'> | PendingLoad
  offsetForTimestamp(
    range: ColdRange,
    timestampMs: number,
  ): Promise<{ readonly offset: number; readonly timestamp: number; readonly leaderEpoch: number } | null>
  greatestTimestamp(range: ColdRange): Promise<number>
  splits(range: ColdRange, targetBytes: number): Promise<readonly HistorySplit[]>
  /** Returns null if the bucket has no history of the partition. */
  openHistory(topicId: string, partition: number): Promise<SurvivingHistory | null>
  /** Whether new replicas skip the part of a log that the bucket has. */
  readonly copiesOnlyTail: boolean
}

export interface ColdReadOptions extends Pick<ReadOptions, 'admission' | 'enoughBytes'> {
  /**
   * Whether a read waits for batches that are not cached. Default true. Otherwise it returns none, and the partition's
   * listeners are called when they have arrived.
   */
  readonly waitsForBucket?: boolean
}

/** The parts of a replica that this path uses. */
interface ColdParts {
  readonly topic: string
  readonly partition: number
  readonly log: PartitionLog
  readonly context: { readonly ticks: TickLoop; readonly coldReads?: () => ColdReads | undefined }
}

/** A waiting read fails after this time. The download continues, so that a retry finds the batches. */
const WAIT_MS_MAX = 10_000

export class ColdPath {
  readonly #parts: ColdParts
  readonly #topicId: string
  readonly #changes: Listeners
  readonly #pointer: () => Pointer | null
  readonly #watchedLoads = new WeakSet<PendingLoad>()

  constructor(parts: ColdParts, topicId: string, changes: Listeners, pointer: () => Pointer | null) {
    this.#parts = parts
    this.#topicId = topicId
    this.#changes = changes
    this.#pointer = pointer
  }

  /** Whether the offset is readable, but not on this disk. */
  has(offset: number): boolean {
    const { log } = this.#parts
    return offset < log.localStartOffset && offset >= log.readableFrom
  }

  /**
   * Reads from an offset that this path {@link has}. If no batches lie between there and the local start, the result is
   * empty and its `nextOffset` is the local start. Returns null if the offset was deleted during a wait.
   */
  async read(from: number, maxBytes: number, options: ColdReadOptions): Promise<PartitionRead | null> {
    const { log } = this.#parts
    const { admission, enoughBytes = maxBytes, waitsForBucket = true } = options
    while (this.has(from)) {
      const found = this.#guard(() => this.#reads.tryRead(this.#rangeFrom(from), Math.min(maxBytes, enoughBytes)))
      if ('chunks' in found) {
        const read = new PartitionRead(found.chunks, found.nextOffset, 'bucket')
        if (read.sizeBytes === 0) return read
        return admission?.admit(read.sizeBytes) === false
          ? new PartitionRead([], from)
          : withoutDeleted(read, log.readableFrom)
      }
      if (!waitsForBucket) return this.#notifyAfter(found, from)
      await this.#waitFor(found)
    }
    return null
  }

  /** Returns the offset after the last record below `offset`; the log start if there is none. */
  async recordsEndBelow(offset: number): Promise<number> {
    const { log } = this.#parts
    // The bucket is read forwards only, so the search goes back in steps of growing size.
    for (let end = offset, step = 1; end > log.readableFrom; end -= step, step *= 2) {
      let recordsEnd: number | null = null
      for (let from = Math.max(log.readableFrom, end - step); from < end;) {
        const read = await this.read(from, 1, {})
        const batch = read?.chunks[0]
        if (read === null || batch === undefined || baseOffsetOf(batch, 0) >= offset) break
        recordsEnd = Math.min(offset, lastOffsetOf(batch, 0) + 1)
        from = recordsEnd
      }
      if (recordsEnd !== null) return recordsEnd
    }
    return log.readableFrom
  }

  /** Searches only below the local start. */
  async offsetForTimestamp(timestampMs: number): Promise<TimestampHit | null> {
    const hit = await this.#search(null, (range) => this.#reads.offsetForTimestamp(range, timestampMs))
    return (
      hit && { offset: toOffset(hit.offset), timestamp: hit.timestamp, leaderEpoch: toLeaderEpoch(hit.leaderEpoch) }
    )
  }

  /** The greatest timestamp below the local start; -1 if there is none. */
  greatestTimestamp(): Promise<number> {
    return this.#search(-1, (range) => this.#reads.greatestTimestamp(range))
  }

  /** Splits a range that ends at or below the local start. */
  splits(startOffset: number, endOffset: number, targetBytes: number): Promise<readonly HistorySplit[]> {
    return this.#search([], (range) => this.#reads.splits({ ...range, startOffset, endOffset }, targetBytes))
  }

  get #reads(): ColdReads {
    const coldReads = this.#parts.context.coldReads?.()
    if (coldReads !== undefined) return coldReads
    throw new StratalogError('INVALID_CONFIG', 'this broker has no remote.storage.url', {
      hint: 'Set remote.storage.url on all brokers.',
    })
  }

  #rangeFrom(startOffset: number): ColdRange {
    const { log, partition } = this.#parts
    const pointer = this.#pointer()
    if (pointer === null) throw new StratalogError('BUCKET_UNAVAILABLE', 'its manifest has not been found yet')
    return { topicId: this.#topicId, partition, pointer, startOffset, endOffset: log.localStartOffset }
  }

  async #search<Found>(none: Found, search: (range: ColdRange) => Promise<Found>): Promise<Found> {
    const { readableFrom } = this.#parts.log
    if (!this.has(readableFrom)) return none
    try {
      return await search(this.#rangeFrom(readableFrom))
    } catch (error) {
      throw this.#clientError(error)
    }
  }

  #notifyAfter(load: PendingLoad, from: number): PartitionRead {
    if (!this.#watchedLoads.has(load)) {
      this.#watchedLoads.add(load)
      void load.done.then(() => this.#changes.notify())
    }
    return new PartitionRead([], from, load)
  }

  #waitFor(load: PendingLoad): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#parts.context.ticks.clock.schedule(WAIT_MS_MAX, () => {
        reject(this.#clientError(new StratalogError('BUCKET_UNAVAILABLE', `no response within ${WAIT_MS_MAX} ms`)))
      })
      void load.done.then(cancelTimer).then(resolve)
    })
  }

  #guard<Result>(read: () => Result): Result {
    try {
      return read()
    } catch (error) {
      throw this.#clientError(error)
    }
  }

  #clientError(cause: unknown): unknown {
    if (!isStratalogError(cause)) return cause
    const { topic, partition, log } = this.#parts
    const message = `records of ${topic}-${partition} below offset ${log.localStartOffset} cannot be read from the bucket: ${cause.message}`
    const metadata = { reason: 'bucket', bucketError: cause.code }
    return StratalogError.withoutStack('STORAGE_ERROR', message, { topic, partition, hint: cause.hint, metadata })
  }
}
