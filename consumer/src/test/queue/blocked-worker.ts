/** A worker whose handler blocks its event loop, to be run in a thread of its own. */
import { SILENT_LOGGER } from '@stratalog/client'
import { createQueue } from '../../index.ts'

export interface BlockedWork {
  readonly bootstrap: string
  readonly queue: string
  readonly lockMs: number
  /** The handler blocks until its first number is not 0. */
  readonly gate: Int32Array
}

/**
 * Does one job.
 * @returns its attempt.
 */
export async function workBlocked({ bootstrap, queue: name, lockMs, gate }: BlockedWork): Promise<number> {
  await using queue = createQueue<string>({ bootstrap, logger: SILENT_LOGGER }, name, { lockMs })
  const stop = new AbortController()
  let done = 0
  await queue.run({
    signal: stop.signal,
    handler: ({ attempt }) => {
      Atomics.wait(gate, 0, 0)
      done = attempt
      stop.abort()
    },
  })
  return done
}
