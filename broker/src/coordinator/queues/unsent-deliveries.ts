/**
 * Holds job deliveries back until they are saved in the group's log. That way each delivery counts as an attempt even
 * if the broker and the worker crash together. A *claim* is a worker's pending request for jobs.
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
  #savedBatches: Batch[] = []

  constructor(openJobs: OpenJobs, afterSave: AfterSave) {
    this.#openJobs = openJobs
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
    this.#afterSave.add(() => this.#savedBatches.push(batch))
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
   * @param refund gives credit back to a claim, for jobs that are not sent because they were finished in the meantime.
   */
  send(nowMs: number, refund: (claim: Claim, count: number) => void): void {
    for (const batch of this.#savedBatches.splice(0)) {
      if (!this.#batches.delete(batch)) continue
      const { claim } = batch
      const deliveries = batch.deliveries.flatMap((delivery) => {
        const tracked = this.#findUnsentJob(delivery)
        if (tracked === null) return []
        tracked.isUnsent = false
        this.#openJobs.ledgerOf(tracked).extend(tracked.job, nowMs + tracked.lockMs)
        return [{ ...delivery, lockedUntilMs: tracked.job.deadlineMs }]
      })
      if (!claim.isOneShot) refund(claim, batch.deliveries.length - deliveries.length)
      if (deliveries.length > 0 || claim.isOneShot) claim.deliver(deliveries)
    }
  }

  #findUnsentJob(delivery: Delivery): TrackedJob | null {
    const tracked = this.#openJobs.get(delivery)
    return tracked?.isUnsent === true && tracked.job.attempts === delivery.attempt ? tracked : null
  }
}
