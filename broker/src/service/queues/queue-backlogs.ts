/**
 * Reports the backlogs of the groups that this broker coordinates. That includes a queue's own group (the group with
 * the queue's name), even before its first worker connects.
 *
 * Invariant: each pair of queue and group is reported by one broker. Until the offsets topic exists there are no
 * coordinators, so the leader of a queue's first partition reports the queue's backlog.
 */

import { DEAD_SUFFIX } from '@stratalog/proto'
import { START_POSITION } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import { NO_CONTROLS, type OutcomeCounts } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import type { DetailedBacklog } from './backlog.ts'
import { type BacklogReaderOptions, type GroupOnQueue, readBacklogs } from './backlog-reader.ts'
import { CONSUMED_TOPICS, QUEUE_BACKLOGS } from './controls-messages.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'

export interface QueueBacklogsOptions extends BacklogReaderOptions {
  /** Counts the members of a Kafka share group, which do not appear as workers between fetches. */
  readonly shareMemberCount: (groupId: string) => number
}

const NO_OUTCOMES: OutcomeCounts = { completed: 0, retried: 0, deadLettered: 0 }

export class QueueBacklogs {
  readonly #options: QueueBacklogsOptions
  #latestBacklogs: readonly DetailedBacklog[] = []
  readonly #refreshTask = new CoalescedTask(async () => {
    const started = this.#startedGroups()
    const partitions = new Set(this.#options.coordinator.activePartitions())
    const unstarted = await this.#unstartedGroups(started, (topic) => this.#isReportedHere(topic, partitions))
    this.#latestBacklogs = await readBacklogs(this.#options, [...started, ...unstarted])
  })

  constructor(options: QueueBacklogsOptions) {
    const { requests, coordinator, clock } = options
    this.#options = options
    requests.serve(QUEUE_BACKLOGS, async () =>
      (await this.localBacklogs()).map(({ partitions: _, outcomes: __, ...backlog }) => backlog),
    )
    requests.serve(CONSUMED_TOPICS, () => {
      const positions = [...coordinator.activeCoordinators()].flatMap((active) =>
        active.queuePositions(null, clock.nowMs()),
      )
      return [...new Set(positions.map(({ topic }) => topic.name))]
    })
  }

  /** The backlogs that this broker reports, read no earlier than the call. Concurrent calls share one read. */
  async localBacklogs(): Promise<readonly DetailedBacklog[]> {
    await this.#refreshTask.run()
    return this.#latestBacklogs
  }

  /** The backlogs of all queues in a cluster that has no offsets topic, and therefore no group. */
  async beforeFirstGroup(): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, await this.#unstartedGroups([], () => true))
  }

  /** The backlogs of one queue group; empty for an ordinary consumer group. Throws any error from the coordinator. */
  async backlogsOf(groupId: string): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, this.#positions(this.#options.coordinator.activeOf(groupId), groupId))
  }

  /** The backlogs of the existing groups that this broker coordinates. */
  async allBacklogs(): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, this.#startedGroups())
  }

  /** Like {@link allBacklogs}, but only for groups that have bindings (filters on the jobs that they receive). */
  async ofBoundGroups(): Promise<readonly DetailedBacklog[]> {
    const bound = this.#startedGroups().filter(({ controls }) => controls.bindings.length > 0)
    return await readBacklogs(this.#options, bound)
  }

  /** The worker count of each group that this broker coordinates. Does no I/O. */
  workerCounts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>()
    for (const { groupId, workerCount } of this.#startedGroups())
      counts.set(groupId, (counts.get(groupId) ?? 0) + workerCount)
    return counts
  }

  #startedGroups(): GroupOnQueue[] {
    return [...this.#options.coordinator.activeCoordinators()].flatMap((active) => this.#positions(active, null))
  }

  /**
   * The positions of one group, or of all groups if `groupId` is null. Prefers the state of an open queue, which is
   * newer than its stored records and includes the taken jobs.
   */
  #positions(active: ActiveCoordinator, groupId: string | null): GroupOnQueue[] {
    const { openQueues, shareMemberCount, clock } = this.#options
    const counted = new Set<string>()
    return active.queuePositions(groupId, clock.nowMs()).map((stored) => {
      const live = openQueues.find(active, stored.groupId, stored.topic.topicId)?.snapshot()
      const memberCount = shareMemberCount(stored.groupId)
      // The members of a share group are counted once, although they work on all of its topics.
      const uncountedMembers = counted.has(stored.groupId) ? 0 : memberCount
      counted.add(stored.groupId)
      return {
        ...stored,
        partitions: stored.partitions.map((position, partition) => live?.partitions[partition] ?? position),
        workerCount: memberCount > 0 ? uncountedMembers : (live?.workerCount ?? 0),
        outcomes: live?.outcomes ?? NO_OUTCOMES,
        waitingWorkerCount: live?.waitingWorkerCount ?? 0,
      }
    })
  }

  /** Returns a placeholder for each queue whose own group does not exist yet, but is expected to process its jobs. */
  async #unstartedGroups(
    started: readonly GroupOnQueue[],
    isSelected: (topic: TopicImage) => boolean,
  ): Promise<GroupOnQueue[]> {
    const { image, deadLetterAccess, doneJobs } = this.#options
    const withOwnGroup = new Set(started.flatMap(({ groupId, topic }) => (groupId === topic.name ? [groupId] : [])))
    let consumedTopics: Promise<ReadonlySet<string>> | null = null
    const isConsumed = async (name: string): Promise<boolean> => {
      consumedTopics ??= this.#consumedTopics()
      return (await consumedTopics).has(name)
    }
    const unstarted: GroupOnQueue[] = []
    for (const topic of image().topicsByName.values()) {
      const { name, configs } = topic
      const isDeadLetterTopic = isDeadLetterQueue(name)
      if (isInternalTopic(name) || withOwnGroup.has(name) || !(isDeadLetterTopic || deadLetterAccess.isQueue(name)))
        continue
      if (!isSelected(topic)) continue
      const sourceTopic = name.slice(0, -DEAD_SUFFIX.length)
      // - A dead-letter topic is reported only if its source topic is used as a queue, because ordinary consumers have
      //   dead-letter topics too.
      // - A topic that keeps its finished jobs may never get its own group. That group is therefore reported only until
      //   another group starts on the topic.
      const isGroupExpected = isDeadLetterTopic
        ? deadLetterAccess.isQueue(sourceTopic) || (await isConsumed(sourceTopic))
        : configs.get('queue.done.jobs') === 'delete' || !(await isConsumed(name))
      if (isGroupExpected && !(await doneJobs.isFullyRouted(topic))) unstarted.push(unstartedGroupOf(topic))
    }
    return unstarted
  }

  /** @param partitions the partitions of the offsets topic that this broker coordinates. */
  #isReportedHere({ name, topicId }: TopicImage, partitions: ReadonlySet<number>): boolean {
    const { brokerId, cluster, locator } = this.#options
    const location = locator.locate(name)
    if (location === null) return cluster.leaderOf(topicId, 0).leaderId === brokerId
    return partitions.has(location.partition)
  }

  /** The names of the topics on which any group has started, according to the coordinators that respond. */
  async #consumedTopics(): Promise<ReadonlySet<string>> {
    const { locator, requests } = this.#options
    const brokerIds = [...new Set(locator.coordinatorsByPartition() ?? [])]
    const results = await Promise.allSettled(brokerIds.map((id) => requests.send(id, CONSUMED_TOPICS, null)))
    return new Set(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])))
  }
}

function unstartedGroupOf({ name, topicId, partitions }: TopicImage): GroupOnQueue {
  return {
    groupId: name,
    topic: { name, topicId, partitionCount: partitions.length, racks: null },
    controls: NO_CONTROLS,
    partitions: partitions.map(() => START_POSITION),
    finishedEarly: partitions.map(() => new Set()),
    outcomes: NO_OUTCOMES,
    workerCount: 0,
    waitingWorkerCount: 0,
  }
}
