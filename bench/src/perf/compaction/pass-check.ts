/**
 * Checks one pass, from the topic's beginning to an end fixed beforehand, for what readers of a compacted topic rely
 * on: offsets grow, updates of a key come in order, and no acknowledged update is missing.
 *
 * An update is missing when no record of its key came at its offset or later. Compaction explains that only where a
 * later update has replaced it: one beyond the pass's end, or a tombstone that is gone too.
 */
import type { KeyUpdate } from './key-writer.ts'

export interface SeenRecord {
  readonly offset: number
  readonly key: Buffer | null
  readonly value: Buffer | null
}

type UpdatesByKey = ReadonlyMap<string, KeyUpdate>

export class PassCheck {
  recordCount = 0
  #lastOffset = -1
  readonly #lastOffsets = new Map<string, number>()
  /** Number of each key's last update; tombstones have none. */
  readonly #lastSequences = new Map<string, number>()

  take({ offset, key, value }: SeenRecord): void {
    if (offset <= this.#lastOffset) throw new Error(`offset ${offset} follows ${this.#lastOffset}`)
    this.#lastOffset = offset
    this.recordCount++
    const name = key?.toString() ?? ''
    this.#lastOffsets.set(name, offset)
    if (value === null) return
    const sequence = Number.parseInt(value.toString(), 10)
    const previous = this.#lastSequences.get(name) ?? -1
    if (!(sequence > previous)) throw new Error(`update ${sequence} of ${name} at ${offset} follows ${previous}`)
    this.#lastSequences.set(name, sequence)
  }

  /**
   * Returns the updates for which the pass read no record of the same key at that offset or later. Tombstones are
   * excluded, because they may have been removed. Updates with an unknown offset (-1) are checked in the files at the end.
   */
  unseen(acknowledged: UpdatesByKey): UpdatesByKey {
    const isUnseen = ([key, { offset, value }]: [string, KeyUpdate]): boolean =>
      value !== null && (this.#lastOffsets.get(key) ?? -1) < offset
    return new Map([...acknowledged].filter(isUnseen))
  }
}

/**
 * Throws when compaction does not explain why a pass has not seen an update.
 *
 * @param newest the last update of each key, of all that were sent before the pass was over
 * @param endOffset of the pass, exclusive
 */
export function assertSuperseded(unseen: UpdatesByKey, newest: UpdatesByKey, endOffset: number): void {
  for (const [key, { sequence, offset }] of unseen) {
    const last = newest.get(key)
    const isExplained = last?.value === null || last?.offset === -1 || (last?.offset ?? 0) >= endOffset
    if (!isExplained) throw new Error(`update ${sequence} of ${key} at ${offset} is missing before ${endOffset}`)
  }
}
