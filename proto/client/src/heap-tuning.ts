/**
 * Memory settings for bulk readers and writers, which move much data and retain little.
 *
 * Payloads are off-heap. By default, every 64 MiB of them triggers a full collection of an unchanged heap, which takes
 * two fifths of the CPU time of a consumer of compressed batches. Counting them toward the heap limit, and letting that
 * limit grow threefold, raises a consumer from 370 to 620 MB/s. An 8 MB young generation frees dead payloads sooner,
 * which lowers peak memory from 550 to 450 MB. Every fetched batch needs new memory, and page faults take a seventh of
 * a consumer's CPU time unless the allocator retains freed memory.
 */

import { keepFreedMemory } from '@stratalog/proto'
import { setV8Flags } from '@stratalog/proto/v8-flags'

const YOUNG_GENERATION_MIB = 8
/** After a full collection, the heap may grow to its live size times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = 200

/** Must be called at process start. */
export function tuneHeapForPayloads(): void {
  setV8Flags({
    'scavenger-max-new-space-capacity-mb': YOUNG_GENERATION_MIB,
    'external-memory-accounted-in-global-limit': true,
    'heap-growing-percent': HEAP_GROWING_PERCENT,
  })
  keepFreedMemory()
}
