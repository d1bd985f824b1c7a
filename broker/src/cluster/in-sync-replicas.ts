/**
 * Knows at any broker which replicas are behind, so that Metadata responses list only those that are in sync.
 *
 * Only a partition's leader knows that. The leaders are queried when a client needs the information and it is too old,
 * so an idle cluster exchanges nothing.
 */
import { brokersWith } from '../metadata/sites.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import { waitAtMost } from '../runtime/clock.ts'
import { LoopSlices } from '../runtime/loop-slices.ts'
import type { BrokerContext } from './broker-context.ts'
import { replicasOf } from './broker-report.ts'
import { nullOnError } from './leader-requests.ts'
import { LAGGING_REPLICAS, type LaggingRow } from './peer-requests.ts'

/** The maximum age of a leader's report. It is lower while replicas are behind, because tools wait for them. */
const AGE_MS_MAX = { inSync: 1000, behind: 250 }
/** A leader that takes longer delays no response: its previous report is used. */
const WAIT_MS_MAX = 250

interface Report {
  /** By partition: the brokers whose replicas are behind. */
  lagging: ReadonlyMap<string, readonly number[]>
  /** In monotonic time; infinite while a query is in flight. */
  expiresAtMs: number
  /** Resolves when the latest query has ended or taken too long. */
  refreshed: Promise<unknown>
}

export class InSyncReplicas {
  readonly #context: BrokerContext
  readonly #isUp: (brokerId: number) => boolean
  /** By leader. */
  readonly #reports = new Map<number, Report>()

  constructor(context: BrokerContext, isUp: (brokerId: number) => boolean) {
    this.#context = context
    this.#isUp = isUp
    context.requests.serve(LAGGING_REPLICAS, () => this.#localRows())
  }

  /** Brings the leaders' reports up to date. Never rejects. */
  async refresh(): Promise<void> {
    const { image, clock } = this.#context
    const refreshes = brokersWith(image(), 'active', 'switching').map(({ brokerId }) => {
      const report = this.#reports.getOrInsert(brokerId, {
        lagging: new Map(),
        expiresAtMs: 0,
        refreshed: Promise.resolve(),
      })
      if (clock.monotonicMs() >= report.expiresAtMs) {
        report.refreshed = waitAtMost(clock, WAIT_MS_MAX, this.#query(brokerId, report))
      }
      return report.refreshed
    })
    await Promise.all(refreshes)
  }

  /** The brokers whose replicas are behind, as of the last {@link refresh}; none if the partition has no leader. */
  laggingBrokers(topicId: string, partition: number, leaderId: number | null): readonly number[] {
    const lagging = leaderId === null ? undefined : this.#reports.get(leaderId)?.lagging
    return lagging?.size ? (lagging.get(raftGroupKey(topicId, partition)) ?? []) : []
  }

  async #query(brokerId: number, report: Report): Promise<void> {
    report.expiresAtMs = Number.POSITIVE_INFINITY
    try {
      const rows = this.#isUp(brokerId)
        ? await nullOnError(this.#context.requests.send(brokerId, LAGGING_REPLICAS, null))
        : []
      if (rows !== null)
        report.lagging = new Map(rows.map(([id, partition, ids]) => [raftGroupKey(id, partition), ids]))
    } finally {
      const ageMsMax = report.lagging.size === 0 ? AGE_MS_MAX.inSync : AGE_MS_MAX.behind
      report.expiresAtMs = this.#context.clock.monotonicMs() + ageMsMax
    }
  }

  async #localRows(): Promise<LaggingRow[]> {
    const { registry, image } = this.#context
    const rows: LaggingRow[] = []
    const slices = new LoopSlices()
    for (const replica of registry.all()) {
      const turn = slices.take()
      if (turn !== null) await turn
      if (!replica.isServing) continue
      const topic = image().topicsByName.get(replica.topic)
      const assigned = topic?.partitions[replica.partition]
      if (topic === undefined || assigned === undefined) continue
      if (assigned.replicas.length === 1 && assigned.target === null) continue
      const { highWatermark } = replica.bounds()
      // A replica that has just connected has sent no message yet, but may have the whole log.
      const inSync: number[] = replica
        .replicaStates()
        .filter((each) => each.role === 'voter' && (each.isLive ? each.isCaughtUp : each.matchOffset >= highWatermark))
        .map(({ nodeId }) => brokerOfNode(nodeId))
      const lagging = replicasOf(assigned).flatMap(({ brokerId }) => (inSync.includes(brokerId) ? [] : brokerId))
      if (lagging.length > 0) rows.push([topic.topicId, replica.partition, lagging])
    }
    return rows
  }
}
