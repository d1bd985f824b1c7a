/**
 * Runs the planner (controller/planner) while this broker is the active controller: whenever the metadata or the
 * availability of a broker has changed, and with fresh reports as long as the plan asks for them.
 *
 * Reports are collected in the background, so a slow broker delays only the steps that need them.
 *
 * A *lost* broker is one that is down and has replicas. It becomes *abandoned* after a long outage, provided that no
 * other broker of its site is lost. Only then are its replicas re-created elsewhere. The delay is there because a broker
 * usually returns and then copies only what it missed. Several lost brokers indicate a problem larger than one host.
 */

import { exponentialDelayMs } from '@stratalog/proto/waiting'
import type { BalanceSurvey } from '../controller/balance/balance-types.ts'
import type { DecisionContext } from '../controller/commands.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { needsMigration } from '../controller/level-migration.ts'
import { isCopy, partitionKeyOf } from '../controller/planner/balance-steps.ts'
import type { Difference, Observations, Plan } from '../controller/planner/plan.ts'
import { planCluster } from '../controller/planner/planner.ts'
import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import { brokerIdsOf } from '../metadata/metadata-image.ts'
import { standbySiteBrokers, wantedStandbyCount } from '../metadata/sites.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { BackgroundWork } from './background-work.ts'
import type { SurveyInput } from './balance-survey.ts'
import { caughtUpStandbys, lostBrokers, standbyView, surveyOf } from './balance-survey.ts'
import type { BrokerContext } from './broker-context.ts'
import type { ClusterView } from './cluster-view.ts'

export interface BalanceLimits {
  /** Maximum number of concurrent partition moves. */
  readonly movesMax: number
  /** How long a broker must be down before its replicas are re-created elsewhere; 0 = never. */
  readonly lostBrokerMs: number
}

export const DEFAULT_BALANCE_LIMITS: BalanceLimits = { movesMax: 4, lostBrokerMs: 3_600_000 }

export interface ClusterReconcilerOptions
  extends Pick<DecisionContext, 'standbyReplicaCount' | 'hasDiskSpace' | 'hasDiskFault'> {
  readonly controller: Pick<ControllerClient, 'isLeader' | 'leaderEpoch' | 'reconcile'>
  /** Whether a broker, including this one, is up. */
  readonly isUp: (brokerId: number) => boolean
  /** Returns the committed voters of the metadata log; undefined while its members are changing. */
  readonly quorum: () => readonly ReplicaId[] | undefined
  readonly cluster: Pick<ClusterView, 'brokerStatuses' | 'partitionStatuses'>
  readonly limits?: BalanceLimits | undefined
}

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>

interface Statuses extends Pick<SurveyInput, 'brokers' | 'partitions'> {
  /** The balancing round and the states of the brokers when the survey began. */
  readonly circumstances: string
}

const INTERVAL_MS = 250
/** The pauses while nothing changes, but the plan waits for something that only reports or a retry can show. */
const BACKOFF = { initialMs: 500, maxMs: 5000 }
/** The least pause after a plan, as a multiple of its duration, which grows with the number of partitions. */
const PLAN_PAUSE_FACTOR = 4
/** The same after a survey, whose responses total megabytes in a large cluster. A switch must not wait that long. */
const SURVEY_PAUSE_FACTOR = 20
/** Without it, a survey that timed out on a crashed broker would cause a very long pause. */
const PAUSE_MAX_MS = 20_000
/** Timeout for other brokers' responses, which may cross a slow link. */
const SURVEY_TIMEOUT_MS = 15_000
/**
 * Maximum number of times that a partition is copied per round, however the load changes. Two are allowed because the
 * first copy may only have replaced a lost broker that has since returned.
 */
const COPIES_MAX = 2

/** What the active controller remembers about the balancing of one site. */
class SiteBalancing {
  readonly #lostSinceMs = new Map<number, number>()
  readonly copyCounts = new Map<string, number>()
  abandonedId: number | null = null
  isBalanced = false
  #round = ''

  /** @param round changes whenever a new round begins. */
  update(round: string, lostIds: readonly number[], nowMs: number, lostBrokerMs: number): void {
    for (const id of this.#lostSinceMs.keys()) if (!lostIds.includes(id)) this.#lostSinceMs.delete(id)
    for (const id of lostIds) if (!this.#lostSinceMs.has(id)) this.#lostSinceMs.set(id, nowMs)
    const isAbandoned =
      lostIds.length === 1 && lostBrokerMs > 0 && nowMs - this.#lostSinceMs.get(lostIds[0]!)! >= lostBrokerMs
    this.abandonedId = isAbandoned ? lostIds[0]! : null
    if (this.#round === `${round} ${this.abandonedId}`) return
    this.#round = `${round} ${this.abandonedId}`
    this.copyCounts.clear()
    this.isBalanced = false
  }

  survey(image: MetadataImage, statuses: Statuses): BalanceSurvey {
    const survey = surveyOf({ image, ...statuses, abandonedBrokerId: this.abandonedId })
    const partitions = survey.partitions.map((each) =>
      (this.copyCounts.get(partitionKeyOf(each)) ?? 0) < COPIES_MAX ? each : { ...each, isPinned: true },
    )
    return { ...survey, partitions }
  }
}

export class ClusterReconciler {
  readonly #context: Context
  readonly #options: ClusterReconcilerOptions
  readonly #limits: BalanceLimits
  readonly close: () => void
  readonly #planning: BackgroundWork
  readonly #surveying: BackgroundWork
  #sites = { activeSite: new SiteBalancing(), standbySite: new SiteBalancing() }
  /** The inputs of the last plan, as text; empty if it must be repeated. */
  #plannedFor = ''
  #plan: Pick<Plan, 'needsReports' | 'differences'> | null = null
  /** The number of retries since the inputs changed. */
  #retryCount = 0
  #plannedAtMs = 0
  #nextPlanAtMs = 0
  #nextSurveyAtMs = 0
  /** Responses that no plan has used yet. */
  #statuses: Statuses | null = null
  /** Kept so that a reason is logged only once. */
  #obstacle: string | null = null

  constructor(context: Context, options: ClusterReconcilerOptions) {
    this.#context = context
    this.#options = options
    this.#limits = options.limits ?? DEFAULT_BALANCE_LIMITS
    this.#planning = new BackgroundWork(context.logger)
    this.#surveying = new BackgroundWork(context.logger)
    this.close = context.clock.every(INTERVAL_MS, () => this.#tick())
  }

  /** As of the last plan; none unless this broker is the active controller. */
  get differences(): readonly Difference[] {
    return this.#plan?.differences ?? []
  }

  #tick(): void {
    const image = this.#context.image()
    if (!this.#options.controller.isLeader || image.clusterId === null || needsMigration(image)) {
      if (this.#plan !== null) this.#sites = { activeSite: new SiteBalancing(), standbySite: new SiteBalancing() }
      this.#plan = null
      this.#statuses = null
      return
    }
    const inputs = this.#observe(image)
    if (this.#planning.isRunning || this.#nowMs < this.#nextPlanAtMs) return
    const isRetryDue = this.#nowMs >= this.#plannedAtMs + exponentialDelayMs(this.#retryCount + 1, BACKOFF)
    if (this.#plan?.needsReports && isRetryDue) this.#maybeSurvey()
    if (inputs === this.#plannedFor && this.#statuses === null) return
    this.#retryCount = inputs === this.#plannedFor ? this.#retryCount + 1 : 0
    this.#planning.track(this.#reconcile(inputs), 'the cluster could not be brought to its desired state')
    if (this.#plan?.needsReports && this.#retryCount === 0) this.#maybeSurvey()
  }

  /** Updates the timers of lost brokers. Returns a text that changes with everything on which a plan depends. */
  #observe(image: MetadataImage): string {
    const { controller, isUp, quorum } = this.#options
    const { activeSite, standbySite } = this.#sites
    const { lostBrokerMs, movesMax } = this.#limits
    const round = `${controller.leaderEpoch} ${image.balance.requestCount}`
    activeSite.update(`${round} ${image.balance.isUnderWay}`, lostBrokers(image, isUp), this.#nowMs, lostBrokerMs)
    // Standbys are never placed by hand, so their site needs no request: any change of its brokers begins a round.
    const standbys = standbySiteBrokers(image)
    const standbyRound = [round, this.#standbyCount(image), ...this.#statesOf(standbys)].join()
    standbySite.update(
      standbyRound,
      brokerIdsOf(standbys).filter((id) => !isUp(id)),
      this.#nowMs,
      lostBrokerMs,
    )
    const abandonedIds = [activeSite.abandonedId, standbySite.abandonedId]
    return JSON.stringify([image.metadataOffset, this.#circumstances(image), abandonedIds, quorum(), movesMax])
  }

  #circumstances({ balance, brokers }: MetadataImage): string {
    return [this.#options.controller.leaderEpoch, balance.requestCount, ...this.#statesOf(brokers.values())].join(' ')
  }

  #statesOf(brokers: Iterable<BrokerImage>): string[] {
    const { isUp, hasDiskSpace, hasDiskFault } = this.#options
    return Array.from(brokers, ({ brokerId, run, hostName, isDrained, isDecommissioning }) =>
      [
        run,
        hostName,
        isDrained,
        isDecommissioning,
        isUp(brokerId),
        hasDiskSpace?.(brokerId),
        hasDiskFault?.(brokerId),
      ].join(),
    )
  }

  #maybeSurvey(): void {
    if (this.#surveying.isRunning || this.#statuses !== null || this.#nowMs < this.#nextSurveyAtMs) return
    const { cluster } = this.#options
    const beganAtMs = this.#nowMs
    const circumstances = this.#circumstances(this.#context.image())
    const queries = Promise.all([cluster.brokerStatuses(), cluster.partitionStatuses({}, SURVEY_TIMEOUT_MS)])
    const surveyed = queries.then(([brokers, partitions]) => {
      const factor = this.#context.image().sites.switch === null ? SURVEY_PAUSE_FACTOR : PLAN_PAUSE_FACTOR
      this.#nextSurveyAtMs = this.#nowMs + Math.min(PAUSE_MAX_MS, (this.#nowMs - beganAtMs) * factor)
      this.#statuses = { brokers, partitions, circumstances }
    })
    this.#surveying.track(surveyed, 'the brokers could not be surveyed')
  }

  async #reconcile(inputs: string): Promise<void> {
    const statuses = this.#statuses
    this.#statuses = null
    this.#plannedFor = ''
    let plan: Plan | undefined
    await this.#options.controller.reconcile((image, context) => {
      const beganAtMs = this.#nowMs
      plan = planCluster(image, context, this.#observations(image, statuses))
      this.#plan = plan
      // Another round may begin while the plan is being committed.
      this.#sites.standbySite.isBalanced ||= plan.isStandbySiteBalanced
      this.#plannedAtMs = this.#nowMs
      this.#nextPlanAtMs = this.#nowMs + Math.min(PAUSE_MAX_MS, (this.#nowMs - beganAtMs) * PLAN_PAUSE_FACTOR)
      return plan.records
    })
    this.#plannedFor = inputs
    if (plan !== undefined) this.#afterPlan(plan)
  }

  #observations(image: MetadataImage, statuses: Statuses | null): Observations {
    const { isUp, quorum } = this.#options
    const { activeSite, standbySite } = this.#sites
    const standbyIds = brokerIdsOf(standbySiteBrokers(image))
    const balancesStandbys = !standbySite.isBalanced && standbyIds.length > 1 && standbyIds.some(isUp)
    const standbyImage = (): MetadataImage => standbyView(image, this.#standbyCount(image), standbySite.abandonedId)
    const reports = statuses && {
      activeSite: activeSite.survey(image, statuses),
      standbySite: balancesStandbys ? standbySite.survey(standbyImage(), statuses) : undefined,
      hasCaughtUp: caughtUpStandbys(statuses.partitions),
      areOutdated: statuses.circumstances !== this.#circumstances(image),
    }
    const { abandonedId } = activeSite
    return {
      quorum: quorum(),
      abandonedId,
      balancesStandbys,
      movesMax: this.#limits.movesMax,
      reports: reports ?? undefined,
    }
  }

  #afterPlan({ balanceSteps, records, differences, observations, image }: Plan): void {
    const { logger } = this.#context
    for (const step of balanceSteps.filter(isCopy)) {
      const { copyCounts } = this.#sites[step.site]
      copyCounts.set(partitionKeyOf(step), (copyCounts.get(partitionKeyOf(step)) ?? 0) + 1)
    }
    const steps = balanceSteps.map(({ topic, partition, from, to }) => `${topic}-${partition}: ${from} -> ${to}`)
    if (steps.length > 0) logger.info({ steps }, 'moving partitions to balance the cluster')
    if (records.some(({ type }) => type === 'balancing-completed')) logger.info({}, 'the cluster is balanced')
    const roundObstacle = image.balance.isUnderWay ? observations.reports?.activeSite.obstacle : null
    const reason = differences.find(({ obstacle }) => obstacle !== null)?.obstacle ?? roundObstacle
    if (reason && reason !== this.#obstacle) logger.info({ reason }, 'moves are blocked')
    if (reason !== undefined) this.#obstacle = reason
  }

  #standbyCount(image: MetadataImage): number {
    return wantedStandbyCount(image, this.#options.standbyReplicaCount?.())
  }

  get #nowMs(): number {
    return this.#context.clock.monotonicMs()
  }
}
