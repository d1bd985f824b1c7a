/**
 * The buffers into which grpc-js copies each message: 5 bytes of prefix and the message, outside of V8's heap.
 *
 * Streams of bulk data allocate so much of it that V8 collects garbage for hardly any other reason (two fifths of a
 * producer's time at 1 KiB records). So the owner of a stream may free a frame that is certainly not needed any more.
 *
 * This relies on grpc-js calling `copy(frame, 5)` of what a serialiser returned and using nothing else of it, as does
 * GatheredMessage in proto. The exact version of grpc-js is pinned, and a test frees frames of a real connection.
 */
import { freeMemory } from '@stratalog/proto'

/** Smaller frames may share memory with other buffers, and are not worth it. */
const FREED_BYTES_MIN = 64 * 1024

/** Wraps a serialised message. @param onFramed gets the frame as soon as the message is copied into it. */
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
 * Frees a frame. The message must be written and have a response; until then the socket may read it, even after the
 * stream ends.
 */
export function freeFrame(frame: Uint8Array): void {
  const { buffer } = frame
  if (frame.length >= FREED_BYTES_MIN && frame.length === buffer.byteLength) freeMemory(buffer)
}
