/**
 * Memory settings for processes that move much data and keep little: bulk readers and writers.
 *
 * Payloads lie outside of V8's heap. With the defaults every 64 MiB of them start a full collection of a heap that
 * has not changed: two fifths of the CPU time of a consumer of compressed batches. If they are counted with the heap's
 * own limit, and that grows threefold, a consumer reads 620 MB/s instead of 370. With a young generation of 8 MB unused
 * payloads are found sooner: at most 450 MB are in use, not 550. Every batch that is read needs new memory, and page faults take a
 * seventh of a consumer's CPU time unless freed memory is kept.
 */

import { keepFreedMemory } from '@stratalog/proto'
import { setV8Flags } from '@stratalog/proto/v8-flags'

const YOUNG_GENERATION_MIB = 8
/** After a full collection the heap may grow to what is left times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = 200

/** To be called first in the process. */
export function tuneHeapForPayloads(): void {
  setV8Flags({
    'scavenger-max-new-space-capacity-mb': YOUNG_GENERATION_MIB,
    'external-memory-accounted-in-global-limit': true,
    'heap-growing-percent': HEAP_GROWING_PERCENT,
  })
  keepFreedMemory()
}
