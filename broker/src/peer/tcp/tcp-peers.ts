/**
 * The peer network over TCP: each broker sends over the connections that it has opened.
 *
 * ```
 *  this broker                                  peer
 *   link   ── control: votes, heartbeats, acks, requests ────────►  acceptor
 *          ◄─ responses, pongs ──
 *          ── bulk: appends, snapshots ──────────────────────────►
 *   acceptor ◄── control, bulk ───────────────────────────────── link
 * ```
 * All messages sent to one peer in one turn of the event loop are combined into one frame per connection. For example,
 * the heartbeats of a thousand Raft groups share one frame. See docs/peer-protocol.md.
 */

import { invariant, StratalogError } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import { brokerOfNode } from '../../replication/raft-ids.ts'
import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts'
import type { Logger } from '../../runtime/logger.ts'
import { encodeFrame } from '../frame-codec.ts'
import type { PeerAddress, PeerIdentity, PeerListener, PeerNetwork, PeerResponse, PeerRoute } from '../peer-network.ts'
import { PeerStats } from '../peer-stats.ts'
import { bodyTooLargeError, timeoutError, unreachableError } from '../request-errors.ts'
import { Acceptor } from './acceptor.ts'
import { STOPPING } from './incoming-connection.ts'
import { OutgoingConnection } from './outgoing-connection.ts'
import { encodePause, PAUSE_ANNOUNCEMENT } from './pause-announcement.ts'
import type { PeerContext } from './peer-context.ts'
import { PEER_LIMITS, type PeerLimits } from './peer-limits.ts'
import { PeerLink } from './peer-link.ts'
import { RejectionLog } from './rejection-log.ts'
import { PLAIN_SOCKETS, type SocketFactory } from './socket-factory.ts'

export interface TcpPeersOptions {
  readonly host: string
  /** 0 selects any free port. */
  readonly port: number
  /** Returns this broker's identity; called for every handshake. Its broker id never changes. */
  readonly identity: () => PeerIdentity
  readonly logger: Logger
  /** Default: the clock of this process. */
  readonly clock?: Clock
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  /** Creates the sockets. The default uses no encryption. */
  readonly sockets?: SocketFactory
  readonly limits?: Partial<PeerLimits>
  /** Called for each incoming connection that lacks a valid broker certificate. */
  readonly onAuthenticationFailed?: () => void
}

type BaseContext = Omit<PeerContext, 'listener' | 'advertised'>

export class TcpPeers implements PeerNetwork {
  readonly address: PeerAddress
  readonly #baseContext: BaseContext
  readonly #acceptor: Acceptor
  readonly #links = new Map<number, PeerLink>()
  readonly #requestAborters = new Set<() => void>()
  #routes: ReadonlyMap<number, PeerRoute> = new Map()
  #context: PeerContext | null = null
  /** Messages that could not be sent. The next flush reports them to the listener. */
  #unsent: Message<Buffer>[] = []
  #scheduledFlush: NodeJS.Immediate | null = null
  #cancelTicks: (() => void) | null = null
  #isClosed = false

  private constructor(baseContext: BaseContext, acceptor: Acceptor, address: PeerAddress) {
    this.#baseContext = baseContext
    this.#acceptor = acceptor
    this.address = address
  }

  /** Binds the port. No traffic is handled until {@link begin}. Errors: StartupError PORT_IN_USE, LISTEN_FAILED. */
  static async start(options: TcpPeersOptions): Promise<TcpPeers> {
    const { host, port, identity, logger, random, clock = SYSTEM_CLOCK, sockets = PLAIN_SOCKETS } = options
    const limits = { ...PEER_LIMITS, ...options.limits }
    const rejections = new RejectionLog(logger)
    const acceptor = new Acceptor(limits.connectionsMax)
    const address = await acceptor.listen({ host, port })
    const { onAuthenticationFailed = () => undefined } = options
    const stats = new PeerStats()
    const baseContext = { identity, logger, random, clock, sockets, limits, rejections, stats, onAuthenticationFailed }
    return new TcpPeers(baseContext, acceptor, address)
  }

  begin(listener: PeerListener, advertised: PeerAddress = this.address): void {
    invariant(this.#context === null && !this.#isClosed, 'the peer network is already started or closed')
    const context = { ...this.#baseContext, listener, advertised }
    this.#context = context
    this.#acceptor.begin(context, {
      outgoingPeerOf: (brokerId) => this.#links.get(brokerId)?.session?.peer ?? null,
      onPeerSeen: (brokerId, address) => this.#links.get(brokerId)?.onPeerSeen(address),
      onPause: (brokerId, forMs) => this.#links.get(brokerId)?.session?.expectPause(forMs),
    })
    this.#cancelTicks = context.clock.every(context.limits.pingIntervalMs, () => this.#tick())
    this.setPeers(this.#routes)
  }

  get stats(): Readonly<PeerStats> {
    return this.#baseContext.stats
  }

  setPeers(peers: ReadonlyMap<number, PeerRoute>): void {
    const ownId = this.#baseContext.identity().brokerId
    this.#routes = new Map([...peers].filter(([brokerId]) => brokerId !== ownId))
    const context = this.#context
    if (context === null || this.#isClosed) return
    for (const link of [...this.#links.values()]) {
      const route = this.#routes.get(link.brokerId)
      if (route === undefined) this.#removeLink(link, 'it is no longer a peer')
      else queueMicrotask(() => this.#updateLink(context, link, route))
    }
    for (const [brokerId, route] of this.#routes) {
      if (!this.#links.has(brokerId)) this.#links.set(brokerId, this.#newLink(context, brokerId, route))
    }
  }

  send(message: Message<Buffer>): void {
    if (this.#isClosed) return
    const session = this.#links.get(brokerOfNode(message.to))?.session ?? null
    if (session === null || !session.send(message)) this.#unsent.push(message)
    this.#flushLater()
  }

  flush(): void {
    if (this.#scheduledFlush !== null) this.#flushNow()
  }

  request(brokerId: number, kind: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    const session = this.#links.get(brokerId)?.session ?? null
    if (session === null) {
      return Promise.reject(new StratalogError('BROKER_NOT_AVAILABLE', `broker ${brokerId} is not connected`))
    }
    const problem = this.#checkBodySize(kind, body)
    if (problem !== null) return Promise.reject(problem)
    const response = session.request(kind, body, timeoutMs)
    this.#flushLater()
    return response
  }

  requestAt(address: PeerAddress, kind: string, body: Buffer, timeoutMs: number): Promise<PeerResponse> {
    const context = this.#context
    invariant(context !== null, 'the peer network must be started first')
    if (this.#isClosed) return Promise.reject(new StratalogError('SHUTTING_DOWN'))
    const problem = this.#checkBodySize(kind, body)
    if (problem !== null) return Promise.reject(problem)
    let unregisterAbort = (): void => undefined
    const response = requestAt(context, address, kind, body, timeoutMs, (abort) => {
      this.#requestAborters.add(abort)
      unregisterAbort = () => this.#requestAborters.delete(abort)
    })
    return response.finally(() => unregisterAbort())
  }

  broadcast(kind: string, body: Buffer, to?: number): void {
    invariant(
      body.length <= this.#baseContext.limits.bodyBytesMax,
      () => `an announcement of ${body.length} bytes is too large`,
    )
    const links = to === undefined ? this.#links.values() : [this.#links.get(to)]
    for (const link of links) link?.session?.broadcast(kind, body)
    this.#flushLater()
  }

  isUp(brokerId: number): boolean {
    return (this.#links.get(brokerId)?.session ?? null) !== null
  }

  announcedAddressOf(brokerId: number): PeerAddress | null {
    return this.#acceptor.announcedAddressOf(brokerId)
  }

  sendHello(): void {
    for (const link of this.#links.values()) link.sendHello()
  }

  announcePause(forMs: number): void {
    if (this.#isClosed) return
    this.broadcast(PAUSE_ANNOUNCEMENT, encodePause(forMs))
    this.#flushNow()
  }

  /** Closes every connection and rejects all pending requests. */
  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#cancelTicks?.()
    if (this.#scheduledFlush !== null) clearImmediate(this.#scheduledFlush)
    for (const link of this.#links.values()) link.close(STOPPING)
    this.#links.clear()
    for (const abort of this.#requestAborters) abort()
    await this.#acceptor.close()
  }

  #newLink(context: PeerContext, brokerId: number, route: PeerRoute): PeerLink {
    return new PeerLink(context, brokerId, route, {
      onUp: (peer) => context.listener.onPeerUp(peer),
      onUnsent: (messages) => {
        for (const message of messages) this.#unsent.push(message)
        this.#flushLater()
      },
      onDown: () => {
        if (!this.#isClosed) context.listener.onPeerDown(brokerId)
      },
    })
  }

  /** Applies a broker's current route. Reconnects if the connected process is no longer the one registered for it. */
  #updateLink({ listener }: PeerContext, link: PeerLink, route: PeerRoute): void {
    link.reroute(route)
    const peer = link.session?.peer ?? null
    if (peer !== null && !listener.mayReplicate(peer)) link.restart('another process is registered under its id now')
  }

  /** Removes a link. Closing is deferred, so that the listener is not called synchronously from `setPeers`. */
  #removeLink(link: PeerLink, reason: string): void {
    this.#links.delete(link.brokerId)
    queueMicrotask(() => link.close(reason))
    this.#acceptor.closeConnectionsFrom(link.brokerId, reason)
  }

  #tick(): void {
    for (const link of this.#links.values()) link.tick()
    this.#acceptor.tick()
  }

  /** Schedules a flush after all I/O callbacks of this event loop turn, including those of other sockets. */
  #flushLater(): void {
    this.#scheduledFlush ??= setImmediate(() => this.#flushNow())
  }

  #flushNow(): void {
    if (this.#scheduledFlush !== null) clearImmediate(this.#scheduledFlush)
    this.#scheduledFlush = null
    for (const link of this.#links.values()) link.session?.flush()
    const unsent = this.#unsent
    this.#unsent = []
    this.#baseContext.stats.messagesUnsent += unsent.length
    for (const message of unsent) this.#context?.listener.onSendFailed(message)
  }

  #checkBodySize(kind: string, body: Buffer): StratalogError | null {
    const { bodyBytesMax } = this.#baseContext.limits
    return body.length <= bodyBytesMax ? null : bodyTooLargeError(`the body of ${kind}`, body.length, bodyBytesMax)
  }
}

/**
 * Sends one request to the broker at an address, on a dedicated connection that closes after the response.
 *
 * Sends the request. Errors: see Peers.requestAt.
 * @param registerAbort is called immediately with a function that aborts the request.
 */
function requestAt(
  context: PeerContext,
  address: PeerAddress,
  kind: string,
  body: Buffer,
  timeoutMs: number,
  registerAbort: (abort: () => void) => void,
): Promise<PeerResponse> {
  const peerName = `the broker at ${address.host}:${address.port}`
  const { pingIntervalMs } = context.limits
  return new Promise((resolve, reject) => {
    let cancelPings = (): void => undefined
    let error: StratalogError | null = null
    const connection = new OutgoingConnection(
      context,
      { address, channel: 'request', brokerId: null },
      {
        onReady: () => {
          connection.send([encodeFrame({ kind: 'request', id: 1, request: kind, body })])
          // Keeps the connection open while waiting for a slow response.
          cancelPings = context.clock.every(pingIntervalMs, () => connection.tick(Number.POSITIVE_INFINITY))
        },
        onResponse: (frame) => {
          const peer = connection.peer
          if (frame.kind === 'error') error = frame.error
          else if (peer !== null) resolve({ body: frame.body, peer })
          connection.close('response received')
        },
        onClosed: (rejection) => {
          cancelTimeout()
          cancelPings()
          // No effect once the response has arrived.
          reject(error ?? unreachableError(peerName, rejection, address))
        },
      },
    )
    const cancelTimeout = context.clock.schedule(timeoutMs, () => {
      error = timeoutError(peerName, kind, timeoutMs)
      connection.close('request timed out')
    })
    registerAbort(() => {
      error = new StratalogError('SHUTTING_DOWN', `this broker is stopping, and ${peerName} has not responded`)
      connection.close('this broker is shutting down')
    })
  })
}
