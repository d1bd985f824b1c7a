/** When jobs come that are put again and again. */
import { Cron } from 'croner'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'
import { invalidField } from '../invalid-field.ts'

export type RunTimes = Pick<DelayedJob, 'everyMs' | 'cron' | 'timeZone'>

/** What is stored in place of an enqueued job until its id expires. */
export const ID_ONLY: DelayedJob = {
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

/** How long the id of an enqueued job, or of a request, deduplicates. */
export const ID_KEPT_MS: number = 5 * 60_000
const EVERY_MS_MIN = 1000
/** The last date that the keys of the store hold in order: about the year 33,000. */
export const DUE_MS_MAX = 999_999_999_999_999
const UTC = 'UTC'

export function isSchedule({ everyMs, cron }: RunTimes): boolean {
  return everyMs !== 0 || cron !== ''
}

/** The first time, from `fromMs` on. Errors: INVALID_REQUEST. */
export function firstRunMs({ everyMs, cron, timeZone }: RunTimes, fromMs: number): number {
  if (everyMs !== 0 && everyMs < EVERY_MS_MIN) {
    throw invalidField('every_ms', `every_ms is ${everyMs}; it must be 0, or ${EVERY_MS_MIN} or more`)
  }
  if (everyMs > DUE_MS_MAX) throw invalidField('every_ms', `every_ms is ${everyMs}; at most ${DUE_MS_MAX} is allowed`)
  if (cron === '') {
    if (timeZone !== '') throw invalidField('time_zone', 'time_zone is for jobs with cron only')
    return fromMs
  }
  if (everyMs !== 0) throw invalidField('cron', 'a job has either cron or every_ms')
  if (!isTimeZone(timeZone)) {
    throw invalidField('time_zone', `time_zone '${timeZone}' is not known; it is a name such as Europe/Berlin`)
  }
  let next: number | null
  try {
    next = nextByCron({ cron, timeZone }, fromMs)
  } catch (error) {
    throw invalidField('cron', `cron '${cron}' is not valid: ${(error as Error).message}`)
  }
  if (next === null) throw invalidField('cron', `cron '${cron}' names a time that never comes`)
  return next
}

/** The time after `dueMs`; of runs that were missed while no broker was up, one was made. Null when there is none. */
export function nextRunMs({ everyMs, cron, timeZone }: RunTimes, dueMs: number, nowMs: number): number | null {
  if (cron !== '') return nextByCron({ cron, timeZone }, Math.max(dueMs, nowMs))
  if (everyMs === 0) return null
  const missedCount = Math.max(0, Math.floor((nowMs - dueMs) / everyMs))
  return dueMs + (missedCount + 1) * everyMs
}

function nextByCron({ cron, timeZone }: Pick<RunTimes, 'cron' | 'timeZone'>, fromMs: number): number | null {
  return new Cron(withListedLastDay(cron), { timezone: timeZone || UTC }).nextRun(new Date(fromMs))?.getTime() ?? null
}

/** Release 0.2.0 accepted `5L` as a day of the month, for the fifth and the last day. croner now requires `5,L`. */
function withListedLastDay(cron: string): string {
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
