/**
 * Stores each log's flushed end (the offset up to which the log is synced) about once per second. If very many logs
 * are busy, they take turns.
 *
 * After a power loss, recovery treats an invalid batch beyond the stored end as a torn write and truncates it. Below
 * the stored end it reports corruption. A flipped bit can therefore cause an undetected loss of at most the last second
 * of a replica's writes, or the last five seconds with 1,000 busy logs.
 *
 * Each log belongs to a Raft group. Idle groups cause neither writes nor timers. All groups share one synced write to
 * the key-value store, and nothing is queued while that store is stalled.
 */
import type { Clock } from '../runtime/clock.ts'
import { NEVER_STALLED, type WriteStall } from '../storage/recovering-store.ts'

/** A Raft group whose flushed end is stored. */
export interface RecordedGroup {
  /** Stores the flushed end if it changed and the log is not being truncated. Must not throw. */
  storeFlushedEnd(): void
}

/** Interval between two rounds of writes, in ms. */
export const FLUSHED_END_INTERVAL_MS = 1000
/** Limit on logs per round, because storing one flushed end costs as much CPU time as a small batch. */
const LOGS_PER_ROUND_MAX = 200

export class FlushedEndRecorder {
  readonly #clock: Pick<Clock, 'schedule'>
  /** Groups whose flushed end has advanced since it was stored, longest waiting first. */
  readonly #advanced = new Set<RecordedGroup>()
  readonly #stall: WriteStall
  #cancelTimer: (() => void) | null = null

  /** @param stall the stall state of the store that holds the flushed ends. */
  constructor(clock: Pick<Clock, 'schedule'>, stall: WriteStall = NEVER_STALLED) {
    this.#clock = clock
    this.#stall = stall
  }

  markAdvanced(group: RecordedGroup): void {
    this.#advanced.add(group)
    this.#schedule()
  }

  remove(group: RecordedGroup): void {
    this.#advanced.delete(group)
  }

  stop(): void {
    this.#advanced.clear()
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  #schedule(): void {
    this.#cancelTimer ??= this.#clock.schedule(FLUSHED_END_INTERVAL_MS, () => this.#store())
  }

  #store(): void {
    this.#cancelTimer = null
    if (this.#stall.stalledBy !== null) {
      this.#schedule()
      return
    }
    const due = [...this.#advanced].slice(0, LOGS_PER_ROUND_MAX)
    for (const group of due) this.#advanced.delete(group)
    if (this.#advanced.size > 0) this.#schedule()
    for (const group of due) group.storeFlushedEnd()
  }
}
