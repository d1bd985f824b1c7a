/**
 * Updates the backup of one partition, so that a restore gives every key the value that it has in the cluster.
 *
 * Appending the new batches is not enough once a log is compacted:
 * - Compaction may remove a tombstone before it is saved, while the backup still has the deleted value. The broker
 *   flags batches from which it has removed tombstones, and the partition is then copied again from its start.
 * - Compaction may remove a value because a newer one exists beyond the run's planned end offset. The copy then
 *   continues to the current end of the log.
 *
 * A file that is missing or corrupt is dropped, and its partition is copied again too.
 */
import { randomBytes } from 'node:crypto'
import {
  type BackupFile,
  type BackupPartition,
  type BackupTopic,
  effectiveConfig,
  newPartition,
  partitionDirectory,
} from '@stratalog/bucket/backup'
import type { Client } from '@stratalog/client'
import { readLogEnds } from './log-ends.ts'
import { type CopyContext, PartitionCopy } from './partition-copy.ts'

const ROUNDS_MAX = 8

/**
 * @param end the log end offset to copy up to, exclusive.
 * @returns false if compaction changed the log during every round. Errors: as {@link PartitionCopy.run}.
 */
export async function backUpPartition(
  client: Client,
  context: CopyContext,
  topic: BackupTopic,
  partition: BackupPartition,
  end: number,
): Promise<boolean> {
  await dropLostFiles(context, partition)
  let targetEnd = end
  let previousRecordCount = -1
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const isFirstCopy = partition.endOffset <= partition.logStartOffset
    const options = isFirstCopy ? { tombstonesSafeUntilMs: tombstonesSafeUntilMs(topic) } : {}
    const copy = new PartitionCopy(context, topic, partition, options)
    await copy.run(targetEnd)
    const needsRecopy = (): boolean => partition.hasStaleKeys || partition.hasLostFiles
    if (!needsRecopy() && !copy.sawCompaction) return true
    for (let attempt = 0; needsRecopy() && attempt < ROUNDS_MAX; attempt++) {
      const count = await copyAgain(context, topic, partition)
      // Compaction only removes records, so if two copies have equal record counts, the log did not change in between.
      if (attempt > 0 && count === previousRecordCount) partition.hasStaleKeys = false
      previousRecordCount = count
      await context.onFile()
    }
    const [logEnd] = await readLogEnds(client, [{ topic, partition }], context.signal)
    if (logEnd!.error !== null) throw logEnd!.error
    targetEnd = logEnd!.visibleEnd
    if (targetEnd <= partition.endOffset) return !partition.hasStaleKeys
    await context.onLaterEnd?.()
  }
  return false
}

/** Drops missing and truncated files from the partition. Checks only sizes; `backup verify` reads the contents. */
async function dropLostFiles({ writer, onLostFile }: CopyContext, partition: BackupPartition): Promise<void> {
  const { files, compacted } = partition
  const lost = new Set<BackupFile>()
  for (const file of [...files, ...(compacted?.files ?? [])]) if (!(await writer.hasFile(file))) lost.add(file)
  if (lost.size === 0) return
  for (const file of lost) onLostFile(`${writer.storage.urlOf(file.path)} is missing or truncated`, file)
  const isIntact = (file: BackupFile): boolean => !lost.has(file)
  partition.hasLostFiles = true
  files.splice(0, files.length, ...files.filter(isIntact))
  if (compacted !== null) partition.compacted = { ...compacted, files: compacted.files.filter(isIntact) }
}

/**
 * Copies the partition again from its log start, and stores the result as its compacted copy.
 * @returns the number of records in that copy.
 */
async function copyAgain(context: CopyContext, topic: BackupTopic, partition: BackupPartition): Promise<number> {
  const { endOffset, leaderEpoch } = partition
  const copy = { ...newPartition(partition.partition), logStartOffset: Math.min(partition.logStartOffset, endOffset) }
  if (leaderEpoch !== undefined) copy.leaderEpoch = leaderEpoch
  const options = {
    directory: `${partitionDirectory(topic, partition.partition)}/compacted-${randomBytes(4).toString('hex')}`,
    tombstonesSafeUntilMs: tombstonesSafeUntilMs(topic),
  }
  const recopyContext: CopyContext = {
    ...context,
    onRead: () => undefined,
    // Report only corrupt records as missed. Records that the cluster has since deleted are already in the first copy.
    onMissed: (missed) => (missed.cause === 'corrupt' ? context.onMissed(missed) : undefined),
  }
  await new PartitionCopy(recopyContext, topic, copy, options).run(endOffset)
  partition.compacted = { endOffset, files: copy.files }
  partition.logStartOffset = Math.max(partition.logStartOffset, copy.logStartOffset)
  partition.hasStaleKeys = copy.hasStaleKeys
  partition.hasLostFiles = false
  return copy.files.reduce((sum: number, { recordCount }: BackupFile) => sum + recordCount, 0)
}

/**
 * Returns the `performance.now()` time by which a full copy must finish to be consistent. A tombstone outlives the
 * values that it deletes by `delete.retention.ms`. A copy that is faster than that cannot save a value and then miss
 * its tombstone.
 */
function tombstonesSafeUntilMs(topic: BackupTopic): number {
  return performance.now() + Number(effectiveConfig(topic, 'delete.retention.ms') ?? 0)
}
