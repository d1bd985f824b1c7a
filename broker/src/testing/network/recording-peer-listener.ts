/** Records what arrives from a peer network, for tests. */
import { StratalogError } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import type { PeerIdentity, PeerListener, Rejection } from '../../peer/peer-network.ts'

export type RequestHandler = (body: Buffer, from: PeerIdentity) => Promise<Buffer>

/** Records messages and events, and responds to `echo` requests. Tests can add handlers for other request kinds. */
export class RecordingPeerListener implements PeerListener {
  readonly messages: Message<Buffer>[] = []
  /** The outgoing messages that could not be sent. */
  readonly unsent: Message<Buffer>[] = []
  /** The announcements received, as `[kind, body, senderId]`. */
  readonly announcements: [string, string, number][] = []
  /** Peer status changes in order, such as `up 2` and `down 2`. */
  readonly events: string[] = []
  readonly handlers: Map<string, RequestHandler> = new Map([['echo', async (body) => body]])
  /** Set to false to make `mayReplicate` reject every peer. */
  allowsReplication = true
  /** `mayReplicate` rejects the peers for which this returns false. */
  isKnownPeer: (peer: PeerIdentity) => boolean = () => true
  /** Returns the reason to reject a peer's connection, or null to accept it. */
  rejectionReasonOf: (peer: PeerIdentity) => string | null = () => null
  /** Called for each message after it is recorded. */
  afterMessage: ((message: Message<Buffer>) => void) | null = null
  #checkedPeers: PeerIdentity[] = []

  /** The peers for which `mayReplicate` was called, in order. */
  get checkedPeers(): readonly PeerIdentity[] {
    return this.#checkedPeers
  }

  mayReplicate(peer: PeerIdentity): boolean {
    this.#checkedPeers.push(peer)
    return this.allowsReplication && this.isKnownPeer(peer)
  }

  rejectionOf(peer: PeerIdentity): Rejection | null {
    const reason = this.rejectionReasonOf(peer)
    return reason === null ? null : { reason, code: 'BROKER_NOT_AVAILABLE' }
  }

  onMessage(message: Message<Buffer>): void {
    this.messages.push(message)
    this.afterMessage?.(message)
  }

  onSendFailed(message: Message<Buffer>): void {
    this.unsent.push(message)
  }

  async onRequest(kind: string, body: Buffer, from: PeerIdentity): Promise<Buffer> {
    const handler = this.handlers.get(kind)
    if (handler === undefined) throw new StratalogError('INVALID_REQUEST', `no request is called ${kind}`)
    return handler(body, from)
  }

  onAnnouncement(kind: string, body: Buffer, from: number): void {
    this.announcements.push([kind, body.toString(), from])
  }

  onPeerUp({ brokerId }: PeerIdentity): void {
    this.events.push(`up ${brokerId}`)
  }

  onPeerDown(brokerId: number): void {
    this.events.push(`down ${brokerId}`)
  }
}
