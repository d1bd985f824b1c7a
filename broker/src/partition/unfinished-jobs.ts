/** Limits retention and compaction of a replica to finished jobs, for topics with `queue.unfinished.jobs=keep`. */
import type { Offset } from '@stratalog/proto'
import type { PartitionLog } from '../log/partition-log.ts'

/**
 * Resolves with the offset, at most `wantedEnd`, below which all jobs of the partition are finished; 0 if that is
 * unknown. Never rejects.
 */
export type FinishedEndQuery = (wantedEnd: number) => Promise<number>

/** The end of the log prefix, at most `wantedEnd`, that has no unfinished job. */
export async function finishedJobsEnd(
  log: Pick<PartitionLog, 'visibleEnd' | 'readableFrom'>,
  wantedEnd: Offset,
  queryFinishedEnd: FinishedEndQuery,
): Promise<number> {
  // Only offsets that can hold a job matter. Trailing control batches are excluded, because groups never advance past
  // them. If all jobs below `wantedEnd` are already deleted, there is nothing to wait for.
  const jobsEnd = log.visibleEnd(wantedEnd)
  if (jobsEnd <= log.readableFrom) return wantedEnd
  const finished = await queryFinishedEnd(jobsEnd)
  return finished >= jobsEnd ? wantedEnd : Math.max(finished, log.readableFrom)
}
