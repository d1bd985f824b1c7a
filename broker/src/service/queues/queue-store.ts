/**
 * Loads a queue's ledgers from the coordinator's log, and writes their changes back. A ledger holds the delivery state
 * of the jobs in one partition.
 */
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import { GUARANTEED_OPEN_COUNT } from '../../coordinator/queues/open-jobs.ts'
import type { QueueOptions } from './queue-options.ts'

export interface StoredQueue {
  readonly options: QueueOptions
  readonly dispatch: JobDispatch
  readonly nowMs: () => number
  /** Aborted when the queue closes. */
  readonly signal: AbortSignal
  readonly close: (error: StratalogError) => void
}

export async function loadLedgers(
  { active, groupId, topic, rules }: QueueOptions,
  partitionCount: number,
): Promise<JobLedger[]> {
  const { topicId } = topic
  const progress = await active.run(groupId, (shard) => shard.queues.progress(groupId, topicId, partitionCount))
  const entryCountMax = rules.isKeyOrdered ? Number.POSITIVE_INFINITY : GUARANTEED_OPEN_COUNT / 2
  return progress.map((each, partition) => new JobLedger({ groupId, topicId, partition }, each, 0, entryCountMax))
}

/** Writes all changes since the previous call. A failed write closes the queue. */
export async function writeChanges(queue: StoredQueue): Promise<void> {
  const { dispatch, signal } = queue
  const { active, groupId, topic } = queue.options
  if (signal.aborted) throw signal.reason
  const records = dispatch.takeChanges()
  const staged = dispatch.staged.takeUnsaved(topic.topicId, queue.nowMs())
  const hasChanges = records.length + staged.length > 0
  try {
    if (hasChanges) await active.run(groupId, (shard, nowMs) => shard.queues.save(groupId, records, nowMs, staged))
  } catch (error) {
    if (error instanceof InvariantError) throw error
    const failure = isStratalogError(error) ? error : new StratalogError('STORAGE_ERROR', undefined, { cause: error })
    // The in-memory state is now ahead of the log by an unknown amount.
    queue.close(failure)
    throw failure
  }
}
