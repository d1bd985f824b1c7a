/** Passes frames of the simulated network through the real codec, so that sender and receiver share no memory. */
import { invariant } from '@stratalog/proto'
import {
  decodeFrame,
  encodeFrame,
  FRAME_PREFIX_BYTES,
  type PeerFrame,
  startRefCounting,
} from '../../peer/frame-codec.ts'

/** Encodes and decodes a frame, and returns the copy that the receiver would get. */
export function roundTripFrame(frame: PeerFrame): PeerFrame {
  const { head, payload } = encodeFrame(frame)
  const bytes = frame.kind === 'raft' && payload.length > 0 ? concatUnpooled(payload) : null
  const decoded = decodeFrame(Buffer.from(head.subarray(FRAME_PREFIX_BYTES)), bytes ?? Buffer.concat(payload))
  invariant(
    decoded.kind === 'frame',
    () => `a frame changed in an encode and decode round trip: ${JSON.stringify(decoded)}`,
  )
  // Use reference counting even for small buffers, so that every run can expose a use after free.
  if (bytes !== null) startRefCounting(decoded.frame, bytes)
  return decoded.frame
}

/** Concatenates the pieces into a buffer that shares no memory. */
export function concatUnpooled(pieces: readonly Uint8Array[]): Buffer {
  const copy = Buffer.allocUnsafeSlow(pieces.reduce((sum, { length }) => sum + length, 0))
  let position = 0
  for (const piece of pieces) {
    copy.set(piece, position)
    position += piece.length
  }
  return copy
}
