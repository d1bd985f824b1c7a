/**
 * Plans the steps that balance a cluster, one at a time, in this order:
 *
 * ```
 *  replicas of abandoned brokers ─> replicas that needlessly share a rack
 *    ─> replicas, by count, bytes and writes ─> preferred leaders, which copies nothing
 * ```
 * Invariant: a partition keeps its number of replicas, on distinct brokers, and never has more rack sharing than
 * before.
 * Invariant: a balancing step that copies data lowers the replicas' {@link GoalLoads.badness} by more than its cost,
 * and a step that only changes a leader lowers that of the leaders. A plan therefore terminates, and its result needs
 * no further plan.
 */
import { copyCost, GoalLoads, type Loads, leaderLoads, replicaLoads } from './balance-goals.ts'
import type { BalancedBroker, BalancedPartition, BalanceStep, BrokerLoad } from './balance-types.ts'

/** Fraction of the disk that must stay free on the broker that receives a replica. */
const FREE_SHARE_MIN = 0.15
/**
 * Each comparison of two brokers selects the best 1/N of the source's partitions, so that a full plan for thousands of
 * partitions costs little more than its first steps. With up to N partitions, each step is the best possible one.
 */
const CHOSEN_PART = 64
/** Prevents steps that are caused only by rounding errors. */
const GAIN_MIN = 1e-9

/** A partition in the plan. */
interface Placed {
  readonly partition: BalancedPartition
  readonly loads: Loads
  readonly leaderLoads: Loads
  readonly copyCost: number
  /** Replicas of its topic on each broker, by position. */
  readonly topicCounts: number[]
  /** As planned so far. */
  brokerIds: readonly number[]
}

/** A possible replica move between two brokers, identified by position. */
interface Candidate {
  readonly placed: Placed
  readonly from: number
  readonly to: number
}

export class BalancePlanner {
  /** The brokers that accept replicas. Others keep their replicas, which count towards no share. */
  readonly #brokers: readonly BalancedBroker[]
  readonly #positions: ReadonlyMap<number, number>
  readonly #racks: ReadonlyMap<number, string>
  readonly #freeBytes: number[]
  /** The partitions on each broker, by position, including fixed ones. */
  readonly #held: readonly Set<Placed>[]
  readonly #partitions: readonly Placed[]
  readonly #replicas: GoalLoads
  readonly #leaders: GoalLoads
  /** Abandoned brokers, whose replicas must be re-created, and the partitions that still have a replica on one. */
  readonly #givenUp: ReadonlySet<number>
  readonly #orphans: Set<Placed>
  /** Partitions whose replicas could share fewer racks. */
  readonly #crowded: Set<Placed>
  /** The best candidates from the last comparison of two brokers, the best one last. */
  #chosen: { readonly from: number; readonly to: number; readonly partitions: Placed[] } = {
    from: 0,
    to: 0,
    partitions: [],
  }

  constructor(brokers: readonly BalancedBroker[], partitions: readonly BalancedPartition[]) {
    this.#racks = new Map(brokers.map(({ brokerId, rack }) => [brokerId, rackName(brokerId, rack)]))
    this.#brokers = brokers.filter(({ takesReplicas }) => takesReplicas).sort((a, b) => a.brokerId - b.brokerId)
    this.#positions = new Map(this.#brokers.map(({ brokerId }, i) => [brokerId, i]))
    this.#freeBytes = this.#brokers.map(({ disk }) => disk?.freeBytes ?? Number.POSITIVE_INFINITY)
    this.#held = this.#brokers.map(() => new Set())
    const meanBytes = bytesOf(partitions) / Math.max(1, this.#brokers.length)
    const topicCounts = new Map<string, number[]>()
    for (const { topic } of partitions)
      if (!topicCounts.has(topic))
        topicCounts.set(
          topic,
          this.#brokers.map(() => 0),
        )
    this.#partitions = partitions.map((partition) => ({
      partition,
      topicCounts: topicCounts.get(partition.topic)!,
      loads: replicaLoads(partition),
      leaderLoads: leaderLoads(partition),
      copyCost: copyCost(partition, meanBytes),
      brokerIds: partition.brokerIds,
    }))
    const held = this.#brokers.map(() => [0, 0, 0])
    const led = this.#brokers.map(() => [0, 0])
    for (const placed of this.#partitions) {
      for (const [place, brokerId] of placed.brokerIds.entries()) {
        const position = this.#positions.get(brokerId)
        if (position === undefined) continue
        this.#held[position]!.add(placed)
        placed.topicCounts[position]!++
        addTo(held[position]!, placed.loads)
        if (place === 0) addTo(led[position]!, placed.leaderLoads)
      }
    }
    this.#replicas = GoalLoads.ofReplicas(this.#brokers, held)
    this.#leaders = GoalLoads.ofLeaders(this.#brokers, led)
    this.#givenUp = new Set(brokers.filter(({ isGivenUp }) => isGivenUp).map(({ brokerId }) => brokerId))
    this.#orphans = new Set(this.#partitions.filter((placed) => this.#lostReplica(placed) !== null))
    const hasSharedRacks = new Set(this.#racks.values()).size < this.#racks.size
    this.#crowded = new Set(
      this.#partitions.filter((placed) => hasSharedRacks && this.#rackStep(placed, false) !== null),
    )
  }

  /** The imbalance of replicas and of leaders after the steps so far; 0 is perfect. */
  get badness(): { readonly replicas: number; readonly leaders: number } {
    return { replicas: this.#replicas.badness, leaders: this.#leaders.badness }
  }

  /** Returns the next step, which later steps treat as complete; null if the cluster is balanced. */
  next(): BalanceStep | null {
    const replacement = this.#nextReplacement()
    if (replacement !== null || this.#brokers.length < 2) return replacement
    const candidate = this.#nextRackStep() ?? this.#nextReplicaStep()
    return candidate === null ? this.#nextLeaderStep() : this.#moveReplica(candidate)
  }

  /**
   * Returns the abandoned broker that has a replica of the partition; null if there is none or the replica must stay.
   */
  #lostReplica({ partition, brokerIds }: Placed): number | null {
    return partition.isFixed ? null : (brokerIds.find((id) => this.#givenUp.has(id)) ?? null)
  }

  /** Assigns a lost replica to the least loaded broker in a rack with the fewest of the other replicas. */
  #nextReplacement(): BalanceStep | null {
    for (const placed of this.#orphans) {
      const lost = this.#lostReplica(placed)
      const inRack = (to: number): number => this.#inRackOf(placed, this.#brokers[to]!.brokerId, lost ?? -1)
      const [to] = this.#byPressure(this.#replicas)
        .reverse()
        .filter((position) => !this.#held[position]!.has(placed) && this.#hasRoom(placed, position))
        .sort((a, b) => inRack(a) - inRack(b))
      if (lost === null || to === undefined) continue
      return this.#replace(placed, lost, to)
    }
    return null
  }

  #replace(placed: Placed, lost: number, to: number): BalanceStep {
    const { partition, brokerIds } = placed
    const place = brokerIds.indexOf(lost)
    placed.brokerIds = brokerIds.with(place, this.#brokers[to]!.brokerId)
    this.#held[to]!.add(placed)
    placed.topicCounts[to]!++
    this.#freeBytes[to]! -= partition.logBytes
    this.#replicas.add(placed.loads, to)
    if (place === 0) this.#leaders.add(placed.leaderLoads, to)
    if (this.#lostReplica(placed) === null) this.#orphans.delete(placed)
    return stepOf(placed, brokerIds, partition.logBytes)
  }

  #nextRackStep(): Candidate | null {
    for (const placed of this.#crowded) {
      const candidate = this.#rackStep(placed, true)
      if (candidate !== null) return candidate
    }
    return null
  }

  /**
   * Moves a replica from the rack with the most replicas to one with fewer.
   * @param needsRoom whether the target must have free space.
   */
  #rackStep(placed: Placed, needsRoom: boolean): Candidate | null {
    if (placed.partition.isFixed || !this.#sharesRack(placed)) return null
    let best: Candidate | null = null
    let bestScore = 0
    for (const brokerId of placed.brokerIds) {
      const from = this.#positions.get(brokerId)
      const neighbours = this.#inRackOf(placed, brokerId, brokerId)
      if (from === undefined || neighbours === 0) continue
      for (const [to, other] of this.#brokers.entries()) {
        if (placed.brokerIds.includes(other.brokerId) || (needsRoom && !this.#hasRoom(placed, to))) continue
        const fewer = neighbours - this.#inRackOf(placed, other.brokerId, brokerId)
        if (fewer <= 0) continue
        const score = fewer * 1e6 + this.#replicas.pressure(from) - this.#replicas.pressure(to)
        if (best !== null && score <= bestScore) continue
        best = { placed, from, to }
        bestScore = score
      }
    }
    return best
  }

  /** Finds a move that is worth its cost, trying the most loaded sources and least loaded targets first. */
  #nextReplicaStep(): Candidate | null {
    const chosen = this.#nextChosen()
    if (chosen !== null) return chosen
    const order = this.#byPressure(this.#replicas)
    for (const from of order) {
      for (const to of order.toReversed()) {
        if (from === to || !this.#replicas.isWorthAStep(from, to)) continue
        this.#chosen = { from, to, partitions: this.#bestBetween(from, to) }
        const first = this.#nextChosen()
        if (first !== null) return first
      }
    }
    return null
  }

  #nextChosen(): Candidate | null {
    const { from, to, partitions } = this.#chosen
    while (partitions.length > 0 && this.#replicas.isWorthAStep(from, to)) {
      const placed = partitions.pop()!
      if (this.#gain(placed, from, to) > GAIN_MIN) return { placed, from, to }
    }
    partitions.length = 0
    return null
  }

  #bestBetween(from: number, to: number): Placed[] {
    const found: (readonly [score: number, placed: Placed])[] = []
    for (const placed of this.#held[from]!) {
      const gain = this.#gain(placed, from, to)
      if (gain > GAIN_MIN) found.push([gain + this.#preference(placed, from, to), placed])
    }
    const count = Math.ceil(this.#held[from]!.size / CHOSEN_PART)
    return found
      .sort(([left], [right]) => right - left)
      .slice(0, count)
      .map(([, placed]) => placed)
      .reverse()
  }

  /**
   * Returns a bonus that ranks worthwhile moves. It favours topics that are concentrated on the source, and moves that
   * also improve the balance of preferred leaders.
   */
  #preference({ topicCounts, leaderLoads, brokerIds }: Placed, from: number, to: number): number {
    const crowd = this.#replicas.gainOfCount(topicCounts[from]! - topicCounts[to]!)
    return crowd + (brokerIds[0] === this.#brokers[from]!.brokerId ? this.#leaders.gain(leaderLoads, from, to) : 0)
  }

  /** Returns the gain of moving a replica minus its cost; 0 if it cannot move. */
  #gain(placed: Placed, from: number, to: number): number {
    if (placed.partition.isFixed || !this.#held[from]!.has(placed) || this.#held[to]!.has(placed)) return 0
    const gain = this.#replicas.gain(placed.loads, from, to) - placed.copyCost
    if (gain <= GAIN_MIN || !this.#hasRoom(placed, to)) return 0
    const [giver, taker] = [this.#brokers[from]!.brokerId, this.#brokers[to]!.brokerId]
    return this.#inRackOf(placed, taker, giver) > this.#inRackOf(placed, giver, giver) ? 0 : gain
  }

  #nextLeaderStep(): BalanceStep | null {
    const order = this.#byPressure(this.#leaders)
    for (const from of order) {
      const giver = this.#brokers[from]!.brokerId
      for (const to of order.toReversed()) {
        if (from === to || !this.#leaders.isWorthAStep(from, to)) continue
        let best: Placed | null = null
        let bestGain = GAIN_MIN
        for (const placed of this.#held[from]!) {
          if (placed.partition.isFixed || placed.brokerIds[0] !== giver || !this.#held[to]!.has(placed)) continue
          const gain = this.#leaders.gain(placed.leaderLoads, from, to)
          if (gain <= bestGain) continue
          best = placed
          bestGain = gain
        }
        if (best !== null) return this.#changeLeader({ placed: best, from, to })
      }
    }
    return null
  }

  #moveReplica({ placed, from, to }: Candidate): BalanceStep {
    const { partition, brokerIds } = placed
    const [giver, taker] = [this.#brokers[from]!.brokerId, this.#brokers[to]!.brokerId]
    const place = brokerIds.indexOf(giver)
    placed.brokerIds = brokerIds.with(place, taker)
    this.#held[from]!.delete(placed)
    this.#held[to]!.add(placed)
    placed.topicCounts[from]!--
    placed.topicCounts[to]!++
    this.#freeBytes[from]! += partition.logBytes
    this.#freeBytes[to]! -= partition.logBytes
    this.#replicas.move(placed.loads, from, to)
    if (place === 0) this.#leaders.move(placed.leaderLoads, from, to)
    if (this.#rackStep(placed, false) === null) this.#crowded.delete(placed)
    return stepOf(placed, brokerIds, partition.logBytes)
  }

  #changeLeader({ placed, from, to }: Candidate): BalanceStep {
    const { brokerIds } = placed
    const leader = this.#brokers[to]!.brokerId
    placed.brokerIds = [leader, ...brokerIds.filter((brokerId) => brokerId !== leader)]
    this.#leaders.move(placed.leaderLoads, from, to)
    return stepOf(placed, brokerIds, 0)
  }

  /** Positions of brokers, the most loaded first. */
  #byPressure(loads: GoalLoads): number[] {
    const pressures = this.#brokers.map((_, i) => loads.pressure(i))
    return pressures.map((_, i) => i).sort((a, b) => pressures[b]! - pressures[a]! || a - b)
  }

  #hasRoom({ partition }: Placed, to: number): boolean {
    const { disk } = this.#brokers[to]!
    return disk === null || this.#freeBytes[to]! - partition.logBytes >= disk.totalBytes * FREE_SHARE_MIN
  }

  #sharesRack({ brokerIds }: Placed): boolean {
    return brokerIds.some((id, i) =>
      brokerIds.some((other, k) => k < i && this.#racks.get(id) === this.#racks.get(other)),
    )
  }

  /** Counts the partition's replicas in a broker's rack, excluding the one on `except`. */
  #inRackOf({ brokerIds }: Placed, brokerId: number, except: number): number {
    const rack = this.#racks.get(brokerId)
    return brokerIds.filter((id) => id !== except && this.#racks.get(id) === rack).length
  }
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

function stepOf({ partition, brokerIds }: Placed, from: readonly number[], bytes: number): BalanceStep {
  return { topic: partition.topic, partition: partition.partition, from, to: brokerIds, bytes }
}

function bytesOf(partitions: readonly BalancedPartition[]): number {
  return partitions.reduce((sum, { logBytes }) => sum + logBytes, 0)
}

function rackName(brokerId: number, rack: string): string {
  return rack === '' ? `broker ${brokerId}` : `rack ${rack}`
}
