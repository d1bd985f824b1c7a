/**
 * Keeps the cursors of responses that ended within a large batch, so that the next request for that offset need not
 * read and decompress the batch again.
 */
import type { PartitionReader } from '../fetch/partition-reader.ts'
import type { RecordCursor } from './record-cursor.ts'

/** Counted from a cursor's first parking, so that records that compaction has removed are not served for long. */
const LIFETIME_MS = 10_000

interface Parked {
  readonly cursor: RecordCursor
  readonly source: object
  readonly bytes: number
  readonly timer: NodeJS.Timeout
}

export class ParkedCursors {
  readonly #bytesMax: number
  /** Oldest first. */
  readonly #parked = new Map<string, Parked>()
  readonly #expiryMs = new WeakMap<RecordCursor, number>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  has(reader: PartitionReader): boolean {
    return this.#parked.size > 0 && this.#parked.get(reader.positionKey)?.source === reader.source
  }

  /** Returns the cursor whose next record is at the reader's position, if there is one. */
  take(reader: PartitionReader): RecordCursor | null {
    return this.has(reader) ? this.#remove(reader.positionKey) : null
  }

  park(reader: PartitionReader, cursor: RecordCursor): void {
    const { positionKey: key, source } = reader
    const bytes = cursor.memoryBytes
    if (bytes > this.#bytesMax) return
    this.#remove(key)
    while (this.#bytes + bytes > this.#bytesMax) this.#remove(this.#parked.keys().next().value!)
    const expiryMs = this.#expiryMs.getOrInsert(cursor, performance.now() + LIFETIME_MS)
    const timer = setTimeout(() => this.#remove(key), Math.max(0, expiryMs - performance.now())).unref()
    this.#parked.set(key, { cursor, source, bytes, timer })
    this.#bytes += bytes
  }

  #remove(key: string): RecordCursor | null {
    const parked = this.#parked.get(key)
    if (parked === undefined) return null
    clearTimeout(parked.timer)
    this.#parked.delete(key)
    this.#bytes -= parked.bytes
    return parked.cursor
  }
}
