/**
 * The network between simulated nodes: loss, duplication and delay are drawn for each message when it is sent.
 *
 * Links are one-way and can be cut individually; a network partition is a set of cut links. Messages sent before a cut
 * still arrive, as in a real network. A snapshot with data travels in chunks, each of which is treated like a message.
 */
import type { NodeId } from '../../core/ids.ts'
import type { Message, SnapshotMessage } from '../../core/messages.ts'
import type { Random } from './random.ts'
import type { LinkOptions } from './sim-options.ts'
import type { Timeline } from './timeline.ts'

/** Maximum delay in ms of a message that is randomly chosen to be late, which also lets later messages overtake it. */
export const LATE_MAX_MS = 10_000
/** Upper bound of node ids. The key of a link is `from * ID_RANGE + to`. */
const ID_RANGE = 1024

/** Callbacks for messages that arrive or are lost. */
export interface NetworkCallbacks {
  arrived(message: Message<number>): void
  lost(message: Message<number>): void
  /** Called for a snapshot message that has data. The callee must transfer the data in chunks. */
  snapshotSent(message: SnapshotMessage): void
}

/** The links between all nodes of a simulation. */
export class SimNetwork {
  /** The current link behaviour; faults replace and restore it. */
  link: LinkOptions
  sentCount = 0
  readonly #timeline: Timeline
  readonly #random: Random
  readonly #callbacks: NetworkCallbacks
  readonly #cutLinks: Set<number> = new Set()
  /** For each link that preserves message order, the arrival time of the last message sent. */
  readonly #lastArrival: Map<number, number> = new Map()

  constructor(timeline: Timeline, random: Random, link: LinkOptions, callbacks: NetworkCallbacks) {
    this.#timeline = timeline
    this.#random = random
    this.link = link
    this.#callbacks = callbacks
  }

  /** True if nothing sent by `from` reaches `to`. */
  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cutLinks.has(from * ID_RANGE + to)
  }

  /** Cuts the link in one direction. */
  cut(from: NodeId, to: NodeId): void {
    this.#cutLinks.add(from * ID_RANGE + to)
  }

  /** Restores all cut links. */
  heal(): void {
    this.#cutLinks.clear()
  }

  /** Sends a message. Some time later it arrives once, twice, or not at all. */
  send(message: Message<number>): void {
    this.sentCount++
    if (message.type === 'snapshot' && message.snapshot.data !== null) {
      this.#callbacks.snapshotSent(message)
      return
    }
    if (!this.transmit(message.from, message.to, () => this.#callbacks.arrived(message))) this.#callbacks.lost(message)
  }

  /** Schedules `arrive` once or twice. Returns false if the message is lost instead. */
  transmit(from: NodeId, to: NodeId, arrive: () => void): boolean {
    const { link } = this
    if (this.isCut(from, to) || this.#random.chance(link.loss)) return false
    this.#schedule(from, to, arrive, link.ordered)
    if (this.#random.chance(link.duplication)) this.#schedule(from, to, arrive, false)
    return true
  }

  #schedule(from: NodeId, to: NodeId, arrive: () => void, ordered: boolean): void {
    const { link } = this
    const random = this.#random
    let delayMs = random.between(1, link.delayMaxMs)
    if (random.chance(link.late)) {
      delayMs = random.between(100, LATE_MAX_MS)
    } else if (ordered) {
      const key = from * ID_RANGE + to
      const { now } = this.#timeline
      const arrival = Math.max(now + delayMs, this.#lastArrival.get(key) ?? 0)
      this.#lastArrival.set(key, arrival)
      delayMs = arrival - now
    }
    this.#timeline.after(delayMs, arrive)
  }
}
