/**
 * Remembers which parts of a segment file a read has verified, so that further readers can be sent those bytes from the
 * page cache without another look at them. Pure.
 *
 * It covers only *plain* batches, which every client receives as they are: those with records and outside transactions.
 * A range expires, because its pages may have been evicted and read from the disk again unnoticed, as by another program.
 */
import { isControl, isTransactional, lastOffsetOf, recordCountOf, sizeOf } from '@stratalog/proto/records'

/** Whole batches between two file positions. */
export interface VerifiedRange {
  readonly start: number
  readonly end: number
  /** The offset after the last batch. */
  readonly endOffset: number
}

interface DatedRange extends VerifiedRange {
  readonly period: number
}

/** Fewer bytes are cheaper to copy than to send with a call of their own. */
export const RANGE_BYTES_MIN: number = 64 * 1024
/** A range holds for the period in which it was verified, and for the next. Only ranges of one period are joined. */
const PERIOD_MS = 150_000
/** Each reader extends one range. Beyond this many, the one that has not grown for longest is dropped. */
const RANGE_COUNT_MAX = 16

export class VerifiedRanges {
  /** The most recently extended last. */
  #ranges: DatedRange[] = []

  /** Records verified batches that begin at a file position. */
  add(batches: Buffer, position: number, nowMs: number): void {
    let runStart = 0
    let endOffset = 0
    const endRun = (runEnd: number): void => {
      if (runEnd - runStart < RANGE_BYTES_MIN) return
      this.#insert({ start: position + runStart, end: position + runEnd, endOffset, period: periodOf(nowMs) })
    }
    for (let at = 0; at < batches.length; at += sizeOf(batches, at)) {
      if (isPlain(batches, at)) endOffset = lastOffsetOf(batches, at) + 1
      else {
        endRun(at)
        runStart = at + sizeOf(batches, at)
      }
    }
    endRun(batches.length)
  }

  /** The range that contains a file position and reaches furthest; null if there is none. */
  find(position: number, nowMs: number): VerifiedRange | null {
    const period = periodOf(nowMs)
    let found: VerifiedRange | null = null
    for (const range of this.#ranges)
      if (range.start <= position && range.end > (found?.end ?? position) && Math.abs(period - range.period) <= 1)
        found = range
    return found
  }

  #insert(added: DatedRange): void {
    let joined = added
    this.#ranges = this.#ranges.filter((range) => {
      if (range.period !== added.period || range.end < added.start || range.start > added.end) return true
      joined = { ...(range.end > joined.end ? range : joined), start: Math.min(range.start, joined.start) }
      return false
    })
    this.#ranges.push(joined)
    if (this.#ranges.length > RANGE_COUNT_MAX) this.#ranges.shift()
  }
}

function periodOf(nowMs: number): number {
  return Math.floor(nowMs / PERIOD_MS)
}

function isPlain(batches: Buffer, at: number): boolean {
  return !isControl(batches, at) && !isTransactional(batches, at) && recordCountOf(batches, at) > 0
}
