/** Waits for conditions that a test can only observe by polling. */
import { setTimeout as delay } from 'node:timers/promises'

/** The default timeout. It is generous, because it only serves to detect a hang. */
const DEFAULT_TIMEOUT_MS = 60_000
const POLL_MS = 10
const RETRY = { timeoutMs: 30_000, firstPauseMs: 2, pauseMsMax: 500, growth: 1.5 }

/**
 * Resolves once `condition` holds.
 * @param description describes the condition in the timeout error. If it is a function, it is called only on a timeout.
 */
export async function until(
  condition: () => boolean | Promise<boolean>,
  description: string | (() => string) = condition.toString(),
  timeoutMs: number = DEFAULT_TIMEOUT_MS,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  while (!(await condition())) {
    if (performance.now() > deadlineMs) {
      throw new Error(
        `timed out after ${timeoutMs} ms waiting for: ${typeof description === 'string' ? description : description()}`,
      )
    }
    await delay(POLL_MS)
  }
}

/**
 * Repeats `check` until it does not throw, and returns its result. After the timeout it rethrows the last error. The
 * pauses grow, so it suits checks that are expensive, such as requests to a cluster.
 */
export async function eventually<Result>(
  check: () => Promise<Result>,
  timeoutMs: number = RETRY.timeoutMs,
): Promise<Result> {
  const deadlineMs = performance.now() + timeoutMs
  for (let pauseMs = RETRY.firstPauseMs; ; pauseMs = Math.min(RETRY.pauseMsMax, pauseMs * RETRY.growth)) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() >= deadlineMs) throw error
    }
    await delay(pauseMs)
  }
}
