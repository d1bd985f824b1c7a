/** Builds the pointer to a manifest. */
import type { ObjectStore, RequestOptions } from '../store/object-store.ts'
import { walkObjects } from './history-walk.ts'
import { isPage, type Manifest, type ObjectEntry, type Pointer } from './manifest.ts'
import { encodeManifest, sha256Of } from './manifest-codec.ts'
import { readPage } from './verified-reads.ts'

/**
 * @param sha256 of the manifest's file.
 * @param oldest its first object.
 */
export function pointerOf(manifest: Manifest, sha256: string, oldest: ObjectEntry | null): Pointer {
  const { stamp, startOffset, endOffset, bytes, objectCount, mark, origin, mirror } = manifest
  const last = manifest.entries.at(-1)
  const block = last === undefined || isPage(last) ? undefined : last.blocks.at(-1)
  return {
    stamp,
    sha256,
    startOffset,
    endOffset,
    bytes,
    objectCount,
    oldest: oldest && { endOffset: oldest.endOffset, bytes: oldest.bytes, newestMs: oldest.newestMs },
    sweepFromMs: mark.writtenAtMs,
    ...(origin && { isBorrowing: true }),
    ...(mirror && { mirror }),
    ...(block && { lastBlock: { startOffset: block[0], crc: block[4] } }),
  }
}

/**
 * Builds the pointer to a manifest that another broker has written. Errors: the store's.
 * @param store the view from which its pages are read.
 */
export async function readPointer(store: ObjectStore, manifest: Manifest, options: RequestOptions): Promise<Pointer> {
  const { value: oldest } = await walkObjects(manifest, (page) => readPage(store, page, options)).next()
  return pointerOf(manifest, sha256Of(encodeManifest(manifest)), oldest ?? null)
}
