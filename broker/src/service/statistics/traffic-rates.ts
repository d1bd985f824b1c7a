/**
 * Computes traffic rates from monotonic counters. A *mark* is a snapshot of the counters. A rate is the increase since
 * a mark, divided by the elapsed time.
 *
 * There are two marks. The `minute` mark is renewed every minute, so that the first request for rates gets a result
 * immediately. The `recent` mark is renewed every few seconds, but only while rates are being requested.
 *
 * Invariant: counters that have no stored snapshot (`samples`) were 0 when the marks were set.
 */
import type { SampledCounts } from '../../partition/traffic.ts'

/** Records and bytes per second. */
export interface Rates {
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
}

/** Selects one of the two snapshots of the counters. */
export type Mark = 'minute' | 'recent'

export const NO_TRAFFIC: Rates = { recordsIn: 0, bytesIn: 0, bytesOut: 0 }

/** Where each mark's three values start in `SampledCounts.samples`. */
const MARK_INDEXES: Readonly<Record<Mark, number>> = { minute: 0, recent: 3 }
const MARKED_VALUE_COUNT = 6
/** Rates over a shorter span would be noisy. */
const SPAN_MS_MIN = 2_000
/** A new recent mark is set when both marks are this old. */
const RENEWAL_INTERVAL_MS = 5_000

export class TrafficRates {
  /** When each mark was set, on the monotonic clock. */
  readonly #markedMs: Record<Mark, number>

  /** @param nowMs the monotonic time at which all counters are 0. */
  constructor(nowMs: number) {
    this.#markedMs = { minute: nowMs, recent: nowMs }
  }

  /** Returns the mark to measure from: the newer one, unless it is too recent to give a stable rate. */
  baseline(nowMs: number): Mark {
    const { minute, recent } = this.#markedMs
    const [newer, older] = minute > recent ? (['minute', 'recent'] as const) : (['recent', 'minute'] as const)
    return nowMs - this.#markedMs[newer] >= SPAN_MS_MIN ? newer : older
  }

  ratesSince(mark: Mark, counts: SampledCounts, nowMs: number): Rates {
    const { recordsIn, bytesIn, bytesOut, samples } = counts
    if (recordsIn === 0 && bytesOut === 0) return NO_TRAFFIC
    const at = MARK_INDEXES[mark]
    const seconds = Math.max(0.001, (nowMs - this.#markedMs[mark]) / 1000)
    return {
      recordsIn: (recordsIn - (samples?.[at] ?? 0)) / seconds,
      bytesIn: (bytesIn - (samples?.[at + 1] ?? 0)) / seconds,
      bytesOut: (bytesOut - (samples?.[at + 2] ?? 0)) / seconds,
    }
  }

  /** Whether the caller should {@link setMark} the recent mark now. */
  isRecentMarkDue(nowMs: number): boolean {
    return nowMs - Math.max(this.#markedMs.minute, this.#markedMs.recent) >= RENEWAL_INTERVAL_MS
  }

  /** Sets the mark to the current values of all counters. */
  setMark(mark: Mark, all: Iterable<SampledCounts>, nowMs: number): void {
    const at = MARK_INDEXES[mark]
    for (const counts of all) {
      const { recordsIn, bytesIn, bytesOut } = counts
      if (recordsIn === 0 && bytesOut === 0) continue
      counts.samples ??= new Array<number>(MARKED_VALUE_COUNT).fill(0)
      counts.samples[at] = recordsIn
      counts.samples[at + 1] = bytesIn
      counts.samples[at + 2] = bytesOut
    }
    this.#markedMs[mark] = nowMs
  }
}

export function sumOfRates(all: Iterable<Rates>): Rates {
  let [recordsIn, bytesIn, bytesOut] = [0, 0, 0]
  for (const rates of all) {
    recordsIn += rates.recordsIn
    bytesIn += rates.bytesIn
    bytesOut += rates.bytesOut
  }
  return { recordsIn, bytesIn, bytesOut }
}
