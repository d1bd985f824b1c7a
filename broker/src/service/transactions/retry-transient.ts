/** Retries transient errors inside the broker for up to 1 s, to spare the client its longer retry backoff. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import { resultOrError } from '../result-or-error.ts'

const RETRY_WINDOW_MS = 1000
const RETRY_MS = 1
const RETRY_MS_MAX = 10

/** @returns the result or the error. A transient error is returned only after 1 s of retries. */
export async function retryTransient<Result>(
  clock: Pick<Clock, 'schedule' | 'monotonicMs'>,
  attempt: () => Promise<Result>,
  isTransient: (error: StratalogError) => boolean,
): Promise<Result | StratalogError> {
  const endMs = clock.monotonicMs() + RETRY_WINDOW_MS
  for (let waitMs = RETRY_MS; ; waitMs = Math.min(waitMs * 2, RETRY_MS_MAX)) {
    const result = await resultOrError(attempt)
    if (!isStratalogError(result) || !isTransient(result) || clock.monotonicMs() + waitMs > endMs) return result
    await sleepOn(clock, waitMs)
  }
}
