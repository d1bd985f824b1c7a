/**
 * Refreshes the metadata of topics whose partition leaders are unknown, failed or unresponsive.
 *
 * - At most one lookup per topic is in flight.
 * - Consecutive lookups back off until each affected partition has had a batch acknowledged. After a failed lookup, the
 * SenderEnvironment adds its own backoff.
 * - Between lookups, a long poll returns as soon as the partition has a new leader, which shortens the gap after an
 * election.
 * - A lookup includes only the partitions that have requested one since their last lookup. The topic may have thousands
 * of other partitions whose leaders are known.
 */
import { leaderBackoffDelayMs } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import type { PartitionQueue } from './partition-queue.ts'
import type { SenderEnvironment } from './sender-environment.ts'

interface TopicLookups {
  /** Completed lookups per partition since it first needed one. */
  readonly lookupCounts: Map<PartitionQueue, number>
  /** The partitions to include in the next lookup. */
  readonly pendingQueues: Set<PartitionQueue>
  /** Whether a lookup is scheduled or in flight. */
  isLookupPending: boolean
}

export class LeaderLookups {
  readonly #environment: SenderEnvironment
  readonly #onDone: (topic: string, error: StratalogError | null) => void
  readonly #topics = new Map<string, TopicLookups>()

  /** @param onDone called after each lookup, with `null` or the error that prevented describing the topic. */
  constructor(environment: SenderEnvironment, onDone: (topic: string, error: StratalogError | null) => void) {
    this.#environment = environment
    this.#onDone = onDone
  }

  /**
   * Looks up the partition's topic as soon as the backoff allows. If a lookup is already scheduled or in flight, no
   * second one is started.
   */
  request(queue: PartitionQueue): void {
    const lookups = this.#topics.getOrInsertComputed(queue.topic, () => {
      return { lookupCounts: new Map(), pendingQueues: new Set(), isLookupPending: false }
    })
    const { lookupCounts, pendingQueues } = lookups
    if (!lookupCounts.has(queue)) lookupCounts.set(queue, 0)
    pendingQueues.add(queue)
    if (lookups.isLookupPending) return
    lookups.isLookupPending = true
    let lookupCountMin = Infinity
    for (const each of pendingQueues) lookupCountMin = Math.min(lookupCountMin, lookupCounts.get(each)!)
    const delayMs = leaderBackoffDelayMs(lookupCountMin, this.#environment.random)
    if (delayMs === 0) void this.#lookUp(queue.topic, lookups)
    else this.#awaitLeader(queue, lookups, delayMs)
  }

  has(queue: PartitionQueue): boolean {
    return this.#topics.get(queue.topic)?.lookupCounts.has(queue) ?? false
  }

  /** Resets the partition's lookup backoff. Called when one of its batches is acknowledged. */
  resetBackoff(queue: PartitionQueue): void {
    const lookups = this.#topics.get(queue.topic)
    if (lookups === undefined) return
    lookups.lookupCounts.delete(queue)
    lookups.pendingQueues.delete(queue)
    if (lookups.lookupCounts.size === 0 && !lookups.isLookupPending) this.#topics.delete(queue.topic)
  }

  /** Looks up the topic after the delay, unless the partition gets a new leader first. */
  #awaitLeader({ topic, partition }: PartitionQueue, lookups: TopicLookups, delayMs: number): void {
    let hasDelayElapsed = false
    const cancel = this.#environment.after(delayMs, () => {
      hasDelayElapsed = true
      void this.#lookUp(topic, lookups)
    })
    const requested = [...lookups.pendingQueues]
    void this.#environment.waitForNewLeader(topic, partition, delayMs, partitionsOf(requested)).then((hasLeader) => {
      if (!hasLeader || hasDelayElapsed) return
      cancel()
      this.#finish(topic, lookups, requested, null)
    })
  }

  async #lookUp(topic: string, lookups: TopicLookups): Promise<void> {
    const requested = [...lookups.pendingQueues]
    this.#finish(topic, lookups, requested, await this.#environment.refresh(topic, partitionsOf(requested)))
  }

  #finish(
    topic: string,
    lookups: TopicLookups,
    requested: readonly PartitionQueue[],
    error: StratalogError | null,
  ): void {
    const { lookupCounts, pendingQueues } = lookups
    lookups.isLookupPending = false
    for (const queue of error === null ? requested : []) {
      if (pendingQueues.delete(queue)) lookupCounts.set(queue, lookupCounts.get(queue)! + 1)
    }
    if (lookupCounts.size === 0) this.#topics.delete(topic)
    this.#onDone(topic, error)
  }
}

function partitionsOf(queues: readonly PartitionQueue[]): number[] {
  return queues.map(({ partition }) => partition)
}
