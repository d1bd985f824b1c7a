/**
 * Reports the backlogs of the groups that this broker coordinates. That includes a queue's own group (the group with
 * the queue's name), even before its first worker connects.
 *
 * Invariant: each pair of queue and group is reported by one broker. Until the offsets topic exists there are no
 * coordinators, and the leader of the queue's first partition reports it.
 */
import { DEAD_SUFFIX } from '@stratalog/proto'
import type { PartitionLeaders } from '../../cluster/cluster-types.ts'
import { START_POSITION } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { NO_CONTROLS, type OutcomeCounts } from '../../coordinator/queues/queue-types.ts'
import type { MetadataImage, TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import type { GroupLocator } from '../groups/group-locator.ts'
import type { DetailedBacklog } from './backlog.ts'
import { type BacklogReaderOptions, type GroupOnQueue, readBacklogs } from './backlog-reader.ts'
import { CONSUMED_TOPICS, QUEUE_BACKLOGS } from './controls-messages.ts'
import type { DeadLetterAccess } from './dead-letter-access.ts'
import { isDeadLetterQueue } from './dead-letters.ts'
import type { OpenQueues } from './open-queues.ts'

export interface QueueBacklogsOptions extends BacklogReaderOptions {
  readonly brokerId: number
  readonly image: () => MetadataImage
  readonly cluster: Pick<PartitionLeaders, 'leaderOf'>
  readonly coordinator: Pick<GroupCoordinator, 'actives' | 'activeOf' | 'activePartitions'>
  readonly locator: Pick<GroupLocator, 'locate' | 'coordinatorsByPartition'>
  readonly openQueues: Pick<OpenQueues, 'find'>
  readonly deadLetterAccess: Pick<DeadLetterAccess, 'isQueue'>
  /** Counts the members of a Kafka share group, which do not appear as workers between fetches. */
  readonly shareMemberCount: (groupId: string) => number
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly clock: Clock
}

const NO_OUTCOMES: OutcomeCounts = { completed: 0, retried: 0, deadLettered: 0 }

export class QueueBacklogs {
  readonly #options: QueueBacklogsOptions
  #latest: readonly DetailedBacklog[] = []
  readonly #reads = new CoalescedTask(async () => {
    const started = this.#startedGroups()
    const partitions = new Set(this.#options.coordinator.activePartitions())
    const unstarted = await this.#unstartedGroups(started, (topic) => this.#isReportedHere(topic, partitions))
    this.#latest = await readBacklogs(this.#options, [...started, ...unstarted])
  })

  constructor(options: QueueBacklogsOptions) {
    const { requests, coordinator, clock } = options
    this.#options = options
    requests.serve(QUEUE_BACKLOGS, async () =>
      (await this.own()).map(({ partitions: _, outcomes: __, ...backlog }) => backlog),
    )
    requests.serve(CONSUMED_TOPICS, () => {
      const positions = [...coordinator.actives()].flatMap((active) => active.queuePositions(null, clock.nowMs()))
      return [...new Set(positions.map(({ topic }) => topic.name))]
    })
  }

  /** The backlogs that this broker reports, read no earlier than the call. Concurrent calls share one read. */
  async own(): Promise<readonly DetailedBacklog[]> {
    await this.#reads.run()
    return this.#latest
  }

  /** The backlogs of all queues in a cluster that has no offsets topic, and therefore no group. */
  async beforeFirstGroup(): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, await this.#unstartedGroups([], () => true))
  }

  /** The backlogs of one group; empty for a consumer group. Throws any error from the coordinator. */
  async ofGroup(groupId: string): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, this.#positions(this.#options.coordinator.activeOf(groupId), groupId))
  }

  /** The backlogs of the groups that this broker coordinates. */
  async ofAllGroups(): Promise<readonly DetailedBacklog[]> {
    return await readBacklogs(this.#options, this.#startedGroups())
  }

  /** The backlogs of the groups with bindings that this broker coordinates. */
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
    return [...this.#options.coordinator.actives()].flatMap((active) => this.#positions(active, null))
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
      const members = counted.has(stored.groupId) ? 0 : memberCount
      counted.add(stored.groupId)
      return {
        ...stored,
        partitions: stored.partitions.map((position, partition) => live?.partitions[partition] ?? position),
        workerCount: memberCount > 0 ? members : (live?.workerCount ?? 0),
        outcomes: live?.outcomes ?? NO_OUTCOMES,
        waitingWorkerCount: live?.waitingWorkerCount ?? 0,
      }
    })
  }

  /** The queues' own groups that have not started yet, for topics that keep their jobs until that group starts. */
  async #unstartedGroups(
    started: readonly GroupOnQueue[],
    isSelected: (topic: TopicImage) => boolean,
  ): Promise<GroupOnQueue[]> {
    const { image, deadLetterAccess } = this.#options
    const withOwnGroup = new Set(started.flatMap(({ groupId, topic }) => (groupId === topic.name ? [groupId] : [])))
    let lookup: Promise<ReadonlySet<string>> | null = null
    const isConsumed = async (name: string): Promise<boolean> => {
      lookup ??= this.#consumedTopics()
      return (await lookup).has(name)
    }
    const unstarted: GroupOnQueue[] = []
    for (const topic of image().topicsByName.values()) {
      const { name, configs } = topic
      const isDeadLetterTopic = isDeadLetterQueue(name)
      if (isInternalTopic(name) || withOwnGroup.has(name) || !(isDeadLetterTopic || deadLetterAccess.isQueue(name)))
        continue
      if (!isSelected(topic)) continue
      const source = name.slice(0, -DEAD_SUFFIX.length)
      // Ordinary consumers have dead-letter topics too, so report one only if its source is used as a queue. A topic
      // that is not a dedicated queue may never get its own group, so report that group only until another group
      // starts on the topic.
      const isGroupExpected = isDeadLetterTopic
        ? deadLetterAccess.isQueue(source) || (await isConsumed(source))
        : configs.get('queue.done.jobs') === 'delete' || !(await isConsumed(name))
      if (isGroupExpected) unstarted.push(unstartedGroupOf(topic))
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
