/** Builds the balancer's view of the cluster from the latest reports of brokers and leaders. It does no I/O. */

import type {
  BalancedBroker,
  BalancedDisk,
  BalancedPartition,
  BalanceSurvey,
} from '../controller/balance/balance-types.ts'
import { failureDomainOf } from '../controller/failure-domains.ts'
import { acceptsNewReplicas } from '../controller/placement.ts'
import type { Reports } from '../controller/planner/plan.ts'
import { partitionKey } from '../metadata/balance-image.ts'
import { type MetadataImage, type PartitionImage, replicaOnBroker } from '../metadata/metadata-image.ts'
import { roleOf, standbyLearners, standbySiteOf } from '../metadata/sites.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { BrokerStatus, PartitionProblemKind, PartitionStatus } from './cluster-types.ts'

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
        placement: partition.placement,
        logBytes,
        writtenBytesPerSecond: status?.log?.writtenBytesPerSecond ?? 0,
        isImmovable: partition.target !== null || isExcluded || status === undefined || status.leaderId === null,
      })
    }
  }
  const needsBucket = partitions.some(({ log }) => log?.tiers !== undefined)
  const balancedBrokers = brokers.flatMap((status) => {
    const broker = balancedBroker(image, status, abandonedBrokerId, incomingBytes)
    const lacksBucket = needsBucket && status.report?.profile?.bucket === ''
    return broker === null ? [] : [{ ...broker, takesReplicas: broker.takesReplicas && !lacksBucket }]
  })
  const repairObstacle = blockingReason(image, brokers, partitions, abandonedBrokerId)
  const leaving = brokers.find(({ isDecommissioning }) => isDecommissioning)
  return {
    brokers: balancedBrokers,
    partitions: balancedPartitions,
    movingCount,
    obstacle: leaving === undefined ? repairObstacle : `broker ${leaving.brokerId} is being decommissioned`,
    repairObstacle,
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
  // The broker's own level also allows for its `disk.reserve.bytes`.
  const isAmple = (report?.health.room?.level ?? 'ample') === 'ample'
  const disk: BalancedDisk | null =
    report?.disk === undefined
      ? null
      : {
          totalBytes: totalBytes / brokerCount,
          freeBytes: isAmple ? freeBytes / brokerCount - (incomingBytes.get(brokerId) ?? 0) : 0,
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
  for (const { brokerId, isUp, isDrained, report } of brokers) {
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

/** Presents the standby site as the active one, with each partition's standbys as its replicas. */
export function standbyView(image: MetadataImage, wantedCount: number, abandonedId: number | null): MetadataImage {
  const viewOf = (partition: PartitionImage): PartitionImage => {
    const standbys = standbyLearners(partition)
    const kept = standbys.slice(0, wantedCount)
    const cannotComplete = abandonedId !== null && replicaOnBroker(kept, abandonedId) !== undefined
    if (standbys.length <= wantedCount || cannotComplete) return { ...partition, replicas: kept, target: null }
    return { ...partition, replicas: standbys.slice(wantedCount), target: kept }
  }
  const topics = Array.from(image.topicsById.values(), (topic) => {
    const partitions = topic.partitions.map(viewOf).filter(({ replicas }) => replicas.length > 0)
    return [topic.topicId, { ...topic, partitions }] as const
  })
  return { ...image, topicsById: new Map(topics), sites: { ...image.sites, active: standbySiteOf(image) } }
}

/** Returns a function that tells whether a partition's leader reports a standby as caught up. */
export function caughtUpStandbys(partitions: readonly PartitionStatus[]): Reports['hasCaughtUp'] {
  const byKey = new Map(
    partitions.map(({ topicId, partition, standbys = [] }) => [raftGroupKey(topicId, partition), standbys]),
  )
  return (topicId, partition, { brokerId, generation }) =>
    (byKey.get(raftGroupKey(topicId, partition)) ?? []).some(
      (each) => each.brokerId === brokerId && each.generation === generation && each.isCaughtUp,
    )
}
