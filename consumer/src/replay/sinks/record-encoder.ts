/**
 * The encoder interface. An encoder turns the records of one split (an offset range of a partition) into bytes, and
 * writes them to a file, a compressor or a thread.
 */
import type { LogRecord } from '@stratalog/proto/records'
import type { Misfit } from './misfits.ts'

export interface RecordEncoder {
  /** Reports of values that could not be stored in their expected column or form. */
  readonly misfits: readonly Misfit[]
  /** Selected fields that none of the records has. Undefined for encoders without columns. */
  readonly absentFields?: readonly string[]
  /**
   * Encodes a record, whose bytes may be reused once this returns.
   *
   * @returns null, or a description of the part of the record that the output cannot hold. The rest is written.
   */
  append(record: LogRecord): string | null
  /** Flushes the remaining data and writes the file's trailer. */
  finish(): void
}

export interface ByteTarget {
  /** `bytes` may be reused once this returns. Errors: any error of the target's storage, such as ENOSPC. */
  write(bytes: Uint8Array): void
}

/** Reads each part of a record once. A record's view allocates its key, value and headers on every access. */
export function materialize({ offset, timestamp, key, value, headers }: LogRecord): LogRecord {
  return { offset, timestamp, key, value, headers }
}

const CHUNK_BYTES = 1024 * 1024

/** Gathers small pieces into chunks of 1 MiB for a target. */
export class ChunkBuffer {
  readonly #target: ByteTarget
  #chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  /** The write position in the chunk. Code that writes to the chunk must advance it. */
  position = 0

  constructor(target: ByteTarget) {
    this.#target = target
  }

  /** Returns the chunk, with space for `bytes` contiguous bytes from `position` on. */
  ensureCapacity(bytes: number): Buffer {
    if (bytes > this.#chunk.length - this.position) {
      this.flush()
      if (bytes > this.#chunk.length) this.#chunk = Buffer.allocUnsafe(bytes)
    }
    return this.#chunk
  }

  appendText(text: string): void {
    const chunk = this.ensureCapacity(text.length * 3)
    this.position += chunk.write(text, this.position)
  }

  flush(): void {
    if (this.position === 0) return
    const used = this.position
    this.position = 0
    this.#target.write(this.#chunk.subarray(0, used))
    if (this.#chunk.length > 4 * CHUNK_BYTES) this.#chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  }
}
