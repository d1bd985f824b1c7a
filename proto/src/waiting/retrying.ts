/** Retries an operation after transient failures. */
import { isStratalogError, type StratalogError } from '../stratalog-error.ts'
import { delay } from './abort.ts'
import { backoffDelayMs, RETRY_BACKOFF } from './backoff.ts'

/**
 * Retries `attempt` with a backoff, and returns its first successful result.
 *
 * @param isTransient whether an error is transient; default: retriable errors.
 * Errors: CANCELLED; the first non-transient error; any error after `timeoutMs`.
 */
export async function retrying<T>(
  timeoutMs: number,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T>,
  isTransient: (error: StratalogError) => boolean = ({ retriable }) => retriable,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs
  for (let failureCount = 1; ; failureCount++) {
    try {
      return await attempt()
    } catch (error) {
      const waitMs = backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random)
      const shouldRetry = isStratalogError(error) && isTransient(error) && performance.now() + waitMs < deadlineMs
      if (!shouldRetry) throw error
      await delay(waitMs, signal)
    }
  }
}
