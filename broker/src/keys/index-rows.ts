/**
 * The rows of one partition's key index, under a common prefix.
 *
 * ```
 *  PREFIX !                 the checkpoint, as JSON
 *  PREFIX fingerprint       the key's head: the number of its pages, then its latest offsets
 *  PREFIX fingerprint .N    page N: 64 earlier offsets
 * ```
 * Rows are written without a sync, and LevelDB can lose any of them silently. The checkpoint has the sum of their
 * checksums, and each write updates both atomically.
 */
import type { KeyIndexStore } from '../storage/key-index-storage.ts'
import { keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'
import { rowChecksum } from '../storage/store-digest.ts'

/** Sorts before all fingerprints. */
const CHECKPOINT_KEY = '!'
const NUMBER_BYTES = 6
const PAGE_OFFSETS = 64
const DIGEST_MODULUS = 2 ** 48
const DELETES_PER_BATCH = 2000

export interface IndexProgress {
  /** Describes the log and the row format. Rows of another source are useless. */
  readonly source: string
  /** The index covers the offsets from here to `appliedEnd`. */
  readonly startOffset: number
  readonly appliedEnd: number
  /** The size of the applied batches. */
  readonly appliedBytes: number
  /** The last applied record, by which the index recognizes its log. */
  readonly last: { readonly offset: number; readonly checksum: number } | null
  /** The last record whose key belongs in another partition; -1 for none. */
  readonly misplacedOffset: number
  /** The end of the last batch that compaction had changed before it was applied, also on another replica. */
  readonly compactedEnd?: number
}

export interface Checkpoint extends IndexProgress {
  readonly digest: number
}

/** The index contradicts itself or its log, and must be rebuilt. */
export class IndexMismatchError extends Error {}

export class IndexRows {
  readonly prefix: string
  readonly #store: KeyIndexStore
  /** Describes the rows that are stored. Only `appliedEnd` may be ahead, across offsets without records. */
  checkpoint: Checkpoint
  /** The reads that will share the next call to the store. */
  #reads: { readonly keys: string[]; readonly rows: Promise<(Buffer | null)[]> } | null = null

  private constructor(store: KeyIndexStore, prefix: string, checkpoint: Checkpoint) {
    this.#store = store
    this.prefix = prefix
    this.checkpoint = checkpoint
  }

  /** The result is not verified yet. */
  static async open(store: KeyIndexStore, prefix: string): Promise<IndexRows | null> {
    const [row] = await store.getMany([prefix + CHECKPOINT_KEY])
    return row ? new IndexRows(store, prefix, JSON.parse(row.toString())) : null
  }

  /** The prefix must have no rows. */
  static create(store: KeyIndexStore, prefix: string, source: string, startOffset: number): IndexRows {
    const empty = { appliedBytes: 0, last: null, misplacedOffset: -1, digest: 0 }
    return new IndexRows(store, prefix, { source, startOffset, appliedEnd: startOffset, ...empty })
  }

  /** Reads a snapshot of all rows, so writes may continue. Errors: IndexMismatchError. */
  async verify(signal: AbortSignal): Promise<void> {
    let expected = 0
    let digest = 0
    for await (const [key, value] of this.#store.iterate(keysWithPrefix(this.prefix))) {
      signal.throwIfAborted()
      if (key.endsWith(CHECKPOINT_KEY)) expected = (JSON.parse(value.toString()) as Checkpoint).digest
      else digest = (digest + rowChecksum(key, value)) % DIGEST_MODULUS
    }
    if (digest !== expected) throw new IndexMismatchError('its rows do not match their digest')
  }

  /**
   * Stores further offsets. Returns the new checkpoint, which the caller assigns. Calls must not overlap.
   * @param added ascending offsets by fingerprint.
   */
  async add(added: ReadonlyMap<string, readonly number[]>, progress: IndexProgress): Promise<Checkpoint> {
    const keys = Array.from(added.keys(), (fingerprint) => this.prefix + fingerprint)
    const heads = await this.#store.getMany(keys)
    const operations: StoreOperation[] = []
    let { digest } = this.checkpoint
    const put = (key: string, numbers: readonly number[], before: Buffer | null): void => {
      const value = encodeNumbers(numbers)
      const change = rowChecksum(key, value) - (before === null ? 0 : rowChecksum(key, before))
      digest = (digest + change + DIGEST_MODULUS) % DIGEST_MODULUS
      operations.push({ kind: 'put', key, value })
    }
    for (const [position, newOffsets] of [...added.values()].entries()) {
      const key = keys[position]!
      const head = heads[position] ?? null
      let [pageCount = 0, ...offsets] = decodeNumbers(head)
      offsets.push(...newOffsets)
      while (offsets.length > PAGE_OFFSETS) put(`${key}.${pageCount++}`, offsets.splice(0, PAGE_OFFSETS), null)
      put(key, [pageCount, ...offsets], head)
    }
    const checkpoint = { ...progress, digest }
    operations.push({ kind: 'put', key: this.prefix + CHECKPOINT_KEY, value: Buffer.from(JSON.stringify(checkpoint)) })
    await this.#store.batch(operations, { sync: false })
    return checkpoint
  }

  async lastOffset(fingerprint: string): Promise<number | null> {
    const head = await this.#get(fingerprint)
    return head?.readUIntBE(head.length - NUMBER_BYTES, NUMBER_BYTES) ?? null
  }

  /** The key's first `countMax` offsets from `from` on. Errors: IndexMismatchError. */
  async offsets(fingerprint: string, from: number, countMax: number): Promise<number[]> {
    const [pageCount = 0, ...latest] = decodeNumbers(await this.#get(fingerprint))
    const pageAt = async (page: number): Promise<number[]> => {
      if (page === pageCount) return latest
      const row = await this.#get(`${fingerprint}.${page}`)
      if (row === null) throw new IndexMismatchError('a row is missing')
      return decodeNumbers(row)
    }
    let page = 0
    for (let high = pageCount; page < high;) {
      const middle = (page + high) >>> 1
      if ((await pageAt(middle)).at(-1)! < from) page = middle + 1
      else high = middle
    }
    const found: number[] = []
    while (page <= pageCount && found.length < countMax)
      found.push(...(await pageAt(page++)).filter((offset) => offset >= from))
    return found.slice(0, countMax)
  }

  async #get(key: string): Promise<Buffer | null> {
    if (this.#reads === null) {
      const keys: string[] = []
      const rows = Promise.resolve().then(() => {
        this.#reads = null
        return this.#store.getMany(keys)
      })
      this.#reads = { keys, rows }
    }
    const position = this.#reads.keys.push(this.prefix + key) - 1
    return (await this.#reads.rows)[position] ?? null
  }
}

/** Deletes all rows with the prefix. A checkpoint goes before its rows. */
export async function deleteRows(store: KeyIndexStore, prefix: string, signal: AbortSignal): Promise<void> {
  const deletes: StoreOperation[] = []
  for await (const [key] of store.iterate(keysWithPrefix(prefix))) {
    signal.throwIfAborted()
    if (deletes.push({ kind: 'delete', key }) === DELETES_PER_BATCH)
      await store.batch(deletes.splice(0), { sync: false })
  }
  if (deletes.length > 0) await store.batch(deletes, { sync: false })
}

function encodeNumbers(numbers: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES * numbers.length)
  for (const [index, number] of numbers.entries()) bytes.writeUIntBE(number, index * NUMBER_BYTES, NUMBER_BYTES)
  return bytes
}

function decodeNumbers(bytes: Buffer | null): number[] {
  const numbers: number[] = []
  for (let at = 0; bytes !== null && at < bytes.length; at += NUMBER_BYTES)
    numbers.push(bytes.readUIntBE(at, NUMBER_BYTES))
  return numbers
}
