/**
 * A fork begins with the history of another partition, its *origin*. It borrows the origin's objects and pages until its
 * leader has copied them, under the same keys, into its own directory.
 *
 * Invariant: a fork's leader epochs exceed that of the origin's manifest, so the stamp tells which keys are borrowed.
 */
import { isStratalogError } from '@stratalog/proto'
import type { GetOptions, ObjectStore } from '../store/object-store.ts'
import { SubdirectoryStore } from '../store/subdirectory-store.ts'
import { parseKey } from './keys.ts'
import type { Manifest } from './manifest.ts'
import type { Stamp } from './stamp.ts'

export interface Origin {
  /** The origin's directory, as a key in the bucket and as a view of it. */
  readonly directory: string
  readonly store: ObjectStore
  /** The manifest that the fork began with. */
  readonly stamp: Stamp
}

export function isBorrowedKey(key: string, { stamp }: Pick<Origin, 'stamp'>): boolean {
  const parsed = parseKey(key)
  return parsed !== null && parsed.stamp <= stamp
}

/**
 * Returns a view of a fork's directory that also finds borrowed keys. Only GET differs from `own`.
 * @param first where such keys are looked for first.
 */
export function withOrigin(own: ObjectStore, origin: Origin, first: 'origin' | 'own'): ObjectStore {
  const [preferred, other] = first === 'own' ? [own, origin.store] : [origin.store, own]
  const getBorrowed = (key: string, options?: GetOptions): Promise<Buffer> =>
    preferred.get(key, options).catch((error: unknown) => {
      if (!isStratalogError(error, 'OBJECT_NOT_FOUND')) throw error
      return other.get(key, options).catch((second: unknown) => {
        if (!isStratalogError(second, 'OBJECT_NOT_FOUND')) throw second
        // The key belongs in the origin's directory until it is copied, so that is the error to report.
        throw first === 'origin' ? error : second
      })
    })
  return {
    url: own.url,
    put: (key, body, options) => own.put(key, body, options),
    get: (key, options) => (isBorrowedKey(key, origin) ? getBorrowed(key, options) : own.get(key, options)),
    list: (prefix, options) => own.list(prefix, options),
    delete: (key, options) => own.delete(key, options),
    close: () => own.close(),
  }
}

/**
 * Returns the view from which the objects and pages of a manifest are read.
 * @param own the directory of the manifest's partition in `bucket`.
 */
export function storeOfHistory(
  bucket: ObjectStore,
  own: ObjectStore,
  { origin }: Pick<Manifest, 'origin'>,
): ObjectStore {
  if (origin === undefined) return own
  return withOrigin(own, { ...origin, store: new SubdirectoryStore(bucket, origin.directory) }, 'origin')
}
