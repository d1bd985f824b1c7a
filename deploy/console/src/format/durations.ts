/** Formats durations with at most two units, such as `11 min 32 s`, and parses durations from user input. */

const SECOND = 1000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

const DISPLAY_UNITS: readonly (readonly [unitMs: number, unit: string])[] = [
  [DAY, 'd'],
  [HOUR, 'h'],
  [MINUTE, 'min'],
  [SECOND, 's'],
]
const MS_BY_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: SECOND,
  sec: SECOND,
  m: MINUTE,
  min: MINUTE,
  h: HOUR,
  d: DAY,
  day: DAY,
  days: DAY,
}

export function durationText(ms: number): string {
  if (ms > 0 && ms < 995) return `${Math.max(1, Math.round(ms))} ms`
  const rounded = Math.round(ms / SECOND) * SECOND
  const unitIndex = DISPLAY_UNITS.findIndex(([unitMs]) => rounded >= unitMs)
  if (unitIndex === -1) return '0 s'
  const [unitMs, unit] = DISPLAY_UNITS[unitIndex]!
  const [nextUnitMs, nextUnit] = DISPLAY_UNITS[unitIndex + 1] ?? [1, '']
  const count = Math.floor(rounded / unitMs)
  const nextCount = nextUnit === '' ? 0 : Math.floor((rounded % unitMs) / nextUnitMs)
  return nextCount === 0 ? `${count} ${unit}` : `${count} ${unit} ${nextCount} ${nextUnit}`
}

/** Parses a duration such as `12m`, `2 h ago`, `1d12h` or `90 s` to ms; null for anything else. */
export function parseDuration(text: string): number | null {
  const compactText = text
    .toLowerCase()
    .replace(/\s*ago$/, '')
    .replaceAll(' ', '')
  if (!/^(\d+(?:\.\d+)?[a-z]+)+$/.test(compactText)) return null
  let sum = 0
  for (const [, count, unit] of compactText.matchAll(/([\d.]+)([a-z]+)/g)) {
    const unitMs = MS_BY_UNIT[unit!]
    if (unitMs === undefined) return null
    sum += Number(count) * unitMs
  }
  return sum
}
