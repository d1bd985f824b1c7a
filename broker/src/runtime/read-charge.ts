/** Reserves the memory for one read of a log before the read allocates its buffer, so that fetch memory is bounded. */
import type { Reservation } from './fetch-memory.ts'

export interface ReadAdmission {
  /**
   * Called with the size of each buffer that the read needs. A later buffer replaces the earlier one.
   *
   * @returns whether the buffer may be allocated.
   */
  admit(bytes: number): boolean
  /** Whether the read ended without batches because a buffer was not admitted. */
  readonly isRefused: boolean
}

export class ReadCharge implements ReadAdmission {
  isRefused = false
  readonly #reservation: Reservation
  readonly #isRequired: boolean
  readonly #costOf: (bytes: number) => number
  #chargedBytes = 0

  /**
   * @param isRequired whether the response would have no records without this read; see {@link Reservation.tryAdd}.
   * @param costOf returns the memory needed for a buffer of the given size, including the copies that will be made of
   *   it.
   */
  constructor(reservation: Reservation, isRequired: boolean, costOf: (bytes: number) => number) {
    this.#reservation = reservation
    this.#isRequired = isRequired
    this.#costOf = costOf
  }

  admit(bytes: number): boolean {
    const extraBytes = this.#costOf(bytes) - this.#chargedBytes
    if (extraBytes <= 0) return true
    this.isRefused = !this.#reservation.tryAdd(extraBytes, this.#isRequired)
    if (!this.isRefused) this.#chargedBytes += extraBytes
    return !this.isRefused
  }

  /** Lowers the charge to at most `bytes`; 0 when the buffer is discarded. */
  reduceTo(bytes: number): void {
    if (bytes >= this.#chargedBytes) return
    this.#reservation.remove(this.#chargedBytes - bytes)
    this.#chargedBytes = bytes
  }
}

/**
 * Returns the cost function for batches that are written to a socket unchanged. TLS doubles the cost, because it holds
 * an encrypted copy until the batches are sent.
 */
export function socketCost(isEncrypted: boolean): (bytes: number) => number {
  return (bytes) => (isEncrypted ? 2 * bytes : bytes)
}
