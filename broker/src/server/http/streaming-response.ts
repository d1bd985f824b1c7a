/** Streaming responses with periodic keep-alive messages, and the accounting of their unsent text. */
import type { ServerResponse } from 'node:http'
import type { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { FetchAccount } from '../../runtime/fetch-memory.ts'
import { apiErrorOf } from './error-response.ts'

/** Smaller writes are not counted, because they fit into the socket's buffer. */
const CHARGED_BYTES_MIN = 16 * 1024

/**
 * Counts the text of one HTTP response or WebSocket against the fetch memory limit until it is sent.
 *
 * The text is counted in addition to the records that it was built from, because escaping and fields such as
 * partition and offset can make the JSON several times larger than the records.
 */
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

/** A streaming response of server-sent events. */
export class EventStream extends StreamingResponse {
  constructor(response: ServerResponse, unsent: UnsentBytes) {
    // The keep-alive text is an empty comment line, which clients ignore.
    super(response, ':\n\n', unsent)
  }

  send(event: string, data: object = {}): void {
    void this.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)
  }

  /** Ends the stream with a `problem` event. */
  fail(error: StratalogError): void {
    this.send('problem', apiErrorOf(error))
    this.end()
  }
}
