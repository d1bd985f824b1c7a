/** The context of a client request: its principal, connection and deadline. */

import type { HostPort } from '../config/host-port.ts'
import { type ListenerSecurity, MAIN_LISTENER } from '../config/listener-security.ts'
import type { ByteBudget } from '../runtime/byte-budget.ts'
import type { CertificateIdentity } from '../runtime/certificate-identity.ts'
import type { FetchAccount } from '../runtime/fetch-memory.ts'
import type { CallAuthorization } from '../security/call-authorization.ts'
import type { Principal } from '../security/principal.ts'

export { CLUSTER } from '../security/access-control.ts'
export {
  assertAuthorized,
  type CallAuthorization,
  interruptionOf,
  revocationOf,
  unlessInterrupted,
  whileAuthorized,
} from '../security/call-authorization.ts'
export { ANONYMOUS, IN_PROCESS_PRINCIPAL, type Principal } from '../security/principal.ts'

/** Each call has one context. A stream keeps it for its whole lifetime. */
export interface RequestContext {
  readonly connection: ClientConnection
  readonly principal: Principal
  /** Empty when the client gave none. */
  readonly clientId: string
  /** The call's deadline as a time on the host's clock; null = no deadline. */
  readonly deadlineMs: number | null
  /** Aborted when the client no longer waits for the response. */
  readonly signal: AbortSignal
  /**
   * Signals that the caller has lost its session or a permission, so that an open stream or a waiting call can end.
   * Null or absent = the call is not watched.
   */
  readonly authorization?: CallAuthorization | null
  /**
   * Calls `listener` if the call ends before a complete, successful response was handed to the connection.
   */
  onResponseLost?(listener: () => void): void
  /**
   * Throttles an over-quota client after the response; 0 = no throttling. Absent if the protocol delays the call
   * itself.
   */
  throttle?(waitMs: number): void
  /**
   * Whether a request to create or delete partitions is rejected if the client is over its quota. Otherwise the request
   * is executed, and the client is throttled afterwards.
   */
  readonly acceptsQuotaErrors?: boolean
}

/** One of the addresses at which the broker serves clients. */
export interface Listener {
  readonly name: string
  /** The address advertised to clients. If null, each client is given the address at which it reached this broker. */
  readonly advertised: HostPort | null
  /** Absent if the listener follows the settings `tls` and `auth`. */
  readonly security?: ListenerSecurity | undefined
  /** Another broker's address for clients of this listener; null = its registered address. */
  addressOf(brokerId: number): HostPort | null
}

/** Creates the default listener. It is the only one, unless the setting `listeners` defines more. */
export function defaultListener(advertised: HostPort | null): Listener {
  return { name: MAIN_LISTENER, advertised, addressOf: () => null }
}

/** A connection that must authenticate and has not yet done so. */
export interface UnauthenticatedConnection {
  /** Records that the client has authenticated. */
  markAuthenticated(): void
  /**
   * Records a request that needs no authentication, such as a health check. The connection may then stay open while
   * there is capacity.
   */
  allowToStayOpen(): void
  /** Calls `listener` once, when the client has authenticated. */
  onLogin(listener: () => void): void
  /** Records that the client has cancelled a call, and closes the connection if it does so too often. */
  onCallCancelled(): void
}

export interface ClientConnection {
  readonly listener: Listener
  /** Null until the protocol is identified. Absent for in-process clients, which use gRPC. */
  readonly protocol?: string | null
  /** `HOST:PORT`, for logs and descriptions. */
  readonly clientAddress: string
  /** The address at which the client reached this broker. */
  readonly brokerAddress: HostPort
  readonly isEncrypted: boolean
  /** Whether the current HTTP request came through a trusted proxy that received it over TLS. */
  isTlsProxied?: boolean
  /**
   * Whether the client is served without credentials although it could authenticate. The cluster health report lists
   * such clients.
   */
  hasNoLogin?: boolean
  /** The principal of the client's TLS certificate; null if it has none. */
  readonly certificatePrincipal: Principal | null
  /** When that certificate expires, in ms since 1970. */
  readonly certificateExpiresAtMs: number | null
  /** The certificate's identity, against which revocations are matched. */
  readonly certificate?: CertificateIdentity | null
  /**
   * Set while the connection still has to authenticate, during which its memory is restricted. Null once it has
   * authenticated, or if authentication is not required.
   */
  readonly unauthenticated: UnauthenticatedConnection | null
  /** Limits the connection's unacknowledged batches, which also count against the broker's budget. */
  readonly produceBudget: ByteBudget
  /** Limits the record bytes that the connection's fetch streams and plain-record reads have not sent yet. */
  readonly fetchBudget: ByteBudget
  /** Every read for this connection reserves its memory here first. */
  readonly fetchAccount: FetchAccount
  destroy(): void
}
