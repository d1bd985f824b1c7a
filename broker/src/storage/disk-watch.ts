/**
 * Tracks the operations that wait for a disk, and those that fail.
 *
 * Their ages are counted in ticks. A stalled event loop delays the ticks as much as the completions, so it does not
 * look like a slow disk, and no operation has to read the clock.
 */
import { messageOf } from '@stratalog/proto'
import { type DiskSpace, type FileHandle, type FileSystem, fileErrorCode, shortageOf } from './file-system.ts'

/** What has happened up to a tick. */
export interface DiskActivity {
  /** The ticks for which the oldest operation other than a read has been in flight; 0 if there is none. */
  readonly oldestTicks: number
  readonly oldestReadTicks: number
  /** Whether an operation has failed since the previous tick, other than for a missing file. */
  readonly hasFailed: boolean
  /** The message of such an error if it was for lack of space; otherwise null. */
  readonly spaceError: string | null
  /** The message of a read that has failed with EIO since the previous tick; otherwise null. */
  readonly readError: string | null
}

/** The operations that began between two ticks. */
interface Cohort {
  readonly tick: number
  inFlightCount: number
}

/** A sync of more, such as that of a compacted segment, may take long on a healthy disk. */
const WATCHED_SYNC_BYTES_MAX = 32 * 1024 * 1024

class InFlightOperations {
  endedCount = 0
  readonly #onError: (error: unknown) => void
  #current: Cohort = { tick: 0, inFlightCount: 0 }
  /** Oldest first. */
  #earlier: Cohort[] = []

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  add<T>(operation: Promise<T>): Promise<T> {
    const cohort = this.#current
    cohort.inFlightCount++
    operation.then(
      () => this.#end(cohort),
      (error: unknown) => {
        this.#end(cohort)
        this.#onError(error)
      },
    )
    return operation
  }

  /** Returns the age of the oldest operation. */
  tick(): number {
    const tick = this.#current.tick + 1
    this.#earlier = [...this.#earlier, this.#current].filter(({ inFlightCount }) => inFlightCount > 0)
    this.#current = { tick, inFlightCount: 0 }
    return tick - (this.#earlier[0]?.tick ?? tick)
  }

  #end(cohort: Cohort): void {
    cohort.inFlightCount--
    this.endedCount++
  }
}

export class DiskWatch {
  readonly #changes = new InFlightOperations((error) => this.onError(error))
  readonly #reads = new InFlightOperations((error) => {
    if (fileErrorCode(error) === 'EIO') this.#readError = messageOf(error)
  })
  #hasFailed = false
  #spaceError: string | null = null
  #readError: string | null = null

  /** The operations that have succeeded or failed so far. */
  get endedCount(): number {
    return this.#changes.endedCount + this.#reads.endedCount
  }

  /** Tracks the operation until it settles, and returns it. */
  watch<T>(operation: Promise<T>): Promise<T> {
    return this.#changes.add(operation)
  }

  watchRead<T>(read: Promise<T>): Promise<T> {
    return this.#reads.add(read)
  }

  onError(error: unknown): void {
    this.#hasFailed ||= fileErrorCode(error) !== 'ENOENT'
    if (shortageOf(error) === 'disk') this.#spaceError = messageOf(error)
  }

  tick(): DiskActivity {
    const activity = {
      oldestTicks: this.#changes.tick(),
      oldestReadTicks: this.#reads.tick(),
      hasFailed: this.#hasFailed,
      spaceError: this.#spaceError,
      readError: this.#readError,
    }
    this.#hasFailed = false
    this.#spaceError = null
    this.#readError = null
    return activity
  }
}

/** Returns a file system whose reads, writes and syncs `disk` tracks. Removals may take long, and nothing waits for them. */
export function watchedFileSystem(fileSystem: FileSystem, disk: DiskWatch): FileSystem {
  return {
    get boot(): string {
      return fileSystem.boot ?? ''
    },
    get queuesSyncs(): boolean {
      return fileSystem.queuesSyncs ?? false
    },
    dropPages: fileSystem.dropPages,
    expectBlocking: (forMs) => fileSystem.expectBlocking?.(forMs),
    open: async (path, options) => new WatchedFile(await disk.watch(fileSystem.open(path, options)), disk),
    makeDirectory: (path) => disk.watch(fileSystem.makeDirectory(path)),
    rename: (from, to) => disk.watch(fileSystem.rename(from, to)),
    writeFileAtomic: (path, bytes) => disk.watch(fileSystem.writeFileAtomic(path, bytes)),
    syncDirectory: (path) => disk.watch(fileSystem.syncDirectory(path)),
    readDirectory: (path) => fileSystem.readDirectory(path),
    remove: (path) => fileSystem.remove(path),
    removeDirectory: (path) => fileSystem.removeDirectory(path),
    exists: (path) => fileSystem.exists(path),
    size: (path) => fileSystem.size(path),
    readFile: (path) => fileSystem.readFile(path),
    space: async (path): Promise<DiskSpace | null> => (await fileSystem.space?.(path)) ?? null,
  }
}

class WatchedFile implements FileHandle {
  readonly path: string
  readonly cachedPages: FileHandle['cachedPages']
  readonly readSmall?: NonNullable<FileHandle['readSmall']>
  readonly allocate?: NonNullable<FileHandle['allocate']>
  readonly #file: FileHandle
  readonly #disk: DiskWatch
  /** The bytes of asynchronous writes since the last sync. Synchronous ones are small. */
  #unsyncedBytes = 0

  constructor(file: FileHandle, disk: DiskWatch) {
    this.path = file.path
    this.cachedPages = file.cachedPages
    this.#file = file
    this.#disk = disk
    if (file.readSmall !== undefined)
      this.readSmall = (buffer, position) => disk.watchRead(file.readSmall!(buffer, position))
    if (file.allocate !== undefined) this.allocate = file.allocate.bind(file)
  }

  get writesBlock(): boolean {
    return this.#file.writesBlock ?? false
  }

  read(buffer: Uint8Array, position: number): Promise<number> {
    return this.#disk.watchRead(this.#file.read(buffer, position))
  }

  write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    for (const { length } of buffers) this.#unsyncedBytes += length
    return this.#disk.watch(this.#file.write(buffers, position))
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    try {
      this.#file.writeSync(buffers, position)
    } catch (error) {
      this.#disk.onError(error)
      throw error
    }
  }

  datasync(): Promise<void> {
    const isWatched = this.#unsyncedBytes <= WATCHED_SYNC_BYTES_MAX
    this.#unsyncedBytes = 0
    return isWatched ? this.#disk.watch(this.#file.datasync()) : this.#file.datasync()
  }

  truncate(length: number): Promise<void> {
    return this.#file.truncate(length)
  }

  size(): Promise<number> {
    return this.#file.size()
  }

  close(): Promise<void> {
    return this.#file.close()
  }
}
