/** Chart helpers: scales that map values to plot coordinates, and the positions and labels of axis ticks. */

export type Scale = (value: number) => number

export function linearScale([from, to]: readonly [number, number], [start, end]: readonly [number, number]): Scale {
  return (value) => start + ((value - from) / (to - from)) * (end - start)
}

/** All values must be above 0. */
export function logScale([from, to]: readonly [number, number], range: readonly [number, number]): Scale {
  const scale = linearScale([Math.log(from), Math.log(to)], range)
  return (value) => scale(Math.log(value))
}

const STEPS = [1, 2, 5, 10]

/** Returns about `count` evenly spaced round numbers from 0 to `max`. */
export function linearTicks(max: number, count: number): number[] {
  const power = 10 ** Math.floor(Math.log10(max / count))
  const step = power * (STEPS.find((each) => each * power * count >= max) ?? 10)
  return Array.from({ length: Math.floor(max / step + 1e-9) + 1 }, (_, index) => index * step)
}

/** Returns the powers of ten from `min` to `max`. If there are fewer than three, adds 2 and 5 times each power. */
export function logTicks(min: number, max: number): number[] {
  const first = Math.floor(Math.log10(min))
  const powers = Array.from({ length: Math.ceil(Math.log10(max)) - first + 1 }, (_, index) => 10 ** (first + index))
  const within = (ticks: readonly number[]): number[] => ticks.filter((tick) => tick >= min && tick <= max)
  const tens = within(powers)
  return tens.length >= 3 ? tens : within(powers.flatMap((power) => [power, 2 * power, 5 * power]))
}

const MAGNITUDES = [
  [1e9, 'G'],
  [1e6, 'M'],
  [1e3, 'k'],
] as const

/** Formats an axis label, such as `20k`. */
export function tickText(value: number): string {
  const [size, letter] = MAGNITUDES.find(([magnitude]) => value >= magnitude) ?? [1, '']
  return `${Number((value / size).toPrecision(3))}${letter}`
}

const SIZE = /^(\d+(?:\.\d+)?) (B|KiB|MiB)$/
const UNITS: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1024 * 1024 }

/** Parses a benchmark case's name such as `1 KiB` as a size in bytes; null for other names. */
export function parseCaseSize(name: string): number | null {
  const match = SIZE.exec(name)
  return match === null ? null : Number(match[1]) * (UNITS[match[2] ?? ''] ?? 1)
}
