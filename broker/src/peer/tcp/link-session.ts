/**
 * A pair of connections to one broker. The control connection carries small messages such as heartbeats. The bulk
 * connection carries record batches, so that they do not delay heartbeats. If either fails, both are closed.
 */
import { StratalogError } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import { atCapacity } from '../../runtime/capacities.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Rejection } from '../handshake.ts'
import { isBulk } from '../message-codec.ts'
import type { PeerAddress, PeerIdentity } from '../peer-network.ts'
import { PendingRequests } from '../pending-requests.ts'
import { ResponseLostError, unreachableError } from '../request-errors.ts'
import { type DialListener, OutgoingConnection } from './outgoing-connection.ts'
import type { PeerContext } from './peer-context.ts'
import { SendQueue } from './send-queue.ts'

const INTERVAL_MS = 100
/** A queue of this size is written at once, so that pacing does not limit the throughput. */
const DELAYED_BYTES_MAX = 32 * 1024

type Queue = Pick<SendQueue, 'bytes' | 'flush'>

/**
 * Combines small writes to a standby broker, for which no acknowledgement waits. A write and a response for each append
 * would take CPU time from the appends to the voters. The first write after a pause is not delayed.
 */
export class WritePacer {
  readonly #queue: Queue
  readonly #clock: Pick<Clock, 'schedule'>
  #cancelTimer: (() => void) | null = null

  constructor(queue: Queue, clock: Pick<Clock, 'schedule'>) {
    this.#queue = queue
    this.#clock = clock
  }

  /** Writes the queue now, or at the end of the current interval. */
  flush(): void {
    const { bytes } = this.#queue
    if (bytes === 0 || (this.#cancelTimer !== null && bytes < DELAYED_BYTES_MAX)) return
    this.#cancelTimer ??= this.#clock.schedule(INTERVAL_MS, () => {
      this.#cancelTimer = null
      this.flush()
    })
    this.#queue.flush()
  }

  close(): void {
    this.#cancelTimer?.()
  }
}

export interface SessionListener {
  onUp(peer: PeerIdentity): void
  /**
   * Called once when the session closes, even if it was never up.
   * @param unsent messages that were not sent.
   */
  onDown(rejection: Rejection, unsent: Message<Buffer>[]): void
}

/**
 * Expected transfer times below this value do not extend the control connection's timeout. Some data always appears to
 * be in flight, because the pong that acknowledges it takes a round trip.
 */
const CONTROL_EXTENSION_MS_MIN = 500
/** Maximum extension of the control connection's timeout. It bounds the time to detect a failure under load. */
const CONTROL_EXTENSION_MS_MAX = 5_000
/**
 * Transfer rates vary, so the bulk connection's timeout is extended by this multiple of the expected transfer time, up
 * to {@link BULK_EXTENSION_MS_MAX}.
 */
const BULK_EXTENSION_FACTOR = 3
const BULK_EXTENSION_MS_MAX = 180_000

export class LinkSession {
  readonly #context: PeerContext
  readonly #brokerId: number
  readonly #peerName: string
  readonly #address: PeerAddress
  readonly #listener: SessionListener
  readonly #requests: PendingRequests
  readonly #control: OutgoingConnection
  readonly #bulk: OutgoingConnection
  readonly #controlQueue: SendQueue
  readonly #bulkQueue: SendQueue
  readonly #bulkPacer: WritePacer
  #state: 'connecting' | 'up' | 'down' = 'connecting'
  /** Whether this broker's identity has changed during the handshake. */
  #isHelloDue = false
  /**
   * The extension of the control connection's timeout, because bulk data in flight can delay its pongs. It is not
   * updated while the control connection is silent.
   */
  #controlExtensionMs = 0

  constructor(context: PeerContext, brokerId: number, address: PeerAddress, listener: SessionListener) {
    this.#context = context
    this.#brokerId = brokerId
    this.#peerName = `broker ${brokerId}`
    this.#address = address
    this.#listener = listener
    this.#requests = new PendingRequests(context.clock)
    const events: DialListener = {
      onReady: () => this.#onReady(),
      onResponse: (frame) => this.#requests.settle(frame.id, frame.kind === 'error' ? frame.error : frame.body),
      onClosed: (rejection) => this.#end(rejection),
    }
    const { limits, stats } = context
    this.#control = new OutgoingConnection(context, { address, channel: 'control', brokerId }, events)
    this.#bulk = new OutgoingConnection(context, { address, channel: 'bulk', brokerId }, events)
    this.#controlQueue = new SendQueue(this.#control, limits, stats)
    this.#bulkQueue = new SendQueue(this.#bulk, limits, stats)
    this.#bulkPacer = new WritePacer(this.#bulkQueue, context.clock)
  }

  get isUp(): boolean {
    return this.#state === 'up'
  }

  get peer(): PeerIdentity | null {
    return this.#control.peer
  }

  get protocolVersion(): number | null {
    return this.#control.protocolVersion
  }

  /**
   * Queues a message for the next flush.
   * @returns false if the session is not up or its queue is full.
   */
  send(message: Message<Buffer>): boolean {
    return this.#state === 'up' && (isBulk(message) ? this.#bulkQueue : this.#controlQueue).addMessage(message)
  }

  /**
   * Queues an announcement for the next flush. Announcements are not retried, so the session is closed if the queue is
   * full. The peer then receives the full state after reconnecting.
   */
  broadcast(kind: string, body: Buffer): void {
    if (this.#state !== 'up') return
    if (this.#controlQueue.addFrame({ kind: 'announcement', announcement: kind, body })) return
    queueMicrotask(() => this.close('the send queue is too full for an announcement'))
  }

  /** Queues a request for the next flush. Errors: see Peers.request. */
  request(kind: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    if (this.#state !== 'up') return Promise.reject(this.#unavailable('it is not connected'))
    if (this.#requests.count >= this.#context.limits.requestsMax) {
      const text = `${this.#requests.count} requests to ${this.#peerName} are in flight`
      return Promise.reject(atCapacity('peer-requests', new StratalogError('OVERLOADED', text)))
    }
    return this.#requests.begin(this.#peerName, kind, timeoutMs, (id) => {
      if (this.#controlQueue.addFrame({ kind: 'request', id, request: kind, body })) return
      this.#requests.settle(
        id,
        atCapacity('peer-requests', new StratalogError('OVERLOADED', `the send queue to ${this.#peerName} is full`)),
      )
    })
  }

  /** Writes the messages of this event loop turn to the sockets, as one frame per connection. */
  flush(): void {
    if (this.#state !== 'up') return
    this.#controlQueue.flush()
    if (this.#bulkQueue.bytes === 0) return
    if (this.#context.listener.isStandby?.(this.#brokerId)) this.#bulkPacer.flush()
    else this.#bulkQueue.flush()
  }

  /**
   * Called once per ping interval. The control connection shows whether the peer is alive. Both connections share one
   * network link, so bulk data can delay the pings of either. On a slow link, both timeouts are therefore extended
   * according to the transfer time of the data in flight.
   */
  tick(): void {
    if (this.#state !== 'up') return
    const { bulkTimeoutMs, pingIntervalMs } = this.#context.limits
    const { expectedTransferMs } = this.#bulk
    if (this.#control.silentTicks === 0) {
      this.#controlExtensionMs =
        expectedTransferMs < CONTROL_EXTENSION_MS_MIN ? 0 : Math.min(expectedTransferMs, CONTROL_EXTENSION_MS_MAX)
    }
    this.#control.tick(Math.ceil((this.#control.pingTimeoutMs + this.#controlExtensionMs) / pingIntervalMs))
    const extendedBulkTimeoutMs =
      bulkTimeoutMs + Math.min(BULK_EXTENSION_MS_MAX, BULK_EXTENSION_FACTOR * expectedTransferMs)
    this.#bulk.tick(Math.ceil(extendedBulkTimeoutMs / pingIntervalMs))
  }

  /** Extends the ping timeout, because the peer may be unresponsive for up to `forMs` from now. */
  expectPause(forMs: number): void {
    this.#control.expectPause(forMs)
  }

  /** Resends the handshake's hello frame on both connections, so that the peer gets this broker's current identity. */
  sendHello(): void {
    this.#isHelloDue = this.#state !== 'up'
    if (this.#isHelloDue) return
    this.#control.sendHello()
    this.#bulk.sendHello()
  }

  /** Closes the session and calls the listener immediately. */
  close(reason: string): void {
    this.#end({ reason, code: 'BROKER_NOT_AVAILABLE' })
  }

  #onReady(): void {
    const [control, bulk] = [this.#control.peer, this.#bulk.peer]
    if (control === null || bulk === null) return
    if (control.directoryId !== bulk.directoryId || control.runs.at(-1) !== bulk.runs.at(-1)) {
      this.close('its two connections lead to different brokers')
    } else if (this.#state === 'connecting') {
      this.#state = 'up'
      if (this.#isHelloDue) this.sendHello()
      this.#listener.onUp(control)
    }
  }

  #end(rejection: Rejection): void {
    if (this.#state === 'down') return
    this.#state = 'down'
    this.#bulkPacer.close()
    this.#control.close(rejection.reason)
    this.#bulk.close(rejection.reason)
    this.#requests.failAll(() => new ResponseLostError(this.#peerName, rejection, this.#address))
    this.#listener.onDown(rejection, [...this.#controlQueue.takeUnsent(), ...this.#bulkQueue.takeUnsent()])
  }

  #unavailable(reason: string): StratalogError {
    return unreachableError(this.#peerName, { reason, code: 'BROKER_NOT_AVAILABLE' }, this.#address)
  }
}
