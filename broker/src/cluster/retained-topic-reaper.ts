/**
 * Ends the retention of deleted topics.
 *
 * The active controller purges the topics whose grace period has expired or that can no longer be undeleted. A broker
 * that is low on disk space reclaims its own replicas early, the topic that was deleted first going first. It starts
 * at the `low` level, which is well before it rejects writes.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ControllerClient } from '../controller/controller-client.ts'
import { checkRestorable, newestFirst } from '../controller/retained-topics.ts'
import { hasRetainedReplicas } from '../metadata/metadata-image.ts'
import { expiryTimeMs } from '../runtime/clock.ts'
import type { BrokerContext } from './broker-context.ts'
import type { ClusterDiskSpace } from './cluster-disk-space.ts'

type Context = Pick<BrokerContext, 'brokerId' | 'clock' | 'image' | 'logger' | 'registry'>

const INTERVAL_MS = 1000

export class RetainedTopicReaper {
  readonly #context: Context
  readonly #controller: ControllerClient
  readonly #diskSpace: Pick<ClusterDiskSpace, 'level' | 'measure'>
  readonly close: () => void
  #isRunning = false

  constructor(context: Context, controller: ControllerClient, diskSpace: Pick<ClusterDiskSpace, 'level' | 'measure'>) {
    this.#context = context
    this.#controller = controller
    this.#diskSpace = diskSpace
    this.close = context.clock.every(INTERVAL_MS, () => void this.#run())
  }

  /** Call when the disk space level or the metadata may have changed, so that space is freed without delay. */
  onClusterChange(): void {
    if (this.#diskSpace.level.level !== 'ample') void this.#run()
  }

  async #run(): Promise<void> {
    const { image, logger } = this.#context
    if (this.#isRunning || image().retainedTopics.size === 0) return
    this.#isRunning = true
    try {
      await this.#reclaimSpace()
      await this.#purgeExpired()
    } catch (err) {
      // UNKNOWN_TOPIC_ID means that the topic was undeleted or purged concurrently.
      const isExpected = isStratalogError(err) && (err.retriable || err.code === 'UNKNOWN_TOPIC_ID')
      if (!isExpected) logger.warn({ err }, 'a deleted topic could not be purged yet')
    } finally {
      this.#isRunning = false
    }
  }

  async #reclaimSpace(): Promise<void> {
    const { brokerId, image, registry, logger } = this.#context
    while (this.#diskSpace.level.level !== 'ample') {
      const oldest = newestFirst(image()).findLast((retained) => hasRetainedReplicas(retained, brokerId))
      if (oldest === undefined) return
      const { name: topic, topicId } = oldest.topic
      await this.#controller.reclaimRetainedReplicas(topicId, brokerId)
      if (image().topicsById.has(topicId)) continue
      await registry.whenIdle(topic)
      const canBeUndeleted = image().retainedTopics.has(topicId)
      logger.warn(
        { topic, topicId, canBeUndeleted },
        'removed the replicas of a deleted topic early to free disk space',
      )
      await this.#diskSpace.measure()
    }
  }

  async #purgeExpired(): Promise<void> {
    const { clock, image, logger } = this.#context
    if (!this.#controller.isLeader) return
    for (const retained of image().retainedTopics.values()) {
      const isExpired = retained.expiresAtMs <= expiryTimeMs(clock)
      if (!isExpired && checkRestorable(retained) === null) continue
      const { name: topic, topicId } = retained.topic
      await this.#controller.purgeTopic({ topicId, deletedAtMs: retained.deletedAtMs })
      if (isExpired) logger.info({ topic, topicId }, 'purged a deleted topic whose grace period has expired')
      else logger.warn({ topic, topicId }, 'purged a deleted topic that has lost too many replicas to be undeleted')
    }
  }
}
