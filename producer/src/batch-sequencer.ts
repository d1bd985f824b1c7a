/**
 * Stamps one partition's batches for an idempotent producer: assigns them the producer identity (id and epoch) and
 * sequence numbers.
 *
 * Invariant: the sequence numbers of an identity have no gaps. After a stamped batch fails permanently, no batch is
 * stamped until a new identity is adopted.
 * Invariant: a new identity is adopted only when no outstanding batch may have been written under the old identity.
 */

import { invariant, type StratalogError } from '@stratalog/proto'
import { addSequence } from '@stratalog/proto/records'
import { isSequenceReused } from './error-action.ts'
import type { ProducerIdentity } from './idempotence.ts'
import type { ProducerBatch } from './producer-batch.ts'

export class BatchSequencer {
  #identity: ProducerIdentity | null = null
  /** First sequence number under the next identity. */
  #firstSequence: number
  #nextSequence = 0
  /** Whether a sequence number of `#identity` is missing from the log. The broker would then reject all later ones. */
  #hasGap = false
  /** Whether a batch under the current identity was acknowledged recently and nothing has failed since. */
  isEstablished = false

  /** @param firstSequence first sequence number of the first identity; later identities start at 0. */
  constructor(firstSequence = 0) {
    this.#firstSequence = firstSequence
  }

  /** The identity that must be renewed before anything more can be sent; `null` if the current one is usable. */
  get identityToRenew(): ProducerIdentity | null {
    return this.#hasGap ? this.#identity : null
  }

  /**
   * Assigns identity and sequence to the batch, unless it has them. Returns false if it must wait for an identity.
   *
   * @param currentIdentity the producer's identity; `null` while one is requested.
   * @param unsent the partition's other batches that are not in flight.
   */
  stamp(
    batch: ProducerBatch,
    currentIdentity: ProducerIdentity | null,
    inFlightCount: number,
    unsent: readonly ProducerBatch[],
  ): boolean {
    if (batch.identity !== null) {
      invariant(batch.identity === this.#identity, 'a retried batch must have the producer id and epoch of its queue')
      return true
    }
    if (currentIdentity === null) return false
    if (this.#identity !== currentIdentity) {
      if (inFlightCount > 0 || unsent.some(({ identity }) => identity !== null)) return false
      this.#identity = currentIdentity
      this.#nextSequence = this.#firstSequence
      this.#firstSequence = 0
      this.#hasGap = false
      this.isEstablished = false
    }
    if (this.#hasGap) return false
    batch.identity = currentIdentity
    batch.baseSequence = this.#nextSequence
    this.#nextSequence = addSequence(this.#nextSequence, batch.recordCount)
    return true
  }

  onAcknowledged(batch: ProducerBatch): void {
    if (batch.identity === this.#identity) this.isEstablished = true
  }

  /** Records a gap in the sequence. Call it if the batch will not be retried, or if its topic was re-created. */
  breakSequence(batch: ProducerBatch): void {
    if (batch.identity !== null && batch.identity === this.#identity) this.#hasGap = true
  }

  /**
   * Handles a rejected sequence number. A rejection is expected while an earlier batch is not written yet. Otherwise
   * the broker has lost earlier batches or does not know the producer.
   *
   * @param hasEarlierBatch whether an earlier batch is still in flight or awaits a retry.
   * @returns whether the batch may be retried.
   */
  onSequenceRejected(batch: ProducerBatch, error: StratalogError, hasEarlierBatch: boolean): boolean {
    if (hasEarlierBatch && !this.#hasGap) return true
    const isExpected = this.#hasGap || error.code === 'UNKNOWN_PRODUCER_ID' || isSequenceReused(error)
    this.#hasGap = true
    return isExpected && !batch.mayBeWritten
  }

  /** Removes the stamp of the first batch that is certainly unwritten, and of all batches after it. */
  unstampRejected(batches: readonly ProducerBatch[]): void {
    const stamped = batches.filter(({ identity }) => identity !== null).sort((a, b) => a.ordinal - b.ordinal)
    const firstRejected = stamped.findIndex(({ mayBeWritten }) => !mayBeWritten)
    if (firstRejected >= 0) for (const batch of stamped.slice(firstRejected)) batch.unstamp()
  }
}
