/**
 * Caches a broker's fetch sessions, within limits on the number of sessions and on their total partitions.
 *
 * To make space for a session, the cache evicts idle sessions, and then smaller sessions that have reached a minimum
 * age (see EVICTION_MS). If that does not free enough capacity, the session is not admitted and its client continues
 * with full fetch requests. Plain LRU eviction is avoided because, with too many active clients, every session would be
 * evicted before its next use.
 */

export interface CachedSession {
  /** The number of partitions. */
  readonly size: number
  close(): void
}

export interface SessionLimits {
  readonly sessionCountMax: number
  readonly partitionCountMax: number
}

interface Slot<Session> {
  readonly id: number
  readonly owner: string
  readonly session: Session
  readonly createdMs: number
  lastUsedMs: number
  /** The session's size as last counted in the cache's partition total. */
  size: number
}

/**
 * The time without a request after which a session counts as idle. It is also the minimum age at which an active
 * session can be evicted in favor of a larger one.
 */
export const EVICTION_MS = 120_000

export class SessionCache<Session extends CachedSession> {
  readonly #limits: SessionLimits
  readonly #randomId: () => number
  /** Least recently used first. */
  readonly #slots = new Map<number, Slot<Session>>()
  #partitionCount = 0
  #evictionCount = 0

  /** @param randomId returns a positive 32-bit integer. Ids are random so that none is valid after a restart. */
  constructor(limits: SessionLimits, randomId: () => number) {
    this.#limits = limits
    this.#randomId = randomId
  }

  get sessionCount(): number {
    return this.#slots.size
  }

  get partitionCount(): number {
    return this.#partitionCount
  }

  get evictionCount(): number {
    return this.#evictionCount
  }

  /** Null if there is no such session, or it belongs to another principal. */
  get(id: number, owner: string): Session | null {
    const slot = this.#slots.get(id)
    return slot?.owner === owner ? slot.session : null
  }

  /** @returns the session's id; null if it is not admitted. */
  add(session: Session, owner: string, nowMs: number): number | null {
    const { size } = session
    if (!this.#evictFor(size, nowMs)) return null
    let id = this.#randomId()
    while (this.#slots.has(id)) id = this.#randomId()
    this.#insert({ id, owner, session, createdMs: nowMs, lastUsedMs: nowMs, size })
    return id
  }

  /**
   * Records a request, which may have changed the session's size.
   * @returns false if the session has outgrown the limit and was evicted.
   */
  touch(id: number, nowMs: number): boolean {
    const slot = this.#slots.get(id)!
    this.#unlink(slot)
    slot.lastUsedMs = nowMs
    slot.size = slot.session.size
    if (this.#evictFor(slot.size, nowMs)) {
      this.#insert(slot)
      return true
    }
    slot.session.close()
    this.#evictionCount++
    return false
  }

  /** Closes the session, if it exists and belongs to `owner`. */
  remove(id: number, owner: string): void {
    const slot = this.#slots.get(id)
    if (slot?.owner !== owner) return
    this.#unlink(slot)
    slot.session.close()
  }

  /** Frees capacity for one more session of `size` partitions. Evicts nothing if it cannot free enough. */
  #evictFor(size: number, nowMs: number): boolean {
    let excessSessions = this.#slots.size + 1 - this.#limits.sessionCountMax
    let excessPartitions = this.#partitionCount + size - this.#limits.partitionCountMax
    const fits = (): boolean => excessSessions <= 0 && excessPartitions <= 0
    if (fits()) return true
    const victims: Slot<Session>[] = []
    for (const slot of this.#evictable(size, nowMs)) {
      victims.push(slot)
      excessSessions--
      excessPartitions -= slot.size
      if (fits()) break
    }
    if (!fits()) return false
    for (const { id, owner } of victims) this.remove(id, owner)
    this.#evictionCount += victims.length
    return true
  }

  /**
   * Yields eviction candidates: idle sessions first, then smaller active ones. The active sessions that are yielded
   * have fewer than `size` partitions in total, so replacing them increases the number of cached partitions.
   */
  *#evictable(size: number, nowMs: number): Generator<Slot<Session>> {
    const smaller: Slot<Session>[] = []
    for (const slot of this.#slots.values()) {
      if (nowMs - slot.lastUsedMs > EVICTION_MS) yield slot
      else if (nowMs - slot.createdMs > EVICTION_MS && slot.size < size) smaller.push(slot)
    }
    let total = 0
    for (const slot of smaller.sort((a, b) => a.size - b.size)) {
      total += slot.size
      if (total >= size) return
      yield slot
    }
  }

  #insert(slot: Slot<Session>): void {
    this.#slots.set(slot.id, slot)
    this.#partitionCount += slot.size
  }

  #unlink(slot: Slot<Session>): void {
    this.#slots.delete(slot.id)
    this.#partitionCount -= slot.size
  }
}
