/**
 * Configures what grpc-js has no options for: HTTP/2 flow-control windows, limits on resets, and the `date` header.
 *
 * grpc-js 1.14.7 leaves the stream and connection windows at 65,535 bytes, which limits a produce stream to 64 KiB per
 * round trip (grpc-node PR 3058). This module sets them through two private fields of grpc-js.
 *
 * Three things guard against changes of those fields: the grpc-js version is pinned, a missing field fails the startup,
 * and a test checks that a client can send without waiting for window updates.
 */
import type {
  Http2Server,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
  ServerStreamResponseOptions,
} from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import { invariant, ProduceService } from '@stratalog/proto'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { UnauthenticatedConnection } from '../../service/request-context.ts'
import type { ConnectionEnds } from '../port/port-connection.ts'
import { STREAM_WINDOW_BYTES, type StreamMemory } from './stream-memory.ts'

/** The window for all streams of a connection together. */
export const CONNECTION_WINDOW_BYTES: number = 16 * 1024 * 1024

const UNLIMITED = 2 ** 31 - 1

interface ServerInternals {
  readonly commonServerOptions: {
    settings?: Record<string, unknown>
    streamResetBurst?: number
    streamResetRate?: number
    maxSessionRejectedStreams?: number
  }
  readonly http2Servers: Map<Http2Server, unknown>
}

/** Sets the initial window of every stream. Call it before the server is bound. */
export function enlargeStreamWindows(server: Server): void {
  const { commonServerOptions } = internalsOf(server)
  commonServerOptions.settings = { ...commonServerOptions.settings, initialWindowSize: STREAM_WINDOW_BYTES }
}

/**
 * Keeps a connection open when its client cancels many calls, as deadlines and abort signals do. Call it before the
 * server is bound.
 */
export function allowCancellations(server: Server, streamsPerConnectionMax: number): void {
  const { commonServerOptions } = internalsOf(server)
  // By default, Node closes a connection after 1,000 resets plus 33 per second. It has these options since 22.11.
  // Unauthenticated connections have a limit of their own.
  commonServerOptions.streamResetBurst = UNLIMITED
  commonServerOptions.streamResetRate = UNLIMITED
  // A cancelled call briefly still counts against the limit, so Node can reject the call that replaces it. By default,
  // 100 consecutive rejections close the connection.
  commonServerOptions.maxSessionRejectedStreams = Math.max(100, 4 * streamsPerConnectionMax)
}

/**
 * Configures future connections. Call it after grpc-js has added its own event listeners, so that the stream listener
 * here can be placed ahead of them.
 *
 * @param unauthenticatedOf returns null once the connection is authenticated. Until then its streams have 64 KiB
 * windows. Null if authentication is not required.
 */
export function configureConnections(
  server: Server,
  memory: StreamMemory,
  budgetOf: (ends: ConnectionEnds) => ByteBudget,
  unauthenticatedOf: ((ends: ConnectionEnds) => UnauthenticatedConnection | null) | null,
): void {
  const { http2Servers } = internalsOf(server)
  invariant(http2Servers.size > 0, 'the server has no listener yet')
  for (const http2Server of http2Servers.keys()) {
    if (unauthenticatedOf === null) memory.addServer(http2Server)
    http2Server.on('session', (session: ServerHttp2Session) => {
      if (session.destroyed) return
      session.setLocalWindowSize(CONNECTION_WINDOW_BYTES)
      if (unauthenticatedOf === null) memory.addSession(session)
      else restrictUntilAuthenticated(session, memory, unauthenticatedOf(session.socket))
    })
    http2Server.prependListener('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const isBulk = headers[':path'] === ProduceService.produceStream.path
      memory.addStream(stream, isBulk, () => budgetOf(stream.session?.socket ?? {}))
      // Omit the `date` header. gRPC does not need it, and formatting a date makes Node map 8 MB of time zone data.
      const respond = stream.respond.bind(stream)
      stream.respond = (headers, options) =>
        respond(headers, { ...options, sendDate: false } as ServerStreamResponseOptions)
    })
  }
}

function restrictUntilAuthenticated(
  session: ServerHttp2Session,
  memory: StreamMemory,
  unauthenticated: UnauthenticatedConnection | null,
): void {
  let restricted = unauthenticated
  const onCancelled = (): void => restricted?.onCallCancelled()
  const watch = (stream: ServerHttp2Stream): void => {
    if (stream.aborted) onCancelled()
    else stream.once('aborted', onCancelled)
  }
  const onAuthenticated = (): void => {
    restricted = null
    session.off('stream', watch)
    if (session.destroyed) return
    session.settings({ initialWindowSize: memory.windowBytes })
    memory.addSession(session)
  }
  session.on('stream', watch)
  if (unauthenticated === null) onAuthenticated()
  else unauthenticated.onLogin(onAuthenticated)
}

function internalsOf(server: Server): ServerInternals {
  const internals = server as unknown as ServerInternals
  invariant(
    typeof internals.commonServerOptions === 'object' && internals.http2Servers instanceof Map,
    'this version of grpc-js keeps its server options elsewhere: adapt http2-options.ts',
  )
  return internals
}
