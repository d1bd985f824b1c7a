/** Who asks, from where, and for how long. */
import type { HostPort } from '../config/host-port.ts'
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
export { ANONYMOUS, OWN_PROGRAM, type Principal } from '../security/principal.ts'

/** One per call; a stream has one for its whole life. */
export interface RequestContext {
  readonly connection: ClientConnection
  readonly principal: Principal
  /** Empty when the client gave none. */
  readonly clientId: string
  /** On the broker's clock; null = the client waits for ever. */
  readonly deadlineMs: number | null
  /** Aborted when nobody waits for the answer any more. */
  readonly signal: AbortSignal
  /** Tells streams and waits that the caller has lost its session or a permission. Null or absent: the call is not watched. */
  readonly authorization?: CallAuthorization | null
  /** Calls `listener` if the call ends without its complete, successful response having been handed to the connection. */
  onResponseLost?(listener: () => void): void
  /** Makes the client wait after the answer, as it is over a quota; absent where calls wait themselves. 0 = it need not wait. */
  throttle?(waitMs: number): void
  /** Whether a change over the quota is refused; else it is made, and the client waits afterwards. */
  readonly takesQuotaErrors?: boolean
}

/** One of the addresses at which the broker serves clients. */
export interface Listener {
  readonly name: string
  /** Null: each client is given the address at which it reached this broker. */
  readonly advertised: HostPort | null
  /** Where clients of this listener reach another broker; null: at the address that it has registered. */
  addressOf(brokerId: number): HostPort | null
}

/** The only one unless the setting `listeners` names more. */
export function defaultListener(advertised: HostPort | null): Listener {
  return { name: 'CLIENT', advertised, addressOf: () => null }
}

/** A connection over which somebody must log in. */
export interface Newcomer {
  /** Somebody has. */
  loggedIn(): void
  /** It asks for what is open to all, such as the broker's health: it may last without a login, while there is room. */
  mayStay(): void
  /** @param listener is called once. */
  onLogin(listener: () => void): void
}

export interface ClientConnection {
  readonly listener: Listener
  /** `HOST:PORT`, for logs and descriptions. */
  readonly clientAddress: string
  /** The address at which the client reached this broker. */
  readonly brokerAddress: HostPort
  readonly isEncrypted: boolean
  /** Whether the current HTTP request came through a trusted proxy that received it over TLS. */
  isTlsProxied?: boolean
  /** Whether its client is served without a login, though it could log in; the health of the cluster names such clients. */
  hasNoLogin?: boolean
  /** Whom the client's TLS certificate names; null when it has none. */
  readonly certificatePrincipal: Principal | null
  /** When that certificate expires, in ms since 1970. */
  readonly certificateExpiresAtMs: number | null
  /** What a revocation of that certificate would match. */
  readonly certificate?: CertificateIdentity | null
  /** Null once somebody has logged in, and where nobody must: the client is then given memory as it needs. */
  readonly newcomer: Newcomer | null
  /** For batches received over it and not yet answered. It counts against the broker's budget, too. */
  readonly produceBudget: ByteBudget
  /** Flow control: record bytes that its fetch streams and plain-record reads have not sent yet. */
  readonly fetchBudget: ByteBudget
  /** Every read for this connection reserves its memory here first. */
  readonly fetchAccount: FetchAccount
  destroy(): void
}
