/**
 * The partitions of one subscription as a state machine: handles, positions, credit, pauses, seeks, ends. fetcher.ts owns
 * streams, leaders and time, and sends what `drain` returns; delivery.ts takes batches.
 *
 * Memory: every partition has an equal share of `prefetchBytesMax`, its window, at most `partitionCreditBytes`. Credit at
 * the leader and bytes buffered here stay within it, except for the one batch that did not fit the last credit. Shares
 * are not lent, so that a partition that nobody reads never starves another.
 */
import { invariant, isStratalogError, type StratalogError, type stratalog } from '@stratalog/proto'
import { type BatchHeader, CorruptMessageError, iterateBatches, readBatchHeader } from '@stratalog/proto/records'
import { CommandOutbox, type StreamCommands } from './command-outbox.ts'
import { type Isolation, isolationField } from './isolation.ts'
import {
  type PartitionPhase,
  type PartitionStart,
  PartitionState,
  type ReturnedItem,
  type TakenBatch,
} from './partition-state.ts'

export interface SubscriptionLimits {
  /** Bytes granted or buffered by all partitions together. */
  readonly prefetchBytesMax: number
  /** The most of it that one partition may have. */
  readonly partitionCreditBytes: number
  /** Whether partitions come and go: without any, the subscription does not end. Default: false. */
  readonly changing?: boolean | undefined
  /** Whether the CRC of each batch is compared here, so that leaders need not. Default: false. */
  readonly verifyCrc?: boolean | undefined
  /** Default: committed. */
  readonly isolation?: Isolation | undefined
}

/** Called synchronously; must be cheap. */
export interface SubscriptionHooks {
  readonly onCommands: (sessionId: number) => void
  /** The partition has something to hand out, or has ended. */
  readonly onReady: (partition: PartitionState) => void
  /** A partition is to be attached again. */
  readonly onDetached: () => void
}

/** The leader's instruction to read a partition from a follower. */
export interface Redirect {
  readonly brokerId: number
  readonly leaderEpoch: number
}

/** The fields of a start that concern followers. */
export type Placement = Pick<stratalog.v1.FetchStart.$Properties, 'rack' | 'redirectEpoch'>

/** `error` or `redirect` is set when the broker ended the handle. */
export interface Received {
  readonly partition: PartitionState
  readonly redirect?: Redirect
  readonly error: stratalog.v1.ErrorDetail.$Properties | null
}

/** Nothing more is fetched. */
const IDLE_PHASES: ReadonlySet<PartitionPhase> = new Set(['complete', 'failed', 'removed'] as const)

export class SubscriptionState {
  readonly #limits: SubscriptionLimits
  readonly #hooks: SubscriptionHooks
  readonly #partitions: PartitionState[] = []
  readonly #byHandle = new Map<number, PartitionState>()
  readonly #outbox: CommandOutbox
  #nextHandle = 1
  /** Partitions that the budget is divided among. */
  #sharingCount = 0

  constructor(limits: SubscriptionLimits, hooks: SubscriptionHooks) {
    this.#limits = limits
    this.#hooks = hooks
    this.#outbox = new CommandOutbox(hooks.onCommands)
  }

  get partitions(): readonly PartitionState[] {
    return this.#partitions
  }

  get ended(): boolean {
    return this.#limits.changing !== true && this.#partitions.every((partition) => partition.ended)
  }

  /** Bytes that one partition may have granted and buffered: >= 1, so that a batch of any size can come. */
  get windowBytes(): number {
    const share = Math.floor(this.#limits.prefetchBytesMax / Math.max(1, this.#sharingCount))
    return Math.max(1, Math.min(share, this.#limits.partitionCreditBytes))
  }

  /** The partition is detached, or complete when nothing lies before its end. */
  add(start: PartitionStart): PartitionState {
    const partition = new PartitionState(start)
    if (partition.fetchedAll) partition.phase = 'complete'
    this.#partitions.push(partition)
    this.#count(partition)
    return partition
  }

  /** Drops what is buffered. */
  remove(partition: PartitionState): void {
    const index = this.#partitions.indexOf(partition)
    invariant(index >= 0, 'a partition is removed that is not there')
    this.#stop(partition)
    this.#partitions.splice(index, 1)
    this.#discard(partition)
    this.#release(partition, 'removed')
    this.#hooks.onReady(partition)
  }

  /** Hands nothing out until `endHalt`; fetching goes on. */
  halt(partition: PartitionState): void {
    partition.halted = true
  }

  endHalt(partition: PartitionState): void {
    partition.halted = false
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /** Whether only returned items are handed out; fetching goes on. */
  setOnlyReturned(partition: PartitionState, isLimited: boolean): void {
    partition.onlyReturned = isLimited
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /** A loop was left with an item: it is handed out again, but not after a seek. @param offset of its first record. */
  returnItem(partition: PartitionState, generation: number, offset: number, item: ReturnedItem): void {
    if (partition.generation !== generation || partition.phase === 'removed') return
    partition.returned.add(offset, item)
    if (partition.deliverable) this.#hooks.onReady(partition)
  }

  attach(partition: PartitionState, sessionId: number, placement: Placement = {}): void {
    invariant(partition.phase === 'detached', () => `attach of a ${partition.phase} partition`)
    const handle = this.#nextHandle++
    const creditBytes = partition.paused ? 0 : Math.max(0, this.windowBytes - partition.bufferedBytes)
    partition.phase = 'attached'
    partition.handle = handle
    partition.sessionId = sessionId
    partition.outstandingBytes = creditBytes
    this.#byHandle.set(handle, partition)
    this.#outbox.start(sessionId, {
      handle,
      topic: partition.topic,
      partition: partition.partition,
      topicId: partition.topicId,
      offset: partition.fetchPosition,
      creditBytes,
      lastEpoch: partition.lastEpoch,
      endOffset: partition.endOffset ?? 0,
      checksCrc: this.#limits.verifyCrc === true && !partition.isSuspect,
      ...isolationField(this.#limits.isolation ?? 'committed'),
      ...placement,
    })
  }

  /** Ends the handle of an attached partition; what is buffered stays. */
  detach(partition: PartitionState): void {
    this.#stop(partition)
    this.#release(partition, 'detached')
  }

  /** A stream was lost. @returns its partitions, which are detached now; what is buffered stays. */
  detachSession(sessionId: number): PartitionState[] {
    this.#outbox.drop(sessionId)
    const lost = this.#partitions.filter((partition) => partition.sessionId === sessionId)
    for (const partition of lost) this.#release(partition, 'detached')
    return lost
  }

  drain(sessionId: number): StreamCommands | null {
    return this.#outbox.drain(sessionId)
  }

  /** @param bytes the record batches, which must not change later. @returns null for a handle that is no longer used. */
  receive(data: stratalog.v1.FetchData.$Properties, bytes: Buffer | null): Received | null {
    const partition = this.#byHandle.get(data.handle ?? 0)
    if (partition === undefined) return null
    if (data.error) {
      this.#release(partition, 'detached')
      return { partition, error: data.error }
    }
    partition.bounds = {
      logStartOffset: data.logStartOffset ?? 0,
      highWatermark: data.highWatermark ?? 0,
      visibleEnd: data.visibleEnd ?? 0,
    }
    if (typeof data.readReplica === 'number') {
      this.#release(partition, 'detached')
      return { partition, error: null, redirect: { brokerId: data.readReplica, leaderEpoch: data.leaderEpoch ?? 0 } }
    }
    const nextOffset = Math.max(partition.fetchPosition, data.nextOffset ?? 0)
    const servingEpoch = data.leaderEpoch ?? -1
    if (bytes !== null && bytes.length > 0) {
      partition.outstandingBytes -= bytes.length
      partition.bufferedBytes += bytes.length
      partition.queue.push({ bytes, cursor: 0, nextOffset, servingEpoch })
    } else if (nextOffset > partition.fetchPosition) {
      partition.queue.push({ bytes: null, cursor: 0, nextOffset, servingEpoch })
    }
    if (nextOffset > partition.fetchPosition) {
      partition.lastEpoch = lastEpochOf(bytes, nextOffset) ?? data.leaderEpoch ?? partition.lastEpoch
    }
    partition.fetchPosition = nextOffset
    if (data.endReached && partition.endOffset !== null && nextOffset < partition.endOffset) {
      // The leader has ended the handle without saying that the position is at the end.
      partition.queue.push({ bytes: null, cursor: 0, nextOffset: partition.endOffset, servingEpoch: -1 })
      partition.fetchPosition = partition.endOffset
    }
    if (partition.fetchedAll) {
      if (data.endReached !== true) this.#stop(partition)
      this.#release(partition, 'complete')
    }
    this.#settle(partition)
    return { partition, error: null }
  }

  /**
   * The next whole batch of a deliverable partition; null = only the failure is left. The caller moves `position` while
   * it hands records out and ends with `finish`, or with `failHere` after an error.
   *
   * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE.
   */
  take(partition: PartitionState): TakenBatch | null {
    for (;;) {
      const slice = partition.queue[0]
      if (slice === undefined || partition.reachedEnd) return null
      const bytes = slice.bytes
      invariant(bytes !== null && slice.cursor < bytes.length, 'an empty slice was left at the head')
      const header = readWholeHeader(bytes, slice.cursor)
      const bytePosition = slice.cursor
      slice.cursor += header.sizeBytes
      partition.bufferedBytes -= header.sizeBytes
      this.#count(partition)
      const isLast = slice.cursor === bytes.length
      if (isLast) partition.queue.shift()
      const { servingEpoch } = slice
      const nextOffset = isLast ? slice.nextOffset : header.lastOffset + 1
      this.#replenish(partition)
      if (header.control || header.recordCount === 0 || header.lastOffset < partition.position) {
        this.#moveTo(partition, Math.max(partition.position, nextOffset))
        this.#settle(partition)
        continue
      }
      const { position: fromOffset, endOffset, generation } = partition
      partition.taken = { bytes, bytePosition, header, fromOffset, endOffset, nextOffset, servingEpoch, generation }
      return partition.taken
    }
  }

  /** The batch was handed out whole. Ignored after a seek. */
  finish(partition: PartitionState, batch: TakenBatch): void {
    if (partition.taken !== batch) return
    partition.taken = null
    this.#moveTo(partition, batch.nextOffset)
    this.#settle(partition)
  }

  /** Grants no more credit and hands nothing out until `resume`; what is buffered stays. */
  pause(partition: PartitionState): void {
    partition.paused = true
  }

  resume(partition: PartitionState): void {
    if (!partition.paused) return
    partition.paused = false
    this.#replenish(partition)
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /** Ends the handle, drops what is buffered, and ends a failure. */
  beginSeek(partition: PartitionState): void {
    this.#stop(partition)
    this.#discard(partition)
    this.#release(partition, 'resolving')
    partition.lastEpoch = -1
  }

  /** The seek's offset is known. @param isSymbolic see PartitionStart. */
  endSeek(partition: PartitionState, offset: number, isSymbolic = false): void {
    invariant(partition.phase === 'resolving', () => `end of a seek of a ${partition.phase} partition`)
    partition.position = offset
    partition.fetchPosition = offset
    partition.symbolicOffset = isSymbolic ? offset : null
    partition.phase = partition.fetchedAll ? 'complete' : 'detached'
    this.#count(partition)
    if (partition.phase === 'complete') this.#hooks.onReady(partition)
  }

  /** The out-of-range policy moves a detached partition. What is buffered is still handed out, then the position jumps. */
  reset(partition: PartitionState, offset: number): void {
    invariant(partition.phase === 'detached', () => `reset of a ${partition.phase} partition`)
    if (partition.isAtSymbolicStart && partition.queue.length === 0) partition.symbolicOffset = offset
    partition.queue.push({ bytes: null, cursor: 0, nextOffset: offset, servingEpoch: -1 })
    partition.fetchPosition = offset
    partition.lastEpoch = -1
    if (partition.fetchedAll) this.#release(partition, 'complete')
    this.#settle(partition)
  }

  /** The error is thrown after the buffered records, and again by each iteration until a seek. */
  fail(partition: PartitionState, error: StratalogError): void {
    this.#stop(partition)
    this.#release(partition, 'failed')
    partition.failure = error
    this.#hooks.onReady(partition)
  }

  /** The error is thrown at once, and buffered records are dropped. */
  failHere(partition: PartitionState, error: StratalogError): void {
    partition.queue.length = 0
    partition.bufferedBytes = 0
    partition.taken = null
    this.fail(partition, error)
  }

  /**
   * What came is damaged: it is fetched again, and the leader checks it first. If its log is damaged, another replica takes over.
   * @returns false if that was done before; then nothing has changed.
   */
  fetchAgain(partition: PartitionState): boolean {
    if (this.#limits.verifyCrc !== true || partition.isSuspect) return false
    partition.isSuspect = true
    this.#stop(partition)
    partition.queue.length = 0
    partition.bufferedBytes = 0
    partition.taken = null
    partition.failure = null
    partition.fetchPosition = partition.position
    partition.lastEpoch = -1
    this.#release(partition, 'detached')
    this.#hooks.onDetached()
    return true
  }

  /** The next whole batch without taking it; null = there is none, or it is damaged. */
  peek(partition: PartitionState): { bytes: Buffer; bytePosition: number; header: BatchHeader } | null {
    const slice = partition.queue[0]
    if (slice === undefined || slice.bytes === null) return null
    try {
      const header = readWholeHeader(slice.bytes, slice.cursor)
      return { bytes: slice.bytes, bytePosition: slice.cursor, header }
    } catch {
      return null
    }
  }

  /** For tests. Errors: InvariantError if a rule of this file is broken. */
  checkInvariants(): void {
    const sharing = this.#partitions.filter((partition) => partition.isSharing)
    invariant(sharing.length === this.#sharingCount, 'the count of sharing partitions is wrong')
    for (const partition of this.#partitions) {
      const isIdle = partition.bufferedBytes === 0 && (partition.phase === 'complete' || partition.phase === 'failed')
      invariant(partition.isSharing !== isIdle, 'a partition shares the budget without need, or not with need')
      let buffered = 0
      for (const slice of partition.queue) buffered += slice.bytes === null ? 0 : slice.bytes.length - slice.cursor
      invariant(buffered === partition.bufferedBytes, 'bufferedBytes does not match the queue')
      invariant((partition.handle !== null) === (partition.phase === 'attached'), 'a handle without being attached')
      const head = partition.queue[0]
      invariant(head?.bytes !== null || partition.taken !== null, 'an empty slice waits at the head')
      invariant((partition.failure !== null) === (partition.phase === 'failed'), 'a failure without its phase')
    }
  }

  #discard(partition: PartitionState): void {
    partition.generation++
    partition.returned.clear()
    partition.queue.length = 0
    partition.bufferedBytes = 0
    partition.taken = null
    partition.failure = null
  }

  /** Ends the credit and the handle on this side. */
  #release(partition: PartitionState, phase: Exclude<PartitionPhase, 'attached'>): void {
    if (partition.handle !== null) this.#byHandle.delete(partition.handle)
    partition.handle = null
    partition.sessionId = null
    partition.outstandingBytes = 0
    partition.phase = phase
    this.#count(partition)
  }

  /** Must be called after each change of a phase, and of bufferedBytes from or to 0. */
  #count(partition: PartitionState): void {
    const { phase, bufferedBytes } = partition
    const isSharing = bufferedBytes > 0 || !IDLE_PHASES.has(phase)
    if (isSharing === partition.isSharing) return
    partition.isSharing = isSharing
    this.#sharingCount += isSharing ? 1 : -1
  }

  #stop(partition: PartitionState): void {
    const { handle, sessionId } = partition
    if (handle !== null && sessionId !== null) this.#outbox.stop(sessionId, handle)
  }

  /**
   * Grants what the window has room for, at least half of it at a time so that grants are few and reads large. With less room the
   * leader has credit left, or a batch is buffered whose taking leads here again.
   */
  #replenish(partition: PartitionState): void {
    if (partition.phase !== 'attached' || partition.paused) return
    const { handle, sessionId } = partition
    invariant(handle !== null && sessionId !== null, 'attached without a handle')
    const windowBytes = this.windowBytes
    const room = windowBytes - partition.outstandingBytes - partition.bufferedBytes
    if (room < windowBytes / 2) return
    partition.outstandingBytes += room
    this.#outbox.grant(sessionId, handle, room)
  }

  /** Skips slices without bytes at the head of the queue, and reports what can be handed out. */
  #settle(partition: PartitionState): void {
    if (partition.taken !== null) return
    for (let head = partition.queue[0]; head !== undefined && head.bytes === null; head = partition.queue[0]) {
      this.#moveTo(partition, head.nextOffset)
      partition.queue.shift()
    }
    if (partition.deliverable || partition.ended) this.#hooks.onReady(partition)
  }

  #moveTo(partition: PartitionState, offset: number): void {
    partition.position = partition.endOffset === null ? offset : Math.min(offset, partition.endOffset)
  }
}

/** The header of a batch that lies whole in `bytes`. Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE. */
function readWholeHeader(bytes: Buffer, position: number): BatchHeader {
  const header = readBatchHeader(bytes, position)
  const availableBytes = bytes.length - position
  if (header.sizeBytes > availableBytes) {
    throw new CorruptMessageError(`batch is cut short: ${availableBytes} of ${header.sizeBytes} bytes`, position)
  }
  return header
}

/**
 * Leader epoch of the batch that ends at `nextOffset`. null = it was a control batch, which readers do not get and whose
 * epoch is at most the leader's own; or the bytes are damaged, which is reported when their turn comes.
 */
function lastEpochOf(bytes: Buffer | null, nextOffset: number): number | null {
  if (bytes === null) return null
  try {
    for (const { header } of iterateBatches(bytes)) if (header.lastOffset + 1 === nextOffset) return header.leaderEpoch
  } catch (error) {
    if (!isStratalogError(error)) throw error
  }
  return null
}
