/**
 * Audits one partition's tiered history: its current manifest, the pages and the objects that it names.
 *
 * Offsets between two objects belong to control batches or aborted transactions, so they are not a loss. An object that
 * is absent from the entries shows in the manifest's totals instead.
 */
import { createHash } from 'node:crypto'
import {
  blockEndOffset,
  directAccess,
  type Entry,
  isLostObject,
  listObjects,
  type Manifest,
  manifestKey,
  type ObjectEntry,
  type ObjectStore,
  type PageEntry,
  parseKey,
  readCurrentManifest,
  readHistory,
  readPage,
  referencesKey,
  SubdirectoryStore,
  storeOfHistory,
  walkObjects,
} from '@stratalog/bucket'
import type { StratalogError } from '@stratalog/proto'
import { iterateBatches, verifyBatchCrc } from '@stratalog/proto/records'

export interface HistoryProblem {
  /** Relative to the partition's directory. */
  readonly key: string
  /** The affected offsets; the end is exclusive. Both are null if they are unknown. */
  readonly startOffset: number | null
  readonly endOffset: number | null
  readonly reason: string
}

export interface PartitionAudit {
  /** Null if the partition has no readable manifest. */
  readonly manifest: Manifest | null
  readonly problems: readonly HistoryProblem[]
}

export interface AuditOptions {
  readonly topicId: string
  readonly partition: number
  /** Whether to read every object, in addition to checking its size. */
  readonly isDeep: boolean
  readonly signal: AbortSignal
  readonly onObject: (bytes: number) => void
}

const PREFETCH_BYTES = 12 * 1024 * 1024
/** Objects are uploaded before their first manifest. If none is newer than this, that manifest is overdue. */
const FIRST_MANIFEST_DELAY_MS = 3_600_000

/**
 * Errors: the store's, except for missing and corrupt objects, which are problems.
 * @param directory the partition's directory in `bucket`.
 */
export async function auditPartition(
  bucket: ObjectStore,
  directory: string,
  options: AuditOptions,
): Promise<PartitionAudit> {
  const store = new SubdirectoryStore(bucket, directory)
  const { signal } = options
  let manifest: Manifest | null
  try {
    manifest = await readCurrentManifest(store, { signal })
  } catch (error) {
    if (!isLostObject(error)) throw error
    const key = error.metadata['url']!.slice(store.url.length + 1)
    return { manifest: null, problems: [{ key, startOffset: null, endOffset: null, reason: reasonOf(error) }] }
  }
  if (manifest === null) return { manifest: null, problems: await findMissingManifest(store, signal) }
  return { manifest, problems: await new HistoryAudit(bucket, store, manifest, options).run() }
}

async function findMissingManifest(store: ObjectStore, signal: AbortSignal): Promise<HistoryProblem[]> {
  let hasObjects = false
  for await (const { key, modifiedMs } of listObjects(store, '', { signal })) {
    if (parseKey(key)?.isTemporary !== false) continue
    if (Date.now() - modifiedMs < FIRST_MANIFEST_DELAY_MS) return []
    hasObjects = true
  }
  const reason = 'the partition has objects, but no manifest'
  return hasObjects ? [{ key: 'manifests/', startOffset: null, endOffset: null, reason }] : []
}

/** A rejection handler that gives null for a missing or corrupt object, and rethrows other errors. */
export function nullIfLost(error: unknown): null {
  if (!isLostObject(error)) throw error
  return null
}

function reasonOf({ metadata }: StratalogError): string {
  return metadata['reason'] ?? 'it does not exist'
}

class HistoryAudit {
  readonly #bucket: ObjectStore
  /** The partition's directory. For a fork, it also finds the keys that are borrowed from the source. */
  readonly #store: ObjectStore
  readonly #manifest: Manifest
  readonly #options: AuditOptions
  readonly #problems: HistoryProblem[] = []
  #hasLostPages = false

  constructor(bucket: ObjectStore, store: ObjectStore, manifest: Manifest, options: AuditOptions) {
    this.#bucket = bucket
    this.#store = storeOfHistory(bucket, store, manifest)
    this.#manifest = manifest
    this.#options = options
  }

  async run(): Promise<HistoryProblem[]> {
    const manifest = this.#manifest
    const { topicId, partition, isDeep, onObject } = this.#options
    const root = { ...manifest, key: manifestKey(manifest.stamp) }
    if (manifest.topicId !== topicId || manifest.partition !== partition) {
      this.#report(root, `it belongs to partition ${manifest.partition} of the topic with id ${manifest.topicId}`)
      return this.#problems
    }
    const sizes = await this.#listSizes()
    let objectCount = 0
    let bytes = 0
    for await (const object of walkObjects(manifest, (page) => this.#loadPage(page))) {
      const hasSize = this.#checkSize(object, sizes.get(object.key))
      if (hasSize && isDeep) await this.#checkContent(object)
      objectCount++
      bytes += object.bytes
      onObject(object.bytes)
    }
    if (!this.#hasLostPages && (objectCount !== manifest.objectCount || bytes !== manifest.bytes)) {
      const expected = `${manifest.objectCount} with ${manifest.bytes}`
      this.#report(root, `its entries have ${objectCount} objects with ${bytes} bytes, but its totals are ${expected}`)
    }
    return await this.#withoutSweptKeys(root.key)
  }

  /**
   * The listing follows the manifest, so it includes every object that was uploaded for that manifest. A fork's source
   * is listed first, because it keeps an object only until the fork has its own copy.
   */
  async #listSizes(): Promise<Map<string, number>> {
    const { origin } = this.#manifest
    const options = { signal: this.#options.signal }
    const sizes = new Map<string, number>()
    if (origin !== undefined) {
      const source = new SubdirectoryStore(this.#bucket, origin.directory)
      for await (const { key, bytes } of listObjects(source, '', options)) {
        if ((parseKey(key)?.stamp ?? '') <= origin.stamp) sizes.set(key, bytes)
      }
    }
    for await (const { key, bytes } of listObjects(this.#store, '', options)) sizes.set(key, bytes)
    return sizes
  }

  async #loadPage(page: PageEntry): Promise<readonly Entry[]> {
    try {
      return await readPage(this.#store, page, { signal: this.#options.signal })
    } catch (error) {
      if (!isLostObject(error)) throw error
      this.#hasLostPages = true
      this.#report(page, reasonOf(error))
      return []
    }
  }

  /** @returns whether the object has its size. */
  #checkSize(object: ObjectEntry, listedBytes: number | undefined): boolean {
    if (listedBytes === object.bytes) return true
    if (listedBytes === undefined) {
      this.#report(object, 'it does not exist')
      return false
    }
    // The blocks that a truncated object still has are readable.
    let startOffset = object.startOffset
    let position = 0
    for (const [index, [, bytes]] of object.blocks.entries()) {
      position += bytes
      if (position <= listedBytes && listedBytes < object.bytes) startOffset = blockEndOffset(object, index)
    }
    this.#report({ ...object, startOffset }, `it has ${listedBytes} bytes, not ${object.bytes}`)
    return false
  }

  async #checkContent(object: ObjectEntry): Promise<void> {
    const { startOffset, endOffset } = object
    const options = { fromOffset: startOffset, endOffset, prefetchBytes: PREFETCH_BYTES, signal: this.#options.signal }
    const hash = createHash('sha256')
    let isWhole = true
    let recordCount = 0
    let nextOffset = startOffset
    for await (const piece of readHistory(this.#store, { startOffset, endOffset, entries: [object] }, options)) {
      if (piece.kind === 'lost') {
        isWhole = false
        this.#report(piece, reasonOf(piece.error))
        continue
      }
      hash.update(piece.bytes)
      for (const { position, header } of iterateBatches(piece.bytes)) {
        const batch = { key: object.key, startOffset: header.baseOffset, endOffset: header.lastOffset + 1 }
        if (!verifyBatchCrc(piece.bytes, position, header.sizeBytes))
          this.#report(batch, "a batch's CRC does not match")
        if (batch.startOffset < nextOffset || batch.endOffset > endOffset)
          this.#report(batch, 'a batch is out of order')
        nextOffset = batch.endOffset
        recordCount += header.recordCount
      }
    }
    if (!isWhole) return
    if (hash.digest('hex') !== object.sha256) this.#report(object, 'its SHA-256 does not match')
    if (recordCount !== object.recordCount)
      this.#report(object, `it has ${recordCount} records, not ${object.recordCount}`)
  }

  /** Offsets below the history's start are deleted, so they are not reported. */
  #report(range: Pick<ObjectEntry, 'key' | 'startOffset' | 'endOffset'>, reason: string): void {
    const { key, endOffset } = range
    const startOffset = Math.min(Math.max(range.startOffset, this.#manifest.startOffset), endOffset)
    this.#problems.push({ key, startOffset, endOffset, reason })
  }

  /** Omits the problems of keys that a running leader has replaced or expired during the audit. */
  async #withoutSweptKeys(rootKey: string): Promise<HistoryProblem[]> {
    if (this.#problems.length === 0) return []
    const options = { signal: this.#options.signal }
    const { loadPage } = directAccess(this.#store, options)
    const latest = await readCurrentManifest(this.#store, options).catch(nullIfLost)
    if (latest === null || latest.stamp === this.#manifest.stamp) return this.#problems
    const problems: HistoryProblem[] = []
    for (const problem of this.#problems) {
      const { key } = problem
      const isNeeded =
        key === rootKey || (await referencesKey(latest, loadPage, key, parseKey(key)!.startOffset!).catch(nullIfLost))
      if (isNeeded !== false) problems.push(problem)
    }
    return problems
  }
}
