/** Parses `share.auto.offset.reset`. */

/** Where a group starts in a topic: at its start, at its end, or with the records of the last `lastMs` milliseconds. */
export type GroupStart = 'earliest' | 'latest' | { readonly lastMs: number }

const PREFIX = 'by_duration:'
/** An ISO 8601 duration as Java accepts it: days, hours, minutes and seconds, each with an optional sign. */
const DURATION =
  /^([+-]?)P(?=.)(?:([+-]?\d+)D)?(?:T(?=.)(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$/i
const SECONDS_MAX = 2 ** 63

/** Parses the setting's value. Returns null for invalid text and for negative durations. */
export function parseGroupStart(text: string): GroupStart | null {
  if (text === 'earliest' || text === 'latest') return text
  const match = text.startsWith(PREFIX) ? DURATION.exec(text.slice(PREFIX.length)) : null
  if (match === null) return null
  const [days, hours, minutes, seconds] = match.slice(2).map((part) => Number(part?.replace(',', '.') ?? 0))
  const totalSeconds = (match[1] === '-' ? -1 : 1) * (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!)
  if (!(totalSeconds >= 0 && totalSeconds < SECONDS_MAX)) return null
  return { lastMs: Math.min(Math.round(Math.abs(totalSeconds) * 1000), Number.MAX_SAFE_INTEGER) }
}
