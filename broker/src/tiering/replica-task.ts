/** One kind of background work of a replica. At most one run is in flight, and a failure delays the next with backoff. */
import { isLostObject } from '@stratalog/bucket'
import { type ErrorName, isStratalogError, type TopicPartition } from '@stratalog/proto'
import { exponentialDelayMs, withJitter } from '@stratalog/proto/waiting'
import type { SharedTiering } from './shared-tiering.ts'

const BACKOFF = { initialMs: 1000, maxMs: 30_000 }

/** Errors of a replica that has lost its leadership, is closing or has changed meanwhile. They are not reported. */
const EXPECTED_ERRORS: ReadonlySet<ErrorName> = new Set([
  'CANCELLED',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'OFFSET_OUT_OF_RANGE',
  'SHUTTING_DOWN',
  'UNKNOWN_TOPIC_ID',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export class ReplicaTask {
  /** The error of the last run, for operators; null if it succeeded. */
  problem: string | null = null
  /** Whether that error shows that the bucket has lost data, or contradicts the log. Meaningless without a problem. */
  cause: 'loss' | 'divergence' | 'other' = 'other'
  readonly #activity: string
  readonly #name: TopicPartition
  readonly #shared: SharedTiering
  #running: Promise<void> | null = null
  #failureCount = 0
  /** In monotonic time. */
  #notBeforeMs = 0

  /** @param activity completes the message "... fails". */
  constructor(activity: string, name: TopicPartition, shared: SharedTiering) {
    this.#activity = activity
    this.#name = name
    this.#shared = shared
  }

  get isReady(): boolean {
    return this.#running === null && this.#shared.host.clock.monotonicMs() >= this.#notBeforeMs
  }

  /** Runs the work in the background, unless a run is in flight. */
  start(work: () => Promise<void>): void {
    if (this.#running !== null) return
    this.run(work).catch((error: unknown) => {
      if (!isStratalogError(error)) this.#shared.host.onFatal(error)
    })
  }

  /** Runs the work after the run in flight, whatever the backoff. Rejects if the work does. */
  async run(work: () => Promise<void>): Promise<void> {
    while (this.#running !== null) await this.#running
    const result = this.#record(work)
    const clear = (): void => {
      this.#running = null
    }
    this.#running = this.#shared.track(result.then(clear, clear))
    await result
  }

  /** Forgets earlier failures, because the work is no longer needed. */
  reset(): void {
    this.problem = null
    this.#failureCount = 0
    this.#notBeforeMs = 0
  }

  async #record(work: () => Promise<void>): Promise<void> {
    const { host, problems } = this.#shared
    try {
      await work()
      this.reset()
    } catch (error) {
      const backoffMs = exponentialDelayMs(++this.#failureCount, BACKOFF)
      this.#notBeforeMs = host.clock.monotonicMs() + withJitter(backoffMs, host.random())
      if (isStratalogError(error) && !EXPECTED_ERRORS.has(error.code)) {
        const { topic, partition } = this.#name
        this.problem = `${this.#activity} fails: ${error.message}`
        const { conflict } = error.metadata
        const isLoss = conflict === 'behind' || isLostObject(error)
        this.cause = isLoss ? 'loss' : conflict === 'diverged' ? 'divergence' : 'other'
        problems.warn({ topic, partition }, `tiered storage: ${this.#activity} fails`, error)
      }
      throw error
    }
  }
}
