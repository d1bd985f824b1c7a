/** The options, state and helpers that all steps of a restore share. */
import {
  type Client,
  isStratalogError,
  type NewTopic,
  type StratalogError,
  type TopicMetadata,
} from '@stratalog/client'
import type { RegistryEntry } from '@stratalog/registry/state'
import type { CommandError } from '../diagnostics/command-error.ts'
import type { Warning } from '../diagnostics/warning.ts'
import type { BackupReader } from './backup-reader.ts'
import { isCorruptBackupError, isStorageError } from './backup-storage.ts'
import type { PlannedTopic, RestorePlan } from './restore-plan.ts'

export interface RestoreOptions {
  /** Null keeps the topic's original replication factor. */
  readonly replicationFactor: number | null
  /** Only checks that the topics and schemas can be restored. */
  readonly isDryRun: boolean
  /** Whether to restore records although the cluster lacks their schemas, or has others under their ids. */
  readonly allowsIncomplete?: boolean
  readonly parallelism: number
  readonly bytesPerSecondMax: number | null
  readonly signal: AbortSignal
  readonly onProgress: (progress: RestoreProgress) => void
  /** Called when the restored state differs from the backup, or when the restore has to repeat work. */
  readonly onWarning: (warning: Warning) => void
}

export interface RestoreProgress {
  readonly recordCount: number
  readonly bytes: number
}

/** A summary of the restored users, ACLs and quotas. */
export interface RestoredAccess {
  readonly userCount: number
  /** Users that already existed; their passwords are kept. */
  readonly keptUsers: readonly string[]
  readonly aclCount: number
  readonly quotaCount: number
}

export interface RestoreRun {
  readonly client: Client
  readonly reader: BackupReader
  readonly plan: RestorePlan
  readonly options: RestoreOptions
  /** The restored topics, by their new names. */
  readonly targets: Map<string, TopicMetadata>
  /** The offset up to which an existing topic already had the backup's records, by topic name and partition. */
  readonly existingEndOffsets: Map<string, readonly number[]>
  /** Topics whose files are corrupt. Neither their groups nor their delayed jobs are restored. */
  readonly skipped: Set<string>
  /** State that could not be restored. The restore continues with the rest. */
  readonly failures: Pick<StratalogError | CommandError, 'code' | 'message' | 'hint'>[]
  /** The entries that the cluster's registry lacks, in the order in which to import them. */
  schemaEntries: readonly RegistryEntry[]
  access: RestoredAccess | null
  skippedSettingCount: number
}

export function newTopicOf({ options }: RestoreRun, { name, saved }: PlannedTopic): NewTopic {
  const replicationFactor =
    options.replicationFactor ?? (saved.hasDefaultReplicationFactor ? undefined : saved.replicationFactor)
  return { name, partitionCount: saved.partitions.length, replicationFactor, configs: { ...saved.configs } }
}

/**
 * Whether the destination topic has the same id as the saved topic. If so, the cluster's groups and jobs for the
 * topic are newer than those in the backup.
 */
export function isOriginalTopicStillPresent({ targets }: RestoreRun, { name, saved }: PlannedTopic): boolean {
  return targets.get(name)?.topicId.toString('hex') === saved.topicId
}

/**
 * Runs a step whose failure does not end the restore.
 * @param subject the restored item, for the error message, such as `the state of group billing`.
 */
export async function restoreItem(run: RestoreRun, subject: string, step: () => Promise<unknown>): Promise<void> {
  try {
    await step()
  } catch (error) {
    if (isStorageError(error)) throw error
    if (!isCorruptBackupError(error) && (!isStratalogError(error) || error.code === 'CANCELLED')) throw error
    addFailure(run, subject, error)
  }
}

/** Records a topic as failed. The restore continues without it. */
export function skipTopic(run: RestoreRun, name: string, error: CommandError): void {
  if (!run.skipped.has(name)) addFailure(run, `topic ${name}, with its groups and delayed jobs,`, error)
  run.skipped.add(name)
}

function addFailure(run: RestoreRun, subject: string, { code, message, hint }: StratalogError | CommandError): void {
  run.failures.push({ code, message: `${subject} could not be restored: ${message}`, hint })
}
