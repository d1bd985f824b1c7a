/** Computes the run times of recurring jobs. */
import { Cron } from 'croner'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'
import { invalidField } from '../invalid-field.ts'

export type Recurrence = Pick<DelayedJob, 'everyMs' | 'cron' | 'timeZone'>

/** The placeholder that replaces a job once it is enqueued. It keeps the job's id stored for deduplication. */
export const ID_PLACEHOLDER: DelayedJob = {
  everyMs: 0,
  cron: '',
  timeZone: '',
  key: null,
  value: null,
  headers: [],
  priority: 0,
  keepsId: false,
  isPut: true,
}

/** The deduplication window for the ids of enqueued jobs and of requests. */
export const ID_RETENTION_MS: number = 5 * 60_000
const INTERVAL_MS_MIN = 1000
/** The largest due time that sorts correctly in the store's keys: about the year 33,000. */
export const DUE_MS_MAX = 999_999_999_999_999
const UTC = 'UTC'

export function isSchedule({ everyMs, cron }: Recurrence): boolean {
  return everyMs !== 0 || cron !== ''
}

/** The first run at or after `fromMs`. Errors: INVALID_REQUEST. */
export function firstRunMs({ everyMs, cron, timeZone }: Recurrence, fromMs: number): number {
  if (everyMs !== 0 && everyMs < INTERVAL_MS_MIN) {
    throw invalidField('every_ms', `every_ms is ${everyMs}; it must be 0, or ${INTERVAL_MS_MIN} or more`)
  }
  if (everyMs > DUE_MS_MAX) throw invalidField('every_ms', `every_ms is ${everyMs}; at most ${DUE_MS_MAX} is allowed`)
  if (cron === '') {
    if (timeZone !== '') throw invalidField('time_zone', 'time_zone requires cron')
    return fromMs
  }
  if (everyMs !== 0) throw invalidField('cron', 'cron and every_ms cannot both be set')
  if (!isTimeZone(timeZone)) {
    throw invalidField('time_zone', `time_zone '${timeZone}' is not known; use a name such as Europe/Berlin`)
  }
  let next: number | null
  try {
    next = nextByCron({ cron, timeZone }, fromMs)
  } catch (error) {
    throw invalidField('cron', `cron '${cron}' is not valid: ${(error as Error).message}`)
  }
  if (next === null) throw invalidField('cron', `cron '${cron}' never matches a date`)
  return next
}

/**
 * The next run after `dueMs`, or null if there is none. Runs that were missed while the cluster was down collapse into
 * one.
 */
export function nextRunMs({ everyMs, cron, timeZone }: Recurrence, dueMs: number, nowMs: number): number | null {
  if (cron !== '') return nextByCron({ cron, timeZone }, Math.max(dueMs, nowMs))
  if (everyMs === 0) return null
  const missedCount = Math.max(0, Math.floor((nowMs - dueMs) / everyMs))
  return dueMs + (missedCount + 1) * everyMs
}

function nextByCron({ cron, timeZone }: Pick<Recurrence, 'cron' | 'timeZone'>, fromMs: number): number | null {
  return new Cron(normalizeLastDay(cron), { timezone: timeZone || UTC }).nextRun(new Date(fromMs))?.getTime() ?? null
}

/**
 * Rewrites a day of the month such as `5L` (the fifth and the last day) to `5,L`. Release 0.2.0 accepted the first
 * form, but the croner package now requires the second.
 */
function normalizeLastDay(cron: string): string {
  const fields = cron.trim().split(/\s+/)
  const dayIndex = fields.length === 5 ? 2 : 3
  return fields.map((field, index) => (index === dayIndex ? field.replace(/(\d)L/gi, '$1,L') : field)).join(' ')
}

function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name || UTC })
    return true
  } catch {
    return false
  }
}
