/**
 * The operator of the scenario `admin`: sends administrative changes to chosen brokers, counts their outcomes, and
 * restores the cluster to five brokers and three replicas per partition after each fault.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient, isStratalogError, type PartitionDescription } from '@stratalog/client'
import { type ChaosCluster, replaceBroker } from '../broker/chaos-cluster.ts'
import { clusterProblems, type WatchedPartition } from '../broker/cluster-health.ts'
import { ChangeCounts, type ChangeKind, type Outcome } from './change-counts.ts'

type Admin = Client['admin']

const REPLICA_COUNT = 3
const CALL_TIMEOUT_MS = 8000
const POLL_INTERVAL_MS = 1000
/** Errors after which a change may still take effect. */
const UNKNOWN_OUTCOME_ERRORS: ReadonlySet<string> = new Set(['REQUEST_TIMED_OUT', 'NETWORK_EXCEPTION', 'SHUTTING_DOWN'])

export class Operator {
  readonly counts = new ChangeCounts()
  readonly #cluster: ChaosCluster
  readonly #log: (line: string) => void
  /** Brokers whose decommission was requested, and which may therefore leave the cluster. */
  readonly #mayLeave = new Set<number>()

  constructor(cluster: ChaosCluster, log: (line: string) => void) {
    this.#cluster = cluster
    this.#log = log
  }

  /** Returns one broker's response, or null after an error. */
  async query<Result>(brokerId: number, call: (admin: Admin) => Promise<Result>): Promise<Result | null> {
    try {
      return await this.#call(brokerId, call)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return null
    }
  }

  /** Returns the partition as one broker sees it, or null if that broker does not respond. */
  async describe(brokerId: number, { topic, partition }: WatchedPartition): Promise<PartitionDescription | null> {
    const described = await this.query(brokerId, (admin) => admin.describePartitions({ topics: [topic] }))
    return described?.find((each) => each.partition === partition) ?? null
  }

  /** Sends a change to one broker, without retrying a refusal. Returns whether it was accepted. */
  async change(
    kind: ChangeKind,
    detail: string,
    brokerId: number,
    call: (admin: Admin) => Promise<unknown>,
  ): Promise<boolean> {
    let outcome: Outcome = 'accepted'
    let reason = ''
    try {
      await this.#call(brokerId, call)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      outcome = UNKNOWN_OUTCOME_ERRORS.has(error.code) ? 'unknown' : 'refused'
      reason = ` (${error.code}: ${error.message})`
    }
    this.counts.add(kind, outcome)
    this.#log(`  ${kind} ${detail}, sent to broker ${brokerId}: ${outcome}${reason}`)
    return outcome === 'accepted'
  }

  /** Decommissions a broker, unless it is a controller without a successor: the quorum would shrink permanently. */
  async decommission(brokerId: number, viaId: number): Promise<boolean> {
    const quorum = await this.query(viaId, (admin) => admin.describeQuorum({ retryTimeoutMs: 0 }))
    const description = await this.query(viaId, (admin) => admin.describeCluster())
    if (quorum === null || description === null) return false
    const isController = (id: number): boolean => quorum.voters.some((voter) => voter.brokerId === id)
    const hasSuccessor = description.brokers.some((each) => each.state === 'running' && !isController(each.brokerId))
    if (isController(brokerId) && !hasSuccessor) return false
    this.#mayLeave.add(brokerId)
    return await this.change('decommission', `of ${brokerId}`, viaId, (admin) => admin.decommissionBroker(brokerId))
  }

  /** Ends all faults of links and processes. A broker that was removed in the meantime fails to start. */
  async heal(): Promise<void> {
    await this.#cluster.proxy?.setRules([])
    for (const broker of this.#cluster.brokers) broker.resume()
    const starts = this.#cluster.brokers.map(async (broker) => {
      try {
        await broker.start()
      } catch (error) {
        if (!this.#mayLeave.has(broker.brokerId)) throw error
      }
    })
    await Promise.all(starts)
  }

  /**
   * Waits until all moves and decommissions have ended and the cluster is healthy. Meanwhile it replaces removed
   * brokers and restores the replication factor. Throws after `timeoutMs`.
   */
  async restore(partitions: readonly WatchedPartition[], random: () => number, timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs
    for (;;) {
      await this.#replaceRemovedBrokers(random)
      const problems = await clusterProblems(this.#cluster, partitions)
      if (problems.length === 0) return
      if (performance.now() > deadlineMs) {
        throw new Error(`the cluster has not recovered after ${timeoutMs} ms: ${problems.join('; ')}`)
      }
      await this.#restoreReplicationFactors([...new Set(partitions.map(({ topic }) => topic))])
      await sleep(POLL_INTERVAL_MS)
    }
  }

  async #replaceRemovedBrokers(random: () => number): Promise<void> {
    if (this.#mayLeave.size === 0) return
    const description = await this.#cluster.client.admin.describeCluster().catch(() => null)
    for (const brokerId of this.#mayLeave) {
      if (description === null || description.brokers.some((each) => each.brokerId === brokerId)) continue
      this.#mayLeave.delete(brokerId)
      const newId = random() < 0.5 ? brokerId : Math.max(...this.#cluster.ids) + 1
      await replaceBroker(this.#cluster, brokerId, newId)
      this.counts.add('new-broker', 'accepted')
      this.#log(`  broker ${brokerId} was removed; broker ${newId} has joined with an empty data directory`)
    }
  }

  /** Skips topics with a move in progress or without a leader, so that it cannot hide such an anomaly. */
  async #restoreReplicationFactors(topics: readonly string[]): Promise<void> {
    const { admin } = this.#cluster.client
    try {
      const described = await admin.describePartitions({ topics })
      for (const name of topics) {
        const partitions = described.filter(({ topic }) => topic === name)
        if (partitions.some(({ leaderId, targetReplicas }) => leaderId === null || targetReplicas.length > 0)) continue
        if (partitions.every(({ replicas }) => replicas.length === REPLICA_COUNT)) continue
        await admin.changeReplicationFactor({ name, replicationFactor: REPLICA_COUNT })
      }
    } catch (error) {
      if (!isStratalogError(error)) throw error
    }
  }

  /** Uses a new client, which knows no other broker that it could turn to. */
  async #call<Result>(brokerId: number, call: (admin: Admin) => Promise<Result>): Promise<Result> {
    const { address } = this.#cluster.broker(brokerId).options
    await using client = createClient({ bootstrap: address, clientId: 'operator', requestTimeoutMs: CALL_TIMEOUT_MS })
    return await call(client.admin)
  }
}
