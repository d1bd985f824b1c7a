/**
 * Sends the markers of decided transactions to their participants, and reports the written markers to the coordinator.
 *
 * ```
 *  decided ── by broker ──> one request at a time ──> written: confirmed
 *                ^                             └──> any error: retried after a delay, at the participant's current broker
 * ```
 * Markers that accumulate during a request are sent in the next request. Commit markers are retried until they are
 * confirmed or the coordinator's term ends; the next coordinator then resends them. Abort markers are dropped after a
 * few attempts, because participants also query the outcome themselves.
 */
import { isStratalogError } from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import type { ActiveTransactions } from '../../coordinator/transaction-host/active-transactions.ts'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import { TOPIC_DELETED_AFTER_MS } from '../../metadata/metadata-image.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { WRITE_MARKERS } from './peer-requests.ts'
import type { TransactionLocator } from './transaction-locator.ts'

/** The transaction coordinator that decided the transaction. `isOver` is true once its leader term has ended. */
export type DecidingCoordinator = Pick<ActiveTransactions, 'epoch' | 'isOver' | 'run' | 'batched'>

export interface MarkerSenderOptions {
  readonly transactionLocator: Pick<TransactionLocator, 'brokerOf' | 'isMissing'>
  readonly requests: Pick<PeerRequests, 'send'>
  readonly clock: Pick<Clock, 'schedule' | 'monotonicMs'>
}

interface Delivery {
  readonly marker: Marker
  readonly coordinator: DecidingCoordinator
  failureCount: number
  /** The time since which the participant's topic has been missing from the metadata; null if it exists. */
  missingSinceMs: number | null
}

interface BrokerQueue {
  waiting: Delivery[]
  isBusy: boolean
}

/** Maximum markers per request. */
const MARKERS_MAX = 1000
const BACKOFF = { initialMs: 50, maxMs: 2000 }
const ABORT_TRIES_MAX = 6

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #queues = new Map<number, BrokerQueue>()

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  send(markers: readonly Marker[], coordinator: DecidingCoordinator): void {
    for (const marker of markers) this.#enqueue({ marker, coordinator, failureCount: 0, missingSinceMs: null })
  }

  #enqueue(delivery: Delivery): void {
    if (delivery.coordinator.isOver) return
    const brokerId = this.#options.transactionLocator.brokerOf(delivery.marker.participant)
    if (brokerId === null) {
      this.#handleFailure(delivery)
      return
    }
    const queue = this.#queues.get(brokerId) ?? { waiting: [], isBusy: false }
    this.#queues.set(brokerId, queue)
    queue.waiting.push(delivery)
    if (queue.isBusy) return
    queue.isBusy = true
    // Defer the send, so that the markers of transactions that were committed together share a request.
    queueMicrotask(() => void this.#drain(brokerId, queue))
  }

  async #drain(brokerId: number, queue: BrokerQueue): Promise<void> {
    while (queue.waiting.length > 0) {
      // A request carries one coordinator epoch, so it can hold markers of only one term.
      const [{ coordinator }] = queue.waiting as [Delivery]
      const deliveries = queue.waiting.filter((each) => each.coordinator === coordinator).slice(0, MARKERS_MAX)
      const taken = new Set(deliveries)
      queue.waiting = queue.waiting.filter((each) => !taken.has(each))
      if (!coordinator.isOver) await this.#deliver(brokerId, coordinator, deliveries)
    }
    queue.isBusy = false
  }

  async #deliver(brokerId: number, coordinator: DecidingCoordinator, deliveries: readonly Delivery[]): Promise<void> {
    const { requests } = this.#options
    const markers = deliveries.map(({ marker }) => marker)
    try {
      const results = await requests.send(brokerId, WRITE_MARKERS, { coordinatorEpoch: coordinator.epoch, markers })
      const written = deliveries.filter((_, index) => results[index] === true)
      for (const [index, delivery] of deliveries.entries()) if (results[index] !== true) this.#handleFailure(delivery)
      this.#confirm(coordinator, written)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      for (const delivery of deliveries) this.#handleFailure(delivery)
    }
  }

  /**
   * Reports written markers to the coordinator. Does not wait until this is committed, because if the report is lost,
   * the next coordinator resends the markers.
   */
  #confirm(coordinator: DecidingCoordinator, written: readonly Delivery[]): void {
    if (written.length === 0 || coordinator.isOver) return
    coordinator.batched(() => {
      for (const { marker } of written)
        void resultOrError(() => coordinator.run((shard) => shard.onMarkerWritten(marker)))
    })
  }

  #handleFailure(delivery: Delivery): void {
    const { clock, transactionLocator } = this.#options
    const { marker, coordinator } = delivery
    delivery.failureCount++
    if (marker.outcome === 'abort' && delivery.failureCount >= ABORT_TRIES_MAX) return
    const nowMs = clock.monotonicMs()
    delivery.missingSinceMs = transactionLocator.isMissing(marker.participant)
      ? (delivery.missingSinceMs ?? nowMs)
      : null
    if (delivery.missingSinceMs !== null && nowMs - delivery.missingSinceMs >= TOPIC_DELETED_AFTER_MS) {
      this.#confirm(coordinator, [delivery])
      return
    }
    clock.schedule(exponentialDelayMs(delivery.failureCount, BACKOFF), () => this.#enqueue(delivery))
  }
}
