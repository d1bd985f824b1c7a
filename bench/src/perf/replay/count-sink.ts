/** A sink for the replay engine's workers. It accesses every record's key and value, and stores nothing. */
import type { ReplaySplit, SplitHandler } from '@stratalog/consumer'

/** Called by the engine for each split. */
export function openSplit(_split: ReplaySplit): SplitHandler {
  let bytes = 0
  return {
    batch(batch) {
      batch.forEach(({ key, value }) => {
        bytes += (key?.length ?? 0) + (value?.length ?? 0)
      })
    },
    close() {
      if (bytes < 0) throw new Error('a sum of lengths is negative')
    },
  }
}
