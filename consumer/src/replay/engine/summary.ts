/**
 * The result of a replay, as plain JSON data, which is also written to `_summary.json`. A replay is divided into
 * *splits*: offset ranges that each lie within one partition.
 */
import { StratalogError } from '@stratalog/proto'
import type { ReplayGap } from '../gap.ts'
import { plannedPartitions, type ReplayManifest, type ReplayTopic } from '../manifest.ts'
import { absentInAll } from '../sinks/field-path.ts'
import type { FileForm } from '../sinks/file-format.ts'
import { type Misfit, type MisfitReason, mergeMisfits } from '../sinks/misfits.ts'
import type { WrittenFile } from '../sinks/split-file.ts'
import { countsBy, type SplitCounts, type SplitResult } from './thread-messages.ts'

export interface PartitionSummary extends SplitCounts {
  readonly topic: string
  readonly partition: number
  readonly startOffset: number
  readonly endOffset: number
}

export interface FileSummary extends WrittenFile {
  readonly splitId: string
  readonly recordCount: number
}

/** The part of a partition that all runs of an export have covered. */
export interface ExportPartition {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly startOffset: number
  /** Exclusive. The next append starts here. */
  readonly endOffset: number
  /** `endOffset` without the control batches and aborted records before it, which not every source includes in its end. */
  readonly visibleEnd: number
  /** See `ReplayPartition.stableEnd`. */
  readonly stableEnd?: number
  /** Fingerprints of the batches that were read, with which an append recognizes the log. Opaque. */
  readonly trail?: string
  readonly recordCount: number
}

/** The totals over all runs of an export. */
export interface ExportTotals {
  /** The start position in words, as last applied to a new partition. */
  readonly from: string
  /** When the first run began, ms since 1970. */
  readonly startedAtMs: number
  /** An interrupted run and the run that finishes it count as one. */
  readonly runCount: number
  readonly recordCount: number
  readonly fileCount: number
  readonly fileBytes: number
  /** Whether all runs were complete. */
  readonly isComplete: boolean
  /** The number of skipped ranges and reject files. */
  readonly lossCount: number
  /** Describes the first 100 of them. */
  readonly losses: readonly string[]
  readonly partitions: readonly ExportPartition[]
}

/** In an export that is appended to, all fields except `total` describe the last append. */
export interface ReplaySummary extends SplitCounts {
  readonly format: 'stratalog-replay-summary'
  readonly version: 1
  readonly manifestId: string
  readonly topics: readonly Omit<ReplayTopic, 'partitions'>[]
  /**
   * Whether every planned record that passed the filter is fully in the output. False if corrupt or deleted records
   * were skipped, if a filter or the columns needed data that was not decoded, or if any record did not fit the columns and was written to a reject file.
   */
  readonly isComplete: boolean
  /** The output's format, compression and schema; null for sinks that do not encode records. */
  readonly form: FileForm | null
  readonly splitCount: number
  /** The number of splits that earlier runs had already finished. */
  readonly resumedSplitCount: number
  /** The total size of `files`. */
  readonly fileBytes: number
  readonly partitions: readonly PartitionSummary[]
  /** Ranges without records, by partition and offset. */
  readonly gaps: readonly ReplayGap[]
  /** The output files, in the order of their splits. */
  readonly files: readonly FileSummary[]
  /** The paths of the files without rows, which hold the columns of topics without records. Absent if there are none. */
  readonly schemaFiles?: readonly string[]
  /** The reject files, which hold the records that did not fully fit the columns. */
  readonly rejects: readonly FileSummary[]
  /** Values that are not stored in their expected column or form, by field and reason. */
  readonly misfits: readonly Misfit[]
  /**
   * Keys and values that were kept as bytes, because they do not match their schema, it cannot be used, or `raw` columns
   * were inferred.
   */
  readonly undecodedCount: number
  /** Keys and values that were kept as bytes, because the registry does not have the id that they begin with. */
  readonly unknownSchemaCount: number
  /** Fields that the user chose, but no written record has. Their columns are all null; they may be misspelled. */
  readonly absentFields: readonly string[]
  /** Fields of `where` conditions that no examined record has. Their conditions match no record. */
  readonly absentWhereFields: readonly string[]
  /** Fields of `where` conditions that records have, but never with the operand's type. */
  readonly incomparableWhereFields: readonly string[]
  /** When the first run began and the last one ended, ms since 1970. */
  readonly startedAtMs: number
  readonly finishedAtMs: number
  /** How long the last run took. */
  readonly durationMs: number
  /** Present if the export is appended to. */
  readonly total?: ExportTotals
}

type RunSummaryField = 'form' | 'resumedSplitCount' | 'startedAtMs' | 'finishedAtMs' | 'durationMs'

export function summarize(
  parts: Pick<ReplaySummary, RunSummaryField> & {
    readonly manifest: ReplayManifest
    readonly results: readonly SplitResult[]
  },
): ReplaySummary {
  const { manifest, results, ...runFields } = parts
  const byId = new Map(results.map((result) => [result.splitId, result]))
  const ordered = manifest.splits.flatMap(({ id }) => byId.get(id) ?? [])
  const files = ordered.flatMap((result) => fileOf(result, result.file, result.recordCount))
  const rejects = ordered.flatMap((result) => fileOf(result, result.rejects, result.rejectedCount))
  const gaps = ordered.flatMap((result) => result.gaps)
  const written = ordered.filter(({ recordCount }) => recordCount > 0)
  const misfits = mergeMisfits(ordered.map((result) => result.misfits ?? []))
  const countOf = (reason: MisfitReason): number =>
    misfits.reduce((sum, misfit) => sum + (misfit.reason === reason ? misfit.count : 0), 0)
  return {
    format: 'stratalog-replay-summary',
    version: 1,
    manifestId: manifest.id,
    topics: manifest.topics.map(({ partitions: _, ...topic }) => topic),
    isComplete: describeLosses({ gaps, rejects, misfits }).length === 0,
    ...runFields,
    ...sumOf(ordered),
    splitCount: manifest.splits.length,
    fileBytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    partitions: partitionsOf(manifest, byId),
    gaps,
    files,
    rejects,
    misfits,
    undecodedCount: countOf('undecodable') + countOf('invalid-envelope') + countOf('raw-column'),
    unknownSchemaCount: countOf('unknown-schema'),
    absentFields: absentInAll(written.map((result) => result.absentFields ?? [])),
    absentWhereFields: written.some((result) => result.absentWhereFields === undefined)
      ? []
      : absentInAll(ordered.map((result) => result.absentWhereFields)),
    incomparableWhereFields: incomparableFieldsOf(ordered),
  }
}

/** Errors: INVALID_REQUEST if a chosen field or a condition has applied to no record. */
export function checkFieldsFound({ absentFields, absentWhereFields, incomparableWhereFields }: ReplaySummary): void {
  const problems = [
    ...absentFields.map((name) => `the field ${JSON.stringify(name)}`),
    ...absentWhereFields.map((name) => `the field ${JSON.stringify(name)} of the filter`),
    ...incomparableWhereFields.map((name) => `a value in ${JSON.stringify(name)} of the type that the filter compares`),
  ]
  if (problems.length === 0) return
  throw new StratalogError('INVALID_REQUEST', `no record has ${problems.join(', or ')}`, {
    hint: 'Check spelling, case and quotes; a nested field of the value is written as a.b. If the records may lack it, use allowAbsentFields.',
  })
}

/** Whether the gap is data loss, as opposed to compaction or control batches. */
function isLoss({ cause }: ReplayGap): boolean {
  return cause === 'corrupt' || cause === 'deleted'
}

/** Describes what is missing from an incomplete output, one line per item. */
export function describeLosses({
  gaps,
  rejects,
  misfits,
}: Pick<ReplaySummary, 'gaps' | 'rejects' | 'misfits'>): string[] {
  return [
    ...gaps.filter(isLoss).map(({ topic, partition, startOffset, endOffset, missingCount, cause, detail }) => {
      const why = detail === '' ? '' : `: ${detail}`
      return `${topic}-${partition} ${startOffset} to ${endOffset}: ${missingCount} without a record, ${cause}${why}`
    }),
    ...misfits
      .filter((misfit) => misfit.isLoss)
      .map(
        ({ topic, partition, firstOffset, count, field, detail }) =>
          `${topic}-${partition} from ${firstOffset} on: the ${field} of ${count} records was not decoded: ${detail}`,
      ),
    ...rejects.map(({ path, recordCount }) => `${path}: ${recordCount} records that do not fully fit the columns`),
  ]
}

function sumOf(results: readonly SplitCounts[]): SplitCounts {
  return countsBy((name) => results.reduce((sum, counts) => sum + counts[name], 0))
}

function partitionsOf(manifest: ReplayManifest, byId: ReadonlyMap<string, SplitResult>): PartitionSummary[] {
  return plannedPartitions(manifest).map(({ topic, partition, startOffset, endOffset }) => {
    const splits = manifest.splits.filter((split) => split.topic === topic && split.partition === partition)
    return { topic, partition, startOffset, endOffset, ...sumOf(splits.flatMap(({ id }) => byId.get(id) ?? [])) }
  })
}

function fileOf({ splitId }: SplitResult, file: WrittenFile | null, recordCount: number): FileSummary[] {
  return file === null ? [] : [{ ...file, splitId, recordCount }]
}

function incomparableFieldsOf(results: readonly SplitResult[]): string[] {
  const absent = absentInAll(results.map((result) => result.absentWhereFields))
  const never = absentInAll(results.map((result) => result.incomparableWhereFields))
  return never.filter((name) => !absent.includes(name))
}
