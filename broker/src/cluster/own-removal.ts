/**
 * Detects that this broker was decommissioned.
 *
 * The other brokers disconnect a broker as soon as they apply its removal, so it may never receive the removal record.
 * It then learns of the removal when a peer refuses its next connection. This also works after a network partition, a
 * pause or a restart.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { isRemovedDirectory, type MetadataImage } from '../metadata/metadata-image.ts'
import type { PeerAddress, PeerIdentity } from '../peer/peer-network.ts'
import type { BrokerContext } from './broker-context.ts'
import { WHO_AM_I } from './peer-requests.ts'

const INTERVAL_MS = 2000

export class OwnRemovalDetector {
  readonly #identity: () => Pick<PeerIdentity, 'brokerId' | 'directoryId'>
  readonly #onRemoved: (error: StratalogError) => void
  #isRemoved = false

  /** @param onRemoved called at most once, with BROKER_DECOMMISSIONED. */
  constructor(
    identity: () => Pick<PeerIdentity, 'brokerId' | 'directoryId'>,
    onRemoved: (error: StratalogError) => void,
  ) {
    this.#identity = identity
    this.#onRemoved = onRemoved
  }

  /** Reports the removal if the metadata contains it. Call after each metadata change. */
  check(image: Pick<MetadataImage, 'removedBrokers'>): void {
    if (isRemovedDirectory(image, this.#identity().directoryId)) this.#reportDecommission('its own metadata')
  }

  /** Reports the removal, because a peer has rejected this broker's connection as decommissioned. */
  onRejectedByPeer(peerId: number): void {
    this.#reportDecommission(`broker ${peerId}`)
  }

  #reportDecommission(source: string): void {
    const text = `broker ${this.#identity().brokerId} was decommissioned and is no longer part of the cluster`
    this.report(`${text} (according to ${source})`)
  }

  /** Reports the removal with this reason, unless it has been reported. */
  report(text: string): void {
    if (this.#isRemoved) return
    this.#isRemoved = true
    this.#onRemoved(new StratalogError('BROKER_DECOMMISSIONED', text))
  }
}

/**
 * Detects the promotion of a standby site whose brokers this site has decommissioned. Neither site connects to the other
 * then, so this broker periodically contacts the addresses in its settings that belong to no registered broker.
 *
 * Returns a function that stops the probe.
 * @param onRefused called with the reason whenever a broker refuses this one as removed.
 */
export function startPromotionProbe(
  { clock, image, requests }: Pick<BrokerContext, 'clock' | 'image' | 'requests'>,
  configured: readonly PeerAddress[],
  onRefused: (reason: string) => void,
): () => void {
  const addresses = new Set(configured)
  const probe = (address: PeerAddress): void => {
    requests.sendToAddress(address, WHO_AM_I, null).catch((error: unknown) => {
      if (!isStratalogError(error)) throw error
      if (error.code === 'BROKER_DECOMMISSIONED') onRefused(error.message)
      // Another cluster has the address now, and would report each contact as a problem.
      if (error.code === 'INCONSISTENT_CLUSTER_ID') addresses.delete(address)
    })
  }
  return clock.every(INTERVAL_MS, () => {
    const { brokers, removedBrokers } = image()
    if ([...removedBrokers.keys()].every((brokerId) => brokers.has(brokerId))) return
    const members = [...brokers.values()]
    for (const address of addresses) {
      if (!members.some(({ peerHost, peerPort }) => peerHost === address.host && peerPort === address.port))
        probe(address)
    }
  })
}
