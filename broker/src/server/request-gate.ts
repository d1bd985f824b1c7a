/**
 * Stops reading a large message while memory for requests is short, so that many streams together hold no more than a
 * few. The rest of the message waits in the client, behind the flow control of TCP or HTTP/2.
 */
import type { ByteBudget } from '../runtime/byte-budget.ts'
import { type ArrivingRequest, COUNTED_BYTES_MIN, type RequestMemory } from './request-memory.ts'

export interface GatedSource {
  /** The budget that complete messages are charged to. */
  readonly budget: ByteBudget
  /** Called when {@link RequestGate.isClosed} has changed. */
  onChange(): void
  /** Ends a source that sends too slowly. */
  abort(reason: string): void
}

export class RequestGate implements ArrivingRequest {
  /** Whether the source must not be read. */
  isClosed = false
  isPausedByBroker = false
  readonly #memory: RequestMemory
  readonly #source: GatedSource
  #heldBytes = 0

  constructor(memory: RequestMemory, source: GatedSource) {
    this.#memory = memory
    this.#source = source
  }

  /** @param bytes the received part of the current message; 0 when it is complete, or the source has ended. */
  onProgress(bytes: number): void {
    const heldBytes = bytes < COUNTED_BYTES_MIN ? 0 : bytes
    if (heldBytes === this.#heldBytes) return
    this.#heldBytes = heldBytes
    this.#memory.setUsage(this, heldBytes)
    this.resume()
  }

  resume(): void {
    const isClosed = this.#heldBytes > 0 && (this.#awaitsBudget() || this.#memory.mustWait(this))
    if (isClosed === this.isClosed) return
    this.isClosed = isClosed
    this.#source.onChange()
  }

  close(reason: string): void {
    this.#source.abort(reason)
  }

  #awaitsBudget(): boolean {
    const { budget } = this.#source
    if (this.isPausedByBroker || !budget.isExhausted) return this.isPausedByBroker
    this.isPausedByBroker = true
    budget.onHalfFree(() => {
      this.isPausedByBroker = false
      this.resume()
    })
    return true
  }
}
