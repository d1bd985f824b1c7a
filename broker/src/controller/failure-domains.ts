/**
 * Failure domains of brokers. Replicas of a partition are spread over racks first, and then over hosts.
 *
 * Brokers are on the same host if they have the same `broker.host`, or else advertise the same host name or address to
 * their peers. If that address is a wildcard, the address for clients decides; if both are, the broker counts as the
 * only one on its host. A broker without a rack counts as being in a rack that consists of its host.
 */
import type { BrokerImage } from '../metadata/metadata-image.ts'
import { WILDCARD_HOSTS } from '../peer/peer-network.ts'

export interface FailureDomain {
  /** Empty if the broker has no rack. */
  readonly rack: string
  readonly host: string
}

/** Higher than any replication factor, so that one shared rack outweighs any number of shared hosts. */
const SHARED_RACK_COST = 1000
const LOOPBACK_NAMES: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1'])

export function failureDomainOf(
  broker: Pick<BrokerImage, 'brokerId' | 'rack' | 'host' | 'peerHost' | 'hostName'>,
): FailureDomain {
  const { brokerId, rack } = broker
  const address = broker.hostName || [broker.peerHost, broker.host].find((each) => !WILDCARD_HOSTS.has(each))
  const host = address?.toLowerCase().replace(/\.$/, '') ?? `broker ${brokerId}`
  return { rack, host: LOOPBACK_NAMES.has(host) ? 'localhost' : host }
}

/** The cost of having replicas of one partition in both domains; 0 if they fail independently. */
export function sharingCost(left: FailureDomain, right: FailureDomain): number {
  const isSameHost = left.host === right.host
  const isSameRack = left.rack === right.rack && (left.rack !== '' || isSameHost)
  return (isSameRack ? SHARED_RACK_COST : 0) + (isSameHost ? 1 : 0)
}

/** The cost of adding a replica in `domain` to a partition that has replicas in `others`. */
export function totalSharingCost(domain: FailureDomain, others: readonly FailureDomain[]): number {
  return others.reduce((sum, other) => sum + sharingCost(domain, other), 0)
}
