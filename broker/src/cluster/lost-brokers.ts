/**
 * Tracks when this broker lost contact with others. A broker that it never reached is not listed, because its downtime
 * is unknown.
 */
import type { LostBroker } from './cluster-types.ts'

export class LostBrokers {
  readonly #everReachedIds = new Set<number>()
  readonly #lostSinceMs = new Map<number, number>()

  /** Call whenever a connection or the metadata has changed. */
  update(brokerIds: Iterable<number>, isUp: (brokerId: number) => boolean, nowMs: number): void {
    const known = new Set(brokerIds)
    for (const brokerId of known) {
      if (isUp(brokerId)) {
        this.#everReachedIds.add(brokerId)
        this.#lostSinceMs.delete(brokerId)
      } else if (this.#everReachedIds.has(brokerId) && !this.#lostSinceMs.has(brokerId)) {
        this.#lostSinceMs.set(brokerId, nowMs)
      }
    }
    for (const brokerId of this.#everReachedIds) {
      if (known.has(brokerId)) continue
      this.#everReachedIds.delete(brokerId)
      this.#lostSinceMs.delete(brokerId)
    }
  }

  all(): LostBroker[] {
    return Array.from(this.#lostSinceMs, ([brokerId, sinceMs]) => ({ brokerId, sinceMs }))
  }
}
