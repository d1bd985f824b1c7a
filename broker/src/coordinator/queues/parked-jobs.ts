/**
 * The open jobs of one partition that wait for a distant retry, in their stored form. Such a job takes a tenth of the
 * memory of a tracked one, because the group's stored state shares the object.
 */
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'
import { pageOf, type UnfinishedJob } from '../consumer-groups/group-records.ts'

export interface ParkedJob extends UnfinishedJob {
  /** See Job.uncountedAttempts. It is not stored, but keeps the ids of this coordinator's deliveries distinct. */
  readonly uncountedAttempts?: number
  /** Set if the job expires before its retry, and is then due. It is not stored. */
  readonly expiryMs?: number
}

interface Page {
  readonly number: number
  jobs: ParkedJob[]
  /** When the first of its jobs is due. */
  deadlineMs: number
}

export class ParkedJobs {
  count = 0
  readonly #pages = new Map<number, Page>()
  readonly #deadlines = new DeadlineQueue<Page>()

  /** A lower bound on the earliest retry; Infinity if there is none. */
  get nextDeadlineMs(): number {
    return this.#deadlines.nextMs ?? Number.POSITIVE_INFINITY
  }

  /** The lowest offset; Infinity if there is none. */
  get firstOffset(): number {
    let first = Number.POSITIVE_INFINITY
    for (const number of this.#pages.keys()) first = Math.min(first, number)
    return this.onPage(first).reduce((least, { offset }) => Math.min(least, offset), Number.POSITIVE_INFINITY)
  }

  pageNumbers(): Iterable<number> {
    return this.#pages.keys()
  }

  onPage(number: number): readonly ParkedJob[] {
    return this.#pages.get(number)?.jobs ?? []
  }

  find(offset: number): ParkedJob | undefined {
    return this.onPage(pageOf(offset)).find((job) => job.offset === offset)
  }

  dueCount(nowMs: number): number {
    let count = 0
    for (const { jobs, deadlineMs } of this.#pages.values())
      if (deadlineMs <= nowMs) for (const { notBeforeMs } of jobs) if (notBeforeMs <= nowMs) count++
    return count
  }

  add(job: ParkedJob): void {
    const number = pageOf(job.offset)
    const page = this.#pages.get(number) ?? { number, jobs: [], deadlineMs: dueMs(job) }
    this.#pages.set(number, page)
    page.jobs.push(job)
    page.deadlineMs = Math.min(page.deadlineMs, dueMs(job))
    this.#deadlines.schedule(page)
    this.count++
  }

  /** Removes the matching jobs of a page, and returns them. */
  take(number: number, matches: (job: ParkedJob) => boolean): ParkedJob[] {
    const page = this.#pages.get(number)
    if (page === undefined) return []
    const taken: ParkedJob[] = []
    for (const job of page.jobs.splice(0)) (matches(job) ? taken : page.jobs).push(job)
    this.count -= taken.length
    page.deadlineMs = Math.min(...page.jobs.map(dueMs))
    this.#deadlines.remove(page)
    if (page.jobs.length === 0) this.#pages.delete(number)
    else this.#deadlines.schedule(page)
    return taken
  }

  /** Removes the jobs that are due by `untilMs` from the page with the earliest retry, and returns them. */
  takeDue(untilMs: number): ParkedJob[] {
    const page = this.nextDeadlineMs <= untilMs ? this.#deadlines.next : undefined
    return page === undefined ? [] : this.take(page.number, (job) => dueMs(job) <= untilMs)
  }
}

function dueMs({ notBeforeMs, expiryMs = notBeforeMs }: ParkedJob): number {
  return expiryMs
}
