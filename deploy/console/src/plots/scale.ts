/** Computes the positions of a plot's lines, grid and time labels. */
import type { Zone } from '../format/times.ts'

/** The kind of value, which determines the round step sizes. */
export type Measure = 'count' | 'ms' | 'bytes'

const MINUTE_MS = 60_000
const SHOWN_MINUTES_MIN = 2
/** A series ends up to two minutes ago while a broker's report is pending, and is polled every 30 s. */
const CURRENT_AGE_MS_MAX = 3 * MINUTE_MS
const TIME_LABEL_STEP_MINUTES = [1, 5, 15, 30, 60, 120, 240, 480, 1440, 2880, 7200, 14_400, 43_200, 129_600]
const DURATION_STEPS_MS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 30_000],
  ...[1, 2, 5, 10, 20, 30, 60, 120, 240, 480, 1440, 2880, 7200, 14_400].map((minutes) => minutes * MINUTE_MS),
]

/** Returns the values of the grid lines: 0, followed by up to about `count` round values that do not exceed `max`. */
export function gridValues(max: number, count: number, measure: Measure): number[] {
  if (max <= 0) return [0]
  const step = roundStep(max / (count + 1), measure)
  return Array.from({ length: Math.floor(max / step) + 1 }, (_, index) => index * step)
}

/** Returns the smallest round number that is at least `minimum`. */
function roundStep(minimum: number, measure: Measure): number {
  const durationStep = measure === 'ms' ? DURATION_STEPS_MS.find((step) => step >= minimum) : undefined
  if (durationStep !== undefined) return durationStep
  const base = measure === 'bytes' ? 1024 ** Math.max(0, Math.floor(Math.log(minimum) / Math.log(1024))) : 1
  const power = 10 ** Math.floor(Math.log10(minimum / base))
  return base * power * [1, 2, 5, 10].find((factor) => base * power * factor >= minimum * 0.999)!
}

/** Returns round times for the axis labels, at most about `countMax`. */
export function axisTimes(startAtMs: number, endAtMs: number, countMax: number, zone: Zone): number[] {
  const minutes = (endAtMs - startAtMs) / MINUTE_MS
  const stepMs = (TIME_LABEL_STEP_MINUTES.find((step) => minutes / step <= countMax) ?? 525_600) * MINUTE_MS
  const zoneOffsetMs = zone === 'UTC' ? 0 : new Date(endAtMs).getTimezoneOffset() * MINUTE_MS
  const first = Math.ceil((startAtMs - zoneOffsetMs) / stepMs) * stepMs + zoneOffsetMs
  const times: number[] = []
  for (let time = first; time <= endAtMs; time += stepMs) times.push(time)
  return times
}

/** An SVG path through the values, interrupted where one is unknown. */
export function linePath(
  values: readonly (number | null)[],
  x: (index: number) => number,
  y: (value: number) => number,
): string {
  const isKnown = (index: number): boolean => (values[index] ?? null) !== null
  const steps = values.map((value, index) => {
    if (value === null) return ''
    const point = `${x(index).toFixed(1)} ${y(value).toFixed(1)}`
    if (isKnown(index - 1)) return `L${point}`
    // An isolated value has no neighbour to connect to, so it is drawn as a short dash.
    return isKnown(index + 1) ? `M${point}` : `M${point}h3`
  })
  return steps.join('')
}

export function largest(values: readonly (number | null)[]): number {
  return values.reduce<number>((max, value) => Math.max(max, value ?? 0), 0)
}

export function hasValues(values: readonly (number | null)[]): boolean {
  return values.some((value) => value !== null)
}

/**
 * The value of the last minute; null if it is unknown, or if the series ended too long ago to describe the present.
 * @param ageMs the time since the end of the last minute.
 */
export function currentValue(values: readonly (number | null)[], ageMs: number): number | null {
  return ageMs > CURRENT_AGE_MS_MAX ? null : (values.at(-1) ?? null)
}

/** Drops the minutes before the first known value of any series, so that the plots fill the time that has passed. */
export function withoutUnknownStart<Series extends object>(series: Series): Series {
  const lists = Object.entries(series).filter((entry): entry is [string, (number | null)[]] => Array.isArray(entry[1]))
  const knownCounts = lists.map(([, values]) =>
    hasValues(values) ? values.length - values.findIndex((each) => each !== null) : 0,
  )
  const count = Math.max(SHOWN_MINUTES_MIN, ...knownCounts)
  return { ...series, ...Object.fromEntries(lists.map(([name, values]) => [name, values.slice(-count)])) }
}
