/**
 * A bounded set of open files, shared by all partitions.
 *
 * A file is leased for a read, or for a write and its sync. After the lease it stays open until it is evicted in LRU
 * order. Leased files are never closed, so the number of open files may exceed the limit while operations are in
 * progress. Writers hold their lease until the sync, because write-back errors are reported only to descriptors that
 * were open at the time.
 */
import { dirname } from 'node:path'
import { type FileHandle, type FileSystem, readIfExists } from '../storage/file-system.ts'

export interface OpenFileCacheOptions {
  readonly fileSystem: FileSystem
  /** Limit on open files, exceeded only by leased ones. Default 512. */
  readonly openFilesMax?: number
  /** Limit on the size of cached index files. Default 32 MiB. */
  readonly indexBytesMax?: number
}

interface Entry {
  readonly path: string
  readonly opening: Promise<FileHandle>
  /** Null until the file is open. */
  file: FileHandle | null
  leaseCount: number
  /** Whether the file is closed when its last lease is released. */
  isInvalidated: boolean
  /** The adjacent entries in the linked list {@link IdleFiles}. */
  older: Entry | null
  newer: Entry | null
}

export interface FileLease {
  readonly file: FileHandle
  release(): void
}

export class OpenFileCache {
  readonly indexes: IndexCache
  readonly #fileSystem: FileSystem
  readonly #openFilesMax: number
  /** By path. */
  readonly #entries = new Map<string, Entry>()
  /** Invariant: contains exactly the entries that have no lease. */
  readonly #idle = new IdleFiles()
  readonly #closing = new Set<Promise<void>>()

  constructor(options: OpenFileCacheOptions) {
    this.#fileSystem = options.fileSystem
    this.#openFilesMax = options.openFilesMax ?? 512
    this.indexes = new IndexCache(options.fileSystem, options.indexBytesMax ?? 32 * 1024 * 1024)
  }

  /** The number of open files, excluding those that are being closed. */
  get openCount(): number {
    return this.#entries.size
  }

  /** Leases the file, and opens it for reading and writing if needed. Fails if `FileSystem.open` does. */
  async acquire(path: string, options: { create?: boolean } = {}): Promise<FileLease> {
    const cached = this.#entries.get(path)
    const entry = cached ?? this.#open(path, options.create ?? false)
    if (cached !== undefined && cached.leaseCount++ === 0) this.#idle.remove(cached)
    try {
      entry.file = await entry.opening
      return this.#leaseOf(entry, entry.file)
    } catch (error) {
      if (this.#entries.get(path) === entry) this.#entries.delete(path)
      throw error
    }
  }

  /** Leases the file if it is already open, which needs no promise. Returns null otherwise. */
  acquireIfOpen(path: string): FileLease | null {
    const entry = this.#entries.get(path)
    if (entry === undefined || entry.file === null) return null
    if (entry.leaseCount++ === 0) this.#idle.remove(entry)
    return this.#leaseOf(entry, entry.file)
  }

  /** Creates the file unless it exists. Does not sync the file or its directory. */
  async create(path: string): Promise<void> {
    const lease = await this.acquire(path, { create: true })
    lease.release()
  }

  async withFile<T>(
    path: string,
    use: (file: FileHandle) => Promise<T>,
    options: { create?: boolean } = {},
  ): Promise<T> {
    const lease = await this.acquire(path, options)
    try {
      return await use(lease.file)
    } finally {
      lease.release()
    }
  }

  /**
   * Invalidates the entry of a deleted file. The file is closed once unused, and the next {@link acquire} reopens the
   * path.
   */
  invalidate(path: string): void {
    const entry = this.#entries.get(path)
    if (entry === undefined) return
    this.#entries.delete(path)
    entry.isInvalidated = true
    if (entry.leaseCount > 0) return
    this.#idle.remove(entry)
    this.#close(entry)
  }

  /** As {@link invalidate}, for all files and indexes of a directory, because another directory may take its name. */
  invalidateDirectory(directory: string): void {
    for (const path of [...this.#entries.keys()]) if (dirname(path) === directory) this.invalidate(path)
    this.indexes.invalidateDirectory(directory)
  }

  /** Closes all files without a lease, to free file handles. */
  closeIdle(): void {
    this.#evict(0)
  }

  /** Closes all unused files now. Leased files are closed when they are released. */
  async close(): Promise<void> {
    for (const path of [...this.#entries.keys()]) this.invalidate(path)
    await Promise.all(this.#closing)
  }

  #open(path: string, create: boolean): Entry {
    const opening = this.#fileSystem.open(path, { create })
    const entry: Entry = { path, opening, file: null, leaseCount: 1, isInvalidated: false, older: null, newer: null }
    this.#entries.set(path, entry)
    this.#evict()
    return entry
  }

  #leaseOf(entry: Entry, file: FileHandle): FileLease {
    let released = false
    const release = (): void => {
      if (released) return
      released = true
      this.#release(entry)
    }
    return { file, release }
  }

  #release(entry: Entry): void {
    entry.leaseCount--
    if (entry.leaseCount > 0) return
    if (entry.isInvalidated) {
      this.#close(entry)
      return
    }
    this.#idle.add(entry)
    this.#evict()
  }

  #evict(openCountMax: number = this.#openFilesMax): void {
    while (this.#entries.size > openCountMax && this.#idle.oldest !== null) this.invalidate(this.#idle.oldest.path)
  }

  #close(entry: Entry): void {
    // Errors are ignored. Closing fails only if the descriptor is already gone, and all written data was synced before
    // the lease ended.
    const closed: Promise<void> = entry.opening
      .then((file) => file.close())
      .catch(() => undefined)
      .finally(() => this.#closing.delete(closed))
    this.#closing.add(closed)
  }
}

/**
 * Files without a lease, least recently used first. This is a linked list instead of a Map, because finding the first
 * entry of a Map has to skip all deleted entries.
 */
class IdleFiles {
  oldest: Entry | null = null
  #newest: Entry | null = null

  add(entry: Entry): void {
    entry.older = this.#newest
    if (this.#newest === null) this.oldest = entry
    else this.#newest.newer = entry
    this.#newest = entry
  }

  remove(entry: Entry): void {
    const { older, newer } = entry
    if (older === null) this.oldest = newer
    else older.newer = newer
    if (newer === null) this.#newest = older
    else newer.older = older
    entry.older = null
    entry.newer = null
  }
}

/**
 * An LRU cache of whole index files, limited by size.
 *
 * The indexes of a full 1 GiB segment take about 2 MiB; a lookup is a binary search over them.
 */
class IndexCache {
  readonly #fileSystem: FileSystem
  readonly #bytesMax: number
  readonly #files = new Map<string, Buffer>()
  #sizeBytes = 0
  /** Counts invalidations. A load that overlaps one does not cache its result, which may come from a replaced file. */
  #invalidationCount = 0

  constructor(fileSystem: FileSystem, bytesMax: number) {
    this.#fileSystem = fileSystem
    this.#bytesMax = bytesMax
  }

  /** Returns the file's contents, which are empty if the file is missing. Callers must not change the bytes. */
  async load(path: string): Promise<Buffer> {
    const cached = this.#files.get(path)
    if (cached !== undefined) {
      this.#files.delete(path)
      this.#files.set(path, cached)
      return cached
    }
    const invalidationCount = this.#invalidationCount
    const bytes = (await readIfExists(this.#fileSystem, path)) ?? Buffer.alloc(0)
    if (invalidationCount === this.#invalidationCount) this.#put(path, bytes)
    return bytes
  }

  /** Invalidates the cached file, so that the next {@link load} reads it again. */
  invalidate(path: string): void {
    this.#invalidationCount++
    this.#drop(path)
  }

  #drop(path: string): void {
    const cached = this.#files.get(path)
    if (cached === undefined) return
    this.#files.delete(path)
    this.#sizeBytes -= cached.length
  }

  /** As {@link invalidate}, for all files of a directory. */
  invalidateDirectory(directory: string): void {
    this.#invalidationCount++
    for (const path of [...this.#files.keys()]) if (dirname(path) === directory) this.#drop(path)
  }

  #put(path: string, bytes: Buffer): void {
    this.#drop(path)
    this.#files.set(path, bytes)
    this.#sizeBytes += bytes.length
    for (const oldest of this.#files.keys()) {
      if (this.#sizeBytes <= this.#bytesMax || this.#files.size === 1) return
      this.#drop(oldest)
    }
  }
}
