/**
 * Determines which jobs every group has finished. Deletes them (`queue.done.jobs=delete`), or releases them to
 * retention and compaction (`queue.unfinished.jobs=keep`).
 *
 * Invariant: nothing is deleted unless the coordinators' responses cover every partition of the offsets topic. Querying
 * all known leaders is not enough, because a broker that has just lost the leadership of such a partition omits that
 * partition's groups from its response.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { MetadataImage, TopicImage } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import type { GroupLocator } from '../groups/group-locator.ts'
import type { QueueTopic } from './job-reader.ts'
import { QUEUE_STARTS } from './queue-messages.ts'

export interface DoneJobsOptions {
  readonly cluster: Pick<ClusterView, 'deleteRecords'>
  readonly coordinator: Pick<
    GroupCoordinator,
    'firstUnfinishedOffsets' | 'hasStartedOn' | 'loadingPartitions' | 'activePartitions'
  >
  readonly locator: Pick<GroupLocator, 'coordinatorsByPartition'>
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly image: () => Pick<MetadataImage, 'topicsById' | 'topicsByName'>
  readonly clock: Pick<Clock, 'schedule'>
  readonly logger: EventLog
}

/** The progress of all queue groups that have started consuming a topic. */
interface QueueProgress {
  /** By group and partition: the offset of the first unfinished job; null where the group has not started. */
  readonly groups: readonly (readonly (number | null)[])[]
  /** Whether these groups include the queue's own (default) group, which has the same name as the queue. */
  readonly hasOwn: boolean
}

/** How long the groups' progress is cached, so that the checks of a topic's partitions can share one query. */
const CACHE_TTL_MS = 100
const WARNING_INTERVAL_MS = 3_600_000

export class DoneJobs {
  readonly #options: DoneJobsOptions
  /** The groups' cached progress, by topic id. */
  readonly #progressCache = new Map<string, Promise<QueueProgress | null>>()
  /** The ids of topics for which a warning was recently logged. */
  readonly #recentlyWarned = new Set<string>()

  constructor(options: DoneJobsOptions) {
    const { requests, coordinator } = options
    this.#options = options
    requests.serve(QUEUE_STARTS, ({ queue, topicId, partitionCount }) => ({
      groups: coordinator.firstUnfinishedOffsets(topicId, partitionCount),
      hasOwn: coordinator.hasStartedOn(queue, topicId),
      isComplete: coordinator.loadingPartitions().length === 0,
      partitions: coordinator.activePartitions(),
    }))
  }

  /**
   * Deletes the jobs that all groups have finished. Errors: any error from the coordinators or the partition leaders.
   * @param deletedEnds by partition, the offset below which jobs are already deleted.
   * @returns the same offsets after the deletion.
   */
  async delete(topic: QueueTopic, deletedEnds: readonly number[]): Promise<readonly number[]> {
    const { cluster } = this.#options
    const { topicId } = topic
    const progress = await this.#queryProgress(topic)
    // Until the group with the queue's name has started, all jobs are still waiting for it.
    if (progress === null || !progress.hasOwn) return deletedEnds
    return await Promise.all(
      deletedEnds.map(async (deletedEnd, partition) => {
        const finishedEnd = firstUnfinished(progress, partition)
        if (!Number.isFinite(finishedEnd) || finishedEnd <= deletedEnd) return deletedEnd
        try {
          await cluster.deleteRecords({ topicId, partition, beforeOffset: finishedEnd, validateOnly: false })
          return finishedEnd
        } catch (error) {
          // The next round retries the deletion.
          if (isStratalogError(error) && error.retriable) return deletedEnd
          throw error
        }
      }),
    )
  }

  /**
   * The offset, at most `wantedEnd`, below which retention and compaction may remove records; 0 if a coordinator is
   * unavailable.
   */
  async finishedEnd(
    { topicId, partition }: { readonly topicId: string; readonly partition: number },
    wantedEnd: number,
  ): Promise<number> {
    const { topicsById, topicsByName } = this.#options.image()
    const topic = topicsById.get(topicId)
    if (topic === undefined) return 0
    if (isInternalTopic(topic.name)) return wantedEnd
    const progress = topicsByName.has(OFFSETS_TOPIC) ? await this.#cachedProgress(topic) : { groups: [], hasOwn: false }
    if (progress === null) return 0
    const end = Math.min(wantedEnd, awaitsFirstWorker(topic, progress) ? 0 : firstUnfinished(progress, partition))
    if (end < wantedEnd) this.#warnOfRetainedJobs(topic, partition, progress)
    return end
  }

  #cachedProgress({ name, topicId, partitions }: TopicImage): Promise<QueueProgress | null> {
    const { clock, logger } = this.#options
    const recent = this.#progressCache.get(topicId)
    if (recent !== undefined) return recent
    const progress = this.#queryProgress({ name, topicId, partitionCount: partitions.length })
      .catch((err: unknown) => {
        if (!isStratalogError(err)) logger.error({ topic: name, err }, 'the progress of queue groups could not be read')
        return null
      })
      .finally(() => clock.schedule(CACHE_TTL_MS, () => this.#progressCache.delete(topicId)))
    this.#progressCache.set(topicId, progress)
    return progress
  }

  /** Queries the coordinators for the groups' progress; null unless all groups are covered. Throws if a query fails. */
  async #queryProgress({ name, topicId, partitionCount }: QueueTopic): Promise<QueueProgress | null> {
    const { locator, requests } = this.#options
    const coordinators = locator.coordinatorsByPartition()
    if (coordinators === null) return null
    const ids = [...new Set(coordinators)]
    const responses = await Promise.all(
      ids.map((id) => requests.send(id, QUEUE_STARTS, { queue: name, topicId, partitionCount })),
    )
    const isCovered = (brokerId: number, partition: number): boolean => {
      const { isComplete, partitions } = responses[ids.indexOf(brokerId)]!
      return isComplete && (partitions?.includes(partition) ?? true)
    }
    if (!coordinators.every(isCovered)) return null
    return { groups: responses.flatMap(({ groups }) => groups), hasOwn: responses.some(({ hasOwn }) => hasOwn) }
  }

  #warnOfRetainedJobs({ name, topicId }: TopicImage, partition: number, { groups }: QueueProgress): void {
    const { clock, logger } = this.#options
    if (this.#recentlyWarned.has(topicId)) return
    this.#recentlyWarned.add(topicId)
    clock.schedule(WARNING_INTERVAL_MS, () => this.#recentlyWarned.delete(topicId))
    const hint = 'Start the workers, delete unused queue groups, or set queue.unfinished.jobs=expire on the topic.'
    const fields = { topic: name, partition, groupCount: groups.length, hint }
    logger.warn(fields, 'unfinished jobs are kept beyond the retention or compaction of their topic')
  }
}

/** The lowest unfinished offset of all groups; Infinity if there are no groups. */
function firstUnfinished({ groups }: QueueProgress, partition: number): number {
  return groups.reduce((first, firstOffsets) => Math.min(first, firstOffsets[partition] ?? 0), Number.POSITIVE_INFINITY)
}

/**
 * Whether a topic keeps all jobs because no worker has started yet. A topic that deletes finished jobs waits for the
 * group with its name. Any other topic waits only for its first group, because the group with its name may never exist.
 * A topic that only inherits `queue.unfinished.jobs` from the broker default does not wait, because that default also
 * applies to topics that are not queues.
 */
function awaitsFirstWorker({ configs }: TopicImage, { groups, hasOwn }: QueueProgress): boolean {
  if (configs.get('queue.done.jobs') === 'delete') return !hasOwn
  return groups.length === 0 && configs.has('queue.unfinished.jobs')
}
