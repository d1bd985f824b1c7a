/** Parses `share.auto.offset.reset`. */

/** Where a group starts in a topic: at its start, at its end, or with the records of the last `lastMs` milliseconds. */
export type GroupStart = 'earliest' | 'latest' | { readonly lastMs: number }

const PREFIX = 'by_duration:'
/** An ISO 8601 duration as Java accepts it: days, hours, minutes and seconds, each with an optional sign. */
const DURATION =
  /^([+-]?)P(?=.)(?:([+-]?\d+)D)?(?:T(?=.)(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$/i
/** The durations that release 0.2.0 can parse. */
const LEVEL_2_DURATION = /^P(?:\d{1,5}D)?(?:T(?:\d{1,5}H)?(?:\d{1,6}M)?(?:\d{1,8}(?:\.\d{1,3})?S)?)?$/i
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

/** Whether brokers at feature level 2 (release 0.2.0) can parse `text`, which must be a valid value. */
export function isLevel2Start(text: string): boolean {
  return !text.startsWith(PREFIX) || LEVEL_2_DURATION.test(text.slice(PREFIX.length))
}
