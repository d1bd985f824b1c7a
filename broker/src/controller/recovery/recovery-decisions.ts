/**
 * The controller's decisions during and after a disaster recovery. Each `decide` function is pure, and writes no records
 * if its command has already taken effect.
 */

import { StratalogError } from '@stratalog/proto'
import { FEATURES, releaseFor } from '../../config/feature-levels.ts'
import { PROCESS_ID_STEP } from '../../config/host-settings.ts'
import { replay } from '../../metadata/apply-records.ts'
import {
  type BrokerImage,
  type MetadataImage,
  type PartitionImage,
  replicaOnBroker,
} from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import { isFenced, isRestorable, wantedControllerCount, wantedReplicaCountOf } from '../../metadata/recovery-state.ts'
import { assignedReplicas, roleOf } from '../../metadata/sites.ts'
import { GENERATION_MAX, type ReplicaId } from '../../replication/raft-ids.ts'
import {
  accepted,
  type CommandOf,
  type Decision,
  type DecisionContext,
  findBroker,
  MOVE_COUNT_MAX,
} from '../commands.ts'
import { failureDomainOf } from '../failure-domains.ts'
import { targetReplicasOf } from '../move-decisions.ts'
import { acceptsVoters, nextController, ReplicaPlacer } from '../placement.ts'
import { levelChangeRecords } from '../retargeting.ts'

/**
 * The number of producer ids that a recovery skips. The lost end of the metadata log may have allocated ids, and records
 * of a new producer with such an id would be dropped as duplicates.
 */
const SKIPPED_PRODUCER_ID_COUNT = 1_000_000_000

/**
 * Fences the lost brokers, and makes the broker that has taken over the metadata log the only controller. The other
 * survivors get new replicas of that log, because their stored voters are those of the lost quorum.
 */
export function decideRecoverControllers(
  image: MetadataImage,
  { controllerId, survivors, lostBrokerIds, promotedSite }: CommandOf<'recover-controllers'>,
  context: DecisionContext,
): Decision {
  const controller = replicaOnBroker(survivors, controllerId)
  const known = findBroker(image, controllerId)
  if (known instanceof StratalogError) return known
  if (controller === undefined) return new StratalogError('INVALID_REQUEST', 'the new controller must be a survivor')
  if (known.metadataGeneration >= controller.generation) return accepted([])
  const levelRecords = featureLevelRecords(image, context)
  if (levelRecords instanceof StratalogError) return levelRecords
  const controllerCount = image.controllers.length
  return accepted([
    ...levelRecords,
    ...(promotedSite === undefined ? [] : [promotionRecord(promotedSite)]),
    ...survivors.flatMap((survivor) => metadataRenewals(image, survivor)),
    { type: 'controllers-changed', controllers: [controller] },
    ...lostBrokerIds
      .filter((brokerId) => image.brokers.has(brokerId))
      .map((brokerId): MetadataRecord => ({ type: 'broker-fenced', brokerId, controllerCount })),
    { type: 'producer-ids-allocated', nextProducerId: image.nextProducerId + SKIPPED_PRODUCER_ID_COUNT },
  ])
}

/** Ends a switch in favour of the site that has the controllers' majority, and fences the lost brokers. */
export function decidePromoteSite(
  image: MetadataImage,
  { site, lostBrokerIds }: CommandOf<'promote-site'>,
  context: DecisionContext,
): Decision {
  // The switch may have ended by itself since the plan was made, which fences no broker.
  const hasUnfenced = [...image.brokers.values()].some(
    (broker) => lostBrokerIds.includes(broker.brokerId) && !isFenced(image, broker),
  )
  if (image.sites.active === site && image.sites.switch === null && !hasUnfenced) return accepted([])
  const controllerCount = image.controllers.length
  const fencings = lostBrokerIds.flatMap((brokerId): MetadataRecord[] =>
    image.brokers.has(brokerId) ? [{ type: 'broker-fenced', brokerId, controllerCount }] : [],
  )
  const records = [promotionRecord(site), ...fencings]
  return accepted([...records, ...restoredControllers(replay(image, records), context)])
}

function promotionRecord(site: string): MetadataRecord {
  return { type: 'sites-changed', sites: { active: site, switch: null } }
}

function metadataRenewals({ brokers }: MetadataImage, { brokerId, generation }: ReplicaId): MetadataRecord[] {
  const current = brokers.get(brokerId)?.metadataGeneration ?? generation
  return Array.from({ length: Math.max(0, generation - current) }, (_, index) => ({
    type: 'replica-renewed',
    topicId: METADATA_TOPIC_ID,
    partition: METADATA_PARTITION,
    brokerId,
    generation: current + index + 1,
  }))
}

/** Forces each partition onto one replica, whose new generation fences all others. Skips deleted topics. */
export function decideRecoverPartitions(
  image: MetadataImage,
  { partitions }: CommandOf<'recover-partitions'>,
  context: DecisionContext,
): Decision {
  const records: MetadataRecord[] = []
  for (const { topicId, partition, brokerId, sourceGeneration, endOffset, leaderEpoch } of partitions) {
    const current = image.topicsById.get(topicId)?.partitions[partition]
    if (current === undefined || (current.recovery?.leaderEpoch ?? 0) >= leaderEpoch) continue
    const broker = findBroker(image, brokerId)
    if (broker instanceof StratalogError) return broker
    const generations = assignedReplicas(current).map((replica) => replica.generation)
    const generation = Math.max(current.retiredGeneration, ...generations) + 1
    if (generation > GENERATION_MAX)
      return new StratalogError('INVALID_REQUEST', `partition ${partition} has reached the limit of reassignments`)
    const recovery = { replica: { brokerId, generation }, sourceGeneration, endOffset, leaderEpoch, isPending: true }
    records.push({ type: 'partition-recovered', topicId, partition, recovery })
  }
  const levelRecords = records.length === 0 ? [] : featureLevelRecords(image, context)
  return levelRecords instanceof StratalogError ? levelRecords : accepted([...levelRecords, ...records])
}

export function decideCompleteRecovery({ topicsById }: MetadataImage): Decision {
  const isPending = [...topicsById.values()].some(({ partitions }) =>
    partitions.some((each) => each.recovery?.isPending),
  )
  return accepted(isPending ? [{ type: 'recovery-completed' }] : [])
}

/**
 * Raises the feature level if a recovery needs that. Unlike an ordinary upgrade it cannot wait for brokers that are
 * down; they must run a release that supports the level before they can join again.
 */
function featureLevelRecords(image: MetadataImage, context: DecisionContext): MetadataRecord[] | StratalogError {
  const featureLevel = FEATURES.recovery.level
  if (image.featureLevel >= featureLevel) return []
  const outdated = [...image.brokers.values()].find(
    (broker) => (context.featureLevelMaxOf(broker) ?? featureLevel) < featureLevel,
  )
  if (outdated === undefined) return levelChangeRecords(image, featureLevel)
  const text = `a recovery needs ${releaseFor(featureLevel)} on every running broker: install it on broker ${outdated.brokerId}`
  return new StratalogError('FEATURE_UPDATE_FAILED', text)
}

/** Replaces the replicas on fenced brokers, and adds the replicas and controllers that a recovery has removed. */
export function decideRestoreRedundancy(
  image: MetadataImage,
  _: CommandOf<'restore-redundancy'>,
  context: DecisionContext,
): Decision {
  // A switch places the voters and the controllers itself.
  if ((image.sites.switch?.phase ?? 'copying') !== 'copying') return accepted([])
  const restored = restoredControllers(image, context)
  const changes = restored.length > 0 ? restored : separatedControllers(image, context.isBrokerUp)
  return accepted([...changes, ...restoringMoves(image, context)])
}

/** Whether {@link decideRestoreRedundancy} may have work, now or when another broker is up. */
export function lacksRedundancy(image: MetadataImage): boolean {
  if (activeControllers(image).length < wantedControllerCount(image)) return true
  if (separatedControllers(image, () => true).length > 0) return true
  return [...image.topicsById.values()].some(({ partitions }) =>
    partitions.some(({ wantedReplicaCount }) => wantedReplicaCount !== undefined),
  )
}

function activeControllers(image: MetadataImage): ReplicaId[] {
  return image.controllers.filter(({ brokerId }) => roleOf(image, brokerId) === 'active')
}

/**
 * Adds controllers, and replaces any that a recovery has left in the standby site. Grows the quorum only to an odd size,
 * because an even one tolerates no more failures than the next smaller one.
 */
function restoredControllers(image: MetadataImage, { isBrokerUp }: DecisionContext): MetadataRecord[] {
  const { brokers } = image
  const controllers = activeControllers(image)
  const candidates = [...brokers.values()].filter(
    (broker) => !replicaOnBroker(controllers, broker.brokerId) && acceptsVoters(image, broker) && isBrokerUp(broker),
  )
  const reachableCount = Math.min(wantedControllerCount(image), controllers.length + candidates.length)
  const count = reachableCount % 2 === 1 ? reachableCount : reachableCount - 1
  if (count <= controllers.length) return []
  while (controllers.length < count) controllers.push(nextController(image, controllers, isBrokerUp)!)
  return [{ type: 'controllers-changed', controllers }]
}

/**
 * A host's further process becomes a controller only if no other host has a candidate. This moves the role to such a
 * host once there is one, and all controllers are up.
 */
function separatedControllers(image: MetadataImage, isUp: (broker: BrokerImage) => boolean): MetadataRecord[] {
  const controllers = image.controllers.flatMap(({ brokerId }) => image.brokers.get(brokerId) ?? [])
  if (controllers.length < image.controllers.length || !controllers.every(isUp)) return []
  const controllerCountAt = (broker: BrokerImage): number =>
    controllers.filter((each) => failureDomainOf(each).host === failureDomainOf(broker).host).length
  const leaving = controllers.find((each) => each.brokerId >= PROCESS_ID_STEP && controllerCountAt(each) > 1)
  if (leaving === undefined) return []
  const [successor] = [...image.brokers.values()]
    .filter((broker) => controllerCountAt(broker) === 0 && acceptsVoters(image, broker) && isUp(broker))
    .sort((a, b) => a.brokerId - b.brokerId)
  if (successor === undefined) return []
  const others = image.controllers.filter(({ brokerId }) => brokerId !== leaving.brokerId)
  const controller = { brokerId: successor.brokerId, generation: successor.metadataGeneration }
  return [{ type: 'controllers-changed', controllers: [...others, controller] }]
}

function restoringMoves(image: MetadataImage, context: DecisionContext): MetadataRecord[] {
  const placer = ReplicaPlacer.onLiveBrokers(image, context)
  const fencedIds = new Set(
    [...image.brokers.values()].filter((broker) => isFenced(image, broker)).map(({ brokerId }) => brokerId),
  )
  const records: MetadataRecord[] = []
  for (const topic of image.topicsById.values()) {
    placer.beginTopic(topic)
    for (const partition of topic.partitions) {
      if (records.length >= MOVE_COUNT_MAX) return records
      const brokerIds = isRestorable(image, partition) ? restoredBrokerIds(partition, fencedIds, placer) : null
      const target = brokerIds === null ? null : targetReplicasOf(partition, brokerIds)
      if (target === null || target instanceof StratalogError) continue
      records.push({ type: 'partition-reassigned', topicId: topic.topicId, partition: partition.partition, target })
    }
  }
  return records
}

/** The brokers to move the partition to; null if it should stay as it is. */
function restoredBrokerIds(
  partition: PartitionImage,
  fencedIds: ReadonlySet<number>,
  placer: ReplicaPlacer,
): readonly number[] | null {
  const currentIds = (partition.target ?? partition.replicas).map(({ brokerId }) => brokerId)
  const keptIds = currentIds.filter((brokerId) => !fencedIds.has(brokerId))
  const hasFenced = keptIds.length < currentIds.length
  if (!hasFenced && partition.target !== null) return null
  // A move to a lost broker was cancelled. Only a completed move clears the wanted count.
  if (!hasFenced && keptIds.length >= wantedReplicaCountOf(partition)) return keptIds
  const brokerIds = placer.addReplicas(keptIds, wantedReplicaCountOf(partition) - keptIds.length)
  return brokerIds.length > 0 && (hasFenced || brokerIds.length > keptIds.length) ? brokerIds : null
}
