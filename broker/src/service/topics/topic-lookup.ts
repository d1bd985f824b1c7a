/** Looks up topics, including those that were just created through another broker. */
import { StratalogError } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'

export class TopicLookup {
  readonly #image: () => MetadataImage
  readonly #catchUpTask: CoalescedTask

  constructor(image: () => MetadataImage, cluster: Pick<ClusterView, 'catchUpMetadata'>) {
    this.#image = image
    this.#catchUpTask = new CoalescedTask(() => cluster.catchUpMetadata())
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION. */
  async topic(name: string): Promise<TopicImage> {
    if (!this.#image().topicsByName.has(name)) await this.catchUp()
    return orThrow(findTopic(this.#image(), name))
  }

  /**
   * Errors: UNKNOWN_TOPIC_ID.
   * @param topicId 32 hexadecimal digits.
   */
  async topicOfId(topicId: string): Promise<TopicImage> {
    if (!this.#image().topicsById.has(topicId)) await this.catchUp()
    return orThrow(this.#image().topicsById.get(topicId) ?? unknownTopicId(topicId))
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION. */
  async partition(name: string, partition: number): Promise<PartitionImage & { readonly topicId: string }> {
    const topic = await this.topic(name)
    return { ...orThrow(findPartition(topic, partition)), topicId: topic.topicId }
  }

  /**
   * Waits until this broker has applied all metadata committed before the call, or gives up after about a second.
   * Concurrent calls are coalesced: at most one controller request is in flight and one is queued.
   */
  catchUp(): Promise<void> {
    return this.#catchUpTask.run()
  }
}

export function unknownTopicId(topicId: string): StratalogError {
  return new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
}

function orThrow<Value>(value: Value | StratalogError): Value {
  if (value instanceof StratalogError) throw value
  return value
}
