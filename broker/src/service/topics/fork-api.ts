/** Creates topics that begin with tiered history, at the same offsets: forks, and topics restored from the bucket. */

import { mapConcurrently, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { isCompacted } from '../../config/partition-config.ts'
import { COPY_DISABLE, historyModeOf, REMOTE_STORAGE_ENABLE } from '../../config/remote-storage-rules.ts'
import { TABLE_LOCATION } from '../../config/table-config.ts'
import { describeTopicConfig, normalizeTopicConfigs, resolveTopicConfig } from '../../config/topic-config.ts'
import { findTopic } from '../../controller/commands.ts'
import type { PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { wantedReplicaCountOf } from '../../metadata/recovery-state.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { PartitionOrigin } from '../../partition/partition-types.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { creationPermissions } from '../../security/access-control.ts'
import type { StoredHistory } from '../../tiering/attached-history.ts'
import { retryThroughElections } from '../bucket/election-retries.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { CreateTopic, TopicApi, TopicDescription } from './topic-api.ts'

export interface ForkTopic extends Pick<CreateTopic, 'name' | 'replicationFactor' | 'validateOnly' | 'commandId'> {
  /** The topic to fork. */
  readonly source: string
  /** These replace the source's own settings. */
  readonly configs: CreateTopic['configs']
}

export interface AttachHistory extends Pick<CreateTopic, 'name' | 'replicationFactor' | 'configs' | 'commandId'> {
  /** Each is set on the topic unless it is this cluster's default. */
  readonly inheritedConfigs: CreateTopic['configs']
  readonly history: StoredHistory
}

export interface ForkApiOptions extends ServiceContext {
  readonly topics: Pick<TopicApi, 'create'>
}

const REQUESTS_IN_FLIGHT_MAX = 32
/** How long a partition may be without a leader. */
const ELECTION_WAIT_MS = 10_000

export class ForkApi {
  readonly #options: ForkApiOptions

  constructor(options: ForkApiOptions) {
    this.#options = options
  }

  /**
   * Requires Read and DescribeConfigs on the source, and the permission to create the fork.
   * Errors: those of creating a topic; UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the source is not tiered; the
   * bucket's.
   */
  async fork(context: RequestContext, { source: sourceName, ...request }: ForkTopic): Promise<TopicDescription> {
    const { access, controller, lookup, topics } = this.#options
    access.assert(context, 'read', 'topic', sourceName)
    access.assert(context, 'describe-configs', 'topic', sourceName)
    orThrow(access.authorizationErrorUnlessAny(context, creationPermissions(request.name)))
    await lookup.catchUp()
    const { image } = controller()
    const source = orThrow(findTopic(image, sourceName))
    // A table belongs to one topic. An empty location is inherited, because it opts out of the default.
    const inherited = [...source.configs].filter(([key, value]) => key !== TABLE_LOCATION || value === '')
    const configs = { ...Object.fromEntries(inherited), ...request.configs }
    this.#assertForkable(source)
    const replicationFactor = request.replicationFactor ?? wantedReplicaCountOf(source.partitions[0]!)
    const fork = { ...request, configs, replicationFactor, partitionCount: source.partitions.length }
    // Fail before any upload. If the name is in use, this may be a retry, which only the controller can tell.
    const validates = request.validateOnly || !image.topicsByName.has(request.name)
    const validated = validates ? await topics.create(context, { ...fork, validateOnly: true, commandId: '' }) : null
    this.#assertReadsHistory(configs)
    if (request.validateOnly) return validated!
    const originOf = ({ partition }: PartitionImage) => this.#originOf(source.topicId, partition)
    const partitions = await mapConcurrently(source.partitions, REQUESTS_IN_FLIGHT_MAX, originOf)
    const origin = { topicId: source.topicId, directoryName: source.originalName ?? source.name, partitions }
    return await topics.create(context, { ...fork, origin })
  }

  /**
   * Creates a topic that begins with history in the bucket. It can be any topic's, so this requires Alter on the cluster.
   * Errors: those of creating a topic, and of Tiering.attachHistory.
   * @returns the inherited configs that were set on the topic.
   */
  async attach(context: RequestContext, request: AttachHistory): Promise<string[]> {
    const { access, topics, topicDefaults } = this.#options
    const { name, history, replicationFactor, commandId } = request
    access.assertOnCluster(context, 'alter')
    orThrow(access.authorizationErrorUnlessAny(context, creationPermissions(name)))
    // They must apply from the start, because the default retention could expire the history.
    const defaults = new Map(describeTopicConfig(new Map(), topicDefaults).map(({ key, value }) => [key, value]))
    const pinned = Object.entries(request.inheritedConfigs).filter(
      ([key, value]) => (defaults.get(key) ?? value) !== value,
    )
    const configs = { ...Object.fromEntries(pinned), ...request.configs }
    const topic = { name, configs, replicationFactor, partitionCount: history.stamps.length }
    if (!this.#options.controller().image.topicsByName.has(name))
      await topics.create(context, { ...topic, validateOnly: true, commandId: '' })
    this.#assertReadsHistory(configs)
    await this.#tiering().attachHistory(history, name, (origin) =>
      topics.create(context, { ...topic, origin, validateOnly: false, commandId }),
    )
    return pinned.map(([key]) => key)
  }

  #originOf(topicId: string, partition: number): Promise<PartitionOrigin | null> {
    const { cluster, clock } = this.#options
    return retryThroughElections(clock, ELECTION_WAIT_MS, () =>
      this.#tiering().requestOrigin(cluster.leaderOf(topicId, partition).leaderId, { topicId, partition }),
    )
  }

  #tiering(): NonNullable<ForkApiOptions['tiering']> {
    const { tiering } = this.#options
    if (tiering === null) throw new StratalogError('INVALID_CONFIG', 'this broker has no remote.storage.url')
    return tiering
  }

  #assertForkable({ name, configs }: TopicImage): void {
    if (isInternalTopic(name)) throw internalTopicError(name)
    const config = resolveTopicConfig(configs, this.#options.topicDefaults)
    if (historyModeOf(config) !== 'copy') {
      const message = `topic ${name} cannot be forked, because it does not upload its records`
      const hint = `Set ${REMOTE_STORAGE_ENABLE}=true and ${COPY_DISABLE}=false on it.`
      throw new StratalogError('INVALID_REQUEST', message, { topic: name, hint })
    }
    if (isCompacted(config)) {
      const message = `topic ${name} cannot be forked, because a compacted topic needs its whole log on disk`
      const hint = `Copy it with: ${cli`restore URL --topic ${name} --rename ${name}=NAME`}`
      throw new StratalogError('INVALID_REQUEST', message, { topic: name, hint })
    }
  }

  #assertReadsHistory(configs: CreateTopic['configs']): void {
    const config = resolveTopicConfig(normalizeTopicConfigs(configs), this.#options.topicDefaults)
    const [key, value] = isCompacted(config) ? ['cleanup.policy', 'delete'] : [REMOTE_STORAGE_ENABLE, 'true']
    if (config.remoteStorage === 'true' && !isCompacted(config)) return
    const message = `a fork needs ${key}=${value}, because its records are in the bucket`
    throw new StratalogError('INVALID_CONFIG', message, { metadata: { key } })
  }
}
