/**
 * The key-value store interface for small data with atomic updates: Raft state and metadata.
 *
 * Keys are text, ordered by their UTF-8 bytes; each kind of data has a prefix (`raft/`, `meta/`, `local/`). Batches are
 * atomic, also across a crash. With `sync`, a batch is durable when the promise resolves. Without it, a power loss may
 * lose a batch and keep later ones.
 */
import type { BrokerFaultCode } from '@stratalog/proto/diagnostic-codes'

export type StoreOperation =
  | { readonly kind: 'put'; readonly key: string; readonly value: Buffer }
  | { readonly kind: 'delete'; readonly key: string }

/** `from` inclusive, `to` exclusive. */
export interface KeyRange {
  readonly from: string
  readonly to: string
}

/** Calls may overlap; batches apply in the order of the calls. */
export interface KeyValueStore {
  /** Null if absent. Errors: STORE_VALUE_CORRUPT, STORE_FAILED. */
  get(key: string): Promise<Buffer | null>
  /** Like {@link get}, for many keys in one call. */
  getMany(keys: readonly string[]): Promise<(Buffer | null)[]>
  /** Applies all operations or none. Durability: fsynced with `sync`, else page cache. Errors: STORE_FAILED. */
  batch(operations: readonly StoreOperation[], options: { readonly sync: boolean }): Promise<void>
  /**
   * Iterates over a snapshot of the range. If the store is reopened meanwhile, the iteration continues on a new
   * snapshot. Errors: STORE_VALUE_CORRUPT, STORE_FAILED.
   */
  iterate(range: KeyRange): AsyncIterable<readonly [key: string, value: Buffer]>
  /** Removes the deleted and replaced values of a range from the files. Errors: STORE_FAILED. */
  compact(range: KeyRange): Promise<void>
  /**
   * Reopens the store. Must be called after a failed write, or later writes may be lost at the next startup.
   *
   * Synced data remains; unsynced and failed writes may or may not. Errors: STORE_FAILED, with `retriable` set if a
   * later attempt may succeed. Reads may still work after such an error.
   */
  reopen(): Promise<void>
  /** Waits for calls in progress, then closes the store. */
  close(): Promise<void>
}

/** A store on a disk, which may lose or corrupt rows without an error. */
export interface PersistentStore extends KeyValueStore {
  /** Moves the files of a corrupt store away, and continues without any row. Errors: STORE_OPEN_FAILED. */
  setAside(): Promise<void>
}

export function keysWithPrefix(prefix: string): KeyRange {
  return { from: prefix, to: `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}` }
}

/** Returns the operations that delete all rows with a prefix. */
export function deletionsOf(store: Pick<KeyValueStore, 'iterate'>, prefix: string): Promise<StoreOperation[]> {
  return Array.fromAsync(store.iterate(keysWithPrefix(prefix)), ([key]) => ({ kind: 'delete', key }) as const)
}

export type StoreErrorCode = Extract<BrokerFaultCode, `STORE_${string}`>

export class StoreError extends Error {
  override readonly name = 'StoreError'
  readonly code: StoreErrorCode
  readonly path: string
  /** The recommended operator action. */
  readonly hint: string
  /**
   * Whether the cause is temporary, such as a full disk. If so, call {@link KeyValueStore.reopen} and retry the write.
   */
  readonly retriable: boolean

  constructor(
    code: StoreErrorCode,
    message: string,
    options: Pick<StoreError, 'path' | 'hint'> & { readonly cause?: unknown; readonly retriable?: boolean },
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.path = options.path
    this.hint = options.hint
    this.retriable = options.retriable ?? false
  }
}

export function corruptStoreError(path: string, message: string, cause?: unknown): StoreError {
  const hint = 'Check the disk, and start the broker again. It rebuilds a corrupt store from its logs.'
  return new StoreError('STORE_VALUE_CORRUPT', message, { path, hint, cause })
}
