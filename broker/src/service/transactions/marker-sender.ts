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
import type { ActiveTransactions } from '../../coordinator/transaction-host/active-transactions.ts'
import type { Marker } from '../../coordinator/transactions/transaction-types.ts'
import { TOPIC_DELETED_AFTER_MS } from '../../metadata/metadata-image.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { resultOrError } from '../result-or-error.ts'
import { WRITE_MARKERS } from './peer-requests.ts'
import type { TransactionLocator } from './transaction-locator.ts'

/** The coordinator term that decided the transaction. */
export type MarkerSource = Pick<ActiveTransactions, 'epoch' | 'isOver' | 'run' | 'batched'>

export interface MarkerSenderOptions {
  readonly transactionLocator: Pick<TransactionLocator, 'brokerOf' | 'isMissing'>
  readonly requests: Pick<PeerRequests, 'send'>
  readonly clock: Pick<Clock, 'schedule' | 'monotonicMs'>
}

interface Delivery {
  readonly marker: Marker
  readonly source: MarkerSource
  failureCount: number
  /** The time since which the topic has been missing; null if it exists. */
  missingSinceMs: number | null
}

interface BrokerQueue {
  waiting: Delivery[]
  isBusy: boolean
}

/** Maximum markers per request. */
const MARKERS_MAX = 1000
const FIRST_RETRY_MS = 50
const RETRY_MS_MAX = 2000
const ABORT_TRIES_MAX = 6

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #queues = new Map<number, BrokerQueue>()

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  send(markers: readonly Marker[], source: MarkerSource): void {
    for (const marker of markers) this.#enqueue({ marker, source, failureCount: 0, missingSinceMs: null })
  }

  #enqueue(delivery: Delivery): void {
    if (delivery.source.isOver) return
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
      const [{ source }] = queue.waiting as [Delivery]
      const deliveries = queue.waiting.filter((each) => each.source === source).slice(0, MARKERS_MAX)
      const taken = new Set(deliveries)
      queue.waiting = queue.waiting.filter((each) => !taken.has(each))
      if (!source.isOver) await this.#deliver(brokerId, source, deliveries)
    }
    queue.isBusy = false
  }

  async #deliver(brokerId: number, source: MarkerSource, deliveries: readonly Delivery[]): Promise<void> {
    const { requests } = this.#options
    const markers = deliveries.map(({ marker }) => marker)
    try {
      const results = await requests.send(brokerId, WRITE_MARKERS, { coordinatorEpoch: source.epoch, markers })
      const written = deliveries.filter((_, index) => results[index] === true)
      for (const [index, delivery] of deliveries.entries()) if (results[index] !== true) this.#handleFailure(delivery)
      this.#confirm(source, written)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      for (const delivery of deliveries) this.#handleFailure(delivery)
    }
  }

  /** Does not wait for the confirmation to be committed: if it is lost, the next coordinator resends the markers. */
  #confirm(source: MarkerSource, written: readonly Delivery[]): void {
    if (written.length === 0 || source.isOver) return
    source.batched(() => {
      for (const { marker } of written) void resultOrError(() => source.run((shard) => shard.markerWritten(marker)))
    })
  }

  #handleFailure(delivery: Delivery): void {
    const { clock, transactionLocator } = this.#options
    const { marker, source } = delivery
    delivery.failureCount++
    if (marker.outcome === 'abort' && delivery.failureCount >= ABORT_TRIES_MAX) return
    const nowMs = clock.monotonicMs()
    delivery.missingSinceMs = transactionLocator.isMissing(marker.participant)
      ? (delivery.missingSinceMs ?? nowMs)
      : null
    if (delivery.missingSinceMs !== null && nowMs - delivery.missingSinceMs >= TOPIC_DELETED_AFTER_MS) {
      this.#confirm(source, [delivery])
      return
    }
    const waitMs = Math.min(RETRY_MS_MAX, FIRST_RETRY_MS * 2 ** (delivery.failureCount - 1))
    clock.schedule(waitMs, () => this.#enqueue(delivery))
  }
}
