/** Builds one object from consecutive record batches, and computes its blocks and checksums as batches are added. */
import {
  baseOffsetOf,
  crc32c,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  recordCountOf,
  sizeOf,
} from '@stratalog/proto/records'
import type { Block, ObjectEntry } from './manifest.ts'
import { sha256Of } from './manifest-codec.ts'

export interface FormatLimits {
  /** An object has at most this size, unless it is a single batch. */
  readonly objectBytesMax: number
  /** A block has at most this size, unless it is a single batch. */
  readonly blockBytesMax: number
  /** A partition's last object is replaced by a longer one while it is smaller than this. */
  readonly replaceBelowBytes: number
  readonly pageEntryCount: number
}

const MEBIBYTE = 1024 * 1024

/** Simulations use smaller limits. Readers do not depend on them. */
export const FORMAT_LIMITS: FormatLimits = {
  objectBytesMax: 16 * MEBIBYTE,
  blockBytesMax: MEBIBYTE,
  replaceBelowBytes: MEBIBYTE,
  pageEntryCount: 64,
}

export interface BuiltObject extends Omit<ObjectEntry, 'key' | 'newestMs'> {
  /** Does not share its ArrayBuffer. */
  readonly body: Buffer
  readonly batchCount: number
}

/** Takes a body that does not share its ArrayBuffer, and may return it in another buffer. */
export type HashObject = (body: Buffer) => Promise<Pick<BuiltObject, 'body' | 'sha256'>>

/** Large enough that an object which begins with a full read is never copied. Unused pages take no memory. */
const GROWTH_FACTOR = 32

export class ObjectBuilder {
  readonly #limits: Pick<FormatLimits, 'objectBytesMax' | 'blockBytesMax'>
  readonly #blocks: Block[] = []
  #buffer: Buffer = Buffer.alloc(0)
  #bytes = 0
  /** The position at which the open block begins. */
  #blockPosition = 0
  #blockMaxTimestamp = -1
  #endOffset = 0
  #batchCount = 0
  #recordCount = 0

  constructor(limits: Pick<FormatLimits, 'objectBytesMax' | 'blockBytesMax'> = FORMAT_LIMITS) {
    this.#limits = limits
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Copies batches until the object is full.
   * @param batches whole batches that follow those added before.
   * @returns the number of bytes that were taken. If it is less than offered, the object is full.
   */
  add(batches: Buffer): number {
    const { objectBytesMax, blockBytesMax } = this.#limits
    let takenBytes = 0
    while (takenBytes < batches.length) {
      const end = takenBytes + sizeOf(batches, takenBytes)
      if (this.#bytes + takenBytes > 0 && this.#bytes + end > objectBytesMax) break
      takenBytes = end
    }
    this.#reserve(this.#bytes + takenBytes)
    batches.copy(this.#buffer, this.#bytes, 0, takenBytes)
    for (let at = 0; at < takenBytes; at += sizeOf(batches, at)) {
      const size = sizeOf(batches, at)
      if (this.#bytes + size - this.#blockPosition > blockBytesMax) this.#closeBlock()
      this.#bytes += size
      this.#blockMaxTimestamp = Math.max(this.#blockMaxTimestamp, maxTimestampOf(batches, at))
      this.#endOffset = lastOffsetOf(batches, at) + 1
      this.#batchCount++
      this.#recordCount += recordCountOf(batches, at)
    }
    return takenBytes
  }

  /** Completes the object, which must not be empty. The builder must not be used afterwards. */
  async finish(hash?: HashObject): Promise<BuiltObject> {
    this.#closeBlock()
    const body = this.#buffer.subarray(0, this.#bytes)
    return {
      startOffset: baseOffsetOf(this.#buffer, 0),
      endOffset: this.#endOffset,
      bytes: this.#bytes,
      batchCount: this.#batchCount,
      recordCount: this.#recordCount,
      ...(hash === undefined ? { body, sha256: sha256Of(body) } : await hash(body)),
      maxTimestamp: this.#blocks.reduce((max, [, , maxTimestamp]) => Math.max(max, maxTimestamp), -1),
      blocks: this.#blocks,
    }
  }

  #closeBlock(): void {
    const block = this.#buffer.subarray(this.#blockPosition, this.#bytes)
    if (block.length === 0) return
    this.#blocks.push([
      baseOffsetOf(block, 0),
      block.length,
      this.#blockMaxTimestamp,
      leaderEpochOf(block, 0),
      crc32c(block),
    ])
    this.#blockPosition = this.#bytes
    this.#blockMaxTimestamp = -1
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#buffer.length) return
    const grown = Buffer.allocUnsafeSlow(Math.max(bytes, Math.min(bytes * GROWTH_FACTOR, this.#limits.objectBytesMax)))
    this.#buffer.copy(grown, 0, 0, this.#bytes)
    this.#buffer = grown
  }
}
