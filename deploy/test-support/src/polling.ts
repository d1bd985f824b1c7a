/** Waits for conditions that a test can only observe by polling. */
import { setTimeout as delay } from 'node:timers/promises'

/** Only detects a hang. */
const DEADLINE_MS = 60_000
const POLL_MS = 10

/** Resolves once `condition` holds. `what` describes it in the error; a function is called only on a timeout. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  what: string | (() => string) = condition.toString(),
  timeoutMs: number = DEADLINE_MS,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  while (!(await condition())) {
    if (performance.now() > deadlineMs) {
      throw new Error(`timed out after ${timeoutMs} ms waiting for: ${typeof what === 'string' ? what : what()}`)
    }
    await delay(POLL_MS)
  }
}
