/** Buffer memory: frees it without waiting for the garbage collector, and retains freed memory for reuse. */

/** `transfer` is part of ES2024, but the workspace compiles for ES2023. */
interface TransferableBuffer extends ArrayBuffer {
  transfer?(newByteLength: number): ArrayBuffer
}

/** Frees the memory now, after which all views of it are empty. Node 20 cannot, and leaves it to the garbage collector. */
export function freeMemory(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) (buffer as TransferableBuffer).transfer?.(0)
}

/** With its malloc header, just below the largest block that raises glibc's threshold. */
const FREED_BLOCK_BYTES = 32 * 1024 * 1024 - 64 * 1024

/**
 * Makes the process retain up to 64 MiB of freed memory for its next buffers.
 *
 * glibc returns memory to the kernel as soon as 128 KiB are free at the end of its heap, and the kernel clears every
 * page that is requested again. glibc raises this threshold to twice the largest block ever freed, so this frees a
 * block of the largest size that counts. The block is never written to and uses no memory. Other allocators are not
 * affected.
 */
export function keepFreedMemory(): void {
  freeMemory(new ArrayBuffer(FREED_BLOCK_BYTES))
}
