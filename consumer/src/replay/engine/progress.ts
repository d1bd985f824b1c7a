/**
 * The progress of a replay: totals over its finished and active splits (offset ranges of one partition), the recent
 * rate, and the estimated time left. The caller passes in the current time.
 */
import type { ReplaySplit } from '../manifest.ts'
import { countsBy, type SplitCounts } from './thread-messages.ts'

export interface ReplayProgress extends SplitCounts {
  /** The number of offsets in the plan. */
  readonly plannedOffsetCount: number
  /** The number of offsets read so far, including by earlier runs. */
  readonly doneOffsetCount: number
  readonly splitCount: number
  readonly doneSplitCount: number
  /** The completed fraction: `doneOffsetCount / plannedOffsetCount`, 0..1. */
  readonly share: number
  /** Averaged over the last few seconds. */
  readonly recordsPerSecond: number
  readonly bytesPerSecond: number
  /** null until a rate is known. */
  readonly timeLeftMs: number | null
  readonly elapsedMs: number
  /** The splits being read, with the offset that each has reached. */
  readonly active: readonly { readonly splitId: string; readonly position: number }[]
}

const RATE_WINDOW_MS = 5_000

interface Sample {
  readonly atMs: number
  readonly offsetCount: number
  readonly counts: SplitCounts
}

export class ProgressMeter {
  readonly #splits: ReadonlyMap<string, ReplaySplit>
  readonly #startedAtMs: number
  readonly #plannedOffsetCount: number
  readonly #active = new Map<string, { counts: SplitCounts; position: number }>()
  readonly #samples: Sample[] = []
  #doneCounts: SplitCounts = countsBy(() => 0)
  #doneOffsetCount = 0
  #doneSplitCount = 0

  constructor(splits: readonly ReplaySplit[], nowMs: number) {
    this.#splits = new Map(splits.map((split) => [split.id, split]))
    this.#startedAtMs = nowMs
    this.#plannedOffsetCount = splits.reduce((sum, split) => sum + split.endOffset - split.startOffset, 0)
  }

  recordProgress(splitId: string, counts: SplitCounts, position: number): void {
    this.#active.set(splitId, { counts, position })
  }

  /** Records a finished split, of this run or an earlier one. */
  recordDone(splitId: string, counts: SplitCounts): void {
    const split = this.#splits.get(splitId)
    this.#active.delete(splitId)
    this.#doneCounts = addCounts(this.#doneCounts, counts)
    this.#doneOffsetCount += split === undefined ? 0 : split.endOffset - split.startOffset
    this.#doneSplitCount++
  }

  snapshot(nowMs: number): ReplayProgress {
    let counts = this.#doneCounts
    let doneOffsetCount = this.#doneOffsetCount
    for (const [splitId, { counts: each, position }] of this.#active) {
      counts = addCounts(counts, each)
      doneOffsetCount += position - (this.#splits.get(splitId)?.startOffset ?? position)
    }
    const rates = this.#rates({ atMs: nowMs, offsetCount: doneOffsetCount, counts })
    const remainingOffsetCount = this.#plannedOffsetCount - doneOffsetCount
    return {
      ...counts,
      plannedOffsetCount: this.#plannedOffsetCount,
      doneOffsetCount,
      splitCount: this.#splits.size,
      doneSplitCount: this.#doneSplitCount,
      share: this.#plannedOffsetCount === 0 ? 1 : doneOffsetCount / this.#plannedOffsetCount,
      recordsPerSecond: rates.records,
      bytesPerSecond: rates.bytes,
      timeLeftMs:
        remainingOffsetCount === 0 ? 0 : rates.offsets > 0 ? (remainingOffsetCount / rates.offsets) * 1000 : null,
      elapsedMs: nowMs - this.#startedAtMs,
      active: [...this.#active].map(([splitId, { position }]) => ({ splitId, position })),
    }
  }

  /** Returns the rates per second over the last `RATE_WINDOW_MS`, or since the first call if that is shorter. */
  #rates(now: Sample): { offsets: number; records: number; bytes: number } {
    const samples = this.#samples
    samples.push(now)
    while (samples.length > 2 && samples[1]!.atMs < now.atMs - RATE_WINDOW_MS) samples.shift()
    const first = samples[0]!
    const seconds = (now.atMs - first.atMs) / 1000
    if (seconds <= 0) return { offsets: 0, records: 0, bytes: 0 }
    const rate = (countOf: (sample: Sample) => number): number => Math.max(0, (countOf(now) - countOf(first)) / seconds)
    return {
      offsets: rate(({ offsetCount }) => offsetCount),
      records: rate(({ counts }) => counts.recordCount),
      bytes: rate(({ counts }) => counts.readBytes),
    }
  }
}

export function addCounts(a: SplitCounts, b: SplitCounts): SplitCounts {
  return countsBy((name) => a[name] + b[name])
}
