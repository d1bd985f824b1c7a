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
 * Freed memory should be there for the next payload. glibc returns it to the kernel as soon as 128 KiB are free at the end of its heap,
 * and the kernel clears every page that is requested again: up to 70 page faults for each replicated MB. glibc raises this threshold to
 * twice the largest block that was ever freed, 32 MiB at most, so a block of that size is freed at the start.
 *
 * Loading modules creates more lasting objects than any load. V8 would answer with a young generation of up to 32 MB and keep it, so it
 * may grow only when the broker serves. Code is not compiled before that either, as most of it never runs again, unless there is data to
 * recover, which would take a third longer. The optimizing compiler, 6 MB of Node's binary, waits for a load (idle-memory.ts).
 *
 * A function that V8 looks at while a compiler is off is next looked at after the calls that the compiler after that wants: 3,000 instead of
 * 400. A broker with large batches would run in the interpreter for minutes, so at the start both want 400.
 */
import { setFlagsFromString } from 'node:v8'

const YOUNG_GENERATION_MIB = 32
/** After a full collection the limit is the live heap times (1 + percent / 100). */
const HEAP_GROWING_PERCENT = 200
/** The factor by which the young generation grows when much of it survives; V8's default is 2. */
const STARTING_FLAGS = [
  '--semi-space-growth-factor=1',
  '--no-turbofan',
  '--no-sparkplug',
  '--no-maglev',
  '--invocation-count-for-turbofan=400',
]
const SERVING_FLAGS = [
  '--semi-space-growth-factor=2',
  '--sparkplug',
  '--maglev',
  '--invocation-count-for-turbofan=3000',
]
/** Just below the largest block that raises the threshold, with its header. */
const FREED_BLOCK_BYTES = 32 * 1024 * 1024 - 64 * 1024

/** In ES2024; the workspace compiles for ES2023. */
interface TransferableBuffer extends ArrayBuffer {
  transfer(newByteLength: number): ArrayBuffer
}

/** Call this before the process allocates much. Later versions of V8 ignore flags that they do not know. */
export function tuneHeapForBroker(): void {
  setFlagsFromString(`--scavenger-max-new-space-capacity-mb=${YOUNG_GENERATION_MIB}`)
  setFlagsFromString('--no-parallel-scavenge')
  setFlagsFromString('--no-allocation-site-pretenuring')
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`)
  keepFreedMemory()
}

/** Call this before the broker's modules are loaded. */
export function startSmall(): void {
  // The native package of CRC-32C brings mimalloc, which would take a huge page of 2 MB for the little that it needs.
  process.env['MIMALLOC_ALLOW_THP'] ??= '0'
  for (const flag of STARTING_FLAGS) setFlagsFromString(flag)
}

/** Call this when the broker serves, or before it recovers data. */
export function endSmallStart(): void {
  for (const flag of SERVING_FLAGS) setFlagsFromString(flag)
}

/** Code that it has compiled stays in use when it is switched off. */
export function useOptimizingCompiler(isUsed: boolean): void {
  setFlagsFromString(isUsed ? '--turbofan' : '--no-turbofan')
}

/** The block is never written to, so it uses no memory. Other allocators are not affected. */
function keepFreedMemory(): void {
  const block = new ArrayBuffer(FREED_BLOCK_BYTES) as TransferableBuffer
  block.transfer(0)
}
