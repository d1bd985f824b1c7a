/** Retries calls to servers that are not ready yet, for example because they have no leader or are still starting. */
import { setTimeout as sleep } from 'node:timers/promises'

const DEADLINE_MS = 60_000
const RETRY_MS = 50

/** Retries `call` until it succeeds. Rejects with the last failure after a minute. */
export async function withRetries<Result>(call: () => Promise<Result>): Promise<Result> {
  const deadlineMs = performance.now() + DEADLINE_MS
  for (;;) {
    try {
      return await call()
    } catch (error) {
      if (performance.now() > deadlineMs) throw error
      await sleep(RETRY_MS)
    }
  }
}
