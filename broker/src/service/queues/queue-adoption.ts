/**
 * Adapts an existing topic to the queue that a client expects: protects its unfinished jobs, and applies options that
 * differ.
 *
 * Invariants: every change is made with the caller's own permissions. No change causes a record to be deleted earlier,
 * or overrides a value that was set explicitly. A change that is not applied is returned as a warning, and logged,
 * because some clients ignore warnings. An order and its limits are applied or refused, because results depend on
 * them. Limits replace those that are set.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { resolveTopicConfig, topicConfigKey } from '../../config/topic-config.ts'
import { PRIORITY_COUNT } from '../../coordinator/queues/priorities.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { brokersWith } from '../../metadata/sites.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { TopicApi } from '../topics/topic-api.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { JobReader, queueTopicOf, type ReadRecords } from './job-reader.ts'

export interface QueueAdoptionOptions extends ServiceContext {
  readonly topics: Pick<TopicApi, 'alterConfig' | 'addPartitions'>
  readonly read: ReadRecords
}

/**
 * The options that a client requests for a queue. 0 and false mean no preference: a new queue gets the default, and an
 * existing queue may have any value.
 */
export interface RequestedQueueOptions {
  readonly partitionCount: number
  readonly replicationFactor: number
  /** Whether a job waits until the earlier jobs of its key are finished. */
  readonly byKey: boolean
  /** Whether the keys take turns. */
  readonly fair: boolean
  readonly perKey?: { readonly concurrency: number; readonly rateMax: number; readonly ratePeriodMs: number } | null
  /** Whether the queue has one partition per priority. */
  readonly priorities: boolean
}

export interface AdoptedTopic {
  /** The topic after the changes. */
  readonly topic: TopicImage
  readonly warnings: string[]
}

/** The reason why a change was not made; null if it was made. */
type Obstacle = string | null

const UNFINISHED_JOBS = 'queue.unfinished.jobs'
const REMEMBERED_WARNINGS_MAX = 1000
const PROPAGATION_MS_MAX = 1000
const PROPAGATION_POLL_MS = 10

export class QueueAdoption {
  readonly #options: QueueAdoptionOptions
  /** Warnings that were already logged. They are not repeated, because HTTP clients trigger them on every request. */
  readonly #logged = new Set<string>()

  constructor(options: QueueAdoptionOptions) {
    this.#options = options
  }

  async adopt(context: RequestContext, topic: TopicImage, wanted: RequestedQueueOptions): Promise<AdoptedTopic> {
    if (isInternalTopic(topic.name)) return { topic, warnings: [] }
    await this.#applyOrder(context, topic, orderConfigsOf(wanted))
    const warnings = [
      await this.#keepUnfinishedJobs(context, topic),
      wanted.priorities ? await this.#addPriorities(context, topic) : null,
      await this.#matchPartitionCount(context, this.#latestImageOf(topic), wanted.partitionCount),
      replicationWarning(topic, wanted.replicationFactor),
    ].filter((warning) => warning !== null)
    for (const warning of warnings) this.#warnOnce(topic, warning)
    return { topic: this.#latestImageOf(topic), warnings }
  }

  /** Errors: INVALID_CONFIG; those of the change. */
  async #applyOrder(context: RequestContext, topic: TopicImage, wanted: Record<string, string>): Promise<void> {
    const { name, configs } = topic
    const currentOf = (key: string): string | undefined =>
      configs.get(key) ?? this.#options.topicDefaults.get(key) ?? topicConfigKey(key)?.default
    const changes = Object.entries(wanted).filter(([key, value]) => currentOf(key) !== value)
    if (changes.length === 0) return
    const obstacle = this.#configObstacle(context, topic, 'queue.order', wanted['queue.order']!)
    if (obstacle !== null) {
      const settings = changes.map(([key, value]) => `${key}=${value}`)
      const command = cli`topic alter ${name} ${settings.flatMap((setting) => ['--config', setting])}`
      const text = `queue ${name} does not have ${settings.join(', ')}, and cannot be changed because ${obstacle}`
      throw new StratalogError('INVALID_CONFIG', text, { topic: name, hint: `Omit the order, or run: ${command}` })
    }
    await this.#set(context, topic, Object.fromEntries(changes))
    await this.#awaitPropagation()
  }

  /** Protects unfinished jobs from retention and compaction. Like the steps below, returns a warning or null. */
  async #keepUnfinishedJobs(context: RequestContext, topic: TopicImage): Promise<string | null> {
    const { topicDefaults, deadLetterAccess } = this.#options
    const { name, configs } = topic
    // Dead letters expire by design.
    if (configs.get(UNFINISHED_JOBS) === 'keep' || isDeadLetterQueue(name)) return null
    const { cleanupPolicy, retentionMs, retentionBytes } = resolveTopicConfig(configs, topicDefaults)
    const isAtRisk = cleanupPolicy !== 'delete' || retentionMs >= 0 || retentionBytes >= 0
    if (!isAtRisk && deadLetterAccess.isQueue(name)) return null
    const obstacle = await this.#configure(context, topic, UNFINISHED_JOBS, 'keep')
    if (obstacle === null || !isAtRisk) return null
    const cause = cleanupPolicy === 'delete' ? 'retention' : 'compaction or retention'
    return `${cause} can delete unfinished jobs of queue ${name}: ${UNFINISHED_JOBS}=keep was not set, because ${obstacle}`
  }

  async #addPriorities(context: RequestContext, topic: TopicImage): Promise<string | null> {
    const { name, configs, partitions } = topic
    const hasPriorities = configs.get('queue.priorities') === 'yes'
    if (hasPriorities && partitions.length >= PRIORITY_COUNT) return null
    const obstacle =
      (hasPriorities ? null : this.#configObstacle(context, topic, 'queue.priorities', 'yes')) ??
      (await this.#resize(context, topic, PRIORITY_COUNT, hasPriorities)) ??
      (hasPriorities ? null : await this.#configure(context, topic, 'queue.priorities', 'yes'))
    if (obstacle === null) await this.#awaitPropagation()
    // A concurrent request may have added the priorities and put a job, which makes this request's resize fail.
    const { configs: latest, partitions: latestPartitions } = this.#latestImageOf(topic)
    if (latest.get('queue.priorities') === 'yes' && latestPartitions.length >= PRIORITY_COUNT) return null
    return obstacle && `priorities were not added to queue ${name}, because ${obstacle}`
  }

  async #matchPartitionCount(context: RequestContext, topic: TopicImage, wanted: number): Promise<string | null> {
    const { name, configs, partitions } = topic
    if (wanted === 0 || wanted === partitions.length) return null
    const obstacle =
      configs.get('queue.priorities') === 'yes'
        ? 'its partitions are priorities'
        : await this.#resize(context, topic, wanted)
    if (obstacle === null) await this.#awaitPropagation()
    return (
      obstacle && `the partition count of queue ${name} stays ${partitions.length}, not ${wanted}, because ${obstacle}`
    )
  }

  /**
   * Adds partitions until the topic has `partitionCount`. The topic must have no records, because resizing moves keys
   * to other partitions and cannot be undone.
   * @param allowsExistingJobs skips the check for records. Used for topics in which keys do not select the partition.
   */
  async #resize(
    context: RequestContext,
    topic: TopicImage,
    partitionCount: number,
    allowsExistingJobs = false,
  ): Promise<Obstacle> {
    const { access, topics } = this.#options
    const { name, partitions } = topic
    if (partitions.length > partitionCount) return 'partitions cannot be removed'
    const mustGrow = partitions.length < partitionCount
    if (mustGrow && !access.allows(context, 'alter', 'topic', name)) return 'the user has no Alter permission on it'
    try {
      const ends = allowsExistingJobs
        ? []
        : await new JobReader({ ...this.#options, topic: queueTopicOf(topic) }, context.signal).endOffsets()
      if (ends.some((end) => end > 0)) return 'it has already received jobs'
      if (mustGrow) await topics.addPartitions(context, { name, partitionCount, validateOnly: false, commandId: '' })
      return null
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return this.#latestImageOf(topic).partitions.length === partitionCount && mustGrow ? null : describeFailure(error)
    }
  }

  async #configure(context: RequestContext, topic: TopicImage, key: string, value: string): Promise<Obstacle> {
    const obstacle = this.#configObstacle(context, topic, key, value)
    if (obstacle !== null) return obstacle
    const result = await resultOrError(() => this.#set(context, topic, { [key]: value }))
    return isStratalogError(result) ? describeFailure(result) : null
  }

  async #set(context: RequestContext, { name }: TopicImage, set: Record<string, string>): Promise<void> {
    const { topics, logger } = this.#options
    await topics.alterConfig(context, { name, set, unset: [], validateOnly: false, commandId: '' })
    logger.info({ topic: name, ...set }, 'configured an existing topic for a queue client')
  }

  /**
   * Returns the reason why the setting may not be changed, or null. A denial is not written to the audit log, because
   * the user has not requested the change explicitly.
   */
  #configObstacle(context: RequestContext, { name, configs }: TopicImage, key: string, value: string): Obstacle {
    const { access, deadLetterAccess, topicDefaults } = this.#options
    if (!access.allows(context, 'alter-configs', 'topic', name)) return 'the user has no AlterConfigs permission on it'
    if (!deadLetterAccess.allowsConfiguring(context, name)) return 'the user may not create its dead-letter topic'
    const explicit = configs.get(key) ?? (key === UNFINISHED_JOBS ? topicDefaults.get(key) : undefined) ?? value
    return explicit === value ? null : `${key} is explicitly set to ${explicit}`
  }

  /**
   * Waits briefly until all leaders have the change, so that the caller's next request is not served with the old
   * configuration.
   */
  async #awaitPropagation(): Promise<void> {
    const { cluster, image, clock } = this.#options
    const { metadataOffset } = image()
    const untilMs = clock.monotonicMs() + PROPAGATION_MS_MAX
    const waitFor = async (brokerId: number): Promise<void> => {
      const isBehind = async (): Promise<boolean> =>
        ((await cluster.appliedOffsetOf(brokerId)) ?? metadataOffset) < metadataOffset
      while (clock.monotonicMs() < untilMs && (await isBehind())) await sleepOn(clock, PROPAGATION_POLL_MS)
    }
    await Promise.all(brokersWith(image(), 'active', 'switching').map(({ brokerId }) => waitFor(brokerId)))
  }

  #latestImageOf(topic: TopicImage): TopicImage {
    return this.#options.image().topicsById.get(topic.topicId) ?? topic
  }

  #warnOnce({ name, topicId }: TopicImage, warning: string): void {
    const key = `${topicId} ${warning}`
    if (this.#logged.has(key)) return
    if (this.#logged.size >= REMEMBERED_WARNINGS_MAX) this.#logged.clear()
    this.#logged.add(key)
    this.#options.logger.warn({ topic: name }, warning)
  }
}

/** The topic settings for the requested order. Errors: INVALID_REQUEST. */
export function orderConfigsOf({ byKey, fair, perKey }: RequestedQueueOptions): Record<string, string> {
  if (byKey && fair) throw invalidField('fair', 'fair is given together with by_key; a queue has one order')
  if (perKey && !fair) throw invalidField('per_key', 'per_key requires fair')
  if (!fair) return byKey ? { 'queue.order': 'key' } : {}
  return {
    'queue.order': 'fair',
    ...(perKey && {
      'queue.key.concurrency': String(perKey.concurrency),
      'queue.key.rate.max': String(perKey.rateMax),
    }),
    ...(perKey?.rateMax && { 'queue.key.rate.period.ms': String(perKey.ratePeriodMs) }),
  }
}

function replicationWarning({ name, partitions }: TopicImage, wanted: number): string | null {
  const actual = partitions[0]!.replicas.length
  if (wanted === 0 || wanted === actual) return null
  return `the replication factor of queue ${name} stays ${actual}, not ${wanted}, because only a reassignment changes it`
}

function describeFailure({ code, message }: Error & { readonly code: string }): string {
  return `the change failed with ${code}: ${message}`
}
