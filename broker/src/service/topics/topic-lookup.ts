/**
 * Looks up topics, including those that were just created through another broker. A broker that cannot confirm that its
 * metadata is current does not deny a topic or partition: it responds with BROKER_NOT_AVAILABLE, which is retriable.
 */

import { StratalogError } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import { orThrow } from '../../runtime/result-or-error.ts'

export class TopicLookup {
  readonly #image: () => MetadataImage
  readonly #cluster: Pick<ClusterView, 'diskFault'>
  readonly #catchUpTask: CoalescedTask
  /** The result of the latest attempt to catch up. */
  #isCurrent = false

  constructor(image: () => MetadataImage, cluster: Pick<ClusterView, 'catchUpMetadata' | 'diskFault'>) {
    this.#image = image
    this.#cluster = cluster
    this.#catchUpTask = new CoalescedTask(async () => {
      this.#isCurrent = await cluster.catchUpMetadata()
    })
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION. */
  async topic(name: string): Promise<TopicImage> {
    const exists = (): boolean => this.#image().topicsByName.has(name)
    if (!exists()) await this.confirmAbsence(exists, `topic ${name}`)
    return orThrow(findTopic(this.#image(), name))
  }

  /**
   * Errors: UNKNOWN_TOPIC_ID.
   * @param topicId 32 hexadecimal digits.
   */
  async topicOfId(topicId: string): Promise<TopicImage> {
    const exists = (): boolean => this.#image().topicsById.has(topicId)
    if (!exists()) await this.confirmAbsence(exists, `a topic with id ${topicId}`)
    return orThrow(this.#image().topicsById.get(topicId) ?? unknownTopicId(topicId))
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION. */
  async partition(name: string, partition: number): Promise<PartitionImage & { readonly topicId: string }> {
    const exists = (): boolean => partition < (this.#image().topicsByName.get(name)?.partitions.length ?? 0)
    if (!exists()) await this.confirmAbsence(exists, `partition ${partition} of topic ${name}`)
    const topic = orThrow(findTopic(this.#image(), name))
    return { ...orThrow(findPartition(topic, partition)), topicId: topic.topicId }
  }

  /**
   * Waits until this broker has applied all metadata committed before the call, and returns false if that takes more
   * than about a second. Concurrent calls are coalesced: at most one controller request is in flight and one is queued.
   */
  async isCurrent(): Promise<boolean> {
    await this.#catchUpTask.run()
    return this.#isCurrent
  }

  /**
   * Like {@link isCurrent}, for a request that the local metadata can serve while there is no active controller.
   * Errors: BROKER_NOT_AVAILABLE if this broker's disk keeps it behind, because the other brokers then know more.
   */
  async catchUp(): Promise<void> {
    if (!(await this.isCurrent()) && this.#cluster.diskFault !== null) throw unconfirmedError('newer metadata')
  }

  /**
   * Catches up before something is reported as missing.
   * Errors: BROKER_NOT_AVAILABLE if that fails and it is still missing.
   */
  async confirmAbsence(exists: () => boolean, subject: string): Promise<void> {
    if (!(await this.isCurrent()) && !exists()) throw unconfirmedError(subject)
  }
}

/** Its reason makes our clients try another broker. */
export function unconfirmedError(subject: string): StratalogError {
  const text = `the broker cannot catch up with the active controller, so it does not know whether ${subject} exists`
  const hint = 'Retry, or use another broker. `stratalog cluster health` shows the cause.'
  return new StratalogError('BROKER_NOT_AVAILABLE', text, { hint, metadata: { reason: 'METADATA_STALE' } })
}

export function unknownTopicId(topicId: string): StratalogError {
  return StratalogError.withoutStack('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
}
