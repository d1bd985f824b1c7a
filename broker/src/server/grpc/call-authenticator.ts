/**
 * Authenticates gRPC calls. It uses the `authorization` header if there is one, else the connection's client
 * certificate, else ANONYMOUS if that is allowed.
 */
import { Metadata } from '@grpc/grpc-js'
import { asStratalogError, REAUTHENTICATE_HEADER, SESSION_HEADER } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'
import { assertAuthorized, type CallAuthorization } from '../../service/request-context.ts'
import type { AuthenticationApi } from '../../service/security/authentication-api.ts'
import { HeaderAuthenticator } from '../../service/security/header-authenticator.ts'
import type { Session } from '../../service/security/session.ts'
import type { OutboundStream } from '../stream-call.ts'
import type { CallContext } from './call-context.ts'

export interface IncomingCall {
  readonly metadata: Metadata
  sendMetadata(metadata: Metadata): void
}

type StreamWithContext = Pick<OutboundStream<never>, 'fail' | 'onClose'> & { readonly context: CallContext }

/** The only service without authentication, because load balancers call it. */
const PUBLIC_SERVICE = '/grpc.health.v1.Health/'
const AUTHORIZATION_HEADER = 'authorization'
/**
 * A stream's initial metadata carries the session lifetime in this header. The client can then re-authenticate, or
 * reopen the stream, before the session expires.
 */
const LIFETIME_HEADER = 'stratalog-session-lifetime-ms'

export function isPublicMethod(path: string): boolean {
  return path.startsWith(PUBLIC_SERVICE)
}

export class CallAuthenticator {
  readonly #authentication: AuthenticationApi
  readonly #headerAuthenticator: HeaderAuthenticator

  constructor(authentication: AuthenticationApi, clock: Pick<Clock, 'monotonicMs'>) {
    this.#authentication = authentication
    this.#headerAuthenticator = new HeaderAuthenticator(authentication, clock)
  }

  /**
   * Authenticates a call, and keeps re-checking its authorization until the caller releases `context.authorization`.
   * @returns null if authentication completed synchronously. Errors: SASL_AUTHENTICATION_FAILED, or an error if this
   * broker's cluster metadata is stale.
   */
  authenticateAndWatch(path: string, context: CallContext, metadata: Metadata): Promise<void> | null {
    if (isPublicMethod(path))
      return this.#reauthenticate(path, context, metadata) ?? this.#authenticateIfPresent(context, metadata)
    const session = this.#sessionUnlessStale(path, context, metadata)
    if (session instanceof Promise)
      return session.then((resolvedSession) => this.#watchAndAssertAuthorized(context, resolvedSession, metadata))
    this.#watchAndAssertAuthorized(context, session, metadata)
    return null
  }

  /**
   * Like {@link authenticateAndWatch}, for a call whose request has not been read yet. It does not start the re-checks.
   */
  authenticate(path: string, context: CallContext, metadata: Metadata): Promise<unknown> | null {
    if (isPublicMethod(path)) return this.#authenticateIfPresent(context, metadata)
    const session = this.#sessionUnlessStale(path, context, metadata)
    return session instanceof Promise ? session : null
  }

  /**
   * Starts a stream once it is authenticated, and fails the stream if its authorization is revoked later.
   * @param work serves the stream; must not throw.
   */
  beginStream(path: string, stream: StreamWithContext, call: IncomingCall, work: () => void): void {
    if (isPublicMethod(path)) {
      void this.#authenticateIfPresent(stream.context, call.metadata)
      work()
      return
    }
    const begin = (authenticated: Session): void => {
      const session = authenticated.forRequest()
      const authorization = this.#watchAuthorization(stream.context, session, call.metadata)
      stream.onClose(() => authorization.release())
      authorization.onRevoked((error) => stream.fail(error))
      const { revocation } = authorization
      if (revocation !== null) {
        stream.fail(revocation)
        return
      }
      announceLifetime(session, call)
      work()
    }
    const session = this.#sessionUnlessStale(path, stream.context, call.metadata)
    if (!(session instanceof Promise)) {
      begin(session)
      return
    }
    session.then(
      (resolvedSession) => {
        if (!stream.context.signal.aborted) begin(resolvedSession)
      },
      (error: unknown) => stream.fail(asStratalogError(error)),
    )
  }

  /**
   * Extends the sessions of the client's open calls on this connection, like Kafka's re-authentication (KIP-368).
   * @returns null if there is nothing to do.
   */
  #reauthenticate(path: string, context: CallContext, metadata: Metadata): Promise<void> | null {
    const { reauthorizer } = this.#authentication
    if (metadata.get(REAUTHENTICATE_HEADER).length === 0 || !reauthorizer.hasRenewableCalls(context.connection))
      return null
    return Promise.resolve(this.#sessionUnlessStale(path, context, metadata)).then((session) => {
      const key = renewalKeyOf(session, metadata)
      if (key !== null) reauthorizer.renew(context.connection, key, session.forRequest())
    })
  }

  /** Optional authentication for public methods. The call is never rejected, but credentials are used if present. */
  #authenticateIfPresent(context: CallContext, metadata: Metadata): Promise<void> | null {
    const { unauthenticated } = context.connection
    unauthenticated?.allowToStayOpen()
    if (unauthenticated === null || metadata.get(AUTHORIZATION_HEADER).length === 0) return null
    const done = (): void => undefined
    return Promise.resolve(this.#sessionOf(context, metadata)).then(done, done)
  }

  #sessionUnlessStale(path: string, context: CallContext, metadata: Metadata): Session | Promise<Session> {
    const staleError = this.#authentication.staleGate.admit(context, path)
    return staleError === null ? this.#sessionOf(context, metadata) : Promise.reject(staleError)
  }

  #sessionOf(context: CallContext, metadata: Metadata): Session | Promise<Session> {
    const header = this.#authentication.isOff ? undefined : metadata.get(AUTHORIZATION_HEADER)[0]
    return this.#headerAuthenticator.sessionOf(context, header === undefined ? null : String(header))
  }

  #watchAndAssertAuthorized(context: CallContext, session: Session, metadata: Metadata): void {
    this.#watchAuthorization(context, session.forRequest(), metadata)
    assertAuthorized(context)
  }

  #watchAuthorization(context: CallContext, session: Session, metadata: Metadata): CallAuthorization {
    context.principal = session.principal
    context.authorization = this.#authentication.reauthorizer.watch(context, session, renewalKeyOf(session, metadata))
    return context.authorization
  }
}

/**
 * Returns the key by which a re-authentication finds the calls of this session. Null if the session does not expire or
 * its client does not re-authenticate.
 */
function renewalKeyOf({ principal, mechanism, endsAtMs }: Session, metadata: Metadata): string | null {
  const sessionId = endsAtMs === null ? undefined : metadata.get(SESSION_HEADER)[0]
  return sessionId === undefined ? null : JSON.stringify([sessionId, mechanism, principal.kind, principal.name])
}

function announceLifetime({ remainingMs }: Session, call: IncomingCall): void {
  if (remainingMs === null) return
  const initialMetadata = new Metadata()
  initialMetadata.set(LIFETIME_HEADER, String(remainingMs))
  call.sendMetadata(initialMetadata)
}
