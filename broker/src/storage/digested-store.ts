/**
 * A key-value store that updates its digest (store-digest.ts) in every batch, and its checkpoint (store-checkpoint.ts)
 * after every synced one.
 *
 * A write first reads the rows that it replaces, in one call. If the store has silently lost one of them, its checksum
 * stays in the digest, so later writes never hide the loss.
 */
import { SerialQueue } from '../runtime/semaphore.ts'
import {
  corruptStoreError,
  type KeyRange,
  type KeyValueStore,
  type PersistentStore,
  type StoreOperation,
} from './key-value-store.ts'
import type { CheckpointStorage } from './store-checkpoint.ts'
import {
  DIGEST_KEY,
  decodeDigest,
  digestRow,
  EMPTY_DIGEST,
  type StoreDigest,
  UNSYNCED_PREFIX,
  withRowChanged,
} from './store-digest.ts'

export class DigestedStore implements KeyValueStore {
  readonly #store: PersistentStore
  readonly #checkpoint: CheckpointStorage
  #digest: StoreDigest
  /** Orders writes and reopenings. */
  readonly #writes = new SerialQueue()

  /** @param digest the digest of the rows that `store` has now. */
  constructor(store: PersistentStore, checkpoint: CheckpointStorage, digest: StoreDigest) {
    this.#store = store
    this.#checkpoint = checkpoint
    this.#digest = digest
  }

  get(key: string): Promise<Buffer | null> {
    return this.#store.get(key)
  }

  getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    return this.#store.getMany(keys)
  }

  compact(range: KeyRange): Promise<void> {
    return this.#store.compact(range)
  }

  iterate(range: KeyRange): AsyncIterable<readonly [string, Buffer]> {
    return this.#store.iterate(range)
  }

  /** Syncs unless all rows are those of groups, so that a power loss cannot invalidate the other rows' digest. */
  batch(operations: readonly StoreOperation[], { sync }: { readonly sync: boolean }): Promise<void> {
    const mustSync = sync || operations.some(({ key }) => !key.startsWith(UNSYNCED_PREFIX))
    return this.#writes.run(() => this.#write(operations, mustSync))
  }

  /** Errors: also STORE_VALUE_CORRUPT if the reopened store lacks a synced write. */
  reopen(): Promise<void> {
    return this.#writes.run(async () => {
      await this.#store.reopen()
      const row = await this.#store.get(DIGEST_KEY)
      const stored = row === null ? EMPTY_DIGEST : decodeDigest(row)
      if (stored.sequence < this.#digest.sequence)
        throw corruptStoreError('', 'the reopened store has lost synced writes')
      this.#digest = stored
    })
  }

  async close(): Promise<void> {
    await this.#writes.idle()
    await this.#store.close()
  }

  async #write(operations: readonly StoreOperation[], sync: boolean): Promise<void> {
    const values = new Map(operations.map((each) => [each.key, each.kind === 'put' ? each.value : null]))
    const keys = [...values.keys()]
    const replaced = await this.#store.getMany(keys)
    let digest = { ...this.#digest, sequence: this.#digest.sequence + Number(sync) }
    for (const [index, key] of keys.entries()) digest = withRowChanged(digest, key, replaced[index]!, values.get(key)!)
    await this.#store.batch([...operations, digestRow(digest)], { sync })
    this.#digest = digest
    if (sync) await this.#checkpoint.advance(digest.sequence)
  }
}
