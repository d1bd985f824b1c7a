/** What a cluster should look like, and what it tolerates. It shares no code with the planner or the health report. */

import { isInternalTopic } from '../../../metadata/topic-name.ts'
import type { Wish } from './intent-commands.ts'
import { isAssignment } from './intent-commands.ts'
import type { IntentSimOptions } from './intent-options.ts'
import { defaultFactorOf } from './intent-options.ts'

export type Dimension = 'brokers' | 'hosts' | 'zones'

export class IntentModel {
  readonly #options: IntentSimOptions

  constructor(options: IntentSimOptions) {
    this.#options = options
  }

  /** The unit of failure in which a broker runs. */
  domainOf(brokerId: number, dimension: Dimension | 'disks'): string {
    const { rack, host, disk } = this.#options.brokers[brokerId - 1]!
    return { brokers: String(brokerId), disks: `${host}/${disk}`, hosts: host, zones: rack || host }[dimension]
  }

  /** Tries all combinations of failures. `voterSets` has two lists in a joint configuration. */
  tolerance(voterSets: readonly (readonly number[])[], liveIds: readonly number[], dimension: Dimension): number {
    const survives = (ids: readonly number[], failureCount: number): boolean => {
      if (voterSets.some((voters) => 2 * voters.filter((id) => ids.includes(id)).length <= voters.length)) return false
      const without = (id: number): number[] =>
        ids.filter((other) => this.domainOf(other, dimension) !== this.domainOf(id, dimension))
      return failureCount === 0 || ids.every((id) => survives(without(id), failureCount - 1))
    }
    let count = 0
    while (survives(liveIds, count + 1)) count++
    return count
  }

  /** Says how the voters of a partition differ from a wish; null if they do not. */
  partitionProblem(
    name: string,
    brokerIds: readonly number[],
    wish: Wish,
    memberIds: readonly number[],
    isManual: boolean,
  ): string | null {
    if (isAssignment(wish)) {
      const isKept = wish.every((id) => brokerIds.includes(id) || !memberIds.includes(id))
      return isKept && brokerIds.length === wish.length ? null : `is on ${brokerIds} instead of ${wish}`
    }
    const count = wish ?? defaultFactorOf(this.#options) ?? 3
    // A topic grows by itself only onto separate disks.
    const mayStaySmall = wish === null && !isInternalTopic(name) && this.#distinctCount(memberIds, 'disks') < 3
    if (brokerIds.length !== count && !mayStaySmall) return `has the replicas ${brokerIds} instead of ${count}`
    return isManual ? null : this.#spreadProblem(brokerIds, memberIds)
  }

  /** Says how the controllers differ from the wanted number; null if they do not. */
  controllerProblem(brokerIds: readonly number[], wantedCount: number, memberIds: readonly number[]): string | null {
    const oddUpTo = (limit: number): number => Math.min(wantedCount, limit - 1 + (limit % 2))
    // The cluster adds controllers only on separate disks, but keeps those that have come to share one.
    const counts = [oddUpTo(this.#distinctCount(memberIds, 'disks')), oddUpTo(memberIds.length)]
    const hasShrunk = memberIds.length < this.#options.brokers.length
    if (!counts.slice(0, hasShrunk ? 2 : 1).includes(brokerIds.length))
      return `are ${brokerIds} instead of ${counts[0]}`
    return this.#spreadProblem(brokerIds, memberIds)
  }

  #spreadProblem(brokerIds: readonly number[], memberIds: readonly number[]): string | null {
    const crowded = (['zones', 'hosts', 'disks'] as const).find(
      (dimension) =>
        this.#distinctCount(brokerIds, dimension) <
        Math.min(brokerIds.length, this.#distinctCount(memberIds, dimension)),
    )
    return crowded === undefined ? null : `could be in more ${crowded} than on ${brokerIds}`
  }

  #distinctCount(brokerIds: readonly number[], dimension: Dimension | 'disks'): number {
    return new Set(brokerIds.map((id) => this.domainOf(id, dimension))).size
  }
}
