/** Retries throttled requests, so that a byte-rate quota slows a backup or a restore down instead of failing it. */
import { delay, isStratalogError } from '@stratalog/client'

/** The longest wait before a retry. It is limited because the quota may be raised in the meantime. */
const WAIT_MS_MAX = 10_000

/** Repeats a call while the broker rejects it with THROTTLING_QUOTA_EXCEEDED. A throttled call has had no effect. */
export async function retryWhileThrottled<Result>(
  call: () => Promise<Result>,
  signal: AbortSignal | undefined,
): Promise<Result> {
  for (;;) {
    try {
      return await call()
    } catch (error) {
      if (!isStratalogError(error, 'THROTTLING_QUOTA_EXCEEDED')) throw error
      await delay(Math.min(WAIT_MS_MAX, Number(error.metadata['throttleMs']) || WAIT_MS_MAX), signal)
    }
  }
}
