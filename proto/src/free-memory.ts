/** Frees buffers without waiting for the garbage collector, and makes the allocator retain freed memory for reuse. */

/** Frees the memory now, after which all views of it are empty. */
export function releaseArrayBuffer(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) buffer.transfer(0)
}

/**
 * The size of the block that {@link raiseMallocTrimThreshold} allocates and frees. It has the desired effect only if it
 * is at most 32 MiB, including the malloc header.
 */
const FREED_BLOCK_BYTES = 32 * 1024 * 1024 - 64 * 1024

/**
 * Makes the process retain up to 64 MiB of freed memory for its next buffers.
 *
 * glibc returns memory to the kernel as soon as 128 KiB are free at the end of its heap. Reusing that memory is slow,
 * because the kernel must clear every page. glibc raises the 128 KiB threshold to twice the largest block ever freed,
 * so this function allocates and frees one large block. The block is never written to and uses no memory. Other
 * allocators are not affected.
 */
export function raiseMallocTrimThreshold(): void {
  releaseArrayBuffer(new ArrayBuffer(FREED_BLOCK_BYTES))
}
