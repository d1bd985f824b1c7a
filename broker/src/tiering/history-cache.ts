/** Caches the manifests, pages and blocks that a broker reads from its bucket. Keys are never rewritten, so none is stale. */
import {
  type BlockedObject,
  type Entry,
  type Manifest,
  manifestKey,
  type ObjectStore,
  type PageEntry,
  type Pointer,
  readBlocks,
  readManifest,
  readPage,
} from '@stratalog/bucket'
import type { Clock } from '../runtime/clock.ts'
import { type CacheItem, LoadCache, type Loader, type Lookup } from './load-cache.ts'
import type { RateLimit } from './rate-limit.ts'

export interface HistoryCacheOptions {
  readonly indexBytes: number
  readonly blockBytes: number
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly rate: RateLimit
  readonly signal: AbortSignal
  /** Called when a download has failed. */
  readonly onFailed: (error: unknown) => void
}

/** The approximate heap size of a parsed entry with 16 blocks. */
const ENTRY_BYTES = 2048
const PAGE_ENTRY_COUNT = 64

/** In all methods, `store` is a partition's directory. */
export class HistoryCache {
  readonly #options: HistoryCacheOptions
  /** Manifests and pages. */
  readonly #index: LoadCache<Manifest | { readonly entries: readonly Entry[] }>
  readonly #blocks: LoadCache<Buffer>

  constructor(options: HistoryCacheOptions) {
    this.#options = options
    this.#index = new LoadCache(options.indexBytes, options.clock)
    this.#blocks = new LoadCache(options.blockBytes, options.clock)
  }

  get usedBytes(): number {
    return this.#index.usedBytes + this.#blocks.usedBytes
  }

  tick(): void {
    this.#index.tick()
    this.#blocks.tick()
  }

  async manifest(store: ObjectStore, pointer: Pointer): Promise<Manifest> {
    return (await this.#index.get(...this.#indexRequest(store, pointer))) as Manifest
  }

  /** Caches a manifest that this broker has written. */
  addManifest(store: ObjectStore, pointer: Pointer, manifest: Manifest): void {
    this.#index.add(this.#indexRequest(store, pointer)[0], manifest)
  }

  async page(store: ObjectStore, page: PageEntry): Promise<readonly Entry[]> {
    return (await this.#index.get(...this.#indexRequest(store, page))).entries
  }

  /** Returns the entries of a manifest or page, or else their load. Throws the error of a recent load. */
  lookUpEntries(store: ObjectStore, parent: Pointer | PageEntry): Lookup<{ readonly entries: readonly Entry[] }> {
    const [item, loader] = this.#indexRequest(store, parent)
    const found = this.#index.lookUp(item, loader)
    this.#index.release(item.key)
    return found
  }

  block(store: ObjectStore, object: BlockedObject, index: number): Promise<Buffer> {
    return this.#blocks.get(blockItem(store, object, index), this.#blockLoader(store, object, index, index + 1))
  }

  /** Returns the block, or else its load. Throws the error of a recent load. */
  lookUpBlock(store: ObjectStore, object: BlockedObject, index: number): Lookup<Buffer> {
    return this.#blocks.lookUp(blockItem(store, object, index), this.#blockLoader(store, object, index, index + 1))
  }

  peekBlock(store: ObjectStore, object: BlockedObject, index: number): Buffer | undefined {
    return this.#blocks.peek(blockItem(store, object, index).key)
  }

  hasBlock(store: ObjectStore, object: BlockedObject, index: number): boolean {
    return this.#blocks.has(blockItem(store, object, index).key)
  }

  /** Allows a block to be evicted, because a reader has reached its end. */
  releaseBlock(store: ObjectStore, object: BlockedObject, index: number): void {
    this.#blocks.release(blockItem(store, object, index).key)
  }

  /** Starts one request for blocks that are not cached, if there is memory to spare. Returns whether it has. */
  prefetchBlocks(store: ObjectStore, object: BlockedObject, first: number, end: number): boolean {
    const items = Array.from({ length: end - first }, (_, index) => blockItem(store, object, first + index))
    return this.#blocks.prefetch(items, this.#blockLoader(store, object, first, end))
  }

  #indexRequest(
    store: ObjectStore,
    parent: Pointer | PageEntry,
  ): [CacheItem, Loader<Manifest | { readonly entries: readonly Entry[] }>] {
    const { signal } = this.#options
    if ('level' in parent) {
      const load = async () => [{ entries: await readPage(store, parent, { signal }) }]
      return [{ key: `${store.url}/${parent.key}`, bytes: PAGE_ENTRY_COUNT * ENTRY_BYTES }, this.#reported(load)]
    }
    const bytes = (1 + Math.min(parent.objectCount, 2 * PAGE_ENTRY_COUNT)) * ENTRY_BYTES
    const load = async () => [await readManifest(store, parent, { signal })]
    return [{ key: `${store.url}/${manifestKey(parent.stamp)}`, bytes }, this.#reported(load)]
  }

  #blockLoader(store: ObjectStore, object: BlockedObject, first: number, end: number): Loader<Buffer> {
    const { rate, signal } = this.#options
    return this.#reported(async () => {
      await rate.pace(object.blocks.slice(first, end).reduce((sum, [, bytes]) => sum + bytes, 0))
      const blocks = await readBlocks(store, object, first, end, { signal })
      // The blocks of one request share a buffer, which evicting only some of them would not free.
      return blocks.length === 1 ? blocks : blocks.map((block) => Buffer.from(block))
    })
  }

  #reported<Value>(load: Loader<Value>): Loader<Value> {
    return () =>
      load().catch((error: unknown) => {
        this.#options.onFailed(error)
        throw error
      })
  }
}

function blockItem({ url }: ObjectStore, { key, blocks }: BlockedObject, index: number): CacheItem {
  return { key: `${url}/${key}#${index}`, bytes: blocks[index]![1] }
}
