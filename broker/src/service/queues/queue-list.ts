/**
 * Lists the queues of the cluster with the backlogs of their groups. Any broker can serve the list. Listing creates
 * nothing, not even the offsets topic.
 */

import { DEAD_SUFFIX, isStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { CLUSTER } from '../../security/access-control.ts'
import type { Survey } from '../groups/coordinator-survey.ts'
import type { RequestContext } from '../request-context.ts'
import { type Backlog, unfinishedCount } from './backlog.ts'
import { QUEUE_BACKLOGS } from './controls-messages.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import type { QueueBacklogs } from './queue-backlogs.ts'
import type { QueueContext } from './queue-context.ts'
import { COUNT_DELAYED_JOBS } from './queue-messages.ts'

export interface QueueListOptions extends QueueContext {
  readonly backlogs: Pick<QueueBacklogs, 'beforeFirstGroup'>
}

export interface ListedGroup extends Pick<Backlog, 'groupId' | 'isPaused' | 'counts'> {
  /** Null while its coordinator is unavailable. */
  readonly waitingWorkerCount: number | null
}

export interface ListedQueue {
  readonly queue: string
  readonly partitionCount: number
  /** Whether jobs with the same key are delivered in order. */
  readonly byKey: boolean
  readonly fair: boolean
  /** Whether the queue has job priorities. */
  readonly priorities: boolean
  /** The number of delayed jobs and schedules; null = unknown. */
  readonly scheduled: number | null
  /** The number of dead letters; null if unknown, or if there is no dead-letter topic. */
  readonly dead: number | null
  /** Sorted by group id. */
  readonly groups: readonly ListedGroup[]
}

export interface ListedQueues {
  /** Sorted by name. */
  readonly queues: readonly ListedQueue[]
  /** Errors that may have left groups out of the list. */
  readonly errors: readonly StratalogError[]
}

const CONCURRENT_REQUESTS = 16
const COUNT_TIMEOUT_MS = 3000

export class QueueList {
  readonly #options: QueueListOptions

  constructor(options: QueueListOptions) {
    this.#options = options
  }

  /**
   * Lists the topics that are configured as queues or have a queue group, with their groups. Omits the topics and
   * groups that the caller may not describe.
   */
  async list(context: RequestContext): Promise<ListedQueues> {
    const { access, image, lookup, deadLetterAccess, topicDefaults } = this.#options
    // A queue may have been created through another broker a moment ago.
    await lookup.catchUp()
    const hasOffsetsTopic = image().topicsByName.has(OFFSETS_TOPIC)
    const survey = await this.#collectBacklogs(hasOffsetsTopic)
    const byQueue = Map.groupBy(survey.groups, ({ queue }) => queue)
    const topics = [...image().topicsByName.values()]
      .filter(({ name }) => !isInternalTopic(name) && !isDeadLetterQueue(name))
      .filter(({ name }) => byQueue.has(name) || deadLetterAccess.isQueue(name))
      .filter(({ name }) => access.allows(context, 'describe', 'topic', name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
    const scheduled = hasOffsetsTopic ? await this.#countScheduled(topics, survey) : null
    const queues = topics.map(({ name, partitions, configs }): ListedQueue => {
      const { queueOrder, queuePriorities } = resolveTopicConfig(configs, topicDefaults)
      const isCoordinatorUnavailable = hasOffsetsTopic && survey.coordinatorOf(name) === null
      const groups = [
        ...(byQueue.get(name) ?? []),
        ...(isCoordinatorUnavailable ? [groupWithUnknownBacklog(name)] : []),
      ]
      return {
        queue: name,
        partitionCount: partitions.length,
        byKey: queueOrder === 'key',
        fair: queueOrder === 'fair',
        priorities: queuePriorities === 'yes',
        scheduled: scheduled === null ? 0 : (scheduled.get(name) ?? null),
        dead: this.#deadCount(context, name, byQueue.get(name + DEAD_SUFFIX) ?? []),
        groups: this.#visibleGroups(context, groups),
      }
    })
    return { queues, errors: survey.errors }
  }

  async #collectBacklogs(hasOffsetsTopic: boolean): Promise<Survey<Backlog>> {
    const { locator, backlogs, requests } = this.#options
    if (!hasOffsetsTopic) return { groups: await backlogs.beforeFirstGroup(), errors: [], coordinatorOf: () => null }
    return await locator.survey.groups((brokerId) => requests.send(brokerId, QUEUE_BACKLOGS, null))
  }

  /** Counts delayed jobs by queue, omitting queues whose coordinator is unavailable. */
  async #countScheduled(topics: readonly TopicImage[], survey: Survey<Backlog>): Promise<ReadonlyMap<string, number>> {
    const { requests } = this.#options
    const counts = new Map<string, number>()
    const unresponsive = new Set<number>()
    await mapConcurrently(topics, CONCURRENT_REQUESTS, async ({ name: queue }) => {
      const brokerId = survey.coordinatorOf(queue)
      if (brokerId === null || unresponsive.has(brokerId)) return
      const request = { queue, groupId: queue }
      const count = await resultOrError(() => requests.send(brokerId, COUNT_DELAYED_JOBS, request, COUNT_TIMEOUT_MS))
      if (!isStratalogError(count)) counts.set(queue, count)
      else if (count.code === 'REQUEST_TIMED_OUT') unresponsive.add(brokerId)
    })
    return counts
  }

  /** The number of dead letters; null if it is unknown or the caller lacks the permissions for DescribeQueue. */
  #deadCount(context: RequestContext, queue: string, backlogs: readonly Backlog[]): number | null {
    const { access, deadLetterAccess } = this.#options
    const name = queue + DEAD_SUFFIX
    if (!deadLetterAccess.isQueue(queue) && !access.allows(context, 'describe', 'topic', name)) return null
    const counts = backlogs.find(({ groupId }) => groupId === name)?.counts ?? null
    return counts === null ? null : unfinishedCount(counts)
  }

  /** Returns the groups that the caller may describe. As for ListGroups, Describe on the cluster shows all groups. */
  #visibleGroups(context: RequestContext, groups: readonly ListedGroup[]): readonly ListedGroup[] {
    const { access } = this.#options
    const seesAll = access.allows(context, 'describe', 'cluster', CLUSTER)
    return groups
      .filter(({ groupId }) => seesAll || access.allows(context, 'describe', 'group', groupId))
      .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
  }
}

function groupWithUnknownBacklog(groupId: string): ListedGroup {
  return { groupId, isPaused: false, counts: null, waitingWorkerCount: null }
}
