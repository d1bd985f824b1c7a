/**
 * Balances the standby site while this broker is the active controller, with the same planner and limits as the active
 * site (cluster-balancer.ts).
 *
 * Standbys are never placed by hand, so this needs no request: it runs whenever the site's brokers have changed, gone
 * down or returned. It is separate from the active site's rounds, so that it can never delay one.
 */

import type { DecisionContext } from '../../controller/commands.ts'
import { type MetadataImage, type PartitionImage, replicaOnBroker } from '../../metadata/metadata-image.ts'
import { standbyLearners, standbySiteBrokers, standbySiteOf, wantedStandbyCount } from '../../metadata/sites.ts'
import { BackgroundWork } from '../background-work.ts'
import type { BrokerContext } from '../broker-context.ts'
import { BalanceRound, INTERVAL_MS, LostBrokerTimer, SURVEY_TIMEOUT_MS, surveyPauseMs } from './balance-round.ts'
import { surveyOf } from './balance-survey.ts'
import { type BalanceLimits, type ClusterBalancerOptions, DEFAULT_BALANCE_LIMITS } from './cluster-balancer.ts'

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>
type Options = ClusterBalancerOptions & Pick<DecisionContext, 'standbyReplicaCount'>

export class StandbyBalancer {
  readonly #context: Context
  readonly #options: Options
  readonly #limits: BalanceLimits
  readonly #cancelTimer: () => void
  readonly #lostBrokers = new LostBrokerTimer()
  /** Everything whose change starts a round, as of the last one. */
  #conditions = ''
  /** Null while the site is balanced. */
  #round: BalanceRound | null = null
  #nextSurveyAtMs = 0
  readonly #work: BackgroundWork

  constructor(context: Context, options: Options) {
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
    const { clock, image } = this.#context
    const { controller, isUp, standbyReplicaCount } = this.#options
    const { balance, sites } = image()
    const brokers = controller.isLeader ? standbySiteBrokers(image()) : []
    const downIds = brokers.map(({ brokerId }) => brokerId).filter((id) => !isUp(id))
    const abandonedId = this.#lostBrokers.abandonedId(downIds, clock.monotonicMs(), this.#limits.lostBrokerMs)
    if (this.#work.isRunning || brokers.length < 2 || balance.isPaused || sites.switch !== null) return
    const wantedCount = wantedStandbyCount(image(), standbyReplicaCount?.())
    const states = brokers.map(({ run, hostName, isDrained, isDecommissioning }) => [
      run,
      hostName,
      isDrained,
      isDecommissioning,
    ])
    const conditions = JSON.stringify([
      states,
      downIds,
      abandonedId,
      wantedCount,
      balance.requestCount,
      controller.leaderEpoch,
    ])
    if (conditions !== this.#conditions) this.#round = new BalanceRound()
    this.#conditions = conditions
    if (this.#round === null || downIds.length === brokers.length || clock.monotonicMs() < this.#nextSurveyAtMs) return
    this.#work.track(this.#run(this.#round, wantedCount, abandonedId), 'the standby site could not be balanced')
  }

  async #run(round: BalanceRound, wantedCount: number, abandonedBrokerId: number | null): Promise<void> {
    const { clock, logger } = this.#context
    const { cluster, controller } = this.#options
    const beganAtMs = clock.monotonicMs()
    const [brokers, partitions] = await Promise.all([
      cluster.brokerStatuses(),
      cluster.partitionStatuses({}, SURVEY_TIMEOUT_MS),
    ])
    const image = standbyView(this.#context.image(), wantedCount, abandonedBrokerId)
    const survey = surveyOf({ image, brokers, partitions, abandonedBrokerId })
    this.#nextSurveyAtMs = clock.monotonicMs() + surveyPauseMs(survey, clock.monotonicMs() - beganAtMs)
    if (survey.obstacle !== null) return
    const steps = round.nextSteps(survey, this.#limits.movesMax)
    if (steps.length > 0) {
      await controller.balanceStandbys(steps.map(({ bytes: _, ...step }) => step))
      logger.info({ steps: round.started(steps) }, 'moving standby replicas to balance their site')
    } else if (survey.movingCount === 0) this.#round = null
  }
}

/** Presents the standby site as the active one, with each partition's standbys as its replicas. */
function standbyView(image: MetadataImage, wantedCount: number, abandonedId: number | null): MetadataImage {
  const viewOf = (partition: PartitionImage): PartitionImage => {
    const standbys = standbyLearners(partition)
    const kept = standbys.slice(0, wantedCount)
    const cannotComplete = abandonedId !== null && replicaOnBroker(kept, abandonedId) !== undefined
    if (standbys.length <= wantedCount || cannotComplete) return { ...partition, replicas: kept, target: null }
    return { ...partition, replicas: standbys.slice(wantedCount), target: kept }
  }
  const topics = Array.from(image.topicsById.values(), (topic) => {
    const partitions = topic.partitions.map(viewOf).filter(({ replicas }) => replicas.length > 0)
    return [topic.topicId, { ...topic, partitions }] as const
  })
  return { ...image, topicsById: new Map(topics), sites: { ...image.sites, active: standbySiteOf(image) } }
}
