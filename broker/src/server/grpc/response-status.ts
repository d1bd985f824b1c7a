/**
 * Detects whether the response of a unary call was written to its connection, which grpc-js does not report to
 * handlers.
 */
import type { ServerHttp2Stream } from 'node:http2'
import { invariant } from '@stratalog/proto'
import { LocalUnaryCall } from './local-channel.ts'

/** One of the nested call objects of grpc-js. */
interface CallLayer {
  readonly call?: CallLayer
  readonly nextCall?: CallLayer
  readonly stream?: ServerHttp2Stream
}

/**
 * Whether a successful response was written in full. Checks the trailers, which follow the last byte of the message.
 * Must be called after the call has ended.
 */
export function wasResponseSent(call: object): boolean {
  if (call instanceof LocalUnaryCall) return call.wasResponseSent
  let layer = (call as CallLayer).call
  while (layer?.nextCall !== undefined) layer = layer.nextCall
  invariant(layer?.stream !== undefined, 'this version of grpc-js keeps its stream elsewhere: adapt response-status.ts')
  return String(layer.stream.sentTrailers?.['grpc-status']) === '0'
}
