/**
 * Raft groups without a leader that hold no election until somebody needs them, or their turn comes.
 *
 * When a whole cluster starts, no partition has a leader, and when a broker fails, a share of them loses theirs. Thousands of elections
 * at once would take the processors for many seconds, and the partitions in use would wait among those that nobody has touched for
 * days. So a broker with very many leaves its idle groups alone: a request of a client begins the election of that partition, a message
 * of a leader or candidate ends the wait as well, and the others follow at a pace that costs little. Those go first of which this
 * broker has the preferred replica. None has its turn while clients wake many: it would stand against the replica that they ask.
 */
import type { Tickable, TickLoop } from '../runtime/tick-loop.ts'

/** So many groups of a broker hold their elections at once, which takes a second or two. */
const AWAKE_COUNT_MAX = 1000
/** Groups whose turn comes at each tick. */
const TURNS_PER_TICK = 10
/** The turns begin after ten ticks, in which clients find out whom to ask, and rest as long at most after a burst of their requests. */
const TAKEN_TURNS_MAX = 10 * TURNS_PER_TICK

export interface DormantGroup {
  /** Whether this broker has the preferred replica. */
  readonly isPreferred: boolean
  /** Stands for election, unless a leader is known. */
  wakeUp(): void
}

export class DormantGroups implements Tickable {
  readonly #ticks: TickLoop
  readonly #groupCount: () => number
  readonly #awakeCountMax: number
  readonly #preferred = new Set<DormantGroup>()
  readonly #others = new Set<DormantGroup>()
  /** Coming turns that are left out, one for each group that a client has woken. */
  #takenTurnCount = 0

  /** @param groupCount groups of the broker, those that are not open yet among them. */
  constructor(ticks: TickLoop, groupCount: () => number, awakeCountMax: number = AWAKE_COUNT_MAX) {
    this.#ticks = ticks
    this.#groupCount = groupCount
    this.#awakeCountMax = awakeCountMax
  }

  /** Not on a broker with few groups. */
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
