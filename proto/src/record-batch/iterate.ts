/** Iterates over the batches of a buffer: a fetch response, or a part of a segment file. */
import { CorruptMessageError } from './corrupt-message-error.ts'
import { type BatchHeader, peekBatchSize, readBatchHeader } from './header.ts'

export interface BatchView {
  /** The batch ends at `position + header.sizeBytes`. */
  readonly position: number
  readonly header: BatchHeader
}

export interface IterateOptions {
  /** Default 0. */
  readonly start?: number
  /** Exclusive end. Default the buffer's end. */
  readonly end?: number
  /** Whether an incomplete last batch throws (default) or ends the iteration. */
  readonly partialTail?: 'error' | 'stop'
}

/**
 * Yields each batch's position and header. Headers are checked, but CRCs are not (see `verifyBatchCrc`).
 * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function* iterateBatches(buffer: Buffer, options: IterateOptions = {}): Generator<BatchView, void, undefined> {
  const end = options.end ?? buffer.length
  let position = options.start ?? 0
  while (position < end) {
    const sizeBytes = peekBatchSize(buffer, position, end - position)
    if (sizeBytes === null || sizeBytes > end - position) {
      if (options.partialTail === 'stop') return
      throw new CorruptMessageError(`batch is truncated: only ${end - position} bytes remain`, position)
    }
    yield { position, header: readBatchHeader(buffer, position) }
    position += sizeBytes
  }
}
