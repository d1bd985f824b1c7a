/**
 * Tracks when this broker lost contact with others. A broker that it never reached is not listed, because its downtime
 * is unknown.
 */
import type { LostBroker } from './cluster-types.ts'

export class LostBrokers {
  readonly #reached = new Set<number>()
  readonly #sinceMs = new Map<number, number>()

  /** Call whenever a connection or the metadata has changed. */
  update(brokerIds: Iterable<number>, isUp: (brokerId: number) => boolean, nowMs: number): void {
    const known = new Set(brokerIds)
    for (const brokerId of known) {
      if (isUp(brokerId)) {
        this.#reached.add(brokerId)
        this.#sinceMs.delete(brokerId)
      } else if (this.#reached.has(brokerId) && !this.#sinceMs.has(brokerId)) {
        this.#sinceMs.set(brokerId, nowMs)
      }
    }
    for (const brokerId of this.#reached) {
      if (known.has(brokerId)) continue
      this.#reached.delete(brokerId)
      this.#sinceMs.delete(brokerId)
    }
  }

  all(): LostBroker[] {
    return Array.from(this.#sinceMs, ([brokerId, sinceMs]) => ({ brokerId, sinceMs }))
  }
}
