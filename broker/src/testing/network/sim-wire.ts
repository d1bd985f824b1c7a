/** The wire of the simulated network: the bytes of the real one, from Buffers of one side to Buffers of the other. */
import { invariant } from '@stratalog/proto'
import { adoptAppends, decodeFrame, encodeFrame, FRAME_PREFIX_BYTES, type PeerFrame } from '../../peer/frame-codec.ts'

/** The frame as the other side gets it. */
export function overTheWire(frame: PeerFrame): PeerFrame {
  const { head, payload } = encodeFrame(frame)
  const bytes = frame.kind === 'raft' && payload.length > 0 ? inOwnMemory(payload) : null
  const decoded = decodeFrame(Buffer.from(head.subarray(FRAME_PREFIX_BYTES)), bytes ?? Buffer.concat(payload))
  invariant(decoded.kind === 'frame', () => `a frame does not survive the wire: ${JSON.stringify(decoded)}`)
  // However small, so that a use of freed memory shows in every run.
  if (bytes !== null) adoptAppends(decoded.frame, bytes)
  return decoded.frame
}

/** A joined copy that shares its memory with nothing. */
export function inOwnMemory(pieces: readonly Uint8Array[]): Buffer {
  const copy = Buffer.allocUnsafeSlow(pieces.reduce((sum, { length }) => sum + length, 0))
  let position = 0
  for (const piece of pieces) {
    copy.set(piece, position)
    position += piece.length
  }
  return copy
}
