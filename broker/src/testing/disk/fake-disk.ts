/**
 * Models the data that a disk keeps when its host crashes. Used by {@link FakeFileSystem}.
 *
 * A file has durable bytes and an ordered list of changes that exist only in the page cache. A crash keeps none of
 * those changes, all of them, a random subset, or all with the last write torn. Kept changes stay in order. As on
 * Linux, a later sync does not persist the changes of a failed sync.
 *
 * Directory entries are journaled, and a crash keeps a prefix of the journal.
 *
 * Each change has a *serial*, its sequence number among all changes to the disk. The model is deterministic.
 */
import { FileBytes } from './file-bytes.ts'

/** Selects the unsynced changes that survive a crash. */
export type CrashLoss =
  | { readonly keep: 'all' }
  | { readonly keep: 'none' }
  /** Each write is kept or lost at random. A suffix of the directory journal, of random length, is lost. */
  | { readonly keep: 'random'; readonly seed: number }
  /** Only the last unsynced write is damaged: it is cut to `bytes`. A value below 1 is a fraction of its length. */
  | { readonly keep: 'torn'; readonly bytes: number }
  /** The last unsynced write loses random 512-byte sectors. With `each`, the last one of every file does. */
  | { readonly keep: 'sectors'; readonly seed: number; readonly each?: boolean }

const SECTOR_BYTES = 512

type Change =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer; readonly serial: number }
  | { readonly kind: 'truncate'; readonly length: number; readonly serial: number }

/** A file's content. File names are kept separately, in {@link FakeDirectoryEntries}. */
export class FakeInode {
  readonly #content: FileBytes
  readonly #durable: FileBytes
  #changes: Change[] = []
  /** Changes up to this serial were part of a sync that failed. */
  #lostSerial = -1
  /** A failed syncfs lost some changes, and no sync of this file has reported that yet. */
  #hasUnreportedLoss = false
  #openCount = 0
  #rewriteCount = 0

  constructor(durable: FileBytes = new FileBytes()) {
    this.#durable = durable
    this.#content = durable.clone()
  }

  /** The content that a reader sees. Valid until the next change. */
  get content(): Buffer {
    return this.#content.view
  }

  /** The bytes that survive any crash; valid until the next change. */
  get durable(): Buffer {
    return this.#durable.view
  }

  /** Incremented whenever existing bytes, durable or not, may have been overwritten or removed. */
  get rewriteCount(): number {
    return this.#rewriteCount
  }

  get unsyncedCount(): number {
    return this.#changes.length
  }

  get hasUnsyncedTruncation(): boolean {
    return this.#changes.some(({ kind }) => kind === 'truncate')
  }

  /** Serial of the newest unsynced write, -1 if none. */
  get lastWriteSerial(): number {
    return this.#changes.findLast((change) => change.kind === 'write')?.serial ?? -1
  }

  /** Writes to the page cache. The inode takes ownership of `bytes`. */
  write(position: number, bytes: Buffer, serial: number): void {
    if (position < this.#content.length) this.#rewriteCount++
    this.#change({ kind: 'write', position, bytes, serial })
  }

  truncate(length: number, serial: number): void {
    this.#rewriteCount++
    this.#change({ kind: 'truncate', length, serial })
  }

  /**
   * Makes the changes up to `serial` durable. Changes made after the sync began are not included, and changes lost by a
   * failed sync are skipped.
   */
  syncUpTo(serial: number): void {
    const count = this.#changes.findLastIndex((change) => change.serial <= serial) + 1
    for (const change of this.#changes.splice(0, count)) {
      if (change.serial <= this.#lostSerial) continue
      if (change.kind === 'truncate' || change.position < this.#durable.length) this.#rewriteCount++
      applyChange(this.#durable, change)
    }
  }

  /**
   * Records a failed sync of the changes up to `serial`. The page cache marks them clean and never writes them again.
   */
  loseUpTo(serial: number): void {
    this.#lostSerial = Math.max(this.#lostSerial, serial)
  }

  onOpened(): void {
    this.#openCount++
  }

  /** The kernel may forget a write-back error once no descriptor of the file is open. */
  onClosed(): void {
    if (--this.#openCount === 0) this.#hasUnreportedLoss = false
  }

  /** Like `loseUpTo`, for a failed write-back. The next sync of this file fails too, unless the file is closed first. */
  loseSilentlyUpTo(serial: number): void {
    if (this.#changes.some((change) => change.serial <= serial && change.serial > this.#lostSerial)) {
      this.#hasUnreportedLoss = this.#openCount > 0
    }
    this.loseUpTo(serial)
  }

  /** Returns whether the file lost changes that no sync has reported, and clears the flag. Each sync calls it. */
  takeUnreportedLoss(): boolean {
    const hasLoss = this.#hasUnreportedLoss
    this.#hasUnreportedLoss = false
    return hasLoss
  }

  /** Serial of the newest unsynced change, -1 if none. */
  get lastSerial(): number {
    return this.#changes.at(-1)?.serial ?? -1
  }

  /** Returns the file as it is after a crash. `tornSerial` identifies the write that `loss` may tear. */
  afterCrash(loss: CrashLoss, random: () => number, tornSerial: number): FakeInode {
    const kept = this.#durable.clone()
    const serialToTear = loss.keep === 'sectors' && loss.each === true ? this.lastWriteSerial : tornSerial
    for (const change of this.#changes) {
      if (loss.keep === 'none' || (loss.keep === 'random' && random() < 0.5)) continue
      const torn = change.kind === 'write' && change.serial === serialToTear
      for (const part of torn ? tear(change, loss, random) : [change]) applyChange(kept, part)
    }
    return new FakeInode(kept)
  }

  clone(): FakeInode {
    const inode = new FakeInode(this.#durable.clone())
    for (const change of this.#changes) inode.#change(change)
    inode.#lostSerial = this.#lostSerial
    inode.#hasUnreportedLoss = this.#hasUnreportedLoss
    return inode
  }

  /** Flips a bit in place, as a failing disk does. */
  flipBit(position: number, bit: number): void {
    this.#rewriteCount++
    for (const bytes of [this.#content, this.#durable]) bytes.flipBit(position, bit)
  }

  /** Removes all bytes from `length` on, synced or not, as a faulty disk may do. */
  truncateDurably(length: number): void {
    this.#rewriteCount++
    this.#changes = []
    for (const bytes of [this.#content, this.#durable]) if (bytes.length > length) bytes.resize(length)
  }

  #change(change: Change): void {
    this.#changes.push(change)
    applyChange(this.#content, change)
  }
}

function tear(change: Extract<Change, { kind: 'write' }>, loss: CrashLoss, random: () => number): Change[] {
  const { bytes, position, serial } = change
  if (loss.keep === 'torn') {
    const length = loss.bytes < 1 ? Math.floor(bytes.length * loss.bytes) : Math.min(loss.bytes, bytes.length)
    return length === 0 ? [] : [{ kind: 'write', position, bytes: bytes.subarray(0, length), serial }]
  }
  if (loss.keep !== 'sectors') return [change]
  const parts: Change[] = []
  for (let at = 0; at < bytes.length;) {
    const length = Math.min(SECTOR_BYTES - ((position + at) % SECTOR_BYTES), bytes.length - at)
    if (random() < 0.5)
      parts.push({ kind: 'write', position: position + at, bytes: bytes.subarray(at, at + length), serial })
    at += length
  }
  return parts
}

function applyChange(bytes: FileBytes, change: Change): void {
  if (change.kind === 'write') bytes.write(change.position, change.bytes)
  else bytes.resize(change.length)
}

type NameChange =
  | { readonly kind: 'link'; readonly path: string; readonly inode: FakeInode | null }
  | { readonly kind: 'unlink'; readonly path: string }
  | { readonly kind: 'rename'; readonly from: string; readonly to: string }

interface JournalEntry {
  /** The directories whose sync makes the change durable. */
  readonly directories: readonly string[]
  readonly change: NameChange
}

/** The directory entries of files and directories, with a journal of unsynced changes. A directory's inode is null. */
export class FakeDirectoryEntries {
  /** The entries that a reader sees. */
  readonly current: Map<string, FakeInode | null> = new Map()
  /** Number of entry changes, by directory. */
  readonly #changeCounts = new Map<string, number>()
  #renamedDirectoryCount = 0
  /** Cache of the paths in each directory; null = must be rebuilt from `current`. */
  #directories: Map<string, Set<string>> | null = null
  #durable = new Map<string, FakeInode | null>()
  #journal: JournalEntry[] = []

  /** Whether this directory entry survives a crash that loses all unsynced changes. */
  isDurable(path: string): boolean {
    return this.#durable.has(path)
  }

  /** The file that has this path after such a crash; null if there is none. */
  durableInode(path: string): FakeInode | null {
    return this.#durable.get(path) ?? null
  }

  /** Increases with every change to the directory's entries. */
  changeCountIn(directory: string): number {
    return (this.#changeCounts.get(directory) ?? 0) + this.#renamedDirectoryCount
  }

  /** Paths of the files and directories in a directory. */
  pathsIn(directory: string): Iterable<string> {
    if (this.#directories === null) {
      this.#directories = new Map()
      for (const path of this.current.keys()) this.#addToDirectoryCache(path)
    }
    return this.#directories.get(directory) ?? []
  }

  link(path: string, inode: FakeInode | null): void {
    this.#change([parentOf(path)], { kind: 'link', path, inode })
  }

  unlink(path: string): void {
    this.#change([parentOf(path)], { kind: 'unlink', path })
  }

  /** Moves a file, or a directory with its content. */
  rename(from: string, to: string): void {
    this.#change([parentOf(from), parentOf(to)], { kind: 'rename', from, to })
  }

  /** Makes the journal durable up to the directory's last change, because a journal commits in order. */
  sync(directory: string): void {
    const last = this.#journal.findLastIndex((entry) => entry.directories.includes(directory))
    for (const { change } of this.#journal.splice(0, last + 1)) applyNameChange(this.#durable, change)
  }

  /** The newest change that a crash may undo. */
  get newestChange(): JournalEntry | null {
    return this.#journal.at(-1) ?? null
  }

  /** Makes the journal durable up to and including `newest`. Does nothing if that change is already durable. */
  syncUpTo(newest: JournalEntry | null): void {
    const last = newest === null ? -1 : this.#journal.indexOf(newest)
    for (const { change } of this.#journal.splice(0, last + 1)) applyNameChange(this.#durable, change)
  }

  /** Returns the entries after a crash. `mapInode` returns the replacement for each inode. */
  afterCrash(loss: CrashLoss, random: () => number, mapInode: (inode: FakeInode) => FakeInode): FakeDirectoryEntries {
    const keptEntryCount =
      loss.keep === 'none' ? 0 : loss.keep === 'random' ? Math.floor(random() * (this.#journal.length + 1)) : Infinity
    const names = new Map(this.#durable)
    for (const { change } of this.#journal.slice(0, keptEntryCount)) applyNameChange(names, change)
    const result = new FakeDirectoryEntries()
    for (const [path, inode] of names) {
      const next = inode === null ? null : mapInode(inode)
      result.current.set(path, next)
      result.#durable.set(path, next)
    }
    return result
  }

  /** Copies the entries and the journal. `mapInode` returns the replacement for each inode. */
  clone(mapInode: (inode: FakeInode) => FakeInode): FakeDirectoryEntries {
    const next = (inode: FakeInode | null): FakeInode | null => (inode === null ? null : mapInode(inode))
    const result = new FakeDirectoryEntries()
    for (const [path, inode] of this.current) result.current.set(path, next(inode))
    for (const [path, inode] of this.#durable) result.#durable.set(path, next(inode))
    result.#journal = this.#journal.map(({ directories, change }) => ({
      directories,
      change: change.kind === 'link' ? { ...change, inode: next(change.inode) } : change,
    }))
    return result
  }

  #change(directories: readonly string[], change: NameChange): void {
    for (const directory of directories) this.#changeCounts.set(directory, (this.#changeCounts.get(directory) ?? 0) + 1)
    this.#journal.push({ directories, change })
    const isDirectoryRenamed = change.kind === 'rename' && this.current.get(change.from) === null
    applyNameChange(this.current, change)
    if (isDirectoryRenamed) {
      this.#renamedDirectoryCount++
      this.#directories = null
    } else if (change.kind === 'link') this.#addToDirectoryCache(change.path)
    else {
      const removedPath = change.kind === 'unlink' ? change.path : change.from
      this.#directories?.get(parentOf(removedPath))?.delete(removedPath)
      if (change.kind === 'rename') this.#addToDirectoryCache(change.to)
    }
  }

  #addToDirectoryCache(path: string): void {
    const directories = this.#directories
    if (directories === null || path === '/') return
    const directory = parentOf(path)
    const paths = directories.get(directory) ?? new Set()
    directories.set(directory, paths.add(path))
  }
}

function applyNameChange(names: Map<string, FakeInode | null>, change: NameChange): void {
  if (change.kind === 'link') names.set(change.path, change.inode)
  else if (change.kind === 'unlink') names.delete(change.path)
  else {
    const file = names.get(change.from)
    if (file != null) {
      names.delete(change.from)
      names.set(change.to, file)
      return
    }
    for (const [path, inode] of [...names]) {
      if (path !== change.from && !path.startsWith(`${change.from}/`)) continue
      names.delete(path)
      names.set(change.to + path.slice(change.from.length), inode)
    }
  }
}

/** Returns the parent directory of a `/`-separated path. */
export function parentOf(path: string): string {
  const slash = path.lastIndexOf('/')
  return slash <= 0 ? '/' : path.slice(0, slash)
}
