/**
 * Frees gRPC frames without waiting for garbage collection. A frame is the off-heap buffer into which grpc-js copies an
 * outgoing message, behind a 5-byte prefix.
 *
 * Bulk streams allocate so many frames that these cause nearly all garbage collections, which take 40 % of a producer's
 * CPU time with 1 KiB records. The owner of a stream may therefore free a frame once it is no longer needed.
 *
 * This module assumes that grpc-js calls only `copy(frame, 5)` on the object that a serializer returns. GatheredMessage
 * in proto makes the same assumption. The version of grpc-js is pinned, and a test frees frames of a real connection.
 */
import { releaseArrayBuffer } from '@stratalog/proto'

/** The smallest frame that is freed. Smaller ones may share memory with other buffers, and would gain little. */
const FREED_BYTES_MIN = 64 * 1024

/**
 * Wraps a serialised message, in order to capture the frame into which grpc-js copies it.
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
  if (frame.length >= FREED_BYTES_MIN && frame.length === buffer.byteLength) releaseArrayBuffer(buffer)
}
