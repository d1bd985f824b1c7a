/**
 * Computes traffic rates from monotonic counters. A rate is the increase since a snapshot of the counters,
 * divided by the elapsed time.
 *
 * The `minute` snapshot is renewed every minute, so that the first request for rates gets a result immediately.
 * The `recent` snapshot is renewed every few seconds, but only while rates are being requested.
 *
 * Invariant: counters that have no `samples` were 0 when the snapshots were taken.
 */
import type { SampledCounts } from '../../partition/traffic.ts'

/** Records and bytes per second. */
export interface Rates {
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
}

/** Selects one of the two snapshots of the counters. */
export type SnapshotKind = 'minute' | 'recent'

export const NO_TRAFFIC: Rates = { recordsIn: 0, bytesIn: 0, bytesOut: 0 }

/** Where each snapshot's three values start in `SampledCounts.samples`. */
const SNAPSHOT_INDEXES: Readonly<Record<SnapshotKind, number>> = { minute: 0, recent: 3 }
const SAMPLE_COUNT = 6
/** Rates over a shorter span would be noisy. */
const SPAN_MS_MIN = 2_000
/** A new `recent` snapshot is taken when both snapshots are this old. */
const RENEWAL_INTERVAL_MS = 5_000

export class TrafficRates {
  /** When each snapshot was taken, on the monotonic clock. */
  readonly #takenAtMs: Record<SnapshotKind, number>

  /** @param nowMs the monotonic time at which all counters are 0. */
  constructor(nowMs: number) {
    this.#takenAtMs = { minute: nowMs, recent: nowMs }
  }

  /** Returns the snapshot to measure from: the newer one, unless it is too recent to give a stable rate. */
  baseline(nowMs: number): SnapshotKind {
    const { minute, recent } = this.#takenAtMs
    const [newer, older] = minute > recent ? (['minute', 'recent'] as const) : (['recent', 'minute'] as const)
    return nowMs - this.#takenAtMs[newer] >= SPAN_MS_MIN ? newer : older
  }

  ratesSince(snapshot: SnapshotKind, counts: SampledCounts, nowMs: number): Rates {
    const { recordsIn, bytesIn, bytesOut, samples } = counts
    if (recordsIn === 0 && bytesOut === 0) return NO_TRAFFIC
    const at = SNAPSHOT_INDEXES[snapshot]
    const seconds = Math.max(0.001, (nowMs - this.#takenAtMs[snapshot]) / 1000)
    return {
      recordsIn: (recordsIn - (samples?.[at] ?? 0)) / seconds,
      bytesIn: (bytesIn - (samples?.[at + 1] ?? 0)) / seconds,
      bytesOut: (bytesOut - (samples?.[at + 2] ?? 0)) / seconds,
    }
  }

  /** Whether the caller should take a new `recent` snapshot now. */
  isSnapshotDue(nowMs: number): boolean {
    return nowMs - Math.max(this.#takenAtMs.minute, this.#takenAtMs.recent) >= RENEWAL_INTERVAL_MS
  }

  /** Stores the current values of all counters as the given snapshot. */
  takeSnapshot(snapshot: SnapshotKind, all: Iterable<SampledCounts>, nowMs: number): void {
    const at = SNAPSHOT_INDEXES[snapshot]
    for (const counts of all) {
      const { recordsIn, bytesIn, bytesOut } = counts
      if (recordsIn === 0 && bytesOut === 0) continue
      counts.samples ??= new Array<number>(SAMPLE_COUNT).fill(0)
      counts.samples[at] = recordsIn
      counts.samples[at + 1] = bytesIn
      counts.samples[at + 2] = bytesOut
    }
    this.#takenAtMs[snapshot] = nowMs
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
