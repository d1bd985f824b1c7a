/** Parses durations such as `500ms`, `90s`, `15m`, `2h`, `7d` and `2w`, and combinations such as `1d12h`. */
const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
}

/** Milliseconds; `null` if the text is not a duration or is above 2^53-1 ms. */
export function parseDuration(text: string): number | null {
  if (!/^(\d+(ms|[smhdw]))+$/.test(text)) return null
  let durationMs = 0
  for (const [, count, unit = ''] of text.matchAll(/(\d+)(ms|[smhdw])/g)) durationMs += Number(count) * UNIT_MS[unit]!
  return Number.isSafeInteger(durationMs) ? durationMs : null
}
