/** Compares dates, times and timestamps in RFC 3339 text by value, with all their digits. Pure. */
import { parseTime, parseTimestamp } from './time-text.ts'

interface TimeValue {
  readonly isTimeOfDay: boolean
  /** The whole seconds, in ms since 1970 or since midnight. */
  readonly ms: bigint
  /** The fractional digits of the second. */
  readonly fraction: string
}

/** Returns -1, 0 or 1 if the text is before, at or after the operand; null if it is not a time of the same kind. */
export type TimeComparer = (text: string) => -1 | 0 | 1 | null

const TIME_START = /^[+-]?\d{2,6}[-:]\d{2}/
const FRACTION = /(?<=:\d{2}:\d{2})[.,](\d+)/
const ZONE = /(?<=:\d{2}) ?(?:Z|([+-]\d{2})(?::?(\d{2}))?)$/i

/**
 * Returns null unless the operand is a date, a timestamp or a time of day. A date stands for its midnight, and a date or
 * timestamp without a zone is in UTC.
 */
export function timeComparer(operand: string): TimeComparer | null {
  const wanted = timeValueOf(operand)
  if (wanted === null) return null
  return (text) => {
    const time = timeValueOf(text)
    if (time === null || time.isTimeOfDay !== wanted.isTimeOfDay) return null
    if (time.ms !== wanted.ms) return time.ms < wanted.ms ? -1 : 1
    const digits = time.fraction.padEnd(wanted.fraction.length, '0')
    const wantedDigits = wanted.fraction.padEnd(digits.length, '0')
    return digits < wantedDigits ? -1 : digits > wantedDigits ? 1 : 0
  }
}

function timeValueOf(text: string): TimeValue | null {
  if (!TIME_START.test(text)) return null
  const [, fraction = ''] = FRACTION.exec(text) ?? []
  const whole = text.replace(FRACTION, '')
  const sinceMidnight = parseTime(whole, 3)
  if (sinceMidnight !== null) return { isTimeOfDay: true, ms: sinceMidnight, fraction }
  const [, zoneHours = '+00', zoneMinutes = '00'] = ZONE.exec(whole) ?? []
  const local = whole.includes(':') ? whole.replace(ZONE, '') : `${whole}T00:00`
  const ms = parseTimestamp(`${local}${zoneHours}:${zoneMinutes}`, 3, false)
  return ms === null ? null : { isTimeOfDay: false, ms, fraction }
}
