/**
 * Decompresses the batches of producers. A batch may expand to 256 MiB, which is not known in advance, so each attempt
 * has a limit: a small one on the event loop, and then larger ones that are reserved from a budget for the process.
 */
import {
  CorruptMessageError,
  DECOMPRESSED_BYTES_MAX,
  decodeClientBatch,
  type RecordReader,
  tryDecodeClientBatchSync,
} from '@stratalog/proto/records'
import { MemoryLeases } from '../runtime/memory-leases.ts'

/** Up to these sizes, the thread pool would cost the event loop about as much as the work itself. */
const INLINE_BYTES_MAX = 64 * 1024
const INLINE_OUTPUT_BYTES_MAX = 256 * 1024
/** Few batches expand more than this. */
const USUAL_EXPANSION = 32
const RESERVED_BYTES_MIN = 8 * 1024 * 1024
/** A batch that needs more is decompressed alone. */
const BUDGET_BYTES = 64 * 1024 * 1024

const MEMORY = new MemoryLeases(BUDGET_BYTES)

/** Returns null unless the batch is small, and its compression is valid. The next call overwrites the records. */
export function decompressInline(batch: Buffer): RecordReader | null {
  return batch.length <= INLINE_BYTES_MAX ? tryDecodeClientBatchSync(batch, INLINE_OUTPUT_BYTES_MAX) : null
}

/**
 * Errors: those of `decodeClientBatch` and of `use`.
 * @param use must not retain the records after it resolves, and must not wait for I/O or clients.
 */
export async function withDecompressed<Result>(
  batch: Buffer,
  use: (records: RecordReader) => Promise<Result>,
  bytesMax: number = DECOMPRESSED_BYTES_MAX,
): Promise<Result> {
  const usualBytes = Math.min(bytesMax, Math.max(RESERVED_BYTES_MIN, USUAL_EXPANSION * batch.length))
  for (let maxDecompressedBytes = usualBytes; ; maxDecompressedBytes = bytesMax) {
    const lease = await MEMORY.reserve(maxDecompressedBytes)
    try {
      const records = await decodeClientBatch(batch, { maxDecompressedBytes }).catch((error: unknown) => {
        if (error instanceof CorruptMessageError && maxDecompressedBytes < bytesMax) return null
        throw error
      })
      if (records !== null) return await use(records)
    } finally {
      lease.shrinkTo(0)
    }
  }
}
