/**
 * Estimates a partition's recent write rate from the timestamps and sizes of its segments.
 *
 * All replicas compute about the same value, regardless of their role and age. The balancer relies on this, because
 * moving a replica must not change the partition's rate.
 */

export interface DatedSegment {
  readonly sizeBytes: number
  /** ms since 1970; -1 if none. */
  readonly maxTimestamp: number
}

/** Minimum averaging window. Over a shorter one, the rate would fluctuate with every burst. */
const WINDOW_MS = 3_600_000

/**
 * The average bytes per second written after the newest segment that is at least an hour old. Zero if record timestamps
 * are more than an hour in the future.
 */
export function writtenBytesPerSecond(segments: readonly DatedSegment[], nowMs: number): number {
  let bytes = 0
  for (let i = segments.length - 1; i >= 0; i--) {
    const { sizeBytes, maxTimestamp } = segments[i]!
    const ageMs = nowMs - maxTimestamp
    if (ageMs < -WINDOW_MS) return 0
    if (ageMs >= WINDOW_MS && sizeBytes > 0) return (1000 * bytes) / ageMs
    bytes += sizeBytes
  }
  return (1000 * bytes) / WINDOW_MS
}
