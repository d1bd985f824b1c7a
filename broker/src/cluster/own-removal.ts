/**
 * Detects that this broker was decommissioned.
 *
 * The other brokers disconnect a broker as soon as they apply its removal, so it may never receive the removal record.
 * It then learns of the removal when a peer refuses its next connection. This also works after a network partition, a
 * pause or a restart.
 */
import { StratalogError } from '@stratalog/proto'
import { isRemovedDirectory, type MetadataImage } from '../metadata/metadata-image.ts'
import type { PeerIdentity } from '../peer/peer-network.ts'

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
