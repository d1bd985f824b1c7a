/** Formats numbers: counts in full with separators, sizes and rates with three digits and a unit. */

/** A number and its unit, which is shown in grey. */
export interface Quantity {
  readonly text: string
  readonly unit: string
}

/** Placeholder for an unknown value, as opposed to `0`. */
export const UNKNOWN = '–'

const INTEGER_FORMAT = new Intl.NumberFormat('en')
const SIZE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const COUNT_UNITS = ['', 'k', 'M', 'G']

/** Formats a rounded number with separators: `48,211,907`. */
export function integerText(value: number): string {
  return INTEGER_FORMAT.format(Math.round(value))
}

export function integerOrUnknown(value: number | null | undefined): string {
  return value === null || value === undefined ? UNKNOWN : integerText(value)
}

/** Formats a count with its noun: `12 records`, `1 record`. */
export function counted(value: number, singular: string, plural = `${singular}s`): string {
  return `${integerText(value)} ${value === 1 ? singular : plural}`
}

/** Formats a number with its sign: `+12` or `−12`. */
export function signed(value: number): string {
  return value === 0 ? '0' : `${value > 0 ? '+' : '−'}${integerText(Math.abs(value))}`
}

/** Formats a number with three digits: `1.62`, `41.2`, `980`. */
export function threeDigits(value: number): string {
  if (value === 0) return '0'
  if (value >= 99.95) return integerText(value)
  return value.toFixed(value >= 9.995 ? 1 : 2)
}

function scaleToUnit(value: number, base: number, units: readonly string[]): Quantity {
  let scaledValue = value
  let unitIndex = 0
  // Compare the rounded value, so that 1,023.7 KiB is shown as 1.00 MiB and not as 1,024 KiB.
  while (Math.round(scaledValue) >= base && unitIndex < units.length - 1) {
    scaledValue /= base
    unitIndex++
  }
  return { text: unitIndex === 0 ? integerText(scaledValue) : threeDigits(scaledValue), unit: units[unitIndex]! }
}

/** Scales a size in bytes to a suitable binary unit. */
export function bytes(value: number): Quantity {
  return scaleToUnit(value, 1024, SIZE_UNITS)
}

export function bytesText(value: number): string {
  const { text, unit } = bytes(value)
  return `${text} ${unit}`
}

/** Formats a size for the axis of a plot: `20 MiB`. */
export function shortBytes(value: number): string {
  const { text, unit } = bytes(value)
  return `${Number(text.replaceAll(',', ''))} ${unit}`
}

export function bytesPerSecond(value: number): Quantity {
  const { text, unit } = bytes(value)
  return { text, unit: `${unit}/s` }
}

/** Formats records per second. Rates below ten have one decimal, so that a slow topic does not look idle. */
export function perSecond(value: number): Quantity {
  const isSmall = value > 0 && value < 9.95
  return { text: isSmall ? Math.max(0.1, value).toFixed(1) : integerText(value), unit: '/s' }
}

/** Formats a count for the axis of a plot: `20 k`. */
export function shortCount(value: number): string {
  if (value < 10) return String(Number(value.toFixed(2)))
  const { text, unit } = scaleToUnit(value, 1000, COUNT_UNITS)
  return `${Number(text.replaceAll(',', ''))} ${unit}`.trim()
}

/** Formats a fraction as a whole percentage, without the percent sign. */
export function percent(fraction: number): string {
  return `${Math.round(fraction * 100)}`
}
