/**
 * Computes the backlogs of queue groups from their positions and the end offsets of their partitions. Opens no queue
 * and writes nothing, so the result does not depend on a worker being connected.
 *
 * A "foreign" job is one that is meant for other groups.
 */

import type { LogPosition } from '../../cluster/log-positions.ts'
import type { PartitionPosition, QueuePosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import { type DetailedBacklog, type PartitionBacklog, totalCounts } from './backlog.ts'
import type { QueueContext } from './queue-context.ts'
import type { UndispatchedCount, UndispatchedJobCounter, UndispatchedRange } from './undispatched-job-counter.ts'

export type GroupOnQueue = QueuePosition & Pick<DetailedBacklog, 'workerCount' | 'waitingWorkerCount' | 'outcomes'>

export interface BacklogReaderOptions extends QueueContext {
  readonly undispatchedJobs: Pick<UndispatchedJobCounter, 'count'>
}

/**
 * Returns each group's backlog. Sends one request to each leader, in addition to the reads of
 * {@link UndispatchedJobCounter}.
 */
export async function readBacklogs(
  { positions, undispatchedJobs }: BacklogReaderOptions,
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
