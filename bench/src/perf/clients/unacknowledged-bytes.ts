/** Counts the bytes that a writer has accepted and that are not acknowledged yet, and keeps the first failure. */

/** The default `bufferMemoryBytes` of Stratalog's producer; Kafka's has 32 MiB. */
const BYTES_MAX = 64 * 1024 * 1024

export class UnacknowledgedBytes {
  #bytes = 0
  #failure: Error | null = null
  #waiters: (() => void)[] = []

  get isEmpty(): boolean {
    return this.#bytes === 0
  }

  get hasCapacity(): boolean {
    return this.#bytes < BYTES_MAX
  }

  throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure
  }

  add(bytes: number): void {
    this.#bytes += bytes
  }

  /**
   * Subtracts the bytes of a finished write and wakes the waiters.
   *
   * @param error the failure of the write, or null if the bytes were acknowledged
   */
  release(bytes: number, error: Error | null): void {
    this.#bytes -= bytes
    this.#failure ??= error
    for (const resolve of this.#waiters.splice(0)) resolve()
  }

  /** Waits for acknowledgements until `isTrue` returns true. Rejects if any write has failed, even before this call. */
  async waitUntil(isTrue: () => boolean): Promise<void> {
    while (!isTrue() && this.#failure === null) await new Promise<void>((resolve) => this.#waiters.push(resolve))
    this.throwIfFailed()
  }
}
