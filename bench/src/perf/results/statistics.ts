/** Median, spread and percentiles of a few values, and their format in tables. */

export interface Spread {
  readonly min: number
  readonly median: number
  readonly max: number
}

export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b)
  const at = (index: number): number => sorted[index] ?? Number.NaN
  const middle = (sorted.length - 1) / 2
  return { min: at(0), median: (at(Math.floor(middle)) + at(Math.ceil(middle))) / 2, max: at(sorted.length - 1) }
}

/** Returns the nearest-rank percentile, with `fraction` from 0 to 1. NaN if there are no values. */
export function percentile(values: readonly number[], fraction: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(fraction * sorted.length) - 1)] ?? Number.NaN
}

/** Formats a number with `digits` decimal places, like `12,345.6`. */
export function formatNumber(value: number, digits: number): string {
  return value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits })
}

/** Formats the median and range, like `0.52 (0.48..0.55)`. A single value is shown without a range. */
export function formatSpread(values: readonly number[], digits: number): string {
  const { min, median, max } = spreadOf(values)
  const cell = formatNumber(median, digits)
  return values.length === 1 ? cell : `${cell} (${formatNumber(min, digits)}..${formatNumber(max, digits)})`
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, each) => sum + each, 0)
}
