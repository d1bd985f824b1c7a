/**
 * Keeps one MinuteRing (a ring buffer with one row of statistics per minute) for each name, such as a topic or group.
 * A ring is created when its name becomes active, and dropped once it holds only idle minutes. If there are too many
 * names, only the most active get a ring; the others' history is unknown.
 */
import { MinuteRing, type MinuteRow } from './minute-ring.ts'

export interface MinuteRingsOptions {
  /** The row for a minute without activity. */
  readonly idleRow: MinuteRow
  /** The number of minutes in each ring. */
  readonly length: number
  /** The maximum number of rings. */
  readonly countMax: number
}

export class MinuteRings {
  readonly #options: MinuteRingsOptions
  readonly #rings = new Map<string, MinuteRing>()
  /** From this minute on, every name without a ring is known to have been idle. */
  #idleFromMinute = Number.POSITIVE_INFINITY
  #end = 0

  constructor(options: MinuteRingsOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#rings.size
  }

  /** One past the newest minute. */
  get end(): number {
    return this.#end
  }

  row(name: string, minute: number): MinuteRow {
    const ring = this.#rings.get(name)
    if (ring !== undefined) return ring.row(minute)
    const { idleRow } = this.#options
    return minute >= this.#idleFromMinute && minute < this.#end ? idleRow : idleRow.map(() => null)
  }

  /**
   * Records a minute, which must be later than the last recorded one.
   * @param rows one row for each name that was active in that minute.
   */
  put(minute: number, rows: ReadonlyMap<string, MinuteRow>): void {
    const { idleRow, length } = this.#options
    // Minutes that were not recorded are unknown.
    if (minute !== this.#end) this.#idleFromMinute = minute
    for (const [name, ring] of this.#rings) {
      if (rows.has(name)) continue
      ring.put(minute, idleRow)
      if (isIdle(ring, idleRow)) this.#rings.delete(name)
    }
    const kept = this.#enforceRingLimit(rows)
    for (const [name, row] of kept) {
      const ring = this.#rings.get(name) ?? new MinuteRing(idleRow.length, length)
      if (ring.end === 0) {
        for (let earlier = Math.max(this.#idleFromMinute, minute - length + 1); earlier < minute; earlier++) {
          ring.put(earlier, idleRow)
        }
      }
      ring.put(minute, row)
      this.#rings.set(name, ring)
    }
    this.#end = minute + 1
    if (kept.size < rows.size) this.#idleFromMinute = this.#end
  }

  /** Returns the rows that get a ring. Over the limit, keeps the most active names and evicts all other rings. */
  #enforceRingLimit(rows: ReadonlyMap<string, MinuteRow>): ReadonlyMap<string, MinuteRow> {
    const { countMax } = this.#options
    const isNew = ([name]: readonly [string, MinuteRow]): boolean => !this.#rings.has(name)
    if (this.#rings.size + [...rows].filter(isNew).length <= countMax) return rows
    const largest = [...rows].sort(([, a], [, b]) => largestValue(b) - largestValue(a)).slice(0, countMax)
    const kept = new Map(largest)
    for (const name of this.#rings.keys()) {
      if (!kept.has(name)) this.#rings.delete(name)
    }
    this.#idleFromMinute = this.#end
    return kept
  }
}

function largestValue(row: MinuteRow): number {
  return row.reduce<number>((most, value) => Math.max(most, value ?? 0), 0)
}

function isIdle(ring: MinuteRing, idle: MinuteRow): boolean {
  for (let minute = ring.end - ring.length; minute < ring.end; minute++) {
    const row = ring.row(minute)
    if (row.some((value, column) => value !== null && value !== idle[column])) return false
  }
  return true
}
