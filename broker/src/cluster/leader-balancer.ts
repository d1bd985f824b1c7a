/**
 * Transfers leadership of the partitions that this broker leads: to the preferred leader, or to any other replica if
 * this broker is drained, its disk is full or has a fault, or its certificate has expired.
 *
 * The target must be a live, caught-up voter, so a transfer takes only a message or two. The number of transfers per
 * check is limited, because clients have to look up each new leader. After a disk fault they cannot wait.
 */
import type { TransferResult } from 'raft-ts'
import type { MetadataImage, PartitionImage } from '../metadata/metadata-image.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode, nodeOfReplica } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { eligibleLeaders } from './eligible-leaders.ts'
import { partitionImageOf } from './replica-reconciler.ts'

export interface BalancedPartition {
  /** The topic's 16-byte id. */
  readonly topicId: Buffer
  readonly partition: number
  /** The replication state of each replica; empty if this broker is not the leader. */
  replicaStates(): readonly ReplicaState[]
  transferLeadership(nodeId: number): TransferResult
}

/** Interval between checks for partitions whose preferred leader is another broker. */
const BALANCE_INTERVAL_MS = 5000
/** Check interval while this broker is drained, has a disk fault or its certificate has expired. */
const DRAIN_INTERVAL_MS = 200
/** Check interval while this broker's disk is full. */
const FULL_DISK_INTERVAL_MS = 1000
/** Maximum number of transfers per check. */
const TRANSFERS_MAX = 50

type Context = Pick<BrokerContext, 'brokerId' | 'clock' | 'image'>

/** The conditions that make a live broker a poor leader. */
export interface BrokerConditions {
  /** Whether a broker has enough disk space to accept writes. */
  readonly acceptsRecords: (brokerId: number) => boolean
  readonly hasDiskFault: (brokerId: number) => boolean
  readonly hasExpiredCertificate: (brokerId: number) => boolean
}

export class LeaderBalancer {
  readonly #context: Context
  readonly #conditions: BrokerConditions
  readonly #ledPartitions: () => Iterable<BalancedPartition>
  readonly close: () => void
  #sinceBalanceMs = 0

  /** @param ledPartitions returns the partitions that this broker leads and serves. */
  constructor(context: Context, conditions: BrokerConditions, ledPartitions: () => Iterable<BalancedPartition>) {
    this.#context = context
    this.#conditions = conditions
    this.#ledPartitions = ledPartitions
    this.close = context.clock.every(DRAIN_INTERVAL_MS, () => this.#tick())
  }

  #tick(): void {
    this.#sinceBalanceMs += DRAIN_INTERVAL_MS
    const { image, brokerId } = this.#context
    const isDiskCheckDue = this.#sinceBalanceMs % FULL_DISK_INTERVAL_MS === 0
    const { acceptsRecords, hasDiskFault, hasExpiredCertificate } = this.#conditions
    const hasValidCertificate = (node: number): boolean => !hasExpiredCertificate(brokerOfNode(node))
    const isFull = isDiskCheckDue && !acceptsRecords(brokerId)
    if (isDrainedOrDecommissioning(image(), brokerId) || hasDiskFault(brokerId) || isFull) {
      // A leader with an expired certificate still serves open connections, so it is the last resort.
      this.#transfer((candidates) => candidates.find(hasValidCertificate) ?? candidates[0] ?? null)
    } else if (hasExpiredCertificate(brokerId)) {
      this.#transfer((candidates) => candidates.find(hasValidCertificate) ?? null)
    } else if (this.#sinceBalanceMs >= BALANCE_INTERVAL_MS) {
      this.#sinceBalanceMs = 0
      this.#transfer(
        (candidates, preferred) =>
          candidates.find((node) => brokerOfNode(node) === preferred && hasValidCertificate(node)) ?? null,
      )
    }
  }

  /**
   * Starts leadership transfers for the partitions that this broker should not lead.
   * @param choose picks one of the eligible nodes, which are in order of preference; null for none.
   */
  #transfer(choose: (candidates: readonly number[], preferred: number) => number | null): void {
    const { image, brokerId } = this.#context
    const currentImage = image()
    const { acceptsRecords, hasDiskFault, hasExpiredCertificate } = this.#conditions
    const isUrgent = hasDiskFault(brokerId)
    // A drained broker that can store its writes is better than one that cannot.
    const mayLead = (id: number): boolean =>
      (isUrgent || !isDrainedOrDecommissioning(currentImage, id)) && acceptsRecords(id)
    if (![...currentImage.brokers.keys()].some((id) => id !== brokerId && mayLead(id))) return
    let startedCount = 0
    for (const partition of this.#ledPartitions()) {
      const partitionImage = partitionImageOf(currentImage, partition)
      const preferred = partitionImage?.replicas[0]?.brokerId
      if (partitionImage === null || preferred === undefined) continue
      if (preferred === brokerId && !isUrgent && mayLead(brokerId) && !hasExpiredCertificate(brokerId)) continue
      const candidates = successorsOf(partitionImage, partition.replicaStates(), brokerId).filter(
        (node) => brokerOfNode(node) !== brokerId && mayLead(brokerOfNode(node)),
      )
      const undrained = candidates.filter((node) => !isDrainedOrDecommissioning(currentImage, brokerOfNode(node)))
      const target = choose(undrained.length > 0 ? undrained : candidates, preferred)
      if (target === null || partition.transferLeadership(target).kind !== 'started') continue
      if (++startedCount >= TRANSFERS_MAX && !isUrgent) return
    }
  }
}

/**
 * The replicas that could take over, in order of preference. Those that a move removes come last, and only while it
 * waits for a new replica: afterwards they would hand leadership back, and the move would never end.
 */
function successorsOf(
  { replicas, target }: PartitionImage,
  states: readonly ReplicaState[],
  leaderId: number,
): number[] {
  const eligible = eligibleLeaders(states, leaderId).map(({ nodeId }) => nodeId)
  const wanted = (target ?? replicas).map(nodeOfReplica)
  const staying = wanted.filter((node) => eligible.includes(node))
  const isCopying = states.some(({ nodeId, role, isCaughtUp, isStandby }) => {
    return role === 'learner' && !isCaughtUp && (isStandby !== true || wanted.includes(nodeId))
  })
  return isCopying ? [...staying, ...eligible.filter((node) => !staying.includes(node))] : staying
}

/** Whether a broker should lead nothing: it is being drained or decommissioned. */
export function isDrainedOrDecommissioning(image: MetadataImage, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId)
  return broker !== undefined && (broker.isDrained || broker.isDecommissioning)
}
