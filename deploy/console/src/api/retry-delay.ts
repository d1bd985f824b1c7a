/** The backoff for an unresponsive broker: 2 s at first, 15 s at most. */

const FIRST_DELAY_MS = 2000
const DELAY_MS_MAX = 15_000

export function retryDelayMs(failureCount: number): number {
  return Math.min(DELAY_MS_MAX, FIRST_DELAY_MS * 2 ** failureCount)
}
