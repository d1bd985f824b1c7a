/**
 * Deletes the keys in a partition's directory that no manifest needs any more.
 *
 * The *mark* is an ancestor of the current manifest. Once it is older than the delay, every key is deleted that has a
 * stamp up to the mark's, and is neither the mark nor named by it. No descendant of the mark can name such a key, and
 * readers of older manifests have had the delay to finish. This one rule removes expired, replaced and orphaned
 * objects, pages and manifests, one to two delays after they were dropped.
 */
import { referencesKey, walkObjects, withLastPageCache } from '../format/history-walk.ts'
import { MANIFESTS_PREFIX, manifestKey, type ParsedKey, parseKey } from '../format/keys.ts'
import type { Manifest, ObjectEntry } from '../format/manifest.ts'
import { readManifest, readPage } from '../format/verified-reads.ts'
import { listObjects, listPages, type ObjectStore, type RequestOptions } from '../store/object-store.ts'
import { isLostObject, objectNotFound } from '../store/store-errors.ts'

export type SweepResult =
  /** By the store's clock, the mark is not old enough yet. */
  | { readonly kind: 'early'; readonly remainingMs: number }
  | {
      readonly kind: 'swept'
      readonly deletedCount: number
      /** Whether nothing is left that a later sweep could delete, apart from the mark. */
      readonly isClean: boolean
      /** The number of objects that the current manifest names and the listing lacks. */
      readonly missingCount: number
      /** The newest of those, which replicas are most likely to still have. */
      readonly missing: readonly ObjectEntry[]
    }

/** Bounds the memory of a sweep. The next sweep deletes the rest. */
const DELETIONS_MAX = 200_000
const DELETIONS_IN_FLIGHT_MAX = 8
const REPORTED_MISSING_MAX = 1000

/**
 * Errors: the store's. Nothing is deleted unless all listings and pages could be read.
 * @param current a manifest that the caller has just written and confirmed. Its age stands for the store's clock.
 */
export async function sweepPartition(
  store: ObjectStore,
  current: Manifest,
  delayMs: number,
  options: RequestOptions,
): Promise<SweepResult> {
  const ageMs = await ageOfMark(store, current, options)
  if (ageMs !== null && ageMs < delayMs) return { kind: 'early', remainingMs: delayMs - ageMs }
  const mark = ageMs === null ? null : await readManifest(store, current.mark, options).catch(nullIfLost)
  const isNeededByMark = mark === null ? null : referenceTest(store, mark, options)
  const isNeededNow = referenceTest(store, current, options)
  const garbage: string[] = []
  let isClean = true
  const present = new Set<number>()
  for await (const { objects } of listPages(store, '', options)) {
    // In ascending order, each page of a manifest is read only once.
    for (const key of objects.map((object) => object.key).sort()) {
      const parsed = parseKey(key)
      if (parsed === null || key === manifestKey(current.mark.stamp)) continue
      if (await isNeededNow(key, parsed)) {
        if (key.endsWith('.log')) present.add(parsed.startOffset!)
        continue
      }
      const isGarbage =
        isNeededByMark !== null && parsed.stamp <= current.mark.stamp && !(await isNeededByMark(key, parsed))
      if (isGarbage && garbage.length < DELETIONS_MAX) garbage.push(key)
      else isClean = false
    }
  }
  await deleteKeys(store, garbage, options)
  const missingCount = current.origin === undefined ? current.objectCount - present.size : 0
  const missing = missingCount > 0 ? await newestMissing(store, current, present, options) : []
  return { kind: 'swept', deletedCount: garbage.length, isClean, missingCount, missing }
}

/** @param present the start offsets of the objects that exist. */
async function newestMissing(
  store: ObjectStore,
  current: Manifest,
  present: ReadonlySet<number>,
  options: RequestOptions,
): Promise<ObjectEntry[]> {
  const missing: ObjectEntry[] = []
  for await (const object of walkObjects(current, (page) => readPage(store, page, options))) {
    if (!present.has(object.startOffset)) missing.push(object)
    if (missing.length > REPORTED_MISSING_MAX) missing.shift()
  }
  return missing
}

/** Deletes a few keys at a time. Rejects with the first error. */
export async function deleteKeys(store: ObjectStore, keys: readonly string[], options: RequestOptions): Promise<void> {
  for (let first = 0; first < keys.length; first += DELETIONS_IN_FLIGHT_MAX) {
    await Promise.all(keys.slice(first, first + DELETIONS_IN_FLIGHT_MAX).map((key) => store.delete(key, options)))
  }
}

/** Returns null if the mark is missing. */
async function ageOfMark(store: ObjectStore, current: Manifest, options: RequestOptions): Promise<number | null> {
  let markMs: number | null = null
  let currentMs: number | null = null
  for await (const { key, modifiedMs } of listObjects(store, MANIFESTS_PREFIX, options)) {
    if (key === manifestKey(current.mark.stamp)) markMs = modifiedMs
    if (key === manifestKey(current.stamp)) currentMs = modifiedMs
  }
  if (currentMs === null) throw objectNotFound(`${store.url}/${manifestKey(current.stamp)}`)
  return markMs === null ? null : currentMs - markMs
}

function referenceTest(
  store: ObjectStore,
  manifest: Manifest,
  options: RequestOptions,
): (key: string, parsed: ParsedKey) => Promise<boolean> {
  const loadPage = withLastPageCache((page) => readPage(store, page, options))
  return async (key, { startOffset }) =>
    startOffset === null
      ? key === manifestKey(manifest.stamp)
      : await referencesKey(manifest, loadPage, key, startOffset)
}

function nullIfLost(error: unknown): null {
  if (isLostObject(error)) return null
  throw error
}
