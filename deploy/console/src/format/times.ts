/** Formats and parses times, in UTC or in the browser's time zone. */
import { parseDuration } from '@stratalog/proto/duration'

export type Zone = 'UTC' | 'local'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const MINUTE_MS = 60_000
/** A later time, such as one in nanoseconds, is shown as this one. */
const LATEST_MS = Date.UTC(9999, 11, 31)

/** Returns a shifted Date whose `getUTC…` methods give the wall-clock time in the zone. */
function shifted(anyMs: number, zone: Zone): Date {
  const ms = Math.min(anyMs, LATEST_MS)
  return new Date(zone === 'UTC' ? ms : ms - new Date(ms).getTimezoneOffset() * MINUTE_MS)
}

/** `03:07` */
export function minuteText(ms: number, zone: Zone): string {
  return shifted(ms, zone).toISOString().slice(11, 16)
}

/** `03:07:35` */
export function timeWithSecondsText(ms: number, zone: Zone): string {
  return shifted(ms, zone).toISOString().slice(11, 19)
}

/** `03:07:35.314` */
export function millisecondText(ms: number, zone: Zone): string {
  return shifted(ms, zone).toISOString().slice(11, 23)
}

/** Formats a date as `14 Jan`. Adds the year unless it is the current year. */
export function dayText(ms: number, nowMs: number, zone: Zone): string {
  const date = shifted(ms, zone)
  const year = date.getUTCFullYear()
  const isThisYear = year === shifted(nowMs, zone).getUTCFullYear()
  return `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]}${isThisYear ? '' : ` ${year}`}`
}

export function isSameDay(ms: number, otherMs: number, zone: Zone): boolean {
  return shifted(ms, zone).toISOString().slice(0, 10) === shifted(otherMs, zone).toISOString().slice(0, 10)
}

/** A time with its day if that is not today: `03:07` or `13 Jan 18:13`. */
export function shortTime(ms: number, nowMs: number, zone: Zone): string {
  const time = minuteText(ms, zone)
  return isSameDay(ms, nowMs, zone) ? time : `${dayText(ms, nowMs, zone)} ${time}`
}

/** Formats a time with milliseconds. Adds the date unless it is today. */
export function longTime(ms: number, nowMs: number, zone: Zone): string {
  if (ms > LATEST_MS) return dateTime(ms, zone)
  const time = millisecondText(ms, zone)
  return isSameDay(ms, nowMs, zone) ? time : `${dayText(ms, nowMs, zone)} ${time}`
}

/** Formats a full timestamp: `2027-01-14 03:07:35.314`. */
export function dateTime(ms: number, zone: Zone): string {
  return ms > LATEST_MS ? `${ms} ms` : shifted(ms, zone).toISOString().slice(0, 23).replace('T', ' ')
}

/** Formats a tooltip with the full timestamp in both zones. */
export function bothZonesText(ms: number): string {
  return `${dateTime(ms, 'UTC')} UTC\n${dateTime(ms, 'local')} local time`
}

/**
 * Parses a relative time (`2 h ago`, `12m`), a time of day (`03:07`), a date, or a date and time (`2027-01-14 03:07`).
 *
 * @returns ms since 1970; null if the text has none of these forms.
 */
export function parseTime(text: string, nowMs: number, zone: Zone): number | null {
  const trimmed = text.trim()
  const agoMs = parseDuration(trimmed.toLowerCase().replace(/ago$/, ''))
  if (agoMs !== null) return nowMs - agoMs
  const today = shifted(nowMs, zone).toISOString().slice(0, 10)
  const dated = /^\d{1,2}:\d{2}/.test(trimmed) ? `${today} ${trimmed.replace(/^\d:/, '0$&')}` : trimmed
  const parts = /^(\d{4}-\d{2}-\d{2})(?:[T ](\d{2}:\d{2}(?::\d{2}(?:\.\d{1,3})?)?))?(Z|[+-]\d\d:\d\d)?$/i.exec(dated)
  if (parts === null) return null
  const [, date, time = '00:00', offset = zone === 'UTC' ? 'Z' : ''] = parts
  const ms = Date.parse(`${date}T${time}${offset.toUpperCase()}`)
  // Date.parse takes 31 February for a day in March.
  return Number.isNaN(ms) || !new Date(date!).toISOString().startsWith(date!) ? null : ms
}
