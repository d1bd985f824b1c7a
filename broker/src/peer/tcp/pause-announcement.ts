/**
 * The message with which a broker announces to its peers that it is about to pause, for example for garbage collection.
 * Its body is the maximum duration of the pause in ms, as a big-endian uint32.
 */

export const PAUSE_ANNOUNCEMENT = 'pause'
export const PAUSE_BYTES = 4

export function encodePause(durationMs: number): Buffer {
  const body = Buffer.allocUnsafe(PAUSE_BYTES)
  body.writeUInt32BE(durationMs)
  return body
}
