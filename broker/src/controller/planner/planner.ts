/**
 * Compares the desired state (../intent.ts) with the metadata, and plans the next steps towards it. Pure.
 *
 * ```
 *  stage        moves
 *  sites        voters into the active site, and standbys into the other
 *  controllers  the role of a controller, to reach their number and spread
 *  redundancy   to give each partition its number of replicas
 *  spread       replicas out of a rack, host or disk that they needlessly share
 *  evacuation   replicas off the brokers that are being decommissioned
 *  balance      replicas and preferred leaders, to even out the load
 * ```
 * Each stage sees the steps of the earlier ones, so they need no knowledge of each other. A plan depends on no earlier
 * plan, so a new active controller simply continues.
 *
 * Invariant: no other code chooses brokers for an existing partition or for the controllers, except a recovery.
 * Invariant: a cluster that is as desired gets an empty plan.
 */

import { replay } from '../../metadata/apply-records.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import type { PlacementContext } from '../commands.ts'
import { planBalance, planSpread } from './balance-steps.ts'
import { planControllers } from './controller-steps.ts'
import { planEvacuation } from './evacuation-steps.ts'
import type { Observations } from './plan.ts'
import { Plan } from './plan.ts'
import { planRedundancy } from './redundancy-steps.ts'
import { planSites } from './site-planner.ts'

const STAGES: readonly ((plan: Plan) => void)[] = [
  planSites,
  planControllers,
  planRedundancy,
  planSpread,
  planEvacuation,
  planBalance,
]

export function planCluster(image: MetadataImage, context: PlacementContext, observations: Observations = {}): Plan {
  const plan = new Plan(image, context, observations)
  for (const stage of STAGES) {
    stage(plan)
    plan.endStage()
  }
  return plan
}

/** Returns a change of the desired state with the first steps towards it, so that the command's response shows them. */
export function withFirstSteps(
  image: MetadataImage,
  records: readonly MetadataRecord[],
  context: PlacementContext,
): MetadataRecord[] {
  return [...records, ...planCluster(replay(image, records), context).records]
}

/** Plans only the number of replicas of one topic. */
export function planReplicaCount(image: MetadataImage, topicId: string, context: PlacementContext): Plan {
  const plan = new Plan(image, context, {}, topicId)
  planRedundancy(plan)
  return plan
}
