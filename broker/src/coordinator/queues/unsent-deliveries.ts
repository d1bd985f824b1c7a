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
  readonly #open: OpenJobs
  readonly #afterSave: AfterSave
  readonly #batches = new Set<Batch>()
  #saved: Batch[] = []

  constructor(open: OpenJobs, afterSave: AfterSave) {
    this.#open = open
    this.#afterSave = afterSave
  }

  add(claim: Claim, deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries) {
      const known = this.#open.get(delivery)!
      known.isUnsent = true
      this.#open.ledgerOf(known).storeDelivery(known.job, known.isPrefetched ? 'prefetched' : 'requested')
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
    return batches.flatMap(({ deliveries }) => deliveries.flatMap((delivery) => this.#unsent(delivery) ?? []))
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
        const known = this.#unsent(delivery)
        if (known === null) return []
        known.isUnsent = false
        this.#open.ledgerOf(known).extend(known.job, nowMs + known.lockMs)
        return [{ ...delivery, lockedUntilMs: known.job.deadlineMs }]
      })
      if (!claim.isOnce) refund(claim, batch.deliveries.length - deliveries.length)
      if (deliveries.length > 0 || claim.isOnce) claim.deliver(deliveries)
    }
  }

  #unsent(delivery: Delivery): TrackedJob | null {
    const known = this.#open.get(delivery)
    return known?.isUnsent === true && known.job.attempts === delivery.attempt ? known : null
  }
}
