/**
 * A connection that this broker opens: it dials, performs the handshake, then carries frames. It is not reused after it
 * closes.
 */
import { type InFlightMessage, LinkRate } from '@stratalog/proto'
import type { ChannelKind, EncodedFrame, Hello, PeerFrame } from '../frame-codec.ts'
import { asLocalRejection, type Rejection, rejectionOf, rejectionOfDialled, revocationRejection } from '../handshake.ts'
import type { PeerCertificate } from '../peer-certificate.ts'
import type { PeerAddress, PeerIdentity } from '../peer-network.ts'
import { AdaptivePingTimeout } from './adaptive-ping-timeout.ts'
import { FrameConnection } from './frame-connection.ts'
import { decodeRejection, helloFrame, type PeerContext } from './peer-context.ts'

export interface DialTarget {
  readonly address: PeerAddress
  readonly channel: ChannelKind
  /** The broker expected at the address; null for any. */
  readonly brokerId: number | null
}

export interface DialListener {
  onReady(peer: PeerIdentity): void
  onResponse(frame: Extract<PeerFrame, { kind: 'answer' | 'error' }>): void
  /** Called once when the connection closes, even if it was never ready. */
  onClosed(rejection: Rejection): void
}

export class OutgoingConnection {
  readonly #context: PeerContext
  readonly #target: DialTarget
  readonly #listener: DialListener
  readonly #connection: FrameConnection
  readonly #cancelTimeout: () => void
  /**
   * The peer's certificate, or null without TLS. It is undefined until the socket is ready for frames, and nothing
   * received before then is trusted.
   */
  #certificate: PeerCertificate | null | undefined
  #peer: PeerIdentity | null = null
  #rejection: Rejection | null = null
  #receivedBytesAtLastTick = 0
  #silentTicks = 0
  /** Whether the ping was skipped in the last interval. */
  #hasSkippedPing = false
  /** Estimates the link rate. A pong acknowledges everything sent before its ping. */
  readonly #linkRate = new LinkRate()
  readonly #outstandingPings: InFlightMessage[] = []
  readonly #pingTimeout: AdaptivePingTimeout
  #bytesSincePing = 0

  constructor(context: PeerContext, target: DialTarget, listener: DialListener) {
    this.#context = context
    this.#target = target
    this.#listener = listener
    const { handshakeTimeoutMs, peerTimeoutMs } = context.limits
    this.#pingTimeout = new AdaptivePingTimeout(peerTimeoutMs)
    const socket = context.sockets.connect(target.address, target.brokerId, (certificate) => {
      this.#certificate = certificate
      if (!this.#closeIfRevoked()) this.#connection.sendFrame(helloFrame(context, target.channel))
    })
    this.#connection = new FrameConnection(socket, context.limits, context.stats, {
      onFrame: (frame) => this.#onFrame(frame),
      onClosed: (reason) => this.#onClosed(reason),
    })
    this.#cancelTimeout = context.clock.schedule(handshakeTimeoutMs, () =>
      this.#connection.destroy(`no handshake within ${handshakeTimeoutMs} ms`),
    )
  }

  /** Null until the handshake is done. */
  get peer(): PeerIdentity | null {
    return this.#peer
  }

  get protocolVersion(): number | null {
    return this.#connection.protocolVersion
  }

  get queuedBytes(): number {
    return this.#connection.queuedBytes
  }

  /** Ping intervals without received data while a ping is outstanding. */
  get silentTicks(): number {
    return this.#silentTicks
  }

  /** How long the peer may leave a ping unanswered, in ms. The caller adds any delay caused by bulk data. */
  get pingTimeoutMs(): number {
    return this.#pingTimeout.timeoutMs
  }

  /** Extends the ping timeout, because the peer may be unresponsive for up to `forMs` from now. */
  expectPause(forMs: number): void {
    this.#pingTimeout.recordPause(forMs, this.#context.clock.monotonicMs())
  }

  /** Expected time to transfer the data that is sent but not yet acknowledged, ms. */
  get expectedTransferMs(): number {
    return this.#linkRate.expectedMs
  }

  send(frames: readonly EncodedFrame[], onWritten?: () => void): void {
    this.#closeIfRevoked()
    for (const { sizeBytes } of frames) this.#bytesSincePing += sizeBytes
    this.#connection.send(frames, onWritten)
  }

  sendHello(): void {
    this.#connection.sendFrame(helloFrame(this.#context, this.#target.channel))
  }

  /**
   * Called once per ping interval: sends a ping, or closes after `ticksMax` intervals without a response. An idle
   * connection pings only every other interval.
   */
  tick(ticksMax: number): void {
    if (this.#closeIfRevoked()) return
    const { receivedBytes } = this.#connection
    const isAwaitingPong = this.#outstandingPings.length > 0
    if (receivedBytes !== this.#receivedBytesAtLastTick) this.#silentTicks = 0
    else if (isAwaitingPong) this.#silentTicks++
    this.#receivedBytesAtLastTick = receivedBytes
    if (this.#silentTicks >= ticksMax) {
      this.close(`it was silent for ${this.#silentTicks * this.#context.limits.pingIntervalMs} ms`)
      return
    }
    this.#hasSkippedPing = !this.#hasSkippedPing && !isAwaitingPong && this.#bytesSincePing === 0
    if (!this.#hasSkippedPing) this.#ping()
  }

  close(reason: string): void {
    this.#connection.destroy(reason)
  }

  #ping(): void {
    this.#outstandingPings.push(this.#linkRate.sent(this.#bytesSincePing, this.#context.clock.monotonicMs()))
    this.#bytesSincePing = 0
    this.#connection.sendFrame({ kind: 'ping' })
  }

  #onPong(): void {
    const ping = this.#outstandingPings.shift()
    if (ping === undefined) return
    const nowMs = this.#context.clock.monotonicMs()
    this.#linkRate.delivered(ping, nowMs)
    this.#pingTimeout.recordResponse(nowMs - ping.sentMs, nowMs)
  }

  /**
   * Closes the connection if the peer's certificate is revoked, and returns true in that case. No frame is sent to or
   * accepted from such a peer, not even a `refusal` frame.
   */
  #closeIfRevoked(): boolean {
    const rejection = revocationRejection(this.#certificate ?? null)
    if (rejection !== null) this.#closeWithRejection(rejection)
    return rejection !== null
  }

  #onFrame(frame: PeerFrame): void {
    if (this.#closeIfRevoked()) return
    if (frame.kind === 'hello') {
      this.#onHello(frame.hello)
    } else if (frame.kind === 'refusal') {
      this.#closeWithRejection(decodeRejection(frame))
    } else if (this.#peer !== null && (frame.kind === 'answer' || frame.kind === 'error')) {
      this.#listener.onResponse(frame)
    } else if (frame.kind === 'pong') {
      this.#onPong()
    } else {
      this.#connection.destroy(`unexpected frame of kind ${frame.kind}`)
    }
  }

  #onHello(hello: Hello): void {
    const { listener, identity } = this.#context
    const certificate = this.#certificate
    if (certificate === undefined) {
      this.#connection.destroy('a hello came before the connection was ready')
      return
    }
    const rejection = rejectionOf(hello, {
      local: identity(),
      brokerId: this.#peer?.brokerId ?? this.#target.brokerId,
      certificate,
      extraCheck: (peer) =>
        this.#target.brokerId === null ? listener.rejectionOf(peer) : rejectionOfDialled(listener, peer),
    })
    const isFirstHello = this.#peer === null
    if (rejection !== null) this.#closeWithRejection(asLocalRejection(rejection))
    else this.#peer = hello.identity
    if (rejection !== null || !isFirstHello) return
    this.#cancelTimeout()
    this.#connection.completeHandshake(hello.versions)
    this.#listener.onReady(hello.identity)
  }

  #closeWithRejection(rejection: Rejection): void {
    this.#rejection = rejection
    this.#connection.destroy(rejection.reason)
  }

  #onClosed(reason: string): void {
    this.#cancelTimeout()
    this.#listener.onClosed(this.#rejection ?? { reason, code: 'BROKER_NOT_AVAILABLE' })
  }
}
