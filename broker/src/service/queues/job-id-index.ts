/**
 * Finds the jobs of one partition by id. It is derived from the log, on the first search and then as the log grows, and
 * holds hashes only, so a candidate must be read and compared.
 */
import { crc32c } from '@stratalog/proto/records'
import type { JobBudget } from '../../coordinator/queues/job-budget.ts'

const BUCKET_COUNT = 4096
const ENTRY_BYTES = 24

export class JobIdIndex {
  /** The offset up to which the log is indexed. */
  endOffset = 0
  readonly #budget: JobBudget
  /** Each has a hash and an offset for every entry, oldest first. */
  readonly #buckets = new Map<number, number[]>()
  #prunedEnd = 0

  constructor(budget: JobBudget) {
    this.#budget = budget
  }

  add(id: string, offset: number): void {
    const hash = hashOf(id)
    const bucket = this.#buckets.get(hash % BUCKET_COUNT)
    if (bucket === undefined) this.#buckets.set(hash % BUCKET_COUNT, [hash, offset])
    else bucket.push(hash, offset)
    this.#budget.addWaitingBytes(ENTRY_BYTES)
  }

  /** Yields the offsets of the jobs that may have this id, newest first. */
  *candidates(id: string): Generator<number, void> {
    const hash = hashOf(id)
    const bucket = [...(this.#buckets.get(hash % BUCKET_COUNT) ?? [])]
    for (let index = bucket.length - 2; index >= 0; index -= 2) if (bucket[index] === hash) yield bucket[index + 1]!
  }

  /** Forgets the jobs below `offset`, once they are worth a pass over the buckets. */
  prune(offset: number): void {
    if (offset - this.#prunedEnd < BUCKET_COUNT) return
    this.#prunedEnd = offset
    for (const bucket of this.#buckets.values()) {
      let end = 0
      while (end < bucket.length && bucket[end + 1]! < offset) end += 2
      this.#budget.addWaitingBytes((-ENTRY_BYTES * bucket.splice(0, end).length) / 2)
    }
  }
}

function hashOf(id: string): number {
  return crc32c(Buffer.from(id)) >>> 2
}
