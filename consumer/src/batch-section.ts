/**
 * The records section of one batch, verified and decompressed. This is the only place where a subscription checks the
 * CRC.
 */
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import {
  type BatchHeader,
  CorruptMessageError,
  DECOMPRESSED_BYTES_MAX,
  decompress,
  decompressSync,
  RECORD_BATCH_OVERHEAD_BYTES,
  RecordReader,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import type { ResolvedConsumerOptions } from './options.ts'
import type { TakenBatch } from './partition-state.ts'

/** Up to this size, synchronous decompression is cheaper than the thread pool. */
const SYNC_DECOMPRESS_BYTES_MAX = 4 * 1024

/** The functions that an asynchronous deserializer has returned for a batch, by offset. */
export type FieldReaders<T> = ReadonlyMap<number, () => T>

/** A part is null if its deserializer is not asynchronous. */
export interface LoadedFields<K, V> {
  readonly key: FieldReaders<K> | null
  readonly value: FieldReaders<V> | null
}

export interface BatchReadOptions<K, V>
  extends TopicPartition,
    Pick<TakenBatch, 'fromOffset' | 'endOffset' | 'nextOffset' | 'servingEpoch'> {
  readonly leaderEpoch: number
  readonly section: BatchSection
  readonly decoding: Pick<
    ResolvedConsumerOptions<K, V>,
    'keyDeserializer' | 'valueDeserializer' | 'onDeserializationError'
  >
  /** Undefined unless a deserializer is asynchronous. */
  readonly loaded?: LoadedFields<K, V> | undefined
  /** Called for a record that is skipped because it cannot be deserialized. */
  readonly onSkipped: (error: StratalogError) => void
}

export class BatchSection {
  readonly header: BatchHeader
  readonly #buffer: Buffer
  readonly #start: number
  readonly #end: number

  constructor(header: BatchHeader, buffer: Buffer, start: number, end: number) {
    this.header = header
    this.#buffer = buffer
    this.#start = start
    this.#end = end
  }

  includes(text: string): boolean {
    return this.#buffer.subarray(this.#start, this.#end).includes(text)
  }

  /** Starts a new pass over the records. Errors: CORRUPT_MESSAGE, here or while reading. */
  reader(): RecordReader {
    return new RecordReader(this.header, this.#buffer, this.#start, this.#end)
  }
}

/** Whether the batch is compressed, and large enough to be decompressed in the thread pool. */
export function decompressesInThreadPool(header: BatchHeader): boolean {
  return header.codec !== 'none' && header.sizeBytes - RECORD_BATCH_OVERHEAD_BYTES > SYNC_DECOMPRESS_BYTES_MAX
}

/**
 * Verifies and decompresses a batch. Returns a promise only if decompression runs in the thread pool.
 * Errors, thrown or as a rejection: CORRUPT_MESSAGE.
 */
export function openSection(
  header: BatchHeader,
  bytes: Buffer,
  bytePosition: number,
  verifyCrc: boolean,
): BatchSection | Promise<BatchSection> {
  if (verifyCrc && !verifyBatchCrc(bytes, bytePosition, header.sizeBytes)) {
    throw new CorruptMessageError('the CRC does not match', bytePosition)
  }
  const start = bytePosition + RECORD_BATCH_OVERHEAD_BYTES
  const end = bytePosition + header.sizeBytes
  if (header.codec === 'none' || header.recordCount === 0) return new BatchSection(header, bytes, start, end)
  const compressed = bytes.subarray(start, end)
  const sectionOf = (records: Buffer): BatchSection => new BatchSection(header, records, 0, records.length)
  return decompressesInThreadPool(header)
    ? decompress(header.codec, compressed, DECOMPRESSED_BYTES_MAX).then(sectionOf)
    : sectionOf(decompressSync(header.codec, compressed, DECOMPRESSED_BYTES_MAX))
}
