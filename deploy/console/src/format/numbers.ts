/** Formats numbers: counts in full with separators, sizes and rates with three digits and a unit. */

/** A number and its unit, which is shown in grey. */
export interface Quantity {
  readonly text: string
  readonly unit: string
}

/** Placeholder for an unknown value, as opposed to `0`. */
export const UNKNOWN = '–'

const WHOLE = new Intl.NumberFormat('en')
const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const COUNTS = ['', 'k', 'M', 'G']

/** `48,211,907` */
export function whole(value: number): string {
  return WHOLE.format(Math.round(value))
}

export function wholeOr(value: number | null | undefined): string {
  return value === null || value === undefined ? UNKNOWN : whole(value)
}

/** `12 records`, `1 record` */
export function counted(value: number, name: string, names = `${name}s`): string {
  return `${whole(value)} ${value === 1 ? name : names}`
}

/** `+12` or `−12` */
export function signed(value: number): string {
  return value === 0 ? '0' : `${value > 0 ? '+' : '−'}${whole(Math.abs(value))}`
}

/** Three digits: `1.62`, `41.2`, `980`. */
export function threeDigits(value: number): string {
  if (value === 0) return '0'
  if (value >= 99.95) return whole(value)
  return value.toFixed(value >= 9.995 ? 1 : 2)
}

function scaled(value: number, base: number, units: readonly string[]): Quantity {
  let rest = value
  let step = 0
  // Compare the rounded value, so that 1,023.7 KiB is shown as 1.00 MiB and not as 1,024 KiB.
  while (Math.round(rest) >= base && step < units.length - 1) {
    rest /= base
    step++
  }
  return { text: step === 0 ? whole(rest) : threeDigits(rest), unit: units[step]! }
}

export function bytes(value: number): Quantity {
  return scaled(value, 1024, SIZES)
}

export function bytesText(value: number): string {
  const { text, unit } = bytes(value)
  return `${text} ${unit}`
}

/** `20 MiB` for the axis of a plot. */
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
  return { text: isSmall ? Math.max(0.1, value).toFixed(1) : whole(value), unit: '/s' }
}

/** `20 k` for the axis of a plot. */
export function shortCount(value: number): string {
  if (value < 10) return String(Number(value.toFixed(2)))
  const { text, unit } = scaled(value, 1000, COUNTS)
  return `${Number(text.replaceAll(',', ''))} ${unit}`.trim()
}

export function percent(share: number): string {
  return `${Math.round(share * 100)}`
}
