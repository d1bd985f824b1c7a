/** Converts the selected records of a log to temporary Parquet files, with the columns that a table would have. */
import type { PartitionOffsetRange, ReplayGap, ReplaySplit } from '@stratalog/consumer'
import {
  type EncodedTopic,
  encodeTopic,
  type FilePool,
  planSelectedRanges,
  type TableColumns,
  type TableView,
} from '@stratalog/consumer/tables'
import { isStratalogError } from '@stratalog/proto'
import type { ReadReport } from '../reporter.ts'
import { workDirectoryError } from '../work-directory.ts'
import { type FileSet, temporaryFile } from './current-files.ts'
import { firstOffsets, mergeRanges, offsetCountOf, sampleRanges, selectRanges, timeFilterOf } from './log-ranges.ts'
import type { LogContext } from './read-context.ts'
import type { ReadRequest, TopicData } from './topic-data.ts'

/** The part of a topic that is read from its log. */
export interface LogPart {
  /** The name or id by which the source finds the topic. */
  readonly name: string
  /** None is empty. */
  readonly ranges: readonly PartitionOffsetRange[]
  /** The columns before any record is read. */
  readonly columns: TableColumns
}

export interface LogFiles
  extends FileSet,
    Pick<EncodedTopic, 'misfitCount' | 'rejectedCount'>,
    Pick<TopicData, 'columns' | 'isCutShort' | 'unseenOffsetCount'> {
  readonly skipped: readonly ReplayGap[]
  /** Where compaction has removed tombstones. */
  readonly compacted: readonly ReplayGap[]
  /** See the field of this name in `Changes`. */
  readonly keyTypes: readonly string[]
  /** Set if the records were applied as upserts: the state of their source afterwards. */
  readonly sources?: TableView['sources']
  readonly report: ReadReport['log']
}

interface Conversion {
  readonly ranges: readonly PartitionOffsetRange[]
  readonly columns: TableColumns
  readonly filter?: ReturnType<typeof timeFilterOf>
  readonly usedColumns: ReadRequest['usedColumns']
}

const MIB = 1024 * 1024
const SPLIT_BYTES = 4 * MIB
const TASK_BYTES_MAX = 32 * MIB
/** Below both limits, the conversion takes about as long as starting a thread. */
const IN_PROCESS_MAX = { bytes: 8 * MIB, offsetCount: 50_000 }

/** Errors: those of the source and the registry; `OUTPUT_FAILED`. */
export async function readLog(part: LogPart, request: ReadRequest, context: LogContext): Promise<LogFiles> {
  const { selection, rowBudget, isDescribed } = request
  const usedColumns = context.latest ? undefined : request.usedColumns
  const totalOffsetCount = offsetCountOf(part.ranges)
  const selected = await selectRanges(context.source, part.ranges, selection, context.signal)
  const ranges = firstOffsets(selected, rowBudget)
  const offsetCount = offsetCountOf(ranges)
  const filter = timeFilterOf(selection)
  // Without a sample, a query would fail on an unknown column whenever its conditions select no record.
  const needsSample = offsetCount < totalOffsetCount || filter !== undefined
  const sample = isDescribed ? part.ranges : needsSample ? sampleRanges(part.ranges) : []
  const { columns } = await convert(part, { ranges: sample, columns: part.columns, usedColumns }, context)
  const encoded = await convert(part, { ranges, columns, filter, usedColumns }, context)
  const seen = filter === undefined ? mergeRanges([...sample, ...ranges]) : sample
  return {
    columns: encoded.columns,
    files: encoded.files.map((file) => temporaryFile(file, context.directory)),
    isCutShort: offsetCount < offsetCountOf(selected),
    unseenOffsetCount: totalOffsetCount - offsetCountOf(seen),
    misfitCount: encoded.misfitCount,
    rejectedCount: encoded.rejectedCount,
    skipped: encoded.deleted,
    compacted: encoded.compacted,
    keyTypes: encoded.changes.flatMap(({ keyTypes }) => keyTypes),
    report: {
      partitions: [...new Set(ranges.map(({ partition }) => partition))],
      offsetCount,
      totalOffsetCount,
      bytes: encoded.bytes,
      sampleOffsetCount: offsetCountOf(sample),
    },
  }
}

/** Divides the ranges into tasks, in the order of partitions and offsets, and chooses the pool for them. */
export async function planTasks(
  name: string,
  ranges: readonly PartitionOffsetRange[],
  { source, pools, parallelism, skipCorrupt, signal }: LogContext,
): Promise<{ readonly tasks: ReplaySplit[][]; readonly bytes: number; readonly pool: FilePool }> {
  // The topic's reader has dealt with the source's omissions.
  const scope = { partitions: ranges.map(({ partition }) => partition), onOutOfRange: 'clamp' } as const
  const planOptions = { topics: [name], ...scope, splitBytes: SPLIT_BYTES, skipCorrupt, signal }
  const splits = ranges.length === 0 ? [] : (await planSelectedRanges(source, planOptions, async () => ranges)).splits
  const bytes = bytesOf(splits)
  const sorted = splits.toSorted((a, b) => a.partition - b.partition || a.startOffset - b.startOffset)
  const tasks = groupIntoTasks(sorted, Math.min(TASK_BYTES_MAX, Math.max(SPLIT_BYTES / 4, bytes / parallelism / 2)))
  const isSmall = bytes <= IN_PROCESS_MAX.bytes && offsetCountOf(ranges) <= IN_PROCESS_MAX.offsetCount
  return { tasks, bytes, pool: isSmall ? pools.inProcess : pools.threads }
}

/** Replaces the store's error about a temporary file, and returns any other unchanged. */
export function explainWriteError(error: unknown, directory: string): unknown {
  const isWriteError = isStratalogError(error, 'BUCKET_REQUEST_REJECTED') && error.message.includes(directory)
  return isWriteError ? workDirectoryError(directory, error) : error
}

async function convert(
  part: LogPart,
  { ranges, columns, filter, usedColumns }: Conversion,
  context: LogContext,
): Promise<EncodedTopic & { readonly bytes: number }> {
  const { parallelism, skipCorrupt, directory, reporter, signal } = context
  const { tasks, bytes, pool } = await planTasks(part.name, ranges, context)
  const target = { location: { kind: 'directory', path: directory }, baseVersion: 0 } as const
  const bytesRead = tasks.map(() => 0)
  using _progress = reporter.showReading(part.name, bytes, () => bytesRead.reduce((sum, each) => sum + each, 0))
  const committedId = part.columns.lastColumnId
  const request = {
    tasks,
    parallelism,
    columns,
    committedId,
    filter,
    usedColumns,
    skipCorrupt,
    onDeleted: 'skip',
    isUnpartitioned: true,
  } as const
  try {
    const encoded = await encodeTopic(request, async (task, index) => {
      // A task runs again if it has found new columns.
      bytesRead[index] = 0
      const result = await pool.encode(target, task, signal, (count) => {
        bytesRead[index]! += count
      })
      bytesRead[index] = 'files' in result ? bytesOf(task.splits) : 0
      return result
    })
    return { ...encoded, bytes }
  } catch (error) {
    throw explainWriteError(error, directory)
  }
}

function groupIntoTasks(splits: readonly ReplaySplit[], taskBytes: number): ReplaySplit[][] {
  const tasks: ReplaySplit[][] = []
  let freeBytes = 0
  for (const split of splits) {
    if (freeBytes <= 0) {
      tasks.push([])
      freeBytes = taskBytes
    }
    tasks.at(-1)!.push(split)
    freeBytes -= split.bytes
  }
  return tasks
}

function bytesOf(splits: readonly ReplaySplit[]): number {
  return splits.reduce((sum, { bytes }) => sum + bytes, 0)
}
