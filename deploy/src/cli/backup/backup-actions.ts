/** The `stratalog backup` command: runs a backup and prints its progress and report. */
import { currentFiles, recordFiles } from '@stratalog/bucket/backup'
import { formatCount, pluralize } from '@stratalog/proto'
import type { BackupProgress } from '../../backup/backup-run.ts'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { countState, countsText } from '../../backup/backup-summary.ts'
import { BackupWriter } from '../../backup/backup-writer.ts'
import { assertComplete } from '../../backup/omissions.ts'
import { type BackupReport, takeBackup } from '../../backup/take-backup.ts'
import { withClient } from '../cluster/connect.ts'
import { type OutputFormat, printDocument } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes, formatRate } from '../output/quantity.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import type { CopyOptions } from './copy-options.ts'

export interface BackupCommandOptions extends CopyOptions<'prune' | 'skipCorrupt'> {
  /** Whether to back up users, ACLs and quotas. False with `--no-access`. */
  readonly access: boolean
  /** Whether to back up broker settings. False with `--no-settings`. */
  readonly settings: boolean
  /** How long to wait for open transactions, in ms. */
  readonly transactionWait: number
}

/** After Ctrl-C, the records that were read and the manifest may still be stored for this long. */
const SHUTDOWN_GRACE_MS = 10_000

/**
 * Backs up the cluster to a directory or a bucket. Errors: INCOMPLETE (exit status 6) if the backup lacks records or
 * state; INTERRUPTED; cluster and storage errors.
 */
export async function runBackup(pathOrUrl: string, options: BackupCommandOptions): Promise<void> {
  await using storage = BackupStorage.open(pathOrUrl)
  using shutdown = new ShutdownSignal()
  storage.cancelOn(shutdown.signal, SHUTDOWN_GRACE_MS)
  using progressLine = new ProgressLine(options.output, options.quiet)
  const startedMs = performance.now()
  let savedCount = 0
  try {
    await using writer = new BackupWriter(storage)
    const report = await withClient(options, (client) =>
      takeBackup(client, writer, {
        topics: options.topic ?? [],
        withAccess: options.access && options.topic === undefined,
        withSettings: options.settings && options.topic === undefined,
        withSchemas: options.schemas,
        transactionWaitMs: options.transactionWait,
        prune: options.prune === true,
        parallelism: options.parallel,
        bytesPerSecondMax: options.rateLimit ?? null,
        skipCorrupt: options.skipCorrupt === true,
        signal: shutdown.signal,
        acceptsLosses: options.allowIncomplete === true,
        onLostFile: (problem) => {
          const message = `${problem}, so its partition is copied again`
          printWarning({ code: 'FILE_LOST', message, hint: 'check the disk or bucket of the backup' }, options.output)
        },
        onProgress: (progress) => {
          savedCount = progress.recordCount
          progressLine.show(progressText(progress, performance.now() - startedMs), progress)
        },
      }),
    )
    progressLine.stop()
    for (const omission of report.omissions) printWarning(omission, options.output)
    if (options.quiet !== true) printReport(report, storage.url, performance.now() - startedMs, options.output)
    const unaccepted = report.omissions.filter(({ loss }) => loss !== 'accepted')
    if (!options.allowIncomplete) assertComplete('the backup', unaccepted)
  } catch (error) {
    throw shutdown.explain(error, `stopped after ${pluralize(savedCount, 'record')}`, 'run the same command to resume')
  }
}

function progressText(progress: BackupProgress, elapsedMs: number): string {
  const { offsetCount, doneOffsetCount, recordCount, bytes, partitionCount, donePartitionCount } = progress
  const percent = offsetCount === 0 ? 100 : Math.floor((100 * doneOffsetCount) / offsetCount)
  const partitions = `${formatCount(donePartitionCount)} of ${pluralize(partitionCount, 'partition')}`
  return `${percent} %, ${partitions}, ${formatBytes(bytes)}, ${formatRate(recordCount, bytes, elapsedMs)}`
}

function printReport(report: BackupReport, url: string, elapsedMs: number, output: OutputFormat): void {
  const { manifest, omissions, recordCount, bytes } = report
  const { topics, groups, asOf, access } = manifest
  const files = topics.flatMap(({ partitions }) => partitions.flatMap(currentFiles))
  const counts = countState(topics, manifest.settings, manifest.schemas)
  const total = {
    topicCount: topics.length,
    groupCount: groups.length,
    recordCount: files.reduce((sum, file) => sum + file.recordCount, 0),
    bytes: topics.flatMap(recordFiles).reduce((sum, file) => sum + file.bytes, 0),
    ...counts,
  }
  const data = {
    asOf,
    added: { recordCount, bytes },
    total,
    hasUsers: access !== null,
    isComplete: omissions.length === 0,
  }
  const render = (): string => {
    const added = `added ${pluralize(recordCount, 'record')} (${formatBytes(bytes)}) in ${(elapsedMs / 1000).toFixed(1)} s`
    const parts = [
      pluralize(total.topicCount, 'topic'),
      pluralize(total.recordCount, 'record'),
      pluralize(total.groupCount, 'group'),
      ...countsText(counts),
    ]
    const users = access === null ? 'no users or ACLs' : 'users, ACLs and quotas'
    return `${added}\n${url} has ${parts.join(', ')} and ${users}: ${formatBytes(total.bytes)}, as of ${asOf}\n`
  }
  printDocument(data, render, output)
}
