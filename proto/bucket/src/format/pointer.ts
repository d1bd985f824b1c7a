/** Builds the pointer to a manifest. */
import type { Manifest, ObjectEntry, Pointer } from './manifest.ts'

/**
 * @param sha256 of the manifest's file.
 * @param oldest its first object.
 */
export function pointerOf(manifest: Manifest, sha256: string, oldest: ObjectEntry | null): Pointer {
  const { stamp, startOffset, endOffset, bytes, objectCount, mark, origin, mirror } = manifest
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
  }
}
