/** Parses durations such as `500ms`, `90s`, `1.5h`, `7d` and `2w`, and combinations such as `1d12h`. */
const DURATION = /^(?:\d+(?:\.\d+)?\s*(?:ms|[smhdw])\s*)+$/
const DURATION_PART = /(\d+(?:\.\d+)?)\s*(ms|[smhdw])/g
const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
}

/** Returns whole milliseconds, or null if the text is not a duration or exceeds 2^53-1 ms. */
export function parseDuration(text: string): number | null {
  if (!DURATION.test(text.trim())) return null
  let sumMs = 0
  for (const [, count, unit = ''] of text.matchAll(DURATION_PART)) sumMs += Number(count) * UNIT_MS[unit]!
  const durationMs = Math.round(sumMs)
  return Number.isSafeInteger(durationMs) ? durationMs : null
}
