/**
 * Resolves the addresses of other brokers, and checks that connecting peers are the registered ones.
 *
 * Addresses come from the registrations in the metadata and from this broker's settings. The settings are tried first,
 * so that an operator can override what other brokers advertise. Settings become outdated when hosts are replaced,
 * swapped or renumbered, so all addresses of a broker are tried. A broker that has left the cluster is never contacted,
 * even if the settings list it.
 *
 * A broker that was cut off may have missed the registration of the metadata log's leader, or of a candidate. It must
 * respond to them in order to receive that registration, so until then it uses the address that they announce.
 */

import { invariant } from '@stratalog/proto'
import { isRemovedDirectory, type MetadataImage, replicaOnBroker } from '../metadata/metadata-image.ts'
import { roleOf } from '../metadata/sites.ts'
import {
  addressesOf,
  isDialable,
  type PeerAddress,
  type PeerIdentity,
  type PeerRoute,
  type Rejection,
} from '../peer/peer-network.ts'

export interface BrokerDirectoryOptions {
  readonly brokerId: number
  /** Peer addresses from this broker's settings, by broker id. */
  readonly configured: ReadonlyMap<number, PeerAddress>
  /** Addresses from the response to this broker's registration, until the metadata image supersedes them. */
  readonly registrationRoutes: () => ReadonlyMap<number, PeerRoute>
  /** See PeerNetwork.announcedAddressOf. */
  readonly announcedAddressOf: (brokerId: number) => PeerAddress | null
  readonly image: () => MetadataImage
  /** The source of addresses; see QuorumMember.lastKnownImage. Default: `image`. */
  readonly lastKnownImage?: () => MetadataImage
  /** Null while this broker belongs to no cluster. */
  readonly clusterId: () => string | null
  /** Distinguishes clusters that were bootstrapped separately with the same cluster id. Null while it is unknown. */
  readonly foundingId: () => string | null
  /** The reason with which a removed broker is refused; null for the default. */
  readonly removalNotice?: (brokerId: number) => string | null
}

export class BrokerDirectory {
  readonly #options: BrokerDirectoryOptions
  /** Members of the metadata quorum that the local metadata does not list. */
  readonly #unlistedIds = new Set<number>()
  /** The data directories of the accepted peers whose registration the local metadata lacks. */
  readonly #unregisteredDirectoryIds = new Map<number, string>()

  constructor(options: BrokerDirectoryOptions) {
    this.#options = options
  }

  /** Returns the addresses of all other brokers that this one should be connected to. */
  addresses(): Map<number, PeerRoute> {
    const { brokerId, configured, registrationRoutes, image, lastKnownImage = image } = this.#options
    const { brokers, removedBrokers } = lastKnownImage()
    const addressesById = new Map<number, PeerAddress[]>()
    const add = (id: number, addresses: readonly PeerAddress[]): void => {
      if (id === brokerId || (removedBrokers.has(id) && !brokers.has(id))) return
      const known = addressesById.getOrInsert(id, [])
      for (const address of addresses) if (!known.some((each) => isSameAddress(each, address))) known.push(address)
    }
    for (const [id, address] of configured) add(id, [address])
    const routesFromRegistration = registrationRoutes()
    for (const { brokerId: id, peerHost: host, peerPort: port } of brokers.values()) {
      const route = routesFromRegistration.get(id)
      add(id, [...(route === undefined ? [] : addressesOf(route)), { host, port }])
    }
    for (const [id, route] of routesFromRegistration) if (!brokers.has(id)) add(id, addressesOf(route))
    for (const id of this.#unlistedIds) {
      const address = addressesById.has(id) ? null : this.#options.announcedAddressOf(id)
      if (address === null) this.#unlistedIds.delete(id)
      else addressesById.set(id, [address])
    }
    return new Map([...addressesById].map(([id, known]) => [id, routeTo(known)]))
  }

  /** Adds a member of the metadata quorum that has connected, if it has no address yet. Returns whether it was added. */
  addUnlisted(brokerId: number): boolean {
    if (this.#options.announcedAddressOf(brokerId) === null || this.addresses().has(brokerId)) return false
    this.#unlistedIds.add(brokerId)
    return true
  }

  /** Returns the brokers in the settings that have left the cluster. */
  removedConfiguredIds(): number[] {
    const { configured, image } = this.#options
    const { brokers, removedBrokers } = image()
    return [...configured.keys()].filter((id) => removedBrokers.has(id) && !brokers.has(id))
  }

  /** Returns the reason to reject a connecting peer, or null to accept it. See PeerListener. */
  rejectionOf(peer: PeerIdentity): Rejection | null {
    const { brokerId, clusterId, image } = this.#options
    const code = 'BROKER_NOT_AVAILABLE'
    if (peer.brokerId === brokerId) return { reason: `it has this broker's own id, ${brokerId}`, code }
    const ownClusterId = clusterId()
    if (ownClusterId !== null && peer.clusterId !== null && ownClusterId !== peer.clusterId) {
      return {
        reason: `broker ${peer.brokerId} belongs to cluster ${peer.clusterId}, this one to ${ownClusterId}`,
        code,
      }
    }
    if (!isRemovedDirectory(image(), peer.directoryId)) return null
    const reason =
      this.#options.removalNotice?.(peer.brokerId) ??
      `broker ${peer.brokerId} with data directory ${peer.directoryId} was decommissioned`
    return { reason, code: 'BROKER_DECOMMISSIONED' }
  }

  /**
   * Whether a peer's Raft messages are accepted.
   * - A broker whose data directory was wiped or restored from an old backup has lost votes and acknowledged records.
   *   It must register first, which gives its replicas new ids.
   * - A broker that has only restarted is accepted. Its list of recent run ids (one per process start) contains the
   *   id that the local metadata records for it.
   * - A broker whose registration is newer than the local metadata is accepted, because its messages may carry the
   *   missing part of the metadata log.
   * - A standby accepts any registered run of the active site, which may have been restored from snapshots. It compares
   *   each log before it follows.
   * - A broker with a different founding id is never accepted, because its offsets are not comparable.
   */
  mayReplicate(peer: PeerIdentity): boolean {
    const foundingId = this.#options.foundingId()
    if (foundingId !== null && peer.foundingId !== null && peer.foundingId !== foundingId) return false
    const { brokers, featureLevel } = this.#options.image()
    // An initial controller that is late would stop at a record that it cannot read, before it learns the reason.
    if (peer.featureLevelMax < featureLevel) return false
    const known = brokers.get(peer.brokerId)
    if (known === undefined) return this.#acceptsUnregistered(peer)
    this.#unregisteredDirectoryIds.delete(peer.brokerId)
    if (known.directoryId === peer.directoryId && peer.runs.includes(known.run)) return true
    if (peer.registeredAt === null) return false
    const image = this.#options.image()
    const isStandby = roleOf(image, this.#options.brokerId) === 'standby'
    return (
      peer.registeredAt > image.metadataOffset ||
      (isStandby && known.directoryId === peer.directoryId && roleOf(image, peer.brokerId) === 'active')
    )
  }

  /** The other controllers may have committed a registration that this one has missed, along with any later records. */
  #acceptsUnregistered({ brokerId, directoryId, registeredAt }: PeerIdentity): boolean {
    const { controllers, removedBrokers, metadataOffset } = this.#options.image()
    if (removedBrokers.get(brokerId)?.directoryIds.includes(directoryId)) return false
    const isWiped = (this.#unregisteredDirectoryIds.get(brokerId) ?? directoryId) !== directoryId
    const isController = replicaOnBroker(controllers, brokerId) !== undefined
    if (isWiped && isController && (registeredAt ?? 0) <= metadataOffset) return false
    this.#unregisteredDirectoryIds.set(brokerId, directoryId)
    return true
  }
}

function isSameAddress(left: PeerAddress, right: PeerAddress): boolean {
  return left.host === right.host && left.port === right.port
}

/**
 * Builds a route from a broker's addresses. Wildcard addresses are left out, unless there are no others.
 * @param known at least one address, in order of preference.
 */
function routeTo(known: readonly PeerAddress[]): PeerRoute {
  const reachable = known.filter(isDialable)
  const [first, ...alternatives] = reachable.length > 0 ? reachable : known
  invariant(first !== undefined, 'a known broker must have an address')
  return alternatives.length === 0 ? first : { ...first, alternatives }
}
