/**
 * Checks by content that a log still has the batches at which its backup ends. A cluster that was restored from a
 * snapshot reuses offsets and leader epochs, so the check of the epochs in log-ends.ts does not notice that.
 */

import { type BackupPartition, currentFiles } from '@stratalog/bucket/backup'
import type { OffsetResult } from '@stratalog/client'
import { clusterSource } from '@stratalog/consumer'
import { compareLog, encodeTrail, sourceLog, type Trail, TrailRecorder } from '@stratalog/consumer/output'
import type { BackupReader } from './backup-reader.ts'
import type { BackupRun } from './backup-run.ts'
import { isCorruptBackupError } from './backup-storage.ts'
import { divergenceError, type SavedPartition, savedTrail } from './log-ends.ts'

/** Gives the partition a trail if it lacks one. Errors: {@link divergenceError}; those of the cluster and the storage. */
export async function checkAncestry(
  { client, writer, options }: BackupRun,
  { topic, partition }: SavedPartition,
  { logStartOffset, visibleEnd, lastStableOffset = 0 }: OffsetResult,
): Promise<void> {
  const trail = savedTrail(partition) ?? (await trailOfLastFile(writer.reader, partition))
  if (trail === null) return
  partition.trail = encodeTrail(trail)
  const bounds = { startOffset: logStartOffset, endOffset: Math.max(visibleEnd, lastStableOffset) }
  const range = { topic: topic.name, topicId: topic.topicId, partition: partition.partition, ...bounds }
  const { differsAt } = await compareLog(sourceLog(clusterSource(client), range, options.signal), trail)
  if (differsAt !== null) throw divergenceError(topic.name, partition.partition, differsAt)
}

/** Returns null if there is no file, or if it is lost. */
async function trailOfLastFile(reader: BackupReader, partition: BackupPartition): Promise<Trail | null> {
  const file = currentFiles(partition).at(-1)
  if (file === undefined) return null
  const recorder = new TrailRecorder(file.startOffset)
  try {
    for await (const { batches } of reader.readBatches(file)) for (const { header } of batches) recorder.add(header)
  } catch (error) {
    if (isCorruptBackupError(error)) return null
    throw error
  }
  recorder.skipTo(partition.endOffset)
  return recorder.trail(partition.endOffset)
}
