/**
 * The state of a newest-first search over all partitions of a topic: the next partition to scan, the matches so far,
 * and the resume position. Pure.
 *
 * ```
 *  partition 0   ......m.......m..|<-- searched ---->|          m: a matching record
 *  partition 1   ..m........|<-- searched ------m--->|
 * ```
 * A partition's `reachedMs` is the time back to which it has been searched: every unsearched record is that old or
 * older. The partition with the latest `reachedMs` is scanned next.
 *
 * Each partition is searched backward without gaps, and its matches are returned newest first. One offset per partition
 * is therefore enough to resume. A match that does not fit in the response is found again by the next request.
 */
import type { StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { DecodedRecord } from '../schemas/records/record-types.ts'

export interface FoundRecord {
  /** How many of its scan's records are newer. Absent outside a scan. */
  readonly newerCount?: number
  /** The record's value may be truncated. */
  readonly record: DecodedRecord
  /** The size of the whole value, or of its JSON if it was decoded; null if it is not truncated. */
  readonly valueBytes: number | null
}

export interface Match extends FoundRecord {
  readonly partition: number
}

/** The result of scanning the records before `endOffset`. */
export interface ScanResult {
  /** Sorted newest first. */
  readonly matches: readonly FoundRecord[]
  /** The start of the scanned range. All records from here to the scan's `endOffset` were examined. */
  readonly startOffset: number
  readonly recordCount: number
  readonly readBytes: number
  /** The timestamp of the oldest scanned record; null if there was none. */
  readonly oldestMs: number | null
  /** Whether no record precedes the scanned range. */
  readonly isDone: boolean
  /** The number of offsets to scan next. */
  readonly nextSpan: number
  /** The error of an unreadable batch that was skipped. */
  readonly problem: StratalogError | null
}

/** Where the search of a partition resumes: just before an offset, at the partition's end, or not at all (`done`). */
export type SearchPosition = number | 'end' | 'done'

export interface PartitionTask {
  readonly partition: number
  /** Exclusive; null = the end of the partition. */
  readonly endOffset: number | null
  /** The maximum number of offsets to scan. */
  readonly span: number
}

export interface SearchLimits {
  readonly records: number
  /** Maximum total bytes of keys, values and headers. The first match is returned even if it exceeds this limit. */
  readonly bytes: number
}

interface PartitionState {
  readonly partition: number
  position: SearchPosition
  /** Every record before the position has this timestamp or an older one, if timestamps increase with offsets. */
  reachedMs: number
  span: number
  isScanning: boolean
  /** The records from the position on that this request has examined. */
  recordCount: number
  /** Whether this request has finished scanning the partition. */
  isDoneForRequest: boolean
}

interface SortedMatch extends Match {
  /**
   * The sort key: this match's timestamp, capped at the sort key of the partition's previous match. The cap preserves
   * each partition's offset order even if its timestamps are out of order.
   */
  readonly sortMs: number
  /** The partition's `recordCount` if the next request resumes at this match. */
  readonly resumedCount: number
}

const FIRST_SPAN_OFFSETS = 100

export class SearchProgress {
  readonly #limits: SearchLimits
  readonly #partitions: Map<number, PartitionState>
  #matches: SortedMatch[] = []
  #hasDroppedMatches = false
  #hasSearched = false
  #oldestMs = Number.POSITIVE_INFINITY
  readonly #problems: StratalogError[] = []

  /**
   * @param reachedMs the timestamp back to which earlier requests have scanned all partitions; null if some partition
   * has not been scanned yet.
   */
  constructor(positions: ReadonlyMap<number, SearchPosition>, reachedMs: number | null, limits: SearchLimits) {
    this.#limits = limits
    this.#partitions = new Map(
      Array.from(positions, ([partition, position]) => {
        const state = {
          partition,
          position,
          span: FIRST_SPAN_OFFSETS,
          isScanning: false,
          recordCount: 0,
          isDoneForRequest: position === 'done',
        }
        // Partitions that have not been scanned yet come first.
        const newestMs = position === 'end' ? Number.POSITIVE_INFINITY : Number.MAX_VALUE
        return [partition, { ...state, reachedMs: reachedMs ?? newestMs }]
      }),
    )
  }

  /** Returns the next partition to scan and marks it as being scanned; null if none needs a scan now. */
  next(): PartitionTask | null {
    let next: PartitionState | null = null
    for (const state of this.#partitions.values()) {
      if (!state.isScanning && !state.isDoneForRequest && (next === null || state.reachedMs > next.reachedMs))
        next = state
    }
    if (next === null || (this.#isFull && next.reachedMs <= this.#matches.at(-1)!.sortMs)) return null
    next.isScanning = true
    const { partition, position, span } = next
    return { partition, endOffset: typeof position === 'number' ? position : null, span }
  }

  add(partition: number, scanResult: ScanResult): void {
    const state = this.#partitions.get(partition)!
    const { matches, startOffset, recordCount, oldestMs, isDone, nextSpan, problem } = scanResult
    state.isScanning = false
    this.#hasSearched = true
    // A newer match of this partition was dropped during the scan. Discard these older ones, to keep the order.
    if (state.isDoneForRequest) return
    state.position = isDone ? 'done' : startOffset
    state.isDoneForRequest = isDone
    state.span = nextSpan
    if (problem !== null) this.#problems.push(problem)
    let sortMs = state.reachedMs
    for (const match of matches) {
      sortMs = Math.min(sortMs, match.record.timestamp)
      this.#matches.push({ ...match, partition, sortMs, resumedCount: state.recordCount + (match.newerCount ?? 0) })
    }
    state.recordCount += recordCount
    if (oldestMs !== null) {
      this.#oldestMs = Math.min(this.#oldestMs, oldestMs)
      state.reachedMs = Math.min(sortMs, oldestMs)
    }
    this.#keepNewest()
  }

  /** Records that the partition cannot be searched now. */
  fail(partition: number, error: StratalogError): void {
    const state = this.#partitions.get(partition)!
    state.isScanning = false
    state.isDoneForRequest = true
    if (!error.retriable) state.position = 'done'
    this.#problems.push(error)
  }

  /** Releases a partition that was selected but not scanned. */
  release(partition: number): void {
    this.#partitions.get(partition)!.isScanning = false
  }

  /** Whether any partition was scanned. */
  get hasSearched(): boolean {
    return this.#hasSearched
  }

  get recordCount(): number {
    return [...this.#partitions.values()].reduce((sum, { recordCount }) => sum + recordCount, 0)
  }

  get problems(): readonly StratalogError[] {
    return this.#problems
  }

  /** Sorted newest first. The records of one partition are in descending offset order. */
  get matches(): readonly Match[] {
    return this.#matches
  }

  get positions(): ReadonlyMap<number, SearchPosition> {
    return new Map(Array.from(this.#partitions.values(), ({ partition, position }) => [partition, position]))
  }

  get isDone(): boolean {
    return [...this.#partitions.values()].every(({ position }) => position === 'done')
  }

  /** All records after this time were scanned, if timestamps increase with offsets; null if there is no such time. */
  get reachedMs(): number | null {
    const unfinished = [...this.#partitions.values()].filter(({ position }) => position !== 'done')
    const reachedMs = unfinished.length === 0 ? this.#oldestMs : Math.max(...unfinished.map((state) => state.reachedMs))
    return reachedMs >= 0 && reachedMs < Number.MAX_VALUE ? reachedMs : null
  }

  get #isFull(): boolean {
    return this.#hasDroppedMatches || this.#matches.length >= this.#limits.records
  }

  /** Drops matches beyond the limits. The next request finds them again. */
  #keepNewest(): void {
    this.#matches.sort((a, b) => b.sortMs - a.sortMs || a.partition - b.partition || b.record.offset - a.record.offset)
    let bytes = 0
    const fitsLimits = (match: Match, index: number): boolean => {
      bytes += sizeOf(match.record)
      return index === 0 || (index < this.#limits.records && bytes <= this.#limits.bytes)
    }
    const end = this.#matches.findIndex((match, index) => !fitsLimits(match, index))
    if (end === -1) return
    const dropped = this.#matches.splice(end)
    this.#hasDroppedMatches = true
    // Iterate oldest first, so that each partition resumes at its newest dropped match.
    for (const { partition, record, sortMs, resumedCount } of dropped.reverse()) {
      const state = this.#partitions.get(partition)!
      state.position = record.offset + 1
      state.reachedMs = sortMs
      state.recordCount = resumedCount
      state.isDoneForRequest = true
    }
  }
}

export function sizeOf({ key, value, headers }: LogRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return bytes
}
