/**
 * Replica placement: aware of racks, hosts and disks, balanced and deterministic for a given image.
 *
 * Invariant: a broker never has two replicas of a partition. The replicas of a partition are in different racks, and
 * on different hosts and disks, if there are enough of them (see failure-domains.ts).
 * Among eligible brokers, the one with the fewest replicas of the topic is chosen. Ties go to the broker with the
 * fewest replicas overall. The per-topic count comes first so that a new broker does not receive all of a new topic.
 * Preferred leaders are chosen the same way.
 * Voters are placed in the active site, and standbys in the other.
 *
 * A move copies data, so only an available broker receives one. A new partition has no data, so a minority of its
 * replicas may be on brokers that are down, drained or full, if its count or its spread needs them.
 */

import { invariant, StratalogError } from '@stratalog/proto'
import type { BrokerImage, MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { standbyLearners, standbySiteBrokers } from '../metadata/sites.ts'
import type { DecisionContext } from './commands.ts'
import { quorumOf } from './commands.ts'
import { type FailureDomain, failureDomainOf, totalSharingCost } from './failure-domains.ts'
import { membersOf } from './intent.ts'

type Availability = Pick<DecisionContext, 'isBrokerUp' | 'hasDiskSpace' | 'hasDiskFault'>

interface BrokerLoad extends FailureDomain {
  readonly brokerId: number
  replicaCount: number
  leaderCount: number
  topicReplicaCount: number
  topicLeaderCount: number
}

/** Whether a live broker accepts new replicas. */
export function acceptsNewReplicas({
  isDrained,
  isDecommissioning,
}: Pick<BrokerImage, 'isDrained' | 'isDecommissioning'>): boolean {
  return !isDrained && !isDecommissioning
}

/** Says why a broker cannot take a new replica now, as a clause; null if it can. */
export function unavailability(
  broker: BrokerImage,
  { isBrokerUp, hasDiskSpace, hasDiskFault }: Availability,
): string | null {
  const name = `broker ${broker.brokerId}`
  if (broker.isDecommissioning) return `${name} is being decommissioned`
  if (!isBrokerUp(broker)) return `${name} is not up`
  if (broker.isDrained) return `${name} is drained`
  if (hasDiskFault?.(broker.brokerId) === true) return `the disk of ${name} has a fault`
  return hasDiskSpace?.(broker.brokerId) === false ? `the disk of ${name} is full` : null
}

/** Returns an error if the site that a switch is copying to is too small for the replication factor; otherwise null. */
export function checkFitsNextSite(image: MetadataImage, topic: string, factor: number): StratalogError | null {
  if (image.sites.switch?.phase !== 'copying') return null
  const brokerCount = standbySiteBrokers(image).filter(({ isDecommissioning }) => !isDecommissioning).length
  if (factor <= brokerCount) return null
  const text = `replication factor is ${factor}; during the switch to site ${image.sites.switch.to} it must be 1 to ${brokerCount}, the number of brokers there`
  return new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic })
}

/** Places partitions sequentially and tracks the resulting load. Use one instance per decision. */
export class ReplicaPlacer {
  readonly #loads: ReadonlyMap<number, BrokerLoad>
  readonly #candidates: readonly BrokerLoad[]
  /** The candidates that are not available now: 1 for one whose disk is full or has a fault, and otherwise 2. */
  readonly #penalties = new Map<BrokerLoad, number>()

  constructor(image: MetadataImage, filter: (broker: BrokerImage) => boolean) {
    this.#loads = loadsOf(image)
    this.#candidates = [...image.brokers.values()].filter(filter).map(({ brokerId }) => this.#loads.get(brokerId)!)
  }

  /** Creates a placer for the available brokers of the active site. */
  static onLiveBrokers(image: MetadataImage, context: Availability): ReplicaPlacer {
    const available = membersOf(image).filter((broker) => unavailability(broker, context) === null)
    return new ReplicaPlacer(image, (broker) => available.includes(broker))
  }

  /** Creates a placer for new partitions, on all members of the active site. */
  static onMembers(image: MetadataImage, context: Availability): ReplicaPlacer {
    const members = membersOf(image)
    const placer = new ReplicaPlacer(image, (broker) => members.includes(broker))
    for (const broker of members.filter((each) => unavailability(each, context) !== null))
      placer.#penalties.set(placer.#loadOf(broker.brokerId), context.isBrokerUp(broker) && !broker.isDrained ? 1 : 2)
    return placer
  }

  /**
   * Creates a placer for the available standby brokers. If none is, it uses them anyway, so that the first one to return
   * does not receive every replica.
   */
  static onStandbyBrokers(image: MetadataImage, context: Availability): ReplicaPlacer {
    const accepting = standbySiteBrokers(image).filter(acceptsNewReplicas)
    const available = accepting.filter((broker) => unavailability(broker, context) === null)
    return new ReplicaPlacer(image, (broker) => (available.length > 0 ? available : accepting).includes(broker))
  }

  /**
   * Sets the per-topic counts from an existing topic. Call it before placing that topic's partitions; otherwise they
   * are placed as if the topic were new.
   */
  beginTopic(topic: TopicImage): void {
    for (const load of this.#loads.values()) {
      load.topicReplicaCount = 0
      load.topicLeaderCount = 0
    }
    for (const [load, isLeader] of replicasOf(topic, this.#loads)) {
      load.topicReplicaCount++
      if (isLeader) load.topicLeaderCount++
    }
  }

  get candidateCount(): number {
    return this.#candidates.length
  }

  /** The candidates that are up and not drained. */
  get liveCount(): number {
    return this.#candidates.filter((load) => this.#penalties.get(load) !== 2).length
  }

  /**
   * Brokers for a new partition, the preferred leader first.
   * @param replicationFactor 1..candidateCount.
   */
  place(replicationFactor: number): readonly number[] {
    invariant(
      replicationFactor >= 1 && replicationFactor <= this.candidateCount,
      'there must be a broker for every replica',
    )
    const chosen: BrokerLoad[] = []
    while (chosen.length < replicationFactor) {
      const unavailableCount = chosen.filter((load) => this.#penalties.has(load)).length
      chosen.push(this.#pickBroker(chosen, [], unavailableCount < replicationFactor - quorumOf(replicationFactor)))
    }
    return this.#leaderFirst(chosen)
  }

  /** Returns `brokerIds` in their order, followed by up to `count` newly chosen brokers. */
  addReplicas(brokerIds: readonly number[], count: number, exceptIds: readonly number[] = []): readonly number[] {
    const chosen = brokerIds.map((brokerId) => this.#loadOf(brokerId))
    const availableCount = this.#candidates.filter(
      (load) => !chosen.includes(load) && !exceptIds.includes(load.brokerId),
    ).length
    for (let added = 0; added < Math.min(count, availableCount); added++)
      chosen.push(this.#pickBroker(chosen, exceptIds))
    return chosen.map(({ brokerId }) => brokerId)
  }

  /**
   * Returns `brokerIds` in their order, without `count` of them. It first removes brokers that are down or accept no
   * replicas, then those that share a failure domain, then the most loaded ones. If the first two criteria do not
   * decide, the preferred leader stays.
   */
  removeReplicas(brokerIds: readonly number[], count: number): readonly number[] {
    invariant(count < brokerIds.length, 'a partition must keep a replica')
    let remaining = brokerIds.map((brokerId) => this.#loadOf(brokerId))
    const removalScore = (load: BrokerLoad): readonly number[] => [
      Number(!this.#candidates.includes(load)),
      totalSharingCost(
        load,
        remaining.filter((other) => other !== load),
      ),
      Number(load.brokerId !== brokerIds[0]),
      load.topicReplicaCount,
      load.replicaCount,
      load.brokerId,
    ]
    for (let removedCount = 0; removedCount < count; removedCount++) {
      const removed = remaining.reduce((worst, load) =>
        compareScores(removalScore(load), removalScore(worst)) > 0 ? load : worst,
      )
      removed.topicReplicaCount--
      removed.replicaCount--
      remaining = remaining.filter((load) => load !== removed)
    }
    return remaining.map(({ brokerId }) => brokerId)
  }

  /** Whether another broker can take the replica of `leavingBrokerId`. */
  canReplace(brokerIds: readonly number[], leavingBrokerId: number): boolean {
    return this.#candidates.some(({ brokerId }) => brokerId !== leavingBrokerId && !brokerIds.includes(brokerId))
  }

  /**
   * Returns `brokerIds` with another broker in place of `leavingBrokerId`, the preferred leader first. Requires that
   * {@link canReplace} is true.
   */
  replace(brokerIds: readonly number[], leavingBrokerId: number): readonly number[] {
    const others = brokerIds
      .filter((brokerId) => brokerId !== leavingBrokerId)
      .map((brokerId) => this.#loadOf(brokerId))
    const replacement = this.#pickBroker(others, [leavingBrokerId])
    const position = brokerIds.indexOf(leavingBrokerId)
    if (position > 0) return others.map(({ brokerId }) => brokerId).toSpliced(position, 0, replacement.brokerId)
    return this.#leaderFirst([...others, replacement])
  }

  /**
   * Picks the best broker for one more replica in addition to `chosen`, and adds the replica to its load.
   * @param mayBeUnavailable whether the spread counts for more than the broker's availability.
   */
  #pickBroker(chosen: readonly BrokerLoad[], exceptIds: readonly number[], mayBeUnavailable = false): BrokerLoad {
    let best: BrokerLoad | null = null
    let bestScore: readonly number[] = []
    for (const load of this.#candidates) {
      if (chosen.includes(load) || exceptIds.includes(load.brokerId)) continue
      const penalty = this.#penalties.get(load) ?? 0
      const score = [
        mayBeUnavailable ? 0 : penalty,
        totalSharingCost(load, chosen),
        penalty,
        load.topicReplicaCount,
        load.replicaCount,
        load.brokerId,
      ]
      if (best !== null && compareScores(score, bestScore) >= 0) continue
      best = load
      bestScore = score
    }
    invariant(best !== null, 'there must be a broker for the replica')
    best.topicReplicaCount++
    best.replicaCount++
    return best
  }

  /** Chooses the preferred leader: the broker that leads the fewest partitions. Returns the ids with that one first. */
  #leaderFirst(chosen: readonly BrokerLoad[]): readonly number[] {
    const leader = chosen.reduce((best, load) =>
      compareScores(leaderScore(load), leaderScore(best)) < 0 ? load : best,
    )
    leader.topicLeaderCount++
    leader.leaderCount++
    return [leader, ...chosen.filter((load) => load !== leader)].map(({ brokerId }) => brokerId)
  }

  #loadOf(brokerId: number): BrokerLoad {
    const load = this.#loads.get(brokerId)
    invariant(load !== undefined, () => `broker ${brokerId} has a replica and does not exist`)
    return load
  }
}

function leaderScore({ topicLeaderCount, leaderCount, brokerId }: BrokerLoad): readonly number[] {
  return [topicLeaderCount, leaderCount, brokerId]
}

/** Returns the load of every broker once the moves in progress are complete. */
function loadsOf(image: MetadataImage): ReadonlyMap<number, BrokerLoad> {
  const loads = new Map<number, BrokerLoad>()
  for (const broker of image.brokers.values()) {
    const { brokerId } = broker
    loads.set(brokerId, {
      brokerId,
      ...failureDomainOf(broker),
      replicaCount: 0,
      leaderCount: 0,
      topicReplicaCount: 0,
      topicLeaderCount: 0,
    })
  }
  for (const topic of image.topicsById.values()) {
    for (const [load, isLeader] of replicasOf(topic, loads)) {
      load.replicaCount++
      if (isLeader) load.leaderCount++
    }
  }
  return loads
}

/** The brokers of the topic's replicas, and whether each is the preferred leader, now or after a site switch. */
function* replicasOf(
  { partitions }: TopicImage,
  loads: ReadonlyMap<number, BrokerLoad>,
): Generator<readonly [load: BrokerLoad, isLeader: boolean]> {
  for (const partition of partitions) {
    const voters = partition.target ?? partition.replicas
    const members = partition.standbys === undefined ? voters : [...voters, ...standbyLearners(partition)]
    for (const [i, { brokerId }] of members.entries()) {
      const load = loads.get(brokerId)
      if (load !== undefined) yield [load, i === 0 || i === voters.length]
    }
  }
}

export function compareScores(left: readonly number[], right: readonly number[]): number {
  for (const [i, value] of left.entries()) {
    const difference = value - right[i]!
    if (difference !== 0) return difference
  }
  return 0
}
