/**
 * Types and helpers for injecting faults into a cluster. A fault begins, lasts for a while, and ends. All its random
 * choices come from its own seed.
 */
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import type { ChaosCluster } from '../broker/chaos-cluster.ts'
import type { WatchedPartition } from '../broker/cluster-health.ts'

export interface FaultContext<Cluster = ChaosCluster> {
  readonly cluster: Cluster
  readonly partitions: readonly WatchedPartition[]
  /** Returns a seeded random number in [0, 1). */
  readonly random: () => number
  /** An empty directory in which the fault can keep copies of files. It is removed after the fault. */
  readonly scratchDirectory: string
}

export interface ActiveFault {
  /** Describes which brokers or partitions the fault affects, and how. */
  readonly detail: string
  /** Removes the cause; the cluster then has to recover by itself. */
  end(): Promise<void>
}

export interface FaultKind<Context = FaultContext> {
  /** A description of the fault. */
  readonly text: string
  /** Minimum cluster size for this fault. Default: 1. */
  readonly brokersMin?: number
  /**
   * Whether the fault destroys data of one replica. If so, all other replicas must be caught up when it begins, and the
   * damaged replica must be rebuilt before the next such fault.
   */
  readonly destroysData?: boolean
  /** The fault lasts for a random time between `holdMsMin` and `holdMsMax`. */
  readonly holdMsMin: number
  readonly holdMsMax: number
  readonly begin: (context: Context) => Promise<ActiveFault>
}

export function pick<T>(random: () => number, items: readonly T[]): T {
  return items[Math.floor(random() * items.length)]!
}

export function shuffled<T>(random: () => number, items: readonly T[]): T[] {
  const order = items.map((item) => ({ item, rank: random() }))
  return order.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}

/** Returns the leader of a random partition, or any broker if that partition has none. */
export async function randomLeader({ cluster, partitions, random }: FaultContext): Promise<ChaosBroker> {
  const fallback = pick(random, cluster.ids)
  const { topic, partition } = pick(random, partitions)
  return cluster.broker((await cluster.leaderOf(topic, partition).catch(() => null)) ?? fallback)
}

export interface FaultyProcess {
  readonly name: string
  start(): Promise<unknown>
  kill(): Promise<unknown>
  pause(): void
  resume(): void
}

interface StoppableProcess extends FaultyProcess {
  stop(): Promise<unknown>
}

/** Kills all processes simultaneously with SIGKILL, and restarts them when the fault ends. */
export async function injectKill(...processes: readonly FaultyProcess[]): Promise<ActiveFault> {
  await Promise.all(processes.map((each) => each.kill()))
  return restartOnFaultEnd(processes)
}

/** Stops the process with SIGTERM, and restarts it when the fault ends. */
export async function injectStop(process: StoppableProcess): Promise<ActiveFault> {
  await process.stop()
  return restartOnFaultEnd([process])
}

/** Pauses the processes with SIGSTOP, and resumes them when the fault ends. */
export function injectPause(...processes: readonly FaultyProcess[]): ActiveFault {
  for (const process of processes) process.pause()
  return {
    detail: namesOf(processes),
    end: async () => {
      for (const process of processes) process.resume()
    },
  }
}

/** Restarts the processes one at a time, awaiting `afterEach` after each restart. */
export async function rollingRestart(
  processes: readonly StoppableProcess[],
  afterEach?: () => Promise<unknown>,
): Promise<ActiveFault> {
  for (const process of processes) {
    await process.stop()
    await process.start()
    await afterEach?.()
  }
  return { detail: namesOf(processes), end: async () => {} }
}

function restartOnFaultEnd(processes: readonly FaultyProcess[]): ActiveFault {
  return {
    detail: namesOf(processes),
    end: async () => {
      await Promise.all(processes.map((each) => each.start()))
    },
  }
}

function namesOf(processes: readonly FaultyProcess[]): string {
  return processes.map(({ name }) => name).join(', ')
}
