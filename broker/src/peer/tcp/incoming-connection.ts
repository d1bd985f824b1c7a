/**
 * A connection that a peer opened: it carries the peer's messages, announcements and requests, and this broker's
 * responses.
 */

import type { Socket } from 'node:net'
import { StratalogError } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import { brokerOfNode } from '../../replication/raft-ids.ts'
import { atCapacity } from '../../runtime/capacities.ts'
import { type ChannelKind, encodeFrame, type Hello, type PeerFrame } from '../frame-codec.ts'
import {
  authenticationRejection,
  clusterRejection,
  isFoundingIdMismatch,
  type Rejection,
  rejectionOf,
  revocationRejection,
  unavailableRejection,
} from '../handshake.ts'
import type { PeerCertificate } from '../peer-certificate.ts'
import type { PeerAddress, PeerIdentity } from '../peer-network.ts'
import { bodyTooLargeError, errorToSend } from '../request-errors.ts'
import { FrameConnection } from './frame-connection.ts'
import { PAUSE_ANNOUNCEMENT, PAUSE_BYTES } from './pause-announcement.ts'
import { helloFrame, type PeerContext } from './peer-context.ts'

export interface AcceptListener {
  /**
   * Called once, after the peer's hello (handshake frame) was validated. Checks the peer against the existing
   * connections, and returns the reason to reject it, or null.
   */
  admit(channel: ChannelKind, peer: PeerIdentity): Rejection | null
  /** Called for every hello, not only the first. */
  onHello(hello: Hello, channel: ChannelKind): void
  /** The peer sent a frame after the handshake, which confirms that it meant to reach this broker. */
  onFirstFrame(connection: IncomingConnection): void
  /** Called when the peer announces that it will pause for up to `forMs`. */
  onPause(brokerId: number, forMs: number): void
  onClosed(connection: IncomingConnection): void
}

export class IncomingConnection {
  readonly #context: PeerContext
  readonly #certificate: PeerCertificate | null
  readonly #listener: AcceptListener
  readonly #connection: FrameConnection
  readonly #cancelTimeout: () => void
  #channel: ChannelKind | null = null
  #peer: PeerIdentity | null = null
  #address: PeerAddress | null = null
  #hasReceivedFirstFrame = false
  #inFlightRequestCount = 0
  #receivedBytesAtLastTick = 0
  #silentTicks = 0

  /** @param certificate null without TLS. */
  constructor(context: PeerContext, socket: Socket, certificate: PeerCertificate | null, listener: AcceptListener) {
    this.#context = context
    this.#certificate = certificate
    this.#listener = listener
    const { handshakeTimeoutMs } = context.limits
    this.#connection = new FrameConnection(socket, context.limits, context.stats, {
      onFrame: (frame) => this.#onFrame(frame),
      onClosed: (reason) => this.#onClosed(reason),
    })
    this.#cancelTimeout = context.clock.schedule(handshakeTimeoutMs, () =>
      this.#connection.destroy(`no hello within ${handshakeTimeoutMs} ms`),
    )
  }

  /** Null before the handshake. */
  get peer(): PeerIdentity | null {
    return this.#peer
  }

  /** The address in the peer's last hello. */
  get address(): PeerAddress | null {
    return this.#address
  }

  get channel(): ChannelKind | null {
    return this.#channel
  }

  /** The number of ping intervals since data was last received. */
  get silentTicks(): number {
    return this.#silentTicks
  }

  /** Called once per ping interval. Closes the connection after `ticksMax` intervals without data. */
  tick(ticksMax: number): void {
    const { receivedBytes } = this.#connection
    this.#silentTicks = receivedBytes === this.#receivedBytesAtLastTick ? this.#silentTicks + 1 : 0
    this.#receivedBytesAtLastTick = receivedBytes
    if (this.#silentTicks > ticksMax) this.close('idle timeout')
  }

  close(reason: string): void {
    this.#connection.destroy(reason)
  }

  #onFrame(frame: PeerFrame): void {
    const peer = this.#peer
    if (frame.kind === 'hello') this.#onHello(frame.hello)
    else if (peer === null) this.#reject(unavailableRejection(`a frame of kind ${frame.kind} came before a hello`))
    else this.#onPeerFrame(frame, peer)
  }

  #onPeerFrame(frame: PeerFrame, peer: PeerIdentity): void {
    const rejection = this.#currentRejection(peer)
    if (rejection !== null) {
      this.#reject(rejection, peer)
      return
    }
    if (!this.#hasReceivedFirstFrame) {
      this.#hasReceivedFirstFrame = true
      this.#listener.onFirstFrame(this)
    }
    switch (frame.kind) {
      case 'raft':
        this.#onMessages(frame.messages, peer)
        break
      case 'ping':
        this.#connection.sendFrame({ kind: 'pong' })
        break
      case 'announcement':
        this.#onAnnouncement(frame.announcement, frame.body, peer.brokerId)
        break
      case 'request':
        // An invariant violation is not caught: it terminates the process.
        void this.#serveRequest(frame, peer)
        break
      default:
        this.close(`unexpected frame of kind ${frame.kind}`)
    }
  }

  /** Repeats the handshake checks whose result can change while the connection is open. */
  #currentRejection(peer: PeerIdentity): Rejection | null {
    const { identity, listener } = this.#context
    return revocationRejection(this.#certificate) ?? clusterRejection(peer, identity()) ?? listener.rejectionOf(peer)
  }

  #onAnnouncement(kind: string, body: Buffer, brokerId: number): void {
    if (kind !== PAUSE_ANNOUNCEMENT) this.#context.listener.onAnnouncement(kind, body, brokerId)
    else if (body.length === PAUSE_BYTES) this.#listener.onPause(brokerId, body.readUInt32BE())
  }

  #onHello(hello: Hello): void {
    const peer = hello.identity
    const rejection = this.#admitHello(hello)
    if (rejection !== null) {
      const { identity, onAuthenticationFailed } = this.#context
      if (authenticationRejection(peer, identity(), this.#certificate) !== null) onAuthenticationFailed()
      this.#reject(rejection, peer)
      return
    }
    this.#peer = peer
    this.#address = hello.address
    this.#connection.sendFrame(helloFrame(this.#context, null))
    if (this.#channel !== null) this.#listener.onHello(hello, this.#channel)
  }

  /** Validates a hello, and completes the handshake if it is the first. Returns the reason to reject it, or null. */
  #admitHello(hello: Hello): Rejection | null {
    const { listener, identity } = this.#context
    const peer = hello.identity
    const helloRejection = rejectionOf(hello, {
      local: identity(),
      brokerId: this.#peer?.brokerId ?? null,
      certificate: this.#certificate,
      extraCheck: (each) => listener.rejectionOf(each),
    })
    if (helloRejection !== null) return helloRejection
    if (this.#peer !== null) {
      const isSame = this.#peer.directoryId === peer.directoryId
      return isSame ? null : unavailableRejection(`broker ${peer.brokerId} changed its directory within a connection`)
    }
    if (hello.channel === null) return unavailableRejection('the hello specifies no channel')
    const rejection = this.#listener.admit(hello.channel, peer)
    if (rejection !== null) return rejection
    this.#channel = hello.channel
    this.#cancelTimeout()
    this.#connection.completeHandshake(hello.versions)
    return null
  }

  /**
   * Delivers Raft messages. Each Raft node belongs to one broker. If a message's nodes do not belong to the two brokers
   * of this connection, one of the brokers has the wrong id, and the connection is closed.
   */
  #onMessages(messages: readonly Message<Buffer>[], peer: PeerIdentity): void {
    const { listener, identity, stats } = this.#context
    const ownId = identity().brokerId
    if (!listener.mayReplicate(peer)) {
      stats.messagesRefused += messages.length
      return
    }
    for (const message of messages) {
      if (brokerOfNode(message.from) !== peer.brokerId || brokerOfNode(message.to) !== ownId) {
        this.close(`a message from node ${message.from} to node ${message.to} came from broker ${peer.brokerId}`)
        return
      }
      stats.messagesReceived++
      listener.onMessage(message, peer)
    }
  }

  async #serveRequest(
    { id, request, body }: Extract<PeerFrame, { kind: 'request' }>,
    peer: PeerIdentity,
  ): Promise<void> {
    const { limits } = this.#context
    if (this.#inFlightRequestCount >= limits.requestsMax) {
      const error = atCapacity(
        'peer-requests',
        new StratalogError('OVERLOADED', `${this.#inFlightRequestCount} requests from this peer are in flight`),
      )
      return this.#connection.sendFrame({ kind: 'error', id, error })
    }
    this.#inFlightRequestCount++
    try {
      const response = await this.#context.listener.onRequest(request, body, peer)
      // The peer may have lost its access while the request waited.
      const rejection = this.#currentRejection(peer)
      if (rejection !== null) return this.#reject(rejection, peer)
      if (response.length > limits.bodyBytesMax)
        throw bodyTooLargeError(`the response to ${request}`, response.length, limits.bodyBytesMax)
      this.#connection.send([encodeFrame({ kind: 'answer', id, body: response })])
    } catch (error) {
      this.#connection.sendFrame({ kind: 'error', id, error: this.#logAndConvertError(error, request, peer) })
    } finally {
      this.#inFlightRequestCount--
    }
  }

  #logAndConvertError(error: unknown, request: string, peer: PeerIdentity): StratalogError {
    const sent = errorToSend(error, request)
    if (sent !== error) this.#context.logger.error({ error, request, peer }, 'a request from a broker failed')
    return sent
  }

  #reject(rejection: Rejection, peer: PeerIdentity | null = null): void {
    const { reason, code } = rejection
    const details = { remote: this.#connection.remote, ...(peer === null ? {} : { peer }) }
    this.#context.rejections.warn('refused a connection from a broker', reason, details)
    if (peer !== null && code === 'INCONSISTENT_CLUSTER_ID') {
      this.#context.listener.onForeignPeer?.({
        brokerId: peer.brokerId,
        reason,
        isDialled: false,
        hasOtherFoundingId: isFoundingIdMismatch(rejection),
      })
    }
    this.#connection.sendAndClose({ kind: 'refusal', reason, code }, REFUSED)
  }

  #onClosed(reason: string): void {
    this.#cancelTimeout()
    if (this.#peer === null && reason !== REFUSED && reason !== STOPPING) {
      this.#context.rejections.warn('dropped a connection without a handshake', reason, {
        remote: this.#connection.remote,
      })
    } else if (this.#peer !== null && this.#channel !== 'request') {
      const details = { peerId: this.#peer.brokerId, channel: this.#channel, reason }
      this.#context.logger.debug(details, 'a connection from a broker ended')
    }
    this.#listener.onClosed(this)
  }
}

/** Close reasons that cause no warning about a missing handshake. */
export const STOPPING = 'this broker is shutting down'
const REFUSED = 'it was refused'
