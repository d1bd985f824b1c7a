/** Creates a queue's topic on first use. If the topic exists, it is adopted for use as a queue (queue-adoption.ts). */
import { DEAD_SUFFIX, fallbackOn, StratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import { PRIORITY_COUNT } from '../../coordinator/queues/priorities.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { TopicApi } from '../topics/topic-api.ts'
import { DEAD_LETTER_TOPIC_CONFIGS, isDeadLetterQueue } from './dead-letter-format.ts'
import {
  orderConfigsOf,
  QueueAdoption,
  type QueueAdoptionOptions,
  type RequestedQueueOptions,
} from './queue-adoption.ts'

export interface QueueTopicsOptions extends QueueAdoptionOptions {
  readonly topics: QueueAdoptionOptions['topics'] & Pick<TopicApi, 'create'>
}

export interface CreateQueue extends RequestedQueueOptions {
  readonly queue: string
}

/** Describes a queue after it was created or adopted. */
export interface EnsuredQueue {
  readonly created: boolean
  readonly priorities: boolean
  readonly byKey: boolean
  readonly fair: boolean
  readonly partitionCount: number
  readonly featureLevel: number
  /** Options that were not applied, and guarantees that the queue cannot give. */
  readonly warnings: string[]
}

/** Queue options that select the defaults for a new queue, and match any existing queue. */
const UNSPECIFIED_OPTIONS: RequestedQueueOptions = {
  partitionCount: 0,
  replicationFactor: 0,
  byKey: false,
  fair: false,
  priorities: false,
}
/** Caps the segment size, because the disk space of finished jobs is freed only in whole segments. */
const SEGMENT_BYTES_MAX = 64 * 1024 * 1024

export class QueueTopics {
  readonly #options: QueueTopicsOptions
  readonly #adoption: QueueAdoption

  constructor(options: QueueTopicsOptions) {
    this.#options = options
    this.#adoption = new QueueAdoption(options)
  }

  /**
   * Creates the queue, or adopts its existing topic.
   * Errors: INVALID_REQUEST; TOPIC_AUTHORIZATION_FAILED; any error from {@link TopicApi.create}.
   */
  async create(context: RequestContext, request: CreateQueue): Promise<EnsuredQueue> {
    const topic = await this.find(request.queue)
    if (topic === null) return await this.#create(context, request)
    this.#options.access.assert(context, 'describe', 'topic', request.queue)
    return await this.#adopt(context, topic, request)
  }

  /** Ensures that the queue exists, for a user who is about to put a job. Errors: as {@link create}. */
  async ensureExistsForPut(context: RequestContext, queue: string, priorities: boolean): Promise<EnsuredQueue> {
    this.#options.access.assert(context, 'write', 'topic', queue)
    const request = { ...UNSPECIFIED_OPTIONS, queue, priorities }
    const topic = await this.find(queue)
    return await (topic === null ? this.#create(context, request) : this.#adopt(context, topic, request))
  }

  /**
   * Ensures that the queue exists for an authorized worker. A worker may start before the first job is enqueued.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION if the queue does not exist and the worker may not create it; any error from
   * {@link TopicApi.create}.
   */
  async ensureExistsForWorker(context: RequestContext, queue: string, existingOnly = false): Promise<EnsuredQueue> {
    const topic = existingOnly ? await this.#options.lookup.topic(queue) : await this.find(queue)
    if (topic !== null) return await this.#adopt(context, topic, UNSPECIFIED_OPTIONS)
    const { access } = this.#options
    const names = isDeadLetterQueue(queue) ? [queue] : [queue, queue + DEAD_SUFFIX]
    const mayCreate =
      access.allows(context, 'create', 'cluster', CLUSTER) ||
      names.every((name) => access.allows(context, 'create', 'topic', name))
    if (mayCreate) return await this.#create(context, { ...UNSPECIFIED_OPTIONS, queue })
    const text = `queue ${queue} does not exist, and the user is not authorized to create it`
    const hint = `Retry after the first job has been put, or grant Create on ${names.join(' and ')}.`
    throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: queue, hint })
  }

  /** See DeadLetterAccess.isQueue. */
  isQueue(topic: string): boolean {
    return this.#options.deadLetterAccess.isQueue(topic)
  }

  /** Null for a topic that does not exist. */
  async find(name: string): Promise<TopicImage | null> {
    return await this.#options.lookup.topic(name).catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', null))
  }

  async #create(context: RequestContext, request: CreateQueue): Promise<EnsuredQueue> {
    const { queue, partitionCount, priorities } = request
    const orderConfigs = orderConfigsOf(request)
    if (priorities && partitionCount > 0) {
      throw invalidField(
        'partition_count',
        'partition_count is given; a queue with priorities has one partition per priority',
      )
    }
    // Create the dead-letter topic first, so that a failed job always has a destination.
    if (!isDeadLetterQueue(queue))
      await this.#createTopic(context, request, queue + DEAD_SUFFIX, 1, DEAD_LETTER_TOPIC_CONFIGS)
    const configs = {
      ...(isDeadLetterQueue(queue) ? DEAD_LETTER_TOPIC_CONFIGS : this.#newQueueConfigs()),
      ...orderConfigs,
      ...(priorities && { 'queue.priorities': 'yes' }),
    }
    const count = priorities ? PRIORITY_COUNT : partitionCount || 1
    const created = await this.#createTopic(context, request, queue, count, configs)
    const topic = await this.#options.lookup.topic(queue)
    return created ? this.#describe(topic, true, []) : await this.#adopt(context, topic, request)
  }

  async #adopt(context: RequestContext, existing: TopicImage, wanted: RequestedQueueOptions): Promise<EnsuredQueue> {
    const { topic, warnings } = await this.#adoption.adopt(context, existing, wanted)
    return this.#describe(topic, false, warnings)
  }

  #describe({ configs, partitions }: TopicImage, created: boolean, warnings: string[]): EnsuredQueue {
    const { topicDefaults, image } = this.#options
    const order = configs.get('queue.order') ?? topicDefaults.get('queue.order')
    return {
      created,
      priorities: configs.get('queue.priorities') === 'yes',
      byKey: order === 'key',
      fair: order === 'fair',
      partitionCount: partitions.length,
      featureLevel: image().featureLevel,
      warnings,
    }
  }

  /** @returns false if it already existed. */
  async #createTopic(
    context: RequestContext,
    { replicationFactor }: CreateQueue,
    name: string,
    partitionCount: number,
    configs: Readonly<Record<string, string>>,
  ): Promise<boolean> {
    const wanted = { name, partitionCount, replicationFactor: replicationFactor || null, configs }
    const creating = this.#options.topics.create(context, { ...wanted, validateOnly: false, commandId: '' })
    return await creating.then(() => true, fallbackOn('TOPIC_ALREADY_EXISTS', false))
  }

  /** The settings of a new queue, which keep jobs until they are finished regardless of the brokers' topic defaults. */
  #newQueueConfigs(): Readonly<Record<string, string>> {
    const defaults = resolveTopicConfig(new Map(), this.#options.topicDefaults)
    return {
      'retention.ms': '-1',
      'queue.done.jobs': 'delete',
      'segment.bytes': String(Math.min(SEGMENT_BYTES_MAX, defaults.segmentBytesMax)),
      ...(defaults.retentionBytes >= 0 && { 'retention.bytes': '-1' }),
      ...(defaults.cleanupPolicy !== 'delete' && { 'cleanup.policy': 'delete' }),
      'queue.unfinished.jobs': 'keep',
      'queue.own.group': 'optional',
    }
  }
}
