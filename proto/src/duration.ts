/** Parses and formats durations for people. This module has no imports, so that the console can bundle it. */

const SECOND_MS = 1000
const MINUTE_MS = 60 * SECOND_MS
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS
const UNIT_MS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    ms: 1,
    s: SECOND_MS,
    sec: SECOND_MS,
    m: MINUTE_MS,
    min: MINUTE_MS,
    minute: MINUTE_MS,
    minutes: MINUTE_MS,
    h: HOUR_MS,
    hour: HOUR_MS,
    hours: HOUR_MS,
    d: DAY_MS,
    day: DAY_MS,
    days: DAY_MS,
    w: 7 * DAY_MS,
    week: 7 * DAY_MS,
    weeks: 7 * DAY_MS,
  }),
)
const DURATION = /^(?:\d+(?:\.\d+)?\s*[a-z]+\s*)+$/
const DURATION_PART = /(\d+(?:\.\d+)?)\s*([a-z]+)/g

/**
 * Parses durations such as `500ms`, `90s`, `1.5h`, `7d` and `2w`, and combinations such as `1d12h` and `4 min 5 s`.
 * Returns whole milliseconds, or null if the text is not a duration or exceeds 2^53-1 ms.
 */
export function parseDuration(text: string): number | null {
  if (!DURATION.test(text.trim())) return null
  let sumMs = 0
  for (const [, count, unit = ''] of text.matchAll(DURATION_PART)) {
    sumMs += Number(count) * (UNIT_MS.get(unit) ?? Number.NaN)
  }
  const durationMs = Math.round(sumMs)
  return Number.isSafeInteger(durationMs) ? durationMs : null
}

/** Formats a duration with at most two units: `850 ms`, `12.3 s`, `4 min 5 s`, `3 h`, `2 d 7 h`. Zero if negative. */
export function formatDuration(durationMs: number): string {
  if (durationMs <= 0) return '0 ms'
  if (durationMs < 999.5) return `${Math.max(1, Math.round(durationMs))} ms`
  if (durationMs < 59_950) return `${Math.round(durationMs / 100) / 10} s`
  const wholeMs = Math.round(durationMs / SECOND_MS) * SECOND_MS
  const [unit, nextUnit] = wholeMs < HOUR_MS ? ['min', 's'] : wholeMs < DAY_MS ? ['h', 'min'] : ['d', 'h']
  const unitMs = UNIT_MS.get(unit)!
  const text = `${Math.floor(wholeMs / unitMs)} ${unit}`
  const nextCount = Math.floor((wholeMs % unitMs) / UNIT_MS.get(nextUnit)!)
  return nextCount === 0 ? text : `${text} ${nextCount} ${nextUnit}`
}
