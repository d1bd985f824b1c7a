/**
 * Reads manifests, pages and blocks, and verifies them before anything is returned. Wrong bytes are requested again,
 * because a network or a cache may be at fault.
 *
 * Errors of all reads: OBJECT_NOT_FOUND, OBJECT_CORRUPT, and the store's errors.
 */
import { isStratalogError } from '@stratalog/proto'
import { crc32c } from '@stratalog/proto/records'
import { listObjects, type ObjectStore, type RequestOptions } from '../store/object-store.ts'
import { objectCorrupt } from '../store/store-errors.ts'
import { MANIFESTS_PREFIX, manifestKey, parseKey } from './keys.ts'
import type { Block, Entry, Manifest, PageEntry } from './manifest.ts'
import { decodeManifest, decodePage, sha256Of } from './manifest-codec.ts'
import type { Stamp } from './stamp.ts'

const ATTEMPTS_MAX = 3

/** An object that has blocks. */
export interface BlockedObject {
  readonly key: string
  readonly endOffset: number
  readonly blocks: readonly Block[]
}

/** Runs `read` until it returns something other than OBJECT_CORRUPT, at most {@link ATTEMPTS_MAX} times. */
export async function retryIfCorrupt<Result>(read: () => Promise<Result>): Promise<Result> {
  for (let attemptCount = 1; ; attemptCount++) {
    try {
      return await read()
    } catch (error) {
      if (attemptCount === ATTEMPTS_MAX || !isStratalogError(error, 'OBJECT_CORRUPT')) throw error
    }
  }
}

/**
 * @param store the partition's directory.
 * @param expected the manifest's stamp and, if it is known, its SHA-256.
 */
export function readManifest(
  store: ObjectStore,
  expected: { readonly stamp: Stamp; readonly sha256?: string },
  options?: RequestOptions,
): Promise<Manifest> {
  const key = manifestKey(expected.stamp)
  const url = `${store.url}/${key}`
  return retryIfCorrupt(async () => {
    const bytes = await store.get(key, options)
    const manifest = decodeManifest(bytes, url)
    if (manifest.stamp !== expected.stamp) throw objectCorrupt(url, `it has the stamp ${manifest.stamp}`)
    if (expected.sha256 !== undefined && sha256Of(bytes) !== expected.sha256) {
      throw objectCorrupt(url, "it is not the manifest that the partition's leader wrote")
    }
    return manifest
  })
}

/** Returns the greatest stamp among the partition's manifests; null if it has none. */
export async function findCurrentStamp(store: ObjectStore, options?: RequestOptions): Promise<Stamp | null> {
  let greatest: Stamp | null = null
  for await (const { key } of listObjects(store, MANIFESTS_PREFIX, options)) {
    const parsed = parseKey(key)
    if (parsed !== null && !parsed.isTemporary && parsed.stamp > (greatest ?? '')) greatest = parsed.stamp
  }
  return greatest
}

/** Returns the partition's current manifest; null if it has none. */
export async function readCurrentManifest(store: ObjectStore, options?: RequestOptions): Promise<Manifest | null> {
  const stamp = await findCurrentStamp(store, options)
  return stamp === null ? null : await readManifest(store, { stamp }, options)
}

export function readPage(store: ObjectStore, page: PageEntry, options?: RequestOptions): Promise<readonly Entry[]> {
  return retryIfCorrupt(async () => decodePage(await store.get(page.key, options), page, `${store.url}/${page.key}`))
}

/** Reads the blocks from index `first` up to `end` (exclusive) with one request. The results share one buffer. */
export function readBlocks(
  store: ObjectStore,
  object: BlockedObject,
  first: number,
  end: number,
  { signal }: RequestOptions = {},
): Promise<Buffer[]> {
  const bytesOf = (blocks: readonly Block[]): number => blocks.reduce((sum, [, bytes]) => sum + bytes, 0)
  const blocks = object.blocks.slice(first, end)
  const range = { start: bytesOf(object.blocks.slice(0, first)), length: bytesOf(blocks) }
  return retryIfCorrupt(async () => {
    const body = await store.get(object.key, { range, signal })
    let position = 0
    return blocks.map(([startOffset, bytes, , , crc], index) => {
      const block = body.subarray(position, position + bytes)
      position += bytes
      if (block.length === bytes && crc32c(block) === crc) return block
      const offsets = `${startOffset} to ${blockEndOffset(object, first + index) - 1}`
      throw objectCorrupt(`${store.url}/${object.key}`, `the CRC of offsets ${offsets} does not match`)
    })
  })
}

/** The offset below which a block's batches end: the start of the next block, or the end of the object. */
export function blockEndOffset({ blocks, endOffset }: BlockedObject, index: number): number {
  return blocks[index + 1]?.[0] ?? endOffset
}

/** The index of the last block that begins at or below `offset`; 0 if there is none. */
export function blockIndexAt({ blocks }: BlockedObject, offset: number): number {
  return Math.max(
    0,
    blocks.findLastIndex(([startOffset]) => startOffset <= offset),
  )
}
