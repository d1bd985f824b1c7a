/**
 * Holds deliveries back until they are saved, so that their attempts count even if the broker crashes with the worker.
 */
import type { AfterSave } from './after-save.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { Delivery } from './queue-types.ts'
import type { Claim, TrackedJob } from './waiting-workers.ts'

interface Batch {
  readonly claim: Claim
  readonly deliveries: readonly Delivery[]
}

export class UnsentDeliveries {
  readonly #openJobs: OpenJobs
  readonly #afterSave: AfterSave
  readonly #batches = new Set<Batch>()
  #saved: Batch[] = []

  constructor(open: OpenJobs, afterSave: AfterSave) {
    this.#openJobs = open
    this.#afterSave = afterSave
  }

  add(claim: Claim, deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries) {
      const tracked = this.#openJobs.get(delivery)!
      tracked.isUnsent = true
      this.#openJobs.ledgerOf(tracked).storeDelivery(tracked.job, tracked.isPrefetched ? 'prefetched' : 'requested')
    }
    const batch = { claim, deliveries }
    this.#batches.add(batch)
    this.#afterSave.add(() => this.#saved.push(batch))
  }

  has(claim: Claim): boolean {
    for (const batch of this.#batches) if (batch.claim === claim) return true
    return false
  }

  /**
   * Cancels the deliveries of some claims.
   * @returns their jobs.
   */
  cancel(isCancelled: (claim: Claim) => boolean): readonly TrackedJob[] {
    const batches = [...this.#batches].filter(({ claim }) => isCancelled(claim))
    for (const batch of batches) this.#batches.delete(batch)
    return batches.flatMap(({ deliveries }) => deliveries.flatMap((delivery) => this.#findUnsentJob(delivery) ?? []))
  }

  /**
   * Sends the deliveries that are saved, and starts their lock timeouts.
   * @param refund returns a claim's credit for jobs that were finished in the meantime.
   */
  send(nowMs: number, refund: (claim: Claim, count: number) => void): void {
    for (const batch of this.#saved.splice(0)) {
      if (!this.#batches.delete(batch)) continue
      const { claim } = batch
      const deliveries = batch.deliveries.flatMap((delivery) => {
        const tracked = this.#findUnsentJob(delivery)
        if (tracked === null) return []
        tracked.isUnsent = false
        this.#openJobs.ledgerOf(tracked).extend(tracked.job, nowMs + tracked.lockMs)
        return [{ ...delivery, lockedUntilMs: tracked.job.deadlineMs }]
      })
      if (!claim.isOnce) refund(claim, batch.deliveries.length - deliveries.length)
      if (deliveries.length > 0 || claim.isOnce) claim.deliver(deliveries)
    }
  }

  #findUnsentJob(delivery: Delivery): TrackedJob | null {
    const tracked = this.#openJobs.get(delivery)
    return tracked?.isUnsent === true && tracked.job.attempts === delivery.attempt ? tracked : null
  }
}
