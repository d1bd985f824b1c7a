/** The `stratalog restore` command: plans and runs a restore, and prints its progress and result. */
import type { BackupManifest } from '@stratalog/bucket/backup'
import { DEAD_SUFFIX, formatCount, pluralize } from '@stratalog/proto'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { countState, countsText, type StateCounts, summarizeProblems } from '../../backup/backup-summary.ts'
import { assertComplete } from '../../backup/omissions.ts'
import { readSavedSchemas } from '../../backup/parts/restore-schemas.ts'
import { executeRestore } from '../../backup/restore.ts'
import { type PlannedTopic, planRestore, type RestorePlan } from '../../backup/restore-plan.ts'
import type { RestoredAccess } from '../../backup/restore-run.ts'
import { openRestoreSource } from '../../backup/restore-source.ts'
import { planSchemas, subjectsOfTopics } from '../../backup/schema-plan.ts'
import type { RestoreSource } from '../../backup/tiered-source.ts'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { withClient } from '../cluster/connect.ts'
import { printDocument } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes, formatRate } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import type { CopyInOptions } from './copy-options.ts'

export interface RestoreCommandOptions extends CopyInOptions<'withDeleted' | 'allSchemas'> {
  readonly rename?: Readonly<Record<string, string>>
  /** False with `--no-access`. The next three fields have similar options. */
  readonly access: boolean
  readonly settings: boolean
  readonly groups: boolean
  readonly remoteStorage: boolean
  readonly clusterId?: string
}

/** Errors: INCOMPLETE (status 6) if some state is missing or was not restored; INTERRUPTED; cluster and storage errors. */
export async function runRestore(pathOrUrl: string, options: RestoreCommandOptions): Promise<void> {
  const { topic: named } = options
  const isOtherThanDeadLetters = (name: string): boolean =>
    !name.endsWith(DEAD_SUFFIX) || named?.includes(name) === true
  if (named !== undefined && options.exclude?.some(isOtherThanDeadLetters))
    throw usageError(
      '--exclude contradicts --topic',
      'with --topic, it can only omit dead letters: --exclude QUEUE.dead',
    )
  await using storage = BackupStorage.open(pathOrUrl)
  const { clusterId, topic: topics = [], exclude: excluded = [], withDeleted = false } = options
  const source = await openRestoreSource(storage, { clusterId, topics, excluded, withDeleted })
  const { manifest, reader } = source
  if (manifest.asOf === null) {
    const hint = 'complete it with `stratalog backup`, which resumes where it stopped'
    throw new CommandError('INCOMPLETE', `no run of the backup in ${storage.url} has completed`, hint)
  }
  const plan = await loadPlan(source, options)
  for (const warning of [...plan.omissions, ...plan.warnings]) printWarning(warning, options.output)
  const unaccepted = options.allowIncomplete ? [] : plan.omissions
  const isDryRun = options.dryRun === true
  if (isDryRun) printDocument(planAsJson(plan), () => planText(plan), options.output)
  // A dry run connects to a cluster only if `--bootstrap` or `--profile` is given.
  if (isDryRun && options.bootstrap === undefined && options.profile === undefined)
    return assertComplete('the restore', unaccepted)
  using shutdown = new ShutdownSignal()
  storage.cancelOn(shutdown.signal)
  using progressLine = new ProgressLine(options.output, options.quiet)
  try {
    await withClient(options, async (client) => {
      const startedMs = performance.now()
      const totalBytes = plan.topics.reduce((sum, { bytes }) => sum + bytes, 0)
      let writtenCount = 0
      const { failures, access, skippedSettingCount } = await executeRestore(client, reader, plan, {
        replicationFactor: options.replicationFactor ?? null,
        isDryRun,
        allowsIncomplete: options.allowIncomplete === true,
        parallelism: options.parallel,
        bytesPerSecondMax: options.rateLimit ?? null,
        signal: shutdown.signal,
        onWarning: (warning) => printWarning(warning, options.output),
        onProgress: ({ recordCount, bytes }) => {
          writtenCount = recordCount
          const rate = formatRate(recordCount, bytes, performance.now() - startedMs)
          const line = `restored ${formatBytes(bytes)} of ${formatBytes(totalBytes)}, ${rate}`
          progressLine.show(line, { recordCount, bytes, ofBytes: totalBytes })
        },
      })
      progressLine.stop()
      const outcome = {
        isComplete: failures.length + plan.omissions.length === 0,
        access,
        skippedSettingCount,
        writtenCount,
        elapsedMs: performance.now() - startedMs,
      }
      if (options.quiet !== true && !isDryRun) printResult(plan, outcome, manifest, options)
      if (failures.length === 0) return assertComplete('the restore', unaccepted)
      const message = summarizeProblems(failures.map((failure) => failure.message))
      const code = failures.some((failure) => failure.code === 'BACKUP_DAMAGED') ? 'BACKUP_DAMAGED' : 'INCOMPLETE'
      throw new CommandError(code, message, failures[0]!.hint)
    })
  } catch (error) {
    throw shutdown.explain(error, 'stopped before the restore was complete', 'run the same command to resume')
  }
}

async function loadPlan(source: RestoreSource, options: RestoreCommandOptions): Promise<RestorePlan> {
  if (options.allSchemas && !options.schemas) throw usageError('--all-schemas contradicts --no-schemas', 'omit one')
  const { topic: topics = [], exclude: excluded = [], rename: renamed = {}, withDeleted = false } = options
  const { groups: withGroups, access: withAccess, settings: withSettings, remoteStorage: withRemoteStorage } = options
  const parts = { withGroups, withAccess, withSettings, withRemoteStorage, withSchemas: options.schemas }
  const plan = planRestore(source.manifest, { topics, excluded, renamed, withDeleted, ...parts })
  const hasDeletedRecords = withDeleted || plan.topics.some(({ saved }) => saved.missingSince !== null)
  if (!options.schemas && options.allowIncomplete) return { ...plan, schemas: null }
  const savedSchemas = await readSavedSchemas(source, hasDeletedRecords, options.schemas)
  const names = topics.length === 0 || options.allSchemas ? null : plan.topics.map(({ saved }) => saved.name)
  return { ...plan, schemas: planSchemas(savedSchemas, options.schemas ? names && subjectsOfTopics(names) : new Set()) }
}

interface Outcome {
  readonly isComplete: boolean
  /** The numbers of restored users, ACLs and quotas. */
  readonly access: RestoredAccess | null
  /** The number of records that this run has written, excluding records that were already in existing topics. */
  readonly writtenCount: number
  readonly skippedSettingCount: number
  readonly elapsedMs: number
}

function printResult(
  plan: RestorePlan,
  { isComplete, access, skippedSettingCount, writtenCount, elapsedMs }: Outcome,
  { asOf }: BackupManifest,
  { output }: RestoreCommandOptions,
): void {
  const text = (): string => {
    const recordCount = plan.topics.reduce((sum, topic) => sum + topic.recordCount, 0)
    const counts = countsOf(plan)
    const parts = [
      pluralize(plan.topics.length, 'topic'),
      pluralize(recordCount, 'record') +
        (writtenCount < recordCount ? ` (${formatCount(writtenCount)} written by this run)` : ''),
      pluralize(plan.groups.length, 'group'),
      ...countsText({ ...counts, settingCount: counts.settingCount - skippedSettingCount }),
    ]
    const { userCount = 0, aclCount = 0, quotaCount = 0 } = access ?? {}
    const accessCounts =
      access === null ? [] : [pluralize(userCount, 'user'), pluralize(aclCount, 'ACL'), pluralize(quotaCount, 'quota')]
    return `restored ${[...parts, ...accessCounts].join(', ')} as of ${asOf} in ${(elapsedMs / 1000).toFixed(1)} s\n`
  }
  printDocument({ ...planAsJson(plan), isComplete, access, asOf, writtenRecordCount: writtenCount }, text, output)
}

function countsOf({ topics, settings, schemas }: RestorePlan): StateCounts {
  const savedTopics = topics.map(({ saved }) => saved)
  return countState(savedTopics, settings, schemas?.selected)
}

function planAsJson(plan: RestorePlan): Record<string, unknown> {
  const { topics, groups } = plan
  return {
    topics: topics.map(({ name, saved, tableLocation, partitions, recordCount, bytes }) => ({
      topic: name,
      savedTopic: saved.name,
      topicId: saved.topicId,
      partitionCount: partitions.length,
      recordCount,
      bytes,
      ...(tableLocation !== null && { tableLocation }),
    })),
    groups: groups.map(({ groupId }) => groupId),
    ...countsOf(plan),
    isComplete: plan.omissions.length === 0,
  }
}

const COLUMNS: readonly Column<PlannedTopic>[] = [
  leftColumn('TOPIC', ({ name }) => name),
  leftColumn('FROM', ({ saved }) => saved.name),
  rightColumn('PARTITIONS', ({ partitions }) => formatCount(partitions.length)),
  rightColumn('RECORDS', ({ recordCount }) => formatCount(recordCount)),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
]

function planText(plan: RestorePlan): string {
  const { topics, groups, access } = plan
  const accessText =
    access === null
      ? 'no users, ACLs or quotas'
      : `users, ${pluralize(access.acls.length, 'ACL')}, ${pluralize(access.quotas.length, 'quota')}`
  const names = groups.length === 0 ? 'no groups' : `groups ${groups.map(({ groupId }) => groupId).join(', ')}`
  const lines = [names, ...countsText(countsOf(plan))]
  return `${renderTable(COLUMNS, topics)}${lines.join('\n')}\n${accessText}\nnothing was restored (--dry-run)\n`
}
