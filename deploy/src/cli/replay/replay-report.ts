/**
 * Renders the plan, progress and summary of `stratalog replay`. A split is an offset range of one partition. A
 * summary's `form` holds the output's format, compression and schema.
 */

import type {
  ExportPartition,
  Misfit,
  MisfitReason,
  ReplayManifest,
  ReplayProgress,
  ReplaySummary,
} from '@stratalog/consumer'
import { formatCount, joinFirst, pluralize, topicPartitionKey } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { UNKNOWN_FIELDS } from '@stratalog/registry'
import type { Warning } from '../../diagnostics/warning.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { progressBar } from '../output/progress.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import type { ReplayCommandOptions } from './replay-request.ts'

const LISTED_PARTITION_COUNT_MAX = 5
const COLUMNS_HINT =
  "start a new export, in which --fields '*,NAME:TYPE' declares a type, or use a table, whose columns follow the records: docs/tables.md"

/** Maximum number of offset gaps that are printed. The summary file lists all of them. */
const GAPS_MAX = 20

/** Maximum number of lines printed about renamed columns, and likewise about misfits (see `MISFIT_TEXT`). */
const LINES_MAX = 10
/** Describes each kind of misfit: a value that does not fit the output's columns. */
const MISFIT_TEXT: Readonly<Record<MisfitReason, string>> = {
  'no-column': 'without a column',
  type: 'not of its type',
  placeholder: 'with a placeholder for a number',
  precision: 'rounded to the precision of the column',
  'no-object': 'not of type JSON object',
  repeated: 'with a duplicate name',
  'not-utf8': 'with invalid UTF-8',
  text: 'stored as text',
  undecodable: 'that cannot be decoded',
  'invalid-envelope': 'with an invalid Kafka Connect payload',
  'raw-column': 'with a schema',
  'unknown-schema': 'with an unknown schema id',
}
/** The misfits that are reported as warnings rather than in the summary. */
const DECODE_WARNINGS: Partial<Record<MisfitReason, Omit<Warning, 'message'>>> = {
  undecodable: {
    code: 'RECORDS_NOT_DECODED',
    hint: 'if another registry issued their schema ids, give --schema-registry URL; --no-decode keeps all records as bytes',
  },
  'invalid-envelope': {
    code: 'RECORDS_NOT_DECODED',
    hint: 'to read the envelopes as ordinary JSON, give --columns json, and begin the paths of --fields and --where with payload',
  },
  'raw-column': {
    code: 'RECORDS_NOT_DECODED',
    hint: 'give --columns json or --columns text to decode them, or --columns raw to keep all records as bytes',
  },
  'unknown-schema': {
    code: 'SCHEMA_NOT_FOUND',
    hint: "give --schema-registry URL, such as a broker's http://HOST:9400, or read a source that has the registry; if the data has no schema, give --no-decode",
  },
}

export function progressBarLine(progress: ReplayProgress): string {
  const { share, recordCount, recordsPerSecond, bytesPerSecond, timeLeftMs, doneSplitCount, splitCount } = progress
  const timeLeftText = timeLeftMs === null ? '' : `, ${formatDuration(timeLeftMs)} left`
  const rate = `${formatCount(recordsPerSecond)} records/s, ${formatBytes(bytesPerSecond)}/s`
  return `${progressBar(share)}  ${pluralize(recordCount, 'record')}, ${doneSplitCount}/${splitCount} splits, ${rate}${timeLeftText}`
}

export function renderPlan(manifest: ReplayManifest): string {
  const rows = manifest.topics.flatMap(({ topic, partitions }) =>
    partitions.map((range) => {
      const splits = manifest.splits.filter((split) => split.topic === topic && split.partition === range.partition)
      const hosts = new Set(splits.flatMap((split) => split.hosts.map(({ brokerId }) => brokerId)))
      return { topic, ...range, splitCount: splits.length, hosts: [...hosts] }
    }),
  )
  const columns: readonly Column<(typeof rows)[number]>[] = [
    leftColumn('TOPIC', ({ topic }) => topic),
    rightColumn('PARTITION', ({ partition }) => partition),
    rightColumn('START', ({ startOffset }) => formatCount(startOffset)),
    rightColumn('END', ({ endOffset }) => formatCount(endOffset)),
    rightColumn('OFFSETS', ({ startOffset, endOffset }) => formatCount(endOffset - startOffset)),
    rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
    rightColumn('SPLITS', ({ splitCount }) => splitCount),
    leftColumn('BROKERS', ({ hosts }) => hosts.join(',') || '-'),
  ]
  const offsetCount = manifest.splits.reduce((sum, split) => sum + split.endOffset - split.startOffset, 0)
  const bytes = manifest.splits.reduce((sum, split) => sum + split.bytes, 0)
  const sum = `${pluralize(offsetCount, 'offset')}, about ${formatBytes(bytes)}, in ${pluralize(manifest.splits.length, 'split')}`
  const lines = [
    `plan ${manifest.id}: ${sum}; ${escapeLine(`from ${manifest.from} to ${manifest.to}`)}`,
    ...archiveLines(manifest.topics),
  ]
  return renderTable(columns, rows) + lines.map((line) => `${line}\n`).join('')
}

export function renderSummary(summary: ReplaySummary): string {
  const columns: readonly Column<ReplaySummary['partitions'][number]>[] = [
    leftColumn('TOPIC', ({ topic }) => topic),
    rightColumn('PARTITION', ({ partition }) => partition),
    rightColumn('START', ({ startOffset }) => formatCount(startOffset)),
    rightColumn('END', ({ endOffset }) => formatCount(endOffset)),
    rightColumn('RECORDS', ({ recordCount }) => formatCount(recordCount)),
    rightColumn('FILTERED', ({ filteredCount }) => formatCount(filteredCount)),
    rightColumn('REJECTED', ({ rejectedCount }) => formatCount(rejectedCount)),
    rightColumn('EMPTY OFFSETS', ({ missingCount }) => formatCount(missingCount)),
    rightColumn('READ', ({ readBytes }) => formatBytes(readBytes)),
  ]
  return [renderTable(columns, summary.partitions), ...summaryLines(summary).map((line) => `${line}\n`)].join('')
}

/** Returns a warning for the keys, and for the values, that name a schema but were not decoded. */
export function decodeWarnings({ misfits }: ReplaySummary): Warning[] {
  return misfits.flatMap((misfit) => {
    const { reason, field, count, detail } = misfit
    if (hasUnknownFields(misfit)) {
      const message = `${pluralize(count, 'record')} with Protobuf fields that the schema lacks; ${firstPositionText(misfit)}`
      const hint = 'their bytes are kept in _rest as [unknown]; register the version with which they were written'
      return [{ code: 'FIELD_WITHOUT_COLUMN', message, hint }]
    }
    const warning = DECODE_WARNINGS[reason]
    if (warning === undefined) return []
    const what = `${pluralize(count, field ?? 'record')} ${MISFIT_TEXT[reason]}`
    return [{ ...warning, message: `${what}, treated as bytes; ${firstPositionText(misfit)}: ${detail}` }]
  })
}

function hasUnknownFields({ reason, field, detail }: Misfit): boolean {
  return reason === 'no-column' && (field === UNKNOWN_FIELDS.name || detail.includes(`.${UNKNOWN_FIELDS.name} `))
}

/** Returns warnings for values that were written as null or truncated. Used when `--quiet` suppresses the summary. */
export function misfitWarnings(summary: ReplaySummary): Warning[] {
  const misfits = summary.misfits.filter(({ reason }) => reason === 'type' || reason === 'precision')
  const hint = 'choose a type that holds them with --fields, such as string'
  return misfitLines({ ...summary, misfits }).map((message) => ({ code: 'VALUES_DO_NOT_FIT', message, hint }))
}

/** Describes the records that did not fit the columns, for the error of an incomplete output. */
export function describeRejects({ rejectedCount, misfits }: ReplaySummary): { message: string; hint: string } {
  const field = misfits.find(({ reason }) => reason === 'type' || reason === 'precision')?.field
  const example = field ? `, such as ${JSON.stringify(field)}` : ''
  return { message: `${pluralize(rejectedCount, 'record')} did not fit the columns${example}`, hint: COLUMNS_HINT }
}

/** Whether other columns would hold the values. An append reports these as warnings rather than in the summary. */
export function needsOtherColumns(misfit: Misfit): boolean {
  return ['type', 'precision', 'no-column'].includes(misfit.reason) && !hasUnknownFields(misfit)
}

/** States that a bucket or a backup may end before the log does. */
function archiveLines(topics: ReplaySummary['topics']): string[] {
  return topics.flatMap(({ topic, topicId, archive }) => {
    if (archive === undefined) return []
    const time = archive.writtenAtMs === null ? 'unknown' : formatTimestamp(archive.writtenAtMs)
    const limit =
      archive.kind === 'tiered'
        ? `the bucket may end before the log does: it lacks records that were not uploaded yet (last upload: ${time})`
        : `the backup may end before the log does: it lacks records that were written after its last run (${time})`
    return [`${topic} (id ${topicId}): ${limit}`]
  })
}

function renamedColumnLines({ form }: ReplaySummary): string[] {
  const renamed = form?.schema.fields.filter(({ field }) => field !== undefined) ?? []
  return renamed
    .slice(0, LINES_MAX)
    .map(({ name, field }) => `field ${JSON.stringify(field)} is column ${name}, because its name is already in use`)
}

function firstPositionText({ topic, partition, firstOffset }: Misfit): string {
  return `first at offset ${firstOffset} of ${topic}-${partition}`
}

export function misfitLines({ misfits: allMisfits, form }: ReplaySummary): string[] {
  const misfits = allMisfits.filter(({ reason }) => DECODE_WARNINGS[reason] === undefined)
  const lines = misfits.slice(0, LINES_MAX).map((misfit) => {
    const { reason, field, count, detail } = misfit
    const what = `${formatCount(count)} ${MISFIT_TEXT[reason]}`
    if (reason === 'not-utf8') return `${field}: ${what}, written in base64; ${firstPositionText(misfit)}`
    const where = form?.schema.rest === true && reason !== 'text' ? ', kept in _rest' : ''
    const subject = field === null ? 'values' : `field ${JSON.stringify(field)}`
    return `${subject}: ${what}${where}; ${firstPositionText(misfit)}: ${detail}`
  })
  const more = misfits.length - lines.length
  return more > 0 ? [...lines, `and ${more} more fields with such values: the summary lists them`] : lines
}

function summaryLines(summary: ReplaySummary): string[] {
  const { recordCount, readBytes, durationMs, files, fileBytes, rejectedCount, rejects, gaps } = summary
  const resumed =
    summary.resumedSplitCount === 0
      ? ''
      : `, ${summary.resumedSplitCount} of ${summary.splitCount} splits were already complete`
  const rate = summary.resumedSplitCount === 0 ? ` (${formatRate(recordCount, readBytes, durationMs)})` : ''
  const lines = [
    `replayed ${pluralize(recordCount, 'record')}, ${formatBytes(readBytes)} in ${formatDuration(durationMs)}${rate}${resumed}`,
  ]
  // The list of files includes those of earlier runs.
  const verb = summary.resumedSplitCount === 0 ? 'wrote' : 'the output has'
  if (files.length > 0) lines.push(`${verb} ${pluralize(files.length, 'file')}, ${formatBytes(fileBytes)}`)
  for (const path of summary.schemaFiles ?? []) lines.push(`${path} has the columns and no rows`)
  const misfits = summary.misfits.filter((misfit) => summary.total === undefined || !needsOtherColumns(misfit))
  lines.push(...archiveLines(summary.topics), ...renamedColumnLines(summary), ...misfitLines({ ...summary, misfits }))
  if (rejectedCount > 0) {
    const where = rejects[0]?.path.split('/')[0] ?? ''
    const records = pluralize(rejectedCount, 'record')
    lines.push(`${records} did not fit the columns; see ${where} for the complete data and the reasons`)
  }
  for (const gap of gaps.filter(({ cause }) => cause !== 'control').slice(0, GAPS_MAX)) {
    const { topic, partition, startOffset, endOffset, missingCount, cause, detail } = gap
    const why = detail === '' ? '' : `: ${detail}`
    lines.push(`no record at ${missingCount} of ${topic}-${partition} ${startOffset} to ${endOffset}, ${cause}${why}`)
  }
  return lines
}

/** Returns the lines that follow the summary of the run; none unless the export is appended to. */
export function renderAppend(summary: ReplaySummary, { from }: ReplayCommandOptions): string {
  const { total } = summary
  if (total === undefined) return ''
  const files =
    summary.form === null ? '' : ` in ${pluralize(total.fileCount, 'file')}, ${formatBytes(total.fileBytes)}`
  const lines = [
    `exported in total: ${pluralize(total.recordCount, 'record')}${files}, in ${pluralize(total.runCount, 'run')}`,
  ]
  if (from !== undefined && total.runCount > 1) {
    lines.push('continued at the end of the export; --from applies to the first run and to new topics and partitions')
  }
  const unread = unreadPartitions(summary)
  if (unread.length > 0) lines.push(`not read in this run: ${partitionList(unread)}`)
  if (summary.isComplete && !total.isComplete) lines.push('earlier runs were incomplete: see _INCOMPLETE')
  return lines.map((line) => `${line}\n`).join('')
}

/** Returns warnings for values that do not fit the export's columns. */
export function appendWarnings(summary: ReplaySummary): Warning[] {
  if (summary.total === undefined) return []
  const misfits = summary.misfits.filter(needsOtherColumns)
  // The lines are in the order of the misfits, and the last may stand for all further ones.
  return misfitLines({ ...summary, misfits }).map((message, index) => misfitWarning(misfits[index]!, message))
}

function misfitWarning({ reason }: Misfit, message: string): Warning {
  return { code: reason === 'no-column' ? 'FIELD_WITHOUT_COLUMN' : 'VALUES_DO_NOT_FIT', message, hint: COLUMNS_HINT }
}

function unreadPartitions({ total, partitions }: ReplaySummary): ExportPartition[] {
  const read = new Set(partitions.map(({ topic, partition }) => topicPartitionKey(topic, partition)))
  return total?.partitions.filter(({ topic, partition }) => !read.has(topicPartitionKey(topic, partition))) ?? []
}

function partitionList(partitions: readonly ExportPartition[]): string {
  const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`)
  return joinFirst(names, LISTED_PARTITION_COUNT_MAX)
}
