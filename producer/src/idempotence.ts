/**
 * Manages the producer identity, which is the producer id and epoch. The identity is requested once. It is renewed when
 * a failed batch leaves a gap in the sequence numbers.
 *
 * A renewal keeps the id and bumps the epoch, which fences in-flight batches of the old epoch. When the epochs are
 * exhausted, the broker assigns a new id. Each partition adopts the new identity once it has no outstanding batch of
 * the old one (batch-sequencer.ts).
 *
 * Invariant: at most one request is in flight. `current` never reverts to an identity that was replaced.
 */
import { backoffDelayMs, type Logger, RETRY_BACKOFF } from '@stratalog/client'
import { asStratalogError, type StratalogError } from '@stratalog/proto'

/** A producer id and epoch. Compared by reference: there is one object for each identity that the broker assigned. */
export interface ProducerIdentity {
  readonly producerId: number
  /** int16 >= 0. */
  readonly producerEpoch: number
  /** Whether its batches are part of a transaction. Default false. */
  readonly transactional?: boolean
}

/** Provides the identity with which batches are stamped. */
export interface IdentitySource {
  /** `null` while there is none. */
  readonly current: ProducerIdentity | null
  /**
   * Requests a new identity.
   * @param stale the identity that a partition can no longer use; `null` for the first request.
   */
  renew(stale: ProducerIdentity | null): void
}

export interface IdempotenceOptions {
  /** Requests the next epoch of `previous`, or a new id. Rejects with StratalogError. */
  readonly initProducerId: (previous: ProducerIdentity | null) => Promise<ProducerIdentity>
  /** Schedules `callback` to run after `ms`. */
  readonly after: (ms: number, callback: () => void) => void
  readonly random: () => number
  /** Called when a new identity has been assigned. */
  readonly onIdentity: () => void
  /** Called when the request for an identity fails with a non-retriable error. */
  readonly onRejected: (error: StratalogError) => void
  readonly logger: Logger
}

export class Idempotence implements IdentitySource {
  readonly #options: IdempotenceOptions
  #current: ProducerIdentity | null = null
  #previous: ProducerIdentity | null = null
  #isRequesting = false
  #failureCount = 0
  #closed = false

  constructor(options: IdempotenceOptions) {
    this.#options = options
  }

  /** The identity for new batches; `null` while one is requested. */
  get current(): ProducerIdentity | null {
    return this.#current
  }

  request(): void {
    if (this.#current !== null || this.#isRequesting || this.#closed) return
    this.#isRequesting = true
    void this.#fetchIdentity()
  }

  /** Replaces `stale`, which some partition can no longer use, unless it was already replaced. */
  renew(stale: ProducerIdentity | null): void {
    if (this.#current !== null && this.#current === stale) {
      this.#previous = stale
      this.#current = null
    }
    this.request()
  }

  close(): void {
    this.#closed = true
  }

  async #fetchIdentity(): Promise<void> {
    try {
      this.#current = await this.#options.initProducerId(this.#previous)
    } catch (thrown) {
      this.#isRequesting = false
      this.#onRequestFailed(asStratalogError(thrown))
      return
    }
    this.#isRequesting = false
    this.#previous = null
    this.#failureCount = 0
    if (!this.#closed) this.#options.onIdentity()
  }

  #onRequestFailed(error: StratalogError): void {
    if (this.#closed) return
    if (error.code === 'UNKNOWN_PRODUCER_ID' || error.code === 'INVALID_PRODUCER_EPOCH') {
      this.#previous = null
    } else if (!error.retriable) {
      this.#options.onRejected(error)
      return
    }
    this.#failureCount++
    this.#options.logger.debug({ err: error }, 'no producer id yet')
    this.#options.after(backoffDelayMs(this.#failureCount, RETRY_BACKOFF, this.#options.random), () => this.request())
  }
}
