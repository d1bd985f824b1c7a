/**
 * Recompresses validated batches for topics whose `compression.type` differs from the producer's codec.
 *
 * Memory: the limits on produce requests count a batch at the size at which it was sent, but recompression can make a
 * small batch a thousand times larger. A separate, process-wide limit therefore bounds the growth of all batches in
 * flight.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { type BatchHeader, readBatchHeader, recompressBatch } from '@stratalog/proto/records'
import { atCapacity } from '../runtime/capacities.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { CompressionRule } from './batch-rules.ts'
import type { PartitionName } from './partition-errors.ts'

const GROWTH_BYTES_MAX = 256 * 1024 * 1024

/**
 * Limits on concurrent recompressions, by whether the producer's batch is compressed. A compressed batch may expand to
 * 256 MiB, so only one is processed at a time. The limits add up to 3, which leaves one libuv thread for disk I/O.
 */
const CONCURRENCY_LIMITS = { compressed: new Semaphore(1), uncompressed: new Semaphore(2) }

/** The total bytes by which recompression has enlarged the batches in flight. */
let growthBytes = 0

/** A batch in the topic's codec, which replaces the producer's batch. */
export class RecompressedBatch {
  readonly batch: Buffer
  readonly header: BatchHeader
  readonly #growthBytes: number

  constructor(batch: Buffer, originalBytes: number) {
    this.batch = batch
    this.header = readBatchHeader(batch, 0)
    this.#growthBytes = Math.max(0, batch.length - originalBytes)
    growthBytes += this.#growthBytes
  }

  /** Must be called once, when the producer gets its response. */
  release(): void {
    growthBytes -= this.#growthBytes
  }
}

/** A batch to recompress. */
export interface RecompressionTask {
  readonly batch: Buffer
  readonly header: BatchHeader
  readonly rule: CompressionRule
  readonly maxBatchBytes: number
  readonly target: PartitionName
  /** Validates the records and returns them uncompressed. */
  readonly readRecords: () => Promise<Buffer | StratalogError>
}

/**
 * Converts a batch to the topic's codec. Resolves with the original header if an optional conversion is not possible.
 * Errors are returned, not thrown: any from `readRecords`, MESSAGE_TOO_LARGE, OVERLOADED, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function recompress(task: RecompressionTask): Promise<RecompressedBatch | BatchHeader | StratalogError> {
  return CONCURRENCY_LIMITS[task.header.codec === 'none' ? 'uncompressed' : 'compressed'].run(async () => {
    const records = await task.readRecords()
    if (isStratalogError(records)) return records
    const result = await rebuild(task, records)
    return isStratalogError(result) && task.rule.isOptional ? task.header : result
  })
}

async function rebuild(task: RecompressionTask, records: Buffer): Promise<RecompressedBatch | StratalogError> {
  const { batch, rule, maxBatchBytes } = task
  const { topic, partition } = task.target
  try {
    const rebuilt = await recompressBatch(batch, records, { codec: rule.codec, level: rule.level, maxBatchBytes })
    if (rebuilt.length <= batch.length || growthBytes < GROWTH_BYTES_MAX)
      return new RecompressedBatch(rebuilt, batch.length)
    const text = `batches in flight have grown by ${growthBytes} bytes through recompression; the limit is ${GROWTH_BYTES_MAX}`
    return atCapacity('recompression', new StratalogError('OVERLOADED', text, { topic, partition }))
  } catch (error) {
    if (!isStratalogError(error)) throw error
    const text = `after conversion to the compression.type of ${topic}: ${error.message}`
    return new StratalogError(error.code, text, { topic, partition, metadata: error.metadata, cause: error })
  }
}
