/**
 * Listens for peers and tracks the connections that they open.
 *
 * At most one control connection and one bulk connection per broker id carry messages.
 *
 * A newer connection replaces an older one only when it carries a frame after the hello (the handshake message). The
 * hello is not enough, because a peer may reach this broker by accident, when it dials another broker's outdated
 * address. That peer closes the new connection once it reads this broker's hello, and its existing connection to this
 * broker must survive.
 *
 * If two processes use the same broker id by mistake, the process that is already connected stays, unless only the new
 * process is registered in the metadata.
 */

import { createServer, type Server, type Socket } from 'node:net'
import { bind } from '../../runtime/bind.ts'
import { StartupError } from '../../runtime/startup-error.ts'
import type { Rejection } from '../handshake.ts'
import type { PeerCertificate } from '../peer-certificate.ts'
import { isDialable, type PeerAddress, type PeerIdentity } from '../peer-network.ts'
import { IncomingConnection, STOPPING } from './incoming-connection.ts'
import type { PeerContext } from './peer-context.ts'
import type { PeerLimits } from './peer-limits.ts'

export interface AcceptorListener {
  /** The peer at the other end of this broker's outgoing connections to `brokerId`; null if they are not up. */
  outgoingPeerOf(brokerId: number): PeerIdentity | null
  /**
   * Called when a peer sends a hello on its control connection, which it does after connecting or registering. The peer
   * is therefore running, and this broker can connect to it.
   */
  onPeerSeen(brokerId: number, address: PeerAddress | null): void
  /** Called when a peer announces that it will be unresponsive for up to `forMs`. */
  onPause(brokerId: number, forMs: number): void
}

/**
 * An accepted connection is closed after this many times `peerTimeoutMs` without data. Normally the peer closes it much
 * earlier.
 */
const SILENCE_TIMEOUT_FACTOR = 15

export class Acceptor {
  readonly #server: Server
  /** All open sockets, including those not yet ready for frames. */
  readonly #sockets = new Set<Socket>()
  readonly #connections = new Set<IncomingConnection>()
  #context: PeerContext | null = null
  #listener: AcceptorListener | null = null
  /** Starts reading from an accepted socket. Null before {@link begin}, so nothing is read until then. */
  #startReading: ((socket: Socket) => void) | null = null
  readonly #connectionsMax: number

  constructor(connectionsMax: number) {
    this.#connectionsMax = connectionsMax
    this.#server = createServer({ noDelay: true }, (socket) => this.#onSocket(socket))
  }

  /** Binds; connections wait until {@link begin}. Errors: StartupError PORT_IN_USE, LISTEN_FAILED. */
  async listen({ host, port }: PeerAddress): Promise<PeerAddress> {
    const bound = await bind(this.#server, { host, port }).catch((error: NodeJS.ErrnoException) => {
      throw listenError(host, port, error)
    })
    this.#server.on('error', (error) => this.#context?.logger.error({ error }, 'the peer socket failed'))
    return bound
  }

  /** Starts accepting connections, beginning with those already waiting. */
  begin(context: PeerContext, listener: AcceptorListener): void {
    this.#context = context
    this.#listener = listener
    const startReading = context.sockets.createAcceptHandler(
      {
        onReady: (socket, certificate) => this.#accept(socket, certificate, context),
        onRefused: ({ remoteAddress, remotePort }, reason) => {
          const remote = `${remoteAddress ?? '?'}:${remotePort ?? '?'}`
          context.onAuthenticationFailed()
          context.rejections.warn('refused a connection from a broker', reason, { remote })
        },
      },
      context.limits.handshakeTimeoutMs,
    )
    this.#startReading = startReading
    for (const socket of this.#sockets) if (!socket.destroyed) startReading(socket)
  }

  /** Called once per ping interval. Closes the connections that have been silent for too long. */
  tick(): void {
    if (this.#context === null) return
    const { peerTimeoutMs, pingIntervalMs } = this.#context.limits
    const ticksMax = Math.ceil((SILENCE_TIMEOUT_FACTOR * peerTimeoutMs) / pingIntervalMs)
    for (const connection of this.#connections) connection.tick(ticksMax)
  }

  /** See PeerNetwork.announcedAddressOf. */
  announcedAddressOf(brokerId: number): PeerAddress | null {
    for (const { peer, channel, address } of this.#connections) {
      if (peer?.brokerId !== brokerId || channel !== 'control' || address === null) continue
      if (isDialable(address) && this.#context?.listener.mayReplicate(peer)) return address
    }
    return null
  }

  /** Closes the connections that a broker has opened. */
  closeConnectionsFrom(brokerId: number, reason: string): void {
    for (const connection of this.#connections) {
      if (connection.peer?.brokerId === brokerId && connection.channel !== 'request') connection.close(reason)
    }
  }

  close(): Promise<void> {
    for (const connection of this.#connections) connection.close(STOPPING)
    for (const socket of this.#sockets) socket.destroy()
    return new Promise((resolve) => this.#server.close(() => resolve()))
  }

  #onSocket(socket: Socket): void {
    // Without an error listener, a connection reset would crash the process.
    socket.on('error', () => socket.destroy())
    if (this.#sockets.size >= this.#connectionsMax) {
      socket.destroy()
      this.#context?.rejections.warn('refused a connection', `${this.#connectionsMax} are already open`, {})
      return
    }
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    this.#startReading?.(socket)
  }

  #accept(socket: Socket, certificate: PeerCertificate | null, context: PeerContext): void {
    const connection = new IncomingConnection(context, socket, certificate, {
      admit: (channel, peer) => (channel === 'request' ? null : this.#duplicateIdRejection(context, peer)),
      onHello: ({ identity, address }, channel) => {
        if (channel === 'control') this.#listener?.onPeerSeen(identity.brokerId, address)
      },
      onFirstFrame: (candidate) => this.#replaceOlder(candidate),
      onPause: (brokerId, forMs) => this.#listener?.onPause(brokerId, forMs),
      onClosed: (closed) => this.#connections.delete(closed),
    })
    this.#connections.add(connection)
  }

  #replaceOlder(candidate: IncomingConnection): void {
    if (candidate.channel === 'request') return
    for (const other of this.#connections) {
      if (other === candidate || other.channel !== candidate.channel) continue
      if (other.peer?.brokerId === candidate.peer?.brokerId) other.close('a newer connection replaces it')
    }
  }

  /** Rejects the peer if its id is in use by another live process that takes precedence. */
  #duplicateIdRejection({ listener, limits }: PeerContext, candidate: PeerIdentity): Rejection | null {
    const { brokerId } = candidate
    const others = this.#processesOf(brokerId, limits).filter((each) => !isSameProcess(each, candidate))
    const [other] = others
    const isRegistered = (each: PeerIdentity): boolean => listener.mayReplicate(each)
    if (other === undefined || (isRegistered(candidate) && !others.some(isRegistered))) return null
    const reason = `two brokers have the id ${brokerId}: one with ${nameOf(other)} is connected, this one has ${nameOf(candidate)}`
    return { reason, code: 'BROKER_NOT_AVAILABLE' }
  }

  /** Processes connected with this id, in either direction, that have sent data recently. */
  #processesOf(brokerId: number, { peerTimeoutMs, pingIntervalMs }: PeerLimits): PeerIdentity[] {
    const dialled = this.#listener?.outgoingPeerOf(brokerId) ?? null
    const processes = dialled === null ? [] : [dialled]
    const silentTicksMax = Math.ceil(peerTimeoutMs / pingIntervalMs)
    for (const { peer, channel, silentTicks } of this.#connections) {
      if (peer?.brokerId === brokerId && channel !== 'request' && silentTicks <= silentTicksMax) processes.push(peer)
    }
    return processes
  }
}

function isSameProcess(left: PeerIdentity, right: PeerIdentity): boolean {
  return left.directoryId === right.directoryId && left.runs.at(-1) === right.runs.at(-1)
}

function nameOf({ directoryId, runs }: PeerIdentity): string {
  return `data directory ${directoryId}, run ${runs.at(-1)}`
}

function listenError(host: string, port: number, error: NodeJS.ErrnoException): StartupError {
  const details = { host, port: String(port) }
  const options = { details, cause: error }
  const hint = 'Stop the process that uses the port, or choose another port with the setting peer.listen.'
  return error.code === 'EADDRINUSE'
    ? new StartupError('PORT_IN_USE', `port ${port} on ${host} (for other brokers) is in use`, { ...options, hint })
    : new StartupError('LISTEN_FAILED', `cannot listen on ${host}:${port} for other brokers: ${error.message}`, options)
}
