/** A replay sink for benchmarks, run by the engine's workers. It reads every key and value, and stores nothing. */
import type { ReplaySplit, SplitHandler } from '@stratalog/consumer'

/** Creates the handler for one split (an offset range of a partition). The replay engine calls this for each split. */
export function openSplit(_split: ReplaySplit): SplitHandler {
  let bytes = 0
  return {
    batch(batch) {
      batch.forEach(({ key, value }) => {
        bytes += (key?.length ?? 0) + (value?.length ?? 0)
      })
    },
    close() {
      // Never true. The check only gives the sum a use.
      if (bytes < 0) throw new Error('a sum of lengths is negative')
    },
  }
}
