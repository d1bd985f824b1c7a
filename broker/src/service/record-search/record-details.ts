/** Describes one record, its batch and its neighbouring offsets, on the partition's leader. */
import { StratalogError } from '@stratalog/proto'
import type { BatchHeader, LogRecord } from '@stratalog/proto/records'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { PartitionReader } from '../fetch/partition-reader.ts'
import { headerCountError, RecordCursor } from '../plain-records/record-cursor.ts'
import { copyTruncated } from './found-record.ts'
import type { TargetPartition } from './leader-queries.ts'
import { type PartitionSearchOptions, searchPartition } from './partition-search.ts'
import type { FoundRecord } from './search-progress.ts'

export interface RecordAddress extends TargetPartition {
  readonly offset: number
}

export interface BatchDetails {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly recordCount: number
  readonly bytes: number
  readonly compression: string
  readonly leaderEpoch: number
  readonly producerId: number | null
}

export interface RecordDetails extends FoundRecord {
  readonly batch: BatchDetails
  /** The offsets of the previous and next records; null if there is none. */
  readonly previousOffset: number | null
  readonly nextOffset: number | null
}

/** Maximum bytes of a value in the response. A larger value is truncated, and must be downloaded separately. */
export const VALUE_BYTES_MAX: number = 1024 * 1024
const SEARCH_WAIT_MS = 2_000

/** The requested record and the offsets of its neighbours. */
interface RecordLookup {
  found: FoundRecord | null
  previousOffset: number | null
  nextOffset: number | null
}

/**
 * Describes the record at an offset.
 * Errors: RESOURCE_NOT_FOUND, OFFSET_OUT_OF_RANGE, CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE; any error from the
 * partition.
 */
export async function describeRecord(wanted: RecordAddress, options: PartitionSearchOptions): Promise<RecordDetails> {
  const { topic, partition, offset } = wanted
  const topicId = Buffer.from(wanted.topicId, 'hex')
  const start = { topic, partition, topicId, offset, endOffset: 0, lastEpoch: 0, anyReplica: false, isReplay: false }
  const reader = orThrow(options.find(start))
  orThrow(reader.startFault())
  const lookup: RecordLookup = { found: null, previousOffset: null, nextOffset: null }
  const header = await readBatch(reader, offset, lookup)
  if (header !== null && lookup.nextOffset === null) await readBatch(reader, offset, lookup)
  if (header === null || lookup.found === null) throw recordNotFoundError(wanted, lookup.nextOffset)
  return {
    ...lookup.found,
    batch: batchDetailsOf(header),
    previousOffset: lookup.previousOffset ?? (await lastOffsetBefore(wanted, header.baseOffset, options)),
    nextOffset: lookup.nextOffset,
  }
}

/** Scans the next batch for the record at `offset` and its neighbours. Returns the batch's header; null at the end. */
async function readBatch(reader: PartitionReader, offset: number, lookup: RecordLookup): Promise<BatchHeader | null> {
  const bytes = reader.hasMore ? await reader.read(1) : null
  if (bytes === null) return null
  const cursor = new RecordCursor(bytes, reader.position)
  await cursor.visitBatch(0, (record) => {
    if (record.offset === offset) orThrow(headerCountError(record))
    updateLookup(record, offset, lookup)
    return true
  })
  return cursor.header
}

function updateLookup(record: LogRecord, offset: number, lookup: RecordLookup): void {
  if (record.offset < offset) lookup.previousOffset = record.offset
  else if (record.offset === offset) lookup.found = copyTruncated(record, VALUE_BYTES_MAX)
  else lookup.nextOffset ??= record.offset
}

async function lastOffsetBefore(
  target: RecordAddress,
  endOffset: number,
  options: PartitionSearchOptions,
): Promise<number | null> {
  const query = { ...target, filter: '', beforeMs: null, limits: { records: 1, bytes: 1 }, waitMs: SEARCH_WAIT_MS }
  for (let next = { endOffset, span: 1 }; ;) {
    const scanResult = await searchPartition({ ...query, ...next }, options)
    const offset = scanResult?.matches[0]?.record.offset
    if (offset !== undefined) return offset
    if (scanResult === null || scanResult.isDone) return null
    next = { endOffset: scanResult.startOffset, span: scanResult.nextSpan }
  }
}

function batchDetailsOf(header: BatchHeader): BatchDetails {
  const { baseOffset, lastOffset, recordCount, sizeBytes, codec, leaderEpoch, producerId } = header
  return { baseOffset, lastOffset, recordCount, bytes: sizeBytes, compression: codec, leaderEpoch, producerId }
}

function recordNotFoundError({ topic, partition, offset }: RecordAddress, nextOffset: number | null): StratalogError {
  const next = nextOffset === null ? 'none follows' : `the next record is at ${nextOffset}`
  const text = `${topic}-${partition} has no record at offset ${offset}: ${next}`
  const hint = 'Compaction may have removed it, or the offset belongs to a control entry.'
  const metadata = { offset: String(offset), ...(nextOffset === null ? {} : { nextOffset: String(nextOffset) }) }
  return new StratalogError('RESOURCE_NOT_FOUND', text, { topic, partition, hint, metadata })
}
