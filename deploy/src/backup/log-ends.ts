/**
 * Reads the ends of the partitions' logs, and verifies that each log still continues what the backup has.
 *
 * A recovery from a lost majority can truncate a log and reuse its offsets, always under a higher leader epoch. Reading
 * the saved batches again does not reveal that: their offsets may now hold control batches or aborted records, which
 * readers do not receive. So the backup stores the leader epoch in which it read the end of the log. The log has
 * diverged if it now ends before the saved end, or has a higher epoch at the last saved offset.
 */

import type { BackupPartition, BackupTopic } from '@stratalog/bucket/backup'
import { type Client, isStratalogError, type OffsetResult, StratalogError } from '@stratalog/client'
import { decodeTrail, type Trail } from '@stratalog/consumer/output'
import { RECOVERY_EPOCH_GAP } from '@stratalog/proto/records'

export interface SavedPartition {
  readonly topic: BackupTopic
  readonly partition: BackupPartition
}

/**
 * For a backup without `leaderEpoch`: how far the epoch at the saved end may exceed that of the last saved batch.
 * An election raises the epoch by 1, and a recovery by 100,000.
 */
const ELECTION_COUNT_MAX = RECOVERY_EPOCH_GAP / 2
/** The brokers' limit for one request. */
const SPLIT_QUERIES_MAX = 10_000

/**
 * Returns one result per partition, and updates the `leaderEpoch` of those without an error.
 * Errors: {@link divergenceError}.
 */
export async function readLogEnds(
  client: Client,
  saved: readonly SavedPartition[],
  signal: AbortSignal,
): Promise<OffsetResult[]> {
  const queries = saved.map(({ topic, partition }) => {
    return { topic: topic.name, partition: partition.partition, position: 'latest' as const }
  })
  const ends = await client.admin.listOffsets(queries, { signal })
  const suspects = saved.filter(({ partition }, index) => mayHaveDiverged(partition, ends[index]!))
  const errors = await verifyLogs(client, suspects, signal)
  return saved.map(({ partition }, index) => {
    const end = ends[index]!
    const error = end.error ?? errors.get(partition) ?? null
    if (error === null) partition.leaderEpoch = Math.max(partition.leaderEpoch ?? 0, end.leaderEpoch)
    return { ...end, error }
  })
}

/** Returns null if an earlier release has written or continued the partition's backup. */
export function savedTrail(partition: BackupPartition): Trail | null {
  const trail = decodeTrail(partition.trail)
  return trail?.endOffset === partition.endOffset ? trail : null
}

/** Creates the error for a log that contradicts the backup at `offset`. */
export function divergenceError(topic: string, partition: number, offset: number): StratalogError {
  const text = `the log of ${topic}-${partition} is not the one that was saved: it differs at offset ${offset}`
  return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, metadata: { reason: 'rewritten' } })
}

/** Whether the error is a {@link divergenceError}, or reports that a log was truncated while it was read. */
export function isDivergence(error: unknown): boolean {
  return isStratalogError(error, 'OFFSET_OUT_OF_RANGE') && error.metadata['reason'] === 'rewritten'
}

function mayHaveDiverged(partition: BackupPartition, { error, leaderEpoch, highWatermark }: OffsetResult): boolean {
  if (error !== null || partition.endOffset === 0) return false
  return highWatermark < partition.endOffset || leaderEpoch > savedEpochMax(partition)
}

/** The highest leader epoch that a saved offset can have. */
function savedEpochMax({ leaderEpoch, lastBatch }: BackupPartition): number {
  return leaderEpoch ?? (lastBatch?.leaderEpoch ?? 0) + ELECTION_COUNT_MAX
}

/**
 * Looks up the leader epoch at each partition's last saved offset.
 * @returns the errors of the partitions that could not be verified. Errors: {@link divergenceError}.
 */
async function verifyLogs(
  client: Client,
  saved: readonly SavedPartition[],
  signal: AbortSignal,
): Promise<Map<BackupPartition, StratalogError>> {
  const errors = new Map<BackupPartition, StratalogError>()
  for (let first = 0; first < saved.length; first += SPLIT_QUERIES_MAX) {
    const page = saved.slice(first, first + SPLIT_QUERIES_MAX)
    const queries = page.map(({ topic: { name, topicId }, partition: { partition, endOffset } }) => {
      return { topic: name, topicId, partition, startOffset: endOffset - 1, endOffset }
    })
    const results = await client.admin.planSplits(queries, { signal })
    for (const [index, { topic, partition }] of page.entries()) {
      const { error, splits } = results[index]!
      if (error !== null && error.code !== 'OFFSET_OUT_OF_RANGE') {
        errors.set(partition, error)
        continue
      }
      // An offset out of range is either beyond the end of the log, or deleted. Then there is nothing left to compare.
      const hasDiverged =
        error === null
          ? splits[0]!.leaderEpoch > savedEpochMax(partition)
          : Number(error.metadata['logStartOffset']) < partition.endOffset
      if (hasDiverged) throw divergenceError(topic.name, partition.partition, partition.endOffset - 1)
    }
  }
  return errors
}
