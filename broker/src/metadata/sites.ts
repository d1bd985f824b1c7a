/**
 * Queries of a cluster's sites. The *active* site has the voters and the controllers. The *standby* site has non-voting
 * replicas (Raft learners) of every partition.
 */

import { STANDBY_REPLICAS, STANDBY_REPLICAS_DEFAULT } from '../config/site-settings.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import {
  type BrokerImage,
  clusterSetting,
  type MetadataImage,
  type PartitionImage,
  replicaOnBroker,
} from './metadata-image.ts'

export type SiteImage = Pick<MetadataImage, 'brokers' | 'sites' | 'topicsById'>
type Assignment = Pick<PartitionImage, 'replicas' | 'target' | 'standbys'>

/**
 * - `active`: in the active site, or without a site. Only such a broker receives voters.
 * - `switching`: in the standby site, but a switch is in progress or it still has a voter.
 * - `standby`: in the standby site, and the cluster works without it.
 */
export type BrokerRole = 'active' | 'switching' | 'standby'

export function roleOf(image: SiteImage, brokerId: number): BrokerRole {
  const site = image.brokers.get(brokerId)?.site
  if (site === undefined || site === image.sites.active) return 'active'
  return image.sites.switch !== null || voterBrokersOf(image).has(brokerId) ? 'switching' : 'standby'
}

/** The registered brokers that have one of these roles. */
export function brokersWith(image: SiteImage, ...roles: readonly BrokerRole[]): BrokerImage[] {
  return [...image.brokers.values()].filter(({ brokerId }) => roles.includes(roleOf(image, brokerId)))
}

export function standbySiteBrokers(image: SiteImage): BrokerImage[] {
  return brokersWith(image, 'switching', 'standby')
}

/** The name of the standby site; null if no broker is registered in one. */
export function standbySiteOf(image: SiteImage): string | null {
  return standbySiteBrokers(image)[0]?.site ?? null
}

/** Qualifies "brokers" in a message; empty without a standby site. */
export function inActiveSite(image: SiteImage): string {
  return standbySiteOf(image) === null ? '' : ` in the active site ${image.sites.active}`
}

/** The replicas that are learners once the move in progress, if any, is complete. */
export function standbyLearners({ replicas, target, standbys = [] }: Assignment): readonly ReplicaId[] {
  return standbys.filter(({ brokerId }) => replicaOnBroker(target ?? replicas, brokerId) === undefined)
}

/** The current, target and standby replicas, each once. */
export function assignedReplicas({ replicas, target, standbys }: Assignment): readonly ReplicaId[] {
  if (target === null && standbys === undefined) return replicas
  const all = [...replicas, ...(target ?? []), ...(standbys ?? [])]
  return all.filter((replica, index) => all.findIndex(({ brokerId }) => brokerId === replica.brokerId) === index)
}

/** Replaces the standby replicas. The field is absent if there are none. */
export function withStandbys(
  { standbys: _, ...partition }: PartitionImage,
  standbys: readonly ReplicaId[],
): PartitionImage {
  return standbys.length === 0 ? partition : { ...partition, standbys }
}

/**
 * The number of standby replicas that each partition should have: `standby.replicas`, but at most one for each broker
 * that stays in the standby site.
 * @param configuredCount this broker's value of the setting, which applies unless one is stored for the cluster.
 */
export function wantedStandbyCount(image: MetadataImage, configuredCount: number = STANDBY_REPLICAS_DEFAULT): number {
  const count = Number(clusterSetting(image, STANDBY_REPLICAS) ?? configuredCount)
  return Math.min(count, standbySiteBrokers(image).filter(({ isDecommissioning }) => !isDecommissioning).length)
}

/** Whether this is a standby broker that reaches no broker of the active site, outside a switch. */
export function isCutOffStandby(image: SiteImage, brokerId: number, isUp: (brokerId: number) => boolean): boolean {
  if (roleOf(image, brokerId) !== 'standby') return false
  return !brokersWith(image, 'active').some((broker) => isUp(broker.brokerId))
}

const VOTER_BROKERS = new WeakMap<SiteImage, ReadonlySet<number>>()

function voterBrokersOf(image: SiteImage): ReadonlySet<number> {
  const known = VOTER_BROKERS.get(image)
  if (known !== undefined) return known
  const brokerIds = new Set<number>()
  for (const { partitions } of image.topicsById.values()) {
    for (const { replicas, target } of partitions) {
      for (const { brokerId } of replicas.concat(target ?? [])) brokerIds.add(brokerId)
    }
  }
  VOTER_BROKERS.set(image, brokerIds)
  return brokerIds
}
