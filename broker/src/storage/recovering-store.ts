/**
 * A key-value store that retries failed writes until they succeed.
 *
 * ```
 *  batch ─> waiting ─> one write at a time ──ok──> resolved
 *              ^              │ failed
 *              └──── reopen the store, with backoff ───┘
 * ```
 * Callers need not handle a full or failing disk. They must not acknowledge anything that depends on a write until that
 * write has resolved. Waiting batches share one write and sync.
 * Invariant: batches take effect in the order of the calls, including those that are retried.
 * Invariant: after a failed write, the store is reopened and all unsynced writes are replayed before any other write.
 */

import { exponentialDelayMs } from '@stratalog/proto/waiting'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { Listeners } from '../runtime/listeners.ts'
import type { DiskWatch } from './disk-watch.ts'
import { type KeyRange, type KeyValueStore, StoreError, type StoreOperation } from './key-value-store.ts'

export interface RecoveringStoreOptions {
  readonly store: KeyValueStore
  readonly clock: { schedule(delayMs: number, task: () => void): () => void }
  /** Tracks each attempt to write. */
  readonly diskWatch?: DiskWatch | undefined
  /** Called with the error when a write fails, and with null when writes work again. */
  readonly onFailure: (error: StoreError | null) => void
  /** Called once if the store cannot recover. The process must then exit. */
  readonly onUnrecoverable: (error: unknown) => void
}

/** Reports whether a store's writes are stalled by a disk problem, for callers that must not block on them. */
export interface WriteStall {
  /** The error with which writes keep failing; null while writes succeed, and during the first retry. */
  readonly stalledBy: StoreError | null
  /**
   * Calls `listener` when a stall begins.
   * @returns a function that removes it.
   */
  onStall(listener: () => void): () => void
}

/** For stores whose writes fail instead of waiting. */
export const NEVER_STALLED: WriteStall = { stalledBy: null, onStall: () => () => undefined }

interface WaitingBatch {
  readonly operations: readonly StoreOperation[]
  readonly sync: boolean
  readonly sizeBytes: number
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** Waiting batches are combined into one write until it reaches this size. */
const COMBINED_WRITE_BYTES = 1024 * 1024
/**
 * Limit on unsynced bytes kept for replay after a reopen. Beyond it a write is synced even if that was not requested.
 */
const UNSYNCED_BYTES_MAX = 4 * 1024 * 1024
const BACKOFF = { initialMs: 100, maxMs: 5000 }

export class RecoveringStore implements KeyValueStore, WriteStall {
  readonly #options: RecoveringStoreOptions
  readonly #stallListeners = new Listeners()
  /** Reads that wait for the store to recover. */
  readonly #waitingReads: (() => void)[] = []
  #waiting: WaitingBatch[] = []
  #writing: Promise<void> | null = null
  /** Resolved writes that may not be synced. */
  #unsynced: StoreOperation[] = []
  #unsyncedBytes = 0
  /** The error of the last write, if it failed. The store must then be reopened. */
  #failure: StoreError | null = null
  #stalledBy: StoreError | null = null
  /** Set by {@link stopRetrying} or a permanent error, after which failed writes are not retried. */
  #finalError: unknown = null
  #endPause: () => void = () => undefined

  constructor(options: RecoveringStoreOptions) {
    this.#options = options
  }

  get stalledBy(): StoreError | null {
    return this.#stalledBy
  }

  onStall(listener: () => void): () => void {
    return this.#stallListeners.add(listener)
  }

  /** Waits while the store cannot be read. */
  get(key: string): Promise<Buffer | null> {
    return this.#read(() => this.#options.store.get(key))
  }

  getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    return this.#read(() => this.#options.store.getMany(keys))
  }

  compact(range: KeyRange): Promise<void> {
    return this.#options.store.compact(range)
  }

  async #read<Result>(read: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await read()
      } catch (error) {
        await this.#waitUntilReadable(error)
      }
    }
  }

  /** Waits while the store cannot be read, and then continues after the last visited key. */
  async *iterate({ from, to }: KeyRange): AsyncGenerator<readonly [key: string, value: Buffer]> {
    for (let next = from; ;) {
      try {
        for await (const row of this.#options.store.iterate({ from: next, to })) {
          next = `${row[0]}\0`
          yield row
        }
        return
      } catch (error) {
        await this.#waitUntilReadable(error)
      }
    }
  }

  /**
   * Resolves once the operations are stored, however long that takes. Errors: permanent store errors; any store error
   * after {@link stopRetrying}.
   */
  batch(operations: readonly StoreOperation[], { sync }: { readonly sync: boolean }): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ operations, sync, sizeBytes: sizeOf(operations), resolve, reject })
      this.#writing ??= this.#writeAll()
    })
  }

  /** Does not reopen anything, because this class reopens the store when needed. It waits for writes in progress. */
  async reopen(): Promise<void> {
    await this.#writing
  }

  get hasStoppedRetrying(): boolean {
    return this.#finalError !== null
  }

  /** Stops retrying, because the broker is shutting down. From now on, writes that fail are rejected. */
  stopRetrying(): void {
    this.#finalError ??=
      this.#failure ?? new StoreError('STORE_FAILED', 'the broker is shutting down', { path: '', hint: '' })
    this.#endPause()
    this.#wakeReaders()
  }

  /** Waits for running writes, not for the disk to recover. */
  async close(): Promise<void> {
    this.stopRetrying()
    await this.#writing
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batches = this.#takeWaiting()
      try {
        await this.#write(batches)
        for (const { resolve } of batches) resolve()
      } catch (error) {
        for (const { reject } of batches) reject(error)
      }
    }
    this.#writing = null
  }

  #takeWaiting(): WaitingBatch[] {
    let sizeBytes = 0
    let count = 0
    while (count < this.#waiting.length && sizeBytes < COMBINED_WRITE_BYTES)
      sizeBytes += this.#waiting[count++]!.sizeBytes
    return this.#waiting.splice(0, count)
  }

  async #write(batches: readonly WaitingBatch[]): Promise<void> {
    const operations = batches.length === 1 ? batches[0]!.operations : batches.flatMap((batch) => batch.operations)
    const sizeBytes = batches.reduce((sum, batch) => sum + batch.sizeBytes, 0)
    const sync = batches.some((batch) => batch.sync) || this.#unsyncedBytes + sizeBytes > UNSYNCED_BYTES_MAX
    for (let attempt = 0; ; attempt++) {
      if (attempt > 1) await this.#pause(exponentialDelayMs(attempt - 1, BACKOFF))
      try {
        if (this.#failure !== null) await this.#reopen()
        const { store, diskWatch } = this.#options
        const written = store.batch(operations, { sync })
        await (diskWatch?.watch(written) ?? written)
        break
      } catch (error) {
        this.#recordFailure(error)
      }
    }
    this.#recordRecovery()
    this.#trackUnsynced(sync ? [] : operations, sync ? 0 : sizeBytes)
  }

  /** Reopens the store and replays the unsynced writes, which the failure may have lost. */
  async #reopen(): Promise<void> {
    const { store } = this.#options
    await store.reopen()
    if (this.#unsynced.length > 0) await store.batch(this.#unsynced, { sync: true })
    this.#trackUnsynced([], 0)
  }

  /** Keeps unsynced operations for replay. A size of 0 means that everything is synced, and clears the list. */
  #trackUnsynced(operations: readonly StoreOperation[], sizeBytes: number): void {
    if (sizeBytes === 0) {
      this.#unsynced = []
      this.#unsyncedBytes = 0
      return
    }
    for (const operation of operations) this.#unsynced.push(operation)
    this.#unsyncedBytes += sizeBytes
  }

  /** Records a failed write. Throws unless it should be retried. */
  #recordFailure(error: unknown): void {
    if (!(error instanceof StoreError && error.retriable)) {
      if (this.#finalError === null) this.#options.onUnrecoverable(error)
      this.#finalError ??= error
      this.#wakeReaders()
      throw error
    }
    const isFirst = this.#failure === null
    this.#failure = error
    if (this.#finalError !== null) throw error
    if (isFirst) this.#options.onFailure(error)
    else {
      const isNewStall = this.#stalledBy === null
      this.#stalledBy = error
      if (isNewStall) this.#stallListeners.notify()
    }
  }

  /** Resolves when a failed read may be retried. Rethrows the error unless a failed write caused it. */
  async #waitUntilReadable(error: unknown): Promise<void> {
    const isTransient =
      error instanceof StoreError && error.retriable && this.#failure !== null && this.#finalError === null
    if (!isTransient) throw error
    await new Promise<void>((resolve) => this.#waitingReads.push(resolve))
  }

  #wakeReaders(): void {
    for (const resolve of this.#waitingReads.splice(0)) resolve()
  }

  #recordRecovery(): void {
    if (this.#failure === null) return
    this.#failure = null
    this.#stalledBy = null
    this.#wakeReaders()
    this.#options.onFailure(null)
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.schedule(delayMs, resolve)
      this.#endPause = () => {
        cancel()
        resolve()
      }
    })
  }
}

function sizeOf(operations: readonly StoreOperation[]): number {
  let sizeBytes = 0
  for (const operation of operations) {
    sizeBytes += operation.key.length + (operation.kind === 'put' ? operation.value.length : 0)
  }
  return sizeBytes
}

/**
 * Wraps a broker's store and logs its failures.
 * @param onUnrecoverable see {@link RecoveringStoreOptions}.
 */
export function createRecoveringStore(
  store: KeyValueStore,
  clock: Clock,
  logger: EventLog,
  onUnrecoverable: (error: unknown) => void,
  diskWatch?: DiskWatch,
): RecoveringStore {
  const onFailure = (error: StoreError | null): void => {
    if (error === null) logger.info({}, 'the store accepts writes again')
    else logger.error({ err: error, hint: error.hint }, 'a write to the store has failed; reopening the store')
  }
  return new RecoveringStore({ store, clock, diskWatch, onFailure, onUnrecoverable })
}

export function storeProblems({ stalledBy }: WriteStall): string[] {
  return stalledBy === null ? [] : [`writes of votes and metadata are stalled: ${stalledBy.message}`]
}

/** Whether a failure of the store is among the error's causes. */
export function isCausedByStore(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (cause instanceof StoreError) return true
  return false
}
