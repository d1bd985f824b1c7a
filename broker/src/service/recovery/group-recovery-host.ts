/** The group coordinator's side of a recovery: lowers the state of its groups to the ends of the recovered partitions. */

import { DEAD_SUFFIX } from '@stratalog/proto'
import type { GroupShard } from '../../coordinator/consumer-groups/group-shard.ts'
import type { Result } from '../../coordinator/consumer-groups/group-types.ts'
import type { LoweredPosition } from '../../coordinator/consumer-groups/truncation-requests.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import { isDeadLetterQueue } from '../queues/dead-letter-format.ts'
import type { QueueHost } from '../queues/queue-host.ts'
import type { ServiceContext } from '../service-context.ts'
import { type CoordinatorRecovery, LOWER_GROUPS } from './peer-requests.ts'
import { logEndsOf, type RecoveredEnd } from './recovery-types.ts'

export interface GroupRecoveryOptions extends ServiceContext {
  readonly queues: Pick<QueueHost, 'discardTruncated' | 'forgetEnqueuedIds'>
}

type GroupCommand = (shard: GroupShard, groupId: string, nowMs: number) => Result<readonly LoweredPosition[]>

const GROUPS_PER_BATCH = 200

export function serveGroupRecovery(options: GroupRecoveryOptions): void {
  options.requests.serve(LOWER_GROUPS, (request) => lowerGroups(options, request))
}

async function lowerGroups(
  options: GroupRecoveryOptions,
  { partition, ends }: CoordinatorRecovery,
): Promise<readonly LoweredPosition[]> {
  const { coordinator, queues } = options
  const active = coordinator.activeAt(partition)
  const logEnds = logEndsOf(ends)
  await queues.forgetEnqueuedIds(active, queuesWithStaleIds(ends))
  const lowered = await runOnGroups(options, active, (shard, groupId, nowMs) =>
    shard.truncations.removeReaders(groupId, logEnds, nowMs),
  )
  // An open queue writes its state back until it is discarded, and may be reopened from that state. So the work is
  // complete only when a pass that follows a discard has nothing to write.
  for (let hasWritten = true; hasWritten;) {
    await queues.discardTruncated(active, logEnds)
    hasWritten = false
    const positions = await runOnGroups(options, active, (shard, groupId, nowMs) => {
      const result = shard.truncations.lower(groupId, logEnds, nowMs)
      hasWritten ||= 'records' in result && result.records.some(({ type }) => type.startsWith('queue-'))
      return result
    })
    for (const position of positions) lowered.push(position)
  }
  // A deposed coordinator may have found nothing to write in its stale state.
  await active.whenLeadershipConfirmed()
  return lowered
}

async function runOnGroups(
  { coordinator }: GroupRecoveryOptions,
  active: ActiveCoordinator,
  command: GroupCommand,
): Promise<LoweredPosition[]> {
  const groupIds = await active.run('', (shard) => ({ records: [], response: shard.groupIds(), wakes: [], events: [] }))
  const results: (readonly LoweredPosition[])[] = []
  for (let first = 0; first < groupIds.length; first += GROUPS_PER_BATCH) {
    const runs = coordinator.batched(() => {
      return groupIds
        .slice(first, first + GROUPS_PER_BATCH)
        .map((groupId) => active.run(groupId, (shard, nowMs) => command(shard, groupId, nowMs)))
    })
    results.push(...(await Promise.all(runs)))
  }
  return results.flat()
}

/**
 * The queues whose deduplication ids could drop a new job. A recovered queue remembers the ids of lost jobs. The ids of
 * dead letters and of redriven jobs are derived from offsets in the other topic of the pair, which are now reused.
 */
function queuesWithStaleIds(ends: readonly RecoveredEnd[]): string[] {
  const queues = ends.map(({ topic }) => (isDeadLetterQueue(topic) ? topic.slice(0, -DEAD_SUFFIX.length) : topic))
  return [...new Set(queues)].flatMap((queue) => [queue, queue + DEAD_SUFFIX])
}
