/** An answer that is sent piece by piece for as long as it lasts, with a sign of life now and then. */
import type { ServerResponse } from 'node:http'
import type { UnsentBytes } from './unsent-bytes.ts'

/** Proxies close answers that are silent for longer, and a client that is gone is noticed by it. */
const SIGN_OF_LIFE_MS = 15_000

export class LastingAnswer {
  readonly #response: ServerResponse
  readonly #unsent: UnsentBytes

  /** @param signOfLife text that clients ignore. */
  constructor(response: ServerResponse, signOfLife: string, unsent: UnsentBytes) {
    this.#response = response
    this.#unsent = unsent
    const timer = setInterval(() => void this.write(signOfLife), SIGN_OF_LIFE_MS).unref()
    response.once('close', () => clearInterval(timer))
    // The response to HEAD is complete with its headers.
    if (response.req.method === 'HEAD') response.end()
    else response.flushHeaders()
  }

  /** Bytes that the client has not taken. */
  get unsentBytes(): number {
    return this.#response.writableLength
  }

  /** Whether anything can still be sent: it may be ended from outside. */
  get isOpen(): boolean {
    return !this.#response.writableEnded && !this.#response.destroyed
  }

  /** Who sends much waits for it. @returns resolves when the network has taken the text, or nobody will. */
  async write(text: string): Promise<void> {
    if (!this.isOpen) return
    await this.#unsent.holdDuring(text.length, new Promise((resolve) => this.#response.write(text, () => resolve())))
  }

  onClose(listener: () => void): void {
    if (this.#response.destroyed) listener()
    else this.#response.once('close', listener)
  }

  end(): void {
    this.#response.end()
  }

  /** Ends it so that the client notices that something is missing. */
  breakOff(): void {
    this.#response.destroy()
  }
}
