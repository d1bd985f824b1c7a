/**
 * Records events that this broker observes and that no log contains: brokers that became unreachable or reachable
 * again, and the number of leader changes.
 */

import { pluralize } from '@stratalog/proto'
import type { ServiceContext } from '../service-context.ts'
import { RecentChanges } from './cluster-change.ts'

/** Cluster changes are collected for this long before one check, because a broker failure causes thousands. */
const CHECK_DELAY_MS = 200

export class ClusterEvents {
  readonly recent: RecentChanges = new RecentChanges()
  readonly #broker: ServiceContext
  /** Brokers that were up at the last check. */
  #up: ReadonlySet<number> = new Set()
  /** Brokers that have been reported as unreachable. */
  readonly #unreachable = new Set<number>()
  #lastLeaderChangeCount: number
  #isCheckScheduled = false
  #unsubscribe: () => void = () => undefined

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.#lastLeaderChangeCount = broker.cluster.leaderChangeCount
  }

  begin(): void {
    const { cluster, clock } = this.#broker
    this.#check()
    this.#unsubscribe = cluster.onChange(() => {
      if (this.#isCheckScheduled) return
      this.#isCheckScheduled = true
      clock.schedule(CHECK_DELAY_MS, () => {
        this.#isCheckScheduled = false
        this.#check()
      })
    })
  }

  close(): void {
    this.#unsubscribe()
  }

  #check(): void {
    const { cluster, clock } = this.#broker
    const atMs = clock.nowMs()
    const liveness = cluster.liveness()
    const up = new Set([...liveness].flatMap(([brokerId, { isUp }]) => (isUp ? [brokerId] : [])))
    const addEvent = (brokerId: number, text: string): void =>
      this.recent.add({ atMs, user: null, text: `Broker ${brokerId} ${text}`, place: { brokerId } })
    for (const brokerId of this.#up) {
      if (up.has(brokerId) || !liveness.has(brokerId)) continue
      this.#unreachable.add(brokerId)
      addEvent(brokerId, 'became unreachable')
    }
    for (const brokerId of this.#unreachable) {
      if (up.has(brokerId)) addEvent(brokerId, 'can be reached again')
      if (up.has(brokerId) || !liveness.has(brokerId)) this.#unreachable.delete(brokerId)
    }
    this.#up = up
    const count = cluster.leaderChangeCount - this.#lastLeaderChangeCount
    this.#lastLeaderChangeCount = cluster.leaderChangeCount
    if (count === 0) return
    const textOf = (sum: number): string => `${pluralize(sum, 'partition')} got a new leader`
    this.recent.addCounted({ kind: 'takeover', count, atMs, user: null, place: {}, textOf })
  }
}
