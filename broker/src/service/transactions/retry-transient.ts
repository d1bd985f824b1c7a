/** Retries transient errors in the broker for up to 1 s, which is faster than the client's retry backoff. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { type Clock, pauseOn } from '../../runtime/clock.ts'
import { resultOrError } from '../result-or-error.ts'

const HOLD_MS = 1000
const RETRY_MS = 1
const RETRY_MS_MAX = 10

/** @returns the result or the error. A transient error is returned only after 1 s of retries. */
export async function retryTransient<Answer>(
  clock: Pick<Clock, 'schedule' | 'monotonicMs'>,
  ask: () => Promise<Answer>,
  isMomentary: (error: StratalogError) => boolean,
): Promise<Answer | StratalogError> {
  const endMs = clock.monotonicMs() + HOLD_MS
  for (let waitMs = RETRY_MS; ; waitMs = Math.min(waitMs * 2, RETRY_MS_MAX)) {
    const answer = await resultOrError(ask)
    if (!isStratalogError(answer) || !isMomentary(answer) || clock.monotonicMs() + waitMs > endMs) return answer
    await pauseOn(clock, waitMs)
  }
}
