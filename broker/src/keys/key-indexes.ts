/**
 * Runs a key index for each local replica that needs one, in a store that is open only while there are any.
 *
 * After a store error all indexes stop, and are verified again in the reopened store. A corrupt store is deleted.
 */
import { messageOf } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { hasKeyIndex } from '../config/partition-config.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import type { Partition } from '../partition/partition.ts'
import { replicaOn } from '../replicas/own-replica.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import { KeyedQueue } from '../runtime/keyed-queue.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { KeyIndexStorage, KeyIndexStore } from '../storage/key-index-storage.ts'
import { keysWithPrefix, StoreError } from '../storage/key-value-store.ts'
import { BatchMaps } from './batch-maps.ts'
import { deleteRows } from './index-rows.ts'
import { KeyLeader, RetryConflicts } from './key-leader.ts'
import { type IndexContext, indexPrefix, PartitionIndex, ReadPermits } from './partition-index.ts'
import { RecordCache } from './record-cache.ts'

export interface KeyIndexSettings {
  readonly storage: KeyIndexStorage
  readonly cacheBytes: number
  /** See {@link IndexContext}. Default: 8 MiB. */
  readonly garbageBytesMin?: number
}

export interface KeyIndexesOptions extends KeyIndexSettings, Pick<IndexContext, 'clock' | 'logger' | 'hasDiskSpace'> {
  readonly brokerId: number
  readonly registry: ReplicaRegistry
  readonly image: () => MetadataImage
  readonly onFatal: (error: unknown) => void
}

/** The part of the cache that holds the maps of large batches. */
const MAPS_SHARE = 0.25
const REOPEN_DELAY_MS = 2000
const CONCURRENT_LOOKUPS_MAX = 16
const CONCURRENT_BUILDS_MAX = 2

/** The time for which the store is open. */
interface StoreSession {
  readonly store: KeyIndexStore
  /** Aborts with the store's error, or with null. */
  readonly ended: AbortController
  /** The prefixes that may have rows. */
  readonly prefixes: Set<string>
}

export class KeyIndexes {
  readonly #options: KeyIndexesOptions
  readonly #context: IndexContext
  readonly #leaders = new Map<Partition, KeyLeader>()
  /** They outlive an index, which can start again within one leader epoch. */
  readonly #conflicts = new WeakMap<Partition, RetryConflicts>()
  /** Lets one task at a time use the rows of a prefix. */
  readonly #tasks = new KeyedQueue()
  #session: StoreSession | null = null
  #running: Promise<void> | null = null
  #storeFailure: string | null = null
  #cancelRefresh: (() => void) | null = null
  #isClosed = false

  constructor(options: KeyIndexesOptions) {
    this.#options = options
    this.#context = {
      garbageBytesMin: 8 * 1024 * 1024,
      ...options,
      cache: new RecordCache((1 - MAPS_SHARE) * options.cacheBytes),
      maps: new BatchMaps(options, MAPS_SHARE * options.cacheBytes),
      lookups: new ReadPermits(CONCURRENT_LOOKUPS_MAX),
      builds: new ReadPermits(CONCURRENT_BUILDS_MAX),
      verifications: new Semaphore(CONCURRENT_BUILDS_MAX),
    }
  }

  get all(): PartitionIndex[] {
    return Array.from(this.#leaders.values(), ({ index }) => index)
  }

  /** Why the store is closed although it is needed; else null. */
  get storeFailure(): string | null {
    return this.#storeFailure
  }

  /** Undefined until the replica's index has been started. */
  of(partition: Partition): KeyLeader | undefined {
    const leader = this.#leaders.get(partition)
    return leader?.index.path === partition.keys ? leader : undefined
  }

  problems(): string[] {
    if (this.#storeFailure !== null) return [`the key indexes have failed: ${this.#storeFailure}`]
    const failed = this.all.find(({ failure, partition }) => failure !== null && partition.keys !== null)
    if (failed === undefined) return []
    return [`the key index of ${failed.partition.topic}-${failed.partition.partition} has failed: ${failed.failure}`]
  }

  /** Call it once the replicas are open. */
  start(): void {
    const { registry, storage } = this.#options
    registry.onChange(() => {
      if (this.#running !== null || this.#indexedTopics().length > 0) this.#scheduleRefresh(0)
    })
    if (storage.exists()) this.#open()
    else this.#refresh()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelRefresh?.()
    this.#session?.ended.abort(null)
    await this.#running
  }

  #indexedTopics(): TopicImage[] {
    return [...this.#options.image().topicsByName.values()].filter(({ configs }) => hasKeyIndex(configs))
  }

  /** The prefixes of the assigned replicas, whether or not they are open. */
  #wantedPrefixes(): Set<string> {
    const { brokerId } = this.#options
    const prefixes = this.#indexedTopics().flatMap(({ topicId, partitions }) =>
      partitions
        .filter((partition) => replicaOn(brokerId, partition))
        .map(({ partition }) => indexPrefix(topicId, partition)),
    )
    return new Set(prefixes)
  }

  #scheduleRefresh(delayMs: number): void {
    if (this.#isClosed) return
    this.#cancelRefresh ??= this.#options.clock.schedule(delayMs, () => {
      this.#cancelRefresh = null
      this.#refresh()
    })
  }

  #refresh(): void {
    const wanted = this.#wantedPrefixes()
    const session = this.#session
    if (wanted.size === 0) this.#storeFailure = null
    if (wanted.size === 0 || this.#isClosed) session?.ended.abort(null)
    else if (this.#running === null) this.#open()
    else if (session?.ended.signal.aborted === false) this.#reconcile(session, wanted)
  }

  #reconcile({ store, ended, prefixes }: StoreSession, wanted: ReadonlySet<string>): void {
    const run = (prefix: string, task: () => Promise<void>): void => {
      this.#tasks.run(prefix, task).catch((error: unknown) => ended.abort(error))
    }
    for (const [partition, { index }] of this.#leaders) {
      if (partition.keys === index.path) continue
      index.close()
      this.#leaders.delete(partition)
    }
    for (const partition of this.#options.registry.all()) {
      if (partition.keys === null || this.#leaders.has(partition)) continue
      const index = new PartitionIndex(partition, partition.keys, this.#context)
      const prefix = indexPrefix(index.topicId, partition.partition)
      const conflicts = this.#conflicts.get(partition) ?? new RetryConflicts()
      this.#conflicts.set(partition, conflicts)
      this.#leaders.set(partition, new KeyLeader(index, this.#context, conflicts))
      prefixes.add(prefix)
      run(prefix, () => index.run(store))
    }
    for (const prefix of prefixes) {
      if (!wanted.has(prefix) && prefixes.delete(prefix)) run(prefix, () => deleteRows(store, prefix, ended.signal))
    }
  }

  #open(): void {
    const { storage, logger, onFatal } = this.#options
    const run = async (): Promise<void> => {
      const error = await this.#runSession().catch((thrown: unknown) => thrown)
      if (error !== null && !(error instanceof StoreError)) throw error
      if (error !== null) logger.warn({ err: error }, 'the store of the key indexes has failed, and is reopened')
      this.#storeFailure = error && messageOf(error)
      if (error?.code === 'STORE_VALUE_CORRUPT' || this.#wantedPrefixes().size === 0) {
        await storage.remove().catch((err: unknown) => logger.warn({ err }, 'the key indexes could not be deleted'))
      }
      this.#running = null
      this.#scheduleRefresh(error === null ? 0 : REOPEN_DELAY_MS)
    }
    this.#running = run().catch(onFatal)
  }

  /** Resolves with the error that has ended the session, or with null. */
  async #runSession(): Promise<unknown> {
    const store = await this.#options.storage.open()
    const ended = new AbortController()
    try {
      this.#session = { store, ended, prefixes: await storedPrefixes(store) }
      this.#storeFailure = null
      this.#refresh()
      await new Promise<void>((resolve) => whenAborted(ended.signal, resolve))
      return ended.signal.reason
    } finally {
      this.#session = null
      for (const index of this.all) index.close()
      this.#leaders.clear()
      this.#context.maps.clear()
      await this.#tasks.runExclusive(() => store.close())
    }
  }
}

async function storedPrefixes(store: KeyIndexStore): Promise<Set<string>> {
  const firstKeyFrom = async (from: string): Promise<string | null> => {
    for await (const [key] of store.iterate({ from, to: '~' })) return key
    return null
  }
  const prefixes = new Set<string>()
  for (let key = await firstKeyFrom('0'); key !== null;) {
    const prefix = key.slice(0, key.indexOf('/') + 1)
    prefixes.add(prefix)
    key = await firstKeyFrom(keysWithPrefix(prefix).to)
  }
  return prefixes
}
