/** Verifies every file that a backup's manifest lists. Needs no cluster. */
import { CommandError } from '../command-error.ts'
import type { Warning } from '../output/warning.ts'
import type { BackupDirectory } from './backup-directory.ts'
import { countState, type StateCounts } from './backup-summary.ts'
import { type BackupTopic, currentFiles, recordFiles } from './manifest.ts'
import { checkRecordFile } from './record-file-reader.ts'
import { warningsOf } from './restore-plan.ts'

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
  readonly clusterId: string
  /** The backup's point in time: the start of the last completed run. Null if no run has completed. */
  readonly asOf: string | null
  readonly groupCount: number
  readonly topics: readonly VerifiedTopic[]
  /** Problems in the topics and in the other files. */
  readonly problems: readonly string[]
  /** Warnings about data that the backup lacks for reasons other than corrupt files. */
  readonly warnings: readonly Warning[]
}

const NO_COMPLETE_RUN: Warning = {
  code: 'INCOMPLETE',
  message: 'no run has completed, so this backup cannot be restored yet',
  hint: 'complete it with `stratalog backup`',
}

/** Errors: BACKUP_DAMAGED for an unusable manifest; CANCELLED. Other problems are returned in the result. */
export async function verifyBackupDirectory(
  directory: BackupDirectory,
  signal: AbortSignal,
  onFile: (bytes: number, totalBytes: number) => void,
): Promise<BackupVerdict> {
  const manifest = directory.read()
  const totalBytes = manifest.topics.reduce((sum, topic) => sum + totalOf(topic).bytes, 0)
  let bytes = 0
  const topics: VerifiedTopic[] = []
  for (const topic of manifest.topics) {
    const problems: string[] = []
    for (const file of recordFiles(topic)) {
      signal.throwIfAborted()
      await collectProblem(problems, () => checkRecordFile(directory.pathOf(file.path), file))
      bytes += file.bytes
      onFile(bytes, totalBytes)
      // Yield to the event loop, so that process signals are handled between files.
      await new Promise((resolve) => setImmediate(resolve))
    }
    const { name, topicId, missingSince, delayedJobs } = topic
    if (delayedJobs !== null) await collectProblem(problems, () => directory.verifyText(delayedJobs))
    topics.push({ topic: name, topicId, missingSince, ...totalOf(topic), problems })
  }
  const problems = topics.flatMap((topic) => topic.problems)
  const { clusterId, asOf, groups, access, settings } = manifest
  if (access !== null) await collectProblem(problems, () => directory.verifyText(access.users))
  return {
    isSound: problems.length === 0,
    clusterId,
    asOf,
    groupCount: groups.length,
    ...countState(manifest.topics, settings),
    topics,
    problems,
    warnings: asOf === null ? [NO_COMPLETE_RUN] : warningsOf(manifest, manifest.topics),
  }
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
    if (!(error instanceof CommandError)) throw error
    problems.push(error.message)
  }
}
