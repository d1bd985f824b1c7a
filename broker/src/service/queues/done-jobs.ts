/**
 * Determines which jobs every group has finished. Deletes them (`queue.done.jobs=delete`), or releases them to
 * retention and compaction (`queue.unfinished.jobs=keep`).
 *
 * Invariant: nothing is deleted unless the coordinators' responses cover every partition of the offsets topic. The
 * leader table alone does not ensure that, because a broker that has just lost a partition omits its groups.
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
    'queueStarts' | 'hasStartedOn' | 'loadingPartitions' | 'activePartitions'
  >
  readonly locator: Pick<GroupLocator, 'coordinatorsByPartition'>
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly image: () => Pick<MetadataImage, 'topicsById' | 'topicsByName'>
  readonly clock: Pick<Clock, 'schedule'>
  readonly logger: EventLog
}

/** The progress of all groups that have started on a topic. */
interface GroupStarts {
  /** By group and partition: the first unfinished job; null where the group has not started. */
  readonly groups: readonly (readonly (number | null)[])[]
  /** Whether the group with the queue's name is among them. */
  readonly hasOwn: boolean
}

/** How long the groups' progress is cached, so that the checks of a topic's partitions can share one query. */
const CACHE_TTL_MS = 100
const WARNING_INTERVAL_MS = 3_600_000

export class DoneJobs {
  readonly #options: DoneJobsOptions
  /** The groups' cached progress, by topic id. */
  readonly #recentStarts = new Map<string, Promise<GroupStarts | null>>()
  /** The ids of topics for which a warning was recently logged. */
  readonly #recentlyWarned = new Set<string>()

  constructor(options: DoneJobsOptions) {
    const { requests, coordinator } = options
    this.#options = options
    requests.serve(QUEUE_STARTS, ({ queue, topicId, partitionCount }) => ({
      groups: coordinator.queueStarts(topicId, partitionCount),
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
    const starts = await this.#queryStarts(topic)
    // Until the group with the queue's name has started, all jobs are still waiting for it.
    if (starts === null || !starts.hasOwn) return deletedEnds
    return await Promise.all(
      deletedEnds.map(async (deletedEnd, partition) => {
        const finishedEnd = firstUnfinished(starts, partition)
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
    const starts = topicsByName.has(OFFSETS_TOPIC) ? await this.#cachedStarts(topic) : { groups: [], hasOwn: false }
    if (starts === null) return 0
    const end = Math.min(wantedEnd, awaitsFirstWorker(topic, starts) ? 0 : firstUnfinished(starts, partition))
    if (end < wantedEnd) this.#warnOfRetainedJobs(topic, partition, starts)
    return end
  }

  #cachedStarts({ name, topicId, partitions }: TopicImage): Promise<GroupStarts | null> {
    const { clock, logger } = this.#options
    const recent = this.#recentStarts.get(topicId)
    if (recent !== undefined) return recent
    const starts = this.#queryStarts({ name, topicId, partitionCount: partitions.length })
      .catch((err: unknown) => {
        if (!isStratalogError(err)) logger.error({ topic: name, err }, 'the progress of queue groups could not be read')
        return null
      })
      .finally(() => clock.schedule(CACHE_TTL_MS, () => this.#recentStarts.delete(topicId)))
    this.#recentStarts.set(topicId, starts)
    return starts
  }

  /** Queries the coordinators for the groups' progress; null unless all groups are covered. Throws if a query fails. */
  async #queryStarts({ name, topicId, partitionCount }: QueueTopic): Promise<GroupStarts | null> {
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

  #warnOfRetainedJobs({ name, topicId }: TopicImage, partition: number, { groups }: GroupStarts): void {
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
function firstUnfinished({ groups }: GroupStarts, partition: number): number {
  return groups.reduce((first, starts) => Math.min(first, starts[partition] ?? 0), Number.POSITIVE_INFINITY)
}

/**
 * Whether a topic keeps all jobs because no worker has started yet. A topic that deletes finished jobs waits for the
 * group with its name. Any other topic waits only for its first group, because the group with its name may never exist.
 * A topic that only inherits `queue.unfinished.jobs` from the broker default does not wait, because that default also
 * applies to topics that are not queues.
 */
function awaitsFirstWorker({ configs }: TopicImage, { groups, hasOwn }: GroupStarts): boolean {
  if (configs.get('queue.done.jobs') === 'delete') return !hasOwn
  return groups.length === 0 && configs.has('queue.unfinished.jobs')
}
