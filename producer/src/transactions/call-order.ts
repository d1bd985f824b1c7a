/**
 * Ensures that the producer accepts the records of a transaction in the order in which the application sent them. A
 * record that must wait, for example for topic metadata, blocks later ones.
 */
import { asStratalogError } from '@stratalog/proto'

/** The shared result for records that are accepted immediately. Callers compare it by reference. */
export const ACCEPTED: Promise<void> = Promise.resolve()

export class CallOrder {
  #failure: Error | null = null
  #waitingCount = 0
  /** Resolves when the last waiting record is accepted or rejected. */
  #lastAccepted: Promise<void> = ACCEPTED

  /** The error of the first failed call; `null` if none has failed. */
  get failure(): Error | null {
    return this.#failure
  }

  get isWaiting(): boolean {
    return this.#waitingCount > 0
  }

  /** Records a failed call and returns its error. */
  recordFailure(thrown: unknown): Error {
    const error = errorOf(thrown)
    this.#failure ??= error
    return error
  }

  /** Runs `accept`, which accepts a record, once all earlier records are accepted or rejected. */
  acceptLater(accept: () => Promise<void>): Promise<void> {
    this.#waitingCount++
    const accepted = this.#lastAccepted.then(accept)
    this.#lastAccepted = accepted.then(
      () => {
        this.#waitingCount--
      },
      (error: unknown) => {
        this.#waitingCount--
        this.recordFailure(error)
      },
    )
    return accepted
  }

  /** Resolves when no record waits. Never rejects. */
  async whenNoneWaiting(): Promise<void> {
    while (this.#waitingCount > 0) await this.#lastAccepted
  }
}

export function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : asStratalogError(thrown)
}
