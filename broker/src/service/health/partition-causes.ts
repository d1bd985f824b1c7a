/**
 * Attributes each unhealthy partition to a broker, so that the health report shows one problem for the broker instead
 * of one for each partition. The diagram shows the causes in the order in which they are tried.
 *
 * ```
 *  a replica is missing, behind or not served ── broker down? ── corrupt? ── disk full? ── being rebuilt? ── else unexplained
 * ```
 */
import { topicPartitionKey } from '@stratalog/proto'
import type { BrokerStatus, PartitionStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import { blocksWrites } from '../../cluster/disk-assessment.ts'
import { joinNames } from '../format-text.ts'

/** The impact of a problem on the partitions of one or more brokers. */
export interface Impact {
  /** The number of partitions without a leader. */
  leaderless: number
  /** The number of partitions that have a leader but are under-replicated. */
  lacking: number
  /** The number of partitions that reject writes because a disk is full. */
  blocked: number
  /** The partitions whose move cannot end, because a target broker is down or has a full disk. */
  readonly blockedMoves: PartitionStatus[]
}

/** One or more brokers that are down. Brokers are grouped into one outage if they share a leaderless partition. */
export interface Outage extends Impact {
  readonly brokerIds: readonly number[]
  /** Whether the outage leaves the cluster without an active controller (the leader of the metadata log). */
  stopsController: boolean
}

export interface PartitionCauses {
  readonly outages: readonly Outage[]
  /** By broker: the impact of replicas that are corrupt, on a disk that is full or has a fault, or being rebuilt. */
  readonly impactByBroker: ReadonlyMap<number, Impact>
  readonly unexplainedLeaderless: readonly PartitionStatus[]
  /** By broker: the number of partitions whose replica lags although the broker is healthy. */
  readonly unexplainedLagging: ReadonlyMap<number, number>
  /** False if there is no active controller and no broker outage explains that. */
  readonly hasControllerOrOutage: boolean
}

export interface Controllers {
  readonly leaderId: number | null
  readonly brokerIds: readonly number[]
}

export function isDown({ isUp, report }: BrokerStatus): boolean {
  return !isUp || report === null
}

export function hasFullDisk({ report }: BrokerStatus): boolean {
  // `room` is the broker's report on its free disk space.
  const level = report?.health?.room?.level
  return level === 'reserve' || level === 'exhausted'
}

/** Whether the broker's disk hangs or fails, so that its replicas count towards no majority. */
export function hasBlockedDisk({ report }: BrokerStatus): boolean {
  return blocksWrites(report?.health.diskFault)
}

export function findPartitionCauses(
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  controllers: Controllers,
): PartitionCauses {
  const down = new Set(brokers.filter(isDown).map(({ brokerId }) => brokerId))
  const fullDiskBrokerIds = new Set(brokers.filter(hasFullDisk).map(({ brokerId }) => brokerId))
  const impaired = new Set(brokers.filter(hasLocalProblem).map(({ brokerId }) => brokerId))
  const unhealthy = partitions.filter(({ problems }) => problems.length > 0)
  const leaderless = unhealthy.filter(({ problems }) => problems.includes('leaderless'))
  const lostControllers = controllers.leaderId === null ? controllers.brokerIds.filter((id) => down.has(id)) : []
  const outages = mergeOutages(down, [...leaderless.map((each) => replicaBrokersIn(each, down)), lostControllers])
  for (const id of lostControllers) outages.get(id)!.stopsController = true
  const impactByBroker = new Map<number, Impact>()
  const impactOf = (brokerId: number): Impact => impactByBroker.getOrInsertComputed(brokerId, noImpact)
  const failedBrokersByPartition = brokersByFailedPartition(brokers)
  const unexplainedLeaderless: PartitionStatus[] = []
  const unexplainedLagging = new Map<number, number>()
  for (const partition of unhealthy) {
    if (partition.problems.includes('leaderless')) {
      const [downBrokerId] = replicaBrokersIn(partition, down)
      const [impairedBrokerId] = replicaBrokersIn(partition, impaired)
      // Count a failed replica as a cause even if another of the partition's brokers is down.
      const failed = failedBrokersByPartition.get(topicPartitionKey(partition.topic, partition.partition)) ?? []
      for (const id of failed) impactOf(id).leaderless++
      if (downBrokerId !== undefined) outages.get(downBrokerId)!.leaderless++
      else if (impairedBrokerId === undefined) unexplainedLeaderless.push(partition)
      else if (failed.length === 0) impactOf(impairedBrokerId).leaderless++
      continue
    }
    if (partition.problems.includes('disk-full')) {
      const [fullBrokerId = partition.leaderId ?? -1] = replicaBrokersIn(partition, fullDiskBrokerIds)
      impactOf(fullBrokerId).blocked++
    }
    if (!partition.problems.includes('under-replicated')) continue
    const behind = [...new Set(partition.replicas.filter(isBehind).map(({ brokerId }) => brokerId))]
    for (const outage of new Set(behind.flatMap((id) => outages.get(id) ?? []))) outage.lacking++
    for (const id of behind.filter((each) => !down.has(each))) {
      if (impaired.has(id) || fullDiskBrokerIds.has(id)) impactOf(id).lacking++
      else unexplainedLagging.set(id, (unexplainedLagging.get(id) ?? 0) + 1)
    }
  }
  for (const partition of partitions) {
    const joining = (partition.target ?? []).filter((id) => !isVoterOn(partition, id))
    for (const outage of new Set(joining.flatMap((id) => outages.get(id) ?? []))) outage.blockedMoves.push(partition)
    const fullBrokerId = joining.find((id) => fullDiskBrokerIds.has(id) && !down.has(id))
    if (fullBrokerId !== undefined) impactOf(fullBrokerId).blockedMoves.push(partition)
  }
  const hasControllerOrOutage = controllers.leaderId !== null || lostControllers.length > 0
  return {
    outages: [...new Set(outages.values())],
    impactByBroker,
    unexplainedLeaderless,
    unexplainedLagging,
    hasControllerOrOutage,
  }
}

/** Returns the sentences that name the blocked moves; none if there are none. */
export function blockedMoveSentences(partitions: readonly PartitionStatus[]): string[] {
  if (partitions.length === 0) return []
  const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`)
  const subject = names.length === 1 ? `The move of ${names[0]} is` : `The moves of ${joinNames(names)} are`
  return [`${subject} blocked; \`stratalog partition move-cancel\` cancels a move.`]
}

/** Maps each partition key to the brokers that report a failed replica of that partition. */
function brokersByFailedPartition(brokers: readonly BrokerStatus[]): ReadonlyMap<string, readonly number[]> {
  const found = new Map<string, number[]>()
  for (const { brokerId, report } of brokers) {
    for (const { topic, partition } of report?.health?.damaged ?? []) {
      found.getOrInsert(topicPartitionKey(topic, partition), []).push(brokerId)
    }
  }
  return found
}

function noImpact(): Impact {
  return { leaderless: 0, lacking: 0, blocked: 0, blockedMoves: [] }
}

/** Whether a problem on the broker itself explains its missing replicas. */
function hasLocalProblem({ report }: BrokerStatus): boolean {
  const { damagedCount = 0, rebuild = null, diskFault } = report?.health ?? {}
  return damagedCount > 0 || rebuild !== null || diskFault !== undefined
}

function replicaBrokersIn({ replicas }: PartitionStatus, brokerIds: ReadonlySet<number>): number[] {
  return replicas.map(({ brokerId }) => brokerId).filter((id) => brokerIds.has(id))
}

function isVoterOn({ replicas }: PartitionStatus, brokerId: number): boolean {
  return replicas.some((each) => each.brokerId === brokerId && (each.role === 'leader' || each.role === 'voter'))
}

function isBehind({ role, isLive, isCaughtUp }: ReplicaStatus): boolean {
  return !isLive || !isCaughtUp || role === 'missing' || role === 'learner'
}

/**
 * Merges brokers that are down into one outage if they appear in the same list of `downBrokersByPartition`. Returns
 * each broker's outage.
 * @param downBrokersByPartition the unreachable brokers of each leaderless partition, including the metadata log.
 */
function mergeOutages(
  down: ReadonlySet<number>,
  downBrokersByPartition: readonly (readonly number[])[],
): ReadonlyMap<number, Outage> {
  const memberships = new Map(Array.from(down, (id) => [id, new Set([id])]))
  for (const group of downBrokersByPartition) {
    const [first, ...others] = group.map((id) => memberships.get(id)!)
    for (const other of others) {
      if (other === first || first === undefined) continue
      for (const id of other) {
        first.add(id)
        memberships.set(id, first)
      }
    }
  }
  const outages = new Map<ReadonlySet<number>, Outage>()
  for (const members of memberships.values()) {
    const brokerIds = [...members].sort((a, b) => a - b)
    if (!outages.has(members)) outages.set(members, { brokerIds, ...noImpact(), stopsController: false })
  }
  return new Map(Array.from(memberships, ([id, members]) => [id, outages.get(members)!]))
}
