/** Uploads a range of a leader's log as objects. The next object is built while the previous ones are in flight. */
import { StratalogError } from '@stratalog/proto'
import { objectKey } from '../format/keys.ts'
import type { ObjectEntry } from '../format/manifest.ts'
import { type BuiltObject, type FormatLimits, ObjectBuilder } from '../format/object-builder.ts'
import type { Stamp } from '../format/stamp.ts'
import type { ObjectStore } from '../store/object-store.ts'
import type { LeaderLog, UploadBudget } from './leader-log.ts'

export interface UploadContext {
  /** The partition's directory. */
  readonly store: ObjectStore
  readonly log: LeaderLog
  readonly budget: UploadBudget
  readonly limits: FormatLimits
  readonly signal: AbortSignal
}

export interface Upload {
  readonly objects: readonly ObjectEntry[]
  /** The offset up to which the log was uploaded; a batch boundary. */
  readonly endOffset: number
}

/** A round ends after this many objects, so that its progress is recorded and other partitions get their turn. */
export const OBJECTS_PER_ROUND_MAX = 16
const UPLOADS_IN_FLIGHT_MAX = 2

/** Resolves when all objects are stored. Rejects with the first error, once no upload is in flight. */
export async function uploadObjects(
  context: UploadContext,
  stamp: Stamp,
  from: number,
  end: number,
  objectCountMax: number = OBJECTS_PER_ROUND_MAX,
): Promise<Upload> {
  const { log, budget, limits } = context
  const objects: ObjectEntry[] = []
  const uploads: Promise<void>[] = []
  let position = from
  try {
    while (position < end && objects.length < objectCountMax) {
      await uploads[uploads.length - UPLOADS_IN_FLIGHT_MAX]
      const lease = await budget.reserve(limits.objectBytesMax)
      const { built, nextOffset } = await buildObject(context, position, end).catch((error: unknown) => {
        lease.shrinkTo(0)
        throw error
      })
      position = nextOffset
      lease.shrinkTo(built?.body.buffer.byteLength ?? 0)
      if (built === null) break
      const { body, batchCount: _, ...described } = built
      const key = objectKey(built.startOffset, stamp)
      objects.push({ key, newestMs: log.newestMsAt(built.endOffset - 1), ...described })
      const upload = storeObject(context, key, body).finally(() => lease.shrinkTo(0))
      // The error is thrown where the upload is awaited.
      upload.catch(() => undefined)
      uploads.push(upload)
    }
  } finally {
    await Promise.allSettled(uploads)
  }
  await Promise.all(uploads)
  return { objects, endOffset: position }
}

/** @returns no object if the rest of the range has no batches of committed records. */
export async function buildObject(
  {
    log,
    limits,
    budget,
  }: { readonly log: Pick<LeaderLog, 'read'>; readonly limits: FormatLimits; readonly budget?: UploadBudget },
  from: number,
  end: number,
): Promise<{ readonly built: BuiltObject | null; readonly nextOffset: number }> {
  const builder = new ObjectBuilder(limits)
  for (let position = from; position < end;) {
    const { chunks, nextOffset } = await log.read(position, end)
    if (chunks.some((chunk) => builder.add(chunk) < chunk.length)) {
      const built = await builder.finish(budget?.hash)
      return { built, nextOffset: built.endOffset }
    }
    // If uploads were disabled during the round, compaction may have merged batches across its end.
    if (nextOffset <= position) {
      throw new StratalogError('OFFSET_OUT_OF_RANGE', `the log no longer has a batch that ends at offset ${end}`)
    }
    position = nextOffset
  }
  return { built: builder.bytes === 0 ? null : await builder.finish(budget?.hash), nextOffset: end }
}

export async function storeObject(
  { store, budget, signal }: Pick<UploadContext, 'store' | 'budget' | 'signal'>,
  key: string,
  body: Buffer,
): Promise<void> {
  const { length } = body
  await budget.pace(length)
  await store.put(key, body, { signal, mayTransfer: true })
  // Some stores and proxies acknowledge a PUT that they have dropped or truncated.
  await store.get(key, { range: { start: length - 1, length: 1 }, signal })
}
