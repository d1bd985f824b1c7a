/**
 * Sends the pointers of this broker's leaders to their followers, in one request per broker, until each has stored them.
 * A new leader sends its pointer again, which costs no request to the bucket unless a follower lacks it.
 */
import type { Pointer } from '@stratalog/bucket'
import { isStratalogError } from '@stratalog/proto'
import type { NodeId } from 'raft-ts'
import { nullOnError } from '../cluster/leader-requests.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import { BUCKET_POINTERS, type PartitionPointer } from './peer-requests.ts'
import type { TieredReplica, TieringContext } from './tiered-replica.ts'

/** What one follower has been sent. */
interface Delivery {
  accepted: Pointer | null
  /** In monotonic time. */
  notBeforeMs: number
}

interface DueDelivery {
  readonly replica: TieredReplica
  readonly pointer: Pointer
  readonly delivery: Delivery
}

const POINTERS_PER_REQUEST_MAX = 500
const RETRY_MS = 3000
/** A follower responds after this time even if it is still reading manifests. */
const ACCEPT_WAIT_MS = 3000

export class PointerExchange {
  /** Why the last pointer from a leader could not be verified; null if it could. */
  problem: string | null = null
  readonly #shared: TieringContext
  readonly #deliveries = new WeakMap<TieredReplica, Map<NodeId, Delivery>>()
  /** The brokers to which a request is in flight. */
  readonly #busyBrokerIds = new Set<number>()
  /** The replicas that are processing a pointer. */
  readonly #accepting = new Set<TieredReplica>()

  constructor(shared: TieringContext) {
    this.#shared = shared
    shared.host.requests.serve(BUCKET_POINTERS, (pointers) => this.#receive(pointers))
  }

  /** Sends the pointers of those replicas that lead, to the followers that lack them. */
  publish(replicas: Iterable<TieredReplica>): void {
    const { brokerId, clock, isUp } = this.#shared.host
    const dueByBroker = new Map<number, DueDelivery[]>()
    for (const replica of replicas) {
      const { pointer } = replica.history
      if (pointer === null || !replica.partition.isServing) continue
      for (const [node, delivery] of this.#followersOf(replica)) {
        const followerId = brokerOfNode(node)
        if (delivery.accepted === pointer || clock.monotonicMs() < delivery.notBeforeMs) continue
        if (followerId === brokerId || this.#busyBrokerIds.has(followerId) || !isUp(followerId)) continue
        const due = dueByBroker.getOrInsert(followerId, [])
        if (due.length < POINTERS_PER_REQUEST_MAX) due.push({ replica, pointer, delivery })
      }
      this.#markIfShared(replica)
    }
    for (const [followerId, due] of dueByBroker) this.#inBackground(this.#send(followerId, due))
  }

  /** Returns the deliveries to the current members, including the leader's own node. */
  #followersOf(replica: TieredReplica): ReadonlyMap<NodeId, Delivery> {
    const { voters, votersOutgoing, learners } = replica.partition.members()
    const nodes = [...voters, ...votersOutgoing, ...learners]
    const known = this.#deliveries.get(replica)
    if (known?.size === nodes.length && nodes.every((node) => known.has(node))) return known
    const updated = new Map(nodes.map((node) => [node, known?.get(node) ?? { accepted: null, notBeforeMs: 0 }]))
    this.#deliveries.set(replica, updated)
    return updated
  }

  #markIfShared(replica: TieredReplica): void {
    const { pointer, isShared } = replica.history
    if (isShared || pointer === null) return
    const { voters } = replica.partition.members()
    const deliveries = this.#deliveries.get(replica)
    const hasPointer = (node: NodeId): boolean =>
      brokerOfNode(node) === this.#shared.host.brokerId || deliveries?.get(node)?.accepted === pointer
    if (2 * voters.filter(hasPointer).length > voters.length) this.#inBackground(nullOnError(replica.markShared()))
  }

  async #send(followerId: number, due: readonly DueDelivery[]): Promise<void> {
    const { requests, clock } = this.#shared.host
    const pointers = due.map(({ replica: { partition }, pointer }) => {
      return { topicId: partition.topicId.toString('hex'), partition: partition.partition, pointer }
    })
    this.#busyBrokerIds.add(followerId)
    const results = await nullOnError(requests.send(followerId, BUCKET_POINTERS, pointers))
    this.#busyBrokerIds.delete(followerId)
    for (const [index, { replica, pointer, delivery }] of due.entries()) {
      if (results?.[index] === true) delivery.accepted = pointer
      else delivery.notBeforeMs = clock.monotonicMs() + RETRY_MS
      this.#markIfShared(replica)
    }
  }

  #receive(pointers: readonly PartitionPointer[]): Promise<readonly boolean[]> {
    const results = pointers.map(() => false)
    const accepting = pointers.map(async (each, index) => {
      const replica = this.#shared.replicaOf(each)
      if (replica !== null && !this.#accepting.has(replica)) results[index] = await this.#accept(replica, each.pointer)
    })
    return new Promise((resolve) => {
      const respond = (): void => resolve([...results])
      const cancelTimer = this.#shared.host.clock.schedule(ACCEPT_WAIT_MS, respond)
      this.#inBackground(Promise.all(accepting).finally(cancelTimer).then(respond))
    })
  }

  async #accept(replica: TieredReplica, pointer: Pointer): Promise<boolean> {
    const { topic, partition } = replica.partition
    this.#accepting.add(replica)
    try {
      const isAccepted = await replica.accept(pointer)
      this.problem = null
      return isAccepted
    } catch (error) {
      if (!isStratalogError(error)) throw error
      if (error.code === 'CANCELLED' || error.code === 'SHUTTING_DOWN') return false
      this.problem = `the manifest that the leader of ${topic}-${partition} wrote cannot be read, so no segments are removed: ${error.message}`
      this.#shared.problems.warn({ topic, partition }, "tiered storage: a leader's manifest cannot be read", error)
      return false
    } finally {
      this.#accepting.delete(replica)
    }
  }

  #inBackground(task: Promise<unknown>): void {
    void this.#shared.track(task.then(() => undefined, this.#shared.host.onFatal))
  }
}
