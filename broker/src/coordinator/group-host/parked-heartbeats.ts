/**
 * Holds parked heartbeats, indexed both by member and by deadline. A heartbeat is parked when its response is delayed
 * until the member's state changes or a deadline passes. Each member has at most one parked heartbeat.
 */
import { invariant } from '@stratalog/proto'
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'

export interface Parked {
  readonly groupId: string
  readonly memberId: string
  /** The time by which the response must be sent, in ms. */
  readonly deadlineMs: number
}

export class ParkedHeartbeats<Heartbeat extends Parked> {
  readonly #groups = new Map<string, Map<string, Heartbeat>>()
  readonly #deadlines = new DeadlineQueue<Heartbeat>()

  put(heartbeat: Heartbeat): void {
    const { groupId, memberId } = heartbeat
    const members = this.#groups.get(groupId) ?? new Map<string, Heartbeat>()
    invariant(!members.has(memberId), () => `two heartbeats of member ${memberId} are parked`)
    this.#groups.set(groupId, members.set(memberId, heartbeat))
    this.#deadlines.schedule(heartbeat)
  }

  /** Removes and returns the member's parked heartbeat; null if it has none. */
  take(groupId: string, memberId: string): Heartbeat | null {
    const heartbeat = this.#groups.get(groupId)?.get(memberId) ?? null
    if (heartbeat !== null) this.remove(heartbeat)
    return heartbeat
  }

  /** Removes the heartbeat, and returns whether it was parked. */
  remove(heartbeat: Heartbeat): boolean {
    const { groupId, memberId } = heartbeat
    const members = this.#groups.get(groupId)
    if (members?.get(memberId) !== heartbeat) return false
    members.delete(memberId)
    if (members.size === 0) this.#groups.delete(groupId)
    this.#deadlines.remove(heartbeat)
    return true
  }

  /** Removes the heartbeats whose deadline has passed. */
  takeDue(nowMs: number): Heartbeat[] {
    const due = this.#deadlines.takeDue(nowMs)
    for (const heartbeat of due) this.remove(heartbeat)
    return due
  }

  takeAll(): Heartbeat[] {
    const all = [...this.#groups.values()].flatMap((members) => [...members.values()])
    for (const heartbeat of all) this.remove(heartbeat)
    return all
  }
}
