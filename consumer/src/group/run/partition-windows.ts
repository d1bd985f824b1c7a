/**
 * Limits the records that `run` has taken and not yet handled. Each partition has its own window, so that one that is
 * paused or retrying does not delay the others.
 *
 * Memory: a window holds up to `inFlightMax` records. Once all windows together hold that many, a window grows only to
 * the number of records that can be handled at the same time.
 */
import type { PartitionState } from '../../partition-state.ts'
import type { SubscriptionState } from '../../subscription-state.ts'
import { TaskLane } from './keyed-tasks.ts'

export class PartitionWindow extends TaskLane {
  readonly state: PartitionState
  recordCount = 0
  /** The offset after the last record whose handler has started since the last seek. */
  startedEnd = 0
  /** The first offset since the last seek that was left to the next run or owner. */
  firstAbandoned: number = Number.POSITIVE_INFINITY
  /** The lanes of the partition in a series of transactions, the current one last. Each seek starts a new one. */
  readonly seriesLanes: object[] = [{}]

  constructor(state: PartitionState) {
    super(() => state.paused)
    this.state = state
  }
}

export interface WindowLimits {
  readonly inFlightMax: number
  /** The number of a partition's records that can be handled at the same time. */
  readonly concurrentMax: number
}

export class PartitionWindows {
  readonly #limits: WindowLimits
  readonly #subscription: Pick<SubscriptionState, 'setWindowFull'>
  readonly #windows = new WeakMap<PartitionState, PartitionWindow>()
  readonly #full = new Set<PartitionWindow>()
  #recordCount = 0

  constructor(limits: WindowLimits, subscription: Pick<SubscriptionState, 'setWindowFull'>) {
    this.#limits = limits
    this.#subscription = subscription
  }

  /** Whether all windows together hold `inFlightMax` records. */
  get isAtLimit(): boolean {
    return this.#recordCount >= this.#limits.inFlightMax
  }

  of(state: PartitionState): PartitionWindow {
    return this.#windows.get(state) ?? this.#windows.getOrInsert(state, new PartitionWindow(state))
  }

  add(window: PartitionWindow): void {
    window.recordCount++
    this.#recordCount++
    this.#update(window)
  }

  remove(window: PartitionWindow): void {
    window.recordCount--
    this.#recordCount--
    if (this.#recordCount === this.#limits.inFlightMax - 1) for (const each of this.#full) this.#update(each)
    else this.#update(window)
  }

  #update(window: PartitionWindow): void {
    const { inFlightMax, concurrentMax } = this.#limits
    const isFull = window.recordCount >= (this.isAtLimit ? concurrentMax : inFlightMax)
    if (isFull) this.#full.add(window)
    else if (!this.#full.delete(window)) return
    this.#subscription.setWindowFull(window.state, isFull)
  }
}
