/** Tests whether a store provides what Stratalog relies on, with a few small objects that it deletes again. */
import { randomBytes } from 'node:crypto'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { listObjects, type ObjectStore, type RequestOptions } from './object-store.ts'

export interface CheckResult {
  /** The property that was tested. */
  readonly name: string
  readonly durationMs: number
  /** Null if the store has the property. */
  readonly error: StratalogError | null
}

type Step = readonly [name: string, run: () => Promise<boolean>]

/** Larger than one upload chunk, so that the check takes the path of real objects. */
const OBJECT_BYTES = 512 * 1024
const RANGE = { start: 1000, length: 3000 }
const LISTED_COUNT = 5
/** Bounds the deletions at the end, which also follow a failure or a cancellation. */
const CLEANUP_TIMEOUT_MS = 2000

/**
 * Runs the checks in order, and stops at the first that fails. Errors: CANCELLED.
 * @param directory the key below which the objects are written.
 */
export async function checkStore(
  store: ObjectStore,
  directory: string,
  options: RequestOptions = {},
): Promise<readonly CheckResult[]> {
  const prefix = `${directory}/${randomBytes(8).toString('hex')}/`
  const written = new Set<string>()
  const results: CheckResult[] = []
  try {
    for (const [name, run] of stepsOf(store, prefix, written, options)) {
      const startMs = performance.now()
      const error = await failureOf(store, name, run)
      results.push({ name, durationMs: Math.round(performance.now() - startMs), error })
      if (error !== null) break
    }
  } finally {
    const signal = AbortSignal.timeout(CLEANUP_TIMEOUT_MS)
    await Promise.allSettled([...written].map((key) => store.delete(key, { signal })))
  }
  return results
}

function stepsOf(store: ObjectStore, prefix: string, written: Set<string>, options: RequestOptions): readonly Step[] {
  const key = `${prefix}object`
  const body = randomBytes(OBJECT_BYTES)
  const put = async (putKey: string, bytes: Buffer): Promise<boolean> => {
    await store.put(putKey, bytes, options)
    written.add(putKey)
    return true
  }
  const isListed = async (wanted: string): Promise<boolean> => {
    for await (const object of listObjects(store, prefix, options)) if (object.key === wanted) return true
    return false
  }
  const listsEachPut = async (): Promise<boolean> => {
    for (let index = 0; index < LISTED_COUNT; index++) {
      await put(`${prefix}listed-${index}`, body.subarray(0, 1))
      if (!(await isListed(`${prefix}listed-${index}`))) return false
    }
    return true
  }
  const remove = async (): Promise<boolean> => {
    await store.delete(key, options)
    if (await isListed(key)) return false
    written.delete(key)
    return true
  }
  const isReportedMissing = (error: unknown): boolean => {
    if (isStratalogError(error, 'OBJECT_NOT_FOUND')) return true
    throw error
  }
  const expectedRange = body.subarray(RANGE.start, RANGE.start + RANGE.length)
  return [
    ['PUT stores an object', () => put(key, body)],
    ['GET returns the same bytes', async () => body.equals(await store.get(key, options))],
    ['GET returns a range', async () => expectedRange.equals(await store.get(key, { ...options, range: RANGE }))],
    ['LIST shows every completed PUT', listsEachPut],
    ['DELETE removes an object', remove],
    ['GET reports a missing object', () => store.get(key, options).then(() => false, isReportedMissing)],
  ]
}

async function failureOf(store: ObjectStore, name: string, run: Step[1]): Promise<StratalogError | null> {
  try {
    if (await run()) return null
    const hint = 'This store is not supported. Check for a cache or proxy in front of it.'
    return new StratalogError('BUCKET_REQUEST_REJECTED', `${store.url} fails the check "${name}"`, { hint })
  } catch (error) {
    if (!isStratalogError(error) || error.code === 'CANCELLED') throw error
    return error
  }
}
