/**
 * V8 memory settings for a broker process, which has many large buffers and a small heap.
 *
 * Buffers are outside V8's heap but count towards its limits. With V8's defaults, every 7 MB of payload
 * triggers a garbage collection although the heap has not changed. With 1 KiB records, these collections took half of a
 * broker's CPU time (see `--trace-gc`). Therefore:
 *
 * - Buffers count towards the heap's own limit, which is set to three times the live heap. By default, every 64 MiB of
 *   buffers that survive the young generation trigger a full collection: three per second at 160 MB/s.
 * - Scavenges run on one thread, because there is too little work to parallelize.
 * - Pretenuring is off. With a thousand busy partitions V8 would allocate entries and waiters directly in the old
 *   generation, where they keep their payloads alive until a full collection.
 *
 * Freed memory is retained for the next payload; otherwise each replicated MB causes up to 70 page faults.
 *
 * All of this trades memory for CPU time. Under a low memory limit, garbage is collected sooner and freed memory is
 * returned to the kernel.
 */

import { raiseMallocTrimThreshold } from '@stratalog/proto'
import { setV8Flags } from '@stratalog/proto/v8-flags'

/** After a full collection the limit is the live heap times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = { min: 25, max: 200 }
/** The lowest budget scale at which the allocator retains freed memory, about 1 GiB. */
const RETAINING_SCALE_MIN = 0.4

/**
 * Call this before the process allocates much.
 * @param budgetScale 0 to 1: the factor by which the broker's memory limit shrinks its budgets.
 */
export function tuneHeapForBroker(budgetScale = 1): void {
  const scaled = ({ min, max }: { min: number; max: number }): number => Math.max(min, Math.round(max * budgetScale))
  setV8Flags({
    'parallel-scavenge': false,
    'allocation-site-pretenuring': false,
    'external-memory-accounted-in-global-limit': true,
    'heap-growing-percent': scaled(HEAP_GROWING_PERCENT),
  })
  if (budgetScale >= RETAINING_SCALE_MIN) raiseMallocTrimThreshold()
}
