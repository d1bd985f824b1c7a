/** Caches the manifests, pages and blocks that a broker reads from its bucket. Keys are never rewritten, so none is stale. */
import {
  type BlockedObject,
  type Entry,
  type FormatLimits,
  isPage,
  type Manifest,
  manifestKey,
  type ObjectEntry,
  type ObjectStore,
  type PageEntry,
  type Pointer,
  readBlocks,
  readManifest,
  readPage,
  walkObjects,
} from '@stratalog/bucket'
import type { Clock } from '../runtime/clock.ts'
import type { Pace } from '../runtime/token-bucket.ts'
import { type CacheItem, LoadCache, type Loader, type Lookup } from './load-cache.ts'

export interface HistoryCacheOptions {
  readonly indexBytes: number
  readonly blockBytes: number
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly pace: Pace
  readonly signal: AbortSignal
  readonly limits: FormatLimits
  /** Called when a download has ended, with a null error if it has succeeded. */
  readonly onLoaded: (url: string, error: unknown) => void
}

type IndexNode = Manifest | { readonly entries: readonly Entry[] }

/** The approximate heap sizes of a parsed entry, and of each of its blocks. */
const HEAP_BYTES = { entry: 448, block: 100 }
/** The share of the index memory for the results of lookups. */
const LOCATED_SHARE = 1 / 4

/** In all methods, `store` is a partition's directory. */
export class HistoryCache {
  readonly #options: HistoryCacheOptions
  /** Manifests and pages. */
  readonly #index: LoadCache<IndexNode>
  /** The objects that lookups have found, by manifest and offset. */
  readonly #located: LoadCache<ObjectEntry | null>
  readonly #blocks: LoadCache<Buffer>
  readonly #entryBytes: number

  constructor(options: HistoryCacheOptions) {
    this.#options = options
    const { objectBytesMax, blockBytesMax } = options.limits
    this.#entryBytes = HEAP_BYTES.entry + HEAP_BYTES.block * Math.ceil(objectBytesMax / blockBytesMax)
    this.#index = new LoadCache(options.indexBytes * (1 - LOCATED_SHARE), options.clock)
    this.#located = new LoadCache(options.indexBytes * LOCATED_SHARE, options.clock)
    this.#blocks = new LoadCache(options.blockBytes, options.clock)
  }

  get usedBytes(): number {
    return this.#index.usedBytes + this.#located.usedBytes + this.#blocks.usedBytes
  }

  tick(): void {
    this.#index.tick()
    this.#located.tick()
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

  /**
   * Returns the first object that ends above `offset` (null if there is none), or else its load. Throws the error of a
   * recent load.
   *
   * A load reads the manifest and the pages one after another, and caches its result. Readers would otherwise need all
   * of them in the cache together, and could evict each other's indefinitely.
   */
  lookUpObject(store: ObjectStore, pointer: Pointer, offset: number): Lookup<ObjectEntry | null> {
    const item = { key: `${store.url}/${pointer.stamp}@${offset}`, bytes: this.#entryBytes }
    const located = this.#located.peek(item.key)
    this.#located.release(item.key)
    if (located !== undefined) return { value: located }
    const cached = this.#walkCached(store, pointer, offset)
    if ('value' in cached) return cached
    return this.#located.lookUp(item, async () => {
      const manifest = await this.manifest(store, pointer)
      const { value } = await walkObjects(manifest, (page) => this.page(store, page), { fromOffset: offset }).next()
      return [value ?? null]
    })
  }

  /** Like {@link lookUpObject}, for reading ahead. Returns null if a page is missing, and starts to load that page. */
  peekObject(store: ObjectStore, pointer: Pointer, offset: number): ObjectEntry | null {
    const cached = this.#walkCached(store, pointer, offset)
    if ('value' in cached) return cached.value
    const [item, loader] = this.#indexRequest(store, cached.missing)
    // The loader reports its error, and the reader gets it when it reaches the page.
    if (!this.#index.has(item.key)) this.#index.get(item, loader).catch(() => undefined)
    return null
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

  #walkCached(
    store: ObjectStore,
    pointer: Pointer,
    offset: number,
  ): { readonly value: ObjectEntry | null } | { readonly missing: Pointer | PageEntry } {
    for (let parent: Pointer | PageEntry = pointer; ;) {
      const entries: readonly Entry[] | undefined = this.#index.peek(this.#indexRequest(store, parent)[0].key)?.entries
      if (entries === undefined) return { missing: parent }
      const entry: Entry | null = entries.find(({ endOffset }) => endOffset > offset) ?? null
      if (entry === null || !isPage(entry)) return { value: entry }
      parent = entry
    }
  }

  #indexRequest(store: ObjectStore, parent: Pointer | PageEntry): [CacheItem, Loader<IndexNode>] {
    const { signal, limits } = this.#options
    const { pageEntryCount } = limits
    if ('level' in parent) {
      const key = `${store.url}/${parent.key}`
      const load = async () => [{ entries: await readPage(store, parent, { signal }) }]
      return [{ key, bytes: pageEntryCount * this.#entryBytes }, this.#reported(key, load)]
    }
    const key = `${store.url}/${manifestKey(parent.stamp)}`
    const bytes = (1 + Math.min(parent.objectCount, 2 * pageEntryCount)) * this.#entryBytes
    return [{ key, bytes }, this.#reported(key, async () => [await readManifest(store, parent, { signal })])]
  }

  #blockLoader(store: ObjectStore, object: BlockedObject, first: number, end: number): Loader<Buffer> {
    const { pace, signal } = this.#options
    return this.#reported(`${store.url}/${object.key}`, async () => {
      await pace(object.blocks.slice(first, end).reduce((sum, [, bytes]) => sum + bytes, 0))
      const blocks = await readBlocks(store, object, first, end, { signal })
      // The blocks of one request share a buffer, which evicting only some of them would not free.
      return blocks.length === 1 ? blocks : blocks.map((block) => Buffer.from(block))
    })
  }

  #reported<Value>(url: string, load: Loader<Value>): Loader<Value> {
    const { onLoaded } = this.#options
    return async () => {
      const values = await load().catch((error: unknown) => {
        onLoaded(url, error)
        throw error
      })
      onLoaded(url, null)
      return values
    }
  }
}

function blockItem({ url }: ObjectStore, { key, blocks }: BlockedObject, index: number): CacheItem {
  return { key: `${url}/${key}#${index}`, bytes: blocks[index]![1] }
}
