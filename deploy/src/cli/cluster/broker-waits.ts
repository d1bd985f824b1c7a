/**
 * Wait conditions of `broker drain --wait` and `broker decommission --wait`. The broker need not be up: others take
 * over its leaderships, and its replicas are rebuilt from the remaining ones.
 */

import type { AdminClient, BrokerDescription, PartitionDescription } from '@stratalog/client'
import { counted } from '@stratalog/proto'
import { listed, type Obstacle, type PendingChange } from '../output/waiting.ts'

/** Waits until a broker that is being decommissioned has left the cluster. */
export function pendingDecommission(admin: AdminClient, brokerId: number): PendingChange<{ readonly removed: true }> {
  return {
    poll: async () => ((await findBroker(admin, brokerId)) === null ? { removed: true } : null),
    explain: async () => {
      const broker = await findBroker(admin, brokerId)
      if (broker !== null && !broker.decommissioning) return decommissionCancelled(brokerId)
      return decommissionObstacle(brokerId, await partitionsOn(admin, brokerId))
    },
  }
}

/** Partitions that have a replica on the broker or are moving one there. */
export async function partitionsOn(admin: AdminClient, brokerId: number): Promise<PartitionDescription[]> {
  const partitions = await admin.describePartitions({ includeInternal: true })
  return partitions.filter(
    ({ replicas, targetReplicas }) =>
      targetReplicas.includes(brokerId) || replicas.some((replica) => replica.brokerId === brokerId),
  )
}

export interface Handover {
  /** `null` if the broker has left the cluster. */
  readonly broker: BrokerDescription | null
  /** Partitions that the broker continues to lead because it has their only replica. */
  readonly stays: readonly string[]
}

/** Waits until a drained broker leads nothing that others could lead. */
export function pendingDrain(admin: AdminClient, brokerId: number): PendingChange<Handover> {
  const led = async (): Promise<PartitionDescription[]> =>
    (await admin.describePartitions({ includeInternal: true })).filter(({ leaderId }) => leaderId === brokerId)
  return {
    poll: async () => {
      const broker = await findBroker(admin, brokerId)
      // A broker that is down leads nothing.
      if (broker === null || broker.state === 'unreachable' || broker.leaderCount === 0) return { broker, stays: [] }
      const partitions = await led()
      // The broker handed over its last partition between the two requests.
      if (partitions.length === 0) return { broker: { ...broker, leaderCount: 0 }, stays: [] }
      if (!partitions.every(({ replicas }) => replicas.length === 1)) return null
      return { broker, stays: partitions.map(nameOf) }
    },
    explain: async () => {
      const partitions = await led()
      const names = listed(partitions.map(nameOf))
      const others = partitions.flatMap(({ replicas }) => replicas.filter((replica) => replica.brokerId !== brokerId))
      if (others.some(({ live }) => live)) {
        return { reason: `broker ${brokerId} still leads ${names}: the other replicas are behind`, hint: null }
      }
      const hint = `start brokers ${idsOf(others)}, or continue without them: the broker is already in maintenance`
      return { reason: `broker ${brokerId} still leads ${names}: no other replica is up`, hint }
    },
  }
}

async function findBroker(admin: AdminClient, brokerId: number): Promise<BrokerDescription | null> {
  const { brokers } = await admin.describeCluster()
  return brokers.find((each) => each.brokerId === brokerId) ?? null
}

function decommissionObstacle(brokerId: number, left: readonly PartitionDescription[]): Obstacle {
  const only = left.filter(({ leaderId, replicas }) => leaderId === null && replicas.length === 1)
  if (only.length > 0) {
    return {
      reason: `broker ${brokerId} cannot be reached and has the only replica of ${listed(only.map(nameOf))}`,
      hint: `start broker ${brokerId} again, or delete the affected topics; the decommission then continues; --cancel keeps the broker`,
    }
  }
  const stopped = left.filter(({ leaderId }) => leaderId === null)
  if (stopped.length > 0) {
    const absent = stopped.flatMap(({ replicas }) => replicas.filter(({ live }) => !live))
    return {
      reason: `no majority of the replicas of ${listed(stopped.map(nameOf))} is up`,
      hint: `start brokers ${idsOf(absent)}; the decommission then continues`,
    }
  }
  const unplaced = left.filter(({ targetReplicas }) => targetReplicas.length === 0)
  if (left.length > 0 && unplaced.length === left.length) {
    return {
      reason: `no other broker is free to take ${listed(left.map(nameOf))} from broker ${brokerId}`,
      hint: 'start another broker, or undrain one; the decommission then continues',
    }
  }
  if (left.length === 0) return { reason: `the controllers are removing broker ${brokerId}`, hint: null }
  return {
    reason: `${counted(left.length, 'partition')} to be moved off broker ${brokerId}: ${listed(left.map(nameOf))}`,
    hint: null,
  }
}

function decommissionCancelled(brokerId: number): Obstacle {
  return {
    reason: `broker ${brokerId} stays: its decommission was cancelled`,
    hint: 'run the command again to decommission it',
  }
}

function idsOf(replicas: readonly { readonly brokerId: number }[]): string {
  return [...new Set(replicas.map(({ brokerId }) => brokerId))].sort((a, b) => a - b).join(', ')
}

function nameOf({ topic, partition }: PartitionDescription): string {
  return `${topic}-${partition}`
}
