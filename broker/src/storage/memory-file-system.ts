/**
 * An in-memory file system with a size limit, for brokers without persistence. Its files are lost when the process
 * exits.
 *
 * Nothing can be lost while the process runs, so syncs are no-ops.
 */
import { dirname } from 'node:path/posix'
import type { DiskSpace, FileHandle, FileSystem, OpenOptions } from './file-system.ts'
import type { MemoryBudget } from './memory-budget.ts'

const BLOCK_BYTES = 16 * 1024

/** The bytes of a file in memory, in blocks that are taken from a {@link MemoryBudget} as they are written. */
class MemoryFile {
  readonly #budget: MemoryBudget
  /** A block that was never written is null and reads as zeros. */
  #blocks: (Buffer | null)[] = []
  #length = 0

  constructor(budget: MemoryBudget) {
    this.#budget = budget
  }

  get length(): number {
    return this.#length
  }

  /** @returns bytes read; fewer only at the end. */
  read(buffer: Uint8Array, position: number): number {
    const end = Math.min(this.#length, position + buffer.length)
    for (let at = position; at < end;) {
      const start = at % BLOCK_BYTES
      const count = Math.min(BLOCK_BYTES - start, end - at)
      const block = this.#blocks[Math.floor(at / BLOCK_BYTES)] ?? null
      if (block === null) buffer.fill(0, at - position, at - position + count)
      else buffer.set(block.subarray(start, start + count), at - position)
      at += count
    }
    return Math.max(0, end - position)
  }

  /** @returns false if the memory limit was reached; a prefix may have been written. */
  write(bytes: Uint8Array, position: number): boolean {
    for (let writtenBytes = 0; writtenBytes < bytes.length;) {
      const at = position + writtenBytes
      const start = at % BLOCK_BYTES
      const block = this.#getOrAllocateBlock(Math.floor(at / BLOCK_BYTES))
      if (block === null) return false
      const part = bytes.subarray(writtenBytes, writtenBytes + BLOCK_BYTES - start)
      block.set(part, start)
      writtenBytes += part.length
      this.#length = Math.max(this.#length, at + part.length)
    }
    return true
  }

  /** Shortens, or extends with zeros. */
  truncate(length: number): void {
    if (length < this.#length) {
      const keptCount = Math.ceil(length / BLOCK_BYTES)
      this.#release(this.#blocks.splice(keptCount))
      if (length % BLOCK_BYTES > 0) this.#blocks[keptCount - 1]?.fill(0, length % BLOCK_BYTES)
    }
    this.#length = length
  }

  /** Frees the memory of a file that has no more readers. */
  free(): void {
    this.#release(this.#blocks)
    this.#blocks = []
    this.#length = 0
  }

  #getOrAllocateBlock(index: number): Buffer | null {
    const known = this.#blocks[index] ?? null
    if (known !== null) return known
    if (!this.#budget.reserve(BLOCK_BYTES)) return null
    const block = Buffer.alloc(BLOCK_BYTES)
    while (this.#blocks.length < index) this.#blocks.push(null)
    this.#blocks[index] = block
    return block
  }

  #release(blocks: readonly (Buffer | null)[]): void {
    this.#budget.release(BLOCK_BYTES * blocks.filter((block) => block !== null).length)
  }
}

interface Entry {
  readonly file: MemoryFile
  openCount: number
  /** The file was unlinked, and is freed when its last handle closes. */
  isRemoved: boolean
}

export class MemoryFileSystem implements FileSystem {
  readonly #budget: MemoryBudget
  readonly #files = new Map<string, Entry>()
  readonly #directories = new Set<string>(['/'])

  constructor(budget: MemoryBudget) {
    this.#budget = budget
  }

  async open(nativePath: string, { create = false, readonly = false }: OpenOptions = {}): Promise<FileHandle> {
    const path = withSlashes(nativePath)
    let entry = this.#files.get(path)
    if (entry === undefined) {
      if (!create || readonly) throw fileError('ENOENT', 'open', path)
      this.#requireDirectory(dirname(path), 'open')
      entry = { file: new MemoryFile(this.#budget), openCount: 0, isRemoved: false }
      this.#files.set(path, entry)
    }
    return new MemoryFileHandle(nativePath, entry, readonly)
  }

  async readDirectory(nativePath: string): Promise<string[]> {
    const path = withSlashes(nativePath)
    this.#requireDirectory(path, 'scandir')
    const names: string[] = []
    for (const paths of [this.#files.keys(), this.#directories]) {
      for (const each of paths)
        if (each !== '/' && dirname(each) === path) names.push(each.slice(each.lastIndexOf('/') + 1))
    }
    return names.sort()
  }

  async makeDirectory(nativePath: string): Promise<void> {
    const path = withSlashes(nativePath)
    for (let directory = path; !this.#directories.has(directory); directory = dirname(directory))
      this.#directories.add(directory)
  }

  async remove(nativePath: string): Promise<void> {
    const path = withSlashes(nativePath)
    this.#unlink(path, this.#find(path, 'unlink'))
  }

  async removeDirectory(nativePath: string): Promise<void> {
    const path = withSlashes(nativePath)
    for (const [each, entry] of [...this.#files]) if (each.startsWith(`${path}/`)) this.#unlink(each, entry)
    for (const each of [...this.#directories])
      if (each === path || each.startsWith(`${path}/`)) this.#directories.delete(each)
  }

  async rename(nativeFrom: string, nativeTo: string): Promise<void> {
    const [from, to] = [withSlashes(nativeFrom), withSlashes(nativeTo)]
    this.#requireDirectory(dirname(to), 'rename')
    if (this.#directories.has(from)) {
      const moved = (path: string): string => to + path.slice(from.length)
      const isInside = (path: string): boolean => path === from || path.startsWith(`${from}/`)
      for (const each of [...this.#directories].filter(isInside)) {
        this.#directories.delete(each)
        this.#directories.add(moved(each))
      }
      for (const [each, entry] of [...this.#files].filter(([path]) => isInside(path))) {
        this.#files.delete(each)
        this.#files.set(moved(each), entry)
      }
      return
    }
    const entry = this.#find(from, 'rename')
    const replaced = this.#files.get(to)
    if (replaced !== undefined && replaced !== entry) this.#unlink(to, replaced)
    this.#files.delete(from)
    this.#files.set(to, entry)
  }

  async exists(nativePath: string): Promise<boolean> {
    const path = withSlashes(nativePath)
    return this.#files.has(path) || this.#directories.has(path)
  }

  async size(nativePath: string): Promise<number> {
    const path = withSlashes(nativePath)
    return this.#find(path, 'stat').file.length
  }

  async readFile(nativePath: string): Promise<Buffer> {
    const path = withSlashes(nativePath)
    const { file } = this.#find(path, 'open')
    const bytes = Buffer.allocUnsafe(file.length)
    file.read(bytes, 0)
    return bytes
  }

  async writeFileAtomic(nativePath: string, bytes: Uint8Array): Promise<void> {
    const path = withSlashes(nativePath)
    this.#requireDirectory(dirname(path), 'open')
    const file = new MemoryFile(this.#budget)
    if (!file.write(bytes, 0)) {
      file.free()
      throw fileError('ENOSPC', 'write', path)
    }
    const replaced = this.#files.get(path)
    if (replaced !== undefined) this.#unlink(path, replaced)
    this.#files.set(path, { file, openCount: 0, isRemoved: false })
  }

  async syncDirectory(nativePath: string): Promise<void> {
    const path = withSlashes(nativePath)
    this.#requireDirectory(path, 'fsync')
  }

  async space(): Promise<DiskSpace> {
    return this.#budget.space
  }

  #find(path: string, operation: string): Entry {
    const entry = this.#files.get(path)
    if (entry === undefined) throw fileError('ENOENT', operation, path)
    return entry
  }

  #unlink(path: string, entry: Entry): void {
    this.#files.delete(path)
    entry.isRemoved = true
    if (entry.openCount === 0) entry.file.free()
  }

  #requireDirectory(path: string, operation: string): void {
    if (!this.#directories.has(path)) throw fileError('ENOENT', operation, path)
  }
}

class MemoryFileHandle implements FileHandle {
  readonly path: string
  readonly #entry: Entry
  readonly #isReadonly: boolean
  #isOpen = true

  constructor(path: string, entry: Entry, isReadonly: boolean) {
    this.path = path
    this.#entry = entry
    this.#isReadonly = isReadonly
    entry.openCount++
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    this.#assertUsable('read', true)
    return this.#entry.file.read(buffer, position)
  }

  async write(buffers: readonly Uint8Array[], position: number): Promise<void> {
    this.writeSync(buffers, position)
  }

  writeSync(buffers: readonly Uint8Array[], position: number): void {
    this.#assertUsable('write', !this.#isReadonly)
    let at = position
    for (const buffer of buffers) {
      if (!this.#entry.file.write(buffer, at)) throw fileError('ENOSPC', 'write', this.path)
      at += buffer.length
    }
  }

  async datasync(): Promise<void> {
    this.#assertUsable('fdatasync', true)
  }

  async truncate(length: number): Promise<void> {
    this.#assertUsable('ftruncate', !this.#isReadonly)
    this.#entry.file.truncate(length)
  }

  async size(): Promise<number> {
    return this.#entry.file.length
  }

  async close(): Promise<void> {
    this.#assertUsable('close', true)
    this.#isOpen = false
    this.#entry.openCount--
    if (this.#entry.isRemoved && this.#entry.openCount === 0) this.#entry.file.free()
  }

  #assertUsable(operation: string, isAllowed: boolean): void {
    if (!this.#isOpen || !isAllowed) throw fileError('EBADF', operation, this.path)
  }
}

/** On Windows, callers join paths with backslashes. */
function withSlashes(path: string): string {
  return path.replaceAll('\\', '/')
}

function fileError(code: string, operation: string, path: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${operation} '${path}' in memory`), { code, syscall: operation, path })
}
