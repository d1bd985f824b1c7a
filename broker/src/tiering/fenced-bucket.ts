/**
 * Keeps a site that a promotion has replaced from changing the bucket.
 *
 * A site that is only cut off still has its own majorities, so Raft does not fence its writers. Its retention and sweeps
 * would delete objects that the promoted site needs. The *fence* is an object that lists the data directories which
 * recoveries have declared lost. A broker whose metadata lacks one of those losses neither writes nor deletes, and one
 * that is itself listed stops.
 * A cluster without sites has no fence.
 */

import {
  clusterDirectory,
  type GetOptions,
  type ListOptions,
  type ListPage,
  type ObjectStore,
  type PutOptions,
  type RequestOptions,
} from '@stratalog/bucket'
import { fallbackOn, StratalogError } from '@stratalog/proto'
import { isRemovedDirectory } from '../metadata/metadata-image.ts'
import { sleepOn } from '../runtime/clock.ts'
import type { TieringHost } from './tiering-types.ts'

/** How long one read of the fence permits changes. */
const LEASE_MS = 1000
/** The time allowed for a manifest that was sent at the end of a lease to arrive. */
const IN_FLIGHT_MS = 2000

type Host = Pick<TieringHost, 'brokerId' | 'clock' | 'image' | 'foundingId' | 'isUp' | 'onFenced'>

export class FencedBucket implements ObjectStore {
  readonly url: string
  readonly #bucket: ObjectStore
  readonly #host: Host
  #leaseEndMs = Number.NEGATIVE_INFINITY
  #isWatching = false

  constructor(bucket: ObjectStore, host: Host) {
    this.url = bucket.url
    this.#bucket = bucket
    this.#host = host
  }

  /** Fences the brokers that this one knows to be lost, and waits for their leases to end. Errors: the store's. */
  async fence(options: RequestOptions): Promise<void> {
    await this.#writeFence(options)
    await sleepOn(this.#host.clock, LEASE_MS + IN_FLIGHT_MS)
  }

  /**
   * Reads the fence if a broker of the other site is unreachable, because that site may have been promoted. Never rejects:
   * uploads report the store's errors.
   */
  async watch(options: RequestOptions): Promise<void> {
    const { brokerId, image, isUp } = this.#host
    const { brokers } = image()
    const others = [...brokers.values()].filter(({ site }) => site !== brokers.get(brokerId)?.site)
    if (this.#isWatching || !this.#needsLease || others.every((broker) => isUp(broker.brokerId))) return
    this.#isWatching = true
    await this.#renewLease(options).catch(() => undefined)
    this.#isWatching = false
  }

  async put(key: string, body: Buffer, options?: PutOptions): Promise<void> {
    if (this.#needsLease) await this.#renewLease({ signal: options?.signal })
    await this.#bucket.put(key, body, options)
  }

  async delete(key: string, options: RequestOptions = {}): Promise<void> {
    if (this.#needsLease) await this.#renewLease(options)
    await this.#bucket.delete(key, options)
  }

  get(key: string, options?: GetOptions): Promise<Buffer> {
    return this.#bucket.get(key, options)
  }

  list(prefix: string, options?: ListOptions): Promise<ListPage> {
    return this.#bucket.list(prefix, options)
  }

  close(): Promise<void> {
    return this.#bucket.close()
  }

  get #needsLease(): boolean {
    const { image, clock } = this.#host
    return image().sites.active !== null && clock.monotonicMs() >= this.#leaseEndMs
  }

  get #key(): string {
    const { image, foundingId } = this.#host
    return `${clusterDirectory({ clusterId: image().clusterId!, foundingId: foundingId() })}/fence`
  }

  get #lostDirectoryIds(): string[] {
    return [...this.#host.image().removedBrokers.values()]
      .filter(({ controllerCount }) => controllerCount !== undefined)
      .flatMap(({ directoryIds }) => directoryIds)
  }

  async #renewLease(options: RequestOptions): Promise<void> {
    const { brokerId, image, clock, onFenced } = this.#host
    const startedMs = clock.monotonicMs()
    const fencedIds = await this.#readFence(options)
    if (fencedIds.includes(image().brokers.get(brokerId)?.directoryId ?? ''))
      onFenced(`broker ${brokerId} was fenced by a promotion or recovery (according to ${this.url}/${this.#key})`)
    if (!fencedIds.every((id) => isRemovedDirectory(image(), id))) {
      const message = `${this.url}/${this.#key} shows a promotion or recovery that this broker has missed, so it must not change the bucket`
      const hint =
        'If the other site was promoted, stop the clients of this site, and see `stratalog site rejoin`. If the whole cluster was restored from older snapshots, delete that object.'
      throw new StratalogError('BUCKET_REQUEST_REJECTED', message, { hint })
    }
    // The recovery ran without the bucket, or the fence was deleted.
    if (this.#lostDirectoryIds.some((id) => !fencedIds.includes(id))) await this.#writeFence(options)
    this.#leaseEndMs = startedMs + LEASE_MS
  }

  async #readFence(options: RequestOptions): Promise<string[]> {
    const fence = await this.#bucket.get(this.#key, options).catch(fallbackOn('OBJECT_NOT_FOUND', ''))
    return fence.toString().match(/.+/g) ?? []
  }

  #writeFence(options: RequestOptions): Promise<void> {
    return this.#bucket.put(this.#key, Buffer.from(`${this.#lostDirectoryIds.join('\n')}\n`), options)
  }
}
