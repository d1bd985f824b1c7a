/**
 * Memory settings for bulk readers and writers, which move much data and retain little.
 *
 * - Payloads are off-heap. By default, every 64 MiB of them triggers a full garbage collection. Those collections take
 *   40% of a consumer's CPU time when batches are compressed. These settings count payloads toward the heap limit and
 *   let that limit grow threefold. Consumer throughput rises from 370 to 620 MB/s.
 * - The allocator is configured to keep freed memory for reuse. Every fetched batch needs new memory, so page faults
 *   would otherwise take a seventh of a consumer's CPU time.
 */

import { raiseMallocTrimThreshold } from '@stratalog/proto'
import { setV8Flags } from '@stratalog/proto/v8-flags'

/** After a full collection, the heap may grow to its live size times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = 200

/** Applies the settings above. Must be called at process start. */
export function tuneHeapForPayloads(): void {
  setV8Flags({
    'external-memory-accounted-in-global-limit': true,
    'heap-growing-percent': HEAP_GROWING_PERCENT,
  })
  raiseMallocTrimThreshold()
}
