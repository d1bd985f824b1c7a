/** Retries transient errors inside the broker for up to 1 s, to spare the client its longer retry backoff. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'

const RETRY_WINDOW_MS = 1000
const BACKOFF = { initialMs: 1, maxMs: 10 }

/** @returns the result or the error. A transient error is returned only after 1 s of retries. */
export async function retryTransient<Result>(
  clock: Pick<Clock, 'schedule' | 'monotonicMs'>,
  attempt: () => Promise<Result>,
  isTransient: (error: StratalogError) => boolean,
): Promise<Result | StratalogError> {
  const endMs = clock.monotonicMs() + RETRY_WINDOW_MS
  for (let attemptCount = 1; ; attemptCount++) {
    const waitMs = exponentialDelayMs(attemptCount, BACKOFF)
    const result = await resultOrError(attempt)
    if (!isStratalogError(result) || !isTransient(result) || clock.monotonicMs() + waitMs > endMs) return result
    await sleepOn(clock, waitMs)
  }
}
