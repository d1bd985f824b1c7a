/**
 * Finds the current version of a table, its *head*: the greatest `metadata/vN.metadata.json`.
 *
 * It lists the directory instead of trusting `version-hint.text`, which can lag. A writer that was paused for long can
 * also re-create an old version whose file was deleted. That version is never the greatest, so it is ignored.
 */
import { gunzipSync } from 'node:zlib'
import { type ListedObject, listPages, type ObjectStore, objectCorrupt, type RequestOptions } from '@stratalog/bucket'
import { isStratalogError, messageOf } from '@stratalog/proto'
import { parseMetadata, type TableMetadata } from './metadata.ts'

export const METADATA_DIRECTORY = 'metadata/'

export interface VersionFile extends ListedObject {
  readonly version: number
}

export interface TableHead {
  readonly version: number
  /** Of the metadata file. */
  readonly key: string
  /** The file's JSON, with all digits of its numbers. */
  readonly text: string
  readonly metadata: TableMetadata
}

const VERSION_KEY = /^metadata\/v([1-9]\d{0,14})(\.gz)?\.metadata\.json$/
/** Bounds the memory that a location can make a reader use. */
const METADATA_BYTES_MAX = 64 * 1024 * 1024
const ATTEMPTS_MAX = 5

export function versionKey(version: number): string {
  return `${METADATA_DIRECTORY}v${version}.metadata.json`
}

/** Lists the files directly in the metadata directory. */
export async function listMetadata(store: ObjectStore, { signal }: RequestOptions = {}): Promise<ListedObject[]> {
  const objects: ListedObject[] = []
  for await (const page of listPages(store, METADATA_DIRECTORY, { signal, isShallow: true })) {
    objects.push(...page.objects)
  }
  return objects
}

/** Returns the metadata files among the objects, in ascending order of version. */
export function versionFilesOf(objects: readonly ListedObject[]): VersionFile[] {
  const files = objects.flatMap((object) => {
    const digits = VERSION_KEY.exec(object.key)?.[1]
    return digits === undefined ? [] : [{ ...object, version: Number(digits) }]
  })
  return files.sort((a, b) => a.version - b.version)
}

/** Returns null if the location has no table. Errors: OBJECT_CORRUPT; those of the store. */
export async function loadHead(store: ObjectStore, options: RequestOptions = {}): Promise<TableHead | null> {
  for (let attemptCount = 1; ; attemptCount++) {
    const file = versionFilesOf(await listMetadata(store, options)).at(-1)
    if (file === undefined) return null
    try {
      return await readVersion(store, file, options)
    } catch (error) {
      if (!isStratalogError(error, 'OBJECT_NOT_FOUND') || attemptCount === ATTEMPTS_MAX) throw error
    }
  }
}

async function readVersion(store: ObjectStore, file: VersionFile, { signal }: RequestOptions): Promise<TableHead> {
  const { key, version, bytes } = file
  const url = `${store.url}/${key}`
  if (bytes > METADATA_BYTES_MAX) throw objectCorrupt(url, `it is larger than ${METADATA_BYTES_MAX} bytes`)
  const body = await store.get(key, { signal })
  const text = (key.endsWith('.gz.metadata.json') ? decompress(body, url) : body).toString()
  return { version, key, text, metadata: parseMetadata(text, url) }
}

function decompress(body: Buffer, url: string): Buffer {
  try {
    return gunzipSync(body, { maxOutputLength: METADATA_BYTES_MAX })
  } catch (error) {
    throw objectCorrupt(url, messageOf(error))
  }
}
