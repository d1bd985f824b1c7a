/**
 * Charges the text of one HTTP response or WebSocket to the fetch memory until it is sent.
 *
 * This comes on top of the records' own reservation: escapes and positions can make JSON several times larger than the records.
 */
import type { FetchAccount } from '../../runtime/fetch-memory.ts'

/** Smaller writes fit into the socket's buffer. */
const CHARGED_BYTES_MIN = 16 * 1024

export class UnsentBytes {
  readonly #account: FetchAccount
  readonly #ended: AbortSignal

  /** @param ended aborts when the response is complete or its client is gone. */
  constructor(account: FetchAccount, ended: AbortSignal) {
    this.#account = account
    this.#ended = ended
  }

  /** Charges `bytes` until the response ends. @returns a function that releases them earlier. */
  hold(bytes: number): () => void {
    if (bytes < CHARGED_BYTES_MIN || this.#ended.aborted) return () => {}
    const reservation = this.#account.chargeSending(bytes)
    const release = (): void => {
      this.#ended.removeEventListener('abort', release)
      reservation.release()
    }
    this.#ended.addEventListener('abort', release)
    return release
  }

  /** Charges `bytes` until `written` resolves. */
  async holdDuring(bytes: number, written: Promise<void>): Promise<void> {
    const release = this.hold(bytes)
    await written
    release()
  }
}
