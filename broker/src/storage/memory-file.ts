/** The bytes of a file in memory, in blocks that are taken from a {@link MemoryBudget} as they are written. */
import type { MemoryBudget } from './memory-budget.ts'

const BLOCK_BYTES = 16 * 1024

export class MemoryFile {
  readonly #budget: MemoryBudget
  /** A block that was never written is null and reads as zeros. */
  #blocks: (Buffer | null)[] = []
  #length = 0

  constructor(budget: MemoryBudget) {
    this.#budget = budget
  }

  get length(): number {
    return this.#length
  }

  /** @returns bytes read; fewer only at the end. */
  read(buffer: Uint8Array, position: number): number {
    const end = Math.min(this.#length, position + buffer.length)
    for (let at = position; at < end; ) {
      const start = at % BLOCK_BYTES
      const count = Math.min(BLOCK_BYTES - start, end - at)
      const block = this.#blocks[Math.floor(at / BLOCK_BYTES)] ?? null
      if (block === null) buffer.fill(0, at - position, at - position + count)
      else buffer.set(block.subarray(start, start + count), at - position)
      at += count
    }
    return Math.max(0, end - position)
  }

  /** @returns false if the memory limit was reached; a prefix may have been written. */
  write(bytes: Uint8Array, position: number): boolean {
    for (let writtenBytes = 0; writtenBytes < bytes.length; ) {
      const at = position + writtenBytes
      const start = at % BLOCK_BYTES
      const block = this.#getOrAllocateBlock(Math.floor(at / BLOCK_BYTES))
      if (block === null) return false
      const part = bytes.subarray(writtenBytes, writtenBytes + BLOCK_BYTES - start)
      block.set(part, start)
      writtenBytes += part.length
      this.#length = Math.max(this.#length, at + part.length)
    }
    return true
  }

  /** Shortens, or extends with zeros. */
  truncate(length: number): void {
    if (length < this.#length) {
      const keptCount = Math.ceil(length / BLOCK_BYTES)
      this.#release(this.#blocks.splice(keptCount))
      if (length % BLOCK_BYTES > 0) this.#blocks[keptCount - 1]?.fill(0, length % BLOCK_BYTES)
    }
    this.#length = length
  }

  /** Frees the memory of a file that has no more readers. */
  free(): void {
    this.#release(this.#blocks)
    this.#blocks = []
    this.#length = 0
  }

  #getOrAllocateBlock(index: number): Buffer | null {
    const known = this.#blocks[index] ?? null
    if (known !== null) return known
    if (!this.#budget.reserve(BLOCK_BYTES)) return null
    const block = Buffer.alloc(BLOCK_BYTES)
    while (this.#blocks.length < index) this.#blocks.push(null)
    this.#blocks[index] = block
    return block
  }

  #release(blocks: readonly (Buffer | null)[]): void {
    this.#budget.release(BLOCK_BYTES * blocks.filter((block) => block !== null).length)
  }
}
