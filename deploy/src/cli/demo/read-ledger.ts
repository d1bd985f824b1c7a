/**
 * Counts the records that the demo's group reads, and duplicates. A partition is read in order, so an offset that is
 * not above the partition's previous one is a duplicate.
 */
import type { PrintableRecord } from '../output/record-format.ts'

const SAMPLE_COUNT = 3

export class ReadCounter {
  recordCount = 0
  bytes = 0
  repeatedCount = 0
  /** The first record of some partitions, as text. */
  readonly samples: string[] = []
  readonly #counts = new Map<string, number>()
  readonly #lastOffsets = new Map<number, number>()

  add(member: string, { topic, partition, offset, key, value }: Omit<PrintableRecord, 'timestamp' | 'headers'>): void {
    const last = this.#lastOffsets.get(partition)
    if (last === undefined && this.samples.length < SAMPLE_COUNT) {
      this.samples.push(`${topic}-${partition}@${offset}  ${key}  ${value}`)
    }
    if (last !== undefined && offset <= last) this.repeatedCount += 1
    else this.#lastOffsets.set(partition, offset)
    this.recordCount += 1
    this.bytes += (key?.length ?? 0) + (value?.length ?? 0)
    this.#counts.set(member, this.countOf(member) + 1)
  }

  countOf(member: string): number {
    return this.#counts.get(member) ?? 0
  }
}
