/**
 * The controller's decisions during a disaster recovery. Each `decide` function is pure, and writes no records
 * if its command has already taken effect.
 */

import { StratalogError } from '@stratalog/proto'
import { type MetadataImage, replicaOnBroker } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import { isFenced } from '../../metadata/recovery-state.ts'
import { assignedReplicas } from '../../metadata/sites.ts'
import { GENERATION_MAX, type ReplicaId } from '../../replication/raft-ids.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, findBroker } from '../commands.ts'
import { withFirstSteps } from '../planner/planner.ts'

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
): Decision {
  const controller = replicaOnBroker(survivors, controllerId)
  const known = findBroker(image, controllerId)
  if (known instanceof StratalogError) return known
  if (controller === undefined) return new StratalogError('INVALID_REQUEST', 'the new controller must be a survivor')
  if (known.metadataGeneration >= controller.generation) return accepted([])
  const controllerCount = image.controllers.length
  return accepted([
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
  return accepted(withFirstSteps(image, records, context))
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
  return accepted(records)
}

export function decideCompleteRecovery({ topicsById }: MetadataImage): Decision {
  const isPending = [...topicsById.values()].some(({ partitions }) =>
    partitions.some((each) => each.recovery?.isPending),
  )
  return accepted(isPending ? [{ type: 'recovery-completed' }] : [])
}
