/**
 * Counts the records that the demo's consumer group reads, and the duplicates among them. A partition is read in order,
 * so a record is a duplicate if its offset is not above that of the partition's previous record.
 */
import type { PrintableRecord } from '../output/record-format.ts'

const SAMPLE_COUNT = 3

export class ReadCounter {
  recordCount = 0
  bytes = 0
  duplicateCount = 0
  /** The first record of each of up to SAMPLE_COUNT partitions, as text. */
  readonly samples: string[] = []
  readonly #countsByMember = new Map<string, number>()
  readonly #lastOffsets = new Map<number, number>()

  add(member: string, { topic, partition, offset, key, value }: Omit<PrintableRecord, 'timestamp' | 'headers'>): void {
    const last = this.#lastOffsets.get(partition)
    if (last === undefined && this.samples.length < SAMPLE_COUNT) {
      this.samples.push(`${topic}-${partition}@${offset}  ${key}  ${value}`)
    }
    if (last !== undefined && offset <= last) this.duplicateCount += 1
    else this.#lastOffsets.set(partition, offset)
    this.recordCount += 1
    this.bytes += (key?.length ?? 0) + (value?.length ?? 0)
    this.#countsByMember.set(member, this.countOf(member) + 1)
  }

  countOf(member: string): number {
    return this.#countsByMember.get(member) ?? 0
  }
}
