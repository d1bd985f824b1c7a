/**
 * Delivers buffered batches: chooses the next partition and opens its next batch.
 *
 * Partitions are served round-robin, one batch at a time. A partly read batch stays open when a loop exits or its
 * partition is paused, and the next iteration continues after the last delivered record. *Returned* items are delivered
 * first. These are records or batches that an earlier loop of the application exited without processing.
 *
 * A batch that waits for an asynchronous deserializer is *loading*. It delays only its own partition.
 *
 * Invariant: a partition's cursor is held by at most one iterator. It is in the ready queue at most once, and never
 * while held.
 * Invariant: in the whole subscription, at most one batch is decompressed ahead of its turn.
 */
import { asStratalogError, type StratalogError } from '@stratalog/proto'
import { CorruptMessageError } from '@stratalog/proto/records'
import type { BatchLoader } from './batch-loader.ts'
import {
  type BatchReadOptions,
  type BatchSection,
  decompressesInThreadPool,
  type LoadedFields,
  openSection,
} from './batch-section.ts'
import { ChangeSignal } from './change-signal.ts'
import { ConsumerBatch } from './consumer-batch.ts'
import { type ConsumerRecord, corruptRecord } from './consumer-record.ts'
import type { ResolvedConsumerOptions } from './options.ts'
import type { PartitionState, TakenBatch } from './partition-state.ts'
import { RecordWalk } from './record-walk.ts'
import type { SubscriptionState } from './subscription-state.ts'

export type DeliveryOptions<K, V> = BatchReadOptions<K, V>['decoding'] &
  Pick<ResolvedConsumerOptions<K, V>, 'verifyCrc'>

/** The read state of one partition. An iterator holds the cursor while it reads from the partition's open batch. */
export class PartitionCursor<K, V> {
  readonly state: PartitionState
  /** Notified when a record may be available, and when the partition or subscription ends. */
  readonly signal: ChangeSignal = new ChangeSignal()
  open: OpenBatch<K, V> | null = null
  /** Cancels the loading of the taken batch; null if it is not loading. */
  loading: AbortController | null = null
  isHeld = false
  isInReadyQueue = false

  constructor(state: PartitionState) {
    this.state = state
  }

  /** Whether an iterator may acquire this cursor: it is not held, and its partition has something to deliver. */
  get isAvailable(): boolean {
    const { state } = this
    return (
      !this.isHeld &&
      !state.isPausedOrHalted &&
      (state.deliverable || (this.#isOpenBatchCurrent && !state.redeliversOnly))
    )
  }

  /** Whether this cursor may have another record without a new `acquire`. */
  get hasMore(): boolean {
    return this.state.returned.size > 0 || (this.open !== null && !this.open.isExhausted)
  }

  /** Returns the next record of the open batch; null if it has no more, if delivery is suspended, or after a seek. */
  nextRecord(): ConsumerRecord<K, V> | null {
    const { open: openBatch, state } = this
    if (
      openBatch === null ||
      state.isPausedOrHalted ||
      state.redeliversOnly ||
      openBatch.taken.generation !== state.generation
    )
      return null
    const record = openBatch.walk.next()
    if (record === null) openBatch.isExhausted = true
    else state.position = record.offset + 1
    return record
  }

  get #isOpenBatchCurrent(): boolean {
    return this.open !== null && this.open.taken.generation === this.state.generation
  }
}

export interface OpenBatch<K, V> {
  readonly taken: TakenBatch
  readonly options: BatchReadOptions<K, V>
  readonly walk: RecordWalk<K, V>
  isExhausted: boolean
}

/** `wait` = no batch is ready now; `end` = no more batches will arrive. */
export type Acquired<K, V> = PartitionCursor<K, V> | Promise<PartitionCursor<K, V> | null> | 'wait' | 'end'

/** A batch that is being decompressed before its turn. `section` resolves with its uncompressed records. */
interface OpenedAhead<K, V> {
  readonly cursor: PartitionCursor<K, V>
  readonly generation: number
  readonly bytes: Buffer
  readonly bytePosition: number
  readonly section: Promise<BatchSection>
}

export class Delivery<K, V> {
  readonly #subscriptionState: SubscriptionState
  readonly #options: DeliveryOptions<K, V>
  readonly #onSkipped: (error: StratalogError) => void
  readonly #loader: BatchLoader<K, V> | null
  readonly #cursors = new Map<PartitionState, PartitionCursor<K, V>>()
  readonly #ready: PartitionCursor<K, V>[] = []
  readonly signal: ChangeSignal = new ChangeSignal()
  /** Number of active iterations. */
  readerCount = 0
  /** Whether any iteration has started. */
  wasRead = false
  #closed: { readonly error: StratalogError | null } | null = null
  #openedAhead: OpenedAhead<K, V> | null = null

  constructor(
    subscriptionState: SubscriptionState,
    options: DeliveryOptions<K, V>,
    onSkipped: (error: StratalogError) => void,
    loader: BatchLoader<K, V> | null = null,
  ) {
    this.#loader = loader
    this.#subscriptionState = subscriptionState
    this.#options = options
    this.#onSkipped = onSkipped
  }

  cursor(state: PartitionState): PartitionCursor<K, V> {
    return this.#cursors.get(state) ?? this.#cursors.getOrInsert(state, new PartitionCursor(state))
  }

  onReady(state: PartitionState): void {
    const cursor = this.cursor(state)
    this.#enqueue(cursor)
    cursor.signal.notify()
    this.signal.notify()
  }

  forget(state: PartitionState): void {
    const cursor = this.#cursors.get(state)
    if (cursor === undefined) return
    this.#cursors.delete(state)
    cursor.loading?.abort()
    if (this.#openedAhead?.cursor === cursor) this.#openedAhead = null
    cursor.signal.notify()
  }

  /**
   * Ends all iterations.
   * @param error the error that they throw; null = they end normally.
   */
  close(error: StratalogError | null): void {
    if (this.#closed !== null) return
    this.#closed = { error }
    for (const cursor of this.#cursors.values()) {
      cursor.loading?.abort()
      cursor.signal.notify()
    }
    this.signal.notify()
  }

  /** Acquires the cursor of any partition that has a batch ready. Throws the error of a partition or of `close`. */
  acquire(): Acquired<K, V> {
    if (this.#isClosedOrThrow()) return 'end'
    for (let cursor = this.#ready.shift(); cursor !== undefined; cursor = this.#ready.shift()) {
      cursor.isInReadyQueue = false
      if (!cursor.isAvailable) continue
      const opened = this.#open(cursor)
      if (opened !== null) return opened
    }
    return this.#subscriptionState.ended ? 'end' : 'wait'
  }

  acquireFrom(cursor: PartitionCursor<K, V>): Acquired<K, V> {
    if (this.#isClosedOrThrow()) return 'end'
    if (cursor.isAvailable) {
      const opened = this.#open(cursor)
      if (opened !== null) return opened
    }
    return cursor.state.isExhausted ? 'end' : 'wait'
  }

  /** Releases a held cursor. Its batch stays open unless it was fully delivered. */
  release(cursor: PartitionCursor<K, V>): void {
    const { open, state } = cursor
    cursor.isHeld = false
    if (open !== null && open.taken.generation !== state.generation) {
      cursor.open = null
    } else if (open?.isExhausted === true) {
      cursor.open = null
      this.#subscriptionState.finish(state, open.taken)
    }
    if (cursor.isAvailable) this.onReady(state)
  }

  /** Returns the rest of a held cursor's batch, which then counts as delivered. */
  takeRemainingBatch(cursor: PartitionCursor<K, V>): ConsumerBatch<K, V> | null {
    const { open, state } = cursor
    if (open === null || state.isPausedOrHalted || state.redeliversOnly || open.taken.generation !== state.generation)
      return null
    open.isExhausted = true
    const fromOffset = Math.max(state.position, open.options.fromOffset)
    const isFullyRead = fromOffset > open.taken.header.lastOffset || fromOffset >= (open.taken.endOffset ?? Infinity)
    return isFullyRead ? null : new ConsumerBatch({ ...open.options, fromOffset })
  }

  /**
   * Fails the partition at its current position because the held cursor's batch is corrupt.
   * @returns the error.
   */
  failCorruptBatch(cursor: PartitionCursor<K, V>, error: StratalogError): StratalogError {
    cursor.open = null
    cursor.isHeld = false
    this.#subscriptionState.failNow(cursor.state, error)
    return error
  }

  #open(cursor: PartitionCursor<K, V>): PartitionCursor<K, V> | Promise<PartitionCursor<K, V> | null> | null {
    const { state } = cursor
    if (state.returned.size > 0 || (cursor.open !== null && cursor.open.taken.generation === state.generation)) {
      cursor.isHeld = true
      return cursor
    }
    cursor.open = null
    const taken = this.#take(cursor)
    if (taken === null) {
      if (state.failure === null || state.queue.length > 0) return null
      this.#enqueue(cursor)
      throw state.failure
    }
    cursor.isHeld = true
    try {
      const section = this.#openSection(taken)
      if (section instanceof Promise) return this.#openWhenDecompressed(cursor, taken, section)
      return this.#openOrLoad(cursor, taken, section)
    } catch (error) {
      if (this.#tryRefetch(cursor, error)) return null
      throw this.failCorruptBatch(cursor, corruptRecord(state, state.position, error, taken.nextOffset))
    }
  }

  async #openWhenDecompressed(
    cursor: PartitionCursor<K, V>,
    taken: TakenBatch,
    pending: Promise<BatchSection>,
  ): Promise<PartitionCursor<K, V> | null> {
    const { state } = cursor
    try {
      const section = await pending
      if (taken.generation === state.generation) return this.#openOrLoad(cursor, taken, section)
    } catch (error) {
      if (taken.generation === state.generation && !this.#tryRefetch(cursor, error)) {
        throw this.failCorruptBatch(cursor, corruptRecord(state, state.position, error, taken.nextOffset))
      }
    }
    this.release(cursor)
    return null
  }

  /** Returns the held cursor with its batch open, or releases it and returns null if the batch is loading. */
  #openOrLoad(cursor: PartitionCursor<K, V>, taken: TakenBatch, section: BatchSection): PartitionCursor<K, V> | null {
    if (this.#loader === null) {
      this.#setOpenBatch(cursor, taken, section, undefined)
      return cursor
    }
    // After a seek, an earlier batch may still be loading.
    cursor.loading?.abort()
    cursor.loading = new AbortController()
    const { signal } = cursor.loading
    if (this.#closed !== null || this.#cursors.get(cursor.state) !== cursor) cursor.loading.abort()
    const loaded = this.#loader.load(cursor.state.topic, taken, section, signal)
    if (loaded instanceof Promise) {
      void this.#openWhenLoaded(cursor, taken, section, loaded, signal)
      this.release(cursor)
      return null
    }
    cursor.loading = null
    this.#setOpenBatch(cursor, taken, section, loaded)
    return cursor
  }

  /** If loading fails, the partition fails at its current position, so that no record is skipped. */
  async #openWhenLoaded(
    cursor: PartitionCursor<K, V>,
    taken: TakenBatch,
    section: BatchSection,
    pending: Promise<LoadedFields<K, V>>,
    signal: AbortSignal,
  ): Promise<void> {
    const { state } = cursor
    const isWanted = (): boolean => !signal.aborted && state.taken === taken
    try {
      const loaded = await pending
      if (!isWanted()) return
      this.#setOpenBatch(cursor, taken, section, loaded)
    } catch (error) {
      if (!isWanted()) return
      this.#subscriptionState.failNow(state, asStratalogError(error))
    }
    // If one part has failed, the other may still be loading.
    cursor.loading?.abort()
    cursor.loading = null
    this.onReady(state)
  }

  #setOpenBatch(
    cursor: PartitionCursor<K, V>,
    taken: TakenBatch,
    section: BatchSection,
    loaded: LoadedFields<K, V> | undefined,
  ): void {
    const { topic, partition } = cursor.state
    const { header, fromOffset, endOffset, nextOffset, servingEpoch } = taken
    const options = {
      topic,
      partition,
      leaderEpoch: header.leaderEpoch,
      section,
      fromOffset,
      endOffset,
      nextOffset,
      servingEpoch,
      decoding: this.#options,
      loaded,
      onSkipped: this.#onSkipped,
    }
    cursor.open = { taken, options, walk: new RecordWalk(options), isExhausted: false }
    this.#openAhead(cursor)
  }

  #take(cursor: PartitionCursor<K, V>): TakenBatch | null {
    try {
      return this.#subscriptionState.take(cursor.state)
    } catch (error) {
      if (this.#tryRefetch(cursor, error)) return null
      throw this.failCorruptBatch(cursor, corruptRecord(cursor.state, cursor.state.position, error))
    }
  }

  /**
   * Refetches a corrupt batch, and returns whether it did. The batch may have been corrupted in transit, or the broker
   * may have sent it without checking its CRC.
   */
  #tryRefetch(cursor: PartitionCursor<K, V>, error: unknown): boolean {
    if (!(error instanceof CorruptMessageError) || !this.#subscriptionState.fetchAgain(cursor.state)) return false
    cursor.open = null
    cursor.isHeld = false
    return true
  }

  #openSection(taken: TakenBatch): BatchSection | Promise<BatchSection> {
    const ahead = this.#openedAhead
    if (ahead !== null && ahead.bytes === taken.bytes && ahead.bytePosition === taken.bytePosition) {
      this.#openedAhead = null
      return ahead.section
    }
    return openSection(taken.header, taken.bytes, taken.bytePosition, this.#options.verifyCrc)
  }

  /** Decompresses the next batch in the thread pool while the application processes the current one. */
  #openAhead(current: PartitionCursor<K, V>): void {
    const ahead = this.#openedAhead
    if (ahead !== null && !ahead.cursor.state.isPausedOrHalted && ahead.generation === ahead.cursor.state.generation)
      return
    this.#openedAhead = null
    const cursor = this.#ready[0] ?? current
    if (cursor !== current && !cursor.isAvailable) return
    const next = cursor === current || cursor.open === null ? this.#subscriptionState.peek(cursor.state) : null
    if (next === null || next.header.control || !decompressesInThreadPool(next.header)) return
    const { bytes, bytePosition, header } = next
    try {
      const section = openSection(header, bytes, bytePosition, this.#options.verifyCrc)
      if (!(section instanceof Promise)) return
      section.catch(() => {})
      this.#openedAhead = { cursor, generation: cursor.state.generation, bytes, bytePosition, section }
    } catch {
      // The corruption is reported when the batch is delivered.
    }
  }

  #enqueue(cursor: PartitionCursor<K, V>): void {
    if (cursor.isInReadyQueue || !cursor.isAvailable) return
    cursor.isInReadyQueue = true
    this.#ready.push(cursor)
  }

  #isClosedOrThrow(): boolean {
    if (this.#closed === null) return false
    if (this.#closed.error !== null) throw this.#closed.error
    return true
  }
}
