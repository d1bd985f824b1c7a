/**
 * Decompresses and decodes the requests of one method, no sooner than there is memory for them.
 *
 * ```
 *  unary call ── decompress ── decode ── HandlerMemory ── handler
 *  stream ────── produce budget ── decompress ── decode ── handler
 * ```
 * A request waits in the form in which it arrived. Small and uncompressed messages of streams never wait.
 */
import { StratalogError } from '@stratalog/proto'
import { Semaphore } from '../../runtime/semaphore.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { HandlerMemory, Release } from '../handler-memory.ts'
import { COUNTED_BYTES_MIN, type RequestMemory } from '../request-memory.ts'
import { isPublicMethod } from './call-authenticator.ts'
import { CompressedMessage } from './compressed-message.ts'
import { PUBLIC_REQUEST_BYTES_MAX } from './pre-auth-interceptor.ts'
import { type DecodedRequest, decodeRequest, type RequestLimits, type RequestType } from './request-limits.ts'

export type EncodedRequest = Buffer | CompressedMessage

export interface AdmittedRequest<Request> {
  readonly request: Request
  readonly release: Release
}

export interface DecoderMemory {
  readonly handlers: HandlerMemory
  /** Counts the requests that wait, so that further ones stay with their clients. */
  readonly arriving: RequestMemory
}

/** The size of a large message is known only afterwards, so the process decompresses one at a time. */
const DECOMPRESSION_PERMIT = new Semaphore(1)

export class RequestDecoder<Request> {
  readonly #type: RequestType<Request>
  readonly #limits: RequestLimits
  readonly #memory: DecoderMemory
  readonly #isPublic: boolean

  constructor(type: RequestType<Request>, limits: RequestLimits, memory: DecoderMemory) {
    this.#type = type
    this.#limits = limits
    this.#memory = memory
    this.#isPublic = isPublicMethod(type.path)
  }

  /** Errors: INVALID_REQUEST. */
  decode(bytes: Buffer): Request {
    return this.#decode(bytes).request
  }

  /** Returns the bytes of a request, or null if it is compressed and large. Errors: INVALID_REQUEST. */
  bytesIfReady(encoded: EncodedRequest): Buffer | null {
    return encoded instanceof CompressedMessage ? encoded.decompressNow(COUNTED_BYTES_MIN) : encoded
  }

  /** Decodes the only request of a call, and reserves the memory for handling it. Errors: INVALID_REQUEST. */
  admit(
    encoded: EncodedRequest,
    context: RequestContext,
  ): AdmittedRequest<Request> | Promise<AdmittedRequest<Request>> {
    const bytes = this.bytesIfReady(encoded)
    if (
      this.#isPublic &&
      context.connection.unauthenticated !== null &&
      (bytes === null || bytes.length > PUBLIC_REQUEST_BYTES_MAX)
    )
      throw this.#tooLarge(PUBLIC_REQUEST_BYTES_MAX)
    const attempt = bytes === null ? null : this.#tryAdmit(bytes)
    return typeof attempt === 'object' && attempt !== null ? attempt : this.#admitLater(encoded, attempt, context)
  }

  /**
   * Decompresses a large message of a stream once its budget has room.
   * @param deliver must charge what it keeps to the budget before it returns.
   */
  async deliverLarge(
    message: CompressedMessage,
    { connection, signal }: RequestContext,
    deliver: (bytes: Buffer) => void,
  ): Promise<void> {
    const budget = connection.produceBudget
    const attempt = async (): Promise<boolean> => {
      if (signal.aborted) return true
      if (budget.isExhausted) return false
      deliver(await this.#decompress(message))
      return true
    }
    for (;;) {
      {
        // Not counted while it waits for the budget, which one connection can exhaust for long.
        using _ = this.#memory.arriving.holdComplete(message.bytes.length)
        if (await DECOMPRESSION_PERMIT.run(attempt)) return
      }
      if (budget.isExhausted) await new Promise<void>((resolve) => budget.onHalfFree(resolve))
    }
  }

  /** @param knownBytes the memory that the request needs; null if it was not decompressed yet. */
  async #admitLater(
    encoded: EncodedRequest,
    knownBytes: number | null,
    { signal }: RequestContext,
  ): Promise<AdmittedRequest<Request>> {
    const isCompressed = encoded instanceof CompressedMessage
    const withBytes = async <Result>(use: (bytes: Buffer) => Result): Promise<Result> => {
      if (signal.aborted) throw new StratalogError('REQUEST_TIMED_OUT', 'the call ended while it waited for memory')
      return isCompressed ? await DECOMPRESSION_PERMIT.run(() => this.#decompress(encoded).then(use)) : use(encoded)
    }
    using _ = this.#memory.arriving.holdComplete((isCompressed ? encoded.bytes : encoded).length)
    const attempt = knownBytes ?? (await withBytes((bytes) => this.#tryAdmit(bytes)))
    if (typeof attempt === 'object') return attempt
    const release = await this.#memory.handlers.admit(attempt)
    try {
      return { request: await withBytes((bytes) => this.decode(bytes)), release }
    } catch (error) {
      release()
      throw error
    }
  }

  /** Returns the memory that the request needs if it has to wait. */
  #tryAdmit(bytes: Buffer): AdmittedRequest<Request> | number {
    const { request, neededBytes } = this.#decode(bytes)
    const release = this.#memory.handlers.tryAdmit(neededBytes)
    return release === null ? neededBytes : { request, release }
  }

  #decode(bytes: Buffer): DecodedRequest<Request> {
    return decodeRequest(this.#type, bytes, this.#limits)
  }

  async #decompress(message: CompressedMessage): Promise<Buffer> {
    const bytes = await message.decompress(this.#limits.bytesMax)
    if (bytes === null) throw this.#tooLarge(this.#limits.bytesMax)
    return bytes
  }

  #tooLarge(bytesMax: number): StratalogError {
    const text = `the request to ${this.#type.path} has more than ${bytesMax} bytes, which is the limit`
    return new StratalogError('INVALID_REQUEST', text)
  }
}
