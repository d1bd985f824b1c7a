/**
 * Looks up a broker's Raft groups by key, to route messages from other brokers.
 *
 * When a broker is lost, the groups are notified a few hundred at a time, active groups first. Notifying thousands at
 * once would block this broker for so long that others would consider it lost too. A group that is needed earlier is
 * notified on demand.
 */
import type { Message, StepResult } from 'raft-ts'
import { type Clock, sleepOn } from '../runtime/clock.ts'

/** The part of a Raft group that this table uses. */
export interface RoutableGroup {
  readonly key: string
  /** Null if unknown. */
  readonly leaderId: number | null
  /** 0 if the group has never had a leader. */
  readonly leaderEpoch: number
  /** Whether the group has been idle for a while. */
  readonly isQuiescent: boolean
  /** Whether the group has no leader and elects one on demand. */
  readonly isDormant: boolean
  /** Handles a Raft message. Returns null if the message is dropped, or deferred until a log read completes. */
  step(message: Message<Buffer>): StepResult | null
  sendFailed(message: Message<Buffer>): void
  /** Called when the connection to a broker is lost. */
  peerLost(brokerId: number): void
  /** Called when a broker is connected. */
  peerUp(brokerId: number): void
}

/** The loss or connection of a broker, with the groups that have not been notified of it yet. */
interface PeerEvent {
  readonly pending: Set<RoutableGroup>
  readonly notify: (group: RoutableGroup) => void
}

/** Groups notified per turn of the event loop. */
const GROUPS_PER_SLICE = 250
/**
 * When a broker is lost, idle groups are notified in slices with this pause between them. The pause leaves CPU time for
 * the elections of active groups.
 */
const IDLE_LOSS_PAUSE_MS = 40

export class RaftGroupTable {
  readonly #clock: Clock
  readonly #groups = new Map<string, RoutableGroup>()
  /** Connected brokers. */
  readonly #connectedBrokerIds = new Set<number>()
  /** The latest event of each broker, until all groups have been notified. */
  readonly #peerEvents = new Map<number, PeerEvent>()

  /** By broker id: its last known run, and `connectionCount` when it last connected. */
  readonly #connections = new Map<number, { readonly run: string | null; readonly at: number }>()
  /** How often other brokers have connected. */
  connectionCount = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  register(group: RoutableGroup): void {
    this.#groups.set(group.key, group)
  }

  /** Removes the group. If another group has since been registered under its key, that group stays. */
  unregister(group: RoutableGroup): void {
    if (this.#groups.get(group.key) === group) this.#groups.delete(group.key)
    for (const { pending } of this.#peerEvents.values()) pending.delete(group)
  }

  get(key: string): RoutableGroup | undefined {
    return this.#groups.get(key)
  }

  /** Routes a message to its group. Raft resends messages that are dropped here. */
  step(message: Message<Buffer>): StepResult | null {
    const group = this.#groups.get(String(message.group))
    if (group === undefined) {
      return { kind: 'refused', reason: 'wrong-group', detail: `group ${String(message.group)} is not here` }
    }
    this.deliverPeerEvents(group)
    return group.step(message)
  }

  /** Delivers pending broker events to one group immediately. */
  deliverPeerEvents(group: RoutableGroup): void {
    if (this.#peerEvents.size === 0) return
    for (const { pending, notify } of this.#peerEvents.values()) if (pending.delete(group)) notify(group)
  }

  sendFailed(message: Message<Buffer>): void {
    this.#groups.get(String(message.group))?.sendFailed(message)
  }

  /** `connectionCount` when the broker last connected, in either direction. */
  connectedAt(brokerId: number): number {
    return this.#connections.get(brokerId)?.at ?? 0
  }

  /** Must be called before the messages of a broker's run are routed. They can arrive before the broker is up. */
  peerAdmitted(brokerId: number, run: string): void {
    if (this.#connections.get(brokerId)?.run !== run)
      this.#connections.set(brokerId, { run, at: ++this.connectionCount })
  }

  isUp(brokerId: number): boolean {
    return this.#connectedBrokerIds.has(brokerId)
  }

  /** Notifies all groups that the broker is lost. This wakes the quiescent groups that need it. */
  peerLost(brokerId: number): void {
    this.#connectedBrokerIds.delete(brokerId)
    void this.#notifyAll(brokerId, (group) => group.peerLost(brokerId), IDLE_LOSS_PAUSE_MS)
  }

  /**
   * Notifies all groups that the broker is connected. This wakes the groups that became quiescent while their replica
   * on that broker was unreachable.
   */
  peerUp(brokerId: number): void {
    this.#connectedBrokerIds.add(brokerId)
    this.#connections.set(brokerId, { run: this.#connections.get(brokerId)?.run ?? null, at: ++this.connectionCount })
    void this.#notifyAll(brokerId, (group) => group.peerUp(brokerId), 0)
  }

  all(): Iterable<RoutableGroup> {
    return this.#groups.values()
  }

  /** Notifies all groups. Stops early if a newer event for the broker supersedes this one. */
  async #notifyAll(brokerId: number, notify: (group: RoutableGroup) => void, idlePauseMs: number): Promise<void> {
    const all = [...this.#groups.values()]
    const event = { pending: new Set([...all.filter(({ isQuiescent }) => !isQuiescent), ...all]), notify }
    this.#peerEvents.set(brokerId, event)
    let count = 0
    for (const group of event.pending) {
      event.pending.delete(group)
      const pauseMs = group.isQuiescent ? idlePauseMs : 0
      notify(group)
      if (++count % GROUPS_PER_SLICE === 0) await sleepOn(this.#clock, pauseMs)
      if (this.#peerEvents.get(brokerId) !== event) return
    }
    this.#peerEvents.delete(brokerId)
  }
}
