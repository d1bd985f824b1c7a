/** Detects timestamps that are probably not in milliseconds. Timestamps from 2001 to 2099 never cause a warning. */
import type { ClientWarning } from './notices.ts'

const USUAL_START_MS = Date.UTC(2001, 0, 1)
const USUAL_END_MS = Date.UTC(2100, 0, 1)
/** A timestamp is assumed to be in another unit if, in that unit, it falls between this date and 2099. */
const GUESSED_START_MS = Date.UTC(1973, 0, 1)

interface Unit {
  readonly name: string
  readonly msPerUnit: number
  readonly remedy: string
}

const OTHER_UNITS: readonly Unit[] = [
  { name: 'seconds', msPerUnit: 1e3, remedy: 'multiply it by 1,000' },
  { name: 'microseconds', msPerUnit: 1e-3, remedy: 'divide it by 1,000' },
  { name: 'nanoseconds', msPerUnit: 1e-6, remedy: 'divide it by 1,000,000' },
]

/** Whether the timestamp is between 2001 and 2099. Called for every record, so it must be cheap. */
export function isPlausibleTimestamp(timestamp: number): boolean {
  return timestamp >= USUAL_START_MS && timestamp < USUAL_END_MS
}

/** Returns a hint for a timestamp that is plausible only in a unit other than milliseconds; otherwise null. */
export function unitHint(timestamp: number): string | null {
  if (isPlausibleTimestamp(timestamp)) return null
  const unit = OTHER_UNITS.find(({ msPerUnit }) => {
    return timestamp * msPerUnit >= GUESSED_START_MS && timestamp * msPerUnit < USUAL_END_MS
  })
  return unit === undefined
    ? null
    : `It looks like ${unit.name}; timestamps are in milliseconds since 1970: ${unit.remedy}.`
}

export function unitWarning(topic: string, timestamp: number): ClientWarning | null {
  const hint = unitHint(timestamp)
  if (hint === null) return null
  const message = `a record for topic ${topic} has the timestamp ${timestamp}, which is ${dateOf(timestamp)}; it is stored unchanged`
  return { code: 'TIMESTAMP_UNIT', message, hint, topic }
}

/** Formats the date, or only the year if it is outside the range of Date. */
function dateOf(timestamp: number): string {
  const date = new Date(timestamp)
  if (!Number.isNaN(date.getTime()) && date.getUTCFullYear() < 10_000) return date.toISOString().slice(0, 10)
  return `in the year ${Math.floor(1970 + timestamp / (365.2425 * 24 * 3_600_000))}`
}
