/** Reads the records at given offsets from a partition's log. */
import { isStratalogError } from '@stratalog/proto'
import {
  type BatchHeader,
  crc32c,
  decodeBatch,
  decodeBatchSync,
  type LogRecord,
  RecordReader,
  readBatchHeader,
} from '@stratalog/proto/records'
import { decompressInline } from '../partition/batch-decompression.ts'
import type { Partition } from '../partition/partition.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'

/** The offsets come from committed records, which may lie beyond the start of another producer's open transaction. */
const READ_OPTIONS = { isolation: 'uncommitted', isLookup: true } as const
const NO_BYTES = Buffer.alloc(0)

/**
 * Visits the records of the one batch that contains `offset`, from that offset on, until `visit` returns false.
 * @param visit must copy what it keeps.
 * @returns the offset after the batch, or after the deleted records if `offset` is one of them.
 */
export function visitBatch(
  partition: Partition,
  offset: number,
  visit: (record: LogRecord) => boolean,
): Promise<number> {
  return useBatch(partition, offset, (records) => visitFrom(records, offset, visit))
}

export function visitFrom(records: RecordReader, offset: number, visit: (record: LogRecord) => boolean): void {
  for (let record = records.next(); record !== null; record = records.next()) {
    if (record.offset >= offset && !visit(record)) return
  }
}

/** Like {@link visitBatch}, but passes the batch to `use`, if there is one. */
export async function useBatch(
  partition: Partition,
  offset: number,
  use: (records: RecordReader) => void | Promise<void>,
): Promise<number> {
  let chunks: readonly Buffer[]
  try {
    // A leader can commit a record before it has synced its own copy.
    const isSynced = offset < partition.committedEnd
    ;({ chunks } = await (isSynced
      ? partition.readCommitted(offset, 1, READ_OPTIONS)
      : partition.read(offset, 1, READ_OPTIONS)))
  } catch (error) {
    const { readableFrom } = partition.bounds()
    if (isStratalogError(error, 'OFFSET_OUT_OF_RANGE') && offset < readableFrom) return readableFrom
    throw error
  }
  const [batch] = chunks
  if (batch === undefined) return offset + 1
  const header = readBatchHeader(batch, 0)
  const small = header.codec === 'none' ? null : decompressInline(batch.subarray(0, header.sizeBytes))
  // The next decompression overwrites the records, and `use` may wait.
  if (small !== null) await use(new RecordReader(header, Buffer.from(small.section), 0, small.section.length))
  else await withDecompressionLimit(header, async () => use(await recordsOf(batch, 0, header)))
  return header.lastOffset + 1
}

export function recordsOf(
  chunk: Buffer,
  position: number,
  { codec }: BatchHeader,
): RecordReader | Promise<RecordReader> {
  return codec === 'none' ? decodeBatchSync(chunk, position) : decodeBatch(chunk, position)
}

export function checksumOf({ key, value, timestamp }: LogRecord): number {
  const parts = [key ?? NO_BYTES, value ?? NO_BYTES, Buffer.from(String(timestamp))]
  return parts.reduce((crc, bytes) => crc32c(bytes, 0, bytes.length, crc), 0)
}
