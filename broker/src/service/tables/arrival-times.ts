/**
 * Estimates when the records of a partition were committed, from periodic samples of its end offset. Unlike record
 * timestamps, these times do not depend on producers. Memory is bounded: older samples are merged into coarser ones.
 */

/** The records from the previous span's end to this one's were committed in (`fromMs`, `toMs`]. */
interface Span {
  readonly endOffset: number
  readonly fromMs: number
  readonly toMs: number
}

/** What else is known about the time at which a record was committed, in ms since 1970. Null if unknown. */
export interface ArrivalBounds {
  readonly afterMs: number | null
  readonly notAfterMs: number | null
}

const SPAN_COUNT_MAX = 48

export class ArrivalTimes {
  #spans: Span[]
  #sampledMs: number

  /** @param logEndOffset the records below it were written at an unknown time before `nowMs`. */
  constructor(logEndOffset: number, nowMs: number) {
    this.#spans = [{ endOffset: logEndOffset, fromMs: Number.NEGATIVE_INFINITY, toMs: nowMs }]
    this.#sampledMs = nowMs
  }

  /** @param logEndOffset includes uncommitted records. It decreases if the log is truncated. */
  sample(committedEnd: number, logEndOffset: number, nowMs: number): void {
    const truncatedIndex = this.#spans.findIndex(({ endOffset }) => endOffset > logEndOffset)
    if (truncatedIndex !== -1) {
      const kept = { ...this.#spans[truncatedIndex]!, endOffset: logEndOffset }
      this.#spans = [...this.#spans.slice(0, truncatedIndex), kept]
    }
    if (committedEnd > this.#spans.at(-1)!.endOffset) {
      this.#spans.push({ endOffset: committedEnd, fromMs: Math.min(this.#sampledMs, nowMs), toMs: nowMs })
      if (this.#spans.length > SPAN_COUNT_MAX) this.#mergeTwoSpans(nowMs)
    }
    this.#sampledMs = nowMs
  }

  /**
   * Assumes that the records of a span arrived evenly and the last one at its end. So a single record on an idle topic
   * is dated to when it was seen, and the first of many to the lower bound.
   */
  estimate(offset: number, { afterMs, notAfterMs }: ArrivalBounds): number {
    const span = this.#spans.find(({ endOffset }) => endOffset > offset)
    if (span === undefined) return this.#sampledMs
    const latestMs = Math.min(span.toMs, notAfterMs ?? Number.POSITIVE_INFINITY)
    const earliestMs = Math.max(span.fromMs, afterMs ?? Number.NEGATIVE_INFINITY)
    if (earliestMs >= latestMs || !Number.isFinite(earliestMs)) return latestMs
    return earliestMs + (latestMs - earliestMs) / (span.endOffset - offset)
  }

  /** Merges the neighbors that together are the shortest relative to their age. The first span is never merged. */
  #mergeTwoSpans(nowMs: number): void {
    const spans = this.#spans
    const costOf = (index: number): number => {
      const { toMs } = spans[index + 1]!
      return (toMs - spans[index]!.fromMs) / Math.max(1, nowMs - toMs)
    }
    let best = 1
    for (let index = 2; index < spans.length - 1; index++) if (costOf(index) < costOf(best)) best = index
    spans.splice(best, 2, { ...spans[best + 1]!, fromMs: spans[best]!.fromMs })
  }
}
