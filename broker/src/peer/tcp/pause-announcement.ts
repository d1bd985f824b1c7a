/**
 * The announcement that a broker is about to pause, for example for garbage collection. Its body is the maximum
 * duration in ms, as a big-endian uint32.
 */

export const PAUSE_ANNOUNCEMENT = 'pause'
export const PAUSE_BYTES = 4

export function encodePause(forMs: number): Buffer {
  const body = Buffer.allocUnsafe(PAUSE_BYTES)
  body.writeUInt32BE(forMs)
  return body
}
