/**
 * The state machine of one subscription's partitions: positions, credit, pauses, seeks and end offsets. While a
 * partition is attached to a fetch stream, a numeric handle identifies it on that stream. fetcher.ts manages streams,
 * leaders and timers, and sends the commands that `drain` returns. delivery.ts takes the batches.
 *
 * Memory: every partition has a window, which is an equal share of `prefetchBytesMax` and at most
 * `partitionCreditBytes`. The unused credit (bytes that the leader may still send) plus the bytes buffered here stay
 * within the window, except that one batch may exceed the remaining credit. A partition never borrows from another's
 * window, so an unread partition cannot starve the others.
 */
import { invariant, isStratalogError, type StratalogError, type stratalog } from '@stratalog/proto'
import {
  type BatchHeader,
  CorruptMessageError,
  fingerprintOf,
  iterateBatches,
  lacksTombstones,
  readBatchHeader,
} from '@stratalog/proto/records'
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
  /** Maximum bytes that all partitions together may have granted as credit or buffered. */
  readonly prefetchBytesMax: number
  /** Maximum share of `prefetchBytesMax` for one partition. */
  readonly partitionCreditBytes: number
  /** Whether partitions can be added and removed, in which case an empty subscription does not end. Default: false. */
  readonly changing?: boolean | undefined
  /** Whether the client verifies the CRC of each batch, so that leaders need not. Default: false. */
  readonly verifyCrc?: boolean | undefined
  /** Default: committed. */
  readonly isolation?: Isolation | undefined
}

/** Callbacks of the state machine. They are called synchronously and must be cheap. */
export interface SubscriptionHooks {
  /** Called when there are commands to send on a session, which is the fetch stream to one broker. */
  readonly onCommands: (sessionId: number) => void
  /** Called when the partition has something to deliver, or has ended. */
  readonly onReady: (partition: PartitionState) => void
  /** Called when a partition must be attached again. */
  readonly onDetached: () => void
  /** Called when delivery reaches a batch from which compaction has removed tombstones. */
  readonly onTombstonesRemoved?: (partition: PartitionState, lastOffset: number) => void
}

/** The leader's instruction to read a partition from a follower. */
export interface Redirect {
  readonly brokerId: number
  readonly leaderEpoch: number
}

/** The FetchStart fields for fetching from followers. */
export type FollowerFetchFields = Pick<stratalog.v1.FetchStart.$Properties, 'rack' | 'redirectEpoch'>

/** The result of `receive`. `error` or `redirect` is set if the broker has ended the handle. */
export interface Received {
  readonly partition: PartitionState
  readonly redirect?: Redirect
  readonly error: stratalog.v1.ErrorDetail.$Properties | null
}

/** The phases in which nothing more is fetched. */
const IDLE_PHASES: ReadonlySet<PartitionPhase> = new Set(['complete', 'failed', 'removed'] as const)

export class SubscriptionState {
  readonly #limits: SubscriptionLimits
  readonly #hooks: SubscriptionHooks
  readonly #partitions: PartitionState[] = []
  readonly #byHandle = new Map<number, PartitionState>()
  readonly #outbox: CommandOutbox
  /** Whether new partitions start paused, by topic; null stands for all other topics. */
  readonly #defaultPauses = new Map<string | null, boolean>()
  #nextHandle = 1
  /** Number of partitions that share `prefetchBytesMax`. */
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

  /**
   * Maximum bytes that one partition may have granted and buffered. At least 1, so that a batch of any size can be
   * fetched.
   */
  get windowBytes(): number {
    const share = Math.floor(this.#limits.prefetchBytesMax / Math.max(1, this.#sharingCount))
    return Math.max(1, Math.min(share, this.#limits.partitionCreditBytes))
  }

  /** Adds a partition. It starts as detached, or as complete if its range is empty. */
  add(start: PartitionStart): PartitionState {
    const partition = new PartitionState(start)
    partition.paused = this.#defaultPauses.get(start.topic) ?? this.#defaultPauses.get(null) ?? false
    if (partition.hasFetchedAll) partition.phase = 'complete'
    this.#partitions.push(partition)
    this.#updateSharingCount(partition)
    return partition
  }

  /** Removes a partition and drops its buffered data. */
  remove(partition: PartitionState): void {
    const index = this.#partitions.indexOf(partition)
    invariant(index >= 0, 'cannot remove an unknown partition')
    this.#sendStop(partition)
    this.#partitions.splice(index, 1)
    this.#discard(partition)
    this.#releaseHandle(partition, 'removed')
    this.#hooks.onReady(partition)
  }

  /** Stops delivery until `endHalt`; fetching continues. */
  halt(partition: PartitionState): void {
    partition.halted = true
  }

  endHalt(partition: PartitionState): void {
    partition.halted = false
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /** Stops or resumes delivery on behalf of `run`; fetching continues. */
  setWindowFull(partition: PartitionState, isFull: boolean): void {
    partition.isWindowFull = isFull
    if (!isFull && (partition.deliverable || partition.taken !== null)) this.#hooks.onReady(partition)
  }

  /** Sets whether delivery is limited to the items that `returnItem` has put back; fetching continues. */
  setOnlyReturned(partition: PartitionState, onlyReturned: boolean): void {
    partition.redeliversOnly = onlyReturned
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /**
   * Puts back a record or batch for redelivery, because the application's loop exited without processing it. Does
   * nothing if there was a seek since it was delivered.
   * @param offset the offset of the item's first record.
   */
  returnItem(partition: PartitionState, generation: number, offset: number, item: ReturnedItem): void {
    if (partition.generation !== generation || partition.phase === 'removed') return
    partition.returned.add(offset, item)
    if (partition.deliverable) this.#hooks.onReady(partition)
  }

  attach(partition: PartitionState, sessionId: number, followerFields: FollowerFetchFields = {}): void {
    invariant(partition.phase === 'detached', () => `cannot attach a partition that is ${partition.phase}`)
    const handle = this.#nextHandle++
    const creditBytes = partition.paused ? 0 : Math.max(0, this.windowBytes - partition.bufferedBytes)
    partition.phase = 'attached'
    partition.handle = handle
    partition.sessionId = sessionId
    partition.unusedCreditBytes = creditBytes
    this.#byHandle.set(handle, partition)
    this.#outbox.start(sessionId, {
      handle,
      topic: partition.topic,
      partition: partition.partition,
      topicId: partition.topicId,
      offset: partition.fetchPosition,
      creditBytes,
      lastEpoch: partition.lastEpoch,
      ...(partition.lastBatch !== null &&
        !partition.hasReceivedCorruptBatch && { lastBatch: fingerprintOf(partition.lastBatch) }),
      endOffset: partition.endOffset ?? 0,
      checksCrc: this.#limits.verifyCrc === true && !partition.hasReceivedCorruptBatch,
      ...isolationField(this.#limits.isolation ?? 'committed'),
      ...followerFields,
    })
  }

  /** Ends the handle of an attached partition. Buffered data is kept. */
  detach(partition: PartitionState): void {
    this.#sendStop(partition)
    this.#releaseHandle(partition, 'detached')
  }

  /** Detaches the partitions of a lost stream and returns them. Buffered data is kept. */
  detachSession(sessionId: number): PartitionState[] {
    this.#outbox.discardPending(sessionId)
    const lost = this.#partitions.filter((partition) => partition.sessionId === sessionId)
    for (const partition of lost) this.#releaseHandle(partition, 'detached')
    return lost
  }

  /** Removes and returns the commands to send on a fetch stream; null if there are none. */
  drainCommands(sessionId: number): StreamCommands | null {
    return this.#outbox.drain(sessionId)
  }

  /**
   * Handles a broker's response for one partition.
   * @param bytes the record batches, which must not change later.
   * @returns null if the handle is no longer in use.
   */
  receive(data: stratalog.v1.FetchData.$Properties, bytes: Buffer | null): Received | null {
    const partition = this.#byHandle.get(data.handle ?? 0)
    if (partition === undefined) return null
    if (data.error) {
      this.#releaseHandle(partition, 'detached')
      return { partition, error: data.error }
    }
    partition.bounds = {
      logStartOffset: data.logStartOffset ?? 0,
      highWatermark: data.highWatermark ?? 0,
      visibleEnd: data.visibleEnd ?? 0,
    }
    partition.firstBounds ??= partition.bounds
    if (typeof data.readReplica === 'number') {
      this.#releaseHandle(partition, 'detached')
      return { partition, error: null, redirect: { brokerId: data.readReplica, leaderEpoch: data.leaderEpoch ?? 0 } }
    }
    const nextOffset = Math.max(partition.fetchPosition, data.nextOffset ?? 0)
    const servingEpoch = data.leaderEpoch ?? -1
    if (bytes !== null && bytes.length > 0) {
      partition.unusedCreditBytes -= bytes.length
      partition.bufferedBytes += bytes.length
      partition.queue.push({ bytes, cursor: 0, nextOffset, servingEpoch })
    } else if (nextOffset > partition.fetchPosition) {
      partition.queue.push({ bytes: null, cursor: 0, nextOffset, servingEpoch })
    }
    if (nextOffset > partition.fetchPosition) {
      const last = lastHeaderOf(bytes)
      // The last batch may be a control batch, which readers do not receive. The leader's epoch is then an upper bound.
      partition.lastEpoch =
        last?.lastOffset === nextOffset - 1 ? last.leaderEpoch : (data.leaderEpoch ?? partition.lastEpoch)
      if (last !== null && last.recordCount > 0) partition.lastBatch = last
    } else if (partition.lastEpoch <= 0) {
      // The position is valid in this leader's log. With its epoch, even a reader without records detects a truncation.
      partition.lastEpoch = servingEpoch
    }
    partition.fetchPosition = nextOffset
    if (data.endReached && partition.endOffset !== null && nextOffset < partition.endOffset) {
      // The leader has ended the handle without advancing the position to the end.
      partition.queue.push({ bytes: null, cursor: 0, nextOffset: partition.endOffset, servingEpoch: -1 })
      partition.fetchPosition = partition.endOffset
    }
    if (partition.hasFetchedAll) {
      if (data.endReached !== true) this.#sendStop(partition)
      this.#releaseHandle(partition, 'complete')
    }
    this.#advanceAndNotify(partition)
    return { partition, error: null }
  }

  /**
   * Takes the next complete batch of a deliverable partition; null if only its failure is left. The caller advances
   * `position` while it delivers records, and then calls `finish`, or `failNow` after an error.
   *
   * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE.
   */
  take(partition: PartitionState): TakenBatch | null {
    for (;;) {
      const slice = partition.queue[0]
      if (slice === undefined || partition.reachedEnd) return null
      const bytes = slice.bytes
      invariant(bytes !== null && slice.cursor < bytes.length, 'an empty slice was left at the head')
      const header = readCompleteBatchHeader(bytes, slice.cursor)
      const bytePosition = slice.cursor
      slice.cursor += header.sizeBytes
      partition.bufferedBytes -= header.sizeBytes
      this.#updateSharingCount(partition)
      const isLast = slice.cursor === bytes.length
      if (isLast) partition.queue.shift()
      const { servingEpoch } = slice
      const nextOffset = isLast ? slice.nextOffset : header.lastOffset + 1
      this.#replenishCredit(partition)
      if (lacksTombstones(bytes, bytePosition) && header.lastOffset >= partition.position) {
        this.#hooks.onTombstonesRemoved?.(partition, header.lastOffset)
      }
      if (header.control || header.recordCount === 0 || header.lastOffset < partition.position) {
        this.#moveTo(partition, Math.max(partition.position, nextOffset))
        this.#advanceAndNotify(partition)
        continue
      }
      const { position: fromOffset, endOffset, generation } = partition
      partition.taken = { bytes, bytePosition, header, fromOffset, endOffset, nextOffset, servingEpoch, generation }
      return partition.taken
    }
  }

  /** Records that the batch was fully delivered. Ignored after a seek. */
  finish(partition: PartitionState, batch: TakenBatch): void {
    if (partition.taken !== batch) return
    partition.taken = null
    this.#moveTo(partition, batch.nextOffset)
    this.#advanceAndNotify(partition)
  }

  /** Stops granting credit and delivering until `resume`. Buffered data is kept. */
  pause(partition: PartitionState): void {
    partition.paused = true
  }

  /** Sets whether the new partitions of a topic, or of all topics for null, start paused. Returns the current ones. */
  setDefaultPause(topic: string | null, isPaused: boolean): PartitionState[] {
    if (topic === null) this.#defaultPauses.clear()
    this.#defaultPauses.set(topic, isPaused)
    return this.#partitions.filter((partition) => topic === null || partition.topic === topic)
  }

  resume(partition: PartitionState): void {
    if (!partition.paused) return
    partition.paused = false
    this.#replenishCredit(partition)
    if (partition.deliverable || partition.taken !== null) this.#hooks.onReady(partition)
  }

  /** Ends the handle, drops buffered data and clears any failure. */
  beginSeek(partition: PartitionState): void {
    this.#sendStop(partition)
    this.#discard(partition)
    this.#releaseHandle(partition, 'resolving')
    partition.lastEpoch = -1
    partition.lastBatch = null
  }

  /**
   * Completes a seek once its offset is known.
   * @param isSymbolic whether the offset was resolved from a position such as `earliest`; see PartitionStart.
   */
  endSeek(partition: PartitionState, offset: number, isSymbolic = false): void {
    invariant(partition.phase === 'resolving', () => `cannot end a seek on a partition that is ${partition.phase}`)
    partition.position = offset
    partition.fetchPosition = offset
    partition.resolvedStartOffset = isSymbolic ? offset : null
    partition.startOffset = offset
    partition.firstBounds = null
    partition.phase = partition.hasFetchedAll ? 'complete' : 'detached'
    this.#updateSharingCount(partition)
    if (partition.phase === 'complete') this.#hooks.onReady(partition)
  }

  /**
   * Moves a detached partition to `offset` after its offset was out of range. Buffered records are still delivered, and
   * then the position jumps.
   */
  reset(partition: PartitionState, offset: number): void {
    invariant(partition.phase === 'detached', () => `cannot reset a partition that is ${partition.phase}`)
    if (partition.isAtResolvedStart && partition.queue.length === 0) partition.resolvedStartOffset = offset
    partition.queue.push({ bytes: null, cursor: 0, nextOffset: offset, servingEpoch: -1 })
    partition.fetchPosition = offset
    partition.lastEpoch = -1
    partition.lastBatch = null
    if (partition.hasFetchedAll) this.#releaseHandle(partition, 'complete')
    this.#advanceAndNotify(partition)
  }

  /**
   * Like {@link reset}, after the log was truncated at `offset`. Drops the buffered records first, because a lost record
   * must not be committed with the epoch of the new leader.
   * @returns the offset at which reading resumes, which is lower if buffered records below `offset` are refetched.
   */
  truncate(partition: PartitionState, offset: number): number {
    const resumeOffset = Math.min(offset, partition.taken?.nextOffset ?? partition.position)
    partition.clearQueue()
    this.reset(partition, resumeOffset)
    return resumeOffset
  }

  /** Fails the partition. The error is thrown after the buffered records, and again by each iteration until a seek. */
  fail(partition: PartitionState, error: StratalogError): void {
    this.#sendStop(partition)
    this.#releaseHandle(partition, 'failed')
    partition.failure = error
    this.#hooks.onReady(partition)
  }

  /** Fails the partition immediately and drops its buffered records. */
  failNow(partition: PartitionState, error: StratalogError): void {
    partition.clearQueue()
    partition.taken = null
    this.fail(partition, error)
  }

  /**
   * Refetches after a corrupt batch, this time asking the leader to verify the CRCs. If the leader finds its own log
   * corrupt, another replica takes over.
   * @returns false, without changing anything, if that was already tried.
   */
  fetchAgain(partition: PartitionState): boolean {
    if (this.#limits.verifyCrc !== true || partition.hasReceivedCorruptBatch) return false
    partition.hasReceivedCorruptBatch = true
    this.#sendStop(partition)
    partition.clearQueue()
    partition.taken = null
    partition.failure = null
    partition.fetchPosition = partition.position
    this.#releaseHandle(partition, 'detached')
    this.#hooks.onDetached()
    return true
  }

  /** Drops the batches whose delivery has not begun, and fetches them again. */
  dropPrefetched(partition: PartitionState): void {
    if (!partition.queue.some(({ bytes }) => bytes !== null)) return
    partition.clearQueue()
    if (partition.phase === 'failed') return
    this.#sendStop(partition)
    partition.fetchPosition = partition.taken?.nextOffset ?? partition.position
    this.#releaseHandle(partition, 'detached')
    this.#hooks.onDetached()
  }

  /** Returns the next complete batch without taking it; null if there is none, or it is corrupt. */
  peek(partition: PartitionState): { bytes: Buffer; bytePosition: number; header: BatchHeader } | null {
    const slice = partition.queue[0]
    if (slice === undefined || slice.bytes === null) return null
    try {
      const header = readCompleteBatchHeader(slice.bytes, slice.cursor)
      return { bytes: slice.bytes, bytePosition: slice.cursor, header }
    } catch {
      return null
    }
  }

  /** For tests. Errors: InvariantError if a rule of this file is broken. */
  checkInvariants(): void {
    const sharing = this.#partitions.filter((partition) => partition.sharesPrefetchBudget)
    invariant(sharing.length === this.#sharingCount, 'the count of sharing partitions is wrong')
    for (const partition of this.#partitions) {
      const isIdle = partition.bufferedBytes === 0 && (partition.phase === 'complete' || partition.phase === 'failed')
      invariant(partition.sharesPrefetchBudget !== isIdle, 'sharesPrefetchBudget does not match the partition state')
      let buffered = 0
      for (const slice of partition.queue) buffered += slice.bytes === null ? 0 : slice.bytes.length - slice.cursor
      invariant(buffered === partition.bufferedBytes, 'bufferedBytes does not match the queue')
      invariant(
        (partition.handle !== null) === (partition.phase === 'attached'),
        'a partition must have a handle exactly while it is attached',
      )
      const head = partition.queue[0]
      invariant(head?.bytes !== null || partition.taken !== null, 'an empty slice is at the head of the queue')
      invariant((partition.failure !== null) === (partition.phase === 'failed'), 'failure does not match the phase')
    }
  }

  #discard(partition: PartitionState): void {
    partition.generation++
    partition.returned.clear()
    partition.clearQueue()
    partition.taken = null
    partition.failure = null
  }

  /** Releases the handle and its credit locally, without notifying the broker. */
  #releaseHandle(partition: PartitionState, phase: Exclude<PartitionPhase, 'attached'>): void {
    if (partition.handle !== null) this.#byHandle.delete(partition.handle)
    partition.handle = null
    partition.sessionId = null
    partition.unusedCreditBytes = 0
    partition.phase = phase
    this.#updateSharingCount(partition)
  }

  /**
   * Updates the number of partitions that share `prefetchBytesMax`. Must be called after every phase change, and
   * whenever bufferedBytes changes from or to 0.
   */
  #updateSharingCount(partition: PartitionState): void {
    const { phase, bufferedBytes } = partition
    const isSharing = bufferedBytes > 0 || !IDLE_PHASES.has(phase)
    if (isSharing === partition.sharesPrefetchBudget) return
    partition.sharesPrefetchBudget = isSharing
    this.#sharingCount += isSharing ? 1 : -1
  }

  #sendStop(partition: PartitionState): void {
    const { handle, sessionId } = partition
    if (handle !== null && sessionId !== null) this.#outbox.stop(sessionId, handle)
  }

  /**
   * Grants the free part of the window as credit, but only once at least half of the window is free. That keeps grants
   * few and reads large. Waiting cannot stall the partition: either the leader still has credit, or taking a buffered
   * batch calls this method again.
   */
  #replenishCredit(partition: PartitionState): void {
    if (partition.phase !== 'attached' || partition.paused) return
    const { handle, sessionId } = partition
    invariant(handle !== null && sessionId !== null, 'an attached partition has no handle')
    const windowBytes = this.windowBytes
    const freeBytes = windowBytes - partition.unusedCreditBytes - partition.bufferedBytes
    if (freeBytes < windowBytes / 2) return
    partition.unusedCreditBytes += freeBytes
    this.#outbox.grantCredit(sessionId, handle, freeBytes)
  }

  /** Skips empty slices at the head of the queue. Calls `onReady` if the partition is deliverable or has ended. */
  #advanceAndNotify(partition: PartitionState): void {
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

/**
 * Reads the header of a batch that must be completely within `bytes`. Errors: CORRUPT_MESSAGE,
 * UNSUPPORTED_COMPRESSION_TYPE.
 */
function readCompleteBatchHeader(bytes: Buffer, position: number): BatchHeader {
  const header = readBatchHeader(bytes, position)
  const availableBytes = bytes.length - position
  if (header.sizeBytes > availableBytes) {
    throw new CorruptMessageError(`batch is truncated: ${availableBytes} of ${header.sizeBytes} bytes`, position)
  }
  return header
}

/** Returns null if there is no batch, and for corrupt bytes, which are reported on delivery. */
function lastHeaderOf(bytes: Buffer | null): BatchHeader | null {
  let last: BatchHeader | null = null
  try {
    if (bytes !== null) for (const { header } of iterateBatches(bytes)) last = header
    return last
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return null
  }
}
