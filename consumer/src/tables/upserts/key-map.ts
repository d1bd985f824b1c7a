/**
 * The map from keys to the rows that have them. It has one part for each file of the table: the entries of a data file or
 * a tombstone file, in buckets by hash, or the row numbers of a delete file. Files never change, so a part is never stale,
 * whichever program commits. A missing part is built from its file.
 */
import { type ObjectStore, objectCorrupt } from '@stratalog/bucket'
import { invariant, mapConcurrently } from '@stratalog/proto'
import { ENTRY_BYTES, ENTRY_LENGTH, HASH, ROW } from '../columns/key-entries.ts'
import type { KeyCache } from '../files/key-cache.ts'
import type { RunRowTask } from '../files/row-tasks.ts'
import { type ChangedKeys, NONE } from './changed-keys.ts'
import { type LiveFile, referenceTo, type TableFile, type TableView } from './table-view.ts'

export interface KeyMapParts {
  readonly store: Pick<ObjectStore, 'get' | 'put'>
  readonly keyCache: KeyCache
  readonly runRowTask: RunRowTask
  readonly parallelism: number
}

interface Part {
  readonly id: number
  /** The byte position of each bucket, and the end of the last one. */
  readonly starts: Float64Array
}

/** A data file, or the key of a tombstone file. */
type Source = LiveFile | string
type Range = [start: number, end: number]

const BUCKET_ENTRY_COUNT = 256
/** About 1 MB. */
const READ_BUCKET_COUNT = 64

export class KeyMap {
  readonly #io: KeyMapParts
  readonly #parts = new Map<string, Part>()
  #positionId: number | undefined

  constructor(parts: KeyMapParts) {
    this.#io = parts
  }

  /** Drops the parts that the view does not need, and builds those that it lacks. */
  async follow({ files, tombstones }: TableView, positionId: number | undefined): Promise<void> {
    this.#positionId = positionId
    const names = files.flatMap((file) => [file.key, ...file.deletes.map((each) => deletesName(file, each))])
    const needed = new Set([...names, ...tombstones])
    for (const name of this.#parts.keys()) if (!needed.has(name)) await this.#drop(name)
    const missing = files.filter(({ key }) => !this.#parts.has(key))
    await mapConcurrently(missing, this.#io.parallelism, (file) => this.#build(file))
  }

  async addEntries(fileKey: string, entries: Float64Array): Promise<void> {
    const { grouped, starts } = groupByBucket(entries)
    await this.#write(fileKey, grouped, starts)
  }

  async addDeletes(file: TableFile, deleteFile: TableFile, rows: Uint32Array): Promise<void> {
    await this.#write(deletesName(file, deleteFile), rows, Float64Array.of(0, rows.byteLength))
  }

  /** Visits the entries of the rows that are not deleted: those of the changed keys, or with null all. */
  async scan(
    source: Source,
    keys: ChangedKeys | null,
    visit: (entries: Float64Array, at: number, key: number) => void,
  ): Promise<void> {
    const name = typeof source === 'string' ? source : source.key
    if (!this.#parts.has(name)) await this.#build(source)
    let isDeleted =
      typeof source === 'string' || source.deletes.length === 0 ? null : (undefined as Uint8Array | undefined)
    for (const ranges of planReads(this.#parts.get(name)!, keys)) {
      const entries = new Float64Array(await this.#read(name, ranges, () => this.#build(source)))
      for (let at = 0; at < entries.length; at += ENTRY_LENGTH) {
        const key = keys === null ? 0 : keys.find(entries, at)
        if (key === NONE) continue
        if (isDeleted === undefined) isDeleted = await this.deletedMask(source as LiveFile)
        if (isDeleted?.[entries[at + ROW]!] !== 1) visit(entries, at, key)
      }
    }
  }

  /** Returns 1 for each deleted row, and 0 for the others. */
  async deletedMask(file: LiveFile): Promise<Uint8Array> {
    const mask = new Uint8Array(file.rowCount)
    for (const deleteFile of file.deletes) {
      const build = async (): Promise<void> => {
        const byPath = await this.#io.runRowTask({ type: 'read-deletes', file: referenceTo(deleteFile) }, 0)
        await this.addDeletes(file, deleteFile, Uint32Array.from(byPath.get(file.path) ?? []))
      }
      const name = deletesName(file, deleteFile)
      if (!this.#parts.has(name)) await build()
      markRows(mask, new Uint32Array(await this.#read(name, [[0, this.#parts.get(name)!.starts[1]!]], build)))
    }
    return mask
  }

  /** Returns the deleted rows and the added ones, in ascending order. */
  async deletedRows(file: LiveFile, added: readonly number[] = []): Promise<Uint32Array> {
    if (file.deletes.length === 0) return Uint32Array.from(added).sort()
    const mask = await this.deletedMask(file)
    markRows(mask, added)
    const rows: number[] = []
    for (let row = 0; row < mask.length; row++) if (mask[row] === 1) rows.push(row)
    return new Uint32Array(rows)
  }

  async #build(source: Source): Promise<void> {
    if (typeof source !== 'string') {
      const task = { type: 'read-keys', file: referenceTo(source), positionId: this.#positionId } as const
      return await this.addEntries(source.key, await this.#io.runRowTask(task, 0))
    }
    const bytes = new Uint8Array(await this.#io.store.get(source))
    if (bytes.length % ENTRY_BYTES !== 0) throw objectCorrupt(source, 'it ends within an entry')
    await this.addEntries(source, new Float64Array(bytes.buffer))
  }

  /** A part that is built again has the same buckets. */
  async #read(name: string, ranges: readonly Range[], build: () => Promise<void>): Promise<ArrayBuffer> {
    const read = (): Promise<ArrayBuffer | null> => this.#io.keyCache.read(this.#parts.get(name)!.id, ranges)
    const bytes = (await read()) ?? (await build().then(read))
    invariant(bytes !== null, 'a part of the key map must be readable once it is written')
    return bytes
  }

  async #write(name: string, content: ArrayBufferView, starts: Float64Array): Promise<void> {
    await this.#drop(name)
    const id = await this.#io.keyCache.write(new Uint8Array(content.buffer, content.byteOffset, content.byteLength))
    this.#parts.set(name, { id, starts })
  }

  async #drop(name: string): Promise<void> {
    const part = this.#parts.get(name)
    this.#parts.delete(name)
    if (part !== undefined) await this.#io.keyCache.delete(part.id)
  }
}

function deletesName(file: TableFile, deleteFile: TableFile): string {
  return `${file.key} ${deleteFile.key}`
}

function markRows(mask: Uint8Array, rows: ArrayLike<number>): void {
  for (let index = 0; index < rows.length; index++) mask[rows[index]!] = 1
}

function groupByBucket(entries: Float64Array): { readonly grouped: Float64Array; readonly starts: Float64Array } {
  const bucketCount = Math.ceil(entries.length / ENTRY_LENGTH / BUCKET_ENTRY_COUNT)
  const next = new Uint32Array(bucketCount + 1)
  for (let at = 0; at < entries.length; at += ENTRY_LENGTH) next[Math.floor(entries[at + HASH]! * bucketCount) + 1]!++
  for (let bucket = 0; bucket < bucketCount; bucket++) next[bucket + 1]! += next[bucket]!
  const starts = Float64Array.from(next, (count) => count * ENTRY_BYTES)
  const grouped = new Float64Array(entries.length)
  for (let at = 0; at < entries.length; at += ENTRY_LENGTH) {
    const target = next[Math.floor(entries[at + HASH]! * bucketCount)]!++ * ENTRY_LENGTH
    for (let index = 0; index < ENTRY_LENGTH; index++) grouped[target + index] = entries[at + index]!
  }
  return { grouped, starts }
}

/** Returns the ranges of the buckets that may have the keys, in lists of a bounded size. */
function planReads({ starts }: Part, keys: ChangedKeys | null): Range[][] {
  const isWanted = new Uint8Array(starts.length - 1)
  if (keys === null || keys.count > isWanted.length * 8) isWanted.fill(1)
  else
    for (let change = 0; change < keys.count; change++)
      isWanted[Math.floor(keys.get(change, HASH) * isWanted.length)] = 1
  const reads: Range[][] = []
  let count = 0
  for (let bucket = isWanted.indexOf(1); bucket !== -1; bucket = isWanted.indexOf(1, bucket + 1)) {
    if (count++ % READ_BUCKET_COUNT === 0) reads.push([])
    const last = reads.at(-1)!.at(-1)
    if (last !== undefined && last[1] === starts[bucket]) last[1] = starts[bucket + 1]!
    else reads.at(-1)!.push([starts[bucket]!, starts[bucket + 1]!])
  }
  return reads
}
