/**
 * Checks one pass, in which a consumer reads a compacted topic from its beginning to a fixed end offset. Offsets must
 * increase, the updates of a key must arrive in order, and no acknowledged update may be missing.
 *
 * An update is unseen if the pass read no record of its key at or after its offset. That is valid only if a later
 * update superseded it. The later update must be beyond the end of the pass, or be a tombstone that was also removed.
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
  readonly #lastOffsetByKey = new Map<string, number>()
  /** The sequence number of each key's last update. Tombstones carry no sequence number. */
  readonly #lastSequenceByKey = new Map<string, number>()

  checkRecord({ offset, key, value }: SeenRecord): void {
    if (offset <= this.#lastOffset) throw new Error(`offset ${offset} follows ${this.#lastOffset}`)
    this.#lastOffset = offset
    this.recordCount++
    const name = key?.toString() ?? ''
    this.#lastOffsetByKey.set(name, offset)
    if (value === null) return
    const sequence = Number.parseInt(value.toString(), 10)
    const previous = this.#lastSequenceByKey.get(name) ?? -1
    if (!(sequence > previous)) throw new Error(`update ${sequence} of ${name} at ${offset} follows ${previous}`)
    this.#lastSequenceByKey.set(name, sequence)
  }

  /**
   * Returns the updates for which the pass read no record of the same key at that offset or later. Tombstones are
   * excluded, because they may have been removed. Updates with an unknown offset (-1) are checked in the segment
   * files at the end of the run.
   */
  unseenUpdates(acknowledged: UpdatesByKey): UpdatesByKey {
    const isUnseen = ([key, { offset, value }]: [string, KeyUpdate]): boolean =>
      value !== null && (this.#lastOffsetByKey.get(key) ?? -1) < offset
    return new Map([...acknowledged].filter(isUnseen))
  }
}

/**
 * Throws when compaction does not explain why a pass has not seen an update.
 *
 * @param newest for each key, the last update that was sent before the pass ended
 * @param endOffset exclusive end offset of the pass
 */
export function assertSuperseded(unseen: UpdatesByKey, newest: UpdatesByKey, endOffset: number): void {
  for (const [key, { sequence, offset }] of unseen) {
    const last = newest.get(key)
    const isExplained = last?.value === null || last?.offset === -1 || (last?.offset ?? 0) >= endOffset
    if (!isExplained) throw new Error(`update ${sequence} of ${key} at ${offset} is missing before ${endOffset}`)
  }
}
