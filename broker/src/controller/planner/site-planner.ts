/**
 * Plans the next change of each partition towards its placement: voters in the active site, and the wanted number of
 * standbys in the other. Pure.
 *
 * Invariant: a standby is removed only when those that stay have caught up, or when its broker is fenced.
 * Invariant: a voter in the standby site becomes a standby, with its generation and its log.
 */

import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf, sameReplicas } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { isLost } from '../../metadata/recovery-state.ts'
import { assignedReplicas, brokersWith, roleOf, standbySiteBrokers, wantedStandbyCount } from '../../metadata/sites.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { PlacementContext } from '../commands.ts'
import { quorumOf } from '../commands.ts'
import { targetReplicasOf } from '../move-decisions.ts'
import { acceptsNewReplicas, ReplicaPlacer, unavailability } from '../placement.ts'
import { cancellationRecords, retargetRecords } from '../retargeting.ts'
import { sitesRecord } from '../sites/site-switch.ts'
import { standbyRecords } from '../sites/standby-placement.ts'
import type { Plan } from './plan.ts'

interface PartitionProgress {
  readonly records: readonly MetadataRecord[]
  /** Whether the partition is placed as it should be or, during a switch, is ready for the next phase. */
  readonly isSettled: boolean
}

/** Also advances a switch (../sites/site-switch.ts), once all partitions are ready for its next phase. */
export function planSites(plan: Plan): void {
  const { image, context, observations } = plan
  const { active, switch: current } = image.sites
  if (active === null) return
  const standbys = standbySiteBrokers(image)
  if (current?.phase === 'copying' && standbys.every(({ isDecommissioning }) => isDecommissioning)) {
    plan.add([sitesRecord(active, null)])
    return
  }
  const isSettled = new SitePlanner(plan).planPartitions()
  plan.needsReports ||= !isSettled
  if (!isSettled || plan.records.length > 0 || current === null) return
  if (current.phase === 'copying') {
    const available = standbys.filter((broker) => unavailability(broker, context) === null)
    // Only reports show that the standbys have caught up, so this phase needs them until it ends.
    plan.needsReports = true
    if (available.length >= image.controllers.length)
      plan.add([sitesRecord(current.to, { ...current, phase: 'moving' })])
  } else if (current.phase === 'moving') plan.add([sitesRecord(active, { ...current, phase: 'controllers' })])
  else if (
    image.controllers.every(({ brokerId }) => roleOf(image, brokerId) === 'active') &&
    sameReplicas(observations.quorum ?? [], image.controllers)
  )
    plan.add([sitesRecord(active, null)])
}

class SitePlanner {
  readonly #plan: Plan
  readonly #image: MetadataImage
  readonly #context: PlacementContext
  readonly #voterPlacer: ReplicaPlacer
  readonly #standbyPlacer: ReplicaPlacer
  readonly #wantedCount: number

  constructor(plan: Plan) {
    const { image, context } = plan
    this.#plan = plan
    this.#image = image
    this.#context = context
    this.#voterPlacer = ReplicaPlacer.onLiveBrokers(image, context)
    this.#standbyPlacer = ReplicaPlacer.onStandbyBrokers(image, context)
    this.#wantedCount = wantedStandbyCount(image, context.standbyReplicaCount?.())
  }

  /** Returns whether all partitions are settled. */
  planPartitions(): boolean {
    let isSettled = true
    for (const [topic, partition] of this.#plan.partitions(this.#voterPlacer, this.#standbyPlacer)) {
      const progress = this.#planPartition(topic, partition)
      this.#plan.add(progress.records)
      isSettled &&= progress.isSettled
    }
    return isSettled
  }

  #planPartition(topic: TopicImage, partition: PartitionImage): PartitionProgress {
    const { replicas, target, recovery } = partition
    const survivors = replicas.filter(({ brokerId }) => !isLost(this.#image, brokerId))
    // A recovery continues the partition from the replicas that it has now.
    if (recovery?.isPending || survivors.length < quorumOf(replicas.length)) return { records: [], isSettled: false }
    if (brokerIdsOf(target ?? replicas).some(this.#isStandby))
      return { records: this.#moveToActiveSite(topic, partition), isSettled: false }
    if (brokerIdsOf(replicas).some(this.#isStandby)) return { records: [], isSettled: false }
    return this.#planStandbys(topic, partition)
  }

  #moveToActiveSite(topic: TopicImage, partition: PartitionImage): readonly MetadataRecord[] {
    const voterIds = brokerIdsOf(partition.target ?? partition.replicas)
    const copyIds = brokerIdsOf(assignedReplicas(partition)).filter((id) => !this.#isStandby(id) && this.#stays(id))
    const availableIds = copyIds.filter(this.#isAvailable)
    const placedIds = this.#voterPlacer.addReplicas(availableIds, voterIds.length - availableIds.length)
    const brokerIds = [...new Set([...placedIds, ...copyIds])].slice(0, voterIds.length)
    if (brokerIds.length < this.#fittingCount(voterIds.length, brokersWith(this.#image, 'active'))) return []
    const target = targetReplicasOf(partition, brokerIds)
    if (target instanceof StratalogError) return []
    const moves = isDeepStrictEqual(target, partition.replicas)
      ? cancellationRecords(this.#image, topic, partition)
      : retargetRecords(topic, partition, target)
    if (moves instanceof StratalogError) return []
    const standbyIds = [...voterIds.filter(this.#isStandby), ...brokerIdsOf(partition.standbys)]
    return [...standbyRecords(topic, partition, standbyIds), ...moves]
  }

  #planStandbys(topic: TopicImage, partition: PartitionImage): PartitionProgress {
    const phase = this.#image.sites.switch?.phase
    const currentIds = brokerIdsOf(partition.standbys).filter((id) => this.#isStandby(id) && !isLost(this.#image, id))
    const stayingIds = currentIds.filter(this.#stays)
    const usableIds = phase === 'copying' ? stayingIds.filter(this.#isAvailable) : stayingIds
    const count = phase === 'copying' ? this.#nextVoterCount(topic, partition) : this.#wantedCount
    const keptIds = this.#standbyPlacer.addReplicas(usableIds, count - usableIds.length).slice(0, count)
    const haveCaughtUp = keptIds.length === count && keptIds.every((id) => this.#hasCaughtUp(topic, partition, id))
    // Surplus standbys stay until a switch has ended, so that reversing it copies nothing.
    const remainingIds = phase === undefined ? keptIds : stayingIds
    const brokerIds = haveCaughtUp ? remainingIds : [...stayingIds, ...keptIds, ...currentIds]
    const records = standbyRecords(topic, partition, brokerIds)
    if (phase !== undefined) return { records, isSettled: phase !== 'copying' || haveCaughtUp }
    return { records, isSettled: stayingIds.length === count && currentIds.length === count }
  }

  /** The number of voters after the switch. An internal topic never needs more than there are brokers. */
  #nextVoterCount({ name }: TopicImage, { replicas, target }: PartitionImage): number {
    const { length } = target ?? replicas
    return isInternalTopic(name) ? this.#fittingCount(length, standbySiteBrokers(this.#image)) : length
  }

  /** Limits a number of voters to the size of a site, but not below 1. */
  #fittingCount(count: number, site: readonly BrokerImage[]): number {
    return Math.max(1, Math.min(count, brokerIdsOf(site).filter(this.#stays).length))
  }

  #hasCaughtUp({ topicId }: TopicImage, { partition, standbys }: PartitionImage, brokerId: number): boolean {
    const standby = standbys?.find((replica) => replica.brokerId === brokerId)
    if (standby === undefined || !this.#context.isBrokerUp(this.#image.brokers.get(brokerId)!)) return false
    return this.#plan.reports?.hasCaughtUp(topicId, partition, standby) === true
  }

  readonly #isStandby = (brokerId: number): boolean => roleOf(this.#image, brokerId) !== 'active'

  readonly #stays = (brokerId: number): boolean => this.#image.brokers.get(brokerId)?.isDecommissioning === false

  readonly #isAvailable = (brokerId: number): boolean => {
    const broker = this.#image.brokers.get(brokerId)
    return broker !== undefined && acceptsNewReplicas(broker) && this.#context.isBrokerUp(broker)
  }
}
