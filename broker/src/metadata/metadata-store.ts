/**
 * Stores the metadata image (the cluster's current metadata) as rows of the key-value store; see metadata-rows.ts.
 *
 * Invariant: the rows and the applied log offset (key `meta/applied`) change in one synced write, so that after a crash
 * no record is applied twice or skipped.
 */
import { deletionsOf, type KeyValueStore, keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'
import { MetadataError } from './metadata-error.ts'
import { EMPTY_IMAGE, type MetadataImage } from './metadata-image.ts'
import { imageOfRows, METADATA_ROW_PREFIX, rowChanges } from './metadata-rows.ts'

/** Loads and changes the stored image, one change at a time. */
export class MetadataStore {
  readonly #store: KeyValueStore

  constructor(store: KeyValueStore) {
    this.#store = store
  }

  /** Loads the stored image, which is empty in a new store. Errors: MetadataError for unreadable rows; StoreError. */
  async load(): Promise<MetadataImage> {
    return imageOfRows(await Array.fromAsync(this.#store.iterate(keysWithPrefix(METADATA_ROW_PREFIX))))
  }

  /** Returns the operations that replace whatever is stored by `image`. Errors: StoreError. */
  async replacementBy(image: MetadataImage): Promise<StoreOperation[]> {
    const removals = await deletionsOf(this.#store, METADATA_ROW_PREFIX)
    return image.clusterId === null ? removals : [...removals, ...rowChanges(EMPTY_IMAGE, image)]
  }

  /**
   * Replaces the stored image `before` by `next`. Durability: fsynced when it resolves. Errors: MetadataError.
   *
   * @param extraWrites operations of other components that must be part of the same write.
   */
  async apply(before: MetadataImage, next: MetadataImage, extraWrites: readonly StoreOperation[] = []): Promise<void> {
    try {
      await this.#store.batch([...rowChanges(before, next), ...extraWrites], { sync: true })
    } catch (cause) {
      throw new MetadataError('METADATA_STORAGE_FAILED', 'the metadata change could not be stored', { cause })
    }
  }
}
