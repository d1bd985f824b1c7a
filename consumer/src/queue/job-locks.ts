/** The jobs that a worker holds, and the timer that renews their locks. */
import { StratalogError } from '@stratalog/proto'
import type { JobDelivery } from './job-messages.ts'

export interface HeldJob {
  readonly delivery: JobDelivery
  /** Called when the worker has lost the job's lock. */
  lose(error: StratalogError): void
  /** Called when the job has been held for ten lock periods since `renewalCount` was last reset. */
  onLongHold?: (heldMs: number) => void
  renewalCount?: number
}

/** Renewals per lock period. A lock survives two consecutive lost renewals. */
const RENEWALS_PER_LOCK = 4
const LONG_HOLD_RENEWALS = 10 * RENEWALS_PER_LOCK

export class JobLocks {
  readonly #held = new Set<HeldJob>()
  readonly #intervalMs: number
  readonly #renew: () => void
  #timer: NodeJS.Timeout | null = null

  /** @param renew renews all locks of the worker. */
  constructor(lockMs: number, renew: () => void) {
    this.#intervalMs = lockMs / RENEWALS_PER_LOCK
    this.#renew = renew
  }

  hold(job: HeldJob): void {
    this.#held.add(job)
    this.#timer ??= setInterval(() => this.#tick(), this.#intervalMs).unref()
  }

  release(job: HeldJob): void {
    this.#held.delete(job)
  }

  /** Marks jobs as lost after the broker has reclaimed them. */
  expire(deliveries: readonly JobDelivery[]): void {
    const expiredKeys = new Set(deliveries.map(deliveryKey))
    const lost = [...this.#held].filter(({ delivery }) => expiredKeys.has(deliveryKey(delivery)))
    this.#lose(lost, 'the lock expired, or the job was removed, before the job was acknowledged')
  }

  loseAll(reason: string): void {
    this.#lose([...this.#held], reason)
    this.#stopTimer()
  }

  #lose(jobs: readonly HeldJob[], reason: string): void {
    for (const job of jobs) {
      this.#held.delete(job)
      job.lose(new StratalogError('LOCK_LOST', reason))
    }
  }

  #tick(): void {
    if (this.#held.size > 0) this.#renew()
    else this.#stopTimer()
    for (const job of this.#held) {
      if (job.onLongHold === undefined) continue
      job.renewalCount = (job.renewalCount ?? 0) + 1
      if (job.renewalCount === LONG_HOLD_RENEWALS) job.onLongHold(LONG_HOLD_RENEWALS * this.#intervalMs)
    }
  }

  #stopTimer(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }
}

function deliveryKey({ partition, offset, attempt, epoch }: JobDelivery): string {
  return `${partition}/${offset}/${attempt}/${epoch}`
}
