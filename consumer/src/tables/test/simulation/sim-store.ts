/** One process's view of the bucket. Its requests are delayed, fail, are retried, and take effect late. */
import type { GetOptions, ListOptions, ListPage, ObjectStore, PutOptions } from '@stratalog/bucket'
import { VERSION_FILE } from '@stratalog/iceberg/testing'
import { StratalogError } from '@stratalog/proto'
import type { SimProcess, SimWorld } from './sim-world.ts'

export interface SimBucket {
  /** Applies requests immediately. */
  readonly store: ObjectStore
  /** The probability of each kind of fault in a request. */
  readonly faultRate: number
  /** Requests that take effect only after all writers have exited. */
  readonly lastRequests: (() => Promise<unknown>)[]
  readonly versionCount: number
  readonly headVersion: () => number
}

/** Enough for many commits. */
export const LONG_DELAY_MS = 2000
/** Faults are this much more likely in the requests on which the commit protocol depends. */
const PROTOCOL_FAULT_FACTOR = 4

export class SimStore implements ObjectStore {
  readonly url: string
  readonly #world: SimWorld
  readonly #process: SimProcess
  readonly #bucket: SimBucket
  /** The head's version at the first page of each listing in progress, by the next token. */
  readonly #listingStarts = new Map<string, number>()

  constructor(world: SimWorld, process: SimProcess, bucket: SimBucket) {
    this.url = bucket.store.url
    this.#world = world
    this.#process = process
    this.#bucket = bucket
  }

  put(key: string, body: Buffer, options?: PutOptions): Promise<void> {
    if (VERSION_FILE.test(key)) this.#process.sentVersions.add(body.toString())
    return this.#request(VERSION_FILE.test(key), () => this.#bucket.store.put(key, body, options))
  }

  get(key: string, options?: GetOptions): Promise<Buffer> {
    return this.#request(VERSION_FILE.test(key), () => this.#bucket.store.get(key, options))
  }

  async list(prefix: string, options: ListOptions = {}): Promise<ListPage> {
    const { store, headVersion, versionCount } = this.#bucket
    const starts = this.#listingStarts
    const startVersion = options.token === undefined ? headVersion() : starts.get(options.token)!
    const page = await this.#request(prefix === 'metadata/', () => store.list(prefix, options))
    if (page.nextToken !== null)
      starts.set(page.nextToken, Math.min(startVersion, starts.get(page.nextToken) ?? Infinity))
    if (options.token !== undefined && headVersion() - startVersion >= versionCount) {
      this.#process.hasOvertakenListing ||= prefix === 'metadata/'
    }
    return page
  }

  delete(key: string): Promise<void> {
    return this.#request(false, () => this.#bucket.store.delete(key))
  }

  async close(): Promise<void> {}

  async #request<Result>(isProtocol: boolean, apply: () => Promise<Result>): Promise<Result> {
    const world = this.#world
    const rate = this.#bucket.faultRate * (isProtocol ? PROTOCOL_FAULT_FACTOR : 1)
    const delayMs = (): number => world.random.between(1, world.isFault(rate / 2) ? LONG_DELAY_MS : 3)
    // An attempt whose response is lost. The store then reports the failure, or retries.
    while (world.isFault(2 * rate)) {
      this.#loseResponse(apply)
      await this.#process.sleep(delayMs())
      if (world.random.chance(0.5)) throw new StratalogError('BUCKET_UNAVAILABLE')
    }
    // A request in flight takes effect even if its process is killed.
    await world.sleep(delayMs())
    try {
      return await apply()
    } finally {
      await this.#process.sleep(delayMs())
    }
  }

  /** The request takes effect immediately, late, very late or never. */
  #loseResponse(apply: () => Promise<unknown>): void {
    const world = this.#world
    const attempt = (): Promise<unknown> => apply().catch(() => {})
    const delayMs = world.random.pick([0, 0, 20, 200, LONG_DELAY_MS, 'last', 'never'] as const)
    if (delayMs === 'last') this.#bucket.lastRequests.push(attempt)
    else if (delayMs !== 'never') world.spawn(() => world.sleep(world.random.between(0, delayMs)).then(attempt))
  }
}
