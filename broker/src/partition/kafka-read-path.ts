/**
 * Reads a partition for Kafka clients, which see only batches with records and none of Raft's control batches.
 *
 * ```
 *  log    | control | data | emptied by compaction | data | control | ...
 *         ^ log start                                     ^         ^ high watermark
 *  shown  ^ start                                         ^ end
 * ```
 * Commit markers are hidden as well. Abort markers are returned, because clients filter out aborted records themselves.
 * Offsets without a batch are gaps, as after compaction. A reader's position may be anywhere from the log start to the
 * high watermark.
 * Errors of all reads: OFFSET_OUT_OF_RANGE, PARTITION_DAMAGED, STORAGE_ERROR, and any error from {@link ServingErrors}.
 */

import { type Offset, StratalogError, toOffset } from '@stratalog/proto'
import {
  type AbortedTransaction,
  abortedTransactionIn,
  baseOffsetOf,
  encodeTransactionMarker,
  isControl,
  isTransactional,
  NO_TIMESTAMP,
  recordCountOf,
  sizeOf,
  stampBatch,
} from '@stratalog/proto/records'
import type { BatchRange } from '../log/batch-range.ts'
import { LogOffsetOutOfRangeError } from '../log/log-errors.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ReadOptions } from '../log/segment-read.ts'
import type { Listeners } from '../runtime/listeners.ts'
import type { ColdReadOptions } from './cold-path.ts'
import { outOfRange } from './partition-errors.ts'
import { PartitionRead, visibleSlicesOf, withoutDeleted } from './partition-read.ts'
import type { Isolation, ReplicaParts } from './partition-types.ts'
import { readTiered } from './tiered-read.ts'

/** A leader that has only missed an election steps down well within this time. */
const WAIT_MS = 3000
/** These bound the elections that a client can cause, and the epochs that it can use up. */
const ELECTION_COUNT_MAX = 3
const EPOCH_MAX = 2 ** 24

/**
 * Raises a partition's leader epoch above one that Kafka clients remember from a lost history, such as a deleted topic of
 * the same name. They ignore metadata with a lower epoch, and would retry for ever.
 */
class LostEpochs {
  #since: { readonly leaderEpoch: number; readonly monotonicMs: number } | null = null
  #electionCount = 0

  /** Call it when a client knows a later epoch than the replica. */
  onEpochAhead({ group, context }: ReplicaParts, knownEpoch: number): void {
    const { leaderId, leaderEpoch } = group
    if (leaderId !== context.brokerId || knownEpoch >= EPOCH_MAX || this.#electionCount >= ELECTION_COUNT_MAX) return
    // In a site that is cut off, the epoch may be that of the promoted one.
    const remoteIds = [...(context.remoteBrokers?.() ?? [])]
    if (remoteIds.length > 0 && !remoteIds.some((id) => context.groups.isUp(id))) return
    const monotonicMs = context.ticks.clock.monotonicMs()
    if (this.#since?.leaderEpoch !== leaderEpoch) this.#since = { leaderEpoch, monotonicMs }
    if (monotonicMs - this.#since.monotonicMs < WAIT_MS) return
    this.#electionCount++
    this.#since = null
    group.campaignAbove(knownEpoch)
  }
}

export interface RecordRange {
  /** The offset after the last deleted record. */
  readonly start: number
  /** Exclusive end of the committed records. */
  readonly end: number
  /** Exclusive end of the records before the first undecided transaction. */
  readonly stableEnd: number
  readonly leaderEpoch: number
}

export interface RecordReadOptions
  extends Pick<ReadOptions, 'memory' | 'admission'>,
    Pick<ColdReadOptions, 'waitsForBucket'> {
  /** Default `uncommitted`, as in Kafka. */
  readonly isolation?: Isolation
}

/**
 * The batches of a read and, for read-committed clients, the aborted transactions to filter out, ordered by first
 * offset.
 */
export class RecordRead extends PartitionRead {
  readonly aborted: readonly AbortedTransaction[]

  constructor(
    { chunks, nextOffset, source }: Pick<PartitionRead, 'chunks' | 'nextOffset' | 'source'>,
    aborted: readonly AbortedTransaction[],
  ) {
    super(chunks, nextOffset, source)
    this.aborted = aborted
  }
}

export interface EpochEnd {
  readonly epoch: number
  /** Exclusive. */
  readonly endOffset: number
}

export type RecordReads = Pick<KafkaReadPath, keyof KafkaReadPath>

/** How long a leader waits for its followers to confirm its leadership. */
const CONFIRMATION_TIMEOUT_MS = 1000
const EPOCH_END_READ_BYTES = 64 * 1024

export class KafkaReadPath {
  readonly #replica: ReplicaParts
  readonly #changes: Listeners
  readonly #servingError: (() => StratalogError | null) | null
  #lostEpochs: LostEpochs | null = null

  /** @param servingError returns the error that prevents serving clients. Pass null to serve only on the leader. */
  constructor(parts: ReplicaParts, changes: Listeners, servingError: (() => StratalogError | null) | null = null) {
    this.#servingError = servingError
    this.#replica = parts
    this.#changes = changes
  }

  /** The range of offsets that Kafka clients see. Neither its start nor its end ever decreases. O(1). */
  range(): RecordRange {
    const { log, group } = this.#replica
    const { highWatermark, leaderEpoch } = group
    const range = log.recordRange(highWatermark)
    const decidedEnd = log.transactions.lastStableOffset(highWatermark)
    const stableEnd = decidedEnd === highWatermark ? range.end : log.recordRange(decidedEnd).end
    return { ...range, stableEnd, leaderEpoch }
  }

  /** Whether a read at `offset` may return records. */
  hasRecordsAt(offset: number, isolation: Isolation): boolean {
    return offset < this.#endFor(isolation)
  }

  /**
   * The error that prevents serving a client, or null. A leader that does not know its high watermark yet returns
   * OFFSET_NOT_AVAILABLE.
   * @param knownEpoch the client's leader epoch, -1 if unknown. A mismatch is UNKNOWN_LEADER_EPOCH if this broker
   * missed an election, and FENCED_LEADER_EPOCH if the client did.
   */
  fault(knownEpoch = -1): StratalogError | null {
    const { errors, group, context, topic, partition } = this.#replica
    const { leaderEpoch, leaderId } = group
    if (knownEpoch > leaderEpoch) {
      this.#lostEpochs ??= new LostEpochs()
      this.#lostEpochs.onEpochAhead(this.#replica, knownEpoch)
      const text = `leader epoch ${knownEpoch} is newer than this broker's ${leaderEpoch}`
      return new StratalogError('UNKNOWN_LEADER_EPOCH', text, { topic, partition })
    }
    const fault = this.#servingError === null ? errors.current() : this.#servingError()
    if (fault?.code === 'LEADER_NOT_AVAILABLE' && leaderId === context.brokerId) {
      return this.#notAvailable('this broker leads the partition but has not established its high watermark yet')
    }
    if (fault !== null || knownEpoch === -1 || knownEpoch === leaderEpoch) return fault
    const leader = { leaderId, leaderEpoch, host: null, port: null }
    const text = `leader epoch ${knownEpoch} is stale; the current epoch is ${leaderEpoch}`
    return new StratalogError('FENCED_LEADER_EPOCH', text, { topic, partition, leader })
  }

  /**
   * Returns the error for a read from `offset`, or null. OFFSET_OUT_OF_RANGE makes clients reset their position, so it
   * is returned only when certain. For an offset beyond the log end, this broker first confirms that it is still the
   * leader, because a deposed leader lacks the records that its successor wrote.
   */
  async positionError(offset: number): Promise<StratalogError | null> {
    const { log, group } = this.#replica
    if (log.resumeOffset(offset) < log.readableFrom) return this.#outOfRange(offset)
    if (offset <= group.highWatermark) return null
    const isConfirmedBeyondEnd = offset > log.logEndOffset && (await this.#isStillLeader())
    // The log end is checked again, because the log may have grown during the confirmation.
    if (isConfirmedBeyondEnd && offset > log.logEndOffset) return this.#outOfRange(offset)
    return offset <= group.highWatermark
      ? null
      : this.#notAvailable(
          `offset ${offset} is not known to be committed; the high watermark is ${group.highWatermark}`,
        )
  }

  /**
   * Reads committed, non-empty batches, starting with the one that contains `offset`: at most `maxBytes`, but at least
   * one batch if there is any. The next read continues at the result's `nextOffset`.
   */
  async read(offset: number, maxBytes: number, options: RecordReadOptions = {}): Promise<RecordRead> {
    const { log, group } = this.#replica
    const servingError = this.fault()
    if (servingError !== null) throw servingError
    const resumeOffset = log.resumeOffset(offset)
    if (resumeOffset > offset) {
      // The log may end with an abort marker that has been deleted.
      const { end } = this.range()
      if (offset < end && end <= resumeOffset) return this.#markerBelow(end, 'disk')
    }
    return readTiered(this.#replica, offset, maxBytes, options, {
      endOffset: () => group.highWatermark,
      outOfRange: () => this.#outOfRange(offset),
      fromBucket: (read, from) => this.#fromBucket(read, from),
      fromDisk: async (from) => {
        const read = await this.#readLocal(from, maxBytes, options)
        if (read.chunks.length > 0 || read.nextOffset === from) return read
        const { end, stableEnd } = this.range()
        const visibleEnd = Math.min(options.isolation === 'committed' ? stableEnd : end, read.nextOffset)
        return from < visibleEnd ? this.#markerBelow(visibleEnd, 'disk') : read
      },
    })
  }

  /**
   * Like {@link read}, for the usual case of a consumer that keeps up: ordinary batches in memory. Returns null in any
   * other case.
   */
  readCached(
    offset: number,
    maxBytes: number,
    { isolation = 'uncommitted', admission }: RecordReadOptions,
  ): RecordRead | null {
    const { log, context } = this.#replica
    if (offset < log.localReadableFrom || this.fault() !== null) return null
    const read = log.readRecent(toOffset(offset), this.#endFor(isolation), maxBytes)
    const chunks = visibleSlicesOf(read?.chunks ?? [], isVisibleToClients)
    if (read === null || chunks.length === 0 || baseOffsetOf(chunks[0]!, 0) < log.readableFrom) return null
    if (isolation === 'committed' && chunks.some(hasTransactionalBatch)) return null
    context.traffic.readLatency.observe(0)
    const batches =
      admission?.admit(read.sizeBytes) === false ? { chunks: [], nextOffset: offset } : { ...read, chunks }
    return new RecordRead({ ...batches, source: 'disk' }, NO_ABORTED_TRANSACTIONS)
  }

  /**
   * Like {@link read}, for a consumer that follows another: batches that can be sent from the page cache. Returns null
   * in any other case. The caller must release the range.
   */
  async findRange(offset: number, maxBytes: number, isolation: Isolation): Promise<BatchRange | null> {
    const { log, context } = this.#replica
    if (offset < log.localReadableFrom || this.fault() !== null) return null
    const range = await log.findRange(toOffset(offset), this.#endFor(isolation), maxBytes)
    if (range !== null && range.baseOffset >= log.localReadableFrom) {
      context.traffic.readLatency.observe(0)
      return range
    }
    range?.release()
    return null
  }

  /** Whether this log certainly continues what a client has read up to `offset`, last in `lastEpoch`. */
  continuesEpoch(lastEpoch: number, offset: number): boolean {
    const { log, group } = this.#replica
    const known = log.epochs.endOffsetFor(lastEpoch, log.logEndOffset)
    return (
      known?.epoch === lastEpoch &&
      lastEpoch <= group.leaderEpoch &&
      offset <= Math.min(known.endOffset, group.highWatermark)
    )
  }

  /** The offsets for ListOffsets that delimit the bucket's part of the log. `remoteEnd` is null if it has none. */
  tiers(): { readonly localStart: number; readonly remoteEnd: number | null } {
    const { log } = this.#replica
    const { start, end } = this.range()
    const remoteEnd = log.remoteEndOffset
    return {
      localStart: Math.max(start, Math.min(log.localStartOffset, end)),
      remoteEnd: remoteEnd > start ? Math.min(remoteEnd, end) : null,
    }
  }

  /**
   * Returns the largest known epoch up to `epoch`, and its end offset; null for -1 and for a future epoch.
   *
   * The end offset is that of the first record after the epoch, or the high watermark if there is none. Hidden batches
   * may lie in between, and a reader that has finished the epoch may be positioned anywhere among them.
   */
  async endOfEpoch(epoch: number): Promise<EpochEnd | null> {
    const { log, group, context } = this.#replica
    if (epoch === -1 || epoch > group.leaderEpoch) return null
    const known = log.epochs.endOffsetFor(epoch, log.logEndOffset)
    // With the log start instead of the local start, a reader in the bucket would see a truncation and rewind.
    if (known === null) return { epoch, endOffset: this.#oldestEpochEnd() }
    if (known.endOffset >= group.highWatermark) return { epoch: known.epoch, endOffset: group.highWatermark }
    const from = Math.max(known.endOffset, log.localReadableFrom)
    try {
      const { chunks, nextOffset } = await context.lookups.run(() => this.read(from, EPOCH_END_READ_BYTES))
      const [first] = chunks
      return { epoch: known.epoch, endOffset: first === undefined ? nextOffset : baseOffsetOf(first, 0) }
    } catch (error) {
      // Retention or a deletion may have passed `from` meanwhile.
      if (from < log.localReadableFrom) return await this.endOfEpoch(epoch)
      throw error
    }
  }

  /**
   * Leader epoch of the batch at `offset`, or the current epoch if `offset` is not below the high watermark. Returns -1
   * (unknown) for a batch in the bucket whose epoch this log has dropped.
   */
  epochAt(offset: number): number {
    const { log, group, cold } = this.#replica
    if (offset >= group.highWatermark) return group.leaderEpoch
    const epoch = log.epochs.epochAt(offset)
    return epoch === 0 && cold?.has(offset) ? -1 : epoch
  }

  #fromBucket({ chunks: all, nextOffset, source }: PartitionRead, from: number): RecordRead | null {
    const chunks = visibleSlicesOf(all, isVisibleToClients)
    if (chunks.length > 0 || nextOffset === from)
      return new RecordRead({ chunks, nextOffset, source }, NO_ABORTED_TRANSACTIONS)
    const { end, stableEnd } = this.range()
    return from < end && nextOffset >= stableEnd ? this.#markerBelow(Math.min(end, nextOffset), 'bucket') : null
  }

  async #readLocal(from: Offset, maxBytes: number, options: RecordReadOptions): Promise<RecordRead> {
    const { log } = this.#replica
    const { isolation = 'uncommitted', memory = null, admission = null } = options
    for (;;) {
      const { replacementCount } = log
      const read = await readRecordBatches(log, from, this.#endFor(isolation), maxBytes, { memory, admission })
      const hasTransactions = isolation === 'committed' && read.chunks.some(hasTransactionalBatch)
      const aborted = hasTransactions
        ? await log.transactions.abortedTransactions(from, toOffset(read.nextOffset))
        : NO_ABORTED_TRANSACTIONS
      if (hasTransactions && from < log.localStartOffset) {
        throw new LogOffsetOutOfRangeError(from, log.localStartOffset, log.logEndOffset)
      }
      // Read again if compaction ran meanwhile, because it may have removed the record of which batches are aborted.
      if (hasTransactions && log.replacementCount !== replacementCount) continue
      return new RecordRead(read, aborted)
    }
  }

  /**
   * Returns an abort marker that moves a client to `endOffset`. The bucket, a restored log and an imported one have no
   * aborted records or markers, so a client could otherwise not reach the end of a log that ended with them.
   */
  #markerBelow(endOffset: number, source: PartitionRead['source']): RecordRead {
    const { log } = this.#replica
    const fields = { producerId: 0, producerEpoch: 0, coordinatorEpoch: 0, firstOffset: null, timestamp: NO_TIMESTAMP }
    const marker = encodeTransactionMarker({ ...fields, isCommit: false })
    stampBatch(marker, 0, endOffset - 1, log.epochs.epochAt(Math.max(endOffset, log.localStartOffset) - 1))
    return new RecordRead({ chunks: [marker], nextOffset: endOffset, source }, NO_ABORTED_TRANSACTIONS)
  }

  /** The end of an epoch that is older than all that this log knows. */
  #oldestEpochEnd(): number {
    const { log } = this.#replica
    return Math.max(log.localStartOffset, log.readableFrom)
  }

  #endFor(isolation: Isolation): Offset {
    const { log, group } = this.#replica
    return isolation === 'committed' ? log.transactions.lastStableOffset(group.highWatermark) : group.highWatermark
  }

  #isStillLeader(): Promise<boolean> {
    const { group, errors, context } = this.#replica
    if (group.isSoleVoter) return Promise.resolve(errors.current() === null)
    return new Promise((resolve) => {
      const end = (isLeader: boolean): void => {
        stopListening()
        cancel()
        resolve(isLeader)
      }
      const cancel = context.ticks.clock.schedule(CONFIRMATION_TIMEOUT_MS, () => end(false))
      const stopListening = this.#changes.add(() => {
        if (errors.current() !== null) end(false)
      })
      group.confirmLeadership(() => end(true))
    })
  }

  #outOfRange(offset: number): StratalogError {
    const { start, end } = this.range()
    return outOfRange(this.#replica, offset, start, end)
  }

  #notAvailable(reason: string): StratalogError {
    const { topic, partition } = this.#replica
    return new StratalogError('OFFSET_NOT_AVAILABLE', `${topic}-${partition}: ${reason}`, { topic, partition })
  }
}

/** Reads the batches that Kafka clients see, as in {@link KafkaReadPath.read}. Fails as `PartitionLog.read` does. */
export async function readRecordBatches(
  log: PartitionLog,
  from: Offset,
  endOffset: Offset,
  maxBytes: number,
  options: ReadOptions = {},
): Promise<PartitionRead> {
  let next = from
  for (;;) {
    if (next >= endOffset) return new PartitionRead([], next)
    const { chunks, nextOffset } = await log.read(next, endOffset, maxBytes, options)
    if (chunks.length === 0) return new PartitionRead([], nextOffset)
    const pieces = visibleSlicesOf(
      withoutDeleted(new PartitionRead(chunks, nextOffset), log.readableFrom).chunks,
      isVisibleToClients,
    )
    if (pieces.length > 0) return new PartitionRead(pieces, nextOffset)
    next = nextOffset
  }
}

/** Whether the batch has records or is an abort marker. */
function isVisibleToClients(chunk: Buffer, at: number): boolean {
  return isControl(chunk, at) ? abortedTransactionIn(chunk, at) !== null : recordCountOf(chunk, at) > 0
}

function hasTransactionalBatch(chunk: Buffer): boolean {
  for (let at = 0; at < chunk.length; at += sizeOf(chunk, at)) if (isTransactional(chunk, at)) return true
  return false
}

const NO_ABORTED_TRANSACTIONS: readonly AbortedTransaction[] = []
