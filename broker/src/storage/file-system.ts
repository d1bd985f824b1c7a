/**
 * The file system interface through which the broker accesses the disk.
 *
 * Each method documents what is durable when it returns, because the log's guarantees depend on it: writes reach the
 * page cache, `datasync` makes a file's bytes durable, `syncDirectory` makes file names durable. Errors carry Node's
 * `code` (ENOENT, EEXIST, ENOSPC, EIO). Both implementations, `NodeFileSystem` and the fault-injecting
 * `FakeFileSystem`, pass the tests in file-system-conformance.ts.
 */

export interface OpenOptions {
  /** Creates a missing file. Default false, in which case a missing file is ENOENT. */
  readonly create?: boolean
  /** Writes fail with EBADF. Default false. */
  readonly readonly?: boolean
  /** Its syncs neither wait for those of other files nor are combined with them. Default false. */
  readonly syncsSeparately?: boolean
  /**
   * Bypasses the page cache for an existing file, where the file system allows it. Writes must then be whole blocks of
   * 4 KiB from the memory of {@link FileHandle.allocate}, and still need {@link FileHandle.datasync}. Default false.
   */
  readonly isDirect?: boolean
}

/** An open file. It allows at most one write at a time; reads may run in parallel. */
/** The part of a file that is in the page cache. Its calls do not wait for the disk. */
export interface CachedPages {
  has(position: number, length: number): boolean
  /**
   * Sends cached bytes to a non-blocking socket without copying them. Errors: those of the socket.
   * @returns the bytes that the socket has accepted; 0 if it is full.
   */
  send(socketDescriptor: number, position: number, length: number): number
}

/** Returns the cached pages of an open file. While the platform's calls are unavailable, they have nothing. */
export type CachedPagesOf = (descriptor: number) => CachedPages

export interface FileHandle {
  readonly path: string
  /** Absent if the file's bytes can only be copied. */
  readonly cachedPages?: CachedPages | undefined
  /**
   * Fills `buffer` from a byte position.
   * @returns bytes read; fewer only at the end of the file.
   */
  read(buffer: Uint8Array, position: number): Promise<number>
  /** Like {@link read} for a few KiB, at less cost while they are in the page cache. It may read fewer bytes. */
  readSmall?(buffer: Uint8Array, position: number): Promise<number>
  /** Writes all buffers in sequence. Durability: page cache. After a failure, a prefix may have been written. */
  write(buffers: readonly Uint8Array[], position: number): Promise<void>
  /** Like {@link write}, but blocks the calling thread. Meant for small writes, which take microseconds. */
  writeSync(buffers: readonly Uint8Array[], position: number): void
  /** Whether the disk is so busy that small writes should use {@link write} too. Default false. */
  readonly writesBlock?: boolean
  /**
   * Makes content and size durable. After a failure, treat unsynced data as lost and do not retry the sync.
   */
  datasync(): Promise<void>
  /** Present for a file that bypasses the page cache. Returns memory that is aligned for its writes. */
  allocate?(sizeBytes: number): Buffer
  /** Shortens, or extends with zeros. Durability: page cache. */
  truncate(length: number): Promise<void>
  size(): Promise<number>
  close(): Promise<void>
}

export interface FileSystem {
  /**
   * Boot id of the host. Data written during the same boot is readable, whether or not it reached the disk. Absent or
   * empty if unknown.
   */
  readonly boot?: string
  /**
   * Whether the file system itself limits and combines concurrent syncs. If so, callers may request all their syncs at
   * once. Default false.
   */
  readonly queuesSyncs?: boolean
  open(path: string, options?: OpenOptions): Promise<FileHandle>
  /** Returns the sorted names; ENOENT if the directory is missing. */
  readDirectory(path: string): Promise<string[]>
  /** Creates the directory and its parents; no error if it exists. Durability: none. */
  makeDirectory(path: string): Promise<void>
  /** Removes a file; ENOENT if it is missing. Durable after {@link syncDirectory} of its directory. */
  remove(path: string): Promise<void>
  /** Removes the directory recursively; no error if it is missing. */
  removeDirectory(path: string): Promise<void>
  /** Atomic; replaces `to`. Durable after {@link syncDirectory} of the directory. */
  rename(from: string, to: string): Promise<void>
  exists(path: string): Promise<boolean>
  /** Size in bytes; ENOENT if the file is missing. */
  size(path: string): Promise<number>
  readFile(path: string): Promise<Buffer>
  /**
   * Replaces a file atomically, so that after a crash it has either the old or the new content.
   * Durability: content and name are synced when it resolves (temporary file, fsync, rename, directory sync).
   */
  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** The free and total space of the disk that holds `path`. Null or absent if unknown. */
  space?(path: string): Promise<DiskSpace | null>
  readonly dropPages?: DropPages | undefined
  /** Keeps all calls off the calling thread for a while, and sets `writesBlock`, because the disk may hang. */
  expectBlocking?(forMs: number): void
}

/**
 * Advises the kernel to evict bytes [from, to) of a file from the page cache. Changes no content, and never rejects.
 */
export type DropPages = (path: string, from: number, to: number) => Promise<void>

export interface DiskSpace {
  /** Available to this process. */
  readonly freeBytes: number
  readonly totalBytes: number
  /** The number of brokers that share it, if there are several. */
  readonly brokerCount?: number | undefined
}

/** Suffix of the temporary files of {@link FileSystem.writeFileAtomic}; those left by a crash may be deleted. */
export const TEMPORARY_SUFFIX = '.tmp'

/** The `code` of a file system error; null for errors without one. */
export function fileErrorCode(error: unknown): string | null {
  if (typeof error !== 'object' || error === null || !('code' in error)) return null
  return typeof error.code === 'string' ? error.code : null
}

/** Rethrows the error, unless it says that a file does not exist. */
export function nullIfMissing(error: unknown): null {
  if (fileErrorCode(error) === 'ENOENT') return null
  throw error
}

/** Reads a file. Returns null if it is missing. */
export function readIfExists(fileSystem: FileSystem, path: string): Promise<Buffer | null> {
  return fileSystem.readFile(path).catch(nullIfMissing)
}

/** A temporary lack of disk space, file handles or memory. */
export type Shortage = 'disk' | 'files' | 'memory'

const SHORTAGES: Readonly<Record<string, Shortage>> = {
  ENOSPC: 'disk',
  EDQUOT: 'disk',
  EMFILE: 'files',
  ENFILE: 'files',
  ENOMEM: 'memory',
}

/**
 * The resource that the operation lacked; null for other failures. The operation can be retried later, except for
 * `datasync`.
 */
export function shortageOf(error: unknown): Shortage | null {
  return SHORTAGES[fileErrorCode(error) ?? ''] ?? null
}

export async function removeIfExists(fileSystem: FileSystem, path: string): Promise<void> {
  if (await fileSystem.exists(path)) await fileSystem.remove(path)
}
