/**
 * Decides how new jobs affect stored jobs with the same ids: deduplication, replacement, and redeclared schedules.
 *
 * After a job is enqueued, an entry with `isPut` can remain. It only serves to deduplicate the job's id, and expires at
 * its `dueMs`. A job without a delay is stored under its {@link immediateId}, which separates it from a schedule (a
 * recurring job) with the same id.
 */
import { isDeepStrictEqual } from 'node:util'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { immediateId } from './delayed-job-ids.ts'
import type { DelayedJobChange } from './delayed-job-table.ts'
import { isSchedule, nextRunMs } from './job-times.ts'

export interface PutRules {
  /** Whether to drop the job if a job with the same id was enqueued recently. */
  readonly unlessPut: boolean
  /** Whether its due time was given as a delay instead of a date. */
  readonly isRelative: boolean
}

export class JobPlan {
  readonly #stored: ReadonlyMap<string, DueJob>
  readonly #nowMs: number
  readonly #expiryTimeMs: number
  /** The planned changes by stored id; null = removed. */
  readonly #changed = new Map<string, DueJob | null>()

  /** @param stored every stored job with the id of a new job, or with its {@link immediateId}. */
  constructor(stored: ReadonlyMap<string, DueJob>, nowMs: number, expiryTimeMs: number = nowMs) {
    this.#expiryTimeMs = expiryTimeMs
    this.#stored = stored
    this.#nowMs = nowMs
  }

  get change(): DelayedJobChange {
    return {
      removed: [...this.#changed.keys()].flatMap((jobId) => this.#stored.get(jobId) ?? []),
      added: [...this.#changed.values()].filter((job) => job !== null),
    }
  }

  /** Returns the job that will be stored under this id once the planned change is saved. */
  find(storedId: string): DueJob | null {
    const changed = this.#changed.get(storedId)
    return changed === undefined ? (this.#stored.get(storedId) ?? null) : changed
  }

  /** The jobs with this id that are due and not in the queue yet. */
  overdue(jobId: string): readonly DueJob[] {
    return this.#entriesWithId(jobId).filter(({ dueMs, value }) => !value.isPut && dueMs <= this.#nowMs)
  }

  /** Plans to store a job or a bookkeeping entry, replacing any entry with the same id. */
  set(job: DueJob): void {
    this.#changed.set(job.jobId, job)
  }

  /** @returns false if the job is dropped as a duplicate. */
  put(job: DueJob, { unlessPut, isRelative }: PutRules): boolean {
    if (unlessPut && this.#entriesWithId(job.jobId).some((other) => this.#isRecent(other))) return false
    const former = this.find(job.jobId)
    if (unlessPut && job.dueMs <= this.#nowMs && !isSchedule(job.value)) {
      this.set({ ...job, jobId: immediateId(job.jobId) })
    } else if (former !== null && isSchedule(former.value) && isSchedule(job.value)) {
      const dueMs = redeclaredRunMs(former, job, isRelative, this.#nowMs)
      if (dueMs !== former.dueMs || !isDeepStrictEqual(former.value, job.value)) this.set({ ...job, dueMs })
    } else {
      if (former?.value.isPut) this.#keepDeduplicationId(former)
      this.set(job)
    }
    return true
  }

  #entriesWithId(jobId: string): readonly DueJob[] {
    return [this.find(jobId), this.find(immediateId(jobId))].filter((job) => job !== null)
  }

  /** Whether the job was enqueued in the deduplication window, or is about to be. */
  #isRecent({ dueMs, value }: DueJob): boolean {
    return value.isPut ? dueMs > this.#expiryTimeMs : dueMs <= this.#nowMs && !isSchedule(value)
  }

  /** Keeps an enqueued job's id for deduplication after a delayed job with the same id has replaced its entry. */
  #keepDeduplicationId(enqueued: DueJob): void {
    const jobId = immediateId(enqueued.jobId)
    const other = this.find(jobId)
    if (other === null || (other.value.isPut && other.dueMs < enqueued.dueMs)) this.set({ ...enqueued, jobId })
  }
}

/**
 * The next run of a schedule that replaces `former`. Redeclaring a schedule neither causes an extra run nor skips one,
 * unless the new declaration names a future date.
 */
function redeclaredRunMs(former: DueJob, { dueMs, value }: DueJob, isRelative: boolean, nowMs: number): number {
  const isOverdue = former.dueMs <= nowMs
  if (!isRelative) return dueMs > nowMs || isOverdue ? dueMs : (nextRunMs(value, dueMs, nowMs) ?? former.dueMs)
  const { everyMs, cron, timeZone } = former.value
  const hasSameTimes = everyMs === value.everyMs && cron === value.cron && timeZone === value.timeZone
  // Keep the planned run, because a delay counts from the first declaration of the schedule.
  if (hasSameTimes || isOverdue) return former.dueMs
  if (dueMs > nowMs) return dueMs
  if (value.everyMs === 0) return nextRunMs(value, dueMs, nowMs) ?? former.dueMs
  if (everyMs === 0) return nowMs + value.everyMs
  const lastRunMs = Math.min(nowMs, former.dueMs - everyMs)
  return Math.max(nowMs, lastRunMs + value.everyMs)
}
