/** `stratalog bucket verify URL`: audits tiered history from this machine, and prints the result. */
import { openStore, parsePathOrUrl } from '@stratalog/bucket'
import { formatCount, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError, interruptedError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import type { OutputFormat } from '../output/failure.ts'
import { printDocument, printList } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { auditHistory, type VerifiedPartition } from './verify-history.ts'
import type { HistoryProblem } from './verify-partition.ts'
import { auditSchemas, type VerifiedSchemas } from './verify-schemas.ts'

export interface VerifyBucketOptions {
  readonly topic?: string
  readonly deep?: true
  readonly output: OutputFormat
}

interface BucketReport {
  readonly url: string
  readonly isDeep: boolean
  /** Whether no problem was found. */
  readonly isIntact: boolean
  readonly partitions: readonly VerifiedPartition[]
  readonly schemas: readonly VerifiedSchemas[]
}

const COLUMNS: readonly Column<VerifiedPartition>[] = [
  leftColumn('CLUSTER', ({ clusterId }) => clusterId),
  leftColumn('TOPIC', ({ topic }) => topic),
  leftColumn('TOPIC ID', ({ topicId }) => topicId),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('START', ({ startOffset }) => (startOffset === null ? '-' : formatCount(startOffset))),
  rightColumn('END', ({ endOffset }) => (endOffset === null ? '-' : formatCount(endOffset))),
  rightColumn('OBJECTS', ({ objectCount }) => formatCount(objectCount)),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
  leftColumn('STATE', ({ problems, endOffset }) => {
    if (problems.length > 0) return `corrupt (${problems.length})`
    return endOffset === null ? 'no manifest yet' : 'intact'
  }),
]

/** Errors: `HISTORY_CORRUPT` (exit status 6); `NOT_FOUND`; INVALID_CONFIG; the store's error. */
export async function verifyBucket(url: string, options: VerifyBucketOptions): Promise<void> {
  const report = await createReport(url, options)
  const { partitions } = report
  if (options.output === 'jsonl') printList(partitions, () => '', options.output)
  else printDocument(report, () => renderReport(report), options.output)
  const corrupt = partitions.filter(({ problems }) => problems.length > 0)
  const [first] = corrupt
  if (first === undefined) return assertSchemasIntact(report)
  const example = describeProblem(first, first.problems[0]!)
  throw new CommandError(
    'HISTORY_CORRUPT',
    `the history of ${pluralize(corrupt.length, 'partition')} is corrupt or incomplete; first: ${example}`,
    'restore the objects from a copy of the bucket; `stratalog replay --skip-corrupt` exports the remaining records',
    EXIT_STATUS.unhealthy,
  )
}

function assertSchemasIntact({ schemas }: BucketReport): void {
  const corrupt = schemas.find(({ problem }) => problem !== null)
  if (corrupt === undefined) return
  const hint =
    'restore the object from a copy of the bucket, or restart the active controller, which then saves it again'
  throw new CommandError('HISTORY_CORRUPT', describeSchemas(corrupt), hint, EXIT_STATUS.unhealthy)
}

async function createReport(url: string, { topic, deep, output }: VerifyBucketOptions): Promise<BucketReport> {
  const store = openStore(parsePathOrUrl(url))
  const isDeep = deep === true
  const shutdown = new ShutdownSignal()
  const progressLine = new ProgressLine(process.stderr, output)
  const progress = { objectCount: 0, bytes: 0 }
  const onObject = (bytes: number): void => {
    progress.objectCount++
    progress.bytes += bytes
    progressLine.show(`checked ${pluralize(progress.objectCount, 'object')}, ${formatBytes(progress.bytes)}`, progress)
  }
  try {
    const partitions = await auditHistory(store, { topic, isDeep, signal: shutdown.signal, onObject })
    const schemas = await auditSchemas(store, shutdown.signal)
    const isIntact =
      partitions.every(({ problems }) => problems.length === 0) && schemas.every(({ problem }) => problem === null)
    return { url: store.url, isDeep, isIntact, partitions, schemas }
  } catch (error) {
    throw shutdown.signal.aborted
      ? interruptedError('stopped before all objects were checked', 'run the command again')
      : error
  } finally {
    progressLine.stop()
    shutdown.release()
    await store.close()
  }
}

function renderReport({ partitions, schemas, isDeep }: BucketReport): string {
  const problems = partitions.flatMap((partition) => partition.problems.map((each) => describeProblem(partition, each)))
  const objectCount = partitions.reduce((sum, partition) => sum + partition.objectCount, 0)
  const depth = isDeep ? 'content' : 'size'
  const note = isDeep ? '' : '; --deep also verifies their content'
  const lines = [
    ...problems,
    ...schemas.map(describeSchemas),
    `checked the ${depth} of ${pluralize(objectCount, 'object')}${note}`,
  ]
  return renderTable(COLUMNS, partitions) + lines.map((line) => `${escapeLine(line)}\n`).join('')
}

function describeProblem({ topic, partition }: VerifiedPartition, problem: HistoryProblem): string {
  const { key, startOffset, endOffset, reason } = problem
  const offsets = startOffset === null ? 'all offsets' : `offsets ${startOffset} to ${endOffset}`
  return `${topic}-${partition}, ${offsets}: ${key}: ${reason}`
}

function describeSchemas({ clusterId, schemaCount, problem, isOutdated }: VerifiedSchemas): string {
  if (schemaCount === null) return `the manifest or the schemas of cluster ${clusterId} cannot be read: ${problem}`
  const note = isOutdated ? '; the registry was unavailable, so newer ones may be missing' : ''
  return `cluster ${clusterId} has ${pluralize(schemaCount, 'intact schema')}${note}`
}
