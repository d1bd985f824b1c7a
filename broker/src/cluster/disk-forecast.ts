/**
 * Estimates when a disk will be full, from the trend of its free space.
 *
 * Retention deletes whole segments, so free space fluctuates. Two rates are therefore computed: over the last hour, and
 * since the oldest sample. The disk counts as filling only if free space falls at both rates. The slower rate is used.
 */
interface Sample {
  readonly atMs: number
  readonly freeBytes: number
}

export const SAMPLE_INTERVAL_MS: number = 60_000
const RECENT_WINDOW_MS = 60 * 60_000
const SAMPLE_RETENTION_MS = 6 * RECENT_WINDOW_MS
/** Minimum observation time. Over a shorter time, a single bulk load would look like a trend. */
const OBSERVED_MS_MIN = 10 * 60_000

export class DiskForecast {
  /** Samples of the last SAMPLE_RETENTION_MS, oldest first. */
  #samples: Sample[] = []

  /**
   * Adds a sample; call it once a minute.
   * @param atMs monotonic time.
   */
  add(atMs: number, freeBytes: number): void {
    this.#samples = [
      ...this.#samples.filter((sample) => atMs - sample.atMs <= SAMPLE_RETENTION_MS),
      { atMs, freeBytes },
    ]
  }

  /**
   * Returns the ms until only `reserveBytes` are left; null if the disk is not filling up or was not observed for long
   * enough.
   */
  msUntilFull(reserveBytes: number): number | null {
    const last = this.#samples.at(-1)
    const oldest = this.#samples[0]
    if (last === undefined || oldest === undefined || last.atMs - oldest.atMs < OBSERVED_MS_MIN) return null
    const recent = this.#samples.find(({ atMs }) => last.atMs - atMs <= RECENT_WINDOW_MS) ?? oldest
    const bytesPerMs = Math.min(fillBytesPerMs(oldest, last), fillBytesPerMs(recent, last))
    return bytesPerMs <= 0 ? null : Math.max(0, last.freeBytes - reserveBytes) / bytesPerMs
  }
}

function fillBytesPerMs(from: Sample, to: Sample): number {
  return (from.freeBytes - to.freeBytes) / Math.max(1, to.atMs - from.atMs)
}
