/** Abortable waits and retry backoff for all packages. Internal: not part of the public API. */
export { AbortScope, abortError, delay, onAbort, throwIfAborted, whenAborted, withAbort } from './abort.ts'
export {
  type BackoffOptions,
  backoffDelayMs,
  exponentialDelayMs,
  leaderBackoffDelayMs,
  RETRY_BACKOFF,
  withJitter,
} from './backoff.ts'
export { retrying } from './retrying.ts'
export { startTimer } from './timer.ts'
