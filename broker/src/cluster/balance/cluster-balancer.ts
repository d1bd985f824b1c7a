/**
 * Balances the cluster while this broker is the active controller. A standby site is left to standby-balancer.ts.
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

import type { ControllerClient } from '../../controller/controller-client.ts'
import { replicaOnBroker } from '../../metadata/metadata-image.ts'
import { brokersWith } from '../../metadata/sites.ts'
import { BackgroundWork } from '../background-work.ts'
import type { BrokerContext } from '../broker-context.ts'
import type { ClusterView } from '../cluster-view.ts'
import {
  BalanceRound,
  BLOCKED_SURVEY_INTERVAL_MS,
  INTERVAL_MS,
  LostBrokerTimer,
  SURVEY_TIMEOUT_MS,
  surveyPauseMs,
} from './balance-round.ts'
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

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>

export class ClusterBalancer {
  readonly #context: Context
  readonly #options: ClusterBalancerOptions
  readonly #limits: BalanceLimits
  readonly #cancelTimer: () => void
  #nextSurveyAtMs = 0
  readonly #work: BackgroundWork
  readonly #lostBrokers = new LostBrokerTimer()
  /** Why the last survey found balancing blocked; null if it did not. Kept so that a reason is logged only once. */
  #obstacle: string | null = null
  /** The current round. `requestCount` is its number. */
  #current = { requestCount: 0, round: new BalanceRound() }

  constructor(context: Context, options: ClusterBalancerOptions) {
    this.#context = context
    this.#options = options
    this.#limits = options.limits ?? DEFAULT_BALANCE_LIMITS
    this.#work = new BackgroundWork(context.logger)
    this.#cancelTimer = context.clock.every(INTERVAL_MS, () => this.#tick())
  }

  close(): void {
    this.#cancelTimer()
  }

  #tick(): void {
    const { image } = this.#context
    const { controller } = this.#options
    const lostIds = controller.isLeader ? lostBrokers(image(), this.#options.isUp) : []
    const abandonedBrokerId = this.#lostBrokers.abandonedId(lostIds, this.#nowMs, this.#limits.lostBrokerMs)
    if (!controller.isLeader || image().sites.switch !== null) return
    const { isPaused, isUnderWay } = image().balance
    if (this.#work.isRunning || isPaused || (!isUnderWay && abandonedBrokerId === null)) return
    if (this.#nowMs < this.#nextSurveyAtMs || this.#freeMoveSlotCount() === 0) return
    this.#work.track(this.#run(abandonedBrokerId), 'the cluster could not be balanced')
  }

  async #run(abandonedBrokerId: number | null): Promise<void> {
    const { image } = this.#context
    const { controller } = this.#options
    if (!image().balance.isUnderWay) await controller.requestBalancing()
    if (abandonedBrokerId !== null) await this.#cancelMovesTo(abandonedBrokerId)
    const { requestCount } = image().balance
    const beganAtMs = this.#nowMs
    const survey = await this.#survey(abandonedBrokerId)
    this.#nextSurveyAtMs = this.#nowMs + surveyPauseMs(survey, this.#nowMs - beganAtMs)
    this.#logObstacle(survey.obstacle)
    if (survey.obstacle !== null) return
    if (this.#current.requestCount !== requestCount) this.#current = { requestCount, round: new BalanceRound() }
    const { round } = this.#current
    const steps = round.nextSteps(survey, this.#limits.movesMax)
    if (steps.length > 0) {
      const startedCount = await controller.balancePartitions(steps)
      this.#context.logger.info(
        { startedCount, steps: round.started(steps) },
        'moving partitions to balance the cluster',
      )
    } else if (survey.movingCount === 0) await this.#completeRound(requestCount)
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
    const downBrokerIds = brokersWith(image(), 'active')
      .map(({ brokerId }) => brokerId)
      .filter((id) => !this.#options.isUp(id))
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
