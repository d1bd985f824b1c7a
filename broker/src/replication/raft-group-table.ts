/**
 * The Raft groups of a broker by key, for messages of other brokers.
 *
 * Thousands of them learn of a lost broker in slices, those in use first: all at once they would hold the broker up for so long
 * that others take it for lost as well. A group that is needed before its turn learns it then.
 */
import type { Message, StepResult } from 'raft-ts'
import { type Clock, pauseOn } from '../runtime/clock.ts'

export interface AddressedGroup {
  readonly key: string
  /** Null if unknown. */
  readonly leaderId: number | null
  /** 0 = no leader ever. */
  readonly leaderEpoch: number
  /** Nobody has used it for a while. */
  readonly isQuiescent: boolean
  /** It has no leader, and elects one when it is needed. */
  readonly isDormant: boolean
  /** Null if the message waits for a read of the log, or was dropped. */
  step(message: Message<Buffer>): StepResult | null
  sendFailed(message: Message<Buffer>): void
  /** The connection to the broker was lost. */
  peerLost(brokerId: number): void
  /** The broker is connected. */
  peerUp(brokerId: number): void
}

/** A broker was lost, or is connected. */
interface News {
  readonly untold: Set<AddressedGroup>
  readonly tell: (group: AddressedGroup) => void
}

/** Groups that are told of a broker in one turn of the event loop. */
const SLICE_COUNT = 250
/** Between slices of idle groups that learn of a loss: the processor is needed for the elections of those in use just then. */
const IDLE_LOSS_PAUSE_MS = 40

export class RaftGroupTable {
  readonly #clock: Clock
  readonly #groups = new Map<string, AddressedGroup>()
  /** Connected brokers. */
  readonly #up = new Set<number>()
  /** The latest of each broker, while not all groups know it. */
  readonly #news = new Map<number, News>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  register(group: AddressedGroup): void {
    this.#groups.set(group.key, group)
  }

  /** Does nothing if another group has taken the key. */
  unregister(group: AddressedGroup): void {
    if (this.#groups.get(group.key) === group) this.#groups.delete(group.key)
    for (const { untold } of this.#news.values()) untold.delete(group)
  }

  get(key: string): AddressedGroup | undefined {
    return this.#groups.get(key)
  }

  /** Raft repeats messages that are dropped here. */
  step(message: Message<Buffer>): StepResult | null {
    const group = this.#groups.get(String(message.group))
    if (group === undefined) {
      return { kind: 'refused', reason: 'wrong-group', detail: `group ${String(message.group)} is not here` }
    }
    this.inform(group)
    return group.step(message)
  }

  /** Tells a group now what it would learn of other brokers in its turn. */
  inform(group: AddressedGroup): void {
    if (this.#news.size === 0) return
    for (const { untold, tell } of this.#news.values()) if (untold.delete(group)) tell(group)
  }

  sendFailed(message: Message<Buffer>): void {
    this.#groups.get(String(message.group))?.sendFailed(message)
  }

  isUp(brokerId: number): boolean {
    return this.#up.has(brokerId)
  }

  /** Wakes quiescent groups that need the broker. */
  peerLost(brokerId: number): void {
    this.#up.delete(brokerId)
    void this.#tellAll(brokerId, (group) => group.peerLost(brokerId), IDLE_LOSS_PAUSE_MS)
  }

  /** Wakes groups that became quiescent without their replica there. */
  peerUp(brokerId: number): void {
    this.#up.add(brokerId)
    void this.#tellAll(brokerId, (group) => group.peerUp(brokerId), 0)
  }

  all(): Iterable<AddressedGroup> {
    return this.#groups.values()
  }

  /** Ends early when there is later news of the broker, which all groups get. */
  async #tellAll(brokerId: number, tell: (group: AddressedGroup) => void, idlePauseMs: number): Promise<void> {
    const all = [...this.#groups.values()]
    const news = { untold: new Set([...all.filter(({ isQuiescent }) => !isQuiescent), ...all]), tell }
    this.#news.set(brokerId, news)
    let count = 0
    for (const group of news.untold) {
      news.untold.delete(group)
      const pauseMs = group.isQuiescent ? idlePauseMs : 0
      tell(group)
      if (++count % SLICE_COUNT === 0) await pauseOn(this.#clock, pauseMs)
      if (this.#news.get(brokerId) !== news) return
    }
    this.#news.delete(brokerId)
  }
}
