/** Plans the moves off brokers that are being decommissioned, and removes the brokers that are empty. Pure. */

import { StratalogError } from '@stratalog/proto'
import { replay } from '../../metadata/apply-records.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf, replicaOfPartition, replicaOnBroker, sameReplicas } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { roleOf } from '../../metadata/sites.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import { balancingRequestRecords } from '../balance-decisions.ts'
import { membersOf } from '../intent.ts'
import { targetReplicasOf } from '../move-decisions.ts'
import { ReplicaPlacer } from '../placement.ts'
import { settingsRecords } from '../profile-decisions.ts'
import { cancellationRecords, keepsVoters, retargetRecords } from '../retargeting.ts'
import type { Plan } from './plan.ts'
import { isMovable, obstacleBeside } from './redundancy-steps.ts'

export function planEvacuation(plan: Plan): void {
  const { image, context, observations } = plan
  const leaving = [...image.brokers.values()].filter(({ isDecommissioning }) => isDecommissioning)
  if (leaving.length === 0) return
  const placer = ReplicaPlacer.onLiveBrokers(image, context)
  for (const [topic, partition] of plan.partitions(placer)) {
    const currentIds = brokerIdsOf(partition.target ?? partition.replicas)
    const leavingId = brokerIdsOf(leaving).find((brokerId) => currentIds.includes(brokerId))
    if (leavingId === undefined || !isMovable(image, partition)) continue
    if (!placer.canReplace(currentIds, leavingId)) {
      plan.differs('evacuation', topic, partition, obstacleBeside(plan, currentIds))
      continue
    }
    const target = targetReplicasOf(partition, placer.replace(currentIds, leavingId))
    if (target instanceof StratalogError) continue
    const mayBeVoter = !keepsVoters(partition, target)
    plan.add((mayBeVoter && stepOffIncomingVoter(plan, topic, partition)) || retargetRecords(topic, partition, target))
  }
  // A controller that was replaced still votes until the Raft group has removed it.
  if (!sameReplicas(observations.quorum ?? [], image.controllers)) return
  for (const broker of leaving) {
    plan.endStage()
    plan.add(removalRecords(plan.image, broker))
  }
}

/**
 * Handles a move whose replica on the leaving broker may be a voter already. If the move can finish, it is left to, and
 * if it can be reversed, it is. Either keeps the replication factor, should the decommission be cancelled.
 * @returns null if the move needs another target.
 */
function stepOffIncomingVoter(
  { image, context }: Plan,
  topic: TopicImage,
  partition: PartitionImage,
): MetadataRecord[] | StratalogError | null {
  const brokersOf = (replicas: readonly ReplicaId[]): BrokerImage[] =>
    replicas.flatMap(({ brokerId }) => image.brokers.get(brokerId) ?? [])
  if (brokersOf(partition.target ?? []).every(context.isBrokerUp)) return []
  const members = membersOf(image)
  const canReturn = brokersOf(partition.replicas).every((each) => context.isBrokerUp(each) && members.includes(each))
  return canReturn ? cancellationRecords(image, topic, partition) : null
}

/** Returns the records that remove a leaving broker; none while it is still needed. */
export function removalRecords(image: MetadataImage, broker: BrokerImage): MetadataRecord[] {
  const { brokerId } = broker
  if (replicaOnBroker(image.controllers, brokerId) !== undefined || partitionCountOn(image, brokerId) > 0) return []
  // A switch may need the broker, and could then continue if its decommission is cancelled.
  if (image.sites.switch?.phase === 'copying' && roleOf(image, brokerId) !== 'active') return []
  const removal = { type: 'broker-removed', brokerId } as const
  return [removal, ...balancingRequestRecords(image, broker), ...settingsRecords(replay(image, [removal]))]
}

/** Counts the partitions with a current, target or standby replica on the broker. */
export function partitionCountOn(image: MetadataImage, brokerId: number): number {
  let count = 0
  for (const { partitions } of image.topicsById.values()) {
    for (const partition of partitions) if (replicaOfPartition(partition, brokerId) !== undefined) count++
  }
  return count
}
