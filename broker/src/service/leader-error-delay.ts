/**
 * Delays LEADER_NOT_AVAILABLE errors by up to 200 ms. If a leader is elected in that time, the client receives its
 * address instead and need not poll. A planned leadership transfer takes a few milliseconds, which is less than a
 * client's retry backoff.
 *
 * This class needs no limit on the number of delayed requests, because they still count against their stream's limits.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ClusterView } from '../cluster/cluster-view.ts'
import type { Clock } from '../runtime/clock.ts'
import type { LeaderErrors } from './leader-errors.ts'

/** Receives the error to send to the client, immediately or after the delay. Called once. */
export type ErrorCallback = (error: StratalogError) => void

/** Whether this broker leads a partition and serves it. */
export type IsServing = (topic: string, partition: number) => boolean

/** Longer than a leadership transfer, shorter than an election. */
const DELAY_MS = 200

interface DelayedError {
  readonly error: StratalogError
  readonly topic: string
  readonly partition: number
  readonly done: ErrorCallback
  readonly sinceMs: number
  /**
   * Whether this broker was serving the partition when it rejected the request. If so, it is transferring leadership.
   */
  readonly wasServing: boolean
}

export class LeaderErrorDelay {
  readonly #errors: LeaderErrors
  readonly #isServing: IsServing
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #stopListening: () => void
  #delayed: DelayedError[] = []
  #cancelTimer: (() => void) | null = null
  #nextCheck: NodeJS.Immediate | null = null

  constructor(
    errors: LeaderErrors,
    isServing: IsServing,
    cluster: Pick<ClusterView, 'onChange'>,
    clock: Pick<Clock, 'monotonicMs' | 'schedule'>,
  ) {
    this.#errors = errors
    this.#isServing = isServing
    this.#clock = clock
    this.#stopListening = cluster.onChange(() => this.#onChange())
  }

  /** Calls `done` with the error for the client, immediately unless it is LEADER_NOT_AVAILABLE. */
  report(error: StratalogError, done: ErrorCallback): void {
    const clientError = this.#errors.of(error)
    const { topic, partition } = error
    if (clientError.code !== 'LEADER_NOT_AVAILABLE' || topic === null || partition === null) {
      done(clientError)
      return
    }
    const wasServing = this.#isServing(topic, partition)
    this.#delayed.push({ error, topic, partition, done, sinceMs: this.#clock.monotonicMs(), wasServing })
    this.#cancelTimer ??= this.#clock.schedule(DELAY_MS, () => this.#onTimer())
  }

  /** Reports all delayed errors immediately. */
  close(): void {
    this.#stopListening()
    this.#reportDue(() => true)
    this.#cancelTimer?.()
    if (this.#nextCheck !== null) clearImmediate(this.#nextCheck)
    this.#cancelTimer = null
    this.#nextCheck = null
  }

  /**
   * Checks the delayed errors once per event loop turn. A broker failure can cause thousands of leader changes, and
   * checking thousands of errors after each would be too slow.
   */
  #onChange(): void {
    if (this.#delayed.length === 0) return
    this.#nextCheck ??= setImmediate(() => {
      this.#nextCheck = null
      this.#reportDue(() => false)
    })
  }

  #onTimer(): void {
    this.#cancelTimer = null
    const nowMs = this.#clock.monotonicMs()
    this.#reportDue(({ sinceMs }) => nowMs - sinceMs >= DELAY_MS)
    const [oldest] = this.#delayed
    if (oldest === undefined) return
    this.#cancelTimer = this.#clock.schedule(Math.max(1, oldest.sinceMs + DELAY_MS - nowMs), () => this.#onTimer())
  }

  /** Reports the errors whose partition now has a leader, and those whose delay has elapsed. */
  #reportDue(hasDelayElapsed: (delayed: DelayedError) => boolean): void {
    const all = this.#delayed
    this.#delayed = []
    for (const delayed of all) {
      const { error, topic, partition, done, wasServing } = delayed
      const becameLeaderHere = !wasServing && this.#isServing(topic, partition)
      const hasLeader = becameLeaderHere || this.#errors.otherLeaderOf(topic, partition) !== null
      if (hasLeader || hasDelayElapsed(delayed)) done(this.#errors.of(error))
      else this.#delayed.push(delayed)
    }
  }
}
