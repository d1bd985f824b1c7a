/**
 * Listens for client connections, limits their number, and gives each connection its own memory budgets.
 *
 * A connection waits until the broker is ready. Its first bytes then select the protocol server, which receives the
 * socket with those bytes unread. For TLS, the same detection runs on the decrypted bytes, unless ALPN has selected the
 * protocol.
 *
 * If its protocol has pings, a client is considered dead when nothing has arrived from it for {@link SILENCE_MS}. Any
 * traffic counts, not only ping responses. A client responds to a ping only after receiving all earlier data, which can
 * take minutes on a slow link. In the meantime it still sends flow-control credit and window updates.
 */

import { createServer, type Server, type Socket } from 'node:net'
import type { HostPort } from '../../config/host-port.ts'
import { bind } from '../../runtime/bind.ts'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { Listeners } from '../../runtime/listeners.ts'
import type { Logger } from '../../runtime/logger.ts'
import { RateLimitedWarnings } from '../../runtime/rate-limited-warnings.ts'
import { StartupError } from '../../runtime/startup-error.ts'
import type { ConnectionStatistics } from '../../service/metrics/client-readings.ts'
import {
  type ClientConnection,
  defaultListener,
  IN_PROCESS_PRINCIPAL,
  type Listener,
} from '../../service/request-context.ts'
import { ConnectionCounts, type ConnectionLimits } from './connection-counts.ts'
import {
  type ConnectionBudgets,
  type ConnectionEnds,
  connectionKey,
  endConnection,
  PortConnection,
  withoutIpv4Mapping,
} from './port-connection.ts'
import type { PreAuthConnections } from './pre-auth-connections.ts'
import { type Protocol, protocolOf } from './protocol-detection.ts'
import { type ClientTls, TlsHandshakes } from './tls-handshakes.ts'

export interface PortLimits extends ConnectionLimits, ConnectionBudgets {
  /** Idle time after which a client is considered dead, in ms. Default: {@link SILENCE_MS}. */
  readonly silenceMs?: number
}

/** Serves the connections of one protocol. */
export interface ConnectionServer {
  /** Whether the protocol has pings. If not, the server must close idle connections itself. */
  readonly hasPings?: boolean
  accept(socket: Socket, connection: ClientConnection): void
  /** Closes each connection gracefully, after its pending responses. */
  endConnections?(): void
  /** Aborts whatever is still in flight, before the port destroys the sockets. */
  cutOff?(): void
}

/** Returns the delay in ms before a new connection from the address is served, or null to reject it. */
export type ConnectionRateLimiter = (address: string) => number | null

/** The default silence timeout: three gRPC ping intervals. */
export const SILENCE_MS = 90_000
/**
 * The listen backlog, which the kernel caps at `net.core.somaxconn`. With Node's default of 511, a busy broker resets
 * some connections when all clients reconnect together.
 */
const BACKLOG = 4096
/** How often per silence timeout each connection is checked for activity. */
const CHECKS_PER_TIMEOUT = 9
/** Number of activity checks within which a client's protocol must be identified, including any TLS handshake. */
const UNIDENTIFIED_CHECKS = 3

export class ClientPort {
  readonly #limits: PortLimits
  readonly #logger: Logger
  readonly #counts: ConnectionCounts
  readonly #listeningSockets: Server[] = []
  readonly #servers = new Map<Protocol, ConnectionServer>()
  readonly #connections = new Map<string, PortConnection>()
  readonly #allClosed = new Listeners()
  readonly #timer: NodeJS.Timeout
  readonly #warnings: RateLimitedWarnings
  readonly #tls: ClientTls | null
  readonly #handshakes: TlsHandshakes | null
  /** Connections whose protocol is not identified yet. */
  readonly #unidentified = new Set<PortConnection>()
  #connectionWaitMs: ConnectionRateLimiter = () => 0
  #preAuthConnections: PreAuthConnections | null = null
  #isServing = false
  #stopping: Promise<void> | null = null

  /** @param tls null for plaintext only. */
  constructor(limits: PortLimits, logger: Logger, tls: ClientTls | null = null) {
    this.#limits = limits
    this.#logger = logger
    this.#warnings = new RateLimitedWarnings(logger, SYSTEM_CLOCK)
    this.#tls = tls
    this.#handshakes = tls === null ? null : this.#newHandshakes(tls)
    this.#counts = new ConnectionCounts(limits, logger)
    this.#timer = setInterval(
      () => this.#closeUnresponsive(),
      (limits.silenceMs ?? SILENCE_MS) / CHECKS_PER_TIMEOUT,
    ).unref()
  }

  /** Number of open connections. */
  get size(): number {
    return this.#connections.size
  }

  /** Connections whose protocol is identified. */
  get identified(): readonly ClientConnection[] {
    return [...this.#connections.values()].filter((connection) => !this.#unidentified.has(connection))
  }

  /** Connection counts for the metrics. */
  get statistics(): ConnectionStatistics {
    const counts = new Map(Array.from(this.#servers.keys(), (protocol) => [protocol as string, 0]))
    for (const { protocol } of this.#connections.values()) {
      if (protocol !== null) counts.set(protocol, (counts.get(protocol) ?? 0) + 1)
    }
    const { openedCount, refusedCount } = this.#counts
    return { counts, openedCount, refusedCount }
  }

  /** Registers a protocol's server. Call it before {@link admit}. */
  serve(protocol: Protocol, server: ConnectionServer): void {
    this.#servers.set(protocol, server)
  }

  /**
   * Starts accepting connections. They are served once {@link admit} is called. Port 0 selects any free port.
   *
   * Errors: StartupError PORT_IN_USE, LISTEN_FAILED.
   */
  async listen({ host, port }: HostPort, listener: Listener = defaultListener(null)): Promise<HostPort> {
    const server = createServer({ noDelay: true }, (socket) => this.#onConnection(socket, listener))
    this.#listeningSockets.push(server)
    const bound = await bind(server, { host, port, backlog: BACKLOG }).catch((error: NodeJS.ErrnoException) => {
      throw listenError(host, port, error)
    })
    server.on('error', (error) => this.#logger.error({ error }, 'listening socket failed'))
    return bound
  }

  /** Limits the rate of new connections. Call it before {@link admit}. */
  limitRate(waitMs: ConnectionRateLimiter): void {
    this.#connectionWaitMs = waitMs
  }

  /** Requires connections to authenticate, except on exempt listeners. Call it before {@link admit}. */
  requireAuthentication(preAuthConnections: PreAuthConnections): void {
    this.#preAuthConnections = preAuthConnections
  }

  /** Serves all connections from now on. */
  admit(): void {
    this.#isServing = true
    for (const connection of [...this.#unidentified]) this.#beginServing(connection)
  }

  /** Closes the connections whose client certificate is revoked, and with them all their streams and requests. */
  closeRevoked(): void {
    for (const connection of this.#connections.values()) {
      const { certificate, clientAddress: peer } = connection
      if (certificate === null || !this.#tls?.revoked?.has(certificate)) continue
      this.#warnings.warn({ peer, serial: certificate.serial }, 'closed a connection whose certificate is revoked')
      connection.destroy()
    }
  }

  /** Finds a connection by its addresses. If it has just closed, returns a new connection object without a socket. */
  find(ends: ConnectionEnds): ClientConnection {
    return this.#connections.get(connectionKey(ends)) ?? new PortConnection(null, defaultListener(null), this.#limits)
  }

  /**
   * Creates an in-process connection without a socket.
   * @param address the address advertised to its client.
   */
  localConnection(address: HostPort): ClientConnection {
    const connection = new PortConnection(null, defaultListener(address), this.#limits)
    connection.certificatePrincipal = IN_PROCESS_PRINCIPAL
    return connection
  }

  /**
   * Stops accepting and closes connections gracefully, aborting them after `graceMs`. Further calls wait for the first
   * one.
   */
  stop(graceMs: number): Promise<void> {
    this.#stopping ??= this.#stop(graceMs)
    return this.#stopping
  }

  async #stop(graceMs: number): Promise<void> {
    for (const server of this.#listeningSockets) server.close()
    clearInterval(this.#timer)
    this.#handshakes?.close()
    for (const connection of this.#unidentified) connection.destroy()
    for (const server of this.#servers.values()) server.endConnections?.()
    const abortTimer = setTimeout(() => {
      for (const server of this.#servers.values()) server.cutOff?.()
      for (const connection of this.#connections.values()) connection.destroy()
    }, graceMs)
    if (this.#connections.size > 0) await this.#allClosed.next()
    clearTimeout(abortTimer)
  }

  #onConnection(socket: Socket, listener: Listener): void {
    // Without a listener, a connection reset would crash the process.
    socket.on('error', () => socket.destroy())
    const address = withoutIpv4Mapping(socket.remoteAddress ?? '')
    const waitMs = this.#isServing ? this.#connectionWaitMs(address) : 0
    if (waitMs === null) this.#counts.refuse({ address, quota: 'connection_creation_rate' })
    if (waitMs === null || !this.#counts.add(address)) {
      socket.destroy()
      return
    }
    const key = connectionKey(socket)
    const connection = new PortConnection(socket, listener, this.#limits, () => {
      const fields = { peer: connection.clientAddress, setting: 'limits.fetch.outstanding.bytes' }
      this.#warnings.warn(
        fields,
        'closed a connection that did not read its responses while other readers waited for memory',
      )
    })
    this.#connections.set(key, connection)
    this.#unidentified.add(connection)
    socket.once('close', () => {
      this.#counts.remove(address)
      this.#unidentified.delete(connection)
      this.#connections.delete(key)
      if (this.#connections.size === 0) this.#allClosed.notify()
    })
    if (waitMs > 0) setTimeout(() => this.#beginServing(connection), waitMs).unref()
    else if (this.#isServing) this.#beginServing(connection)
  }

  #beginServing(connection: PortConnection): void {
    if (connection.socket?.destroyed !== false) return
    if (this.#preAuthConnections !== null && !this.#admitsAnonymous(connection.listener)) {
      connection.awaitAuthentication(this.#preAuthConnections, (reason) => {
        this.#logger.debug({ peer: connection.clientAddress, reason }, 'closed an unauthenticated connection')
        connection.destroy()
      })
    }
    this.#identify(connection)
  }

  #admitsAnonymous({ security }: Listener): boolean {
    if (security === undefined || security.requiresCredentials) return false
    return !security.requiresTls || this.#tls?.clientCertificates !== 'required'
  }

  /** Hands the socket to its protocol server as soon as enough bytes have arrived. */
  #identify(connection: PortConnection): void {
    const { socket } = connection
    if (socket === null) return
    let head: Buffer = Buffer.alloc(0)
    const detect = (): void => {
      const chunk = socket.read() as Buffer | null
      if (chunk === null) return
      head = head.length === 0 ? chunk : Buffer.concat([head, chunk])
      const protocol = protocolOf(head)
      if (protocol === 'unclear') return
      socket.off('readable', detect)
      socket.unshift(head)
      if (protocol === 'tls' && this.#handshakes !== null && !connection.isEncrypted) this.#handshakes.accept(socket)
      else if (protocol === 'tls' || protocol === null) this.#rejectUnsupportedProtocol(connection, socket, head)
      else this.#serve(connection, socket, protocol)
    }
    socket.on('readable', detect)
  }

  #serve(connection: PortConnection, socket: Socket, protocol: Protocol): void {
    this.#unidentified.delete(connection)
    connection.protocol = protocol
    const server = this.#servers.get(protocol)
    const lacksTls = !connection.isEncrypted && connection.listener.security?.requiresTls !== false
    if (this.#tls?.isRequired && lacksTls) {
      const missing = protocol === 'kafka' ? 'security.protocol = SSL or SASL_SSL' : 'tls'
      const fields = { peer: connection.clientAddress, protocol, missing }
      this.#warnings.warn(fields, 'rejected a plaintext connection because TLS is required')
      endConnection(socket)
    } else if (server === undefined) {
      endConnection(socket)
    } else {
      if (this.#tls !== null && lacksTls) {
        this.#warnings.warn({ peer: connection.clientAddress, protocol }, 'a client still connects without TLS')
      }
      connection.hasLivenessCheck = server.hasPings ?? false
      server.accept(socket, connection)
    }
  }

  #rejectUnsupportedProtocol(connection: PortConnection, socket: Socket, head: Buffer): void {
    this.#unidentified.delete(connection)
    const { clientAddress: peer } = connection
    if (protocolOf(head) === 'tls' && this.#tls === null) {
      this.#warnings.warn({ peer }, 'refused a TLS client because tls = off')
    } else {
      this.#logger.debug({ peer, firstBytes: head.toString('latin1', 0, 16) }, 'unsupported protocol')
    }
    endConnection(socket)
  }

  #newHandshakes(tls: ClientTls): TlsHandshakes {
    return new TlsHandshakes(tls, {
      onSecure: (client) => {
        const connection = this.#connections.get(connectionKey(client.socket))
        if (connection === undefined || !this.#unidentified.has(connection)) {
          client.socket.destroy()
          return
        }
        connection.markSecured(client)
        if (client.protocol === null) this.#identify(connection)
        else this.#serve(connection, client.socket, client.protocol)
      },
      onRefused: (peer, reason) => {
        tls.onAuthenticationFailed?.()
        this.#warnings.warn({ peer, reason }, 'refused a client during the TLS handshake')
      },
    })
  }

  #closeUnresponsive(): void {
    // Clients are not pinged until the broker is ready, so their silence means nothing before then.
    if (!this.#isServing) return
    for (const connection of this.#connections.values()) {
      const isIdentificationOverdue =
        this.#unidentified.has(connection) && ++connection.unidentifiedCheckCount > UNIDENTIFIED_CHECKS
      if (
        !isIdentificationOverdue &&
        (!connection.hasLivenessCheck || connection.countIdleChecks() <= CHECKS_PER_TIMEOUT)
      )
        continue
      this.#logger.debug({ peer: connection.clientAddress }, 'closed the connection of an unresponsive client')
      connection.destroy()
    }
  }
}

function listenError(host: string, port: number, error: NodeJS.ErrnoException): StartupError {
  const details = { host, port: String(port) }
  return error.code === 'EADDRINUSE'
    ? new StartupError('PORT_IN_USE', `port ${port} on ${host} is in use by another process`, { details, cause: error })
    : new StartupError('LISTEN_FAILED', `cannot listen on ${host}:${port}: ${error.message}`, { details, cause: error })
}
