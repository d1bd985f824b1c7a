/** Opens a replica's log, and first repairs any corruption that prevents it from opening. */
import { isCompacted } from '../config/partition-config.ts'
import type { PartitionLogOptions } from '../log/log-core.ts'
import { LogRepairPendingError, LogSegmentCorruptError } from '../log/log-errors.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { ClosedLogTarget } from '../log/repair/closed-log-target.ts'
import { BatchRepair } from './batch-repair.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'

/**
 * Errors: as PartitionLog.open, where LOG_SEGMENT_CORRUPT means that the replica should be rebuilt; LOG_REPAIR_PENDING
 * if it must be kept, and opened again later. A replica that is not open does not vote.
 */
export async function openRepairedLog(
  options: PartitionLogOptions,
  spec: Pick<PartitionSpec, 'topic' | 'topicId' | 'partition' | 'config'>,
  { repairPeers, logger }: PartitionContext,
): Promise<PartitionLog> {
  for (;;) {
    try {
      return await PartitionLog.open(options)
    } catch (error) {
      if (!(error instanceof LogSegmentCorruptError) || repairPeers === undefined) throw error
      const repair = new BatchRepair(spec, repairPeers, logger)
      if (!repair.hasPeers) throw error
      const target = new ClosedLogTarget(options.fileSystem, options.directory, error, options.knownFlushedEnd ?? 0)
      const attempted = await repair.attempt(target, isCompacted(spec.config), error)
      const outcome = attempted === 'not-found' ? await repair.assessRebuild() : attempted
      if (outcome === 'rebuild') throw error
      if (outcome !== 'repaired') throw new LogRepairPendingError(error, outcome !== 'no-copy')
    }
  }
}
