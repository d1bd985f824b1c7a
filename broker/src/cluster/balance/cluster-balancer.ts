/**
 * Balances the cluster while this broker is the active controller.
 *
 * ```
 *  round in progress ─> query all leaders ─> no obstacle ─> plan ─> move a few partitions ─┐
 *                              ^                                                           │
 *                              └────────────── as soon as one move completes ──────────────┘
 * ```
 * A *round* lasts from a request to balance the cluster until nothing is left to move.
 *
 * The remaining work is derived from the metadata and the leaders' reports, so another controller can resume it. Each
 * plan uses fresh reports and treats moves in progress as complete.
 *
 * Invariant: within one round, a controller copies a partition at most twice for balancing, however the load changes.
 *
 * A *lost* broker is one that is down and has replicas. It becomes *abandoned* after a long outage, provided that no
 * other broker is lost. Only then are its replicas re-created elsewhere. The delay is there because a broker usually
 * returns and then copies only what it missed. If several brokers are lost, none is abandoned, because that indicates a
 * problem larger than one host.
 */
import { type BalanceStep, isStratalogError } from '@stratalog/proto'
import { BalancePlanner } from '../../controller/balance/balance-planner.ts'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { replicaOnBroker } from '../../metadata/metadata-image.ts'
import type { BrokerContext } from '../broker-context.ts'
import type { ClusterView } from '../cluster-view.ts'
import { type BalanceSurvey, lostBrokers, surveyOf } from './balance-survey.ts'

export interface BalanceLimits {
  /** Maximum number of concurrent partition moves. */
  readonly movesMax: number
  /** How long a broker must be down before its replicas are re-created elsewhere; 0 = never. */
  readonly lostBrokerMs: number
}

export const DEFAULT_BALANCE_LIMITS: BalanceLimits = { movesMax: 4, lostBrokerMs: 3_600_000 }

export interface ClusterBalancerOptions {
  readonly controller: ControllerClient
  /** Whether a broker, including this one, is up. */
  readonly isUp: (brokerId: number) => boolean
  readonly cluster: Pick<ClusterView, 'brokerStatuses' | 'partitionStatuses'>
  readonly limits?: BalanceLimits | undefined
}

const INTERVAL_MS = 1000
/**
 * The pause after a survey (a query of all brokers' status), as a multiple of the survey's duration. Surveys are spaced
 * out because the leaders' responses total megabytes in a large cluster.
 */
const SURVEY_PAUSE_FACTOR = 20
/**
 * Maximum pause between surveys. Without it, a survey that timed out on a crashed broker would cause a very long pause.
 */
const SURVEY_PAUSE_MAX_MS = 20_000
/** Timeout for other brokers' responses, which may cross a slow link. */
const SURVEY_TIMEOUT_MS = 15_000
/** Interval between surveys while balancing is blocked or a broker is down. */
const BLOCKED_SURVEY_INTERVAL_MS = 10_000
/**
 * Maximum number of times that a partition is copied per round. Two are allowed because the first copy may only have
 * replaced a lost broker that has since returned.
 */
const COPIES_MAX = 2
/** Maximum concurrent changes of preferred leaders. They copy nothing, but clients have to look up the new leader. */
const LEADER_STEPS_MAX = 20

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>

export class ClusterBalancer {
  readonly #context: Context
  readonly #options: ClusterBalancerOptions
  readonly #limits: BalanceLimits
  readonly #cancelTimer: () => void
  #nextSurveyAtMs = 0
  #isBusy = false
  /** When this broker, as the active controller, first saw each lost broker down. */
  readonly #lostSinceMs = new Map<number, number>()
  /** Why the last survey found balancing blocked; null if it did not. Kept so that a reason is logged only once. */
  #obstacle: string | null = null
  /** How often each partition was copied in the current round. `requestCount` is the number of that round. */
  #copyCounts: { readonly requestCount: number; readonly byPartition: Map<string, number> } = {
    requestCount: 0,
    byPartition: new Map(),
  }

  constructor(context: Context, options: ClusterBalancerOptions) {
    this.#context = context
    this.#options = options
    this.#limits = options.limits ?? DEFAULT_BALANCE_LIMITS
    this.#cancelTimer = context.clock.every(INTERVAL_MS, () => this.#tick())
  }

  close(): void {
    this.#cancelTimer()
  }

  #tick(): void {
    const { image } = this.#context
    const { controller } = this.#options
    if (!controller.isLeader) {
      this.#lostSinceMs.clear()
      return
    }
    const abandonedBrokerId = this.#abandonedBrokerId()
    const { isPaused, isUnderWay } = image().balance
    if (this.#isBusy || isPaused || (!isUnderWay && abandonedBrokerId === null)) return
    if (this.#nowMs < this.#nextSurveyAtMs || this.#freeMoveSlotCount() === 0) return
    this.#isBusy = true
    this.#run(abandonedBrokerId)
      .catch((error: unknown) => {
        if (isStratalogError(error) && error.retriable) return
        this.#context.logger.warn({ err: error }, 'the cluster could not be balanced')
      })
      .finally(() => {
        this.#isBusy = false
      })
  }

  async #run(abandonedBrokerId: number | null): Promise<void> {
    const { image } = this.#context
    const { controller } = this.#options
    if (!image().balance.isUnderWay) await controller.requestBalancing()
    if (abandonedBrokerId !== null) await this.#cancelMovesTo(abandonedBrokerId)
    const { requestCount } = image().balance
    const beganAtMs = this.#nowMs
    const survey = await this.#survey(abandonedBrokerId)
    const tookMs = this.#nowMs - beganAtMs
    this.#nextSurveyAtMs = this.#nowMs + Math.min(SURVEY_PAUSE_MAX_MS, tookMs * SURVEY_PAUSE_FACTOR)
    this.#logObstacle(survey.obstacle)
    if (survey.obstacle !== null) {
      this.#nextSurveyAtMs = Math.max(this.#nextSurveyAtMs, this.#nowMs + BLOCKED_SURVEY_INTERVAL_MS)
      return
    }
    const steps = nextSteps(this.#pinOverCopyLimit(survey, abandonedBrokerId), this.#limits.movesMax)
    if (steps.length > 0) {
      const startedCount = await controller.balancePartitions(steps)
      for (const step of steps) if (isCopy(step)) this.#countCopy(step)
      this.#context.logger.info(
        { startedCount, steps: steps.map(formatStep) },
        'moving partitions to balance the cluster',
      )
    } else if (survey.movingCount === 0) await this.#completeRound(requestCount)
  }

  /** Pins the partitions that have reached the copy limit to their current brokers. */
  #pinOverCopyLimit(survey: BalanceSurvey, abandonedBrokerId: number | null): BalanceSurvey {
    const { requestCount } = this.#context.image().balance
    if (this.#copyCounts.requestCount !== requestCount) this.#copyCounts = { requestCount, byPartition: new Map() }
    const { byPartition } = this.#copyCounts
    if (abandonedBrokerId !== null || byPartition.size === 0) return survey
    const partitions = survey.partitions.map((each) =>
      (byPartition.get(partitionKeyOf(each)) ?? 0) < COPIES_MAX ? each : { ...each, isImmovable: true },
    )
    return { ...survey, partitions }
  }

  #countCopy(step: BalanceStep): void {
    const { byPartition } = this.#copyCounts
    byPartition.set(partitionKeyOf(step), (byPartition.get(partitionKeyOf(step)) ?? 0) + 1)
  }

  /** Cancels moves to an abandoned broker, which would never complete. */
  async #cancelMovesTo(brokerId: number): Promise<void> {
    for (const { name, partitions } of this.#context.image().topicsById.values()) {
      for (const { partition, replicas, target } of partitions) {
        const isIncoming =
          replicaOnBroker(target ?? [], brokerId) !== undefined && replicaOnBroker(replicas, brokerId) === undefined
        if (isIncoming) await this.#options.controller.cancelMove(name, partition)
      }
    }
  }

  /**
   * Completes the round, but only once every registered broker is up. Keeping the round open lets a returning broker
   * receive replicas again if its replicas were moved away while it was down.
   */
  async #completeRound(requestCount: number): Promise<void> {
    const { image, logger } = this.#context
    const downBrokerIds = [...image().brokers.keys()].filter((id) => !this.#options.isUp(id))
    if (downBrokerIds.length > 0) {
      this.#nextSurveyAtMs = this.#nowMs + BLOCKED_SURVEY_INTERVAL_MS
      return
    }
    await this.#options.controller.completeBalancing(requestCount)
    logger.info({}, 'the cluster is balanced')
  }

  async #survey(abandonedBrokerId: number | null): Promise<BalanceSurvey> {
    const { cluster } = this.#options
    const [brokers, partitions] = await Promise.all([
      cluster.brokerStatuses(),
      cluster.partitionStatuses({}, SURVEY_TIMEOUT_MS),
    ])
    return surveyOf({ image: this.#context.image(), brokers, partitions, abandonedBrokerId })
  }

  /** Returns the only lost broker once it has been down long enough; otherwise null. */
  #abandonedBrokerId(): number | null {
    const { lostBrokerMs } = this.#limits
    const lost = lostBrokers(this.#context.image(), this.#options.isUp)
    for (const id of this.#lostSinceMs.keys()) if (!lost.includes(id)) this.#lostSinceMs.delete(id)
    for (const id of lost) if (!this.#lostSinceMs.has(id)) this.#lostSinceMs.set(id, this.#nowMs)
    const [onlyLostId] = lost
    if (onlyLostId === undefined || lost.length > 1 || lostBrokerMs === 0) return null
    return this.#nowMs - this.#lostSinceMs.get(onlyLostId)! >= lostBrokerMs ? onlyLostId : null
  }

  #freeMoveSlotCount(): number {
    let movingCount = 0
    for (const { partitions } of this.#context.image().topicsById.values()) {
      for (const { target } of partitions) if (target !== null) movingCount++
    }
    return Math.max(0, this.#limits.movesMax - movingCount)
  }

  #logObstacle(obstacle: string | null): void {
    if (obstacle !== null && obstacle !== this.#obstacle) {
      this.#context.logger.info({ reason: obstacle }, 'balancing is blocked')
    }
    this.#obstacle = obstacle
  }

  get #nowMs(): number {
    return this.#context.clock.monotonicMs()
  }
}

/** Returns the first steps of the plan that can run concurrently, at most one per partition. */
export function nextSteps(survey: BalanceSurvey, movesMax: number): readonly BalanceStep[] {
  const planner = new BalancePlanner(survey.brokers, survey.partitions)
  const steps: BalanceStep[] = []
  const seen = new Set<string>()
  let copyCount = survey.movingCount
  for (let step = planner.next(); step !== null; step = planner.next()) {
    const name = partitionKeyOf(step)
    if (seen.has(name) || steps.length >= LEADER_STEPS_MAX || (isCopy(step) && copyCount >= movesMax)) break
    if (isCopy(step)) copyCount++
    seen.add(name)
    steps.push(step)
  }
  return steps
}

function partitionKeyOf({ topic, partition }: Pick<BalanceStep, 'topic' | 'partition'>): string {
  return `${topic}/${partition}`
}

/** Whether the step moves a replica to another broker, instead of only changing the preferred leader. */
function isCopy({ from, to }: BalanceStep): boolean {
  return to.some((id) => !from.includes(id))
}

function formatStep({ topic, partition, from, to }: BalanceStep): string {
  return `${topic}-${partition}: ${from.join(',')} -> ${to.join(',')}`
}
