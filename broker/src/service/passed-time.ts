/**
 * Makes `passTime` of a test broker apply to clients, whose clocks it cannot move.
 *
 * A client stamps its records with the real time, so on arrival they would appear as old as the skipped time, and a job
 * with a TTL would expire immediately. Their timestamps are therefore advanced like the broker's clock. Production
 * clocks are never ahead.
 */
import { isStratalogError } from '@stratalog/proto'
import { type BatchHeader, readBatchHeader, shiftTimestamps, verifyBatchCrc } from '@stratalog/proto/records'

/**
 * A timestamp further from the real time was chosen by the application, and is kept. Covers the default delivery
 * timeout.
 */
const BEHIND_MS_MAX = 5 * 60_000
const AHEAD_MS_MAX = 1000

/**
 * Changes the batch in place. An invalid one is left as it is, for the partition to reject.
 * @param nowMs includes `aheadMs`.
 */
export function applyPassedTime(batch: Buffer, nowMs: number, aheadMs: number): void {
  const header = verifiedHeader(batch)
  if (header === null) return
  const realMs = nowMs - aheadMs
  const isCurrent = (timestampMs: number): boolean =>
    timestampMs >= realMs - BEHIND_MS_MAX && timestampMs <= realMs + AHEAD_MS_MAX
  // Some encoders omit the greatest timestamp.
  const hasCurrentMax = header.maxTimestamp === -1 || isCurrent(header.maxTimestamp)
  if (isCurrent(header.baseTimestamp) && hasCurrentMax) shiftTimestamps(batch, 0, aheadMs)
}

function verifiedHeader(batch: Buffer): BatchHeader | null {
  try {
    const header = readBatchHeader(batch, 0)
    return header.sizeBytes === batch.length && verifyBatchCrc(batch, 0, batch.length) ? header : null
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}
