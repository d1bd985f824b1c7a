/**
 * Starts queues that have no worker, so that their expired jobs become dead letters and stop counting against the
 * queue's length limit. Once started, a queue expires jobs by its own timer for as long as it is open.
 *
 * Invariant: expiry creates a group only for a dedicated queue (`queue.done.jobs=delete`) that has an expired job, and
 * only the group with the queue's name.
 */

import { isStratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import type { Queue } from './queue.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueName } from './queue-messages.ts'

const SWEEP_INTERVAL_MS = 1000
/** Queues without a length limit are checked only in every tenth sweep, because no producer waits for capacity. */
const SWEEPS_PER_UNBOUNDED_CHECK = 10

export class QueueExpiry {
  readonly #broker: QueueContext
  readonly #openQueue: (name: QueueName) => Promise<Queue>
  readonly #stopSweeping: () => void
  /** The checks in progress, as `GROUP/QUEUE`. */
  readonly #checking = new Set<string>()
  #sweepCount = 0

  constructor(broker: QueueContext, open: (name: QueueName) => Promise<Queue>) {
    this.#broker = broker
    this.#openQueue = open
    this.#stopSweeping = broker.clock.every(SWEEP_INTERVAL_MS, () => this.#sweep())
  }

  close(): void {
    this.#stopSweeping()
  }

  /** Starts expiry in the background, if this broker coordinates the group. */
  check(name: QueueName): void {
    const key = `${name.groupId}/${name.queue}`
    if (this.#checking.has(key) || isDeadLetterQueue(name.queue)) return
    this.#checking.add(key)
    void this.#start(name)
      .catch((error: unknown) => {
        // The next sweep or DescribeQueue retries.
        if (!isStratalogError(error)) this.#broker.warn(error, 'the check for expired jobs failed')
      })
      .finally(() => this.#checking.delete(key))
  }

  async #start(name: QueueName): Promise<void> {
    const { brokerId, locator, coordinator, image, topicDefaults } = this.#broker
    const topic = image().topicsByName.get(name.queue)
    if (topic === undefined) return
    if (coordinator.hasStartedOn(name.groupId, topic.topicId)) {
      await (await this.#openQueue(name)).begin()
      return
    }
    const { queueDoneJobs } = resolveTopicConfig(topic.configs, topicDefaults)
    if (name.groupId !== name.queue || queueDoneJobs !== 'delete') return
    // This lookup also creates the offsets topic, which does not exist yet if the cluster has had only producers.
    if ((await locator.findCoordinator(name.groupId)).leaderId !== brokerId) return
    if ((await this.#broker.doneJobs.isRouted(topic)) !== false) return
    const queue = await this.#openQueue(name)
    if (await queue.hasExpiredJobs()) await queue.begin()
  }

  #sweep(): void {
    const { coordinator, image } = this.#broker
    const includesUnbounded = this.#sweepCount++ % SWEEPS_PER_UNBOUNDED_CHECK === 0
    /** The names of the queues to check, keyed by topic id. */
    const names = new Map<string, string>()
    for (const topic of image().topicsByName.values()) {
      const isDue =
        this.#hasLimit(topic, 'queue.max.records') || (includesUnbounded && this.#hasLimit(topic, 'queue.ttl.ms'))
      if (isDue) names.set(topic.topicId, topic.name)
    }
    if (names.size === 0) return
    for (const queue of names.values()) this.check({ queue, groupId: queue })
    for (const active of coordinator.activeCoordinators()) {
      for (const { groupId, topicId } of active.shard.queueGroups()) {
        const queue = names.get(topicId)
        if (queue !== undefined) this.check({ queue, groupId })
      }
    }
  }

  #hasLimit({ configs }: TopicImage, key: string): boolean {
    return Number(configs.get(key) ?? this.#broker.topicDefaults.get(key) ?? -1) >= 0
  }
}
