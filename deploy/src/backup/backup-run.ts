/**
 * Context shared by the parts of a backup run: its options, and the state that is not yet in the manifest.
 *
 * A "run" is one invocation of `stratalog backup`. A "part" saves one kind of state, such as groups or records. A
 * "pass" executes every part once. A run makes another pass if a queue deleted jobs before they were saved.
 */
import type { BackupGroup, BackupSettings, DelayedJobsFile, Omission } from '@stratalog/bucket'
import type { BackupAccess, BackupManifest } from '@stratalog/bucket/backup'
import { type Client, isStratalogError, StratalogError, type TopicMetadata } from '@stratalog/client'
import { DEAD_SUFFIX } from '@stratalog/proto'
import { RegistryCopy } from '@stratalog/registry/state'
import { isStorageError } from './backup-storage.ts'
import type { BackupWriter } from './backup-writer.ts'
import { isDivergence } from './log-ends.ts'

export interface BackupOptions {
  /** The topics to save; empty for all topics. */
  readonly topics: readonly string[]
  /** Whether users, ACLs and quotas are saved too. */
  readonly withAccess: boolean
  /** Whether dynamic broker settings are saved too. */
  readonly withSettings: boolean
  /** Whether the schema registry is saved too. */
  readonly withSchemas: boolean
  /** Whether to remove data from the backup that the cluster has deleted. */
  readonly prune: boolean
  /** Maximum number of partitions that are copied concurrently. */
  readonly parallelism: number
  readonly bytesPerSecondMax: number | null
  readonly skipCorrupt: boolean
  /** Whether to mark the backup's losses as accepted. */
  readonly acceptsLosses?: boolean
  /** How long to wait for transactions that are open when the run begins. */
  readonly transactionWaitMs: number
  readonly signal: AbortSignal
  readonly onProgress: (progress: BackupProgress) => void
  /** Called if a file of the backup was missing or corrupt. The file's partition is then copied again. */
  readonly onLostFile: (problem: string) => void
}

export interface BackupProgress {
  /** Total number of offsets to copy. */
  readonly offsetCount: number
  readonly doneOffsetCount: number
  readonly recordCount: number
  readonly bytes: number
  readonly partitionCount: number
  readonly donePartitionCount: number
}

/** The result of one pass. If a part could not be read, the manifest keeps what the previous run saved for it. */
export class BackupPass {
  /** Users, ACLs and quotas. */
  access: BackupAccess | null = null
  settings: readonly BackupSettings[] | null = null
  /** The groups by id; null if they could not be read. */
  groups: ReadonlyMap<string, BackupGroup> | null = null
  /** The delayed jobs by topic id; null for a topic that has none. */
  readonly delayedJobs: Map<string, DelayedJobsFile | null> = new Map()
  /** The schema registry, which a pass reads several times. */
  readonly registry: RegistryCopy = new RegistryCopy()
  /** Settles when the last of those reads is in the manifest. */
  savingSchemas: Promise<void> = Promise.resolve()
  hasSavedSchemas = false
  /** Whether a read has failed. The pass does not try again. */
  hasOmittedSchemas = false
  /** Ids of the topics that the pass has saved. */
  readonly topicIds: Set<string> = new Set()
  /** State that the pass did not save. */
  readonly omissions: Omission[] = []
  /** Whether the cluster deleted jobs before the pass could save them. Another pass may then be more consistent. */
  needsAnotherPass = false

  recordOmission(code: Omission['code'], topicId: string | null, message: string, hint: string): void {
    this.omissions.push({ code, topicId, message, hint })
  }

  recordFailure(error: StratalogError, topicId: string | null, part?: Omission['part']): void {
    const hint = error.hint || 'run `stratalog backup` again'
    this.omissions.push({ code: 'INCOMPLETE', topicId, part, message: `${error.code}: ${error.message}`, hint })
  }
}

export interface BackupRun {
  readonly client: Client
  readonly writer: BackupWriter
  readonly options: BackupOptions
  /** The last committed manifest. During a pass, only the parts that save records and schemas change it. */
  manifest: BackupManifest
  progress: BackupProgress
}

/** Enters a loss into the manifest at once, because an interrupted run keeps the position that lies behind it. */
export function recordLoss(run: BackupRun, omission: Omission): void {
  const { omissions } = run.manifest
  if (omissions.some(({ topicId, message }) => topicId === omission.topicId && message === omission.message)) return
  run.manifest = { ...run.manifest, omissions: [...omissions, { ...omission, loss: 'unaccepted' }] }
}

/** Errors after which the next request would fail too. */
const FATAL_ERROR_CODES: ReadonlySet<string> = new Set(['CANCELLED', 'CLIENT_CLOSED', 'BROKER_NOT_AVAILABLE'])

/** Returns the error if it affects only one topic or group, so that the run can continue. Throws any other error. */
export function nonFatalError(error: unknown): StratalogError {
  if (!isStratalogError(error) || FATAL_ERROR_CODES.has(error.code) || isStorageError(error) || isDivergence(error))
    throw error
  return error
}

export function isTopicDeleted({ code }: StratalogError): boolean {
  return code === 'UNKNOWN_TOPIC_OR_PARTITION' || code === 'UNKNOWN_TOPIC_ID'
}

/** Whether the run covers the topics of this name. A queue's dead letters are selected with it. */
export function isSelectedName({ topics }: Pick<BackupRun['options'], 'topics'>, name: string): boolean {
  return topics.length === 0 || topics.some((each) => each === name || each + DEAD_SUFFIX === name)
}

/** Lists the current metadata of the selected topics and their dead letters. Errors: UNKNOWN_TOPIC_OR_PARTITION for a name in the options. */
export async function listChosenTopics({ client, options }: BackupRun): Promise<readonly TopicMetadata[]> {
  const { topics: names, signal } = options
  const found = (await client.admin.listTopics({ signal })).filter(({ internal }) => !internal)
  if (names.length === 0) return found
  const selected = found.map(({ name }) => name).filter((name) => isSelectedName(options, name))
  return [...new Set([...names, ...selected])].map((name) => {
    const topic = found.find((each) => each.name === name)
    if (topic !== undefined) return topic
    throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${name}`, {
      topic: name,
      hint: '`stratalog topic list` shows the topics.',
    })
  })
}
