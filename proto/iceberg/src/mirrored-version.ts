/** The note by which a writer tells brokers which version of a table another catalog has. It is only informative. */
import type { ObjectStore, RequestOptions } from '@stratalog/bucket'
import { fallbackOn } from '@stratalog/proto'

/** Also has the metadata file with which the table was registered. */
export const CATALOG_DIRECTORY = 'catalog'
const KEY = `${CATALOG_DIRECTORY}/mirrored-version.text`

/** @param name the value of `table.catalog`. */
export async function writeMirroredVersion(store: ObjectStore, name: string, version: number): Promise<void> {
  await store.put(KEY, Buffer.from(`${version} ${name}`))
}

/** Returns 0 if no version was mirrored under this name. Errors: those of the store. */
export async function readMirroredVersion(store: ObjectStore, name: string, options: RequestOptions): Promise<number> {
  const text = await store.get(KEY, options).then(String, fallbackOn('OBJECT_NOT_FOUND', ''))
  const [, version, storedName] = /^(\d{1,15}) (.*)$/.exec(text) ?? []
  return storedName === name ? Number(version) : 0
}
