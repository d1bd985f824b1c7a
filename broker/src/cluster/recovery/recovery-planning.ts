/** Builds the plan of a disaster recovery from the state of the surviving brokers. It changes nothing. */

import { createHash } from 'node:crypto'
import { StratalogError } from '@stratalog/proto'
import { RECOVERY_EPOCH_GAP } from '@stratalog/proto/records'
import { FEATURE_LEVEL_MIN } from '../../config/feature-levels.ts'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { needsMigration } from '../../controller/level-migration.ts'
import {
  checkSurvivorsFollow,
  hasMajority,
  metadataSurvivors,
  mostUpToDate,
  type PartitionFilter,
  planPartitions,
  type Survivor,
} from '../../controller/recovery/recovery-planner.ts'
import type { MetadataSurvey, PartitionPlan, RecoveryPlan } from '../../controller/recovery/recovery-types.ts'
import { planPromotion } from '../../controller/recovery/site-promotion.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { isFenced } from '../../metadata/recovery-state.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { BrokerContext } from '../broker-context.ts'
import type { HistorySurveys } from './history-surveys.ts'
import type { LocalMetadata } from './local-metadata.ts'
import type { SurvivorSurvey } from './survivor-survey.ts'

/** What a recovery may change. */
export interface RecoveryScope {
  /** Whether the controllers are recovered if they have no majority. If false, they must have one. */
  readonly includesControllers: boolean
  /** Null for all topics. */
  readonly topic: string | null
  /** Partition ids of {@link topic}; empty for all. */
  readonly partitions: readonly number[]
  /** Whether to plan without the bucket, and so give up the records that only it has. Default false. */
  readonly ignoresBucket?: boolean | undefined
  /** The site that becomes the active one. Requires {@link includesControllers}. */
  readonly promotedSite?: string | undefined
}

/** How this broker makes itself the only controller. */
export interface Takeover {
  /** The new replicas of the metadata log, including this broker's. */
  readonly survivors: readonly ReplicaId[]
  readonly term: number
}

export interface PlannedRecovery {
  readonly kind: 'planned'
  readonly plan: RecoveryPlan
  readonly takeover: Takeover | null
  /**
   * Returns the partitions to recover. Call it once the lost brokers are fenced in the metadata. A site that is only cut
   * off keeps uploading, so in a cluster with sites this fences the bucket, and reads its histories again.
   */
  readonly finalPartitions: () => Promise<readonly PartitionPlan[]>
}

export type PlanningResult =
  | PlannedRecovery
  /** Another broker has a more up-to-date metadata log, and must plan and run the recovery. */
  | { readonly kind: 'forward'; readonly brokerId: number }

export interface RecoveryPlanningOptions {
  readonly survey: SurvivorSurvey
  readonly histories: HistorySurveys
  readonly metadata: LocalMetadata
  readonly controller: () => ControllerClient
}

const PLAN_ID_DIGITS = 16

export class RecoveryPlanning {
  readonly #context: Pick<BrokerContext, 'brokerId' | 'image'>
  readonly #options: RecoveryPlanningOptions

  constructor(context: Pick<BrokerContext, 'brokerId' | 'image'>, options: RecoveryPlanningOptions) {
    this.#context = context
    this.#options = options
  }

  /**
   * Errors: INVALID_REQUEST if the scope excludes controllers that have no majority, or if no metadata survives;
   * UNKNOWN_TOPIC_OR_PARTITION; BUCKET_REQUEST_REJECTED if a history cannot be read; retriable
   * errors while a broker starts or does not respond.
   */
  async plan(scope: RecoveryScope): Promise<PlanningResult> {
    const { brokerId, image } = this.#context
    const { survey, metadata, controller } = this.#options
    metadata.assertOpen()
    const surveys = await survey.metadataReplicas()
    const replicas = metadataSurvivors(surveys, brokerId)
    const best = mostUpToDate(replicas)
    if (best === null) throw new StratalogError('INVALID_REQUEST', 'this data directory has no metadata of a cluster')
    const knownGeneration = image().brokers.get(best.brokerId)?.metadataGeneration ?? 0
    const isTakenOver = best.voters.length === 1 && best.generation > knownGeneration
    if (hasMajority(replicas, []) && !isTakenOver) {
      await controller().catchUp()
      return { kind: 'planned', ...(await this.#planPartitions(image(), surveys, scope, null)), takeover: null }
    }
    if (!scope.includesControllers) throw noQuorumError()
    if (best.brokerId !== brokerId) return { kind: 'forward', brokerId: best.brokerId }
    const error = checkSurvivorsFollow(surveys, best, (offset) => metadata.epochAt(offset))
    if (error !== null) throw error
    const finalImage = await metadata.imageAt(best.endOffset)
    const planned = await this.#planPartitions(finalImage, surveys, scope, best)
    return { kind: 'planned', ...planned, takeover: takeoverOf(finalImage, surveys, best, isTakenOver) }
  }

  /** @param newController the replica that takes over the metadata log; null if the controllers have a majority. */
  async #planPartitions(
    image: MetadataImage,
    surveys: ReadonlyMap<number, MetadataSurvey>,
    scope: RecoveryScope,
    newController: Survivor | null,
  ): Promise<Pick<PlannedRecovery, 'plan' | 'finalPartitions'>> {
    const { survey, histories } = this.#options
    const isSelected = filterOf(image, scope)
    const memberIds = [...image.brokers.values()]
      .filter((broker) => !isFenced(image, broker))
      .map(({ brokerId }) => brokerId)
      .sort((a, b) => a - b)
    const survivorIds = memberIds.filter((id) => surveys.has(id))
    const lostBrokerIds = memberIds.filter((id) => !surveys.has(id))
    const quorum = newController === null ? metadataSurvivors(surveys, this.#context.brokerId) : null
    const promotion = orThrow(planPromotion(image, scope.promotedSite, { survivorIds, lostBrokerIds, quorum }))
    const sites = promotion === null ? image.sites : { active: promotion.site, switch: null }
    const replicas = await survey.partitionReplicas(image, survivorIds, isSelected)
    const ofReplicas = planPartitions({ ...image, sites }, replicas, isSelected)
    const partitions = scope.ignoresBucket ? ofReplicas : await histories.addTo(ofReplicas, image, replicas)
    const planned = new Set(partitions.map(({ topicId, partition }) => `${topicId}/${partition}`))
    const others = [...image.topicsById.values()].flatMap(({ name, topicId, partitions: all }) =>
      all.filter(({ partition }) => isSelected(name, partition) && !planned.has(`${topicId}/${partition}`)),
    )
    const resumedCount = others.filter(({ recovery }) => recovery?.isPending).length
    const controllers = newController && {
      brokerId: newController.brokerId,
      lastTimestampMs: newController.lastTimestampMs,
    }
    const raisesLevel = needsMigration(image) && (controllers !== null || partitions.length > 0)
    const decisions = [
      controllers && [controllers.brokerId, lostBrokerIds],
      partitions.map(({ topicId, partition, brokerId, source, bucket }) => [
        topicId,
        partition,
        brokerId,
        source,
        bucket?.isSource,
      ]),
      ...(promotion === null ? [] : [promotion.site, lostBrokerIds]),
    ]
    const plan: RecoveryPlan = {
      planId: createHash('sha256').update(JSON.stringify(decisions)).digest('hex').slice(0, PLAN_ID_DIGITS),
      clusterId: image.clusterId ?? '',
      survivorIds,
      lostBrokerIds,
      controllers,
      ...(promotion && { promotion }),
      partitions,
      resumedCount,
      unaffectedCount: others.length - resumedCount,
      featureLevel: raisesLevel ? FEATURE_LEVEL_MIN : 0,
    }
    const fencesBucket = sites.active !== null && scope.includesControllers && !scope.ignoresBucket
    const finalPartitions = async (): Promise<readonly PartitionPlan[]> =>
      fencesBucket
        ? await this.#withoutRecovered(
            await histories.addTo(ofReplicas, image, replicas, this.#context.brokerId),
            image,
          )
        : partitions
    return { plan, finalPartitions }
  }

  /** An earlier run may have continued after its caller gave up. Its leaders' manifests must not cause a second recovery. */
  async #withoutRecovered(plans: readonly PartitionPlan[], planned: MetadataImage): Promise<PartitionPlan[]> {
    await this.#options.controller().catchUp()
    const epochIn = ({ topicsById }: MetadataImage, { topicId, partition }: PartitionPlan): number | undefined =>
      topicsById.get(topicId)?.partitions[partition]?.recovery?.leaderEpoch
    return plans.filter((plan) => epochIn(this.#context.image(), plan) === epochIn(planned, plan))
  }
}

/** @param isTakenOver whether an interrupted recovery has already given `best` its new generation. */
function takeoverOf(
  { brokers }: MetadataImage,
  surveys: ReadonlyMap<number, MetadataSurvey>,
  best: Survivor,
  isTakenOver: boolean,
): Takeover {
  const survivors = [...surveys].map(([brokerId, { generation }]) => {
    const isKept = isTakenOver && brokerId === best.brokerId
    return {
      brokerId,
      generation: isKept ? generation : Math.max(generation, brokers.get(brokerId)?.metadataGeneration ?? 0) + 1,
    }
  })
  return {
    survivors,
    term: Math.max(...[...surveys.values()].map(({ replica }) => replica?.term ?? 0)) + RECOVERY_EPOCH_GAP,
  }
}

function filterOf(image: MetadataImage, { topic: name, partitions }: RecoveryScope): PartitionFilter {
  if (name === null) return () => true
  const topic = orThrow(findTopic(image, name))
  for (const partition of partitions) orThrow(findPartition(topic, partition))
  return (other, partition) => other === name && (partitions.length === 0 || partitions.includes(partition))
}

function noQuorumError(): StratalogError {
  const hint = 'Start the controllers that are down. If they are lost permanently, run `stratalog cluster recover`.'
  return new StratalogError('INVALID_REQUEST', 'the controllers have no majority', { hint })
}
