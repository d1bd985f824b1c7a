/** Describes the cluster's balance, plans rebalancing, and starts or pauses it. Any broker serves these requests. */

import { setImmediate } from 'node:timers/promises'
import type { BalanceStep } from '@stratalog/proto'
import { surveyOf } from '../../cluster/balance-survey.ts'
import { BalancePlanner, brokerLoads } from '../../controller/balance/balance-planner.ts'
import type { BalanceSurvey, BrokerLoad } from '../../controller/balance/balance-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'

/**
 * - `idle`: nothing moves until a broker joins or leaves, or an operator starts a balancing round.
 * - `balancing`: partitions are being moved, a few at a time.
 * - `waiting`: balancing will continue once the cause in `obstacle` is resolved.
 * - `paused`: nothing moves until balancing is resumed.
 */
export type BalanceState = 'idle' | 'balancing' | 'waiting' | 'paused'

export interface BalanceDescription {
  readonly state: BalanceState
  /** A human-readable reason why balancing is blocked; null if it is not. */
  readonly obstacle: string | null
  /** Each broker's load as it will be when the moves in progress have completed. */
  readonly brokers: readonly BrokerBalance[]
  /** Partitions that are being moved, manually or automatically. */
  readonly movingCount: number
  /** The moves that a balancing round would make now; null unless the caller requested the plan. */
  readonly plan: BalancePlan | null
}

export interface BrokerBalance extends BrokerLoad {
  readonly rack: string
  /** Null when unknown. */
  readonly diskBytes: number | null
  readonly diskFreeBytes: number | null
}

export interface BalancePlan {
  /** The first {@link PLANNED_STEPS_MAX} steps, in order. */
  readonly steps: readonly BalanceStep[]
  readonly stepCount: number
  /** Bytes to copy between brokers. */
  readonly bytes: number
}

/** Maximum steps listed in a plan; the rest are only counted. */
export const PLANNED_STEPS_MAX = 1000
/** Steps to plan before yielding to other requests. */
const STEPS_BETWEEN_YIELDS = 50

export class BalanceApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** @param withPlan whether to include the moves that a round would make now, even if balancing is paused. */
  async describe(context: RequestContext, withPlan: boolean): Promise<BalanceDescription> {
    const { access, image, cluster } = this.#broker
    access.assertOnCluster(context, 'describe')
    const [brokers, partitions] = await Promise.all([cluster.brokerStatuses(), cluster.partitionStatuses()])
    const survey = surveyOf({ image: image(), brokers, partitions, abandonedBrokerId: null })
    const loads = new Map(brokerLoads(survey.brokers, survey.partitions).map((load) => [load.brokerId, load]))
    return {
      state: stateOf(image(), survey),
      obstacle: survey.obstacle,
      brokers: survey.brokers.map(({ brokerId, rack }) => {
        const disk = brokers.find((status) => status.brokerId === brokerId)?.report?.disk
        const sizes = { diskBytes: disk?.totalBytes ?? null, diskFreeBytes: disk?.freeBytes ?? null }
        return { ...loads.get(brokerId)!, rack, ...sizes }
      }),
      movingCount: survey.movingCount,
      plan: withPlan ? await planOf(survey) : null,
    }
  }

  /** Starts a balancing round. Errors: INVALID_REQUEST while balancing is paused. */
  async start(context: RequestContext): Promise<void> {
    this.#broker.access.assertOnCluster(context, 'alter')
    await this.#broker.controller().requestBalancing()
  }

  /** Pauses or resumes balancing. Moves in progress still complete. */
  async setPaused(context: RequestContext, paused: boolean): Promise<void> {
    this.#broker.access.assertOnCluster(context, 'alter')
    await this.#broker.controller().pauseBalancing(paused)
  }
}

function stateOf({ balance }: MetadataImage, { obstacle }: BalanceSurvey): BalanceState {
  if (balance.isPaused) return 'paused'
  if (!balance.isUnderWay) return 'idle'
  return obstacle === null ? 'balancing' : 'waiting'
}

async function planOf({ brokers, partitions }: BalanceSurvey): Promise<BalancePlan> {
  const planner = new BalancePlanner(brokers, partitions)
  const steps: BalanceStep[] = []
  let stepCount = 0
  let bytes = 0
  for (let step = planner.next(); step !== null; step = planner.next()) {
    if (steps.length < PLANNED_STEPS_MAX) steps.push(step)
    bytes += step.bytes
    if (++stepCount % STEPS_BETWEEN_YIELDS === 0) await setImmediate()
  }
  return { steps, stepCount, bytes }
}
