/** Read-only views of jobs, as returned by `peek`, `getJob` and the listings. */
import { bufferOf, jobIdOf, stratalog } from '@stratalog/proto'
import type { Job } from './job.ts'
import { attemptOf, headersOf, idOf, type JobMessage, putIdOf } from './job-messages.ts'
import type { JobValues, StoredJob } from './job-values.ts'
import { PRIORITIES, type Priority } from './put-options.ts'

/**
 * A job that is viewed without being taken. Reading `value` throws SERIALIZATION_FAILED if it cannot be deserialized.
 * `attempt` is the number of attempts so far.
 */
export interface PeekedJob<T>
  extends Pick<Job<T>, 'id' | 'putId' | 'value' | 'key' | 'headers' | 'attempt' | 'putAt'> {}

/**
 * The state of an unfinished job.
 * - `ready`: it waits for a worker, or for an earlier job with the same key.
 * - `taken`: a worker holds it.
 * - `delayed`: it waits for its retry backoff to end.
 */
export type JobState = 'ready' | 'taken' | 'delayed'

/** A job that is in the queue and not finished. */
export interface JobInfo<T> extends PeekedJob<T> {
  readonly state: JobState
  /** When a job in the state `delayed` is redelivered, ms since 1970; null in other states. */
  readonly retryAt: number | null
  /** The value that its current worker last passed to `job.progress`; null if there is none. */
  readonly progress: unknown
  /** The error of its last failed attempt, if that is known. */
  readonly lastError: string | null
}

/** A schedule (a recurring job), or a job that was put with a delay and is not due yet. */
export interface ScheduledJob<T> extends Pick<Job<T>, 'value' | 'key' | 'headers'> {
  readonly state: 'scheduled'
  /** The id that `put` returned. */
  readonly id: string
  readonly priority: Priority
  /** The time of its next run, ms since 1970. */
  readonly runAt: number
  readonly everyMs: number | null
  readonly cron: string | null
  readonly timeZone: string | null
  /** The user with whose permissions a schedule enqueues its jobs. */
  readonly owner: string | null
}

const { JobState: JobStateMessage } = stratalog.v1

export const JOB_STATES: Readonly<Record<JobState, stratalog.v1.JobState>> = {
  ready: JobStateMessage.JOB_STATE_READY,
  taken: JobStateMessage.JOB_STATE_TAKEN,
  delayed: JobStateMessage.JOB_STATE_DELAYED,
}

export class JobDecoder<T> {
  readonly #values: JobValues<T>

  constructor(values: JobValues<T>) {
    this.#values = values
  }

  toPeekedJob(message: JobMessage): PeekedJob<T> {
    const headers = headersOf(message.headers)
    const fields = {
      id: jobIdOf(this.#values.queue, idOf(message.delivery!), headers),
      putId: putIdOf(headers),
      key: bufferOf(message.key)?.toString() ?? null,
      headers,
      attempt: attemptOf(message),
      putAt: message.putAtMs,
    }
    return this.#withValue(fields, message)
  }

  toJobInfo({ job, state, retryAtMs, progress, lastError }: stratalog.v1.JobStatus): JobInfo<T> {
    const stateName = state === JOB_STATES.taken ? 'taken' : state === JOB_STATES.delayed ? 'delayed' : 'ready'
    return Object.assign(this.toPeekedJob(job!), {
      state: stateName,
      retryAt: stateName === 'delayed' ? retryAtMs : null,
      progress: progress ? parseProgress(progress) : null,
      lastError: lastError || null,
    } as const)
  }

  toScheduledJob(status: stratalog.v1.DelayedJobStatus): ScheduledJob<T> {
    const job = status.job!
    const fields = {
      state: 'scheduled',
      id: job.id,
      key: bufferOf(job.key)?.toString() ?? null,
      headers: headersOf(job.headers),
      priority: PRIORITIES[job.priority] ?? 'normal',
      runAt: job.atMs,
      everyMs: job.everyMs || null,
      cron: job.cron || null,
      timeZone: job.timeZone || null,
      owner: status.owner || null,
    } as const
    return this.#withValue(fields, job)
  }

  /**
   * Adds the deserialized value. If deserialization fails, the error is thrown only when `value` is read, so that the
   * job can still be listed and removed.
   */
  #withValue<Fields extends { readonly id: string }>(fields: Fields, job: StoredJob): Fields & { readonly value: T } {
    try {
      return { ...fields, value: this.#values.read(job, fields.id) }
    } catch (error) {
      const get = (): never => {
        throw error
      }
      return Object.defineProperty(fields, 'value', { get }) as Fields & { readonly value: T }
    }
  }
}

/** Parses a progress report. Returns the text itself if it is not JSON, as from a worker in another language. */
function parseProgress(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
