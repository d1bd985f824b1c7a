/** The body of a request as a stream of chunks, with its `content-encoding` decoded. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createGunzip, createInflate } from 'node:zlib'
import { invalidField } from '../../service/invalid-field.ts'
import { HttpError } from './error-response.ts'

/**
 * The decoder for each `content-encoding`. gzip and deflate have a 32 KiB window. Brotli and zstd are not supported,
 * because the sender could choose a window of many MiB, which the memory budgets do not cover.
 */
const DECODERS = new Map([
  ['gzip', createGunzip],
  ['x-gzip', createGunzip],
  ['deflate', createInflate],
])
const ACCEPTED_CODINGS = 'gzip, deflate'
/** How long the broker keeps reading and discarding the rest of a rejected body. */
const DISCARD_MS_MAX = 5_000

export class RequestBody {
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  /** Whether the client is waiting for `100 Continue` before it sends the body. */
  #awaitsContinue: boolean

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.#request = request
    this.#response = response
    this.#awaitsContinue = request.httpVersion === '1.1' && /\b100-continue\b/i.test(request.headers.expect ?? '')
  }

  /** The `content-length`; 0 without one. */
  get declaredBytes(): number {
    return Number(this.#request.headers['content-length'] ?? 0)
  }

  /** Whether a part of the body has not arrived. */
  get isIncomplete(): boolean {
    return this.#hasBody && !this.#request.complete
  }

  get #hasBody(): boolean {
    return this.declaredBytes > 0 || this.#request.headers['transfer-encoding'] !== undefined
  }

  /** The bytes as they were sent. Errors: INVALID_REQUEST if the connection closes first. */
  async *encoded(): AsyncGenerator<Buffer, void, undefined> {
    this.#sendContinue()
    try {
      yield* this.#request.iterator({ destroyOnReturn: false })
    } catch {
      throw invalidField('body', 'the connection closed before the body was complete')
    }
  }

  /**
   * The decoded bytes. They are decompressed no faster than they are consumed, so the caller's size limit bounds the
   * memory. Errors: INVALID_REQUEST.
   */
  async *decoded(): AsyncGenerator<Buffer, void, undefined> {
    const request = this.#request
    const codings = (request.headers['content-encoding'] ?? '').toLowerCase().split(/\s*,\s*/)
    const coding = codings.filter((each) => each !== '' && each !== 'identity').join(', ')
    if (coding === '' || !this.#hasBody) return yield* this.encoded()
    const decoder = DECODERS.get(coding)?.()
    if (decoder === undefined) throw unsupportedCoding(coding)
    let receivedBytes = 0
    const countReceived = (chunk: Buffer): void => {
      receivedBytes += chunk.length
    }
    const abort = (): void => {
      if (!request.readableEnded) decoder.destroy(new Error('the connection closed'))
    }
    this.#sendContinue()
    request.on('data', countReceived).once('close', abort).pipe(decoder)
    if (request.destroyed) abort()
    try {
      yield* decoder
      // zlib stops without an error at bytes that follow the compressed data.
      if (decoder.bytesWritten < receivedBytes) throw new Error('other bytes follow the compressed data')
    } catch (cause) {
      const text = `the body is not valid for content-encoding ${coding}: ${(cause as Error).message}`
      throw invalidField('body', `${text}. Any lines of it that were already written may be corrupt`)
    } finally {
      request.off('data', countReceived).off('close', abort).unpipe(decoder)
      decoder.destroy()
    }
  }

  /**
   * Discards the rest of the body. Closing a socket with unread bytes resets the connection, and a client that is still
   * sending would never see its response.
   *
   * @param onDone is called once: at the end of the body, or after {@link DISCARD_MS_MAX}.
   */
  discard(onDone: () => void): void {
    if (this.#awaitsContinue) {
      onDone()
      return
    }
    const done = (): void => {
      clearTimeout(timer)
      this.#request.off('close', done)
      onDone()
    }
    const timer = setTimeout(done, DISCARD_MS_MAX).unref()
    this.#request.once('close', done).resume()
  }

  #sendContinue(): void {
    if (this.#awaitsContinue) this.#response.writeContinue()
    this.#awaitsContinue = false
  }
}

function unsupportedCoding(coding: string): HttpError {
  const text = `content-encoding ${JSON.stringify(coding)} is not supported; use one of ${ACCEPTED_CODINGS}, or none`
  return new HttpError(415, text, { headers: { 'accept-encoding': ACCEPTED_CODINGS } })
}
