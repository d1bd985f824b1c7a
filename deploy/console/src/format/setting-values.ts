/** Formats and parses setting values with units, such as `14 d` for 1209600000. */

export type SettingUnit = 'ms' | 'bytes' | null

const TIME_UNITS: readonly (readonly [number, string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
  [1, 'ms'],
]
const SIZE_UNITS: readonly (readonly [number, string])[] = [
  [1024 ** 4, 'TiB'],
  [1024 ** 3, 'GiB'],
  [1024 ** 2, 'MiB'],
  [1024, 'KiB'],
  [1, 'B'],
]

function unitsOf(unit: SettingUnit): readonly (readonly [number, string])[] {
  if (unit === null) return []
  return unit === 'ms' ? TIME_UNITS : SIZE_UNITS
}

/** Formats a value in the largest unit that divides it exactly; null if it has no unit or is not a positive integer. */
export function formatWithUnit(value: string, unit: SettingUnit): string | null {
  const number = Number(value)
  const found = unitsOf(unit).find(([size]) => number % size === 0)
  if (found === undefined || !Number.isSafeInteger(number) || number <= 0) return null
  const [size, name] = found
  return `${number / size} ${name}`
}

/** Converts `3 d` to `259200000`. Text without a unit is returned unchanged, and the broker validates it. */
export function toBaseUnit(text: string, unit: SettingUnit): string {
  const parts = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text.trim())
  const name = parts?.[2]?.toLowerCase()
  const size = unitsOf(unit).find(([, each]) => name === each.toLowerCase())?.[0]
  const value = Number(parts?.[1]) * (size ?? Number.NaN)
  return Number.isSafeInteger(value) ? String(value) : text.trim()
}
