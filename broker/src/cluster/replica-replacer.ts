/**
 * Requests replacements for this broker's lost replicas: corrupt, missing or rolled back ones.
 *
 * The active controller increments the replica's generation, the number that distinguishes a replacement from the lost
 * replica. This broker then opens an empty replica, which catches up from the partition's leader. The request is
 * retried until the controller responds. If the partition has no other replica, the lost one is not replaced and
 * remains in its error state.
 */
import { isStratalogError } from '@stratalog/proto'
import type { LostReplica } from '../partition/partition-types.ts'
import type { BrokerContext } from './broker-context.ts'

const RETRY_INTERVAL_MS = 2000

export class ReplicaReplacer {
  readonly #context: Pick<BrokerContext, 'clock' | 'logger'>
  readonly #requestReplacement: (lost: LostReplica) => Promise<void>
  readonly #retryCancellers = new Set<() => void>()
  #closed = false

  /** @param requestReplacement asks the active controller to increment the replica's generation. */
  constructor(
    context: Pick<BrokerContext, 'clock' | 'logger'>,
    requestReplacement: (lost: LostReplica) => Promise<void>,
  ) {
    this.#context = context
    this.#requestReplacement = requestReplacement
  }

  report(lost: LostReplica): void {
    const { topic, partition, generation, error: err } = lost
    const fields = { topic, partition, generation, err }
    this.#context.logger.error(fields, 'this replica is lost and will be rebuilt from the other replicas')
    this.#replaceWithRetries(lost)
  }

  close(): void {
    this.#closed = true
    for (const cancel of this.#retryCancellers) cancel()
  }

  #replaceWithRetries(lost: LostReplica): void {
    if (this.#closed) return
    const { clock, logger } = this.#context
    this.#requestReplacement(lost).catch((err: unknown) => {
      if (isStratalogError(err) && !err.retriable) {
        logger.error({ topic: lost.topic, partition: lost.partition, err }, 'the lost replica cannot be rebuilt')
        return
      }
      const cancel = clock.schedule(RETRY_INTERVAL_MS, () => {
        this.#retryCancellers.delete(cancel)
        this.#replaceWithRetries(lost)
      })
      this.#retryCancellers.add(cancel)
    })
  }
}
