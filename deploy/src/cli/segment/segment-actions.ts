/** The subcommands of `stratalog segment`, which open files for reading only. */

import {
  dumpSegment,
  type SegmentDumpEntry,
  type SegmentVerdict,
  verifySegment,
  withoutSecrets,
} from '@stratalog/broker'
import { formatCount } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError, fileError } from '../../diagnostics/command-error.ts'
import { ChunkWriter } from '../output/chunk-writer.ts'
import { type LocalOptions, printDocument } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { contentAsJson } from '../output/record-format.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'

const DAMAGE_HINT = 'the partition needs another replica or a backup; docs/log-format.md describes the files'

/**
 * Prints one line, or one JSON object, for each batch, index entry and record.
 * Errors: `SEGMENT_DAMAGED` (exit status 6) if the newest batches were lost with the journal.
 */
export async function dumpSegments(path: string, options: LocalOptions<'records'>): Promise<void> {
  const out = new ChunkWriter(process.stdout)
  await withFileErrors(path, async () => {
    for await (const entry of dumpSegment(path, { records: options.records === true })) {
      if (entry.kind === 'lost-journal') {
        out.flush()
        throw new CommandError('SEGMENT_DAMAGED', `${entry.path}: ${entry.reason}`, DAMAGE_HINT)
      }
      const lines = options.output === 'table' ? entryAsText(entry) : entryAsJson(entry)
      for (const line of lines) {
        if (out.appendText(`${escapeLine(line)}\n`)) await out.drain()
      }
    }
  })
  out.flush()
}

/** Checks segments for corruption and prints a report. Errors: `SEGMENT_DAMAGED` (exit status 6). */
export async function verifySegments(path: string, options: LocalOptions): Promise<void> {
  const report = await withFileErrors(path, () => verifySegment(path))
  printDocument(report, () => renderTable(COLUMNS, report.segments), options.output)
  if (report.sound) return
  const problems = report.problems.map(({ path: file, position, reason }) => `${file} at byte ${position}: ${reason}`)
  throw new CommandError('SEGMENT_DAMAGED', problems.join('; '), DAMAGE_HINT)
}

const COLUMNS: readonly Column<SegmentVerdict>[] = [
  leftColumn('SEGMENT', ({ path }) => path),
  leftColumn('OFFSETS', ({ baseOffset, endOffset }) => `${baseOffset}..${endOffset}`),
  rightColumn('BATCHES', ({ batchCount }) => formatCount(batchCount)),
  rightColumn('RECORDS', ({ recordCount }) => formatCount(recordCount)),
  rightColumn('SIZE', ({ sizeBytes }) => formatBytes(sizeBytes)),
  leftColumn('STATE', stateOf),
]

function stateOf({ problems, incompleteBytes }: SegmentVerdict): string {
  if (problems.length > 0) return `damaged (${problems.length})`
  return incompleteBytes === 0 ? 'intact' : `intact, then ${formatBytes(incompleteBytes)} of an unfinished batch`
}

/** Runs `action`, and throws a CommandError if `path` is unreadable or is not a segment. */
async function withFileErrors<Result>(path: string, action: () => Promise<Result>): Promise<Result> {
  try {
    return await action()
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : null
    if (code === 'NOT_A_SEGMENT' && error instanceof Error) {
      throw new CommandError('NOT_A_SEGMENT', error.message, 'give a segment file or a partition directory')
    }
    if (typeof code === 'string' && /^E[A-Z]+$/.test(code)) throw fileError(path, error)
    throw error
  }
}

type ListedEntry = Exclude<SegmentDumpEntry, { kind: 'lost-journal' }>
type BatchEntry = Extract<SegmentDumpEntry, { kind: 'batch' }>

/** Formats an entry as text, with records indented under their batch. */
function entryAsText(entry: ListedEntry): string[] {
  switch (entry.kind) {
    case 'file':
      return [`${entry.path} (${entry.sizeBytes} bytes)`]
    case 'batch': {
      const fault = entry.recordsFault === null ? [] : [`    cannot be decoded: ${entry.recordsFault}`]
      return [batchLine(entry), ...fault, ...recordsOf(entry).map((record) => `    ${JSON.stringify(record)}`)]
    }
    case 'index-entry':
      return [`  offset ${entry.lastOffset} at byte ${entry.position}`]
    case 'timeindex-entry':
      return [`  timestamp ${entry.timestamp} up to offset ${entry.lastOffset}`]
    case 'txnindex-entry':
      return [
        `  producer ${entry.producerId}: aborted from offset ${entry.firstOffset} to its marker at ${entry.lastOffset}`,
      ]
    case 'corrupt':
      return [`  at byte ${entry.position}: ${entry.sizeBytes} bytes are CORRUPT (${entry.reason})`]
    case 'incomplete':
      return [`  at byte ${entry.position}: ${entry.sizeBytes} bytes of an incomplete batch (${entry.reason})`]
  }
}

/** One JSON object per line, records after their batch. */
function entryAsJson(entry: ListedEntry): string[] {
  if (entry.kind !== 'batch') return [JSON.stringify(entry)]
  const { records: _, ...rest } = entry
  return [JSON.stringify(rest), ...recordsOf(entry).map((record) => JSON.stringify({ kind: 'record', ...record }))]
}

function batchLine({ position, header, crcMatches, headerFault }: BatchEntry): string {
  const { baseOffset, lastOffset, recordCount, sizeBytes, leaderEpoch, codec, control, producerId } = header
  const producer =
    producerId === null ? '' : ` producer ${producerId} epoch ${header.producerEpoch} sequence ${header.baseSequence}`
  const kind = control ? 'control batch' : 'batch'
  return (
    `  ${kind} at byte ${position}: offsets ${baseOffset}..${lastOffset}, ${recordCount} records, ${sizeBytes} bytes, ` +
    `epoch ${leaderEpoch}, ${codec}, time ${header.baseTimestamp}..${header.maxTimestamp}${producer}` +
    `${crcMatches ? '' : ', CRC DOES NOT MATCH'}${headerFault === null ? '' : `, CORRUPT HEADER: ${headerFault}`}`
  )
}

function* recordsOf({ records }: BatchEntry): Generator<Record<string, unknown>, void, undefined> {
  for (const { offset, timestamp, key, value, headers } of records ?? []) {
    yield contentAsJson({ offset, timestamp, key, value: value === null ? null : withoutSecrets(value), headers })
  }
}
