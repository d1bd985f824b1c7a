/**
 * Configures what grpc-js has no options for: the server's HTTP/2 flow-control windows and the `date` header.
 *
 * grpc-js 1.14.7 leaves the stream and connection windows at 65,535 bytes, which limits a produce stream to 64 KiB per
 * round trip (grpc-node PR 3058). This module sets them through two private fields of grpc-js.
 *
 * Three things guard against changes of those fields: the grpc-js version is pinned, a missing field fails the startup,
 * and a test checks that a client can send without waiting for window updates.
 */
import type { Http2Server, ServerHttp2Session, ServerHttp2Stream, ServerStreamResponseOptions } from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import { invariant } from '@stratalog/proto'
import type { ConnectionEnds } from '../port/port-connection.ts'

/** Unread bytes that a client may have in flight on one stream. Enough for 100 Mbit/s at a 600 ms round trip. */
export const STREAM_WINDOW_BYTES: number = 8 * 1024 * 1024
/** The window for all streams of a connection together. */
export const CONNECTION_WINDOW_BYTES: number = 16 * 1024 * 1024

interface ServerInternals {
  readonly commonServerOptions: { settings?: Record<string, unknown> }
  readonly http2Servers: Map<Http2Server, unknown>
}

/** Sets the initial window of every stream. Call it before the server is bound. */
export function enlargeStreamWindows(server: Server): void {
  const { commonServerOptions } = internalsOf(server)
  commonServerOptions.settings = { ...commonServerOptions.settings, initialWindowSize: STREAM_WINDOW_BYTES }
}

/**
 * Configures future connections. Call it after grpc-js has added its own event listeners, so that the stream listener
 * here can be placed ahead of them.
 *
 * @param whenAuthenticated calls back once the connection is authenticated. Until then its streams have 64 KiB windows.
 * Null if authentication is not required.
 */
export function configureConnections(
  server: Server,
  whenAuthenticated: ((ends: ConnectionEnds, onAuthenticated: () => void) => void) | null,
): void {
  const { http2Servers } = internalsOf(server)
  invariant(http2Servers.size > 0, 'the server has no listener yet')
  for (const http2Server of http2Servers.keys()) {
    http2Server.on('session', (session: ServerHttp2Session) => {
      if (session.destroyed) return
      session.setLocalWindowSize(CONNECTION_WINDOW_BYTES)
      whenAuthenticated?.(session.socket, () => {
        if (!session.destroyed) session.settings({ initialWindowSize: STREAM_WINDOW_BYTES })
      })
    })
    // Omit the `date` header. gRPC does not need it, and formatting a date makes Node map 8 MB of time zone data.
    http2Server.prependListener('stream', (stream: ServerHttp2Stream) => {
      const respond = stream.respond.bind(stream)
      stream.respond = (headers, options) =>
        respond(headers, { ...options, sendDate: false } as ServerStreamResponseOptions)
    })
  }
}

function internalsOf(server: Server): ServerInternals {
  const internals = server as unknown as ServerInternals
  invariant(
    typeof internals.commonServerOptions === 'object' && internals.http2Servers instanceof Map,
    'this version of grpc-js keeps its server options elsewhere: adapt http2-options.ts',
  )
  return internals
}
