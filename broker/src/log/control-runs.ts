/**
 * Tracks the newest runs of consecutive control batches that readers never see: Raft's own batches and commit markers.
 *
 * All uncommitted runs and a few committed ones are kept, so that the visible end (the offset after the last committed
 * data record) is exact for any future high watermark.
 * Invariant: runs are disjoint, not adjacent, and ascending. Only the log's writer changes them.
 */
import type { Offset } from '@stratalog/proto'
import { lowerBound } from './lower-bound.ts'

/** Beyond this many runs, the oldest committed ones are dropped, because every checkpoint stores all runs. */
const RUN_COUNT_MAX = 32

/** Offsets [start, end). */
export interface ControlRun {
  readonly start: Offset
  readonly end: Offset
}

export class ControlRuns {
  #runs: ControlRun[]

  constructor(runs: readonly ControlRun[] = []) {
    this.#runs = [...runs]
  }

  /** Oldest first. */
  get runs(): readonly ControlRun[] {
    return this.#runs
  }

  /**
   * Adds control batches at the end of the log.
   * @param committedEnd runs below this offset may be dropped to stay within the limit. By default, any run may be.
   */
  add(start: Offset, end: Offset, committedEnd: number = end): void {
    const last = this.#runs.at(-1)
    if (last !== undefined && last.end === start) this.#runs[this.#runs.length - 1] = { start: last.start, end }
    else this.#runs.push({ start, end })
    if (this.#runs.length <= RUN_COUNT_MAX) return
    const committedCount = lowerBound(0, this.#runs.length, (index) => this.#runs[index]!.end <= committedEnd)
    this.#runs.splice(0, Math.min(committedCount, this.#runs.length - RUN_COUNT_MAX))
  }

  /** Returns the start of the run of control batches that contains or ends at `endOffset`; otherwise `endOffset`. */
  visibleEnd(endOffset: Offset): Offset {
    const run = this.#runs[lowerBound(0, this.#runs.length, (index) => this.#runs[index]!.start < endOffset) - 1]
    return run === undefined || run.end < endOffset ? endOffset : run.start
  }

  /** The number of control batch offsets in [from, to). */
  countBetween(from: number, to: number): number {
    return this.#runs.reduce((sum, { start, end }) => sum + Math.max(0, Math.min(end, to) - Math.max(start, from)), 0)
  }

  truncateTo(endOffset: Offset): void {
    this.#runs = this.#runs
      .filter((run) => run.start < endOffset)
      .map((run) => (run.end > endOffset ? { start: run.start, end: endOffset } : run))
  }
}
