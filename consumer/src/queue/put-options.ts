/** Options of `put` and `putMany`. */
import { types } from 'node:util'
import { checkedChoice, checkedInteger, invalidOption, type NumberRange } from '@stratalog/client'
import { checkOptions, JOB_HEADERS, type OptionNames } from '@stratalog/proto'
import {
  checkedHeaders,
  checkedId,
  checkedName,
  checkedSignal,
  invalidValue,
  isBytes,
  type JobHeaders,
} from './option-checks.ts'

export type Priority = 'high' | 'normal' | 'low'

/** All priorities. A priority's index is also its jobs' partition, unless `jobPlacement` decides otherwise. */
export const PRIORITIES: readonly Priority[] = ['normal', 'high', 'low']

export interface JobBackoff {
  /** Delay before the first retry; it doubles with each further attempt. At most a day. */
  readonly delayMs: number
  /** Upper limit of the delay. Default: one minute, or `delayMs` if that is longer. */
  readonly maxDelayMs?: number
}

export interface PutOptions {
  /** Jobs of a key are enqueued in the order of the calls, whatever their other options. */
  readonly key?: string
  /**
   * The job's priority; default `normal`. Workers receive jobs of higher priority first. Occasionally they receive a
   * job of the lowest priority instead, so that such jobs do not starve.
   */
  readonly priority?: Priority
  readonly headers?: Partial<JobHeaders>
  /** Time to live, in ms. After this time the job goes to the dead letters instead of a worker. */
  readonly ttlMs?: number
  /** Replaces the queue's `queue.attempts` for this job; 1..1,000. */
  readonly attempts?: number
  /** Replaces the default retry backoff (1 s, doubling up to a minute) for this job. */
  readonly backoff?: JobBackoff
  /** Enqueues the job after this delay, ms. */
  readonly delayMs?: number
  /** Enqueues the job at this time. Cannot be combined with `delayMs`. */
  readonly at?: Date
  /** Enqueues the job repeatedly at this interval; 1,000 ms or more. */
  readonly everyMs?: number
  /**
   * Enqueues the job repeatedly on a cron schedule, such as `0 8 * * 1-5`. The fields are minute, hour, day of the
   * month, month, and day of the week.
   */
  readonly cron?: string
  /** The time zone of `cron`, as in `Europe/Berlin`; default UTC. */
  readonly timeZone?: string
  /**
   * With `skip`, a schedule skips a run while the queue's default group has not finished the previous one. Default:
   * `allow`.
   */
  readonly overlap?: 'allow' | 'skip'
  /**
   * An id of 1..255 characters, which handlers see as `job.putId`. A job is dropped if another job with the same id was
   * enqueued in the last five minutes, and has neither failed nor been removed; `putIfAbsent` reports that. A delayed
   * job or schedule instead replaces a pending one with the same id, and can be removed with `cancel`.
   */
  readonly id?: string
  /**
   * How long to wait while the queue is full, in ms; default two minutes. After that the call fails with QUEUE_FULL,
   * and the job is not enqueued. This option is allowed only for a single job without an id, delay or schedule. If it
   * is set, the job is not resent after a broker failure: the call fails, and the job may have been enqueued.
   */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

export interface PutIfAbsentOptions
  extends Omit<PutOptions, 'delayMs' | 'at' | 'everyMs' | 'cron' | 'timeZone' | 'overlap' | 'timeoutMs'> {
  readonly id: string
}

export interface ResolvedPutOptions {
  readonly key: string | null
  readonly priority: Priority | undefined
  /** The application's headers, plus the headers that encode `ttlMs`, `attempts`, `backoff` and `overlap`. */
  readonly headers: JobHeaders
  /** Null for a job that is written directly to the topic. */
  readonly timing: JobTiming | null
  /** How long to wait while the queue is full; null = as long as a producer does. */
  readonly queueFullTimeoutMs: number | null
  readonly signal: AbortSignal | undefined
}

/** The options of a job with a delay, a schedule or an id. The queue's coordinator enqueues such jobs. */
export interface JobTiming {
  readonly delayMs: number
  /** When to enqueue the job, in ms since 1970; 0 = after `delayMs`. */
  readonly atMs: number
  readonly everyMs: number
  readonly cron: string
  readonly timeZone: string
  /** The `id` option; empty if none was given. */
  readonly id: string
  /** Whether the job is dropped if a job with its id was enqueued recently. */
  readonly unlessPut: boolean
}

const PUT_OPTION_NAMES: OptionNames<PutOptions> = {
  key: true,
  priority: true,
  headers: true,
  ttlMs: true,
  attempts: true,
  backoff: true,
  delayMs: true,
  at: true,
  everyMs: true,
  cron: true,
  timeZone: true,
  overlap: true,
  id: true,
  timeoutMs: true,
  signal: true,
}
const BACKOFF_OPTION_NAMES: OptionNames<JobBackoff> = { delayMs: true, maxDelayMs: true }
const DURATION_MS: NumberRange = { default: 0, min: 0, max: 10 ** 14 }
const EVERY_MS: NumberRange = { default: 0, min: 1000, max: 10 ** 14 }
const AT_MS_MAX = 10 ** 14
const ATTEMPTS: NumberRange = { default: 0, min: 1, max: 1000 }
const BACKOFF_MS: NumberRange = { default: 0, min: 0, max: 86_400_000 }
const DEFAULT_MAX_DELAY_MS = 60_000
const TIMEOUT_MS: NumberRange = { default: 0, min: 0, max: Number.MAX_SAFE_INTEGER }

/** Errors: INVALID_CONFIG. */
export function resolvePutOptions(options: PutOptions, jobCount: number): ResolvedPutOptions {
  checkOptions('put', options, PUT_OPTION_NAMES)
  const { key = null, priority, timeoutMs } = options
  if (!isBytes(key)) throw invalidValue('key', key, 'a string')
  if (priority !== undefined && !PRIORITIES.includes(priority)) {
    throw invalidValue('priority', priority, "'high', 'normal' or 'low'")
  }
  const timing = timingOf(options)
  const fullTimeoutMs = timeoutMs === undefined ? null : checkedInteger('timeoutMs', timeoutMs, TIMEOUT_MS)
  if (timing !== null && fullTimeoutMs !== null) {
    throw invalidOption(
      'timeoutMs',
      timeoutMs,
      'given without an id or a time: the broker holds such a job until it fits',
    )
  }
  if (jobCount > 1 && timing?.id) throw invalidOption('id', timing.id, 'given for one job')
  if (jobCount > 1 && fullTimeoutMs !== null) throw invalidOption('timeoutMs', timeoutMs, 'given for one job')
  const signal = checkedSignal(options.signal)
  return { key, priority, headers: allHeaders(options), timing, queueFullTimeoutMs: fullTimeoutMs, signal }
}

/** Errors: INVALID_CONFIG. */
export function checkPutIfAbsent(options: PutOptions): void {
  checkOptions('putIfAbsent', options, PUT_OPTION_NAMES)
  if (options?.id === undefined) throw invalidValue('id', undefined, 'given')
  const time = (['delayMs', 'at', 'everyMs', 'cron'] as const).find((name) => options[name] !== undefined)
  if (time !== undefined) throw invalidValue(time, options[time], 'given to put, where it replaces the waiting job')
}

function allHeaders({ headers, ttlMs, attempts, backoff, overlap }: PutOptions): JobHeaders {
  const all = headers === undefined || headers === null ? {} : checkedHeaders('headers', headers)
  if (checkedChoice('overlap', overlap, ['allow', 'skip'], 'allow') === 'skip') all[JOB_HEADERS.overlap] = 'skip'
  if (ttlMs !== undefined) all[JOB_HEADERS.ttlMs] = String(checkedInteger('ttlMs', ttlMs, DURATION_MS))
  if (attempts !== undefined) all[JOB_HEADERS.attempts] = String(checkedInteger('attempts', attempts, ATTEMPTS))
  return backoff === undefined ? all : { ...all, ...backoffHeaders(backoff) }
}

function backoffHeaders(backoff: JobBackoff): JobHeaders {
  if (typeof backoff !== 'object' || backoff === null) throw invalidValue('backoff', backoff, '{ delayMs, maxDelayMs }')
  checkOptions('backoff', backoff, BACKOFF_OPTION_NAMES)
  if (backoff.delayMs === undefined)
    throw invalidValue('backoff.delayMs', undefined, `an integer of 0..${BACKOFF_MS.max}`)
  const delayMs = checkedInteger('backoff.delayMs', backoff.delayMs, BACKOFF_MS)
  const range = { default: Math.max(delayMs, DEFAULT_MAX_DELAY_MS), min: delayMs, max: BACKOFF_MS.max }
  const maxDelayMs = checkedInteger('backoff.maxDelayMs', backoff.maxDelayMs, range)
  return { [JOB_HEADERS.backoffMs]: String(delayMs), [JOB_HEADERS.backoffMaxMs]: String(maxDelayMs) }
}

function timingOf({ delayMs, at, everyMs, cron, timeZone, overlap, id }: PutOptions): JobTiming | null {
  if (overlap !== undefined && everyMs === undefined && cron === undefined) {
    throw invalidValue('overlap', overlap, 'given with everyMs or cron')
  }
  const hasTime = delayMs !== undefined || at !== undefined || everyMs !== undefined || cron !== undefined
  if (timeZone !== undefined && cron === undefined) throw invalidValue('timeZone', timeZone, 'given with cron')
  if (!hasTime && id === undefined) return null
  if (delayMs !== undefined && at !== undefined) throw invalidValue('at', at, 'given without delayMs')
  if (cron !== undefined && everyMs !== undefined) throw invalidValue('cron', cron, 'given without everyMs')
  return {
    delayMs: checkedInteger('delayMs', delayMs, DURATION_MS),
    atMs: at === undefined ? 0 : checkedDate(at),
    everyMs: checkedInteger('everyMs', everyMs, EVERY_MS),
    cron: cron === undefined ? '' : checkedName('cron', cron),
    timeZone: timeZone === undefined ? '' : checkedName('timeZone', timeZone),
    id: id === undefined ? '' : checkedId('id', id),
    unlessPut: !hasTime,
  }
}

function checkedDate(at: Date): number {
  const atMs = types.isDate(at) ? at.getTime() : Number.NaN
  if (atMs >= 1 && atMs <= AT_MS_MAX) return atMs
  throw invalidValue('at', at, 'a valid Date between the years 1970 and 5138')
}
