/** Builds the balancer's view of the cluster from the latest reports of brokers and leaders. It does no I/O. */
import type { BalancedBroker, BalancedDisk, BalancedPartition } from '../../controller/balance/balance-types.ts'
import { failureDomainOf } from '../../controller/failure-domains.ts'
import { acceptsNewReplicas } from '../../controller/placement.ts'
import { partitionKey } from '../../metadata/balance-image.ts'
import { type MetadataImage, type PartitionImage, replicaOnBroker } from '../../metadata/metadata-image.ts'
import { roleOf } from '../../metadata/sites.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { BrokerStatus, PartitionProblemKind, PartitionStatus } from '../cluster-types.ts'

export interface BalanceSurvey {
  readonly brokers: readonly BalancedBroker[]
  readonly partitions: readonly BalancedPartition[]
  /** The number of partitions with a move in progress. */
  readonly movingCount: number
  /** Human-readable reason why no balancing moves should start now; null if they can. */
  readonly obstacle: string | null
}

export interface SurveyInput {
  readonly image: MetadataImage
  readonly brokers: readonly BrokerStatus[]
  readonly partitions: readonly PartitionStatus[]
  /** A broker that has been down long enough for its replicas to be re-created elsewhere; null if there is none. */
  readonly abandonedBrokerId: number | null
}

/** Returns the brokers of the active site that are down and have replicas. */
export function lostBrokers(image: MetadataImage, isUp: (brokerId: number) => boolean): readonly number[] {
  const lost = [...image.brokers.keys()].filter((brokerId) => !isUp(brokerId) && roleOf(image, brokerId) === 'active')
  if (lost.length === 0) return []
  const brokersWithReplicas = new Set<number>()
  for (const { partitions } of image.topicsById.values()) {
    for (const { replicas, target } of partitions) {
      for (const { brokerId } of target ?? replicas) brokersWithReplicas.add(brokerId)
    }
  }
  return lost.filter((brokerId) => brokersWithReplicas.has(brokerId))
}

/** Surveys the active site. */
export function surveyOf({ image, brokers: all, partitions, abandonedBrokerId }: SurveyInput): BalanceSurvey {
  const brokers = all.filter(({ brokerId }) => roleOf(image, brokerId) === 'active')
  const statuses = new Map(partitions.map((status) => [raftGroupKey(status.topicId, status.partition), status]))
  const balancedPartitions: BalancedPartition[] = []
  /** Bytes being moved to each broker. */
  const incomingBytes = new Map<number, number>()
  let movingCount = 0
  for (const { name, topicId, partitions: partitionImages } of image.topicsById.values()) {
    for (const partition of partitionImages) {
      const status = statuses.get(raftGroupKey(topicId, partition.partition))
      const logBytes = status?.log?.logBytes ?? 0
      if (partition.target !== null) movingCount++
      if ((partition.target ?? partition.replicas).some(({ brokerId }) => roleOf(image, brokerId) !== 'active'))
        continue
      for (const brokerId of incomingBrokers(partition))
        incomingBytes.set(brokerId, (incomingBytes.get(brokerId) ?? 0) + logBytes)
      const isExcluded = image.balance.kept.has(partitionKey({ topicId, partition: partition.partition }))
      balancedPartitions.push({
        topic: name,
        partition: partition.partition,
        brokerIds: (partition.target ?? partition.replicas).map(({ brokerId }) => brokerId),
        logBytes,
        writtenBytesPerSecond: status?.log?.writtenBytesPerSecond ?? 0,
        isImmovable: partition.target !== null || isExcluded || status === undefined || status.leaderId === null,
      })
    }
  }
  return {
    brokers: brokers.flatMap((status) => balancedBroker(image, status, abandonedBrokerId, incomingBytes) ?? []),
    partitions: balancedPartitions,
    movingCount,
    obstacle: blockingReason(image, brokers, partitions, abandonedBrokerId),
  }
}

function incomingBrokers({ replicas, target }: PartitionImage): number[] {
  return (target ?? []).map(({ brokerId }) => brokerId).filter((id) => replicaOnBroker(replicas, id) === undefined)
}

function balancedBroker(
  image: MetadataImage,
  { brokerId, isUp, report }: BrokerStatus,
  abandonedBrokerId: number | null,
  incomingBytes: ReadonlyMap<number, number>,
): BalancedBroker | null {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return null
  const { totalBytes = 0, freeBytes = 0, brokerCount = 1 } = report?.disk ?? {}
  const disk: BalancedDisk | null =
    report?.disk === undefined
      ? null
      : {
          totalBytes: totalBytes / brokerCount,
          freeBytes: freeBytes / brokerCount - (incomingBytes.get(brokerId) ?? 0),
        }
  const acceptsReplicas = isUp && report !== null && !report.isStopping && acceptsNewReplicas(broker)
  return {
    brokerId,
    ...failureDomainOf(broker),
    takesReplicas: acceptsReplicas,
    isAbandoned: brokerId === abandonedBrokerId,
    disk,
  }
}

/**
 * Partition problems that block balancing. Moves could make these problems worse, and the problems would slow the moves
 * down.
 */
const BLOCKING_PROBLEMS: Readonly<Partial<Record<PartitionProblemKind, string>>> = {
  leaderless: 'without a leader',
  damaged: 'damaged',
  'under-replicated': 'under-replicated',
}

function blockingReason(
  image: MetadataImage,
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  abandonedBrokerId: number | null,
): string | null {
  if (image.sites.switch !== null) return `the cluster is switching to site ${image.sites.switch.to}`
  const lost = lostBrokers(image, (id) => brokers.some(({ brokerId, isUp }) => brokerId === id && isUp))
  for (const { brokerId, isUp, isDrained, isDecommissioning, report } of brokers) {
    if (isDecommissioning) return `broker ${brokerId} is being decommissioned`
    if (isDrained) return `broker ${brokerId} is drained`
    if (brokerId === abandonedBrokerId) continue
    if (lost.includes(brokerId)) return `broker ${brokerId} is not up`
    if (isUp && report === null) return `broker ${brokerId} does not respond`
    if (report?.isStopping) return `broker ${brokerId} is stopping`
  }
  if (abandonedBrokerId !== null) return null
  for (const [kind, text] of Object.entries(BLOCKING_PROBLEMS)) {
    const count = partitions.filter(({ problems }) => problems.some((problem) => problem === kind)).length
    if (count > 0) return count === 1 ? `a partition is ${text}` : `${count} partitions are ${text}`
  }
  return null
}
