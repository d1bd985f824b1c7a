/** Reads one partition for a client. Tracks its position, whether data is available, and errors that stop the read. */

import { StratalogError } from '@stratalog/proto'
import type { Fingerprint } from '@stratalog/proto/records'
import type { ReadOptions } from '../../log/segment-read.ts'
import type { FollowerPath } from '../../partition/follower-path.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PartitionRead } from '../../partition/partition-read.ts'
import type { Isolation, PartitionBounds } from '../../partition/partition-types.ts'
import type { PartitionReadOptions } from '../../partition/read-path.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { Interruption } from '../../security/call-authorization.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'
import type { ReadLimit } from './read-limit.ts'
import type { ReplayThrottle } from './replay-throttle.ts'

/** The part of a partition that a reader needs. */
export type ReadablePartition = Pick<
  Partition,
  | 'bounds'
  | 'committedBounds'
  | 'state'
  | 'anyReplicaState'
  | 'resumeOffset'
  | 'checkEpoch'
  | 'assertHasBatch'
  | 'onAdvance'
  | 'offsetForTimestamp'
  | 'traffic'
> &
  Readonly<Record<'read' | 'readCommitted', ReadBatches>> & {
    leadership(): Pick<ReturnType<Partition['leadership']>, 'confirmLeadership'>
  }

type ReadBatches = (
  offset: number,
  bytesMax: number,
  options: PartitionReadOptions,
) => Promise<Pick<PartitionRead, 'bytes' | 'nextOffset'>>

/** The start position and options of a read. */
export interface FetchPosition extends NamedPartition {
  readonly offset: number
  /** The offset at which the read ends (exclusive); 0 = no end. */
  readonly endOffset: number
  /** The leader epoch of the client's last fetched record; 0 = unknown. */
  readonly lastEpoch: number
  /** The last batch that the client has fetched. It is compared with the log before the first read. */
  readonly lastBatch?: Fingerprint | undefined
  /** Whether any replica may serve the read from its committed, flushed data. Otherwise only the leader does. */
  readonly anyReplica: boolean
  /** Whether this is a bulk read of historical data. */
  readonly isReplay: boolean
  /** Default `committed`. */
  readonly isolation?: Isolation
  /** Whether the client verifies the CRC of each batch, so that the broker can skip that check. Default false. */
  readonly checksCrc?: boolean
  /** The client's rack, if the leader may redirect it to a follower there. */
  readonly rack?: string
  /** Set if a leader has redirected the client to this broker: that leader's epoch. */
  readonly redirectEpoch?: number | undefined
}

/** The client's permission to read the topic. */
export interface ReadPermission {
  /** Returns an error if the client is not, or no longer, authorized; otherwise null. */
  readonly authorizationError: () => StratalogError | null
  /** Registers a listener that is called when the client loses the permission. */
  readonly onLost: Interruption
}

/** Options for client readers. The broker's internal readers need none of them. */
export interface ReaderOptions {
  readonly permission?: ReadPermission
  /** The client's quota. */
  readonly limit?: ReadLimit
  /** Set if a follower serves the client in place of the leader. */
  readonly follower?: Pick<FollowerPath, 'fault' | 'rangeFault' | 'readData'> | null
  /** Returns the broker id of the follower to which a read at `offset` should be redirected; null if there is none. */
  readonly selectReplica?: (offset: number) => number | null
  /** Whether a read waits for the bucket. Default true. Otherwise it returns nothing, and `onAdvance` reports the data. */
  readonly waitsForBucket?: boolean
}

const UNRESTRICTED: ReadPermission = { authorizationError: () => null, onLost: () => () => undefined }

export class PartitionReader {
  readonly #start: FetchPosition
  readonly #partition: ReadablePartition
  readonly #throttle: ReplayThrottle
  readonly #permission: ReadPermission
  readonly #limit: ReadLimit | null
  readonly #follower: NonNullable<ReaderOptions['follower']> | null
  readonly #selectReplica: ReaderOptions['selectReplica']
  readonly #waitsForBucket: boolean
  /** Next offset to be read. */
  position: number
  #isReading = false
  #hasComparedBatch = false
  /** Whether the last read found no data, and the partition has not advanced since. */
  #isCaughtUp = false

  constructor(
    start: FetchPosition,
    partition: ReadablePartition,
    throttle: ReplayThrottle,
    { permission = UNRESTRICTED, limit, follower = null, selectReplica, waitsForBucket = true }: ReaderOptions = {},
  ) {
    this.#waitsForBucket = waitsForBucket
    this.#limit = limit ?? null
    this.#follower = follower
    this.#selectReplica = selectReplica
    this.#start = start
    this.#partition = partition
    this.#throttle = throttle
    this.#permission = permission
    this.position = start.offset
  }

  get isReplay(): boolean {
    return this.#start.isReplay
  }

  /** Readers with the same source and {@link positionKey} get the same records. */
  get source(): object {
    return this.#partition
  }

  get positionKey(): string {
    const { topic, partition, isolation = 'committed' } = this.#start
    return `${topic} ${partition} ${this.position} ${this.bounds().leaderEpoch} ${isolation}`
  }

  get hasReachedEnd(): boolean {
    const { endOffset } = this.#start
    return endOffset > 0 && this.position >= endOffset
  }

  /** Whether a read may return data now. */
  get hasMore(): boolean {
    return !this.#isReading && !this.#isCaughtUp && this.position < this.bounds().readableEnd
  }

  /** The maximum size of one read. */
  get readBytesMax(): number {
    const bytesMax = this.#limit?.readBytesMax ?? Number.POSITIVE_INFINITY
    return this.isReplay ? Math.min(bytesMax, this.#throttle.readBytesMax) : bytesMax
  }

  bounds(): PartitionBounds {
    const { anyReplica, isolation } = this.#start
    return anyReplica ? this.#partition.committedBounds(isolation) : this.#partition.bounds(isolation)
  }

  /**
   * The follower to redirect the client to, if any. The selected follower is then notified of each commit immediately.
   */
  selectReplica(): number | null {
    return this.#isReading ? null : (this.#selectReplica?.(this.position) ?? null)
  }

  /**
   * Calls `listener` whenever there may be more to read, or a reason to stop.
   * @returns a function that removes the listener.
   */
  onAdvance(listener: () => void): () => void {
    const stopWatchingPartition = this.#partition.onAdvance(() => {
      this.#isCaughtUp = false
      listener()
    })
    const stopWatchingPermission = this.#permission.onLost(listener)
    return () => {
      stopWatchingPartition()
      stopWatchingPermission()
    }
  }

  /**
   * Whether a read is allowed now by the client's quota and, for a replay, by the replay throttle. If so, {@link read}
   * must follow. If not, `wake` is called once when it is time to retry.
   */
  tryBeginRead(wake: () => void): boolean {
    if (this.#limit !== null && !this.#limit.mayRead(wake)) return false
    return !this.isReplay || this.#throttle.tryBegin(wake)
  }

  /** Resolves when the replay throttle allows a read, regardless of the client's quota; {@link read} must follow. */
  async whenAllowed(): Promise<void> {
    for (let isAllowed = !this.isReplay; !isAllowed;) {
      await new Promise<void>((resolve) => {
        isAllowed = this.#throttle.tryBegin(resolve)
        if (isAllowed) resolve()
      })
    }
  }

  /** Moves to the start or end of the log, or to a time in ms since 1970. Errors: any error from the partition. */
  async seek(to: 'earliest' | 'latest' | number): Promise<void> {
    const { logStartOffset, visibleEnd } = this.bounds()
    if (typeof to !== 'number') {
      this.position = to === 'earliest' ? logStartOffset : visibleEnd
      return
    }
    orThrow(this.#unavailableError())
    this.position = (await this.#partition.offsetForTimestamp(to))?.offset ?? visibleEnd
  }

  /**
   * Reads whole committed batches and advances the position. Returns null if there are none or `admission` denies the
   * memory; the position may still have advanced over control batches. Errors: any error from the partition.
   */
  async read(
    bytesMax: number,
    { memory = null, admission = null, enoughBytes = bytesMax }: Omit<ReadOptions, 'skipsCrc'> = {},
  ): Promise<Buffer | null> {
    let bytes: Buffer | null = null
    this.#isReading = true
    if (!this.isReplay) this.#throttle.onLiveReadStart()
    try {
      this.#assertPermitted()
      const { checksCrc = false, isolation = 'committed', lastBatch } = this.#start
      if (lastBatch !== undefined && !this.#hasComparedBatch) await this.#partition.assertHasBatch(lastBatch)
      this.#hasComparedBatch = true
      const options = {
        memory,
        admission,
        enoughBytes,
        skipsCrc: checksCrc,
        isolation,
        waitsForBucket: this.#waitsForBucket,
      }
      const read = await this.#readBatches(this.position, bytesMax, options)
      this.#assertPermitted()
      bytes = read.bytes
      if (bytes !== null) {
        this.#limit?.spend(bytes.length)
        this.#partition.traffic.recordRead(bytes.length)
      }
      this.#isCaughtUp = bytes === null && read.nextOffset === this.position && admission?.isRefused !== true
      this.position = read.nextOffset
      return bytes
    } finally {
      this.#isReading = false
      if (this.isReplay) this.#throttle.onReplayReadEnd(bytes?.length ?? 0)
      else this.#throttle.onLiveReadEnd()
    }
  }

  /**
   * Returns the error that stops the read, or null if it can continue. A read stops if the client has lost its
   * permission, the partition is no longer served, or the log start offset has passed the position.
   */
  fault(): StratalogError | null {
    const unavailable = this.#permission.authorizationError() ?? this.#unavailableError()
    if (unavailable !== null) return unavailable
    this.position = this.#partition.resumeOffset(this.position)
    const bounds = this.bounds()
    if (this.position >= bounds.logStartOffset) return null
    if (this.#follower !== null) return this.#follower.rangeFault(this.position)
    return this.#outOfRangeError(
      bounds,
      'retention',
      'it was deleted, by retention or on request, because the reader was too slow',
    )
  }

  /** The error that prevents reading from the requested start position, or null. */
  startFault(): StratalogError | null {
    const unavailable = this.#unavailableError()
    if (unavailable !== null) return unavailable
    if (this.#follower !== null) return this.#follower.rangeFault(this.position)
    // Check the epoch before the range, because a deposed leader that is unaware of its successor must not reject
    // offsets that only the successor has.
    const { lastEpoch, anyReplica } = this.#start
    const epochFault = lastEpoch > 0 ? this.#partition.checkEpoch(lastEpoch, this.position) : null
    if (epochFault !== null) return epochFault
    this.position = this.#partition.resumeOffset(this.position)
    const bounds = this.bounds()
    if (this.position < bounds.logStartOffset) {
      return this.#outOfRangeError(bounds, 'below-log-start', 'the log begins later: older records were deleted')
    }
    // A reader that has skipped a control batch is beyond the visible end, but at most at the high watermark.
    if (this.position <= Math.max(bounds.visibleEnd, bounds.highWatermark)) return null
    // A replica may be behind the leader, so an offset beyond its end is not out of range.
    if (anyReplica || this.position <= bounds.logEndOffset) return this.#notCommittedError(bounds)
    return this.#outOfRangeError(bounds, 'beyond-end', 'the log ends before it')
  }

  /**
   * Like {@link startFault}, for a client that sends no leader epoch. Only a leader that a majority has confirmed says
   * that an offset is beyond the end. Errors: NOT_LEADER_OR_FOLLOWER.
   */
  async confirmedStartFault(): Promise<StratalogError | null> {
    const fault = this.startFault()
    if (fault?.code !== 'OFFSET_OUT_OF_RANGE' || this.position <= this.bounds().logEndOffset) return fault
    await this.#partition.leadership().confirmLeadership()
    return this.startFault()
  }

  #readBatches(...args: Parameters<ReadBatches>): ReturnType<ReadBatches> {
    if (this.#follower !== null) return this.#follower.readData(...args)
    return this.#start.anyReplica ? this.#partition.readCommitted(...args) : this.#partition.read(...args)
  }

  #assertPermitted(): void {
    orThrow(this.#permission.authorizationError())
  }

  #unavailableError(): StratalogError | null {
    if (this.#follower !== null) return this.#follower.fault()
    const state = this.#start.anyReplica ? this.#partition.anyReplicaState() : this.#partition.state()
    return state.kind === 'unavailable' ? state.error : null
  }

  #notCommittedError({ highWatermark }: PartitionBounds): StratalogError {
    const { topic, partition } = this.#start
    const text = `offset ${this.position} of ${topic}-${partition} is not known to be committed yet; the high watermark is ${highWatermark}`
    return new StratalogError('OFFSET_NOT_AVAILABLE', text, { topic, partition })
  }

  #outOfRangeError(
    { logStartOffset, visibleEnd }: PartitionBounds,
    reason: string,
    explanation: string,
  ): StratalogError {
    const { topic, partition } = this.#start
    const { position } = this
    const text = `offset ${position} of ${topic}-${partition} does not exist: ${explanation}; it has ${logStartOffset} to ${visibleEnd} (exclusive)`
    const metadata = { offset: `${position}`, logStartOffset: `${logStartOffset}`, visibleEnd: `${visibleEnd}`, reason }
    return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, metadata })
  }
}
