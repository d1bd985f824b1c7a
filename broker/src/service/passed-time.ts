/**
 * Shifts clients' record timestamps after `passTime` has advanced a test broker's clock.
 *
 * `passTime` cannot move the clients' clocks, so they still stamp records with the real time. Those records would
 * appear as old as the skipped time, and a job with a TTL would expire immediately. Their timestamps are therefore
 * advanced by the same amount as the broker's clock. This never happens in production.
 */
import { isStratalogError } from '@stratalog/proto'
import { type BatchHeader, readBatchHeader, shiftTimestamps, verifyBatchCrc } from '@stratalog/proto/records'

/**
 * Only timestamps within these limits of the real time are shifted; others are assumed to be chosen by the application.
 * `TIMESTAMP_AGE_MS_MAX` covers the producer's default delivery timeout.
 */
const TIMESTAMP_AGE_MS_MAX = 5 * 60_000
const TIMESTAMP_LEAD_MS_MAX = 1000

/**
 * Shifts the batch's timestamps in place. An invalid batch is left unchanged, for the partition to reject.
 * @param nowMs the broker's time, which includes `aheadMs`.
 * @param aheadMs how far the broker's clock is ahead of the real time.
 */
export function shiftTimestampsToTestClock(batch: Buffer, nowMs: number, aheadMs: number): void {
  const header = verifiedHeader(batch)
  if (header === null) return
  const realMs = nowMs - aheadMs
  const isNearRealTime = (timestampMs: number): boolean =>
    timestampMs >= realMs - TIMESTAMP_AGE_MS_MAX && timestampMs <= realMs + TIMESTAMP_LEAD_MS_MAX
  // Some encoders omit the greatest timestamp.
  const isMaxNearRealTime = header.maxTimestamp === -1 || isNearRealTime(header.maxTimestamp)
  if (isNearRealTime(header.baseTimestamp) && isMaxNearRealTime) shiftTimestamps(batch, 0, aheadMs)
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
