/**
 * Retry backoff. Delays are jittered, so that the clients of a restarted broker do not all reconnect simultaneously.
 */

export interface BackoffOptions {
  /** The maximum delay after the first failure, in ms. Must be above 0. */
  readonly initialMs: number
  /** The maximum delay after any number of failures, in ms. Must be at least `initialMs`. */
  readonly maxMs: number
}

/**
 * Backoff for retries to a broker or partition. It starts at 25 ms, so that a leader change causes only a short gap.
 */
export const RETRY_BACKOFF: BackoffOptions = { initialMs: 25, maxMs: 1_000 }

/**
 * The wait before attempt `failureCount + 1`, in ms.
 *
 * @param failureCount failures in a row, 0 = none yet (no wait).
 * @param random uniform in [0, 1).
 * @returns 0, or 50% to 100% of min(initialMs * 2^(failureCount - 1), maxMs).
 */
export function backoffDelayMs(failureCount: number, options: BackoffOptions, random: () => number): number {
  if (failureCount <= 0) return 0
  return Math.round(withJitter(exponentialDelayMs(failureCount, options), random()))
}

/** Returns min(initialMs * 2^(failureCount - 1), maxMs), for a `failureCount` of at least 1. */
export function exponentialDelayMs(failureCount: number, { initialMs, maxMs }: BackoffOptions): number {
  // The limit keeps the power finite, because 0 * Infinity is NaN.
  return Math.min(maxMs, initialMs * 2 ** Math.min(failureCount - 1, 1023))
}

/** Returns 50% to 100% of the delay, for a `random` in [0, 1]. */
export function withJitter(delayMs: number, random: number): number {
  return delayMs * (0.5 + random / 2)
}

/** Backoff while an election may be in progress. */
const ELECTION_BACKOFF: BackoffOptions = { initialMs: 25, maxMs: 250 }
/** Number of attempts with the election backoff; they take a few seconds. */
const ELECTION_ATTEMPTS = 20
/** Backoff after those attempts, when the broker probably needs a manual restart. */
const OUTAGE_BACKOFF: BackoffOptions = { initialMs: 500, maxMs: 1_000 }

/**
 * Returns the delay before the next attempt to reach a partition's leader, in ms: short while an election may be in
 * progress, and about a second after that.
 *
 * @param failureCount consecutive failures; 0 = no delay.
 * @param random uniform in [0, 1).
 */
export function leaderBackoffDelayMs(failureCount: number, random: () => number): number {
  if (failureCount <= ELECTION_ATTEMPTS) return backoffDelayMs(failureCount, ELECTION_BACKOFF, random)
  return backoffDelayMs(failureCount - ELECTION_ATTEMPTS, OUTAGE_BACKOFF, random)
}
