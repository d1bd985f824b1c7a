/**
 * Counts the elections and messages of a broker's Raft groups, and times their commits.
 *
 * Commits are sampled. Only one proposal across all groups is timed at a time, so no per-group memory is needed.
 */
import type { SoftState } from 'raft-ts'
import type { Clock } from '../runtime/clock.ts'
import { Histogram } from '../runtime/histogram.ts'

/** The longest commit latency. A slower proposal is recorded with this value, and the next proposal is timed. */
const COMMIT_MS_MAX = 30_000

export class RaftMeters {
  /** Elections in which a replica of this broker campaigned. */
  campaignCount = 0
  /** Elections that a replica of this broker won. */
  winCount = 0
  sentMessageCount = 0
  /** Latency from a leader's proposal until a majority has persisted it. */
  readonly commitLatency: Histogram = new Histogram()
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** The group whose proposal is being timed. */
  #timedGroup: object | null = null
  #timedEndOffset = 0
  #startMs = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Starts timing the proposal that ends at `endOffset` (exclusive), unless another one is being timed. */
  onProposed(group: object, endOffset: number): void {
    const nowMs = this.#clock.monotonicMs()
    if (this.#timedGroup !== null) {
      if (nowMs - this.#startMs < COMMIT_MS_MAX) return
      this.commitLatency.observe(COMMIT_MS_MAX / 1000)
    }
    this.#timedGroup = group
    this.#timedEndOffset = endOffset
    this.#startMs = nowMs
  }

  onCommitted(group: object, highWatermark: number): void {
    if (this.#timedGroup !== group || highWatermark < this.#timedEndOffset) return
    this.commitLatency.observe((this.#clock.monotonicMs() - this.#startMs) / 1000)
    this.#timedGroup = null
  }

  /** Stops timing a group that lost leadership or has stopped, because the outcome of its proposal is unknown. */
  abandonTiming(group: object): void {
    if (this.#timedGroup === group) this.#timedGroup = null
  }

  onSoftState(group: object, { role }: SoftState, previousRole: SoftState['role']): void {
    if (role !== 'leader') this.abandonTiming(group)
    if (role === previousRole) return
    // A group of one replica elects itself in one step.
    if (role === 'candidate' || (role === 'leader' && previousRole !== 'candidate')) this.campaignCount++
    if (role === 'leader') this.winCount++
  }
}
