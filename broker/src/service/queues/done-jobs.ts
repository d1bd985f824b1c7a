/**
 * Determines which jobs every group has finished. Deletes them (`queue.done.jobs=delete`), or releases them to
 * retention and compaction (`queue.unfinished.jobs=keep`).
 *
 * Jobs also wait for the queue's own group, which has the queue's name, before it has started. With
 * `queue.own.group=optional`, only those do that no binding has selected.
 *
 * Invariant: nothing is deleted unless the coordinators' responses cover every partition of the offsets topic. Querying
 * all known leaders is not enough, because a broker that has just lost the leadership of such a partition omits that
 * partition's groups from its response.
 */

import { isStratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { FinishedRange } from '../../coordinator/consumer-groups/group-queues.ts'
import { optionsOf } from '../../coordinator/queues/job-options.ts'
import type { GroupControls } from '../../coordinator/queues/queue-types.ts'
import { compileRoute } from '../../coordinator/queues/routes.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { GroupLocator } from '../groups/group-locator.ts'
import type { ServiceContext } from '../service-context.ts'
import type { QueueTopic, ReadRecords } from './job-reader.ts'
import { JobReader, type JobReaderOptions, queueTopicOf, READ_COUNT_MAX, type ReadJob } from './job-reader.ts'
import { decodeRoute, encodeRoute, QUEUE_PROGRESS, QUEUE_STARTS } from './queue-messages.ts'

interface RoutedRange {
  readonly routes: readonly GroupControls[]
  readonly partition: number
  readonly startOffset: number
  readonly endOffset: number
  /** Default: no limit. */
  readonly readCountMax?: number
}

export interface DoneJobsOptions extends ServiceContext {
  readonly locator: Pick<GroupLocator, 'coordinatorsByPartition'>
  readonly read: ReadRecords
}

/** The progress of all queue groups that have started consuming a topic. */
interface QueueProgress {
  /** By group and partition: the offset of the first unfinished job; null where the group has not started. */
  readonly groups: readonly (readonly (number | null)[])[]
  /** Whether these groups include the queue's own (default) group, which has the same name as the queue. */
  readonly hasOwn: boolean
  /** By group and partition. */
  readonly finished: readonly (readonly FinishedRange[])[]
  /** The controls of the groups with bindings, if they stand in for the queue's own group. */
  readonly routes: readonly GroupControls[]
  /** The ids of those groups. */
  readonly boundGroups: readonly string[]
}

/** The jobs without a binding in a partition, from the first one up to the end offset. */
interface UnroutedCount extends FinishedRange {
  /** The first job and the routes, for which the count holds. */
  readonly basis: string
}

/** How long the groups' progress is cached, so that the checks of a topic's partitions can share one query. */
const CACHE_TTL_MS = 100
/** A recovery may replace the jobs that were checked. */
const CHECK_TTL_MS = 10_000
const WARNING_INTERVAL_MS = 3_600_000

export class DoneJobs {
  readonly #options: DoneJobsOptions
  /** The groups' cached progress, by topic id. */
  readonly #progressCache = new Map<string, Promise<QueueProgress | null>>()
  /** By topic id and partition, the offset below which all jobs are known to be routed. */
  readonly #checkedEnds = new Map<string, number>()
  /** By topic id and partition. */
  readonly #unroutedCounts = new Map<string, UnroutedCount>()
  /** The topics and partitions for which a warning was recently logged. */
  readonly #recentlyWarned = new Set<string>()

  constructor(options: DoneJobsOptions) {
    const { requests, coordinator } = options
    this.#options = options
    requests.serve(QUEUE_STARTS, ({ queue, topicId, partitionCount }) => ({
      groups: coordinator.firstUnfinishedOffsets(topicId, partitionCount),
      hasOwn: coordinator.hasStartedOn(queue, topicId),
      isComplete: coordinator.loadingPartitions().length === 0,
      partitions: coordinator.activePartitions(),
      finished: [...coordinator.activeCoordinators()].flatMap((active) =>
        active.shard.finishedRanges(topicId, partitionCount),
      ),
      routes: [...coordinator.activeCoordinators()]
        .flatMap((active) => active.shard.routes(topicId))
        .map(({ groupId, controls }) => [groupId, encodeRoute(controls)] as const),
    }))
    requests.serve(QUEUE_PROGRESS, ({ topicId, partition, endOffset, openCount }) => {
      const name = options.image().topicsById.get(topicId)?.name ?? ''
      const replica = options.registry.get(name, partition, Buffer.from(topicId, 'hex'))
      if (!isStratalogError(replica)) replica.setQueueProgress(endOffset, openCount)
      return null
    })
  }

  /**
   * Deletes the jobs that all groups have finished. Errors: any error from the coordinators or the partition leaders.
   * @param deletedEnds by partition, the offset below which jobs are already deleted.
   * @returns the same offsets after the deletion.
   */
  async delete(topic: QueueTopic, deletedEnds: readonly number[]): Promise<readonly number[]> {
    const progress = await this.#queryProgress(topic)
    if (progress === null) return deletedEnds
    return await Promise.all(
      deletedEnds.map((deletedEnd, partition) =>
        this.#deleteFinished(topic, progress, partition, deletedEnd).catch((error: unknown) => {
          // The next round retries the deletion.
          if (isStratalogError(error) && error.retriable) return deletedEnd
          throw error
        }),
      ),
    )
  }

  /** Like {@link delete}, for a queue that is not open. @returns false if a coordinator is unavailable. */
  async deleteAll(image: TopicImage): Promise<boolean> {
    const topic = queueTopicOf(image)
    const progress = await this.#queryProgress(topic)
    if (progress === null) return false
    await Promise.all(image.partitions.map(({ partition }) => this.#deleteFinished(topic, progress, partition, 0)))
    return true
  }

  async #deleteFinished(
    topic: QueueTopic,
    progress: QueueProgress,
    partition: number,
    deletedEnd: number,
  ): Promise<number> {
    const end = firstUnfinished(progress, partition)
    if (awaitsOwnGroup(progress) || !Number.isFinite(end) || end <= deletedEnd) return deletedEnd
    const beforeOffset = await this.#routedEnd(topic, progress, partition, end)
    if (beforeOffset <= deletedEnd) return deletedEnd
    await this.#options.cluster.deleteRecords({ topicId: topic.topicId, partition, beforeOffset, validateOnly: false })
    return beforeOffset
  }

  /**
   * Frees the capacity of finished jobs that cannot be deleted, because an unfinished one precedes them.
   * Errors: any error from the coordinators or the partition leaders.
   */
  async reportProgress(topic: QueueTopic): Promise<void> {
    const { cluster, requests } = this.#options
    const { topicId, partitionCount } = topic
    const progress = await this.#queryProgress(topic)
    if (progress === null || awaitsOwnGroup(progress)) return
    const report = async (partition: number): Promise<void> => {
      const ranges = progress.finished.map((group) => group[partition]!)
      const end = Math.min(...ranges.map((range) => range.endOffset))
      const { endOffset, openCount: unroutedCount } = await this.#unroutedBelow(topic, progress, partition, end)
      const openCount = ranges.reduce((sum, range) => sum + range.openCount, unroutedCount)
      const { leaderId } = cluster.leaderOf(topicId, partition)
      if (leaderId !== null) await requests.send(leaderId, QUEUE_PROGRESS, { topicId, partition, endOffset, openCount })
    }
    await Promise.all(Array.from({ length: partitionCount }, (_, partition) => report(partition)))
  }

  /**
   * The offset, at most `wantedEnd`, below which retention and compaction may remove records; 0 if a coordinator is
   * unavailable.
   */
  async finishedEnd(
    { topicId, partition }: { readonly topicId: string; readonly partition: number },
    wantedEnd: number,
  ): Promise<number> {
    const topic = this.#options.image().topicsById.get(topicId)
    if (topic === undefined) return 0
    if (isInternalTopic(topic.name)) return wantedEnd
    const progress = await this.#cachedProgress(topic)
    if (progress === null) return 0
    const finishedEnd = awaitsFirstWorker(topic, progress) ? 0 : firstUnfinished(progress, partition)
    const end = await this.#routedEnd(queueTopicOf(topic), progress, partition, Math.min(wantedEnd, finishedEnd)).catch(
      () => 0,
    )
    if (end < wantedEnd) this.#warnOfRetainedJobs(topic, partition, progress)
    return end
  }

  /** Whether groups with bindings stand in for the queue's own group; null if a coordinator is unavailable. */
  async isRouted(topic: TopicImage): Promise<boolean | null> {
    if (!this.#isOwnGroupOptional(topic.topicId)) return false
    const progress = await this.#cachedProgress(topic)
    return progress && progress.routes.length > 0
  }

  /**
   * The groups that stand in for the queue's own group, and a function that returns the offset below which all groups
   * have finished their jobs. Null if a coordinator is unavailable.
   */
  async standIns(
    topic: TopicImage,
  ): Promise<{ groupIds: readonly string[]; finishedEnd: (partition: number) => number } | null> {
    if (!this.#isOwnGroupOptional(topic.topicId)) return { groupIds: [], finishedEnd: () => 0 }
    const progress = await this.#cachedProgress(topic)
    return (
      progress && { groupIds: progress.boundGroups, finishedEnd: (partition) => firstUnfinished(progress, partition) }
    )
  }

  /** The offset of the first job below `endOffset` that matches no binding; `endOffset` if there is none. */
  async firstUnrouted(topic: TopicImage, partition: number, endOffset: number): Promise<number> {
    const progress = await this.#cachedProgress(topic)
    return progress === null ? 0 : await this.#routedEnd(queueTopicOf(topic), progress, partition, endOffset)
  }

  /** Whether a job at or after the offset matches no binding. Errors: as for JobReader.readFrom. */
  async hasUnroutedFrom(topic: TopicImage, partition: number, startOffset: number): Promise<boolean> {
    const routes = (await this.#cachedProgress(topic))?.routes ?? []
    const range = { routes, partition, startOffset, endOffset: Number.POSITIVE_INFINITY }
    return (await findUnroutedJob({ ...this.#options, topic: queueTopicOf(topic) }, range)) !== null
  }

  /** Whether the queue is routed, and none of its oldest jobs waits for its own group. */
  async isFullyRouted(image: TopicImage): Promise<boolean> {
    const routes = this.#isOwnGroupOptional(image.topicId) ? (await this.#cachedProgress(image))?.routes : null
    if (!routes?.length) return false
    const options = { ...this.#options, topic: queueTopicOf(image) }
    const range = { routes, startOffset: 0, endOffset: Number.POSITIVE_INFINITY, readCountMax: 1 }
    const offsets = image.partitions.map(({ partition }) => findUnroutedJob(options, { ...range, partition }))
    return (await Promise.allSettled(offsets)).every((each) => each.status === 'rejected' || each.value === null)
  }

  /** Counts the jobs below `endOffset` that wait for the queue's own group. Each job is read once. */
  async #unroutedBelow(
    topic: QueueTopic,
    progress: QueueProgress,
    partition: number,
    endOffset: number,
  ): Promise<FinishedRange> {
    const first = await this.#routedEnd(topic, progress, partition, endOffset)
    if (first >= endOffset) return { endOffset, openCount: 0 }
    const { routes } = progress
    const [key, basis] = [`${topic.topicId}/${partition}`, [first, ...routes.map(encodeRoute)].join()]
    const known = this.#unroutedCounts.get(key)
    const from = known?.basis === basis && known.endOffset <= endOffset ? known : { endOffset: first, openCount: 0 }
    const range = { routes, partition, startOffset: from.endOffset, endOffset }
    const added = await countUnroutedJobs({ ...this.#options, topic }, range)
    const counted = { basis, endOffset: added.endOffset, openCount: from.openCount + added.openCount }
    if (!this.#unroutedCounts.has(key))
      this.#options.clock.schedule(WARNING_INTERVAL_MS, () => this.#unroutedCounts.delete(key))
    this.#unroutedCounts.set(key, counted)
    return counted
  }

  /** Lowers `endOffset` to the first job that waits for the queue's own group. */
  async #routedEnd(
    topic: QueueTopic,
    { routes }: QueueProgress,
    partition: number,
    endOffset: number,
  ): Promise<number> {
    if (routes.length === 0) return endOffset
    const key = `${topic.topicId}/${partition}`
    const checkedEnd = this.#checkedEnds.get(key) ?? 0
    const range = { routes, partition, startOffset: checkedEnd <= endOffset ? checkedEnd : 0, endOffset }
    const offset = await findUnroutedJob({ ...this.#options, topic }, range)
    if (!this.#checkedEnds.has(key)) this.#options.clock.schedule(CHECK_TTL_MS, () => this.#checkedEnds.delete(key))
    this.#checkedEnds.set(key, offset ?? endOffset)
    if (offset === null) return endOffset
    const hint = 'Start a new group with a binding for it, or drop it with `stratalog queue remove`.'
    const text = 'a job matches no binding, so it and all later jobs are kept'
    this.#warn(key, { topic: topic.name, partition, offset, hint }, text)
    return offset
  }

  #isOwnGroupOptional(topicId: string): boolean {
    const { image, topicDefaults } = this.#options
    const configs = image().topicsById.get(topicId)?.configs ?? new Map()
    const { queueOwnGroup, queueDoneJobs } = resolveTopicConfig(configs, topicDefaults)
    return queueOwnGroup === 'optional' && queueDoneJobs === 'delete'
  }

  async #cachedProgress(topic: TopicImage): Promise<QueueProgress | null> {
    const { name, topicId } = topic
    const { clock, logger, image } = this.#options
    if (!image().topicsByName.has(OFFSETS_TOPIC))
      return { groups: [], hasOwn: false, finished: [], routes: [], boundGroups: [] }
    const recent = this.#progressCache.get(topicId)
    if (recent !== undefined) return await recent
    const progress = this.#queryProgress(queueTopicOf(topic))
      .catch((err: unknown) => {
        if (!isStratalogError(err)) logger.error({ topic: name, err }, 'the progress of queue groups could not be read')
        return null
      })
      .finally(() => clock.schedule(CACHE_TTL_MS, () => this.#progressCache.delete(topicId)))
    this.#progressCache.set(topicId, progress)
    return await progress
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
      return isComplete && partitions.includes(partition)
    }
    if (!coordinators.every(isCovered)) return null
    const hasOwn = responses.some((response) => response.hasOwn)
    const isRouted = !hasOwn && this.#isOwnGroupOptional(topicId)
    const routes = isRouted ? responses.flatMap((response) => response.routes) : []
    return {
      groups: responses.flatMap(({ groups }) => groups),
      hasOwn,
      routes: routes.map(([, controls]) => decodeRoute(controls)),
      boundGroups: routes.map(([groupId]) => groupId),
      finished: responses.flatMap(({ finished }) => finished),
    }
  }

  #warnOfRetainedJobs({ name, topicId }: TopicImage, partition: number, { groups }: QueueProgress): void {
    const hint = 'Start the workers, delete unused queue groups, or set queue.unfinished.jobs=expire on the topic.'
    const fields = { topic: name, partition, groupCount: groups.length, hint }
    this.#warn(topicId, fields, 'unfinished jobs are kept beyond the retention or compaction of their topic')
  }

  #warn(key: string, fields: object, text: string): void {
    const { clock, logger } = this.#options
    if (this.#recentlyWarned.has(key)) return
    this.#recentlyWarned.add(key)
    clock.schedule(WARNING_INTERVAL_MS, () => this.#recentlyWarned.delete(key))
    logger.warn(fields, text)
  }
}

function awaitsOwnGroup({ hasOwn, routes }: QueueProgress): boolean {
  return !hasOwn && routes.length === 0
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
function awaitsFirstWorker({ configs }: TopicImage, progress: QueueProgress): boolean {
  if (configs.get('queue.done.jobs') === 'delete') return awaitsOwnGroup(progress)
  return progress.groups.length === 0 && configs.has('queue.unfinished.jobs')
}

/**
 * Returns the offset of the first job that no binding selects, or null if all jobs that were read are routed.
 * Errors: as for JobReader.readFrom.
 */
async function findUnroutedJob(options: JobReaderOptions, range: RoutedRange): Promise<number | null> {
  const { routes, partition, startOffset, endOffset, readCountMax = Number.POSITIVE_INFINITY } = range
  const reader = new JobReader(options, new AbortController().signal)
  const isUnrouted = unroutedTest(options.topic.name, routes, partition)
  for (let [position, count] = [startOffset, 0]; position < endOffset && count < readCountMax; count++) {
    const { jobs, nextOffset } = await reader.readFrom(partition, position, READ_COUNT_MAX)
    const offset = jobs.find(isUnrouted)?.offset
    if (offset !== undefined) return offset < endOffset ? offset : null
    // A new leader may not show all committed jobs yet.
    if (nextOffset <= position) return Number.isFinite(endOffset) ? position : null
    position = nextOffset
  }
  return null
}

/** Counts the jobs from the range's start up to the returned end, which is at most the range's. Errors: likewise. */
async function countUnroutedJobs(
  options: JobReaderOptions,
  { routes, partition, startOffset, endOffset }: RoutedRange,
): Promise<FinishedRange> {
  const reader = new JobReader(options, new AbortController().signal)
  const isUnrouted = unroutedTest(options.topic.name, routes, partition)
  let [position, openCount] = [startOffset, 0]
  while (position < endOffset) {
    const { jobs, nextOffset } = await reader.readFrom(partition, position, READ_COUNT_MAX)
    if (nextOffset <= position) break
    openCount += jobs.filter((job) => job.offset < endOffset && isUnrouted(job)).length
    position = Math.min(nextOffset, endOffset)
  }
  return { endOffset: position, openCount }
}

function unroutedTest(queue: string, routes: RoutedRange['routes'], partition: number): (job: ReadJob) => boolean {
  const matchers = routes.map((controls) => compileRoute(controls, partition))
  return ({ offset, content }) => {
    const onlyGroup = optionsOf(content, queue)?.onlyGroup ?? null
    return onlyGroup === null ? !matchers.some((matches) => matches(offset, content)) : onlyGroup === queue
  }
}
