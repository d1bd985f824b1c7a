/**
 * Frees frames early. A frame is the off-heap buffer into which grpc-js copies a message after a 5-byte prefix.
 *
 * Bulk streams allocate so many of them that they cause nearly all garbage collections (two fifths of a producer's CPU
 * time with 1 KiB records). The owner of a stream may therefore free a frame that is certainly no longer needed.
 *
 * This module assumes that grpc-js calls only `copy(frame, 5)` on the object that a serializer returns. GatheredMessage
 * in proto makes the same assumption. The version of grpc-js is pinned, and a test frees frames of a real connection.
 */
import { freeMemory } from '@stratalog/proto'

/** Smaller frames may share memory with other buffers, and freeing them would gain little. */
const FREED_BYTES_MIN = 64 * 1024

/**
 * Wraps a serialised message.
 * @param onFramed gets the frame as soon as the message is copied into it.
 */
export function observeFrame(serialised: Buffer, onFramed: (frame: Uint8Array) => void): Buffer {
  const { length } = serialised
  const copy = (target: Uint8Array, start = 0): number => {
    const copied = serialised.copy(target, start)
    onFramed(target)
    return copied
  }
  return { length, byteLength: length, copy } as unknown as Buffer
}

/**
 * Frees a frame. Call this only after the broker has responded to the message. Until then the socket may still read the
 * frame, even if the stream has ended.
 */
export function freeFrame(frame: Uint8Array): void {
  const { buffer } = frame
  if (frame.length >= FREED_BYTES_MIN && frame.length === buffer.byteLength) freeMemory(buffer)
}
