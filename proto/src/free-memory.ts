/** In ES2024; the workspace compiles for ES2023. */
interface TransferableBuffer extends ArrayBuffer {
  transfer?(newByteLength: number): ArrayBuffer
}

/** Frees the memory now, after which all views of it are empty. Node 20 cannot, and leaves it to the garbage collector. */
export function freeMemory(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) (buffer as TransferableBuffer).transfer?.(0)
}
