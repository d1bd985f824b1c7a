/** The object store that holds a backup: a directory or a prefix in a bucket. All access to a backup goes through it. */

import { setMaxListeners } from 'node:events'
import {
  type BucketLocation,
  type GetOptions,
  type ListOptions,
  type ListPage,
  type ObjectStore,
  openStore,
  parsePathOrUrl,
} from '@stratalog/bucket'
import { withOutputErrors } from '@stratalog/consumer/output'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { CommandError, fileError, usageError } from '../diagnostics/command-error.ts'

/**
 * Errors: those of {@link ObjectStore}. A directory reports its failures like the CLI's other files instead: as
 * FILE_UNREADABLE for a GET, and otherwise as OUTPUT_FAILED.
 */
export class BackupStorage implements ObjectStore, AsyncDisposable {
  readonly location: BucketLocation
  /** For messages: the URL without its parameters, or the absolute path. */
  readonly url: string
  readonly #store: ObjectStore
  readonly #cancellation = new AbortController()

  /** @param store default: the store at the location. A directory's files are then readable only by their owner. */
  constructor(location: BucketLocation, store: ObjectStore = openStore(location, { isPrivate: true })) {
    this.location = location
    this.url = store.url
    this.#store = store
    setMaxListeners(0, this.#cancellation.signal)
  }

  /** Makes no request. Errors: USAGE; INVALID_CONFIG for an invalid URL. */
  static open(pathOrUrl: string): BackupStorage {
    if (pathOrUrl === '') throw usageError('the location of the backup is empty', 'give a directory or a URL')
    return new BackupStorage(parsePathOrUrl(pathOrUrl))
  }

  /** Cancels the requests in flight, and all later ones, `graceMs` after the signal aborts. */
  cancelOn(signal: AbortSignal, graceMs = 0): void {
    const cancel = (): void => this.#cancellation.abort()
    whenAborted(signal, () => setTimeout(cancel, graceMs).unref())
  }

  urlOf(key: string): string {
    return `${this.url}/${key}`
  }

  put(key: string, body: Buffer): Promise<void> {
    return this.#withOutputErrors(this.#store.put(key, body, { signal: this.#cancellation.signal }))
  }

  async get(key: string, { range }: Omit<GetOptions, 'signal'> = {}): Promise<Buffer> {
    try {
      return await this.#store.get(key, { range, signal: this.#cancellation.signal })
    } catch (error) {
      throw this.#isFileSystemError(error) ? fileError(this.urlOf(key), error.cause) : error
    }
  }

  list(prefix: string, options: Omit<ListOptions, 'signal'> = {}): Promise<ListPage> {
    return this.#withOutputErrors(this.#store.list(prefix, { ...options, signal: this.#cancellation.signal }))
  }

  delete(key: string): Promise<void> {
    return this.#withOutputErrors(this.#store.delete(key, { signal: this.#cancellation.signal }))
  }

  close(): Promise<void> {
    this.#cancellation.abort()
    return this.#store.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #withOutputErrors<Result>(request: Promise<Result>): Promise<Result> {
    try {
      return await request
    } catch (error) {
      if (!this.#isFileSystemError(error)) throw error
      return withOutputErrors(this.url, () => {
        throw error.cause
      })
    }
  }

  #isFileSystemError(error: unknown): error is StratalogError {
    return this.location.kind === 'directory' && isStratalogError(error) && error.cause !== undefined
  }
}

/** INVALID_CONFIG is not listed, because it concerns the storage only if its `field` is `credentials`. */
const STORAGE_ERROR_CODES: ReadonlySet<string> = new Set([
  'BUCKET_REQUEST_REJECTED',
  'BUCKET_UNAVAILABLE',
  'OUTPUT_FAILED',
  'OUTPUT_IN_USE',
])

/** Whether the backup's storage has failed, or its lock is lost. Such an error ends a backup or a restore. */
export function isStorageError(error: unknown): boolean {
  return isStratalogError(error) && (STORAGE_ERROR_CODES.has(error.code) || error.metadata['field'] === 'credentials')
}

export function corruptBackupError(message: string, hint = 'use another copy of the backup'): CommandError {
  return new CommandError('BACKUP_DAMAGED', message, hint)
}

export function isCorruptBackupError(error: unknown): error is CommandError {
  return error instanceof CommandError && error.code === 'BACKUP_DAMAGED'
}
