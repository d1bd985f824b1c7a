/** Formats sizes, counts, durations and rates for display. `--output json` has plain numbers instead. */
import { formatCount } from '@stratalog/proto'

export { formatDuration } from '@stratalog/proto/duration'

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const

/** `1536` becomes `1.5 KiB`; below 1,024 no decimals. */
export function formatBytes(bytes: number): string {
  let amount = bytes
  let unit = 0
  while (amount >= 1024 && unit < BYTE_UNITS.length - 1) {
    amount /= 1024
    unit += 1
  }
  return `${unit === 0 ? String(Math.round(amount)) : amount.toFixed(1)} ${BYTE_UNITS[unit]}`
}

/** Formats throughput as `12,345 records/s, 1.2 MiB/s`. A duration below 1 ms counts as 1 ms. */
export function formatRate(recordCount: number, bytes: number, durationMs: number): string {
  const seconds = Math.max(durationMs, 1) / 1000
  return `${formatCount(recordCount / seconds)} records/s, ${formatBytes(bytes / seconds)}/s`
}
