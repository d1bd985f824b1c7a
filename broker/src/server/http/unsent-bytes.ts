/**
 * Counts the text of one HTTP response or WebSocket against the fetch memory limit until it is sent.
 *
 * The text is counted in addition to the records that it was built from, because escaping and fields such as
 * partition and offset can make the JSON several times larger than the records.
 */

import { whenAborted } from '@stratalog/proto/waiting'
import type { FetchAccount } from '../../runtime/fetch-memory.ts'

/** Smaller writes are not counted, because they fit into the socket's buffer. */
const CHARGED_BYTES_MIN = 16 * 1024

export class UnsentBytes {
  readonly #account: FetchAccount
  readonly #ended: AbortSignal

  /** @param ended aborts when the response is complete or its client is gone. */
  constructor(account: FetchAccount, ended: AbortSignal) {
    this.#account = account
    this.#ended = ended
  }

  /**
   * Charges `bytes` until the response ends.
   * @returns a function that releases them earlier.
   */
  hold(bytes: number): () => void {
    if (bytes < CHARGED_BYTES_MIN || this.#ended.aborted) return () => {}
    const reservation = this.#account.chargeSending(bytes)
    const release = (): void => {
      stopListening()
      reservation.release()
    }
    const stopListening = whenAborted(this.#ended, release)
    return release
  }

  /** Charges `bytes` until `written` resolves. */
  async chargeUntil(bytes: number, written: Promise<void>): Promise<void> {
    const release = this.hold(bytes)
    await written
    release()
  }
}
