/**
 * Measures how far the brokers' loads are from their targets.
 *
 * A *goal* is a kind of load to spread: replica count, bytes or write rate. Each broker has a target share of it.
 * A broker is *off balance* in a goal if it deviates from its share by more than the tolerance. A step (a replica or
 * leader move) is planned only if a broker is off balance. The *imbalance* is the sum over goals and brokers of
 * (deviation from the share / mean load)². Every step must lower the imbalance.
 */
import type { BalancedBroker, BalancedPartition } from './balance-types.ts'

const MIB = 1024 * 1024
const GIB = 1024 * MIB

interface Goal {
  /** The load that a partition puts on one broker. */
  readonly load: (partition: BalancedPartition) => number
  /** The smallest deviation from a broker's share that can count as off balance, in the unit of `load`. */
  readonly floor: number
  /** Allowed deviation, as a fraction of the broker's share. */
  readonly tolerance: number
  /** Whether shares are proportional to disk size instead of equal. */
  readonly isProportionalToDisk: boolean
}

const REPLICAS: Goal = { load: () => 1, floor: 1, tolerance: 0.05, isProportionalToDisk: false }
const BYTES: Goal = { load: ({ logBytes }) => logBytes, floor: GIB, tolerance: 0.1, isProportionalToDisk: true }
const WRITES: Goal = {
  load: ({ writtenBytesPerSecond }) => writtenBytesPerSecond,
  floor: MIB,
  tolerance: 0.2,
  isProportionalToDisk: false,
}

/** A partition's load on a broker: one number per goal, in the order of the goals. */
export type Loads = readonly number[]

/** Goals for replica placement. */
const REPLICA_GOALS: readonly Goal[] = [REPLICAS, BYTES, WRITES]
/** Goals for leader placement. Leaders receive all writes and most reads. */
const LEADER_GOALS: readonly Goal[] = [REPLICAS, WRITES]

export function replicaLoads(partition: BalancedPartition): Loads {
  return REPLICA_GOALS.map(({ load }) => load(partition))
}

export function leaderLoads(partition: BalancedPartition): Loads {
  return LEADER_GOALS.map(({ load }) => load(partition))
}

/** The state of one goal on all brokers. */
interface GoalState {
  /** Each broker's load minus its target share, by broker index. */
  readonly excess: number[]
  /** Target fraction of the total for each broker; they sum to 1. */
  readonly shares: readonly number[]
  /** The deviation at which each broker is off balance. */
  readonly toleratedExcess: readonly number[]
  /** The mean load per broker, but at least the goal's floor. Deviations are divided by it. */
  readonly scale: number
}

/** The loads of a set of brokers under a set of goals. A broker is identified by its index (position) in that set. */
export class GoalLoads {
  readonly #states: readonly GoalState[]

  private constructor(goals: readonly Goal[], brokers: readonly BalancedBroker[], brokerLoads: readonly Loads[]) {
    const disks = diskShares(brokers)
    this.#states = goals.map((goal, g) => {
      const total = brokerLoads.reduce((sum, loads) => sum + loads[g]!, 0)
      const shares = brokers.map((_, i) => (goal.isProportionalToDisk ? disks[i]! : 1 / brokers.length))
      return {
        excess: brokerLoads.map((loads, i) => loads[g]! - total * shares[i]!),
        shares,
        toleratedExcess: shares.map((share) => Math.max(goal.floor, total * share * goal.tolerance)),
        scale: Math.max(goal.floor, total / brokers.length),
      }
    })
  }

  /** @param brokerLoads for each broker, the sum of {@link replicaLoads} over its replicas. */
  static ofReplicas(brokers: readonly BalancedBroker[], brokerLoads: readonly Loads[]): GoalLoads {
    return new GoalLoads(REPLICA_GOALS, brokers, brokerLoads)
  }

  /**
   * @param brokerLoads for each broker, the sum of {@link leaderLoads} over the partitions that prefer it as leader.
   */
  static ofLeaders(brokers: readonly BalancedBroker[], brokerLoads: readonly Loads[]): GoalLoads {
    return new GoalLoads(LEADER_GOALS, brokers, brokerLoads)
  }

  /** How overloaded a broker is. Brokers with higher values should shed load first. */
  pressure(broker: number): number {
    return this.#states.reduce((sum, { excess, scale }) => sum + excess[broker]! / scale, 0)
  }

  /** Whether a move could help: in some goal, `from` is more loaded than `to` and one of the two is off balance. */
  couldBenefitFromMove(from: number, to: number): boolean {
    return this.#states.some(({ excess, toleratedExcess }) => {
      const isOffBalance = excess[from]! >= toleratedExcess[from]! || excess[to]! <= -toleratedExcess[to]!
      return isOffBalance && excess[from]! > excess[to]!
    })
  }

  /** The reduction in imbalance from moving a partition between the two brokers. */
  gain(loads: Loads, from: number, to: number): number {
    let gain = 0
    for (let g = 0; g < loads.length; g++) {
      const { excess, scale } = this.#states[g]!
      const load = loads[g]!
      gain += (2 * load * (excess[from]! - excess[to]! - load)) / (scale * scale)
    }
    return gain
  }

  /**
   * Like {@link gain}, but for the replica count of a subset of the partitions, such as those of one topic. Returns the
   * reduction in imbalance from moving one replica of that subset.
   * @param difference how many more replicas of that subset the source broker has than the destination broker.
   */
  gainForSubset(difference: number): number {
    return (2 * (difference - 1)) / this.#states[0]!.scale ** 2
  }

  move(loads: Loads, from: number, to: number): void {
    for (const [g, { excess }] of this.#states.entries()) {
      excess[from]! -= loads[g]!
      excess[to]! += loads[g]!
    }
  }

  /** Adds a partition that was on none of the brokers. */
  add(loads: Loads, to: number): void {
    for (const [g, { excess, shares }] of this.#states.entries()) {
      for (const [i, share] of shares.entries()) excess[i]! -= loads[g]! * share
      excess[to]! += loads[g]!
    }
  }

  /** The imbalance; 0 is perfect. */
  get imbalance(): number {
    return this.#states.reduce(
      (sum, { excess, scale }) => sum + excess.reduce((part, value) => part + (value / scale) ** 2, 0),
      0,
    )
  }
}

/** Returns shares proportional to disk size, or equal shares if a size is unknown. */
function diskShares(brokers: readonly BalancedBroker[]): readonly number[] {
  const sizes = brokers.map(({ disk }) => disk?.totalBytes ?? 0)
  const total = sizes.reduce((sum, size) => sum + size, 0)
  return sizes.map((size) => (sizes.includes(0) ? 1 / brokers.length : size / total))
}

/** The cost of copying as many bytes as an average broker holds, in the unit of {@link GoalLoads.gain}. */
const COPY_COST = 0.05

/**
 * The cost of copying a replica, in the unit of {@link GoalLoads.gain}.
 * @param meanBytes mean bytes per broker.
 */
export function copyCost({ logBytes }: BalancedPartition, meanBytes: number): number {
  return (COPY_COST * logBytes) / Math.max(BYTES.floor, meanBytes)
}
