/**
 * RPC methods in the shape of grpc-js's `MethodDefinition`, shared by clients and brokers, without a gRPC
 * implementation.
 */

import { bufferOf } from '../buffer-of.ts'
import type { GatheredMessage } from './gathered-message.ts'

/** `In` is what a sender gives (fields optional), `Out` what a receiver gets (defaults filled in). */
export interface RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut> {
  /** `/package.Service/Method`. */
  readonly path: string
  readonly requestStream: boolean
  readonly responseStream: boolean
  readonly requestSerialize: (message: RequestIn) => Buffer
  readonly requestDeserialize: (bytes: Buffer) => RequestOut
  readonly responseSerialize: (message: ResponseIn) => Buffer
  readonly responseDeserialize: (bytes: Buffer) => ResponseOut
}

/** The static methods of a generated message class. */
interface MessageType<In, Out> {
  encode(message: In): { finish(): Uint8Array }
  decode(bytes: Uint8Array): Out
}

interface RpcMethodOptions<RequestIn, ResponseIn> {
  readonly requestStream?: boolean
  readonly responseStream?: boolean
  /** Replaces the generated encoder with one that returns the message as a list of pieces, which avoids copies. */
  readonly gatherRequest?: (message: RequestIn) => GatheredMessage
  readonly gatherResponse?: (message: ResponseIn) => GatheredMessage
}

export function defineMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  path: string,
  request: MessageType<RequestIn, RequestOut>,
  response: MessageType<ResponseIn, ResponseOut>,
  options: RpcMethodOptions<RequestIn, ResponseIn> = {},
): RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut> {
  return {
    path,
    requestStream: options.requestStream ?? false,
    responseStream: options.responseStream ?? false,
    requestSerialize: options.gatherRequest ? asBuffer(options.gatherRequest) : encoder(request),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: options.gatherResponse ? asBuffer(options.gatherResponse) : encoder(response),
    responseDeserialize: (bytes) => response.decode(bytes),
  }
}

function encoder<In>(type: MessageType<In, unknown>): (message: In) => Buffer {
  return (message) => bufferOf(type.encode(message).finish())
}

/** Casts an encoder's result to Buffer. This is safe because grpc-js uses only members that GatheredMessage has. */
function asBuffer<In>(gather: (message: In) => GatheredMessage): (message: In) => Buffer {
  return gather as unknown as (message: In) => Buffer
}
