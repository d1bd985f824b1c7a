/**
 * Parses and formats times. A time without a zone is local time. A date without a time means local midnight, so
 * `2026-01-31` equals `2026-01-31T00:00`.
 */
const ISO_TIME =
  /^(\d{4})-(\d{2})-(\d{2})(?:[T ](\d{2}):(\d{2})(?::(\d{2})(?:[.,](\d{1,9}))?)?\s?(Z|[+-]\d{2}(?::?\d{2})?)?)?$/i
const MINUTE_MS = 60_000
/** The largest time that a Date can hold. */
const DATE_MS_MAX = 8_640_000_000_000_000

/**
 * Parses a date, a date with a time, or ms since 1970.
 *
 * @returns ms since 1970; `null` if invalid, such as the 30th of February.
 */
export function parseTimestamp(text: string): number | null {
  if (/^\d+$/.test(text)) return Number(text) <= DATE_MS_MAX ? Number(text) : null
  const [, year, month, day, hour = '0', minute = '0', second = '0', fraction = '', zone] = ISO_TIME.exec(text) ?? []
  if (year === undefined) return null
  const fields = [year, month, day, hour, minute, second].map(Number) as DateTimeFields
  if (fields[3] > 23 || fields[4] > 59 || fields[5] > 59) return null
  const utcMs = utcTimestampMs(fields)
  // Rejects a day that the month does not have, which Date would roll over into the next month.
  if (new Date(utcMs).getUTCDate() !== fields[2] || fields[1] < 1 || fields[1] > 12) return null
  const wholeSecondsMs = zone === undefined ? localTimestampMs(fields) : utcMs - zoneOffsetMs(zone)
  const timestampMs = wholeSecondsMs + Number(fraction.padEnd(3, '0').slice(0, 3))
  return timestampMs >= 0 ? timestampMs : null
}

/** Local time with its offset from UTC, such as `2026-01-31T00:00:00+09:00`. */
export function formatTimestamp(timestampMs: number): string {
  const offsetMinutes = -new Date(timestampMs).getTimezoneOffset()
  const local = new Date(timestampMs + offsetMinutes * MINUTE_MS)
  if (Number.isNaN(local.getTime())) return `${timestampMs} ms`
  const absoluteOffsetMinutes = Math.abs(offsetMinutes)
  const zone = `${offsetMinutes < 0 ? '-' : '+'}${twoDigits(Math.floor(absoluteOffsetMinutes / 60))}:${twoDigits(absoluteOffsetMinutes % 60)}`
  return `${local.toISOString().replace(/(\.000)?Z$/, '')}${offsetMinutes === 0 ? 'Z' : zone}`
}

type DateTimeFields = [number, number, number, number, number, number]

function utcTimestampMs([year, month, day, hour, minute, second]: DateTimeFields): number {
  return Date.UTC(year, month - 1, day, hour, minute, second)
}

function localTimestampMs([year, month, day, hour, minute, second]: DateTimeFields): number {
  return new Date(year, month - 1, day, hour, minute, second).getTime()
}

function zoneOffsetMs(zone: string): number {
  if (zone.toUpperCase() === 'Z') return 0
  const [, sign, hours, minutes = '0'] = /^([+-])(\d{2}):?(\d{2})?$/.exec(zone) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS
}

function twoDigits(count: number): string {
  return String(count).padStart(2, '0')
}
