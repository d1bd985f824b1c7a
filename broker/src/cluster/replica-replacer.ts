/**
 * Requests replacements for this broker's lost replicas: corrupt, missing or rolled back ones.
 *
 * The active controller assigns the replica its next generation. This broker then opens it empty, and the partition's
 * leader fills it. The request is retried until the controller responds. A partition's only replica is not replaced and
 * keeps its error.
 */
import { isStratalogError } from '@stratalog/proto'
import type { LostReplica } from '../partition/partition-types.ts'
import type { BrokerContext } from './broker-context.ts'

const RETRY_INTERVAL_MS = 2000

export class ReplicaReplacer {
  readonly #context: Pick<BrokerContext, 'clock' | 'logger'>
  readonly #renew: (lost: LostReplica) => Promise<void>
  readonly #retryCancellers = new Set<() => void>()
  #closed = false

  /** @param renew asks the active controller for the next generation. */
  constructor(context: Pick<BrokerContext, 'clock' | 'logger'>, renew: (lost: LostReplica) => Promise<void>) {
    this.#context = context
    this.#renew = renew
  }

  report(lost: LostReplica): void {
    const { topic, partition, generation, error: err } = lost
    const fields = { topic, partition, generation, err }
    this.#context.logger.error(fields, 'this replica is lost and will be rebuilt from the other replicas')
    this.#requestRenewal(lost)
  }

  close(): void {
    this.#closed = true
    for (const cancel of this.#retryCancellers) cancel()
  }

  #requestRenewal(lost: LostReplica): void {
    if (this.#closed) return
    const { clock, logger } = this.#context
    this.#renew(lost).catch((err: unknown) => {
      if (isStratalogError(err) && !err.retriable) {
        logger.error({ topic: lost.topic, partition: lost.partition, err }, 'the lost replica cannot be rebuilt')
        return
      }
      const cancel = clock.schedule(RETRY_INTERVAL_MS, () => {
        this.#retryCancellers.delete(cancel)
        this.#requestRenewal(lost)
      })
      this.#retryCancellers.add(cancel)
    })
  }
}
