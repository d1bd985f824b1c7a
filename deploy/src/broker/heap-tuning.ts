/**
 * Memory settings of a broker's process, which handles many large buffers beside a small heap.
 *
 * Buffers lie outside V8's heap but count towards its limits. With V8's defaults they cause collections of a heap that has not changed:
 * one for every 7 MB of payload, which took half of a broker's CPU time for records of 1 KiB (`--trace-gc` shows them). So:
 *
 * - Buffers count towards the heap's own limit, and that grows threefold. Otherwise every 64 MiB of buffers that outlive the young
 *   generation start a full collection, whatever the limit: three a second at 160 MB/s.
 * - The young generation may be 32 MB. It is also collected for the buffers in it, and those on their way to replicas should not outlive it.
 * - Scavenges run on one thread, as there is too little work to share.
 * - Every object begins in the young generation. With a thousand busy partitions V8 would put entries and waiters into the old one at
 *   once, where they keep their payloads alive until a full collection.
 *
 * Freed memory is kept for the next payload: else there are up to 70 page faults for each replicated MB.
 */

import { keepFreedMemory } from '@stratalog/proto'
import { setV8Flags } from '@stratalog/proto/v8-flags'

const YOUNG_GENERATION_MIB = 32
/** After a full collection the limit is the live heap times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = 200

/** Call this before the process allocates much. */
export function tuneHeapForBroker(): void {
  setV8Flags({
    'scavenger-max-new-space-capacity-mb': YOUNG_GENERATION_MIB,
    'parallel-scavenge': false,
    'allocation-site-pretenuring': false,
    'external-memory-accounted-in-global-limit': true,
    'heap-growing-percent': HEAP_GROWING_PERCENT,
  })
  keepFreedMemory()
}
