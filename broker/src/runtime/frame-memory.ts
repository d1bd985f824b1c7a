/**
 * Frees the memory of a large network frame as soon as its record batches are no longer used. It uses reference
 * counting instead of waiting for the garbage collector.
 *
 * The next frame then reuses memory that is still in the CPU caches, and bulk data triggers no full collections.
 *
 * A *hold* is one reference to a batch in a frame:
 *
 * ```
 *  held by      from                     until
 *  Raft         the frame's arrival      the entry is persisted
 *  tail cache   the append               the batch is evicted; indefinitely if it was read from the cache
 *  a socket     the start of the send    the message is written
 * ```
 * Invariant: memory is freed only when every hold has been released. A missing release is harmless: rejected, duplicate
 * or dropped batches are garbage collected as usual. An extra release frees memory that is still in use, and all views
 * of that memory become empty.
 */
import { releaseArrayBuffer } from '@stratalog/proto'

/** Smaller frames are not counted, because freeing them early gains little. */
export const REF_COUNTED_BYTES_MIN: number = 64 * 1024

/** The reference count of each counted buffer: the sum of its batch lengths, each multiplied by its number of holds. */
const heldBytes = new WeakMap<ArrayBufferLike, number>()

/** The memory of the large frames from {@link allocateFrame}. */
const frameBuffers = new WeakSet<ArrayBufferLike>()

/**
 * Returns uninitialized memory for an incoming frame. A large frame has memory of its own, whereas `Buffer.allocUnsafe`
 * returns a slice of a shared pool up to a size that the embedding program can raise (`Buffer.poolSize`).
 */
export function allocateFrame(bytes: number): Buffer {
  if (bytes < REF_COUNTED_BYTES_MIN) return Buffer.allocUnsafe(bytes)
  const frame = Buffer.allocUnsafeSlow(bytes)
  frameBuffers.add(frame.buffer)
  return frame
}

/**
 * Starts reference counting for a frame, with one hold on each batch for Raft. Memory that may contain anything else is
 * left to the garbage collector.
 * @param frame a view of a frame from {@link allocateFrame}, or a frame that fills its ArrayBuffer.
 * @param batchBytes the total size of the frame's batches. Once all batches are released, the rest of the frame must
 *   not be used either.
 */
export function enableRefCounting({ buffer, length }: Uint8Array, batchBytes: number): void {
  if (length === buffer.byteLength || frameBuffers.has(buffer)) heldBytes.set(buffer, batchBytes)
}

/** Adds a hold on a batch that is already held. */
export function retainMemory({ buffer, length }: Buffer): void {
  const bytes = heldBytes.get(buffer)
  if (bytes !== undefined) heldBytes.set(buffer, bytes + length)
}

/** Marks a batch as in use indefinitely, so that its memory is left to the garbage collector. */
export function leaveMemoryToGc(batch: Buffer): void {
  heldBytes.delete(batch.buffer)
}

/** Releases one hold. */
export function releaseMemory({ buffer, length }: Buffer): void {
  const bytes = heldBytes.get(buffer)
  if (bytes === undefined) return
  if (bytes > length) heldBytes.set(buffer, bytes - length)
  else if (heldBytes.delete(buffer)) releaseArrayBuffer(buffer)
}
