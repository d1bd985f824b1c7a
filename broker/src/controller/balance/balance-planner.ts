/**
 * Plans the steps that balance a cluster, one at a time, in this order:
 *
 * ```
 *  1. re-create the replicas of abandoned brokers
 *  2. separate replicas that needlessly share a failure domain (a rack or a host)
 *  3. move replicas to even out replica count, bytes and write rate
 *  4. change preferred leaders (no data is copied)
 * ```
 * Invariant: a partition keeps its number of replicas, on distinct brokers, and its {@link sharingCost} never
 * increases.
 * Invariant: a balancing step that copies data lowers the replicas' {@link GoalLoads.imbalance} by more than the cost
 * of the copy. A step that only changes a leader lowers the leaders' imbalance. Planning therefore terminates, and
 * planning again on its result yields no steps.
 *
 * A broker's *position* is its index among the brokers that accept replicas. An *abandoned* broker has been down for
 * so long that its replicas are re-created elsewhere.
 */

import type { BalanceStep } from '@stratalog/proto'
import { type FailureDomain, sharingCost } from '../failure-domains.ts'
import { copyCost, GoalLoads, type Loads, leaderLoads, replicaLoads } from './balance-goals.ts'
import type { BalancedBroker, BalancedDisk, BalancedPartition, BrokerLoad } from './balance-types.ts'

/** Fraction of the disk that must stay free on the broker that receives a replica. */
const FREE_DISK_FRACTION_MIN = 0.15
/**
 * Each comparison of two brokers shortlists the best 1/SHORTLIST_DIVISOR of the source's partitions, and later steps
 * reuse that list. A full plan for thousands of partitions then costs little more than its first steps. If the source
 * has at most SHORTLIST_DIVISOR partitions, the list has one entry, so each step is the best possible one.
 */
const SHORTLIST_DIVISOR = 64
/** Prevents steps that are caused only by rounding errors. */
const GAIN_MIN = 1e-9

/** A partition in the plan. */
interface PlannedPartition {
  readonly partition: BalancedPartition
  /** Whether it is immovable or pinned. */
  readonly isFixed: boolean
  readonly loads: Loads
  readonly leaderLoads: Loads
  readonly copyCost: number
  /** The number of replicas of the partition's topic on each broker, indexed by broker position. */
  readonly topicReplicaCounts: number[]
  /** The partition's brokers after the steps planned so far, the preferred leader first. */
  brokerIds: readonly number[]
}

/** A possible replica move between two brokers, identified by position. */
interface Candidate {
  readonly planned: PlannedPartition
  readonly from: number
  readonly to: number
}

export class BalancePlanner {
  /**
   * The brokers that accept replicas. Other brokers keep their replicas, and those replicas are left out of the load
   * totals.
   */
  readonly #brokers: readonly BalancedBroker[]
  readonly #positions: ReadonlyMap<number, number>
  readonly #domains: ReadonlyMap<number, FailureDomain>
  readonly #freeBytes: number[]
  /** The partitions on each broker, indexed by broker position. Includes those that cannot be moved (`isImmovable`). */
  readonly #partitionsByBroker: readonly Set<PlannedPartition>[]
  readonly #partitions: readonly PlannedPartition[]
  readonly #replicaLoads: GoalLoads
  readonly #leaderLoads: GoalLoads
  /** Ids of the abandoned brokers, whose replicas must be re-created. */
  readonly #abandoned: ReadonlySet<number>
  /** Partitions that still have a replica on an abandoned broker. */
  readonly #needingReplacement: Set<PlannedPartition>
  /** Partitions whose replicas could be spread over more racks or hosts. */
  readonly #needingSeparation: Set<PlannedPartition>
  /** The best candidates from the last comparison of two brokers, the best one last. */
  #shortlist: { readonly from: number; readonly to: number; readonly partitions: PlannedPartition[] } = {
    from: 0,
    to: 0,
    partitions: [],
  }

  constructor(brokers: readonly BalancedBroker[], partitions: readonly BalancedPartition[]) {
    this.#domains = new Map(brokers.map((broker) => [broker.brokerId, broker]))
    this.#brokers = brokers.filter(({ takesReplicas }) => takesReplicas).sort((a, b) => a.brokerId - b.brokerId)
    this.#positions = new Map(this.#brokers.map(({ brokerId }, i) => [brokerId, i]))
    this.#freeBytes = this.#brokers.map(({ disk }) => disk?.freeBytes ?? Number.POSITIVE_INFINITY)
    this.#partitionsByBroker = this.#brokers.map(() => new Set())
    const meanBytes = bytesOf(partitions) / Math.max(1, this.#brokers.length)
    const topicReplicaCounts = new Map<string, number[]>()
    this.#partitions = partitions.map((partition) => ({
      partition,
      isFixed: partition.isImmovable || partition.isPinned === true,
      topicReplicaCounts: topicReplicaCounts.getOrInsertComputed(partition.topic, () => this.#brokers.map(() => 0)),
      loads: replicaLoads(partition),
      leaderLoads: leaderLoads(partition),
      copyCost: copyCost(partition, meanBytes),
      brokerIds: partition.brokerIds,
    }))
    const replicaLoadSums = this.#brokers.map(() => [0, 0, 0])
    const leaderLoadSums = this.#brokers.map(() => [0, 0])
    for (const planned of this.#partitions) {
      for (const [replicaIndex, brokerId] of planned.brokerIds.entries()) {
        const position = this.#positions.get(brokerId)
        if (position === undefined) continue
        this.#partitionsByBroker[position]!.add(planned)
        planned.topicReplicaCounts[position]!++
        addTo(replicaLoadSums[position]!, planned.loads)
        if (replicaIndex === 0) addTo(leaderLoadSums[position]!, planned.leaderLoads)
      }
    }
    this.#replicaLoads = GoalLoads.ofReplicas(this.#brokers, replicaLoadSums)
    this.#leaderLoads = GoalLoads.ofLeaders(this.#brokers, leaderLoadSums)
    this.#abandoned = new Set(brokers.filter(({ isAbandoned }) => isAbandoned).map(({ brokerId }) => brokerId))
    this.#needingReplacement = new Set(this.#partitions.filter((planned) => this.#abandonedBrokerOf(planned) !== null))
    this.#needingSeparation = new Set(
      this.#partitions.filter((planned) => this.#findSeparation(planned, false) !== null),
    )
  }

  /** The imbalance of replicas and of leaders after the steps so far; 0 is perfect. */
  get imbalance(): { readonly replicas: number; readonly leaders: number } {
    return { replicas: this.#replicaLoads.imbalance, leaders: this.#leaderLoads.imbalance }
  }

  /** Returns the next step, which later steps treat as complete; null if the cluster is balanced. */
  next(): BalanceStep | null {
    const repair = this.nextRepair()
    if (repair !== null || this.#brokers.length < 2) return repair
    const candidate = this.#nextReplicaStep()
    return candidate === null ? this.#nextLeaderStep() : this.#moveReplica(candidate)
  }

  /** Like {@link next}, but only the first two kinds of step. */
  nextRepair(): BalanceStep | null {
    const replacement = this.#nextReplacement()
    const candidate = replacement === null ? this.#nextSeparation() : null
    return candidate === null ? replacement : this.#moveReplica(candidate)
  }

  /**
   * Returns an abandoned broker with a replica of the partition; null if there is none or the partition cannot move.
   */
  #abandonedBrokerOf({ partition, brokerIds }: PlannedPartition): number | null {
    return partition.isImmovable ? null : (brokerIds.find((id) => this.#abandoned.has(id)) ?? null)
  }

  /**
   * Plans the replacement of a replica on an abandoned broker. It prefers the failure domains that hold the fewest of
   * the partition's other replicas, and within them the least loaded broker.
   */
  #nextReplacement(): BalanceStep | null {
    for (const planned of this.#needingReplacement) {
      const abandonedId = this.#abandonedBrokerOf(planned)
      const costAt = (to: number): number =>
        this.#sharingCostOf(planned, this.#brokers[to]!.brokerId, abandonedId ?? -1)
      const [to] = this.#mostLoadedFirst(this.#replicaLoads)
        .reverse()
        .filter(
          (position) => !this.#partitionsByBroker[position]!.has(planned) && this.#hasFreeSpace(planned, position),
        )
        .sort((a, b) => costAt(a) - costAt(b))
      if (abandonedId === null || to === undefined) continue
      return this.#replace(planned, abandonedId, to)
    }
    return null
  }

  #replace(planned: PlannedPartition, abandonedId: number, to: number): BalanceStep {
    const { partition, brokerIds } = planned
    const replicaIndex = brokerIds.indexOf(abandonedId)
    planned.brokerIds = brokerIds.with(replicaIndex, this.#brokers[to]!.brokerId)
    this.#partitionsByBroker[to]!.add(planned)
    planned.topicReplicaCounts[to]!++
    this.#freeBytes[to]! -= partition.logBytes
    this.#replicaLoads.add(planned.loads, to)
    if (replicaIndex === 0) this.#leaderLoads.add(planned.leaderLoads, to)
    if (this.#abandonedBrokerOf(planned) === null) this.#needingReplacement.delete(planned)
    return stepOf(planned, brokerIds, partition.logBytes)
  }

  #nextSeparation(): Candidate | null {
    for (const planned of this.#needingSeparation) {
      const candidate = this.#findSeparation(planned, true)
      if (candidate !== null) return candidate
    }
    return null
  }

  /**
   * Finds the best move of a replica from a shared failure domain to one with fewer of the partition's replicas.
   * @param needsFreeSpace whether the target must have free space.
   */
  #findSeparation(planned: PlannedPartition, needsFreeSpace: boolean): Candidate | null {
    if (planned.isFixed) return null
    let best: Candidate | null = null
    let bestScore = 0
    for (const brokerId of planned.brokerIds) {
      const from = this.#positions.get(brokerId)
      if (from === undefined) continue
      const currentCost = this.#sharingCostOf(planned, brokerId, brokerId)
      if (currentCost === 0) continue
      for (const [to, other] of this.#brokers.entries()) {
        if (planned.brokerIds.includes(other.brokerId) || (needsFreeSpace && !this.#hasFreeSpace(planned, to))) continue
        const sharingReduction = currentCost - this.#sharingCostOf(planned, other.brokerId, brokerId)
        if (sharingReduction <= 0) continue
        const score = sharingReduction * 1e6 + this.#replicaLoads.pressure(from) - this.#replicaLoads.pressure(to)
        if (best !== null && score <= bestScore) continue
        best = { planned, from, to }
        bestScore = score
      }
    }
    return best
  }

  /** Finds a move that is worth its cost, trying the most loaded sources and least loaded targets first. */
  #nextReplicaStep(): Candidate | null {
    const chosen = this.#nextFromShortlist()
    if (chosen !== null) return chosen
    const order = this.#mostLoadedFirst(this.#replicaLoads)
    for (const from of order) {
      for (const to of order.toReversed()) {
        if (from === to || !this.#replicaLoads.couldBenefitFromMove(from, to)) continue
        this.#shortlist = { from, to, partitions: this.#shortlistMoves(from, to) }
        const first = this.#nextFromShortlist()
        if (first !== null) return first
      }
    }
    return null
  }

  #nextFromShortlist(): Candidate | null {
    const { from, to, partitions } = this.#shortlist
    while (partitions.length > 0 && this.#replicaLoads.couldBenefitFromMove(from, to)) {
      const planned = partitions.pop()!
      if (this.#netGain(planned, from, to) > GAIN_MIN) return { planned, from, to }
    }
    partitions.length = 0
    return null
  }

  #shortlistMoves(from: number, to: number): PlannedPartition[] {
    const found: (readonly [score: number, placed: PlannedPartition])[] = []
    for (const planned of this.#partitionsByBroker[from]!) {
      const gain = this.#netGain(planned, from, to)
      if (gain > GAIN_MIN) found.push([gain + this.#preference(planned, from, to), planned])
    }
    const count = Math.ceil(this.#partitionsByBroker[from]!.size / SHORTLIST_DIVISOR)
    return found
      .sort(([left], [right]) => right - left)
      .slice(0, count)
      .map(([, planned]) => planned)
      .reverse()
  }

  /**
   * Returns a bonus for ranking worthwhile moves. It favours topics that are concentrated on the source, and moves that
   * also improve the balance of preferred leaders.
   */
  #preference({ topicReplicaCounts, leaderLoads, brokerIds }: PlannedPartition, from: number, to: number): number {
    const spreadGain = this.#replicaLoads.gainForSubset(topicReplicaCounts[from]! - topicReplicaCounts[to]!)
    return (
      spreadGain + (brokerIds[0] === this.#brokers[from]!.brokerId ? this.#leaderLoads.gain(leaderLoads, from, to) : 0)
    )
  }

  /** Returns the gain of moving a replica minus its cost; 0 if it cannot move. */
  #netGain(planned: PlannedPartition, from: number, to: number): number {
    if (planned.isFixed || !this.#partitionsByBroker[from]!.has(planned) || this.#partitionsByBroker[to]!.has(planned))
      return 0
    const gain = this.#replicaLoads.gain(planned.loads, from, to) - planned.copyCost
    if (gain <= GAIN_MIN || !this.#hasFreeSpace(planned, to)) return 0
    const [sourceId, targetId] = [this.#brokers[from]!.brokerId, this.#brokers[to]!.brokerId]
    return this.#sharingCostOf(planned, targetId, sourceId) > this.#sharingCostOf(planned, sourceId, sourceId)
      ? 0
      : gain
  }

  #nextLeaderStep(): BalanceStep | null {
    const order = this.#mostLoadedFirst(this.#leaderLoads)
    for (const from of order) {
      const sourceId = this.#brokers[from]!.brokerId
      for (const to of order.toReversed()) {
        if (from === to || !this.#leaderLoads.couldBenefitFromMove(from, to)) continue
        let best: PlannedPartition | null = null
        let bestGain = GAIN_MIN
        for (const planned of this.#partitionsByBroker[from]!) {
          if (planned.isFixed || planned.brokerIds[0] !== sourceId || !this.#partitionsByBroker[to]!.has(planned))
            continue
          const gain = this.#leaderLoads.gain(planned.leaderLoads, from, to)
          if (gain <= bestGain) continue
          best = planned
          bestGain = gain
        }
        if (best !== null) return this.#changeLeader({ planned: best, from, to })
      }
    }
    return null
  }

  #moveReplica({ planned, from, to }: Candidate): BalanceStep {
    const { partition, brokerIds } = planned
    const [sourceId, targetId] = [this.#brokers[from]!.brokerId, this.#brokers[to]!.brokerId]
    const replicaIndex = brokerIds.indexOf(sourceId)
    planned.brokerIds = brokerIds.with(replicaIndex, targetId)
    this.#partitionsByBroker[from]!.delete(planned)
    this.#partitionsByBroker[to]!.add(planned)
    planned.topicReplicaCounts[from]!--
    planned.topicReplicaCounts[to]!++
    this.#freeBytes[from]! += partition.logBytes
    this.#freeBytes[to]! -= partition.logBytes
    this.#replicaLoads.move(planned.loads, from, to)
    if (replicaIndex === 0) this.#leaderLoads.move(planned.leaderLoads, from, to)
    if (this.#findSeparation(planned, false) === null) this.#needingSeparation.delete(planned)
    return stepOf(planned, brokerIds, partition.logBytes)
  }

  #changeLeader({ planned, from, to }: Candidate): BalanceStep {
    const { brokerIds } = planned
    const leader = this.#brokers[to]!.brokerId
    planned.brokerIds = [leader, ...brokerIds.filter((brokerId) => brokerId !== leader)]
    this.#leaderLoads.move(planned.leaderLoads, from, to)
    return stepOf(planned, brokerIds, 0)
  }

  /** Positions of brokers, the most loaded first. */
  #mostLoadedFirst(loads: GoalLoads): number[] {
    const pressures = this.#brokers.map((_, i) => loads.pressure(i))
    return pressures.map((_, i) => i).sort((a, b) => pressures[b]! - pressures[a]! || a - b)
  }

  #hasFreeSpace({ partition }: PlannedPartition, to: number): boolean {
    const { disk } = this.#brokers[to]!
    return hasFreeSpace(disk && { ...disk, freeBytes: this.#freeBytes[to]! }, partition.logBytes)
  }

  /** The cost of a replica on a broker, given the partition's replicas other than the one on `except`. */
  #sharingCostOf({ brokerIds }: PlannedPartition, brokerId: number, except: number): number {
    const domain = this.#domains.get(brokerId)!
    let cost = 0
    for (const id of brokerIds) {
      const other = id === except ? undefined : this.#domains.get(id)
      if (other !== undefined) cost += sharingCost(domain, other)
    }
    return cost
  }
}

/** Whether a disk may receive a replica of this size. */
export function hasFreeSpace(disk: BalancedDisk | null, bytes: number): boolean {
  return disk === null || disk.freeBytes - bytes >= disk.totalBytes * FREE_DISK_FRACTION_MIN
}

/** Computes the load of each broker. */
export function brokerLoads(
  brokers: readonly BalancedBroker[],
  partitions: readonly BalancedPartition[],
): readonly BrokerLoad[] {
  return brokers.map(({ brokerId }) => {
    const held = partitions.filter(({ brokerIds }) => brokerIds.includes(brokerId))
    return {
      brokerId,
      replicaCount: held.length,
      leaderCount: held.filter(({ brokerIds }) => brokerIds[0] === brokerId).length,
      logBytes: bytesOf(held),
      writtenBytesPerSecond: held.reduce((sum, { writtenBytesPerSecond }) => sum + writtenBytesPerSecond, 0),
    }
  })
}

function addTo(sums: number[], loads: Loads): void {
  for (let i = 0; i < sums.length; i++) sums[i]! += loads[i]!
}

function stepOf({ partition, brokerIds }: PlannedPartition, from: readonly number[], bytes: number): BalanceStep {
  return { topic: partition.topic, partition: partition.partition, from, to: brokerIds, bytes }
}

function bytesOf(partitions: readonly BalancedPartition[]): number {
  return partitions.reduce((sum, { logBytes }) => sum + logBytes, 0)
}
