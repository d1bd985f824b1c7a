/**
 * Wraps a broker's real peer network so that its links to other brokers can be cut.
 *
 * Both ends notice immediately, as when a switch fails and resets connections. Messages that are already in flight may
 * still arrive.
 */
import { StratalogError } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import {
  addressesOf,
  type PeerAddress,
  type PeerIdentity,
  type PeerListener,
  type PeerNetwork,
  type PeerResponse,
  type PeerRoute,
} from '../../peer/peer-network.ts'
import type { PeerStats } from '../../peer/peer-stats.ts'
import { brokerOfNode } from '../../replication/raft-ids.ts'

export class CuttablePeerNetwork implements PeerNetwork {
  readonly #inner: PeerNetwork
  readonly #isCut: (brokerId: number) => boolean
  #listener: PeerListener | null = null
  #routes: ReadonlyMap<number, PeerRoute> = new Map()
  /** The peers that were last reported to the broker as up. */
  readonly #up = new Set<number>()
  readonly #identities = new Map<number, PeerIdentity>()

  constructor(inner: PeerNetwork, isCut: (brokerId: number) => boolean) {
    this.#inner = inner
    this.#isCut = isCut
  }

  get address(): PeerAddress {
    return this.#inner.address
  }

  get stats(): Readonly<PeerStats> {
    return this.#inner.stats
  }

  begin(listener: PeerListener, advertised?: PeerAddress): void {
    this.#listener = listener
    const filtered: PeerListener = {
      mayReplicate: (peer) => listener.mayReplicate(peer),
      rejectionOf: (peer) => listener.rejectionOf(peer),
      onMessage: (message, from) => {
        if (!this.#isCut(brokerOfNode(message.from))) listener.onMessage(message, from)
      },
      onSendFailed: (message) => listener.onSendFailed(message),
      onRequest: (kind, body, from) =>
        this.#isCut(from.brokerId) ? Promise.reject(unreachable()) : listener.onRequest(kind, body, from),
      onAnnouncement: (kind, body, from) => {
        if (!this.#isCut(from)) listener.onAnnouncement(kind, body, from)
      },
      onPeerUp: (peer) => {
        this.#identities.set(peer.brokerId, peer)
        this.reportPeerChanges()
      },
      onPeerDown: () => this.reportPeerChanges(),
      onForeignPeer: (peer) => {
        if (!this.#isCut(peer.brokerId)) listener.onForeignPeer?.(peer)
      },
      onDecommissioned: (reportedBy, reason) => {
        if (!this.#isCut(reportedBy)) listener.onDecommissioned?.(reportedBy, reason)
      },
    }
    this.#inner.begin(filtered, advertised)
  }

  /** Tells the listener which peers have gone up or down. Must be called after links were cut or restored. */
  reportPeerChanges(): void {
    for (const [brokerId, identity] of this.#identities) {
      const isUp = this.isUp(brokerId)
      if (isUp === this.#up.has(brokerId)) continue
      if (isUp) this.#up.add(brokerId)
      else this.#up.delete(brokerId)
      if (isUp) this.#listener?.onPeerUp(identity)
      else this.#listener?.onPeerDown(brokerId)
    }
  }

  announcedAddressOf(brokerId: number): PeerAddress | null {
    return this.#inner.announcedAddressOf(brokerId)
  }

  sendHello(): void {
    this.#inner.sendHello()
  }

  announcePause(forMs: number): void {
    this.#inner.announcePause(forMs)
  }

  setPeers(peers: ReadonlyMap<number, PeerRoute>): void {
    this.#routes = peers
    this.#inner.setPeers(peers)
  }

  send(message: Message<Buffer>): void {
    if (this.#isCut(brokerOfNode(message.to))) setImmediate(() => this.#listener?.onSendFailed(message))
    else this.#inner.send(message)
  }

  request(brokerId: number, kind: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    if (this.#isCut(brokerId)) return Promise.reject(unreachable())
    return this.#inner.request(brokerId, kind, body, timeoutMs)
  }

  requestAt(address: PeerAddress, kind: string, body: Buffer, timeoutMs: number): Promise<PeerResponse> {
    for (const [brokerId, route] of this.#routes) {
      const hasAddress = addressesOf(route).some(({ host, port }) => host === address.host && port === address.port)
      if (hasAddress && this.#isCut(brokerId)) return Promise.reject(unreachable())
    }
    return this.#inner.requestAt(address, kind, body, timeoutMs)
  }

  broadcast(kind: string, body: Buffer, to?: number): void {
    for (const brokerId of to === undefined ? this.#up : [to]) {
      if (!this.#isCut(brokerId)) this.#inner.broadcast(kind, body, brokerId)
    }
  }

  isUp(brokerId: number): boolean {
    return !this.#isCut(brokerId) && this.#inner.isUp(brokerId)
  }

  close(): Promise<void> {
    return this.#inner.close()
  }
}

function unreachable(): StratalogError {
  return new StratalogError('BROKER_NOT_AVAILABLE', 'the link to this broker is cut')
}
