/**
 * The randomly changing controls (pause, rate limit and bindings) of a simulated queue group. Checks that no job is
 * delivered while the group is paused, beyond its rate limit, or if the job is for another group or matches no binding.
 */
import { invariant, JOB_HEADERS } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import { type Delivery, type GroupControls, type JobContent, NO_CONTROLS } from '../queue-types.ts'

export const GROUP_ID = 'g'

const RATE_LIMIT = { max: 4, periodMs: 300 }

export class SimControls {
  current: GroupControls = NO_CONTROLS
  /** The times of the deliveries under the current limit and coordinator. */
  #deliveryTimesMs: number[] = []

  change(random: Random): void {
    const keyPattern = ['a', 'b', 'c'][random.below(6)]
    this.current = {
      isPaused: random.below(4) === 0,
      rateLimit: random.below(2) === 0 ? RATE_LIMIT : null,
      bindings: keyPattern === undefined ? [] : [{ keyPattern, headers: [] }],
    }
    if (this.current.rateLimit === null) this.#deliveryTimesMs = []
  }

  /** Forgets past deliveries, because a new coordinator starts counting for the rate limit at zero. */
  failOver(): void {
    this.#deliveryTimesMs = []
  }

  accepts({ key, headers }: JobContent): boolean {
    const onlyGroup = headers.find((header) => header.key === JOB_HEADERS.onlyGroup)
    if (onlyGroup !== undefined) return String(onlyGroup.value) === GROUP_ID
    return this.current.bindings.every(({ keyPattern }) => keyPattern === String(key))
  }

  /** Whether a worker may have to wait although there are jobs. */
  mayBlockDelivery(nowMs: number): boolean {
    return this.current.isPaused || this.#recentCount(nowMs) >= RATE_LIMIT.max
  }

  checkDelivery({ content }: Delivery, nowMs: number): void {
    invariant(!this.current.isPaused, 'a job is delivered while the group is paused')
    invariant(this.accepts(content), "a job is delivered that the group's filter excludes")
    if (this.current.rateLimit === null) return
    this.#deliveryTimesMs.push(nowMs)
    invariant(this.#recentCount(nowMs) <= RATE_LIMIT.max, 'the rate limit is exceeded')
  }

  #recentCount(nowMs: number): number {
    this.#deliveryTimesMs = this.#deliveryTimesMs.filter((atMs) => atMs > nowMs - RATE_LIMIT.periodMs)
    return this.#deliveryTimesMs.length
  }
}
