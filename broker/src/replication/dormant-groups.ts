/**
 * Leaderless Raft groups that defer their election until a client needs them or their turn comes.
 *
 * When a whole cluster starts, no partition has a leader; when a broker fails, a share of them lose theirs. Thousands
 * of concurrent elections would saturate the CPU for many seconds, and active partitions would queue behind ones that
 * have been idle for days. A broker with very many groups therefore leaves idle ones dormant. A client request starts
 * the election of its partition, a message from a leader or candidate also wakes a group, and the rest wake at a low
 * rate, beginning with those whose preferred replica is on this broker. Turns are suspended while clients wake many
 * groups, because a group woken in turn would compete with the replica that the clients contact.
 */
import type { Tickable, TickLoop } from '../runtime/tick-loop.ts'

/** Up to this many groups on a broker hold their elections concurrently, which takes a second or two. */
const AWAKE_COUNT_MAX = 1000
/** Groups whose turn comes at each tick. */
const TURNS_PER_TICK = 10
/**
 * Turns begin after ten ticks, during which clients discover which broker to contact, and pause for at most as long
 * after a burst of client requests.
 */
const TAKEN_TURNS_MAX = 10 * TURNS_PER_TICK

export interface DormantGroup {
  /** Whether this broker has the preferred replica. */
  readonly isPreferred: boolean
  /** Campaigns, unless a leader is known. */
  wakeUp(): void
}

export class DormantGroups implements Tickable {
  readonly #ticks: TickLoop
  readonly #groupCount: () => number
  readonly #awakeCountMax: number
  readonly #preferred = new Set<DormantGroup>()
  readonly #others = new Set<DormantGroup>()
  /** Upcoming turns to skip, one for each group that a client has woken. */
  #takenTurnCount = 0

  /** @param groupCount returns the number of groups on the broker, including those not yet open. */
  constructor(ticks: TickLoop, groupCount: () => number, awakeCountMax: number = AWAKE_COUNT_MAX) {
    this.#ticks = ticks
    this.#groupCount = groupCount
    this.#awakeCountMax = awakeCountMax
  }

  /** False on a broker with few groups. */
  get isUsed(): boolean {
    return this.#groupCount() > this.#awakeCountMax
  }

  /** @returns whether it is dormant now. */
  add(group: DormantGroup): boolean {
    if (!this.isUsed) return false
    if (this.#preferred.size + this.#others.size === 0) this.#takenTurnCount = TAKEN_TURNS_MAX
    if (group.isPreferred) this.#preferred.add(group)
    else this.#others.add(group)
    this.#ticks.add(this)
    return true
  }

  has(group: DormantGroup): boolean {
    return this.#preferred.has(group) || this.#others.has(group)
  }

  /** @returns whether it was dormant. */
  remove(group: DormantGroup): boolean {
    return this.#preferred.delete(group) || this.#others.delete(group)
  }

  /** A client needs the group: if it is dormant, it wakes. */
  wanted(group: DormantGroup): void {
    if (!this.remove(group)) return
    this.#takenTurnCount = Math.min(this.#takenTurnCount + 1, TAKEN_TURNS_MAX)
    group.wakeUp()
  }

  tick(): boolean {
    const turnCount = TURNS_PER_TICK - this.#takenTurnCount
    this.#takenTurnCount = Math.max(0, -turnCount)
    for (let i = 0; i < turnCount; i++) {
      const [next] = this.#preferred.size > 0 ? this.#preferred : this.#others
      if (next === undefined) return false
      this.remove(next)
      next.wakeUp()
    }
    return true
  }
}
