/** Looks in the bucket for the records that one replica has removed from its disk, or is about to remove. */
import {
  directAccess,
  divergedError,
  findDifference,
  findMissingObjects,
  type HistoryAccess,
  hasRemovedRecords,
  isLostObject,
  type ObjectEntry,
  type ObjectStore,
  type Pointer,
  readCurrentManifest,
  readManifest,
  readPointer,
} from '@stratalog/bucket'
import { isStratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { PendingLoad } from '../partition/partition-read.ts'
import type { ReplicaHistory } from '../partition/replica-history.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import { withBorrowedKeys } from './history-directories.ts'
import type { SharedTiering } from './shared-tiering.ts'

/** Readers cause at most one search for a later manifest in this time, unless it has found one. */
const SEARCH_INTERVAL_MS = 5000

export class StoredRecords {
  readonly #name: TopicIdPartition
  readonly #history: ReplicaHistory
  readonly #shared: SharedTiering
  #search: PendingLoad | null = null
  /** In monotonic time. */
  #searchNotBeforeMs = 0

  constructor(name: TopicIdPartition, history: ReplicaHistory, shared: SharedTiering) {
    this.#name = name
    this.#history = history
    this.#shared = shared
  }

  /**
   * Verifies that the pointer's manifest has the log's records below `endOffset`, and that their objects exist. A
   * missing object is uploaded again. Errors: the store's and the log's; the conflict `diverged`.
   */
  async assertStoredBelow(endOffset: number): Promise<void> {
    const { verificationSlots, signal } = this.#shared
    const history = this.#history
    await verificationSlots.run(async () => {
      const access = this.#newAccess()
      const pointer = history.pointer!
      const manifest = await readManifest(access.store, pointer, { signal })
      const assertExists = (object: ObjectEntry): Promise<void> => this.#assertExists(access.store, object, pointer)
      const end = await findDifference(access, manifest, history, endOffset, assertExists)
      if (end !== null)
        throw divergedError(`${access.store.url} has other records than the log up to offset ${end - 1}`)
    })
  }

  /** Errors: the store's, also if the manifest or a page is lost. */
  async findMissing(pointer: Pointer): Promise<ObjectEntry[]> {
    const { sweepSlots, cache, originOf, signal } = this.#shared
    // A fork that has no manifest of its own borrows all its objects.
    if (pointer.objectCount === 0 || pointer.stamp === originOf(this.#name)?.stamp) return []
    const store = this.#store
    return await sweepSlots.run(async () => findMissingObjects(store, await cache.manifest(store, pointer), { signal }))
  }

  /**
   * Moves readers to the bucket's current manifest, if that is later than theirs and has the records below the local
   * start. Returns null if such a search has just found none.
   */
  findCurrentManifest(): PendingLoad | null {
    const { host, track } = this.#shared
    if (this.#search !== null) return this.#search
    if (host.clock.monotonicMs() < this.#searchNotBeforeMs) return null
    const finish = (isFound: boolean): void => {
      search.isDone = true
      this.#search = null
      if (!isFound) this.#searchNotBeforeMs = host.clock.monotonicMs() + SEARCH_INTERVAL_MS
    }
    const searching = this.#moveReads().then(finish, (error: unknown) => {
      // The reader reports its own error.
      finish(false)
      if (!isStratalogError(error)) host.onFatal(error)
    })
    const search = { isDone: false, done: track(searching) }
    this.#search = search
    return search
  }

  async #moveReads(): Promise<boolean> {
    const { signal, problems } = this.#shared
    const history = this.#history
    const access = this.#newAccess()
    const manifest = await readCurrentManifest(access.store, { signal })
    if (manifest === null || manifest.mirror !== undefined || manifest.stamp <= history.readPointer!.stamp) return false
    if (!(await hasRemovedRecords(access, manifest, history))) return false
    history.readFrom(await readPointer(access.store, manifest, { signal }))
    problems.forgetLostKey(access.store.url)
    return true
  }

  async #assertExists(store: ObjectStore, object: ObjectEntry, pointer: Pointer): Promise<void> {
    const { repair, signal } = this.#shared
    try {
      await store.get(object.key, { range: { start: object.bytes - 1, length: 1 }, signal })
    } catch (error) {
      // An object that a later manifest has replaced may have been swept.
      const isNeeded = isLostObject(error) && this.#history.pointer?.stamp === pointer.stamp
      if (!isNeeded || !(await repair(this.#name, object))) throw error
    }
  }

  get #store(): ObjectStore {
    const { storeOf, originOf } = this.#shared
    return withBorrowedKeys(storeOf(this.#name), originOf(this.#name))
  }

  #newAccess(): HistoryAccess {
    return { ...directAccess(this.#store, { signal: this.#shared.signal }), guardDecoding: withDecompressionLimit }
  }
}
