/**
 * Attributes each unhealthy partition to a broker, so that partitions are not reported separately when the only cause
 * is their broker.
 *
 * ```
 *  a replica is missing, behind or not served ── broker down? ── corrupt? ── disk full? ── being rebuilt? ── else unexplained
 * ```
 */
import { topicPartitionKey } from '@stratalog/proto'
import type { BrokerStatus, PartitionStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'

/** The impact of a problem on the partitions of one or more brokers. */
export interface Damage {
  /** Partitions without a leader. */
  leaderless: number
  /** Partitions that have a leader but are under-replicated. */
  lacking: number
  /** Partitions that reject writes because a disk is full. */
  blocked: number
}

/** Brokers that are down. Several form one outage if together they leave partitions without a leader. */
export interface Outage extends Damage {
  readonly brokerIds: readonly number[]
  /** Whether the metadata log has no leader because of them. */
  stopsController: boolean
}

export interface PartitionCauses {
  readonly outages: readonly Outage[]
  /** By broker: the impact of replicas that are corrupt, on a full disk, or being rebuilt. */
  readonly ofBrokers: ReadonlyMap<number, Damage>
  readonly leaderlessElse: readonly PartitionStatus[]
  /** By broker: the number of partitions whose replica lags although the broker is healthy. */
  readonly behindElse: ReadonlyMap<number, number>
  readonly hasControllerElse: boolean
}

export interface Controllers {
  readonly leaderId: number | null
  readonly brokerIds: readonly number[]
}

export function isDown({ isUp, report }: BrokerStatus): boolean {
  return !isUp || report === null
}

export function hasFullDisk({ report }: BrokerStatus): boolean {
  const level = report?.health?.room?.level
  return level === 'reserve' || level === 'exhausted'
}

export function findPartitionCauses(
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  controllers: Controllers,
): PartitionCauses {
  const down = new Set(brokers.filter(isDown).map(({ brokerId }) => brokerId))
  const full = new Set(brokers.filter(hasFullDisk).map(({ brokerId }) => brokerId))
  const troubled = new Set(brokers.filter(hasOwnTrouble).map(({ brokerId }) => brokerId))
  const faulty = partitions.filter(({ problems }) => problems.length > 0)
  const leaderless = faulty.filter(({ problems }) => problems.includes('leaderless'))
  const lostControllers = controllers.leaderId === null ? controllers.brokerIds.filter((id) => down.has(id)) : []
  const outages = joinOutages(down, [...leaderless.map((each) => brokersOf(each, down)), lostControllers])
  for (const id of lostControllers) outages.get(id)!.stopsController = true
  const ofBrokers = new Map<number, Damage>()
  const damageOf = (brokerId: number): Damage => {
    const damage = ofBrokers.get(brokerId) ?? noDamage()
    ofBrokers.set(brokerId, damage)
    return damage
  }
  const failedOn = brokersByFailedPartition(brokers)
  const leaderlessElse: PartitionStatus[] = []
  const behindElse = new Map<number, number>()
  for (const partition of faulty) {
    if (partition.problems.includes('leaderless')) {
      const [lost] = brokersOf(partition, down)
      const [broken] = brokersOf(partition, troubled)
      // A failed replica is a cause in addition to a broker that is down.
      const failed = failedOn.get(topicPartitionKey(partition.topic, partition.partition)) ?? []
      for (const id of failed) damageOf(id).leaderless++
      if (lost !== undefined) outages.get(lost)!.leaderless++
      else if (broken === undefined) leaderlessElse.push(partition)
      else if (failed.length === 0) damageOf(broken).leaderless++
      continue
    }
    if (partition.problems.includes('disk-full')) {
      const [stuffed = partition.leaderId ?? -1] = brokersOf(partition, full)
      damageOf(stuffed).blocked++
    }
    if (!partition.problems.includes('under-replicated')) continue
    const behind = [...new Set(partition.replicas.filter(isBehind).map(({ brokerId }) => brokerId))]
    for (const outage of new Set(behind.flatMap((id) => outages.get(id) ?? []))) outage.lacking++
    for (const id of behind.filter((each) => !down.has(each))) {
      if (troubled.has(id) || full.has(id)) damageOf(id).lacking++
      else behindElse.set(id, (behindElse.get(id) ?? 0) + 1)
    }
  }
  const hasControllerElse = controllers.leaderId !== null || lostControllers.length > 0
  return { outages: [...new Set(outages.values())], ofBrokers, leaderlessElse, behindElse, hasControllerElse }
}

/** The brokers that report a failed replica of a partition, by its key. */
function brokersByFailedPartition(brokers: readonly BrokerStatus[]): ReadonlyMap<string, readonly number[]> {
  const found = new Map<string, number[]>()
  for (const { brokerId, report } of brokers) {
    for (const { topic, partition } of report?.health?.damaged ?? []) {
      const key = topicPartitionKey(topic, partition)
      found.set(key, [...(found.get(key) ?? []), brokerId])
    }
  }
  return found
}

function noDamage(): Damage {
  return { leaderless: 0, lacking: 0, blocked: 0 }
}

/** Whether a problem on the broker itself explains its missing replicas. */
function hasOwnTrouble({ report }: BrokerStatus): boolean {
  const { damagedCount = 0, rebuild = null } = report?.health ?? {}
  return damagedCount > 0 || rebuild !== null
}

function brokersOf({ replicas }: PartitionStatus, among: ReadonlySet<number>): number[] {
  return replicas.map(({ brokerId }) => brokerId).filter((id) => among.has(id))
}

function isBehind({ role, isLive, isCaughtUp }: ReplicaStatus): boolean {
  return !isLive || !isCaughtUp || role === 'missing' || role === 'learner'
}

/**
 * Merges the brokers that a partition needs into one outage.
 * @param groups the brokers of each partition.
 */
function joinOutages(down: ReadonlySet<number>, groups: readonly (readonly number[])[]): ReadonlyMap<number, Outage> {
  const memberships = new Map(Array.from(down, (id) => [id, new Set([id])]))
  for (const group of groups) {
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
    if (!outages.has(members)) outages.set(members, { brokerIds, ...noDamage(), stopsController: false })
  }
  return new Map(Array.from(memberships, ([id, members]) => [id, outages.get(members)!]))
}
