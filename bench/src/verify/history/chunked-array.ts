/**
 * A sparse array of numbers, stored in chunks of typed arrays. It can hold tens of millions of numbers, and stays small
 * if few indexes are used.
 */
import { invariant } from '@stratalog/proto'

const CHUNK_LENGTH = 1 << 16
const CHUNK_MASK = CHUNK_LENGTH - 1
/** Initial length of a chunk. It is small because in a run with many partitions, most of them have few records. */
const CHUNK_LENGTH_MIN = 64

/** Unsigned 32-bit numbers, indexed from 0 to 2^32 - 1. Unset indexes return the fill value. */
export class ChunkedNumbers {
  readonly #fill: number
  readonly #chunks: (Uint32Array | undefined)[] = []
  #length = 0

  constructor(fill: number) {
    this.#fill = fill
  }

  /** One past the highest index that was set. */
  get length(): number {
    return this.#length
  }

  get(index: number): number {
    return this.#chunks[index >>> 16]?.[index & CHUNK_MASK] ?? this.#fill
  }

  set(index: number, value: number): void {
    invariant(index >>> 0 === index, () => `index ${index} is out of range`)
    const existingChunk = this.#chunks[index >>> 16]
    const at = index & CHUNK_MASK
    const chunk =
      existingChunk !== undefined && at < existingChunk.length ? existingChunk : this.#grow(index >>> 16, at + 1)
    chunk[at] = value
    if (index >= this.#length) this.#length = index + 1
  }

  /** Grows a chunk to at least `lengthMin` numbers, and to at least twice its length. */
  #grow(chunkIndex: number, lengthMin: number): Uint32Array {
    let length = CHUNK_LENGTH_MIN
    while (length < lengthMin) length *= 2
    const chunk = new Uint32Array(length).fill(this.#fill)
    chunk.set(this.#chunks[chunkIndex] ?? [])
    this.#chunks[chunkIndex] = chunk
    return chunk
  }
}
