/** Runs a write load and a read load against a system at the same time. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { LoadResult } from '../load/job.ts'
import type { RunningSystem, SystemLoad } from '../systems/system.ts'

/** The results of both loads. A result is null if the system's client does not support that load. */
export interface WriteAndReadResults {
  readonly written: LoadResult | null
  readonly read: LoadResult | null
}

/**
 * If one load fails, the other is aborted. The reader is also aborted if the client cannot write.
 * @param writerDelayMs the time that the reader gets to connect before the writer starts.
 */
export async function writeAndRead(
  system: RunningSystem,
  writer: SystemLoad,
  reader: SystemLoad,
  writerDelayMs = 0,
): Promise<WriteAndReadResults> {
  const stop = new AbortController()
  const runOrAbortBoth = async (load: SystemLoad, delayMs = 0): Promise<LoadResult | null> => {
    try {
      if (delayMs > 0) await sleep(delayMs, undefined, { signal: stop.signal })
      return await system.runLoad(load, stop.signal)
    } catch (error) {
      stop.abort(error)
      throw error
    }
  }
  const writing = runOrAbortBoth(writer, writerDelayMs).then((written) => {
    if (written === null) stop.abort(NOTHING_WRITTEN)
    return written
  })
  const [written, read] = await Promise.allSettled([writing, runOrAbortBoth(reader)])
  if (stop.signal.aborted && stop.signal.reason !== NOTHING_WRITTEN) throw stop.signal.reason
  return { written: resultOf(written), read: resultOf(read) }
}

const NOTHING_WRITTEN = new Error('the client does not support this kind of load')

function resultOf(settled: PromiseSettledResult<LoadResult | null>): LoadResult | null {
  return settled.status === 'fulfilled' ? settled.value : null
}
