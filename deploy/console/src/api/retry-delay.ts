/** The backoff for an unresponsive broker: 2 s at first, 15 s at most. */

const FIRST_MS = 2000
const LONGEST_MS = 15_000

export function retryDelayMs(failures: number): number {
  return Math.min(LONGEST_MS, FIRST_MS * 2 ** failures)
}
