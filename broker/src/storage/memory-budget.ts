/** The memory budget of an in-memory broker, shared by its files and its key-value store. */
import type { DiskSpace } from './file-system.ts'

export class MemoryBudget {
  readonly #bytesMax: number
  #usedBytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get space(): DiskSpace {
    return { freeBytes: Math.max(0, this.#bytesMax - this.#usedBytes), totalBytes: this.#bytesMax }
  }

  /** @returns false, without reserving anything, if fewer than `bytes` are available. */
  reserve(bytes: number): boolean {
    if (this.#usedBytes + bytes > this.#bytesMax) return false
    this.#usedBytes += bytes
    return true
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes
  }
}
