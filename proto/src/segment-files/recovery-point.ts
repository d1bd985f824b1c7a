/**
 * The file `recovery-point`, which records how far the log was flushed since its last checkpoint. Two slots in separate
 * sectors are written alternately, so that a torn write leaves the other slot intact.
 *
 * The slots start at bytes 0 and 512. Each begins with 40 bytes, big endian: magic "SLRP", version int32, generation
 * int64, sequence int64, flushedEndOffset int64, epoch digest uint32, and a CRC-32C of the preceding bytes. The digest
 * covers the leader epochs that began between the scan start (where recovery begins to verify the log) and the flushed
 * end. It is needed because a batch's CRC does not cover its leader epoch.
 *
 * Another 20 bytes follow, which the first releases neither read nor write. They hold the arrival times of the active
 * segment's first and newest batch (int64 each), and a second CRC-32C. That CRC covers the slot from its first byte, so
 * it detects times that are left over from an earlier write.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import { writeInt64 } from '../record-batch/int64.ts'
import type { EpochEntry } from './leader-epochs.ts'

const SLOT_STRIDE_BYTES = 512
const SLOT_BYTES = 40
const SLOT_COUNT = 2
const MAGIC = 0x534c5250
const VERSION = 1
const DIGEST_POSITION = 32
const CRC_POSITION = 36
const EPOCH_BYTES = 12
/** A scratch buffer, reused for each epoch because the digest is needed after every flush. */
const EPOCH_SCRATCH = Buffer.alloc(EPOCH_BYTES)
const FIRST_APPEND_MS_POSITION = SLOT_BYTES
const NEWEST_MS_POSITION = SLOT_BYTES + 8
const TIMES_CRC_POSITION = SLOT_BYTES + 16
/** Size of a slot with its times. */
export const RECOVERY_SLOT_BYTES: number = SLOT_BYTES + 20
const NO_TIME = -1

export interface RecoveryPoint {
  /** Generation of the checkpoint that this point belongs to; with any other checkpoint the point is invalid. */
  readonly generation: number
  readonly flushedEndOffset: number
  /** {@link digestEpochs} from the scan start to the flushed end. */
  readonly epochDigest: number
  /** Times of the active segment; null while it is empty, and in slots of earlier releases. */
  readonly times: SegmentTimes | null
}

/** When the batches of a segment arrived, ms by the broker's clock. */
export interface SegmentTimes {
  readonly firstAppendMs: number
  /** Upper bound on the newest record's effective time: the later of its timestamp and its arrival time. */
  readonly newestMs: number | null
}

/** CRC-32C over the epochs that began in [from, end), as int32 epoch and int64 start offset each. */
export function digestEpochs(entries: readonly EpochEntry[], from: number, end: number): number {
  let first = entries.length
  while (first > 0 && entries[first - 1]!.startOffset >= from) first--
  let digest = 0
  for (const entry of entries.slice(first)) {
    if (entry.startOffset >= end) break
    EPOCH_SCRATCH.writeInt32BE(entry.epoch, 0)
    writeInt64(EPOCH_SCRATCH, 4, entry.startOffset)
    digest = crc32c(EPOCH_SCRATCH, 0, EPOCH_BYTES, digest)
  }
  return digest
}

/**
 * Fills `slot`, of {@link RECOVERY_SLOT_BYTES}.
 *
 * @param sequence the sequence number of the previously written slot, plus 1.
 * @returns the file position at which the slot must be written.
 */
export function encodeRecoveryPoint(slot: Buffer, sequence: number, point: RecoveryPoint): number {
  slot.writeInt32BE(MAGIC, 0)
  slot.writeInt32BE(VERSION, 4)
  writeInt64(slot, 8, point.generation)
  writeInt64(slot, 16, sequence)
  writeInt64(slot, 24, point.flushedEndOffset)
  slot.writeUInt32BE(point.epochDigest, DIGEST_POSITION)
  const crc = crc32c(slot, 0, CRC_POSITION)
  slot.writeUInt32BE(crc, CRC_POSITION)
  writeInt64(slot, FIRST_APPEND_MS_POSITION, point.times?.firstAppendMs ?? NO_TIME)
  writeInt64(slot, NEWEST_MS_POSITION, point.times?.newestMs ?? NO_TIME)
  slot.writeUInt32BE(crc32c(slot, CRC_POSITION, TIMES_CRC_POSITION, crc), TIMES_CRC_POSITION)
  return (sequence % SLOT_COUNT) * SLOT_STRIDE_BYTES
}

/** The valid slots of the file, newest first, and the highest sequence (0 without any). */
export function decodeRecoveryPoints(bytes: Buffer): { points: RecoveryPoint[]; sequence: number } {
  const slots: (RecoveryPoint & { sequence: number })[] = []
  for (let start = 0; start + SLOT_BYTES <= bytes.length; start += SLOT_STRIDE_BYTES) {
    const slot = bytes.subarray(start, start + RECOVERY_SLOT_BYTES)
    if (slot.readInt32BE(0) !== MAGIC || slot.readInt32BE(4) !== VERSION) continue
    if (slot.readUInt32BE(CRC_POSITION) !== crc32c(slot, 0, CRC_POSITION)) continue
    slots.push({
      generation: Number(slot.readBigInt64BE(8)),
      sequence: Number(slot.readBigInt64BE(16)),
      flushedEndOffset: Number(slot.readBigInt64BE(24)),
      epochDigest: slot.readUInt32BE(DIGEST_POSITION),
      times: timesIn(slot),
    })
  }
  slots.sort((left, right) => right.sequence - left.sequence)
  return { points: slots, sequence: slots[0]?.sequence ?? 0 }
}

function timesIn(slot: Buffer): SegmentTimes | null {
  if (slot.length < RECOVERY_SLOT_BYTES) return null
  if (slot.readUInt32BE(TIMES_CRC_POSITION) !== crc32c(slot, 0, TIMES_CRC_POSITION)) return null
  const firstAppendMs = Number(slot.readBigInt64BE(FIRST_APPEND_MS_POSITION))
  const newestMs = Number(slot.readBigInt64BE(NEWEST_MS_POSITION))
  return firstAppendMs === NO_TIME ? null : { firstAppendMs, newestMs: newestMs === NO_TIME ? null : newestMs }
}
