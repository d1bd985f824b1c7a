/** Parses a start position: an offset, either end of the log, or a time. */
import { invalidField } from '../../../../service/invalid-field.ts'
import type { RecordQuery } from '../../../../service/plain-records/record-types.ts'

/** RFC 3339, where the seconds or the whole time may be omitted. An unescaped `+` in a query arrives as a space. */
const TIME = /^(\d{4}-\d{2}-\d{2})(?:[T ](\d{2}:\d{2})(?::(\d{2})(?:\.(\d+))?)?(Z|[+ -]\d{2}:\d{2}))?$/i

/** Parses the value of the request parameter `name` as a start position. Errors: INVALID_REQUEST. */
export function parsePosition(name: string, text: string): Pick<RecordQuery, 'offset' | 'anchor' | 'timestampMs'> {
  const none = { offset: null, anchor: null, timestampMs: null }
  if (text === 'earliest' || text === 'latest') return { ...none, anchor: text }
  if (/^\d+$/.test(text)) {
    const offset = Number(text)
    if (Number.isSafeInteger(offset)) return { ...none, offset }
    throw invalidField(name, `${name} is ${text}; offsets are below 2^53`)
  }
  return { ...none, timestampMs: parseTime(name, text, 'an offset, earliest, latest, or ') }
}

/**
 * Parses a time into milliseconds since 1970. Fractions of a millisecond are truncated, as in record timestamps. A date
 * alone means midnight UTC. Errors: INVALID_REQUEST.
 *
 * @param otherForms the other valid forms, for the error message.
 */
export function parseTime(name: string, text: string, otherForms = ''): number {
  const [, day, minute = '00:00', second = '00', fraction = '', zone = 'Z'] = TIME.exec(text) ?? []
  // Unix time has no leap second: it counts as the last millisecond of its minute.
  const seconds = second === '60' ? '59.999' : `${second}.${fraction.padEnd(3, '0').slice(0, 3)}`
  const zoneOffset = zone.toUpperCase().replace(' ', '+')
  const timeMs = day === undefined ? Number.NaN : Date.parse(`${day}T${minute}:${seconds}${zoneOffset}`)
  // `Date` would roll an invalid day over into the next month.
  const isValidDay = new Date(`${text.slice(0, 10)}T00:00:00Z`).getUTCDate() === Number(text.slice(8, 10))
  if (timeMs >= 0 && isValidDay) return timeMs
  const example = 'a time with its zone, such as 2026-01-14T03:07:00Z'
  throw invalidField(name, `${name} is ${JSON.stringify(text)}; it must be ${otherForms}${example}`)
}
