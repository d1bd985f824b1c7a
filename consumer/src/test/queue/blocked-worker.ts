/** A worker whose handler blocks its event loop, to be run in a thread of its own. */
import { SILENT_LOGGER } from '@stratalog/client'
import { createQueue } from '../../index.ts'

export interface BlockedWorkerOptions {
  readonly bootstrap: string
  readonly queue: string
  readonly lockMs: number
  /** The handler blocks until element 0 of this array is no longer 0. */
  readonly gate: Int32Array
}

/**
 * Processes one job.
 * @returns the job's attempt number.
 */
export async function workBlocked({ bootstrap, queue: name, lockMs, gate }: BlockedWorkerOptions): Promise<number> {
  await using queue = createQueue<string>({ bootstrap, logger: SILENT_LOGGER }, name, { lockMs })
  const stop = new AbortController()
  let lastAttempt = 0
  await queue.run({
    signal: stop.signal,
    handler: ({ attempt }) => {
      Atomics.wait(gate, 0, 0)
      lastAttempt = attempt
      stop.abort()
    },
  })
  return lastAttempt
}
