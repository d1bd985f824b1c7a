/**
 * The link from one simulated broker to a peer. It connects, detects a lost connection, and reconnects.
 *
 * As on the real network, a link has a control channel and a bulk channel. The Raft messages sent in one event loop
 * turn form one frame per channel. A channel's frames arrive in order, but individual Raft messages may be lost,
 * duplicated or delayed. Announcements (one-way messages outside Raft) are delivered reliably and in order for as long
 * as the connection lasts.
 */
import type { Message } from 'raft-ts'
import type { PeerFrame } from '../../peer/frame-codec.ts'
import { isBulk } from '../../peer/message-codec.ts'
import { addressesOf, type PeerAddress, type PeerIdentity, type PeerRoute } from '../../peer/peer-network.ts'
import { PendingRequests } from '../../peer/pending-requests.ts'
import { ResponseLostError } from '../../peer/request-errors.ts'
import { releaseMessageBatches } from '../../replication/entry-memory.ts'
import type { SimMedium, SimPeerEndpoint } from './sim-peer-types.ts'
import { roundTripFrame } from './sim-wire.ts'

const RECONNECT_MIN_MS = 50
const RECONNECT_MAX_MS = 2_000
/** The maximum extra delay of a reordered message, as a multiple of the normal delay. */
const REORDER_DELAY_FACTOR_MAX = 10

/** A frame in flight and its receiver. */
interface Delivery {
  readonly frame: PeerFrame
  readonly receiver: SimPeerEndpoint | null
}

/** The messages of the current turn, and the frames in flight, oldest first. */
class Channel {
  readonly messages: Message<Buffer>[] = []
  readonly inFlight: Delivery[] = []
  lastArrivalMs = 0
  /** The time at which the last queued byte will have been sent, given the link's bandwidth. */
  busyUntilMs = 0
  /** The lowest bandwidth at which a frame was queued since the channel was last idle. */
  bytesPerSecondMin = Number.POSITIVE_INFINITY
}

export class SimLink {
  readonly brokerId: number
  readonly #network: SimMedium
  readonly #local: SimPeerEndpoint
  readonly #requests: PendingRequests
  #control = new Channel()
  #bulk = new Channel()
  /** Announcements that wait for delivery until the cut link is restored. */
  #announcements: Delivery[] = []
  /** The peer's addresses, which are tried in turn. */
  #addresses: readonly PeerAddress[]
  #address: PeerAddress
  /** The connected peer; null while disconnected. */
  #remote: SimPeerEndpoint | null = null
  /** The identity that this broker last sent. */
  #sentIdentity: PeerIdentity
  #silentMs = 0
  #connectFailureCount = 0
  #cancelConnect: () => void
  #isClosed = false

  constructor(
    network: SimMedium,
    local: SimPeerEndpoint,
    peer: { readonly brokerId: number; readonly route: PeerRoute },
  ) {
    this.#network = network
    this.#local = local
    this.brokerId = peer.brokerId
    this.#addresses = addressesOf(peer.route)
    this.#address = this.#addresses[0]!
    this.#requests = new PendingRequests(network.clock)
    this.#sentIdentity = local.identity()
    this.#cancelConnect = network.clock.schedule(network.delayMs(), () => this.#connect())
  }

  get isUp(): boolean {
    return this.#remote !== null && !this.#isClosed
  }

  isConnectedTo(other: SimPeerEndpoint): boolean {
    return this.#remote === other
  }

  /** Queues a message for the next flush. The link must be up. */
  send(message: Message<Buffer>): void {
    const channel = isBulk(message) ? this.#bulk : this.#control
    channel.messages.push(message)
  }

  broadcast(kind: string, body: Buffer): void {
    this.#deliver(this.#control, { kind: 'announcement', announcement: kind, body })
  }

  request(kind: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    return this.#requests.begin(`broker ${this.brokerId}`, kind, timeoutMs, (id) => {
      if (this.#remote !== null)
        this.#local.deliverRequest(this.#remote, kind, body, (response) => this.#requests.settle(id, response))
    })
  }

  sendHello(): void {
    if (this.#remote === null) return
    this.#sentIdentity = this.#local.identity()
    this.#remote.onPeerConnected(this.#local)
  }

  /** Sends the queued messages. If the connection was lost after they were queued, returns them unsent instead. */
  flush(): Message<Buffer>[] {
    const channels = [this.#control, this.#bulk]
    if (this.#remote === null) return channels.flatMap(({ messages }) => messages.splice(0))
    for (const channel of channels) this.#flushChannel(channel)
    return []
  }

  /** Reconnects without waiting for the backoff, because the peer is likely to be reachable now. */
  retryNow(): void {
    if (this.#remote !== null || this.#isClosed) return
    this.#cancelConnect()
    this.#cancelConnect = this.#network.clock.schedule(this.#network.delayMs(), () => this.#connect())
  }

  /** Called once per ping interval. */
  tick(): void {
    if (this.#remote === null) return
    this.#deliverAnnouncements()
    this.#control = this.#drainIfFaster(this.#control)
    this.#bulk = this.#drainIfFaster(this.#bulk)
    // If the peer exited while the link was cut, no reset arrived. Its host sends one in response to the next ping.
    if (this.#remote.listener === null && !this.#local.isCutOff(this.#remote)) {
      this.onConnectionLost('the other side closed it')
      return
    }
    this.#silentMs = this.#local.isCutOff(this.#remote) ? this.#silentMs + this.#network.pingIntervalMs : 0
    if (this.#silentMs >= this.#network.peerTimeoutMs) this.onConnectionLost(`it was silent for ${this.#silentMs} ms`)
  }

  reroute(route: PeerRoute): void {
    this.#addresses = addressesOf(route)
    if (this.#addresses.some(({ port }) => port === this.#address.port)) return
    this.#address = this.#addresses[0]!
    if (this.#remote === null) this.retryNow()
    else this.onConnectionLost('it has another address now')
  }

  /** The peer on the other side; null if there is none. */
  get peer(): PeerIdentity | null {
    return this.#remote?.identity() ?? null
  }

  /** Handles a lost connection, and schedules a reconnect. */
  onConnectionLost(reason: string): void {
    const wasUp = this.#remote !== null
    this.#remote = null
    this.#announcements = []
    if (this.#network.faults.bytesPerSecond < Number.POSITIVE_INFINITY) this.#dropUnsent()
    const rejection = { reason, code: 'BROKER_NOT_AVAILABLE' } as const
    this.#requests.failAll(() => new ResponseLostError(`broker ${this.brokerId}`, rejection, this.#address))
    if (!this.#isClosed) this.#connectLater()
    if (wasUp) this.#local.listener?.onPeerDown(this.brokerId)
  }

  /** Closes the link permanently. */
  close(reason: string): void {
    this.#isClosed = true
    this.#cancelConnect()
    this.onConnectionLost(reason)
  }

  /** Closes the link without notifying anyone. */
  abandon(): void {
    this.#isClosed = true
    this.#remote = null
    this.#cancelConnect()
    this.#requests.abandonAll()
  }

  /** Discards the queued frames. On a link with limited bandwidth, they are lost with the connection. */
  #dropUnsent(): void {
    for (const channel of [this.#control, this.#bulk]) channel.inFlight.length = 0
    this.#control = new Channel()
    this.#bulk = new Channel()
  }

  /** Delivers a long backlog once the bandwidth has risen again. Returns the channel to use from now on. */
  #drainIfFaster(channel: Channel): Channel {
    const { clock, peerTimeoutMs } = this.#network
    const isBacklogLong = channel.busyUntilMs - clock.nowMs() > peerTimeoutMs
    if (!isBacklogLong || this.#bytesPerSecond <= channel.bytesPerSecondMin) return channel
    for (const delivery of channel.inFlight.splice(0)) this.#arrive(delivery)
    const drained = new Channel()
    drained.messages.push(...channel.messages)
    return drained
  }

  get #bytesPerSecond(): number {
    const wideArea = this.#network.wideAreaLink(this.#local.brokerId, this.brokerId)
    return Math.min(this.#network.faults.bytesPerSecond, wideArea?.bytesPerSecond ?? Number.POSITIVE_INFINITY)
  }

  #connect(): void {
    const other = this.#network.at(this.#address)
    const rejection = this.#local.handshake(other, this.brokerId)
    if (other === null || rejection !== null || this.#local.isCutOff(other)) {
      this.#address = this.#nextAddress()
      this.#connectLater()
      if (rejection?.code === 'BROKER_DECOMMISSIONED')
        this.#local.listener?.onDecommissioned?.(this.brokerId, rejection.reason)
      return
    }
    this.#remote = other
    this.#sentIdentity = this.#local.identity()
    this.#silentMs = 0
    this.#connectFailureCount = 0
    other.onPeerConnected(this.#local)
    this.#local.listener?.onPeerUp(other.identity())
  }

  #nextAddress(): PeerAddress {
    const tried = this.#addresses.findIndex(({ port }) => port === this.#address.port)
    return this.#addresses[(tried + 1) % this.#addresses.length]!
  }

  #connectLater(): void {
    const pauseMs = Math.min(RECONNECT_MAX_MS, RECONNECT_MIN_MS * 2 ** Math.min(this.#connectFailureCount, 10))
    this.#connectFailureCount++
    const delayMs = pauseMs * (0.5 + this.#network.random() / 2)
    this.#cancelConnect()
    this.#cancelConnect = this.#network.clock.schedule(delayMs, () => this.#connect())
  }

  #flushChannel(channel: Channel): void {
    const { faults } = this.#network
    const inOrder: Message<Buffer>[] = []
    const sent = channel.messages.splice(0)
    this.#local.stats.messagesSent += sent.length
    for (const message of sent) {
      if (this.#network.chance(faults.lossRate)) continue
      if (this.#network.chance(faults.duplicationRate)) this.#deliverLate(message)
      if (this.#network.chance(faults.reorderRate)) this.#deliverLate(message)
      else inOrder.push(message)
    }
    if (inOrder.length > 0) this.#deliver(channel, { kind: 'raft', messages: inOrder })
    sent.forEach(releaseMessageBatches)
  }

  /** Frames of a channel are delivered in order, so on a slow link a large frame delays the next. */
  #deliver(channel: Channel, frame: PeerFrame): void {
    const { clock } = this.#network
    const nowMs = clock.nowMs()
    const wideArea = this.#network.wideAreaLink(this.#local.brokerId, this.brokerId)
    const delayMs = this.#network.delayMs() + (wideArea?.delayMs ?? 0)
    if (channel.busyUntilMs <= nowMs) channel.bytesPerSecondMin = Number.POSITIVE_INFINITY
    channel.bytesPerSecondMin = Math.min(channel.bytesPerSecondMin, this.#bytesPerSecond)
    channel.busyUntilMs = Math.max(nowMs, channel.busyUntilMs) + (1000 * sizeOf(frame)) / this.#bytesPerSecond
    channel.lastArrivalMs = Math.max(channel.busyUntilMs + delayMs, channel.lastArrivalMs)
    channel.inFlight.push({ frame: this.#countAndEncode(frame), receiver: this.#remote })
    clock.schedule(channel.lastArrivalMs - nowMs, () => {
      const first = channel.inFlight.shift()
      if (first !== undefined) this.#arrive(first)
    })
  }

  /** Delivers a message out of order. */
  #deliverLate(message: Message<Buffer>): void {
    const delivery = { frame: this.#countAndEncode({ kind: 'raft', messages: [message] }), receiver: this.#remote }
    const delayMs = this.#network.delayMs() * (1 + this.#network.random() * REORDER_DELAY_FACTOR_MAX)
    this.#network.clock.schedule(delayMs, () => this.#arrive(delivery))
  }

  #countAndEncode(frame: PeerFrame): PeerFrame {
    if (frame.kind === 'raft') this.#local.stats.raftFramesSent++
    return roundTripFrame(frame)
  }

  #deliverAnnouncements(): void {
    while (this.#announcements.length > 0) {
      const [{ frame, receiver }] = this.#announcements as [Delivery]
      if (receiver === null || this.#network.isCut(this.#local.brokerId, receiver.brokerId)) return
      this.#announcements.shift()
      if (frame.kind !== 'announcement') continue
      receiver.listener?.onAnnouncement(frame.announcement, frame.body, this.#local.brokerId)
    }
  }

  #arrive(delivery: Delivery): void {
    const { frame, receiver } = delivery
    const listener = receiver?.listener ?? null
    if (frame.kind === 'announcement') {
      if (receiver === this.#remote) this.#announcements.push(delivery)
      this.#deliverAnnouncements()
      return
    }
    if (receiver === null || listener === null || this.#network.isCut(this.#local.brokerId, receiver.brokerId)) return
    if (frame.kind !== 'raft') return
    if (!listener.mayReplicate(this.#sentIdentity)) {
      receiver.stats.messagesRefused += frame.messages.length
      return
    }
    for (const message of frame.messages) {
      receiver.stats.messagesReceived++
      listener.onMessage(message, this.#sentIdentity)
    }
  }
}

/** Approximate size of a frame: the bytes of its entries. */
function sizeOf(frame: PeerFrame): number {
  if (frame.kind !== 'raft') return 'body' in frame ? frame.body.length : 0
  let sizeBytes = 0
  for (const message of frame.messages) {
    if ('entries' in message) for (const { bytes } of message.entries) sizeBytes += bytes
  }
  return sizeBytes
}
