/**
 * Detects records whose processing takes too long, and pauses of the whole process.
 *
 * Time is counted in ticks, each capped at twice the normal interval, so that a process pause does not count as a
 * stalled handler. The entry that tracks a delivered record takes its start time from `nowMs`, which changes only at a
 * tick, so that delivering a record need not read the system clock.
 */
import type { stratalog } from '@stratalog/proto'
import type { GroupPartition } from './group-partition.ts'
import type { DeliveredEntry } from './offset-tracker.ts'
import type { ResolvedSubscribeOptions } from './subscribe-options.ts'

/**
 * A record that is still being processed after this time is reported to the coordinator, even if `maxProcessingTimeMs`
 * is higher.
 */
const REPORT_AFTER_MS = 5_000
/** After a pause of this fraction of the session timeout, the process must verify that it is still a member. */
const LONG_PAUSE_FRACTION = 0.5

export type StalledEntry = readonly [GroupPartition, DeliveredEntry]

export class StalledHandlerDetector {
  readonly #tickMs: number
  readonly #options: ResolvedSubscribeOptions
  readonly #partitions: () => Iterable<GroupPartition>
  readonly #onStalled: (stalled: readonly StalledEntry[]) => void
  readonly #onLongPause: () => void
  readonly #onTick: () => void
  #timer: NodeJS.Timeout | null = null
  #lastTickMs = 0
  /** The detector's clock: the time for which the process has been running, excluding pauses, in ms. */
  nowMs = 0

  /**
   * @param onStalled called with the entries that have exceeded `maxProcessingTimeMs`. Each is reported only once.
   * @param onLongPause called after a long process pause, before the other callbacks of that tick.
   */
  constructor(
    options: ResolvedSubscribeOptions,
    partitions: () => Iterable<GroupPartition>,
    onStalled: (stalled: readonly StalledEntry[]) => void,
    onLongPause: () => void,
    onTick: () => void,
  ) {
    this.#options = options
    this.#partitions = partitions
    this.#onStalled = onStalled
    this.#onLongPause = onLongPause
    this.#onTick = onTick
    this.#tickMs = Math.max(10, Math.min(500, Math.floor(options.maxProcessingTimeMs / 8)))
  }

  start(): void {
    this.#lastTickMs = performance.now()
    this.#timer = setInterval(() => this.#tick(), this.#tickMs)
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
  }

  ageMs(entry: DeliveredEntry): number {
    return entry.sinceMs === null ? 0 : this.nowMs - entry.sinceMs
  }

  /** For heartbeats: the oldest record in progress of each partition, if it is old enough to be reported. */
  stalls(): stratalog.v1.MemberStall.$Properties[] {
    const reportAfterMs = Math.min(REPORT_AFTER_MS, this.#options.maxProcessingTimeMs)
    const stalls: stratalog.v1.MemberStall.$Properties[] = []
    for (const { topicPartition, tracker } of this.#partitions()) {
      let oldest: DeliveredEntry | null = null
      for (const entry of tracker?.processing ?? []) {
        if (oldest === null || this.ageMs(entry) > this.ageMs(oldest)) oldest = entry
      }
      if (oldest === null || this.ageMs(oldest) < reportAfterMs) continue
      stalls.push({ ...topicPartition, offset: oldest.offset, forMs: Math.round(this.ageMs(oldest)) })
    }
    return stalls
  }

  #tick(): void {
    const nowMs = performance.now()
    const { maxProcessingTimeMs, sessionTimeoutMs } = this.#options
    if (nowMs - this.#lastTickMs >= this.#tickMs + sessionTimeoutMs * LONG_PAUSE_FRACTION) this.#onLongPause()
    this.nowMs += Math.min(nowMs - this.#lastTickMs, this.#tickMs * 2)
    this.#lastTickMs = nowMs
    const stalled: StalledEntry[] = []
    for (const partition of this.#partitions()) {
      for (const entry of partition.tracker?.processing ?? []) {
        if (entry.isStallReported || this.ageMs(entry) < maxProcessingTimeMs) continue
        entry.isStallReported = true
        stalled.push([partition, entry])
      }
    }
    if (stalled.length > 0) this.#onStalled(stalled)
    this.#onTick()
  }
}
