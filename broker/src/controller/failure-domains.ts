/**
 * Failure domains of brokers. Replicas of a partition are spread over racks first, then over hosts, then over disks.
 *
 * Brokers are on the same host if they have the same `broker.host`, or else advertise the same host name or address to
 * their peers. If that address is a wildcard, the address for clients decides; if both are, the broker counts as the
 * only one on its host. A broker without a rack counts as being in a rack that consists of its host.
 */

import type { BrokerImage, MetadataImage } from '../metadata/metadata-image.ts'
import { WILDCARD_HOSTS } from '../peer/peer-network.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'

export interface FailureDomain {
  /** Empty if the broker has no rack. */
  readonly rack: string
  readonly host: string
  /** Identifies a disk in the whole cluster. Absent if the broker shares its disk with no other. */
  readonly diskId?: string
}

/** Each cost outweighs any number of the next one. */
const SHARED_RACK_COST = 1_000_000
const SHARED_HOST_COST = 1000
const LOOPBACK_NAMES: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1'])

export function failureDomainOf(
  broker: Pick<BrokerImage, 'brokerId' | 'rack' | 'host' | 'peerHost' | 'hostName' | 'profile'>,
): FailureDomain {
  const { brokerId, rack, profile } = broker
  const address = broker.hostName || [broker.peerHost, broker.host].find((each) => !WILDCARD_HOSTS.has(each))
  const name = address?.toLowerCase().replace(/\.$/, '') ?? `broker ${brokerId}`
  const host = LOOPBACK_NAMES.has(name) ? 'localhost' : name
  return { rack, host, ...(profile?.disk && { diskId: `${host}:${profile.disk}` }) }
}

/** The cost of having replicas of one partition in both domains; 0 if they fail independently. */
export function sharingCost(left: FailureDomain, right: FailureDomain): number {
  const isSameHost = left.host === right.host
  const isSameRack = left.rack === right.rack && (left.rack !== '' || isSameHost)
  const isSameDisk = left.diskId !== undefined && left.diskId === right.diskId
  return (isSameRack ? SHARED_RACK_COST : 0) + (isSameHost ? SHARED_HOST_COST : 0) + Number(isSameDisk)
}

/** The cost of adding a replica in `domain` to a partition that has replicas in `others`. */
export function totalSharingCost(domain: FailureDomain, others: readonly FailureDomain[]): number {
  return others.reduce((sum, other) => sum + sharingCost(domain, other), 0)
}

/** The failure domains of those replicas whose broker is registered. */
export function domainsOf(
  { brokers }: Pick<MetadataImage, 'brokers'>,
  replicas: readonly ReplicaId[],
): FailureDomain[] {
  return replicas.flatMap(({ brokerId }) => brokers.get(brokerId) ?? []).map(failureDomainOf)
}
