/**
 * Counts durations in fixed buckets, as Prometheus does. Observations do not allocate, and quantiles are estimates.
 *
 * Invariant: `bounds` ascend; `counts` has one more element, for values above the last bound.
 */
import { invariant } from '@stratalog/proto'

/** Bucket bounds in seconds, ranging from a fast disk write to a request timeout. */
export const DEFAULT_BUCKETS_SECONDS: readonly number[] = [
  0.00025, 0.0005, 0.001, 0.0015, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.015, 0.02, 0.03, 0.05, 0.075, 0.1, 0.15, 0.2,
  0.3, 0.5, 0.75, 1, 1.5, 2, 3, 5, 10, 30,
]

export class Histogram {
  /** Inclusive upper bounds of the buckets, in seconds. */
  readonly bounds: readonly number[]
  /** Counts per bucket, not cumulative. */
  readonly counts: Float64Array
  /** The sum of all observations, in seconds. */
  sum = 0

  constructor(bounds: readonly number[] = DEFAULT_BUCKETS_SECONDS) {
    this.bounds = bounds
    this.counts = new Float64Array(bounds.length + 1)
  }

  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0)
  }

  observe(seconds: number): void {
    const { bounds, counts } = this
    let bucket = 0
    while (bucket < bounds.length && seconds > bounds[bucket]!) bucket++
    counts[bucket]!++
    this.sum += seconds
  }

  /** Adds the observations of another histogram with the same bounds. */
  merge(other: Pick<Histogram, 'counts' | 'sum'>): void {
    invariant(other.counts.length === this.counts.length, 'histograms with different bounds')
    for (const [bucket, count] of other.counts.entries()) this.counts[bucket]! += count
    this.sum += other.sum
  }

  copy(): Histogram {
    const copy = new Histogram(this.bounds)
    copy.merge(this)
    return copy
  }

  /** Returns the observations made since `earlier` was copied from this histogram. */
  since(earlier: Histogram): Histogram {
    const difference = this.copy()
    for (const [bucket, count] of earlier.counts.entries()) difference.counts[bucket]! -= count
    difference.sum -= earlier.sum
    return difference
  }

  /**
   * Estimates the `fraction` quantile in seconds, by linear interpolation within its bucket. Values above the last
   * bound count as that bound. Null if nothing was observed.
   */
  quantile(fraction: number): number | null {
    const { bounds, counts, count } = this
    if (count === 0) return null
    const rank = fraction * count
    let below = 0
    for (const [bucket, upper] of bounds.entries()) {
      const inBucket = counts[bucket]!
      if (inBucket > 0 && below + inBucket >= rank) {
        const lower = bounds[bucket - 1] ?? 0
        return lower + ((upper - lower) * Math.max(0, rank - below)) / inBucket
      }
      below += inBucket
    }
    return bounds.at(-1)!
  }
}
