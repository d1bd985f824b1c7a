/** Forks a tiered topic: creates a topic that begins with its committed records, at the same offsets. */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { COPY_DISABLE, REMOTE_STORAGE_ENABLE } from '../../config/remote-storage-rules.ts'
import { findTopic } from '../../controller/commands.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { wantedReplicaCountOf } from '../../metadata/recovery-state.ts'
import type { PartitionOrigin } from '../../partition/partition-types.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { runBounded } from '../../runtime/run-bounded.ts'
import { creationPermissions } from '../../security/access-control.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import type { RequestContext } from '../request-context.ts'
import type { CreateTopic, TopicApi, TopicApiOptions, TopicDescription } from './topic-api.ts'

export interface ForkTopic extends Pick<CreateTopic, 'name' | 'replicationFactor' | 'validateOnly' | 'commandId'> {
  /** The topic to fork. */
  readonly source: string
  /** These replace the source's own settings. */
  readonly configs: CreateTopic['configs']
}

export interface ForkApiOptions
  extends Pick<TopicApiOptions, 'access' | 'controller' | 'cluster' | 'lookup' | 'clock'> {
  readonly topics: Pick<TopicApi, 'create'>
  readonly tiering: Pick<Tiering, 'requestOrigin'> | null
}

const REQUESTS_IN_FLIGHT_MAX = 32
/** How long a partition may be without a leader. */
const ELECTION_WAIT_MS = 10_000
const RETRY_MS = 200
const LEADER_ERRORS: ReadonlySet<string> = new Set([
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'BROKER_NOT_AVAILABLE',
])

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
    const authorizationError = access.authorizationErrorUnlessAny(context, creationPermissions(request.name))
    if (authorizationError !== null) throw authorizationError
    await lookup.catchUp()
    const { image } = controller()
    const source = findTopic(image, sourceName)
    if (source instanceof StratalogError) throw source
    const configs = { ...Object.fromEntries(source.configs), ...request.configs }
    assertForkable(source, configs)
    const replicationFactor = request.replicationFactor ?? wantedReplicaCountOf(source.partitions[0]!)
    const fork = { ...request, configs, replicationFactor, partitionCount: source.partitions.length }
    // Fail before any upload. If the name is in use, this may be a retry, which only the controller can tell.
    if (request.validateOnly || !image.topicsByName.has(request.name)) {
      const validated = await topics.create(context, { ...fork, validateOnly: true, commandId: '' })
      if (request.validateOnly) return validated
    }
    const partitions: (PartitionOrigin | null)[] = source.partitions.map(() => null)
    await runBounded(source.partitions, REQUESTS_IN_FLIGHT_MAX, async ({ partition }) => {
      partitions[partition] = await this.#originOf(source.topicId, partition)
    })
    const origin = { topicId: source.topicId, directoryName: source.originalName ?? source.name, partitions }
    return await topics.create(context, { ...fork, origin })
  }

  async #originOf(topicId: string, partition: number): Promise<PartitionOrigin | null> {
    const { tiering, cluster, clock } = this.#options
    if (tiering === null) throw new StratalogError('INVALID_CONFIG', 'this broker has no remote.storage.url')
    const deadlineMs = clock.monotonicMs() + ELECTION_WAIT_MS
    for (;;) {
      try {
        return await tiering.requestOrigin(cluster.leaderOf(topicId, partition).leaderId, { topicId, partition })
      } catch (error) {
        if (!isStratalogError(error) || !LEADER_ERRORS.has(error.code) || clock.monotonicMs() > deadlineMs) throw error
      }
      await sleepOn(clock, RETRY_MS)
    }
  }
}

function assertForkable({ name, configs }: TopicImage, forkConfigs: CreateTopic['configs']): void {
  if (configs.get(REMOTE_STORAGE_ENABLE) !== 'true' || configs.get(COPY_DISABLE) === 'true') {
    const message = `topic ${name} cannot be forked, because it does not upload its records`
    const hint = `Set ${REMOTE_STORAGE_ENABLE}=true and ${COPY_DISABLE}=false on it.`
    throw new StratalogError('INVALID_REQUEST', message, { topic: name, hint })
  }
  if (forkConfigs[REMOTE_STORAGE_ENABLE]?.trim().toLowerCase() !== 'true') {
    const message = `a fork needs ${REMOTE_STORAGE_ENABLE}=true, because its records are in the bucket`
    throw new StratalogError('INVALID_CONFIG', message, { metadata: { key: REMOTE_STORAGE_ENABLE } })
  }
}
