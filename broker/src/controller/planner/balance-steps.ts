/**
 * Plans the moves that need the brokers' reports, a few at a time: those that spread replicas, and those that balance
 * the load. `cluster balance --pause` and a site switch hold them. Pure.
 *
 * The load is balanced in *rounds*. One lasts from a request until nothing is left to move.
 */

import { type BalanceStep, StratalogError, type TopicPartition } from '@stratalog/proto'
import type { BrokerImage, MetadataImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf, replicaOnBroker } from '../../metadata/metadata-image.ts'
import type { PartitionIntent } from '../../metadata/metadata-records.ts'
import { brokersWith } from '../../metadata/sites.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import { BalancePlanner, hasFreeSpace } from '../balance/balance-planner.ts'
import type { BalanceSurvey } from '../balance/balance-types.ts'
import { balancingRequestRecords } from '../balance-decisions.ts'
import { domainsOf, failureDomainOf, totalSharingCost } from '../failure-domains.ts'
import { intentRecords, isLocated, membersOf } from '../intent.ts'
import { decideMovePartition } from '../move-decisions.ts'
import { cancellationRecords } from '../retargeting.ts'
import { standbyRecords } from '../sites/standby-placement.ts'
import { NO_SPACE, PAUSED, type Plan } from './plan.ts'

/** Maximum concurrent changes of preferred leaders. They copy nothing, but clients have to look up the new leader. */
const LEADER_STEPS_MAX = 20

/** Re-creates the replicas of an abandoned broker, and separates those that needlessly share a failure domain. */
export function planSpread(plan: Plan): void {
  const { image, reports } = plan
  if (image.sites.switch !== null) return
  const abandonedId = image.balance.isPaused ? null : (plan.observations.abandonedId ?? null)
  const survey = reports && pinned(reports.activeSite, (placement) => placement !== 'spread')
  let hasWork = abandonedId !== null
  for (const [topic, partition] of plan.partitions()) {
    const { replicas, target, placement } = partition
    // A move to an abandoned broker would never complete.
    if (abandonedId !== null && replicaOnBroker(target ?? [], abandonedId) && !replicaOnBroker(replicas, abandonedId))
      plan.add(cancellationRecords(image, topic, partition))
    const better = placement === 'spread' ? betterPlaces(image, replicas) : []
    if (better.length === 0) continue
    const obstacle = target !== null ? null : image.balance.isPaused ? PAUSED : plan.obstacleAmong(better)
    hasWork ||= target === null && obstacle === null
    const isWaiting = target === null && survey !== undefined
    plan.differs('spread', topic, partition, obstacle ?? (isWaiting ? surveyObstacle(survey, better) : null))
  }
  if (!hasWork || plan.freeMoveCount() === 0) return
  plan.needsReports = true
  if (survey === undefined || survey.repairObstacle !== null || plan.records.length > 0) return
  const planner = new BalancePlanner(survey.brokers, survey.partitions)
  startMoves(
    plan,
    concurrentSteps(() => planner.nextRepair(), plan.freeMoveCount()),
  )
}

/** The members that would make a partition share fewer failure domains, in place of one of its replicas. */
export function betterPlaces(image: MetadataImage, replicas: readonly ReplicaId[]): BrokerImage[] {
  const domains = domainsOf(image, replicas)
  const shared = domains.flatMap((domain, index) => {
    const others = domains.toSpliced(index, 1)
    const cost = totalSharingCost(domain, others)
    return cost === 0 ? [] : [{ others, cost }]
  })
  if (shared.length === 0) return []
  return membersOf(image).filter(
    (broker) =>
      replicaOnBroker(replicas, broker.brokerId) === undefined &&
      isLocated(broker) &&
      shared.some(({ others, cost }) => totalSharingCost(failureDomainOf(broker), others) < cost),
  )
}

function surveyObstacle({ brokers, repairObstacle }: BalanceSurvey, targets: readonly BrokerImage[]): string | null {
  const hasSpace = brokers.some(
    (broker) => brokerIdsOf(targets).includes(broker.brokerId) && hasFreeSpace(broker.disk, 0),
  )
  return repairObstacle ?? (hasSpace ? null : NO_SPACE)
}

export function planBalance(plan: Plan): void {
  const { image, context, observations, reports } = plan
  if (image.balance.isPaused || image.sites.switch !== null) return
  plan.needsReports ||= observations.balancesStandbys === true
  if (reports?.standbySite?.obstacle === null) balanceStandbys(plan, reports.standbySite)
  if (!image.balance.isUnderWay) {
    // The round lets an abandoned broker receive its share again if it returns.
    if (observations.abandonedId != null) plan.add(balancingRequestRecords(image))
    return
  }
  if (plan.freeMoveCount() === 0) return
  plan.needsReports = true
  if (reports === undefined || reports.activeSite.obstacle !== null) return
  const { brokers, partitions, movingCount } = pinned(reports.activeSite, (placement) => placement === 'manual')
  const planner = new BalancePlanner(brokers, partitions)
  const steps = concurrentSteps(() => planner.next(), plan.freeMoveCount())
  startMoves(plan, steps)
  const isBalanced = steps.length === 0 && movingCount === 0 && !reports.areOutdated
  if (isBalanced && brokersWith(image, 'active').every(context.isBrokerUp)) plan.add([{ type: 'balancing-completed' }])
}

/** Lists the new standbys first. The others leave once those have caught up (site-planner.ts). */
function balanceStandbys(plan: Plan, { brokers, partitions, movingCount }: BalanceSurvey): void {
  const planner = new BalancePlanner(brokers, partitions)
  const steps = concurrentSteps(() => planner.next(), (plan.observations.movesMax ?? 0) - movingCount)
  plan.isStandbySiteBalanced = steps.length === 0 && movingCount === 0 && !plan.reports?.areOutdated
  for (const step of steps) {
    const topic = plan.image.topicsByName.get(step.topic)!
    const partition = topic.partitions[step.partition]!
    plan.add(standbyRecords(topic, partition, [...step.to, ...brokerIdsOf(partition.standbys)]))
    plan.balanceSteps.push({ ...step, site: 'standbySite' })
  }
}

function startMoves(plan: Plan, steps: readonly BalanceStep[]): void {
  for (const step of steps) {
    const { topic, partition, to: brokerIds } = step
    const move = decideMovePartition(plan.image, { type: 'move-partition', topic, partition, brokerIds }, plan.context)
    if (move instanceof StratalogError) continue
    plan.add(move.records)
    // Only the replacement of an abandoned broker moves a manual placement, which is then no longer the operator's.
    const topicImage = plan.image.topicsByName.get(topic)!
    const moved = topicImage.partitions[partition]!
    if (moved.placement === 'manual') plan.add(intentRecords(topicImage, [moved], { placement: 'spread' }))
    plan.balanceSteps.push({ ...step, site: 'activeSite' })
  }
}

function pinned(survey: BalanceSurvey, isPinned: (placement: PartitionIntent['placement']) => boolean): BalanceSurvey {
  const partitions = survey.partitions.map((each) => (isPinned(each.placement) ? { ...each, isPinned: true } : each))
  return { ...survey, partitions }
}

/** Returns the first steps that can run concurrently, at most one per partition. */
function concurrentSteps(next: () => BalanceStep | null, copyCountMax: number): readonly BalanceStep[] {
  const steps: BalanceStep[] = []
  const seen = new Set<string>()
  let copyCount = 0
  for (let step = next(); step !== null; step = next()) {
    const key = partitionKeyOf(step)
    if (seen.has(key) || steps.length >= LEADER_STEPS_MAX || (isCopy(step) && copyCount >= copyCountMax)) break
    if (isCopy(step)) copyCount++
    seen.add(key)
    steps.push(step)
  }
  return steps
}

export function partitionKeyOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`
}

/** Whether the step moves a replica to another broker, instead of only changing the preferred leader. */
export function isCopy({ from, to }: BalanceStep): boolean {
  return to.some((id) => !from.includes(id))
}
