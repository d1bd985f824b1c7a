/** Fuzz targets for record batches and their compression codecs. */

import { Compression, type CompressionName } from '../record-batch/codec.ts'
import type { BlockCodec } from '../record-batch/compression/block-codec.ts'
import { jsLz4Codec, lz4Codec, nativeLz4Codec } from '../record-batch/compression/lz4-codec.ts'
import { jsSnappyCodec, nativeSnappyCodec, snappyCodec } from '../record-batch/compression/snappy-codec.ts'
import { gzipCodec, zstdCodec } from '../record-batch/compression/zlib-codecs.ts'
import {
  decodeControlRecord,
  encodeLeaderChange,
  encodeRecordsDeleted,
  encodeVoters,
} from '../record-batch/control-batch.ts'
import { decodeBatchSync } from '../record-batch/decode.ts'
import { filterBatch } from '../record-batch/filter.ts'
import { iterateBatches } from '../record-batch/iterate.ts'
import { RECORD_BATCH_OVERHEAD_BYTES } from '../record-batch/layout.ts'
import { RecordBatchBuilder } from '../record-batch/record-batch-builder.ts'
import { RecordCheck } from '../record-batch/record-check.ts'
import { stampCrc } from '../record-batch/stamp.ts'
import { encodeTransactionMarker, transactionMarkerIn } from '../record-batch/transaction-marker.ts'
import { validateBatch } from '../record-batch/validate.ts'
import { StratalogError } from '../stratalog-error.ts'
import type { FuzzTarget } from './fuzz-target.ts'

const DECOMPRESSED_BYTES_MAX = 1024 * 1024
const LIMITS = { maxBatchBytes: DECOMPRESSED_BYTES_MAX, maxDecompressedBytes: DECOMPRESSED_BYTES_MAX } as const
const EXPECTED_ERROR_CODES: ReadonlySet<string> = new Set([
  'CORRUPT_MESSAGE',
  'UNSUPPORTED_COMPRESSION_TYPE',
  'MESSAGE_TOO_LARGE',
])

const isRefusal = (error: unknown): boolean => error instanceof StratalogError && EXPECTED_ERROR_CODES.has(error.code)

/** Returns one sample batch for each compression codec, and sample control batches. */
export function sampleBatches(): Buffer[] {
  const codecs = Object.keys(Compression) as CompressionName[]
  return [
    ...codecs.map(sampleBatch),
    encodeLeaderChange({ leaderId: 1, voterIds: [1, 2, 3], grantingVoterIds: [1, 3], timestamp: 5 }),
    encodeVoters({ voterIds: [1, 2], outgoingVoterIds: [3], learnerIds: [4], autoLeave: true, timestamp: 5 }),
    encodeRecordsDeleted({ beforeOffset: 40, batchOffset: 38, timestamp: 5 }),
    encodeTransactionMarker({
      producerId: 5,
      producerEpoch: 2,
      isCommit: false,
      coordinatorEpoch: 3,
      firstOffset: 4,
      timestamp: 5,
    }),
  ]
}

/** Corrects the magic byte, length and CRC of a mutated batch, so that it passes the first checks of the parser. */
export function repairBatch(input: Buffer): Buffer {
  if (input.length < RECORD_BATCH_OVERHEAD_BYTES) return input
  input[16] = 2
  input.writeInt32BE(input.length - 12, 8)
  stampCrc(input, 0)
  return input
}

/** Processes a batch as brokers and consumers do. An accepted batch must be readable to its end, and filterable. */
function parseBatch(input: Buffer): void {
  for (const { position } of iterateBatches(input)) void position
  const header = validateBatch(input, { ...LIMITS, source: 'log' })
  const check = new RecordCheck(decodeBatchSync(input, 0, LIMITS))
  check.run()
  transactionMarkerIn(input, 0)
  let count = 0
  decodeBatchSync(input, 0, LIMITS).forEach((record) => {
    void [record.key, record.value, record.headers]
    if (header.control && !header.transactional) decodeControlRecord(record)
    count++
  })
  if (check.fault !== null) throw new Error(`RecordCheck refuses records that can be read: ${check.fault.reason}`)
  const filtered = filterBatch(input, 0, (record) => (record.offset & 1) === 1, LIMITS)
  if (filtered !== null) validateBatch(filtered, { ...LIMITS, source: 'log', deep: true })
  if (count !== header.recordCount) throw new Error(`${count} records were read, the header has ${header.recordCount}`)
}

function sampleBatch(codec: CompressionName): Buffer {
  const builder = new RecordBatchBuilder({ codec })
  for (let index = 0; index < 12; index++) {
    builder.append({
      key: index % 3 === 0 ? null : `key ${index}`,
      value: index % 5 === 0 ? null : `value ${index} `.repeat(index),
      headers: index % 4 === 0 ? [{ key: 'header', value: 'x' }] : [],
      timestamp: 1_700_000_000_000 + index * 1000,
    })
  }
  return builder.buildSync({ producerId: 77, producerEpoch: 1, baseSequence: 5 })
}

function decompressesTo(codec: BlockCodec | null, input: Buffer, decompressed: Buffer): boolean {
  try {
    return codec === null || codec.decompressSync(input, DECOMPRESSED_BYTES_MAX).equals(decompressed)
  } catch {
    return false
  }
}

/**
 * Creates the fuzz target for a compression codec.
 * @param other a second implementation, which must accept and reject the same input, because brokers and consumers may
 * use different ones.
 */
function codecTarget(name: string, codec: () => BlockCodec, other: () => BlockCodec | null = () => null): FuzzTarget {
  const texts = ['', 'a', 'abc '.repeat(60), Array.from({ length: 300 }, (_, index) => `word${index % 37}`).join(' ')]
  return {
    name: `records/${name}`,
    samples: () => texts.map((text) => codec().compressSync(Buffer.from(text), undefined)),
    parse: (input) => {
      const decompressed = Buffer.from(codec().decompressSync(input, DECOMPRESSED_BYTES_MAX))
      if (decompressed.length > DECOMPRESSED_BYTES_MAX)
        throw new Error(`${decompressed.length} bytes are beyond the limit`)
      if (!decompressesTo(other(), input, decompressed))
        throw new Error('the other implementation decompresses it differently')
    },
    isRefusal,
  }
}

export const recordTargets: readonly FuzzTarget[] = [
  { name: 'records/batch', samples: sampleBatches, parse: parseBatch, isRefusal, repair: repairBatch },
  codecTarget(
    'lz4',
    () => lz4Codec,
    () => jsLz4Codec,
  ),
  codecTarget('lz4-js', () => jsLz4Codec, nativeLz4Codec),
  codecTarget('snappy', snappyCodec),
  codecTarget('snappy-js', () => jsSnappyCodec, nativeSnappyCodec),
  codecTarget('gzip', () => gzipCodec),
  codecTarget('zstd', () => zstdCodec),
]
