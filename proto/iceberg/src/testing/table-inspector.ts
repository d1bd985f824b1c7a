/** Reads a table in a memory store synchronously, and without the writer's functions for manifests. */
import type { MemoryStore } from '@stratalog/bucket/testing'
import { currentSnapshot, parseMetadata, type Snapshot } from '../metadata.ts'
import { type TableHead, versionKey } from '../table-head.ts'
import { decodeAvroFile } from '../write/avro-file.ts'
import { ENTRY_STATUS, type ManifestEntry, type ManifestFile } from '../write/manifest-schemas.ts'
import { rowsOfFakeFile } from './fake-files.ts'

/** A live data file, with its inherited fields. */
export interface InspectedEntry {
  readonly key: string
  /** Whether its status is that of a file that the manifest's snapshot added. */
  readonly isAdded: boolean
  /** The path of its manifest. */
  readonly manifest: string
  readonly snapshotId: string
  readonly sequenceNumber: number
  readonly sizeBytes: number
  readonly rows: readonly number[]
}

export interface SnapshotContents {
  /** Of the manifest list, the manifests and the live files. */
  readonly keys: readonly string[]
  readonly manifestCount: number
  readonly entries: readonly InspectedEntry[]
}

/** It caches manifests, so a file that was deleted after its first use causes no error. */
export class TableInspector {
  readonly #store: MemoryStore
  readonly #contents = new Map<string, SnapshotContents>()
  readonly #entries = new Map<string, InspectedEntry[]>()

  constructor(store: MemoryStore) {
    this.#store = store
  }

  /** Returns the versions that have a file, in ascending order. */
  versions(): number[] {
    const digits = [...this.#store.objects.keys()].flatMap((key) => /^metadata\/v(\d+)\./.exec(key)?.[1] ?? [])
    return digits.map(Number).sort((a, b) => a - b)
  }

  head(): TableHead | null {
    const version = this.versions().at(-1)
    if (version === undefined) return null
    const key = versionKey(version)
    const text = this.#read(key).toString()
    return { version, key, text, metadata: parseMetadata(text, key) }
  }

  /** Returns the rows of the current snapshot in ascending order. */
  rows(head: TableHead | null = this.head()): number[] {
    const snapshot = head && currentSnapshot(head.metadata)
    const entries = snapshot === null ? [] : this.contentOf(snapshot).entries
    return entries.flatMap(({ rows }) => rows).sort((a, b) => a - b)
  }

  /** Returns the keys of all files that the version's snapshots name. */
  neededKeys({ metadata }: TableHead): Set<string> {
    return new Set(metadata.snapshots.flatMap((snapshot) => this.contentOf(snapshot).keys))
  }

  /** Returns the keys of the writer's data files and manifests that the head does not name. */
  orphans(): string[] {
    const needed = this.neededKeys(this.head()!)
    return [...this.#store.objects.keys()].filter((key) => /\/v\d+-/.test(key) && !needed.has(key))
  }

  contentOf({ 'manifest-list': path }: Snapshot): SnapshotContents {
    const cached = this.#contents.get(path)
    if (cached !== undefined) return cached
    const manifests = decodeAvroFile<ManifestFile>(this.#read(this.#keyOf(path)), path)
    const entries = manifests.flatMap((manifest) => this.#entriesOf(manifest))
    const paths = [path, ...manifests.map(({ manifest_path }) => manifest_path)]
    const keys = [...paths.map((each) => this.#keyOf(each)), ...entries.map(({ key }) => key)]
    const contents = { keys, manifestCount: manifests.length, entries }
    this.#contents.set(path, contents)
    return contents
  }

  #entriesOf({ manifest_path: path, added_snapshot_id, sequence_number }: ManifestFile): InspectedEntry[] {
    const cached = this.#entries.get(path)
    if (cached !== undefined) return cached
    const entries = decodeAvroFile<ManifestEntry>(this.#read(this.#keyOf(path)), path)
      .filter(({ status }) => status !== ENTRY_STATUS.deleted)
      .map((entry) => ({
        key: this.#keyOf(entry.data_file.file_path),
        isAdded: entry.status === ENTRY_STATUS.added,
        manifest: path,
        snapshotId: String(entry.snapshot_id ?? added_snapshot_id),
        sequenceNumber: entry.sequence_number ?? sequence_number,
        sizeBytes: entry.data_file.file_size_in_bytes,
        rows: rowsOfFakeFile(this.#read(this.#keyOf(entry.data_file.file_path))),
      }))
    this.#entries.set(path, entries)
    return entries
  }

  #keyOf(path: string): string {
    return path.slice(this.#store.url.length + 1)
  }

  #read(key: string): Buffer {
    const object = this.#store.objects.get(key)
    if (object === undefined) throw new Error(`the table names ${key}, which does not exist`)
    return object.body
  }
}
