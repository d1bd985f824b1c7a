/** Formats and parses setting values with units, such as `14 d` for 1209600000. */
import { parseDuration } from '@stratalog/proto/duration'

export type SettingUnit = 'ms' | 'bytes' | null

const TIME_UNITS: readonly (readonly [number, string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
  [1, 'ms'],
]
const SIZE_UNITS: readonly (readonly [number, string])[] = [
  [1024 ** 4, 'TiB'],
  [1024 ** 3, 'GiB'],
  [1024 ** 2, 'MiB'],
  [1024, 'KiB'],
  [1, 'B'],
]

function unitsOf(unit: SettingUnit): readonly (readonly [number, string])[] {
  if (unit === null) return []
  return unit === 'ms' ? TIME_UNITS : SIZE_UNITS
}

/** Formats a value in the largest unit that divides it exactly; null if it has no unit or is not a positive integer. */
export function formatWithUnit(value: string, unit: SettingUnit): string | null {
  const number = Number(value)
  const found = unitsOf(unit).find(([size]) => number % size === 0)
  if (found === undefined || !Number.isSafeInteger(number) || number <= 0) return null
  const [size, name] = found
  return `${number / size} ${name}`
}

/** Converts `3 d` to `259200000`. Returns null for a duration without a valid unit. The broker validates other text. */
export function toBaseUnit(text: string, unit: SettingUnit): string | null {
  if (unit === 'ms')
    return /^(0|-\d)$/.test(text.trim()) ? text.trim() : (parseDuration(text.toLowerCase())?.toString() ?? null)
  const parts = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text.trim())
  const name = parts?.[2]?.toLowerCase()
  const size = unitsOf(unit).find(([, each]) => name === each.toLowerCase())?.[0]
  const value = Number(parts?.[1]) * (size ?? Number.NaN)
  return Number.isSafeInteger(value) ? String(value) : text.trim()
}

/** Says what a topic loses from now on by the change of a setting; null if nothing. */
export function settingLoss(name: string, from: string, to: string): string | null {
  const gains = (word: string): boolean => to.includes(word) && !from.includes(word)
  const limitOf = (value: string): number => (Number(value) < 0 ? Number.POSITIVE_INFINITY : Number(value))
  if (name === 'cleanup.policy' && gains('compact')) return 'Compaction deletes all but the last record of each key.'
  if (name === 'cleanup.policy' && gains('delete')) return 'Retention deletes old records, also the last of a key.'
  if (name === 'flush.policy' && gains('replicated')) return 'A power loss can then lose acknowledged records.'
  if (name === 'queue.done.jobs' && gains('delete'))
    return 'Records are deleted once all queue groups have finished them.'
  if (name === 'queue.unfinished.jobs' && gains('expire')) return 'Retention deletes jobs that are not finished.'
  if (name === 'remote.log.delete.on.disable' && gains('true'))
    return 'Without tiering, the copy in the bucket is deleted.'
  if ((name === 'remote.storage.enable' && gains('false')) || (name === 'remote.log.copy.disable' && gains('true')))
    return 'New records get no copy in the bucket.'
  const isLimit = /^(delete\.|table\.(snapshot\.)?)?retention\.|compaction\.lag/.test(name)
  return isLimit && limitOf(to) < limitOf(from) ? 'Records are deleted sooner.' : null
}
