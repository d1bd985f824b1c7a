/** Opens the object store at a location, with deadlines and retries. Nothing is accessed until the first request. */
import type { BucketLocation } from './bucket-location.ts'
import { DirectoryStore, type DirectoryStoreOptions } from './directory-store.ts'
import type { ObjectStore } from './object-store.ts'
import { RetryingStore, type RetryOptions } from './retrying-store.ts'
import { S3Store, type S3StoreOptions } from './s3-store.ts'

export interface OpenStoreOptions extends DirectoryStoreOptions, S3StoreOptions, Pick<RetryOptions, 'onAttempt'> {
  /** See {@link RetryOptions.retryTimeoutMs}. Default 2 minutes. */
  readonly retryTimeoutMs?: number | undefined
}

const RETRY_TIMEOUT_MS = 120_000

const SYSTEM_CLOCK: RetryOptions['clock'] = {
  monotonicMs: () => performance.now(),
  schedule: (delayMs, task) => {
    const timer = setTimeout(task, delayMs)
    return () => clearTimeout(timer)
  },
}

export function openStore(location: BucketLocation, options: OpenStoreOptions = {}): ObjectStore {
  const { retryTimeoutMs = RETRY_TIMEOUT_MS, onAttempt } = options
  const store = location.kind === 's3' ? new S3Store(location, options) : new DirectoryStore(location.path, options)
  return new RetryingStore(store, { retryTimeoutMs, clock: SYSTEM_CLOCK, random: Math.random, onAttempt })
}
