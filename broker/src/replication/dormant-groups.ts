/**
 * Defers the elections of leaderless Raft groups until a client needs them or they are woken in the background.
 *
 * When a whole cluster starts, no partition has a leader; when a broker fails, many lose theirs. Thousands of
 * concurrent elections would saturate the CPU for many seconds, and active partitions would queue behind ones that have
 * been idle for days. A broker with very many groups therefore leaves idle groups *dormant*: they have no leader and do
 * not campaign.
 *
 * A client request wakes the group of its partition, as does a message from a leader or candidate. The remaining groups
 * are woken in the background at a low rate, beginning with those whose preferred replica is on this broker. Background
 * wake-ups pause while clients wake many groups. A replica woken in the background would otherwise compete in the
 * election with the replica that the clients contact.
 */
import type { Tickable, TickLoop } from '../runtime/tick-loop.ts'

/** A broker with at most this many groups holds all elections concurrently, which takes a second or two. */
const DORMANCY_THRESHOLD = 1000
/** Groups woken in the background per tick. */
const WAKEUPS_PER_TICK = 10
/**
 * Background wake-ups are paused by skipping some of them, at most ten ticks' worth. This many are skipped when the
 * first group becomes dormant, which gives clients time to discover which broker to contact. The same limit bounds the
 * pause after a burst of client requests.
 */
const SKIPPED_WAKEUPS_MAX = 10 * WAKEUPS_PER_TICK

export interface DormantGroup {
  /** Whether this broker has the preferred replica. */
  readonly isPreferred: boolean
  /** Campaigns, unless a leader is known. */
  wakeUp(): void
}

export class DormantGroups implements Tickable {
  readonly #ticks: TickLoop
  readonly #groupCount: () => number
  readonly #dormancyThreshold: number
  readonly #preferred = new Set<DormantGroup>()
  readonly #others = new Set<DormantGroup>()
  /** Upcoming background wake-ups to skip, one for each group that a client has woken. */
  #wakeupsToSkip = 0

  /** @param groupCount returns the number of groups on the broker, including those not yet open. */
  constructor(ticks: TickLoop, groupCount: () => number, dormancyThreshold: number = DORMANCY_THRESHOLD) {
    this.#ticks = ticks
    this.#groupCount = groupCount
    this.#dormancyThreshold = dormancyThreshold
  }

  /** Whether this broker has enough groups to defer elections. */
  get isEnabled(): boolean {
    return this.#groupCount() > this.#dormancyThreshold
  }

  /**
   * Makes the group dormant if elections are deferred.
   * @returns whether the group is now dormant.
   */
  add(group: DormantGroup): boolean {
    if (!this.isEnabled) return false
    if (this.#preferred.size + this.#others.size === 0) this.#wakeupsToSkip = SKIPPED_WAKEUPS_MAX
    if (group.isPreferred) this.#preferred.add(group)
    else this.#others.add(group)
    this.#ticks.add(this)
    return true
  }

  has(group: DormantGroup): boolean {
    return this.#preferred.has(group) || this.#others.has(group)
  }

  /** @returns whether the group was dormant. */
  remove(group: DormantGroup): boolean {
    return this.#preferred.delete(group) || this.#others.delete(group)
  }

  /** Wakes the group if it is dormant, because a client needs it. */
  wakeOnDemand(group: DormantGroup): void {
    if (!this.remove(group)) return
    this.#wakeupsToSkip = Math.min(this.#wakeupsToSkip + 1, SKIPPED_WAKEUPS_MAX)
    group.wakeUp()
  }

  tick(): boolean {
    const wakeupCount = WAKEUPS_PER_TICK - this.#wakeupsToSkip
    this.#wakeupsToSkip = Math.max(0, -wakeupCount)
    for (let i = 0; i < wakeupCount; i++) {
      const [next] = this.#preferred.size > 0 ? this.#preferred : this.#others
      if (next === undefined) return false
      this.remove(next)
      next.wakeUp()
    }
    return true
  }
}
