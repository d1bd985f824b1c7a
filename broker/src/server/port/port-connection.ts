/** A client connection: its addresses, budgets and idle tracking. */

import type { Socket } from 'node:net'
import type { HostPort } from '../../config/host-port.ts'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import type { CertificateIdentity } from '../../runtime/certificate-identity.ts'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import { IN_PROCESS_ADDRESS } from '../../runtime/in-process-client.ts'
import type { Live } from '../../runtime/live.ts'
import { sentBytesOf } from '../../runtime/socket-progress.ts'
import type { ClientConnection, Listener, Principal, UnauthenticatedConnection } from '../../service/request-context.ts'
import type { PreAuthConnection, PreAuthConnections } from './pre-auth-connections.ts'
import type { Protocol } from './protocol-detection.ts'
import type { SecureClient } from './tls-handshakes.ts'

const LINGER_MS = 5000

export interface ConnectionBudgets {
  /** Limit on one connection's produced bytes that are not acknowledged yet. */
  readonly produceInFlightBytes: Live<number>
  /** Limit on one connection's outstanding fetch bytes. */
  readonly fetchOutstandingBytes: Live<number>
  /** `produceBudget` and `fetchMemory` are shared by all connections. Default: no limit. */
  readonly produceBudget?: ByteBudget
  readonly fetchMemory?: FetchMemory
}

/** Identifies a connection by both ends, because a client can connect from one port to several listeners. */
export interface ConnectionEnds {
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

export function connectionKey({ localAddress, localPort, remoteAddress, remotePort }: ConnectionEnds): string {
  return `${localAddress}:${localPort} ${remoteAddress}:${remotePort}`
}

export class PortConnection implements ClientConnection {
  readonly listener: Listener
  readonly clientAddress: string
  readonly brokerAddress: HostPort
  readonly produceBudget: ByteBudget
  readonly fetchBudget: ByteBudget
  readonly fetchAccount: FetchAccount
  isEncrypted = false
  hasNoLogin = false
  certificatePrincipal: Principal | null = null
  certificateExpiresAtMs: number | null = null
  certificate: CertificateIdentity | null = null
  /** Null until the protocol is identified. */
  protocol: Protocol | null = null
  /**
   * Whether the broker closes the connection if the client stays silent. True if the protocol has pings or is not
   * identified yet.
   */
  hasLivenessCheck = true
  /** Number of liveness checks at which the protocol was still unidentified. */
  unidentifiedCheckCount = 0
  readonly #tcpSocket: Socket | null
  #preAuth: PreAuthConnection | null = null
  #socket: Socket | null
  #receivedBytes = 0
  #idleCheckCount = 0

  /** @param onStall is called before the connection is closed for holding fetch memory that others need. */
  constructor(socket: Socket | null, listener: Listener, budgets: ConnectionBudgets, onStall: () => void = () => {}) {
    this.#tcpSocket = socket
    this.#socket = socket
    this.listener = listener
    this.clientAddress =
      socket === null ? IN_PROCESS_ADDRESS : `${withoutIpv4Mapping(socket.remoteAddress ?? '')}:${socket.remotePort}`
    this.brokerAddress = { host: withoutIpv4Mapping(socket?.localAddress ?? ''), port: socket?.localPort ?? 0 }
    this.produceBudget = new ByteBudget(budgets.produceInFlightBytes, budgets.produceBudget)
    this.fetchBudget = new ByteBudget(budgets.fetchOutstandingBytes)
    this.fetchAccount = new FetchAccount(budgets.fetchMemory ?? new FetchMemory(Number.POSITIVE_INFINITY), () => {
      onStall()
      this.destroy()
    })
    if (socket !== null) this.fetchAccount.trackProgress(() => sentBytesOf(socket))
  }

  /** The socket to read the client's data from; null for a closed connection. */
  get socket(): Socket | null {
    return this.#socket
  }

  /** Non-null while the connection still has to authenticate. */
  get unauthenticated(): UnauthenticatedConnection | null {
    return this.#preAuth
  }

  /**
   * Requires the connection to authenticate in time.
   * @param close closes the connection.
   */
  awaitAuthentication(preAuthConnections: PreAuthConnections, close: (reason: string) => void): void {
    const preAuth = preAuthConnections.add(close)
    this.#preAuth = preAuth
    preAuth.onLogin(() => {
      this.#preAuth = null
    })
    this.#tcpSocket?.once('close', () => preAuth.onClosed())
  }

  /** Called when the TLS handshake is complete. */
  markSecured({ socket, principal, expiresAtMs, certificate }: SecureClient): void {
    this.certificate = certificate
    this.#socket = socket
    this.isEncrypted = true
    this.certificatePrincipal = principal
    this.certificateExpiresAtMs = expiresAtMs
    if (principal !== null) this.#preAuth?.markAuthenticated()
  }

  destroy(): void {
    this.#socket?.destroy()
  }

  /** @returns the number of consecutive checks that found no new input. */
  countIdleChecks(): number {
    // HTTP/2 and TLS read directly from the socket's handle without `data` events, but the handle counts the bytes.
    const receivedBytes = this.#tcpSocket?.bytesRead ?? 0
    this.#idleCheckCount = receivedBytes === this.#receivedBytes ? this.#idleCheckCount + 1 : 0
    this.#receivedBytes = receivedBytes
    return this.#idleCheckCount
  }
}

/** Strips the IPv4-mapped prefix: a dual-stack socket reports 10.0.0.1 as `::ffff:10.0.0.1`. */
export function withoutIpv4Mapping(address: string): string {
  return address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address
}

/**
 * Closes a connection gracefully, after pending writes.
 *
 * Further input is read and discarded for up to five seconds. Unread input would make the operating system reset the
 * connection, and the reset would overtake the last responses.
 *
 * @param afterMs delays the close, because some clients drop a response that arrives together with the close.
 */
export function endConnection(socket: Socket, afterMs = 0): void {
  const timers = [setTimeout(() => socket.destroy(), afterMs + LINGER_MS).unref()]
  if (afterMs === 0) socket.end()
  else timers.push(setTimeout(() => socket.end(), afterMs).unref())
  socket.once('close', () => timers.forEach(clearTimeout))
  socket.resume()
}
