/** Everything that brokers have sent to the bucket, including what was deleted since or has never arrived. */
import { decodeManifest, decodePage, type Entry, isPage, type Manifest, parseKey, sha256Of } from '@stratalog/bucket'
import { type BatchInfo, readBatchInfos } from '../log-image.ts'
import { assertInvariant } from '../violation.ts'

/** A manifest, and what it names. */
export interface NamedContent {
  readonly manifest: Manifest
  /** The full keys of its objects and pages. */
  readonly keys: ReadonlySet<string>
  /** For those keys that a fork may not have copied yet, the key in its origin's directory. */
  readonly borrowed: ReadonlyMap<string, string>
  /** The batches of its objects that end above its start. */
  readonly batches: readonly BatchInfo[]
}

export class WrittenObjects {
  readonly #bodies = new Map<string, Buffer>()
  /** The verified content of objects and pages, by full key. */
  readonly #batches = new Map<string, readonly BatchInfo[]>()
  readonly #pages = new Map<string, readonly Entry[]>()
  readonly #reusable = new Set<string>()

  /** A cluster that is restored from snapshots may repeat the stamps of keys that no manifest names. */
  allowReuseExcept(namedKeys: readonly string[]): void {
    for (const key of this.#bodies.keys()) this.#reusable.add(key)
    for (const key of namedKeys) this.#reusable.delete(key)
  }

  has(key: string): boolean {
    return this.#bodies.has(key)
  }

  bodyOf(key: string): Buffer {
    return this.#bodies.get(key)!
  }

  add(key: string, body: Buffer): void {
    if (this.#reusable.delete(key)) for (const map of [this.#bodies, this.#batches, this.#pages]) map.delete(key)
    const known = this.#bodies.get(key)
    assertInvariant(known?.equals(body) ?? true, 'key-immutable', () => `${key} is written with two contents`)
    if (known === undefined) this.#bodies.set(key, Buffer.from(body))
  }

  /** @param directory the partition's directory, without a trailing slash. */
  contentOf(directory: string, manifestKey: string): NamedContent {
    const manifest = decodeManifest(this.#bodies.get(manifestKey)!, manifestKey)
    const keys = new Set<string>()
    const borrowed = new Map<string, string>()
    const batches: BatchInfo[] = []
    const totals = { bytes: 0, objectCount: 0 }
    const visit = (entry: Entry): void => {
      if (entry.endOffset <= manifest.startOffset) return
      let key = `${directory}/${entry.key}`
      keys.add(key)
      if (manifest.origin !== undefined && parseKey(entry.key)!.stamp <= manifest.origin.stamp) {
        borrowed.set(key, `${manifest.origin.directory}/${entry.key}`)
        key = borrowed.get(key)!
      }
      if (isPage(entry)) {
        const entries = this.#pages.get(key) ?? decodePage(this.#verifiedBody(key, entry), entry, key)
        this.#pages.set(key, entries)
        for (const child of entries) visit(child)
        return
      }
      const stored = this.#batches.get(key) ?? readBatchInfos(this.#verifiedBody(key, entry))
      this.#batches.set(key, stored)
      batches.push(...stored.filter(({ end }) => end > manifest.startOffset))
      totals.bytes += entry.bytes
      totals.objectCount++
    }
    for (const entry of manifest.entries) visit(entry)
    assertInvariant(
      totals.bytes === manifest.bytes && totals.objectCount === manifest.objectCount,
      'manifest-complete',
      () => `${manifestKey} has wrong totals: its objects amount to ${JSON.stringify(totals)}`,
    )
    return { manifest, keys, borrowed, batches }
  }

  #verifiedBody(key: string, { sha256 }: Entry): Buffer {
    const body = this.#bodies.get(key)
    assertInvariant(
      body !== undefined && sha256Of(body) === sha256,
      'manifest-complete',
      () => `a manifest names ${key}, which was never written with that content`,
    )
    return body
  }
}
