/**
 * Reports the backlogs of the groups that this broker coordinates. That includes a queue's own group (the group with
 * the queue's name), even before its first worker connects.
 *
 * Invariant: each pair of queue and group is reported by one broker. Until the offsets topic exists there are no
 * coordinators, so the leader of a queue's first partition reports the queue's backlog.
 *
 * A backlog is computed from the group's position and the end offsets of its partitions. That opens no queue and writes
 * nothing, so the result does not depend on a connected worker. A "foreign" job is one that is meant for other groups.
 */

import { DEAD_SUFFIX } from '@stratalog/proto'
import type { LogPosition } from '../../cluster/log-positions.ts'
import type { PartitionPosition, QueuePosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import { START_POSITION } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import { NO_CONTROLS, type OutcomeCounts } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import { type DetailedBacklog, type PartitionBacklog, totalCounts } from './backlog.ts'
import { CONSUMED_TOPICS, QUEUE_BACKLOGS } from './controls-messages.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import type { QueueContext } from './queue-context.ts'
import type { UndispatchedCount, UndispatchedJobCounter, UndispatchedRange } from './undispatched-job-counter.ts'

type GroupOnQueue = QueuePosition & Pick<DetailedBacklog, 'workerCount' | 'waitingWorkerCount' | 'outcomes'>

export interface QueueBacklogsOptions extends QueueContext {
  readonly undispatchedJobs: Pick<UndispatchedJobCounter, 'count'>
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
        active.shard.queuePositions(null, clock.nowMs()),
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
    return active.shard.queuePositions(groupId, clock.nowMs()).map((stored) => {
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

/**
 * Returns each group's backlog. Sends one request to each leader, in addition to the reads of
 * {@link UndispatchedJobCounter}.
 */
async function readBacklogs(
  { positions, undispatchedJobs }: QueueBacklogsOptions,
  groups: readonly GroupOnQueue[],
): Promise<readonly DetailedBacklog[]> {
  const groupPartitions = groups.flatMap((group) =>
    group.partitions.map((position, partition) => ({ group, partition, position })),
  )
  const logPositions = await positions.query(
    groupPartitions.map(({ group, partition, position }) => {
      return { topicId: group.topic.topicId, partition, offset: position.firstOpenOffset, timestampMs: null }
    }),
  )
  const ranges = groupPartitions.map(({ group, partition, position }, i): UndispatchedRange => {
    const { logStartOffset = 0, visibleEnd = 0 } = logPositions[i] ?? {}
    return {
      groupId: group.groupId,
      topic: group.topic,
      partition,
      bindings: group.controls.bindings,
      // Jobs that were removed or expired before the group reached them.
      finishedEarly: group.finishedEarly[partition]!,
      startOffset: Math.max(position.nextOffset, logStartOffset),
      endOffset: visibleEnd,
    }
  })
  const undispatched = await undispatchedJobs.count(ranges)
  let nextIndex = 0
  return groups.map((group) => {
    const partitions = group.partitions.map((position) => {
      const i = nextIndex++
      const log = logPositions[i] ?? null
      return log === null ? null : partitionBacklog(position, log, undispatched[i]!)
    })
    return groupBacklog(group, partitions)
  })
}

function groupBacklog(group: GroupOnQueue, partitions: DetailedBacklog['partitions']): DetailedBacklog {
  const { groupId, topic, controls, workerCount, waitingWorkerCount, outcomes } = group
  const known = partitions.filter((each) => each !== null)
  return {
    queue: topic.name,
    topicId: topic.topicId,
    groupId,
    isPaused: controls.isPaused,
    workerCount,
    waitingWorkerCount,
    outcomes,
    counts: known.length < partitions.length ? null : totalCounts(known),
    partitions,
  }
}

function partitionBacklog(
  position: PartitionPosition,
  log: LogPosition,
  undispatched: UndispatchedCount,
): PartitionBacklog {
  const { nextOffset, firstOpenOffset, ready, taken, delayed } = position
  const { logStartOffset, visibleEnd, recordTimestampMs } = log
  const undispatchedStart = undispatched.count === 0 ? visibleEnd : Math.max(nextOffset, logStartOffset)
  return {
    ready: ready + undispatched.count,
    taken,
    delayed,
    oldestAtMs: recordTimestampMs ?? undispatched.first?.timestampMs ?? null,
    firstUnfinishedOffset: firstOpenOffset ?? undispatched.first?.offset ?? undispatchedStart,
    logStartOffset,
    endOffset: visibleEnd,
    hasForeignJobNext: undispatched.startsWithForeignJob,
  }
}
