/** The coordinator's side of backup and restore: serves the requests that BackupApi forwards. */

import type { GroupStatePage } from '../../coordinator/consumer-groups/group-backup.ts'
import type { StagedTransactionSummary } from '../../coordinator/consumer-groups/group-types.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import type { DelayedJobs } from '../queues/delayed-jobs.ts'
import type { QueueContext } from '../queues/queue-context.ts'
import type { QueueHost } from '../queues/queue-host.ts'
import {
  DROP_QUEUE_STATE,
  EXPORT_DELAYED_JOBS,
  EXPORT_GROUPS,
  type GroupExport,
  type GroupImport,
  IMPORT_DELAYED_JOBS,
  IMPORT_GROUP_STATE,
} from './backup-messages.ts'

export interface BackupHostOptions extends QueueContext {
  readonly queues: Pick<QueueHost, 'discard'>
  readonly delayed: Pick<DelayedJobs, 'export' | 'import'>
}

const POLL_MS = 10

export function serveBackupRequests(options: BackupHostOptions): void {
  const { requests, delayed, queues, coordinator } = options
  requests.serve(EXPORT_GROUPS, (request) => exportGroups(options, request))
  requests.serve(IMPORT_GROUP_STATE, (request) => importGroupState(options, request))
  requests.serve(DROP_QUEUE_STATE, async ({ groupId, topicId }) => {
    await queues.discard(groupId, topicId)
    return await coordinator.run(groupId, (shard, nowMs) => shard.backup.dropQueue(groupId, topicId, nowMs))
  })
  requests.serve(EXPORT_DELAYED_JOBS, ({ queue, afterId }) => delayed.export(queue, afterId))
  requests.serve(IMPORT_DELAYED_JOBS, ({ queue, ...request }) => delayed.import(queue, request))
}

async function exportGroups({ coordinator, clock }: BackupHostOptions, request: GroupExport): Promise<GroupStatePage> {
  const active = coordinator.activeAt(request.partition)
  // Confirm that this broker still leads, because a deposed coordinator would export stale state.
  await active.whenLeadershipConfirmed()
  await awaitStagedTransactions(active, clock, request.transactionWaitMs)
  return await active.run('', (shard) => {
    return { records: [], response: shard.backup.export(request.after), wakes: [], events: [] }
  })
}

/**
 * Waits up to `waitMs` for the transactions that now have staged (pending) offsets or jobs to end. A commit is
 * acknowledged before its markers reach the groups, so offsets and jobs that are still staged may already be committed.
 */
async function awaitStagedTransactions(active: ActiveCoordinator, clock: Clock, waitMs: number): Promise<void> {
  const keyOf = ({ groupId, producerId, producerEpoch }: StagedTransactionSummary): string =>
    `${producerId}/${producerEpoch}/${groupId}`
  const awaited = new Set(active.staged().map(keyOf))
  const deadlineMs = clock.monotonicMs() + waitMs
  while (
    !active.isOver &&
    clock.monotonicMs() < deadlineMs &&
    active.staged().some((each) => awaited.has(keyOf(each)))
  ) {
    await sleepOn(clock, POLL_MS)
  }
}

async function importGroupState(options: BackupHostOptions, { groupId, state }: GroupImport): Promise<null> {
  const { coordinator, queues, lookup } = options
  if ('topicId' in state) await lookup.topicOfId(state.topicId)
  await coordinator.run(groupId, (shard, nowMs) => {
    const result = shard.backup.import(groupId, state, nowMs)
    // If the queue's progress was imported, discard its in-memory state, which would otherwise overwrite the import.
    if (state.kind === 'queue' && 'response' in result && result.response) void queues.discard(groupId, state.topicId)
    return result
  })
  return null
}
