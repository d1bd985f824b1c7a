/**
 * Plans the number and the places of the controllers. Pure.
 *
 * Invariant: only a live broker becomes a controller, and a controller that is down is the first to be removed.
 */

import { PROCESS_ID_STEP } from '../../config/host-settings.ts'
import type { BrokerImage, MetadataImage } from '../../metadata/metadata-image.ts'
import { replicaOnBroker, sameReplicas } from '../../metadata/metadata-image.ts'
import { isLost } from '../../metadata/recovery-state.ts'
import { roleOf } from '../../metadata/sites.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import { domainsOf, failureDomainOf, totalSharingCost } from '../failure-domains.ts'
import { chosenControllerCount, desiredControllerCount, isLocated, membersOf, oddFloor } from '../intent.ts'
import { compareScores, unavailability } from '../placement.ts'
import type { Plan } from './plan.ts'
import { neverStarted } from './plan.ts'

export function planControllers(plan: Plan): void {
  const { image, observations } = plan
  // The controllers follow the partitions to another site.
  const staysInSite = (brokerId: number): boolean =>
    image.sites.switch?.phase === 'moving' || roleOf(image, brokerId) === 'active'
  const staying = image.controllers.filter(
    ({ brokerId }) => !image.brokers.get(brokerId)?.isDecommissioning && staysInSite(brokerId),
  )
  const count = desiredControllerCount(image)
  let controllers: readonly ReplicaId[]
  if (staying.length < count) controllers = added(plan, staying, count)
  else if (staying.length === image.controllers.length && staying.length === count) controllers = spread(plan)
  else controllers = removed(plan, staying, image.sites.switch === null ? count : staying.length)
  const absent = neverStarted(image)
  if (absent !== null) plan.differences.push({ kind: 'controllers', obstacle: absent })
  if (!sameReplicas(controllers, image.controllers)) plan.add([{ type: 'controllers-changed', controllers }])
  else if (staying.length === count && (observations.quorum?.length ?? count) < count)
    plan.differences.push({ kind: 'controllers', obstacle: null })
}

/** Adds as many controllers as are available, if that tolerates more failures. A leaving one waits for its successor. */
function added(plan: Plan, staying: readonly ReplicaId[], count: number): readonly ReplicaId[] {
  const { image } = plan
  const controllers = [...staying]
  while (controllers.length < count) {
    const [next] = candidatesBeside(image, controllers).filter((broker) => isAvailable(plan, broker))
    if (next === undefined) break
    controllers.push(controllerOn(next))
  }
  const isComplete = controllers.length === count
  const obstacle = isComplete ? null : plan.obstacleAmong(candidatesBeside(image, controllers))
  plan.differences.push({ kind: 'controllers', obstacle })
  if (isComplete) return controllers
  const presentCount = image.controllers.filter(({ brokerId }) => !isLost(image, brokerId)).length
  if (controllers.length === 0 || controllers.length < presentCount) return image.controllers
  return controllers.slice(0, Math.max(presentCount, oddFloor(controllers.length)))
}

function removed(
  { image, context, observations }: Plan,
  staying: readonly ReplicaId[],
  count: number,
): readonly ReplicaId[] {
  let controllers = staying
  const scoreOf = ({ brokerId }: ReplicaId): readonly number[] => {
    const broker = image.brokers.get(brokerId)
    if (broker === undefined || !context.isBrokerUp(broker)) return [1, 0, 0, 0, brokerId]
    const isVoter = replicaOnBroker(observations.quorum ?? staying, brokerId) !== undefined
    return [0, Number(!isVoter), costBeside(image, broker, controllers), Number(!isListed(image, brokerId)), brokerId]
  }
  while (controllers.length > count)
    controllers = controllers.toSorted((a, b) => compareScores(scoreOf(a), scoreOf(b))).slice(0, -1)
  return controllers
}

/** Replaces one controller that needlessly shares a failure domain with another, once all of them are up and vote. */
function spread(plan: Plan): readonly ReplicaId[] {
  const { image, context, observations } = plan
  const { controllers } = image
  const brokers = controllers.flatMap(({ brokerId }) => image.brokers.get(brokerId) ?? [])
  if (image.sites.switch !== null || brokers.length < controllers.length) return controllers
  for (const broker of brokers.toReversed()) {
    const others = controllers.filter(({ brokerId }) => brokerId !== broker.brokerId)
    const successors = candidatesBeside(image, controllers, others).filter(
      (each) => isLocated(each) && isBetterPlace(image, broker, each, others),
    )
    if (successors.length === 0) continue
    const down = brokers.find((each) => !context.isBrokerUp(each))
    const obstacle = down === undefined ? plan.obstacleAmong(successors) : unavailability(down, context)
    plan.differences.push({ kind: 'controllers', obstacle })
    if (obstacle !== null || !sameReplicas(observations.quorum ?? [], controllers)) break
    return [...others, controllerOn(successors.find((each) => isAvailable(plan, each))!)]
  }
  return controllers
}

function isBetterPlace(
  image: MetadataImage,
  from: BrokerImage,
  to: BrokerImage,
  others: readonly ReplicaId[],
): boolean {
  const isSpread = image.intent.spreadsControllers || chosenControllerCount(image) !== null
  if (isSpread)
    return !isListed(image, from.brokerId) && costBeside(image, to, others) < costBeside(image, from, others)
  // Otherwise only a host's further process gives up the role, to a host that has no controller.
  const hosts = domainsOf(image, others).map(({ host }) => host)
  const sharesHost = (broker: BrokerImage): boolean => hosts.includes(failureDomainOf(broker).host)
  return from.brokerId >= PROCESS_ID_STEP && sharesHost(from) && !sharesHost(to)
}

/** The members that are no controllers, the best neighbour of `neighbours` first. */
function candidatesBeside(
  image: MetadataImage,
  controllers: readonly ReplicaId[],
  neighbours: readonly ReplicaId[] = controllers,
): BrokerImage[] {
  const scoreOf = (broker: BrokerImage): readonly number[] => [
    costBeside(image, broker, neighbours),
    Number(!isListed(image, broker.brokerId)),
    broker.brokerId,
  ]
  return membersOf(image)
    .filter(({ brokerId }) => replicaOnBroker(controllers, brokerId) === undefined)
    .sort((left, right) => compareScores(scoreOf(left), scoreOf(right)))
}

function isAvailable({ context }: Plan, broker: BrokerImage): boolean {
  return unavailability(broker, context) === null
}

function costBeside(image: MetadataImage, broker: BrokerImage, controllers: readonly ReplicaId[]): number {
  const others = controllers.filter(({ brokerId }) => brokerId !== broker.brokerId)
  return totalSharingCost(failureDomainOf(broker), domainsOf(image, others))
}

/** Whether the broker's own setting `controllers` names it, which is a manual assignment. */
function isListed(image: MetadataImage, brokerId: number): boolean {
  return image.brokers.get(brokerId)?.profile?.controllerIds.includes(brokerId) ?? true
}

function controllerOn({ brokerId, metadataGeneration }: BrokerImage): ReplicaId {
  return { brokerId, generation: metadataGeneration }
}
