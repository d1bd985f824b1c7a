/**
 * Maintains the connection to one peer, and reconnects with backoff.
 *
 * A peer may have several addresses: the registered address, the configured address, and the address in its hello (its
 * handshake message). They are tried in turn, beginning with the address that worked last.
 */
import { isDeepStrictEqual } from 'node:util'
import { exponentialDelayMs, withJitter } from '@stratalog/proto/waiting'
import type { Message } from 'raft-ts'
import { isFoundingIdMismatch, type Rejection } from '../handshake.ts'
import { addressesOf, isDialable, type PeerAddress, type PeerIdentity, type PeerRoute } from '../peer-network.ts'
import { LinkSession } from './link-session.ts'
import type { PeerContext } from './peer-context.ts'

export interface LinkListener {
  onUp(peer: PeerIdentity): void
  onDown(): void
  /** Called with the messages that were still queued when a session ended. */
  onUnsent(messages: readonly Message<Buffer>[]): void
}

export class PeerLink {
  readonly brokerId: number
  readonly #context: PeerContext
  readonly #listener: LinkListener
  #addresses: readonly PeerAddress[]
  /** The address in the peer's last hello. */
  #announcedAddress: PeerAddress | null = null
  #address: PeerAddress
  #session: LinkSession | null = null
  #failureCount = 0
  #cancelRetry: (() => void) | null = null
  #isClosed = false

  constructor(context: PeerContext, brokerId: number, route: PeerRoute, listener: LinkListener) {
    this.brokerId = brokerId
    this.#addresses = addressesOf(route)
    this.#address = this.#addresses[0]!
    this.#context = context
    this.#listener = listener
    this.#connect()
  }

  /** The current session (one established connection to the peer); null if there is none that is up. */
  get session(): LinkSession | null {
    return this.#session?.isUp ? this.#session : null
  }

  /** A session that is still connecting sends it once it is up. */
  sendHello(): void {
    this.#session?.sendHello()
  }

  /** Sets the addresses and closes a session to any other address. The listener may be called synchronously. */
  reroute(route: PeerRoute): void {
    const addresses = addressesOf(route)
    if (this.#isClosed || isDeepStrictEqual(addresses, this.#addresses)) return
    this.#addresses = addresses
    this.#failureCount = 0
    if (this.#isCandidate(this.#address)) return
    if (this.#session === null) {
      this.#address = addresses[0]!
      this.#retryNow()
    } else this.#session.close('it has another address now')
  }

  /** Closes the session, if any, and redials. The listener may be called synchronously. */
  restart(reason: string): void {
    this.#session?.close(reason)
  }

  /**
   * Called when the peer has connected to this broker. Skips the reconnect backoff, because the peer is evidently up.
   * @param address the address in its hello.
   */
  onPeerSeen(address: PeerAddress | null): void {
    if (address !== null && isDialable(address)) {
      this.#announcedAddress = address
      if (this.#session === null) this.#address = address
    }
    this.#retryNow()
  }

  tick(): void {
    this.#session?.tick()
  }

  /** Closes the link. If it was up, the listener is called synchronously. */
  close(reason: string): void {
    this.#isClosed = true
    this.#cancelRetry?.()
    this.#session?.close(reason)
  }

  #connect(): void {
    this.#cancelRetry = null
    let wasUp = false
    this.#session = new LinkSession(this.#context, this.brokerId, this.#address, {
      onUp: (peer) => {
        wasUp = true
        this.#failureCount = 0
        this.#context.rejections.clear()
        const protocolVersion = this.#session?.protocolVersion
        const details = { peerId: peer.brokerId, ...this.#address, release: peer.version, protocolVersion }
        this.#context.logger.info(details, 'connected to a broker')
        this.#listener.onUp(peer)
      },
      onDown: (rejection, unsent) => this.#onDown(rejection, unsent, wasUp),
    })
  }

  #onDown(rejection: Rejection, unsent: Message<Buffer>[], wasUp: boolean): void {
    this.#session = null
    if (!this.#isClosed) {
      this.#reportFailure(rejection, wasUp)
      if (!wasUp || !this.#isCandidate(this.#address)) this.#address = this.#nextAddress()
      this.#retryLater()
    }
    if (unsent.length > 0) this.#listener.onUnsent(unsent)
    if (wasUp) this.#listener.onDown()
  }

  #reportFailure(rejection: Rejection, wasUp: boolean): void {
    const { reason, code } = rejection
    if (code === 'INCONSISTENT_CLUSTER_ID') {
      const isOtherFounding = isFoundingIdMismatch(rejection)
      this.#context.listener.onForeignPeer?.({
        brokerId: this.brokerId,
        reason,
        isDialled: true,
        hasOtherFoundingId: isOtherFounding,
      })
    }
    if (code === 'BROKER_DECOMMISSIONED') this.#context.listener.onDecommissioned?.(this.brokerId, reason)
    const details = { peerId: this.brokerId, ...this.#address }
    if (wasUp) this.#context.logger.warn({ ...details, reason }, 'the connection to a broker was lost')
    else this.#context.rejections.warn(`cannot connect to broker ${this.brokerId}`, reason, details)
  }

  #retryNow(): void {
    if (this.#cancelRetry === null) return
    this.#cancelRetry()
    this.#connect()
  }

  /** Addresses to try; at least one. */
  #candidates(): readonly PeerAddress[] {
    return this.#announcedAddress === null ? this.#addresses : [...this.#addresses, this.#announcedAddress]
  }

  #isCandidate(address: PeerAddress): boolean {
    return this.#candidates().some((each) => isDeepStrictEqual(each, address))
  }

  #nextAddress(): PeerAddress {
    const candidates = this.#candidates()
    const tried = candidates.findIndex((each) => isDeepStrictEqual(each, this.#address))
    return candidates[(tried + 1) % candidates.length]!
  }

  /**
   * Schedules a reconnect. The backoff doubles each time all addresses have been tried. The actual delay is random,
   * between half and all of the backoff, so that brokers do not dial in lockstep.
   */
  #retryLater(): void {
    const { limits, clock, random } = this.#context
    const rounds = Math.floor(this.#failureCount / this.#candidates().length)
    const backoffMs = exponentialDelayMs(rounds + 1, { initialMs: limits.reconnectMinMs, maxMs: limits.reconnectMaxMs })
    this.#failureCount++
    this.#cancelRetry = clock.schedule(withJitter(backoffMs, random()), () => this.#connect())
  }
}
