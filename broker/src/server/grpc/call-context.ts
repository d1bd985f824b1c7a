/** The context of a gRPC call. Rarely needed parts are created lazily. */

import type { ServerHttp2Stream } from 'node:http2'
import type { Deadline, Metadata } from '@grpc/grpc-js'
import { invariant } from '@stratalog/proto'
import {
  ANONYMOUS,
  type CallAuthorization,
  type ClientConnection,
  type Principal,
  type RequestContext,
} from '../../service/request-context.ts'
import { LocalUnaryCall } from './local-channel.ts'

/** One of the nested call objects of grpc-js. */
interface CallLayer {
  readonly call?: CallLayer
  readonly nextCall?: CallLayer
  readonly stream?: ServerHttp2Stream
}

export interface ClientCall {
  readonly metadata: Metadata
  getDeadline(): Deadline
}

export class CallContext implements RequestContext {
  readonly connection: ClientConnection
  /** Set before the handler runs. */
  principal: Principal = ANONYMOUS
  /** Set before the handler runs, except in calls that need no authentication. */
  authorization: CallAuthorization | null = null
  readonly #call: ClientCall
  readonly #onEnd: (listener: () => void) => void
  #abortController: AbortController | null = null
  #clientId: string | null = null

  /** @param onEnd calls its listener when the call has ended, immediately if it already has. */
  constructor(connection: ClientConnection, call: ClientCall, onEnd: (listener: () => void) => void) {
    this.connection = connection
    this.#call = call
    this.#onEnd = onEnd
  }

  /** The client id: the application's name, which precedes the gRPC library's name in the user agent. */
  get clientId(): string {
    if (this.#clientId === null) {
      const [userAgent = ''] = this.#call.metadata.get('user-agent')
      this.#clientId = /^(.*?) ?grpc-/.exec(String(userAgent))?.[1] ?? ''
    }
    return this.#clientId
  }

  get deadlineMs(): number | null {
    const deadlineMs = Number(this.#call.getDeadline())
    return Number.isFinite(deadlineMs) ? deadlineMs : null
  }

  /** Calls `listener` if a unary call ends without its response having been sent. */
  onResponseLost(listener: () => void): void {
    this.#onEnd(() => {
      if (!wasResponseSent(this.#call)) listener()
    })
  }

  get signal(): AbortSignal {
    if (this.#abortController === null) {
      const controller = new AbortController()
      this.#abortController = controller
      this.#onEnd(() => controller.abort())
    }
    return this.#abortController.signal
  }
}

/**
 * Whether the successful response of a unary call was written in full, which grpc-js does not report to handlers.
 * Checks the trailers, which follow the last byte of the message. Must be called after the call has ended.
 */
function wasResponseSent(call: object): boolean {
  if (call instanceof LocalUnaryCall) return call.wasResponseSent
  let layer = (call as CallLayer).call
  while (layer?.nextCall !== undefined) layer = layer.nextCall
  invariant(layer?.stream !== undefined, 'this version of grpc-js keeps its stream elsewhere: adapt call-context.ts')
  return String(layer.stream.sentTrailers?.['grpc-status']) === '0'
}
