/**
 * Intercepts calls on unauthenticated connections, so that a request is read only after authentication. Unauthenticated
 * clients therefore cannot fill the broker's memory.
 *
 * Without the interceptor, grpc-js would read the whole request before calling the handler. Client-streaming calls need
 * no interception, because nothing is read until their handlers start, after authentication. Requests to public methods
 * (health checks) are read immediately, with a small size limit.
 */

import { type Metadata, ServerInterceptingCall, type ServerInterceptor } from '@grpc/grpc-js'
import { invariant } from '@stratalog/proto'
import type { ErrorConverter } from '../../runtime/client-error.ts'
import type { ClientPort } from '../port/client-port.ts'
import { type CallAuthenticator, isPublicMethod } from './call-authenticator.ts'
import { CallContext } from './call-context.ts'
import { errorForClient, statusOf } from './call-status.ts'

type Call = Parameters<ServerInterceptor>[1]

export const PUBLIC_REQUEST_BYTES_MAX = 4096

export function preAuthInterceptor(
  port: ClientPort,
  authenticator: CallAuthenticator,
  toClientError: ErrorConverter,
): ServerInterceptor {
  return ({ path, requestStream }, call) => {
    const connection = port.find(call.getConnectionInfo())
    // `unauthenticated` is non-null while the connection still has to authenticate.
    if (connection.unauthenticated !== null && isPublicMethod(path)) limitRequestSize(call, PUBLIC_REQUEST_BYTES_MAX)
    else if (connection.unauthenticated !== null && !requestStream) {
      const guarded: ServerInterceptingCall = new ServerInterceptingCall(call, {
        start: (next) => next({ onReceiveMetadata }),
      })
      const onReceiveMetadata = (metadata: Metadata, pass: (metadata: Metadata) => void): void => {
        const context = new CallContext(
          connection,
          { metadata, getDeadline: () => call.getDeadline() },
          () => undefined,
        )
        const reject = (error: unknown): void => {
          guarded.sendStatus(statusOf(errorForClient(connection, toClientError(error, path))))
        }
        const authentication = authenticator.authenticate(path, context, metadata)
        if (authentication === null) pass(metadata)
        else authentication.then(() => pass(metadata), reject)
      }
      return guarded
    }
    // Returning the call unwrapped is allowed, and avoids all overhead.
    return call as ServerInterceptingCall
  }
}

/** Lowers the size limit of one call. grpc-js has only a server-wide limit, which must fit record batches. */
function limitRequestSize(call: Call, bytesMax: number): void {
  const internals = call as unknown as { maxReceiveMessageSize?: number; decoder?: { maxReadMessageLength?: number } }
  const { decoder } = internals
  invariant(
    typeof internals.maxReceiveMessageSize === 'number' && typeof decoder?.maxReadMessageLength === 'number',
    'this version of grpc-js keeps its limits elsewhere: adapt pre-auth-interceptor.ts',
  )
  internals.maxReceiveMessageSize = bytesMax
  decoder.maxReadMessageLength = bytesMax
}
