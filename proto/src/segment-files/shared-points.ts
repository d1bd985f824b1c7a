/**
 * The file `recovery-points` in a data directory, which has the recovery points of the open partitions, so that a flush
 * does not dirty a second file for each of them.
 *
 * A slot has 128 bytes: a slot of `recovery-point`, the SHA-1 of the partition directory's name, and a CRC-32C of both.
 * It counts only while the newest slot in that directory's own file has the same sequence.
 */
import { createHash } from 'node:crypto'
import { crc32c } from '../record-batch/crc32c.ts'
import { decodeRecoveryPoints, encodeRecoveryPoint, RECOVERY_SLOT_BYTES, type RecoveryPoint } from './recovery-point.ts'

export const SHARED_POINTS_FILE = 'recovery-points'
export const SHARED_SLOT_BYTES = 128

const KEY_BYTES = 20
const CRC_POSITION = RECOVERY_SLOT_BYTES + KEY_BYTES

export interface SharedPoint {
  /** The slot's index in the file. */
  readonly index: number
  readonly sequence: number
  readonly point: RecoveryPoint
}

/** @param name of a partition's directory. */
export function sharedPointKey(name: string): Buffer {
  return createHash('sha1').update(name).digest()
}

export function encodeSharedPoint(slot: Buffer, key: Buffer, sequence: number, point: RecoveryPoint): void {
  encodeRecoveryPoint(slot, sequence, point)
  slot.set(key, RECOVERY_SLOT_BYTES)
  slot.writeUInt32BE(crc32c(slot, 0, CRC_POSITION), CRC_POSITION)
}

/** Returns the valid slots by their keys, in hexadecimal. Of several with one key, the latest counts. */
export function decodeSharedPoints(bytes: Buffer): Map<string, SharedPoint> {
  const found = new Map<string, SharedPoint>()
  for (let index = 0; (index + 1) * SHARED_SLOT_BYTES <= bytes.length; index++) {
    const slot = bytes.subarray(index * SHARED_SLOT_BYTES, (index + 1) * SHARED_SLOT_BYTES)
    if (slot.readUInt32BE(CRC_POSITION) !== crc32c(slot, 0, CRC_POSITION)) continue
    const { points, sequence } = decodeRecoveryPoints(slot)
    const key = slot.toString('hex', RECOVERY_SLOT_BYTES, CRC_POSITION)
    if (points[0] !== undefined && sequence >= (found.get(key)?.sequence ?? 0)) {
      found.set(key, { index, sequence, point: points[0] })
    }
  }
  return found
}

/**
 * Returns a partition's recovery points, the newest first.
 * @param own the content of its `recovery-point`.
 * @param shared the content of the data directory's `recovery-points`.
 */
export function allRecoveryPoints(directoryName: string, own: Buffer, shared: Buffer): RecoveryPoint[] {
  const { points, sequence } = decodeRecoveryPoints(own)
  const key = sharedPointKey(directoryName)
  for (let at = shared.indexOf(key); at !== -1; at = shared.indexOf(key, at + 1)) {
    const start = at - (at % SHARED_SLOT_BYTES)
    const found = decodeSharedPoints(shared.subarray(start, start + SHARED_SLOT_BYTES)).get(key.toString('hex'))
    if (found?.sequence === sequence) return [found.point, ...points]
  }
  return points
}
