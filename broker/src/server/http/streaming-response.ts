/** A streaming response with periodic keep-alive messages. */
import type { ServerResponse } from 'node:http'
import type { UnsentBytes } from './unsent-bytes.ts'

/** The interval of keep-alive messages. They stop proxies from closing an idle response, and reveal disconnects. */
const KEEP_ALIVE_MS = 15_000

export class StreamingResponse {
  readonly #response: ServerResponse
  readonly #unsent: UnsentBytes

  /** @param keepAlive keep-alive text that clients ignore. */
  constructor(response: ServerResponse, keepAlive: string, unsent: UnsentBytes) {
    this.#response = response
    this.#unsent = unsent
    const timer = setInterval(() => void this.write(keepAlive), KEEP_ALIVE_MS).unref()
    response.once('close', () => clearInterval(timer))
    // The response to HEAD is complete with its headers.
    if (response.req.method === 'HEAD') response.end()
    else response.flushHeaders()
  }

  /** Bytes buffered for the client. */
  get unsentBytes(): number {
    return this.#response.writableLength
  }

  /** False once the response has ended, including by a disconnect or a broker shutdown. */
  get isOpen(): boolean {
    return !this.#response.writableEnded && !this.#response.destroyed
  }

  /**
   * Writes text. Resolves when the socket has accepted it or the response has closed; await this for backpressure.
   */
  async write(text: string): Promise<void> {
    if (!this.isOpen) return
    await this.#unsent.chargeUntil(text.length, new Promise((resolve) => this.#response.write(text, () => resolve())))
  }

  onClose(listener: () => void): void {
    if (this.#response.destroyed) listener()
    else this.#response.once('close', listener)
  }

  end(): void {
    this.#response.end()
  }

  /** Aborts the response, so that the client can tell it is incomplete. */
  abort(): void {
    this.#response.destroy()
  }
}
