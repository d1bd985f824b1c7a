/** Detects timestamps that are probably not in milliseconds. Timestamps from 2001 to 2099 always pass. */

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

/** Returns a hint for a timestamp that is plausible only in another unit; otherwise null. Called for every record. */
export function unitHint(timestamp: number): string | null {
  if (timestamp >= USUAL_START_MS && timestamp < USUAL_END_MS) return null
  const unit = OTHER_UNITS.find(({ msPerUnit }) => {
    return timestamp * msPerUnit >= GUESSED_START_MS && timestamp * msPerUnit < USUAL_END_MS
  })
  return unit === undefined
    ? null
    : `It looks like ${unit.name}; timestamps are in milliseconds since 1970: ${unit.remedy}.`
}
