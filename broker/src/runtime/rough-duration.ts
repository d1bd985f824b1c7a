/** Formats durations for messages to operators. */

const UNITS = [
  ['day', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
] as const

/** Formats a duration in the largest unit that fits at least twice: `90 s`, `11 min`, `9 h`, `3 days`. */
export function formatRoughDuration(durationMs: number): string {
  for (const [unit, unitMs] of UNITS) {
    if (durationMs >= 2 * unitMs) return `${Math.floor(durationMs / unitMs)} ${unit}${unit === 'day' ? 's' : ''}`
  }
  return `${Math.max(0, Math.floor(durationMs / 1000))} s`
}
