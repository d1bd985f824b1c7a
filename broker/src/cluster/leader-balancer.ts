/**
 * Transfers leadership of the partitions that this broker leads: to the preferred leader, or to any other replica if
 * this broker is drained or its disk is full.
 *
 * The target must be a live, caught-up voter, so a transfer takes only a message or two. Only a few run at a time,
 * because clients have to look up each new leader.
 */
import type { TransferResult } from 'raft-ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { isEligibleLeader } from './eligible-leaders.ts'
import { partitionImageOf } from './replica-reconciler.ts'

export interface BalancedPartition {
  /** 16 bytes. */
  readonly topicId: Buffer
  readonly partition: number
  /** Empty if this broker is not the leader. */
  replicaStates(): readonly ReplicaState[]
  transferLeadership(nodeId: number): TransferResult
}

/** Interval between checks for partitions whose preferred leader is another broker. */
const BALANCE_INTERVAL_MS = 5000
/** Check interval while this broker is drained. */
const DRAIN_INTERVAL_MS = 200
/** Check interval while this broker's disk is full. */
const FULL_DISK_INTERVAL_MS = 1000
/** Maximum number of transfers per check. */
const TRANSFERS_MAX = 50

type Context = Pick<BrokerContext, 'brokerId' | 'clock' | 'image'>

export class LeaderBalancer {
  readonly #context: Context
  readonly #takesRecords: (brokerId: number) => boolean
  readonly #led: () => Iterable<BalancedPartition>
  readonly #cancel: () => void
  #sinceBalanceMs = 0

  /**
   * @param takesRecords whether a broker has enough disk space to accept writes.
   * @param led partitions that this broker leads and serves.
   */
  constructor(context: Context, takesRecords: (brokerId: number) => boolean, led: () => Iterable<BalancedPartition>) {
    this.#context = context
    this.#takesRecords = takesRecords
    this.#led = led
    this.#cancel = context.clock.every(DRAIN_INTERVAL_MS, () => this.#tick())
  }

  close(): void {
    this.#cancel()
  }

  #tick(): void {
    this.#sinceBalanceMs += DRAIN_INTERVAL_MS
    const { image, brokerId } = this.#context
    const isDue = this.#sinceBalanceMs % FULL_DISK_INTERVAL_MS === 0
    if (isLeaving(image(), brokerId) || (isDue && !this.#takesRecords(brokerId))) {
      this.#transfer((candidates) => candidates[0] ?? null)
    } else if (this.#sinceBalanceMs >= BALANCE_INTERVAL_MS) {
      this.#sinceBalanceMs = 0
      this.#transfer((candidates, preferred) => candidates.find((node) => brokerOfNode(node) === preferred) ?? null)
    }
  }

  /** @param choose picks one of the eligible nodes, which are in order of preference; null for none. */
  #transfer(choose: (candidates: readonly number[], preferred: number) => number | null): void {
    const { image, brokerId } = this.#context
    const now = image()
    const mayLead = (id: number): boolean => !isLeaving(now, id) && this.#takesRecords(id)
    if (![...now.brokers.keys()].some((id) => id !== brokerId && mayLead(id))) return
    let begun = 0
    for (const partition of this.#led()) {
      const wanted = partitionImageOf(now, partition)
      const preferred = wanted?.replicas[0]?.brokerId
      if (wanted === null || preferred === undefined) continue
      if (preferred === brokerId && mayLead(brokerId)) continue
      const order = (wanted.target ?? wanted.replicas).map((replica) => replica.brokerId)
      const candidates = partition
        .replicaStates()
        .filter(isEligibleLeader)
        .map(({ nodeId }) => nodeId)
        .filter((node) => brokerOfNode(node) !== brokerId && mayLead(brokerOfNode(node)))
        .sort((a, b) => order.indexOf(brokerOfNode(a)) - order.indexOf(brokerOfNode(b)))
      const target = choose(candidates, preferred)
      if (target === null || partition.transferLeadership(target).kind !== 'started') continue
      if (++begun >= TRANSFERS_MAX) return
    }
  }
}

/** Whether a broker should lead nothing: it is being drained or decommissioned. */
export function isLeaving(image: MetadataImage, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId)
  return broker !== undefined && (broker.isDrained || broker.isDecommissioning)
}
