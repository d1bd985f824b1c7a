/**
 * The topics into which a backup is being restored. They get no new standby replicas, and a new leader waits for the next
 * batch, because a control batch would take an offset that the backup needs. Each hold expires, so that an interrupted
 * restore leaves none behind.
 */
import type { Clock } from '../runtime/clock.ts'

const HOLD_MS = 30_000

export class RestoreHolds {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** By topic name, in monotonic time. */
  readonly #endsMs = new Map<string, number>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Starts, renews or ends the holds. The topics need not exist yet. */
  set(topics: readonly string[], isHeld: boolean): void {
    const nowMs = this.#clock.monotonicMs()
    for (const topic of topics) this.#endsMs.set(topic, isHeld ? nowMs + HOLD_MS : nowMs)
    for (const [topic, endMs] of this.#endsMs) if (endMs <= nowMs) this.#endsMs.delete(topic)
  }

  has(topic: string): boolean {
    return this.#clock.monotonicMs() < (this.#endsMs.get(topic) ?? Number.NEGATIVE_INFINITY)
  }
}
