/**
 * Plans the moves that give each partition its desired number of replicas, none of them on a lost broker. Pure.
 *
 * Such a move only adds replicas or only removes them, so no existing replica is copied.
 */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { isLost, isRestorable } from '../../metadata/recovery-state.ts'
import { roleOf } from '../../metadata/sites.ts'
import { desiredReplicasIn, membersOf, TOLERANT_COUNT } from '../intent.ts'
import { targetReplicasOf } from '../move-decisions.ts'
import { ReplicaPlacer, unavailability } from '../placement.ts'
import { partitionKeyOf } from './balance-steps.ts'
import { NO_SPACE, PAUSED, type Plan } from './plan.ts'

export function planRedundancy(plan: Plan): void {
  const { image, context } = plan
  const desiredOf = desiredReplicasIn(image)
  const placer = ReplicaPlacer.onLiveBrokers(image, context)
  const growing: (readonly [TopicImage, PartitionImage])[] = []
  for (const [topic, partition] of plan.partitions(placer)) {
    const { count, isGrowth } = desiredOf(topic.name, partition)
    if (!isMovable(image, partition)) planMoveToSurvivors(plan, topic, partition)
    else if (isGrowth && !hasLostReplica(image, partition)) growing.push([topic, partition])
    else planCount(plan, topic, partition, count, placer)
  }
  if (growing.length > 0) planGrowth(plan, growing)
}

/** False for a partition that waits for a recovery, or for its move to the active site. */
export function isMovable(image: MetadataImage, partition: PartitionImage): boolean {
  const voters = partition.target ?? partition.replicas
  return voters.every(({ brokerId }) => roleOf(image, brokerId) === 'active') && isRestorable(image, partition)
}

function hasLostReplica(image: MetadataImage, { replicas, target }: PartitionImage): boolean {
  return (target ?? replicas).some(({ brokerId }) => isLost(image, brokerId))
}

/**
 * During a move, the voters may be any of the assigned replicas, so the group may have a majority although most of
 * `replicas` are lost. No recovery takes care of it then, and a lost target would stall the move. The survivors become
 * the target: that adds no replica, and has no effect on a group without a leader. Survivors in the standby site may be
 * voters, so they are part of it, and move to the active site afterwards.
 */
function planMoveToSurvivors(plan: Plan, topic: TopicImage, partition: PartitionImage): void {
  const { image } = plan
  const { replicas, target } = partition
  if (target === null || !hasLostReplica(image, partition)) return
  const survivorIds = [...new Set(brokerIdsOf([...target, ...replicas]))].filter((id) => !isLost(image, id))
  if (survivorIds.length > 0) plan.add(reassignment(topic, partition, survivorIds))
}

function planCount(
  plan: Plan,
  topic: TopicImage,
  partition: PartitionImage,
  count: number,
  placer: ReplicaPlacer,
): void {
  const { image } = plan
  const { replicas, target, wantedReplicaCount = 0 } = partition
  const hasLost = hasLostReplica(image, partition)
  if (target !== null && !hasLost) {
    if (replicas.length < count) plan.differs('replicas', topic, partition, null)
    return
  }
  // Only a completed move clears the wanted count, which a cancelled move to a lost broker may have left behind.
  const isWantedCountMet = wantedReplicaCount > 0 && wantedReplicaCount <= replicas.length
  if (!hasLost && replicas.length === count && !isWantedCountMet) return
  const keptIds = brokerIdsOf(target ?? replicas).filter((brokerId) => !isLost(image, brokerId))
  const brokerIds =
    keptIds.length > count && target === null
      ? placer.removeReplicas(keptIds, keptIds.length - count)
      : placer.addReplicas(keptIds, count - keptIds.length)
  if (keptIds.length < count)
    plan.differs('replicas', topic, partition, brokerIds.length < count ? obstacleBeside(plan, brokerIds) : null)
  if (brokerIds.length > 0 && (hasLost || isWantedCountMet || brokerIds.length !== replicas.length))
    plan.add(reassignment(topic, partition, brokerIds))
}

/** Copies partitions onto the brokers that have joined a small cluster. Like balancing, it moves a few at a time. */
function planGrowth(plan: Plan, growing: readonly (readonly [TopicImage, PartitionImage])[]): void {
  const { image, context, reports } = plan
  const isHeld = image.balance.isPaused || image.sites.switch !== null
  let freeCount = isHeld ? 0 : plan.freeMoveCount()
  const sizes = new Map(reports?.activeSite.partitions.map((each) => [partitionKeyOf(each), each.logBytes]))
  const freeBytes = new Map(reports?.activeSite.brokers.map(({ brokerId, disk }) => [brokerId, disk?.freeBytes]))
  const placer = ReplicaPlacer.onLiveBrokers(image, context)
  for (const [topic, partition] of growing) {
    const currentIds = brokerIdsOf(partition.replicas)
    const bytes = sizes.get(partitionKeyOf({ topic: topic.name, partition: partition.partition })) ?? 0
    // A replica must leave as much space as it takes, because its partition keeps growing.
    const fits = (brokerId: number): boolean => (freeBytes.get(brokerId) ?? Number.POSITIVE_INFINITY) >= 2 * bytes
    const others = membersOf(image).filter(({ brokerId }) => !currentIds.includes(brokerId))
    const unfit = others.filter((broker) => unavailability(broker, context) !== null || !fits(broker.brokerId))
    const missingCount = TOLERANT_COUNT - currentIds.length
    let obstacle: string | null = null
    if (image.balance.isPaused) obstacle = PAUSED
    else if (others.length - unfit.length < missingCount) obstacle = plan.obstacleAmong(unfit) ?? NO_SPACE
    plan.differs('replicas', topic, partition, obstacle)
    if (partition.target !== null || freeCount === 0) continue
    plan.needsReports = true
    if (obstacle !== null || reports === undefined) continue
    placer.beginTopic(topic)
    const brokerIds = placer.addReplicas(currentIds, missingCount, brokerIdsOf(unfit))
    for (const id of brokerIds.slice(currentIds.length))
      freeBytes.set(id, (freeBytes.get(id) ?? Number.POSITIVE_INFINITY) - bytes)
    plan.add(reassignment(topic, partition, brokerIds))
    freeCount--
  }
}

/** Says why no member but these can take a replica now. */
export function obstacleBeside(plan: Plan, brokerIds: readonly number[]): string | null {
  return plan.obstacleAmong(membersOf(plan.image).filter(({ brokerId }) => !brokerIds.includes(brokerId)))
}

/** It replaces a move in progress at once, which is safe only if the replicas that it omits are lost. */
function reassignment(
  { topicId }: TopicImage,
  partition: PartitionImage,
  brokerIds: readonly number[],
): MetadataRecord[] | StratalogError {
  const target = targetReplicasOf(partition, brokerIds)
  if (target instanceof StratalogError) return target
  return [{ type: 'partition-reassigned', topicId, partition: partition.partition, target }]
}
