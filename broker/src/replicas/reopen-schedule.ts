/**
 * Schedules the reopening of failed replicas with exponential backoff, doubling from 1 s up to a minute. Jitter
 * shortens each delay by up to half, so that the replicas of one disk do not all reopen together. Ten minutes after the
 * last attempt, the delay is reset to 1 s. No I/O.
 */
import { exponentialDelayMs, withJitter } from '@stratalog/proto/waiting'

const BACKOFF = { initialMs: 1000, maxMs: 60_000 }
const RESET_AFTER_MS = 600_000

interface Attempt {
  /** The number of earlier attempts. */
  readonly count: number
  readonly dueMs: number
}

/** Keeps one entry for each replica that has failed. */
export class ReopenSchedule {
  readonly #random: () => number
  /** The next attempt for each replica. */
  readonly #attempts = new Map<string, Attempt>()

  /** @param random returns numbers in [0, 1). */
  constructor(random: () => number) {
    this.#random = random
  }

  /** Whether to reopen the failed replica now. If so, this call counts as an attempt and schedules the next one. */
  isDue(replica: string, nowMs: number): boolean {
    const next = this.#attempts.get(replica)
    // If the clock was set back, an attempt may be due further ahead than the maximum delay.
    const isScheduleValid =
      next !== undefined && nowMs - next.dueMs < RESET_AFTER_MS && next.dueMs - nowMs <= BACKOFF.maxMs
    if (!isScheduleValid) {
      this.#scheduleAttempt(replica, 0, nowMs)
      return false
    }
    if (nowMs < next.dueMs) return false
    this.#scheduleAttempt(replica, next.count + 1, nowMs)
    return true
  }

  #scheduleAttempt(replica: string, count: number, nowMs: number): void {
    const delayMs = withJitter(exponentialDelayMs(count + 1, BACKOFF), 1 - this.#random())
    this.#attempts.set(replica, { count, dueMs: nowMs + delayMs })
  }

  /** Called when the replica is removed from this broker. */
  remove(replica: string): void {
    this.#attempts.delete(replica)
  }
}
