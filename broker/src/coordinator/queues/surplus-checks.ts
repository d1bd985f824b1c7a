/**
 * Drops surplus jobs that have expired or no longer match the group's bindings, without waiting for their turn. A page
 * is read again when its first job expires, or when the rules change.
 */
import { pageOf } from '../consumer-groups/group-records.ts'
import type { Backlog } from './backlog.ts'
import type { JobPolicy } from './job-policy.ts'
import type { NewJob } from './new-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { Surplus } from './surplus.ts'

export interface SurplusChecksOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly backlog: Backlog
  readonly surplus: Surplus
  /** See BacklogOptions. */
  readonly mayExpireInBackground: () => boolean
}

/** The minimum interval between reads of one page. */
const CHECK_PAUSE_MS = 1000

export class SurplusChecks {
  readonly #options: SurplusChecksOptions
  /** The partitions with a read in flight. */
  readonly #reading = new Set<number>()

  constructor(options: SurplusChecksOptions) {
    this.#options = options
  }

  get nextDeadlineMs(): number {
    let atMs = Number.POSITIVE_INFINITY
    for (const [partition, { surplus }] of this.#options.open.ledgers.entries())
      if (surplus.count > 0 && this.#mayCheck(partition)) atMs = Math.min(atMs, surplus.nextCheckMs)
    return atMs
  }

  checkAll(): void {
    for (const { surplus } of this.#options.open.ledgers)
      for (const page of surplus.pageNumbers()) surplus.checkBy(page, 0)
  }

  run(nowMs: number): void {
    const { open, surplus } = this.#options
    for (const [partition, ledger] of open.ledgers.entries()) {
      if (ledger.surplus.nextCheckMs > nowMs || !this.#mayCheck(partition)) continue
      this.#reading.add(partition)
      const onEnd = (): void => void this.#reading.delete(partition)
      surplus.read(partition, ledger.surplus.takeCheck(nowMs), (job) => this.#check(job, nowMs), onEnd)
    }
  }

  #mayCheck(partition: number): boolean {
    const { backlog, surplus } = this.#options
    return !this.#reading.has(partition) && !surplus.isRescanning(partition) && backlog.mayDeadLetterMore()
  }

  #check(job: NewJob, nowMs: number): void {
    const { open, policy, backlog, surplus, mayExpireInBackground } = this.#options
    const ledger = open.ledgerOf(job)
    const expiryMs = policy.expiryMs(job.content.timestampMs, job.options)
    if (!policy.accepts(job.content, job.options)) ledger.finishSurplus(job.offset)
    else if (expiryMs > nowMs) ledger.surplus.checkBy(pageOf(job.offset), Math.max(expiryMs, nowMs + CHECK_PAUSE_MS))
    else if (mayExpireInBackground()) backlog.expire(surplus.open(job), undefined)
  }
}
