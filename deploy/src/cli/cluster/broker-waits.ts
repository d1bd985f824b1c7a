/**
 * Wait conditions of `broker drain --wait` and `broker decommission --wait`. The broker need not be up: others take
 * over its leaderships, and its replicas are rebuilt from the remaining ones.
 */

import type { AdminClient, BrokerDescription, PartitionDescription } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { formatNameList, type Obstacle, type PendingChange } from '../output/waiting.ts'

/** The wait condition that is met when a broker that is being decommissioned has left the cluster. */
export function pendingDecommission(admin: AdminClient, brokerId: number): PendingChange<{ readonly removed: true }> {
  return {
    poll: async () => ((await findBroker(admin, brokerId)) === null ? { removed: true } : null),
    explain: async () => {
      const { brokers } = await admin.describeCluster()
      const broker = brokers.find((each) => each.brokerId === brokerId)
      if (broker !== undefined && !broker.decommissioning) {
        const reason = `broker ${brokerId} stays: its decommission was cancelled`
        return { reason, hint: 'run the command again to decommission it' }
      }
      // Standby replicas are replaced without a move, so the lack of one is no obstacle.
      const staying = brokers.filter((each) => each.standby && !each.decommissioning)
      const isReplaceableStandby = broker?.standby === true && staying.every(({ state }) => state === 'running')
      return decommissionObstacle(brokerId, await partitionsOn(admin, brokerId), isReplaceableStandby)
    },
  }
}

/** Partitions that have a replica on the broker or are moving one there. */
export async function partitionsOn(admin: AdminClient, brokerId: number): Promise<PartitionDescription[]> {
  const partitions = await admin.describePartitions({ includeInternal: true })
  return partitions.filter(
    ({ replicas, standbys = [], targetReplicas }) =>
      targetReplicas.includes(brokerId) || [...replicas, ...standbys].some((replica) => replica.brokerId === brokerId),
  )
}

export interface DrainResult {
  /** `null` if the broker has left the cluster. */
  readonly broker: BrokerDescription | null
  /** Partitions that the broker continues to lead because it has their only replica. */
  readonly soleReplicaPartitions: readonly string[]
}

/** The wait condition that is met when a drained broker leads nothing that others could lead. */
export function pendingDrain(admin: AdminClient, brokerId: number): PendingChange<DrainResult> {
  const ledPartitions = async (): Promise<PartitionDescription[]> =>
    (await admin.describePartitions({ includeInternal: true })).filter(({ leaderId }) => leaderId === brokerId)
  return {
    poll: async () => {
      const broker = await findBroker(admin, brokerId)
      // A broker that is down leads nothing.
      if (broker === null || broker.state === 'unreachable' || broker.leaderCount === 0)
        return { broker, soleReplicaPartitions: [] }
      const partitions = await ledPartitions()
      // The broker may have handed over its last partition between the two requests.
      if (partitions.length === 0) return { broker: { ...broker, leaderCount: 0 }, soleReplicaPartitions: [] }
      if (!partitions.every(({ replicas }) => replicas.length === 1)) return null
      return { broker, soleReplicaPartitions: partitions.map(nameOf) }
    },
    explain: async () => {
      const partitions = await ledPartitions()
      const names = formatNameList(partitions.map(nameOf))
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

function decommissionObstacle(
  brokerId: number,
  remainingPartitions: readonly PartitionDescription[],
  isReplaceableStandby: boolean,
): Obstacle {
  const leaderlessSoleReplicas = remainingPartitions.filter(
    ({ leaderId, replicas }) => leaderId === null && replicas.length === 1 && !replicas[0]!.live,
  )
  if (leaderlessSoleReplicas.length > 0) {
    return {
      reason: `broker ${brokerId} cannot be reached and has the only replica of ${formatNameList(leaderlessSoleReplicas.map(nameOf))}`,
      hint: `start broker ${brokerId} again, or delete the affected topics; the decommission then continues; --cancel keeps the broker`,
    }
  }
  // A partition that has its majority is only between two leaders.
  const leaderless = remainingPartitions.filter(
    ({ leaderId, replicas }) => leaderId === null && 2 * replicas.filter(({ live }) => live).length <= replicas.length,
  )
  if (leaderless.length > 0) {
    const absent = leaderless.flatMap(({ replicas }) => replicas.filter(({ live }) => !live))
    return {
      reason: `no majority of the replicas of ${formatNameList(leaderless.map(nameOf))} is up`,
      hint: `start brokers ${idsOf(absent)}; the decommission then continues`,
    }
  }
  const withoutTarget = remainingPartitions.filter(({ targetReplicas }) => targetReplicas.length === 0)
  if (!isReplaceableStandby && remainingPartitions.length > 0 && withoutTarget.length === remainingPartitions.length) {
    return {
      reason: `no other broker is free to take ${formatNameList(remainingPartitions.map(nameOf))} from broker ${brokerId}`,
      hint: 'start another broker, or undrain one; the decommission then continues',
    }
  }
  if (remainingPartitions.length === 0) return { reason: `the controllers are removing broker ${brokerId}`, hint: null }
  return {
    reason: `${pluralize(remainingPartitions.length, 'partition')} to be moved off broker ${brokerId}: ${formatNameList(remainingPartitions.map(nameOf))}`,
    hint: null,
  }
}

function idsOf(replicas: readonly { readonly brokerId: number }[]): string {
  return [...new Set(replicas.map(({ brokerId }) => brokerId))].sort((a, b) => a - b).join(', ')
}

function nameOf({ topic, partition }: PartitionDescription): string {
  return `${topic}-${partition}`
}
