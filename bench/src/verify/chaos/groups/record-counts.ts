/** Tracks which records were written and how often each was processed. Uses two bytes of memory per offset. */
import { invariant } from '@stratalog/proto'

const OFFSET_MAX = 2 ** 28
const COUNT_MAX = 255
const CAPACITY_MIN = 1024

class PartitionCounts {
  written = new Uint8Array(CAPACITY_MIN)
  processed = new Uint8Array(CAPACITY_MIN)

  ensureCapacity(offset: number): void {
    invariant(
      offset >= 0 && offset < OFFSET_MAX,
      () => `offset ${offset} exceeds the number of records that a run writes`,
    )
    if (offset < this.written.length) return
    const capacity = Math.max(offset + 1, this.written.length * 2)
    this.written = resizedCopy(this.written, capacity)
    this.processed = resizedCopy(this.processed, capacity)
  }
}

export class RecordCounts {
  readonly #partitions = new Map<number, PartitionCounts>()
  writtenCount = 0
  processedCount = 0
  /** Number of times that records were processed again. */
  duplicateCount = 0

  markWritten(partition: number, firstOffset: number, count: number): void {
    const counts = this.#countsOf(partition)
    counts.ensureCapacity(firstOffset + count - 1)
    counts.written.fill(1, firstOffset, firstOffset + count)
    this.writtenCount += count
  }

  markProcessed(partition: number, offset: number): void {
    const counts = this.#countsOf(partition)
    counts.ensureCapacity(offset)
    const previousCount = counts.processed[offset]!
    if (previousCount > 0) this.duplicateCount++
    if (previousCount < COUNT_MAX) counts.processed[offset] = previousCount + 1
    this.processedCount++
  }

  /** Ranges of records that were written and never processed. */
  *missing(): Generator<{ readonly partition: number; readonly firstOffset: number; readonly count: number }> {
    for (const [partition, { written, processed }] of this.#partitions) {
      let firstOffset: number | null = null
      for (let offset = 0; offset <= written.length; offset++) {
        const isMissing = written[offset] === 1 && processed[offset] === 0
        if (isMissing) firstOffset ??= offset
        else if (firstOffset !== null) {
          yield { partition, firstOffset, count: offset - firstOffset }
          firstOffset = null
        }
      }
    }
  }

  #countsOf(partition: number): PartitionCounts {
    let counts = this.#partitions.get(partition)
    if (counts === undefined) {
      counts = new PartitionCounts()
      this.#partitions.set(partition, counts)
    }
    return counts
  }
}

function resizedCopy(bytes: Uint8Array<ArrayBuffer>, capacity: number): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(capacity)
  larger.set(bytes)
  return larger
}
