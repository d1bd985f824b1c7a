/** Compares a partition's directory with a manifest, by listing it. No object is read. */
import { walkObjects } from '../format/history-walk.ts'
import type { Manifest, ObjectEntry } from '../format/manifest.ts'
import { isBorrowedKey } from '../format/origin.ts'
import { readPage } from '../format/verified-reads.ts'
import { listObjects, type ObjectStore, type RequestOptions } from '../store/object-store.ts'

/**
 * Returns the objects that are missing or have another size, except those that a fork still borrows.
 * Errors: the store's, also for a missing or corrupt page.
 */
export async function findMissingObjects(
  store: ObjectStore,
  manifest: Manifest,
  options: RequestOptions,
): Promise<ObjectEntry[]> {
  const { origin } = manifest
  const bytesByKey = new Map<string, number>()
  for await (const { key, bytes } of listObjects(store, '', options)) bytesByKey.set(key, bytes)
  const missing: ObjectEntry[] = []
  for await (const object of walkObjects(manifest, (page) => readPage(store, page, options))) {
    const isBorrowed = origin !== undefined && isBorrowedKey(object.key, origin)
    if (!isBorrowed && bytesByKey.get(object.key) !== object.bytes) missing.push(object)
  }
  return missing
}
