/** Verifies every file that a backup's manifest lists. Needs no cluster. */

import type { Omission } from '@stratalog/bucket'
import {
  type BackupFile,
  type BackupTopic,
  currentFiles,
  omissionsOf,
  recordFiles,
  schemaFiles,
} from '@stratalog/bucket/backup'
import { mapConcurrently } from '@stratalog/proto'
import type { BackupReader } from './backup-reader.ts'
import { corruptBackupError, isCorruptBackupError } from './backup-storage.ts'
import { countState, type StateCounts } from './backup-summary.ts'
import { readSavedRegistry } from './registry-copies.ts'

export interface VerifiedTopic {
  readonly topic: string
  readonly topicId: string
  /** When a backup run first found the topic missing from the cluster; null while it exists. */
  readonly missingSince: string | null
  readonly partitionCount: number
  readonly fileCount: number
  readonly recordCount: number
  readonly bytes: number
  readonly problems: readonly string[]
}

export interface BackupVerdict extends StateCounts {
  /** Whether no problem was found. */
  readonly isSound: boolean
  /** Whether there are neither problems nor omissions. */
  readonly isComplete: boolean
  readonly clusterId: string
  /** The backup's point in time: the start of the last completed run. Null if no run has completed. */
  readonly asOf: string | null
  readonly groupCount: number
  readonly topics: readonly VerifiedTopic[]
  /** Problems in the topics and in the other files. */
  readonly problems: readonly string[]
  /** What the backup lacks for reasons other than corrupt files. */
  readonly warnings: readonly Omission[]
}

const FILES_IN_FLIGHT_MAX = 4

/** Errors: BACKUP_DAMAGED for an unusable manifest; storage errors. Missing and corrupt files are in the result. */
export async function verifyBackupContents(
  reader: BackupReader,
  onFile: (bytes: number, totalBytes: number) => void,
): Promise<BackupVerdict> {
  const manifest = await reader.readManifest()
  const totalBytes = manifest.topics.reduce((sum, topic) => sum + totalOf(topic).bytes, 0)
  let bytes = 0
  const topics: VerifiedTopic[] = []
  for (const topic of manifest.topics) {
    const problems: string[] = []
    await mapConcurrently(recordFiles(topic), FILES_IN_FLIGHT_MAX, async (file) => {
      await collectProblem(problems, () => checkRecordFile(reader, file))
      bytes += file.bytes
      onFile(bytes, totalBytes)
    })
    problems.sort()
    const { name, topicId, missingSince, delayedJobs } = topic
    if (delayedJobs !== null) await collectProblem(problems, () => reader.verifyText(delayedJobs))
    topics.push({ topic: name, topicId, missingSince, ...totalOf(topic), problems })
  }
  const problems = topics.flatMap((topic) => topic.problems)
  const { clusterId, asOf, groups, access, settings } = manifest
  if (access !== null) await collectProblem(problems, () => reader.verifyText(access.users))
  for (const file of schemaFiles(manifest)) await collectProblem(problems, () => readSavedRegistry(reader, file))
  const warnings = omissionsOf(
    manifest,
    manifest.topics.filter(({ missingSince }) => missingSince === null),
  )
  return {
    isSound: problems.length === 0,
    isComplete: problems.length + warnings.length === 0,
    clusterId,
    asOf,
    groupCount: groups.length,
    ...countState(manifest.topics, settings, manifest.schemas),
    topics,
    problems,
    warnings,
  }
}

/** Compares a file with the manifest: its checksums, offsets and counts. Errors: BACKUP_DAMAGED. */
async function checkRecordFile(reader: BackupReader, file: BackupFile): Promise<void> {
  const url = reader.storage.urlOf(file.path)
  let batchCount = 0
  let recordCount = 0
  let nextOffset = file.startOffset
  for await (const { batches } of reader.readBatches(file)) {
    for (const { header } of batches) {
      const { baseOffset, lastOffset } = header
      if (baseOffset < nextOffset || lastOffset >= file.endOffset) {
        const range = `${nextOffset} to ${file.endOffset - 1}`
        throw corruptBackupError(
          `${url}: a batch has offsets ${baseOffset} to ${lastOffset}, which are not in ${range}`,
        )
      }
      nextOffset = lastOffset + 1
      batchCount++
      recordCount += header.recordCount
    }
  }
  if (batchCount === file.batchCount && recordCount === file.recordCount) return
  const counts = `${batchCount} batches with ${recordCount} records`
  throw corruptBackupError(`${url} has ${counts}; the manifest says ${file.batchCount} with ${file.recordCount}`)
}

function totalOf(topic: BackupTopic): Pick<VerifiedTopic, 'partitionCount' | 'fileCount' | 'recordCount' | 'bytes'> {
  const { partitions } = topic
  const files = recordFiles(topic)
  return {
    partitionCount: partitions.length,
    fileCount: files.length,
    recordCount: partitions.flatMap(currentFiles).reduce((sum, { recordCount }) => sum + recordCount, 0),
    bytes: files.reduce((sum, file) => sum + file.bytes, 0),
  }
}

async function collectProblem(problems: string[], check: () => unknown): Promise<void> {
  try {
    await check()
  } catch (error) {
    if (!isCorruptBackupError(error)) throw error
    problems.push(error.message)
  }
}
