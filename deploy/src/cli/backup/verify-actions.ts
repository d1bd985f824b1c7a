/** `stratalog backup verify`: verifies a backup, or a copy of a broker's data directory. */
import { formatCount, pluralize } from '@stratalog/proto'
import { BackupReader } from '../../backup/backup-reader.ts'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { countsText, summarizeProblems } from '../../backup/backup-summary.ts'
import { assertComplete } from '../../backup/omissions.ts'
import { type BackupVerdict, type VerifiedTopic, verifyBackupContents } from '../../backup/verify-backup.ts'
import {
  type DataDirectoryReport,
  isDataDirectory,
  type VerifiedPartition,
  verifyDataDirectory,
} from '../../backup/verify-data-directory.ts'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type LocalOptions, printDocument } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'

export type VerifyCommandOptions = LocalOptions<'allowIncomplete' | 'quiet'>

/** Errors: BACKUP_DAMAGED, INCOMPLETE (exit status 6). */
export async function verifyBackup(pathOrUrl: string, options: VerifyCommandOptions): Promise<void> {
  await using storage = BackupStorage.open(pathOrUrl)
  using shutdown = new ShutdownSignal()
  storage.cancelOn(shutdown.signal)
  using progressLine = new ProgressLine(options.output, options.quiet)
  try {
    const { location } = storage
    const isDataDirectoryCopy = location.kind === 'directory' && isDataDirectory(location.path)
    const problems = isDataDirectoryCopy
      ? await verifyDataDirectoryCopy(location.path, shutdown.signal, progressLine, options)
      : await verifyBackupFiles(new BackupReader(storage), progressLine, options)
    if (problems.length === 0) return
    const message = summarizeProblems(problems)
    const hint = isDataDirectoryCopy
      ? 'use another copy, or make a new one'
      : 'use another copy, or move the corrupt files away and run `stratalog backup` again'
    throw new CommandError('BACKUP_DAMAGED', message, hint)
  } catch (error) {
    throw shutdown.explain(error, 'stopped before all files were checked', 'run the command again')
  }
}

/** @returns the problems found. */
async function verifyBackupFiles(
  reader: BackupReader,
  progressLine: ProgressLine,
  { output, allowIncomplete }: VerifyCommandOptions,
): Promise<readonly string[]> {
  const verdict = await verifyBackupContents(reader, (bytes, ofBytes) => {
    progressLine.show(`checked ${formatBytes(bytes)} of ${formatBytes(ofBytes)}`, { bytes, ofBytes })
  })
  progressLine.stop()
  for (const warning of verdict.warnings) printWarning(warning, output)
  printDocument(verdict, () => verdictText(verdict), output)
  if (verdict.isSound && !allowIncomplete) assertComplete('the backup', verdict.warnings)
  return verdict.problems
}

/** @returns the problems found. */
async function verifyDataDirectoryCopy(
  directory: string,
  signal: AbortSignal,
  progressLine: ProgressLine,
  { output }: VerifyCommandOptions,
): Promise<readonly string[]> {
  const verdict = await verifyDataDirectory(directory, signal, ({ path }) =>
    progressLine.show(`checked ${path}`, { path }),
  )
  progressLine.stop()
  printDocument(verdict, () => dataDirectoryText(verdict), output)
  return verdict.problems
}

const PARTITION_COLUMNS: readonly Column<VerifiedPartition>[] = [
  leftColumn('PARTITION', ({ path }) => path),
  rightColumn('END', ({ endOffset }) => endOffset),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
  leftColumn('STATE', ({ problems }) => (problems.length === 0 ? 'intact' : `damaged (${problems.length})`)),
]

function dataDirectoryText({ partitions }: DataDirectoryReport): string {
  return `${renderTable(PARTITION_COLUMNS, partitions)}a copy of a broker's data directory with ${pluralize(partitions.length, 'partition')}\n`
}

const COLUMNS: readonly Column<VerifiedTopic>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITIONS', ({ partitionCount }) => formatCount(partitionCount)),
  rightColumn('RECORDS', ({ recordCount }) => formatCount(recordCount)),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
  leftColumn('STATE', ({ problems, missingSince }) => {
    if (problems.length > 0) return `damaged (${problems.length})`
    return missingSince === null ? 'intact' : `intact; deleted from the cluster since ${missingSince}`
  }),
]

function verdictText(verdict: BackupVerdict): string {
  const { topics, clusterId, asOf, groupCount } = verdict
  const contents = [pluralize(groupCount, 'group'), ...countsText(verdict)].join(', ')
  const when = asOf === null ? 'no run has completed yet' : `as of ${asOf}`
  return `${renderTable(COLUMNS, topics)}cluster ${clusterId}, ${contents}, ${when}\n`
}
