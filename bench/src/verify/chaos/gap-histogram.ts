/** Renders write gaps (times without an acknowledged write, in ms) as percentiles and a text histogram. */
import { percentile } from '../../perf/results/statistics.ts'

const BOUNDS_MS = [5, 10, 20, 50, 100, 200, 500, 1000, 1500, 2000, 3000, 5000, 10_000] as const
const BAR_LENGTH_MAX = 40

/** Returns a line of percentiles, then one line per bucket from the first to the last non-empty one. */
export function renderGaps(title: string, gapsMs: readonly number[]): string {
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) => percentile(gapsMs, share).toFixed(1))
  const counts = Array.from({ length: BOUNDS_MS.length + 1 }, () => 0)
  for (const gapMs of gapsMs) {
    const bucket = BOUNDS_MS.findIndex((bound) => gapMs <= bound)
    counts[bucket < 0 ? BOUNDS_MS.length : bucket]!++
  }
  const first = counts.findIndex((count) => count > 0)
  const last = counts.findLastIndex((count) => count > 0)
  const largestCount = Math.max(...counts)
  const rows = counts.slice(Math.max(0, first), last + 1).map((count, index) => {
    const bound = BOUNDS_MS[index + Math.max(0, first)]
    const label = bound === undefined ? `above ${BOUNDS_MS.at(-1)} ms` : `up to ${bound} ms`
    return `  ${label.padStart(15)}  ${String(count).padStart(4)}  ${'#'.repeat(Math.ceil((count / largestCount) * BAR_LENGTH_MAX))}`
  })
  return [`${title}: ${gapsMs.length} gaps, p50 ${p50} ms, p99 ${p99} ms, max ${max} ms`, ...rows].join('\n')
}
