/**
 * Requests between brokers. Each kind of request is declared once, with its timeout and the codecs of its request and
 * response bodies.
 *
 * The name, encoding and timeout of a kind never change, because brokers of consecutive releases run in one cluster. A
 * broker responds to an unknown kind with INVALID_REQUEST, which the requesting broker must tolerate.
 */
import type * as v from '@badrap/valita'
import { InvariantError, invariant, isStratalogError, StratalogError } from '@stratalog/proto'
import type { PeerAddress, PeerIdentity, Peers } from './peer-network.ts'

export interface BodyCodec<Body> {
  encode(body: Body): Buffer
  /** Validates every field, ignoring those added by later releases. Throws an Error that describes the defect. */
  decode(bytes: Buffer): Body
}

export interface PeerRequestType<Request, Response> {
  /** The name on the wire, listed in docs/peer-protocol.md. */
  readonly kind: string
  /** Time that the requesting broker waits for the response. */
  readonly timeoutMs: number
  readonly request: BodyCodec<Request>
  readonly response: BodyCodec<Response>
}

/** JSON that matches a schema. */
export function jsonBody<Body>(schema: v.Type<Body>): BodyCodec<Body> {
  return {
    encode: (body) => Buffer.from(JSON.stringify(body)),
    decode: (bytes) => schema.parse(JSON.parse(bytes.toString()), { mode: 'strip' }),
  }
}

/** Passes bytes through unchanged. The sender and the handler do their own encoding and validation. */
export const BYTES_BODY: BodyCodec<Buffer> = { encode: (body) => body, decode: (bytes) => bytes }

/** An empty body; received bytes are ignored. */
export const EMPTY_BODY: BodyCodec<null> = { encode: () => Buffer.alloc(0), decode: () => null }

interface Handler {
  /** Handles a decoded request without encoding the response; used for requests from this broker itself. */
  readonly handle: (request: never, from: PeerIdentity) => unknown
  readonly receive: (body: Buffer, from: PeerIdentity) => Promise<Buffer>
}

/** Sends and serves peer requests. Each broker has one. */
export class PeerRequests {
  readonly #identity: () => PeerIdentity
  readonly #peers: Pick<Peers, 'request' | 'requestAt'>
  readonly #handlers = new Map<string, Handler>()

  constructor(identity: () => PeerIdentity, peers: Pick<Peers, 'request' | 'requestAt'>) {
    this.#identity = identity
    this.#peers = peers
  }

  /**
   * Sends a request to a broker, which may be this one.
   *
   * Errors:
   * - BROKER_NOT_AVAILABLE or REQUEST_TIMED_OUT. The request may have taken effect.
   * - UNKNOWN_SERVER_ERROR if the response is malformed.
   * - Any error that the other broker returns.
   */
  async send<Request, Response>(
    brokerId: number,
    type: PeerRequestType<Request, Response>,
    request: Request,
    timeoutMs: number = type.timeoutMs,
  ): Promise<Response> {
    const identity = this.#identity()
    if (brokerId === identity.brokerId) {
      return (await this.#handler(type.kind).handle(request as never, identity)) as Response
    }
    const bytes = await this.#peers.request(brokerId, type.kind, type.request.encode(request), timeoutMs)
    return decodeResponse(type, bytes, `broker ${brokerId}`)
  }

  /** Sends a request to the broker at an address, on a dedicated connection. Errors: as {@link send}. */
  async sendToAddress<Request, Response>(
    address: PeerAddress,
    type: PeerRequestType<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { body, peer } = await this.#peers.requestAt(address, type.kind, type.request.encode(request), type.timeoutMs)
    return decodeResponse(type, body, `broker ${peer.brokerId}`)
  }

  /**
   * Registers the handler of a request kind. A StratalogError that `handle` throws is returned to the requesting
   * broker.
   */
  serve<Request, Response>(
    type: PeerRequestType<Request, Response>,
    handle: (request: Request, from: PeerIdentity) => Response | Promise<Response>,
  ): void {
    const receive = async (body: Buffer, from: PeerIdentity): Promise<Buffer> => {
      const request = decodeBody(type.request, body, 'INVALID_REQUEST', `the request ${type.kind}`)
      return type.response.encode(await handle(request, from))
    }
    invariant(!this.#handlers.has(type.kind), () => `${type.kind} already has a handler`)
    this.#handlers.set(type.kind, { handle, receive })
  }

  /**
   * Handles an incoming request. Errors: INVALID_REQUEST for an unknown kind or a malformed body; the handler's errors.
   */
  async receive(kind: string, body: Buffer, from: PeerIdentity): Promise<Buffer> {
    return await this.#handler(kind).receive(body, from)
  }

  #handler(kind: string): Handler {
    const handler = this.#handlers.get(kind)
    if (handler === undefined) throw new StratalogError('INVALID_REQUEST', unknownKindMessage(kind))
    return handler
  }
}

/**
 * The error message for an unknown kind. It is part of the protocol: a malformed request has the same error code, so
 * brokers of every release match on this text.
 */
function unknownKindMessage(kind: string): string {
  return `this broker knows no request ${kind}`
}

/** Whether the error means that the peer does not serve this request kind, because of its settings or its release. */
export function isUnknownRequest(error: unknown, { kind }: { readonly kind: string }): error is StratalogError {
  return isStratalogError(error, 'INVALID_REQUEST') && error.message.endsWith(unknownKindMessage(kind))
}

function decodeResponse<Response>(
  { kind, response }: Pick<PeerRequestType<unknown, Response>, 'kind' | 'response'>,
  bytes: Buffer,
  from: string,
): Response {
  return decodeBody(response, bytes, 'UNKNOWN_SERVER_ERROR', `the response of ${from} to ${kind}`)
}

function decodeBody<Body>(codec: BodyCodec<Body>, bytes: Buffer, code: StratalogError['code'], what: string): Body {
  try {
    return codec.decode(bytes)
  } catch (cause) {
    if (cause instanceof InvariantError || cause instanceof StratalogError) throw cause
    throw new StratalogError(code, `${what} is malformed: ${cause instanceof Error ? cause.message : cause}`, { cause })
  }
}
