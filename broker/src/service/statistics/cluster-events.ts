/**
 * Records events that this broker observes and that no log contains: brokers that were lost or came back, and the
 * number of leader changes.
 */
import { counted } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { Clock } from '../../runtime/clock.ts'
import { RecentChanges } from './cluster-change.ts'

export interface ClusterEventsOptions {
  readonly cluster: Pick<ClusterView, 'liveness' | 'onChange' | 'takeoverCount'>
  readonly clock: Pick<Clock, 'nowMs' | 'schedule'>
}

/** Cluster changes are collected for this long before one check, because a broker failure causes thousands. */
const CHECK_DELAY_MS = 200

export class ClusterEvents {
  readonly recent: RecentChanges = new RecentChanges()
  readonly #options: ClusterEventsOptions
  /** Brokers that were up at the last check. */
  #up: ReadonlySet<number> = new Set()
  /** Brokers that have been reported as lost. */
  readonly #lost = new Set<number>()
  #takeoverCount: number
  #isCheckScheduled = false
  #unsubscribe: () => void = () => undefined

  constructor(options: ClusterEventsOptions) {
    this.#options = options
    this.#takeoverCount = options.cluster.takeoverCount
  }

  begin(): void {
    const { cluster, clock } = this.#options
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
    const { cluster, clock } = this.#options
    const atMs = clock.nowMs()
    const liveness = cluster.liveness()
    const up = new Set([...liveness].flatMap(([brokerId, { isUp }]) => (isUp ? [brokerId] : [])))
    const addEvent = (brokerId: number, text: string): void =>
      this.recent.add({ atMs, user: null, text: `Broker ${brokerId} ${text}`, place: { brokerId } })
    for (const brokerId of this.#up) {
      if (up.has(brokerId) || !liveness.has(brokerId)) continue
      this.#lost.add(brokerId)
      addEvent(brokerId, 'became unreachable')
    }
    for (const brokerId of this.#lost) {
      if (up.has(brokerId)) addEvent(brokerId, 'can be reached again')
      if (up.has(brokerId) || !liveness.has(brokerId)) this.#lost.delete(brokerId)
    }
    this.#up = up
    const count = cluster.takeoverCount - this.#takeoverCount
    this.#takeoverCount = cluster.takeoverCount
    if (count === 0) return
    const textOf = (sum: number): string => `${counted(sum, 'partition')} got a new leader`
    this.recent.addCounted({ kind: 'takeover', count, atMs, user: null, place: {}, textOf })
  }
}
