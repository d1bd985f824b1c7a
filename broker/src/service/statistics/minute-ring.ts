/**
 * A fixed-size ring buffer of recent values, with one row per minute.
 *
 * Minutes count from 1970. Invariant: the ring holds the minutes from `end - length` to `end`, and all values of a
 * minute that was skipped are unknown.
 */
import { invariant } from '@stratalog/proto'

/** The values of one minute, one per column; null = unknown. */
export type MinuteRow = readonly (number | null)[]

export class MinuteRing {
  /** The number of minutes (rows). */
  readonly length: number
  /** The number of values per row. */
  readonly width: number
  /** Row by row; NaN is unknown. */
  readonly #values: Float32Array
  #end = 0

  /**
   * @param width the number of values per row.
   * @param length the number of minutes.
   */
  constructor(width: number, length: number) {
    this.width = width
    this.length = length
    this.#values = new Float32Array(width * length).fill(Number.NaN)
  }

  /** One past the newest minute; 0 while there is none. */
  get end(): number {
    return this.#end
  }

  /** Sets the values of a minute, which may be an earlier one. A minute that is too old for the ring is ignored. */
  put(minute: number, row: MinuteRow): void {
    invariant(row.length === this.width, 'a row must have a value for each column')
    if (minute < this.#end - this.length) return
    this.#advance(minute + 1)
    const at = this.#indexOf(minute)
    for (const [column, value] of row.entries()) this.#values[at + column] = value ?? Number.NaN
  }

  /** Copies from `other` the minutes for which this ring has no values. */
  fillFrom(other: MinuteRing): void {
    for (let minute = Math.max(0, other.end - other.length); minute < other.end; minute++) {
      if (!this.isKnown(minute) && other.isKnown(minute)) this.put(minute, other.row(minute))
    }
  }

  /** Whether any value of the minute is known. */
  isKnown(minute: number): boolean {
    for (let column = 0; column < this.width; column++) {
      if (this.at(minute, column) !== null) return true
    }
    return false
  }

  row(minute: number): MinuteRow {
    return Array.from({ length: this.width }, (_, column) => this.at(minute, column))
  }

  at(minute: number, column: number): number | null {
    if (minute >= this.#end || minute < this.#end - this.length) return null
    const value = this.#values[this.#indexOf(minute) + column]!
    return Number.isNaN(value) ? null : value
  }

  /** The rows from a minute on, as bytes for another broker: 32-bit floats, little-endian. */
  encode(fromMinute: number): { readonly fromMinute: number; readonly rows: Buffer } {
    const from = Math.max(fromMinute, this.#end - this.length, 0)
    const rows = Buffer.alloc(Math.max(0, this.#end - from) * this.width * 4)
    let at = 0
    for (let minute = from; minute < this.#end; minute++) {
      for (const value of this.row(minute)) at = rows.writeFloatLE(value ?? Number.NaN, at)
    }
    return { fromMinute: from, rows }
  }

  /** Creates a ring of this ring's size from the output of {@link encode}. Rows that are too old for it are dropped. */
  decode(fromMinute: number, rows: Buffer): MinuteRing {
    const ring = new MinuteRing(this.width, this.length)
    const rowBytes = this.width * 4
    for (let at = 0; at + rowBytes <= rows.length; at += rowBytes) {
      const row = Array.from({ length: this.width }, (_, column) => rows.readFloatLE(at + column * 4))
      ring.put(fromMinute + at / rowBytes, row)
    }
    return ring
  }

  #advance(end: number): void {
    if (end <= this.#end) return
    const from = Math.max(this.#end, end - this.length)
    for (let minute = from; minute < end; minute++) {
      const at = this.#indexOf(minute)
      this.#values.fill(Number.NaN, at, at + this.width)
    }
    this.#end = end
  }

  #indexOf(minute: number): number {
    return (minute % this.length) * this.width
  }
}
