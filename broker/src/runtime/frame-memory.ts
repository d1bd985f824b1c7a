/**
 * Frees the memory of a large frame as soon as its batches are done with, instead of leaving that to the garbage collector.
 *
 * The next frame then gets memory that is still in the processor's caches, and bulk data starts no full collections.
 *
 * ```
 *  held by      from                     until
 *  Raft         the frame's arrival      the entry is persisted
 *  tail cache   the append               its eviction; indefinitely, if it was read from there
 *  a socket     the message's sending    it is written
 * ```
 * Invariant: memory is freed only when every hold was released. So whatever is refused, repeated or dropped on the way is collected as
 * usual, and only a release too many can do harm. Views of freed memory are empty.
 */
import { freeMemory } from '@stratalog/proto'

/** Smaller frames may share their memory, and are not worth it. */
export const ADOPTED_BYTES_MIN: number = 64 * 1024

/** For memory that may be freed: the sum of the lengths of its batches, each as often as it is held. */
const heldBytes = new WeakMap<ArrayBufferLike, number>()

/**
 * Each batch of the frame is held once, for Raft.
 * @param frame in memory that nothing else uses. @param batchBytes of its batches; its other bytes are not used after those.
 */
export function adoptMemory(frame: Uint8Array, batchBytes: number): void {
  heldBytes.set(frame.buffer, batchBytes)
}

export function isAdopted(batch: Buffer): boolean {
  return heldBytes.has(batch.buffer)
}

/** Holds a batch once more, which must be held already. */
export function holdMemory({ buffer, length }: Buffer): void {
  const bytes = heldBytes.get(buffer)
  if (bytes !== undefined) heldBytes.set(buffer, bytes + length)
}

/** Marks a batch as in use indefinitely, so that its memory is left to the garbage collector. */
export function keepMemory(batch: Buffer): void {
  heldBytes.delete(batch.buffer)
}

/** Ends one hold. */
export function releaseMemory({ buffer, length }: Buffer): void {
  const bytes = heldBytes.get(buffer)
  if (bytes === undefined) return
  if (bytes > length) heldBytes.set(buffer, bytes - length)
  else if (heldBytes.delete(buffer)) freeMemory(buffer)
}
