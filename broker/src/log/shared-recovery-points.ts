/**
 * Keeps the recovery points of all open logs in one file. The points of a shared sync are written together.
 *
 * A log's own file gets its point back when the log is closed, or after a crash when it is opened, so nothing else in a
 * running broker reads the shared file. Durability: page cache, as for a log's own file.
 */

import { basename, dirname, join } from 'node:path'
import {
  decodeSharedPoints,
  encodeSharedPoint,
  type RecoveryPoint,
  SHARED_POINTS_FILE,
  SHARED_SLOT_BYTES,
  type SharedPoint,
  sharedPointKey,
} from '@stratalog/proto/segment-files'
import { type FileSystem, readIfExists } from '../storage/file-system.ts'
import type { FileLease, OpenFileCache } from './open-file-cache.ts'

/** The slot of an open log. */
export interface SharedSlot {
  /** Resolves to false if the point could not be written. */
  write(sequence: number, point: RecoveryPoint): Promise<boolean>
  /** @param isStored whether the log's own file has its last point. Otherwise the next open takes it from here. */
  release(isStored: boolean): void
}

const PAGE_BYTES = 4096
const SLOTS_PER_PAGE = PAGE_BYTES / SHARED_SLOT_BYTES

export class SharedRecoveryPoints {
  readonly #topicsDirectory: string
  readonly #path: string
  readonly #openFiles: OpenFileCache
  readonly #pages: Buffer[] = []
  readonly #freeIndexes: number[] = []
  readonly #dirtyPages = new Set<number>()
  /** The points of logs that are not open, by key. */
  #unclaimed = new Map<string, SharedPoint>()
  /** The write for the pages that are dirty now. */
  #nextWrite: Promise<boolean> | null = null
  /** The write that is in the thread pool, because the disk is busy. Never rejects. */
  #poolWrite: Promise<boolean> | null = null

  constructor(topicsDirectory: string, openFiles: OpenFileCache) {
    this.#topicsDirectory = topicsDirectory
    this.#path = join(dirname(topicsDirectory), SHARED_POINTS_FILE)
    this.#openFiles = openFiles
  }

  /** Must complete before a log is opened. */
  async load(fileSystem: FileSystem): Promise<void> {
    const bytes = (await readIfExists(fileSystem, this.#path)) ?? Buffer.alloc(0)
    this.#unclaimed = decodeSharedPoints(bytes)
    const taken = new Set(Array.from(this.#unclaimed.values(), ({ index }) => index))
    for (let start = 0; start < bytes.length; start += PAGE_BYTES) bytes.copy(this.#addPage(), 0, start)
    const free = this.#freeIndexes.splice(0).filter((index) => !taken.has(index))
    for (const index of free.sort((a, b) => b - a)) this.#freeIndexes.push(index)
  }

  /** Passes the point that a crash has left for a log to `store`, and frees its slot once that resolves to true. */
  async handOver(directory: string, store: (shared: SharedPoint) => Promise<boolean>): Promise<void> {
    if (this.#unclaimed.size === 0) return
    const key = sharedPointKey(basename(directory)).toString('hex')
    const shared = this.#unclaimed.get(key)
    if (shared === undefined || !(await store(shared))) return
    this.#unclaimed.delete(key)
    this.#free(shared.index)
  }

  /** Returns null for a log that is not among the topics, such as the metadata log. */
  acquire(directory: string): SharedSlot | null {
    if (dirname(directory) !== this.#topicsDirectory) return null
    const key = sharedPointKey(basename(directory))
    if (this.#freeIndexes.length === 0) this.#addPage()
    const index = this.#freeIndexes.pop()!
    const slot = this.#slotAt(index)
    return {
      write: (sequence, point) => {
        encodeSharedPoint(slot, key, sequence, point)
        return this.#markDirty(index)
      },
      release: (isStored) => {
        const last = isStored ? undefined : decodeSharedPoints(slot).get(key.toString('hex'))
        if (last === undefined) this.#free(index)
        else this.#unclaimed.set(key.toString('hex'), { ...last, index })
      },
    }
  }

  /** Resolves when the changes so far are written. */
  async settle(): Promise<void> {
    await (this.#nextWrite ?? this.#poolWrite)
  }

  #addPage(): Buffer {
    const end = this.#pages.push(Buffer.alloc(PAGE_BYTES)) * SLOTS_PER_PAGE
    for (let index = end - 1; index >= end - SLOTS_PER_PAGE; index--) this.#freeIndexes.push(index)
    return this.#pages.at(-1)!
  }

  #slotAt(index: number): Buffer {
    const start = (index % SLOTS_PER_PAGE) * SHARED_SLOT_BYTES
    return this.#pages[Math.floor(index / SLOTS_PER_PAGE)]!.subarray(start, start + SHARED_SLOT_BYTES)
  }

  #free(index: number): void {
    this.#slotAt(index).fill(0)
    this.#freeIndexes.push(index)
    void this.#markDirty(index)
  }

  /** The write waits for the queued microtasks, which bring the points of the other logs of the same sync. */
  #markDirty(index: number): Promise<boolean> {
    this.#dirtyPages.add(Math.floor(index / SLOTS_PER_PAGE))
    this.#nextWrite ??= this.#writeDirtyPages()
    return this.#nextWrite
  }

  async #writeDirtyPages(): Promise<boolean> {
    const openFiles = this.#openFiles
    const opening =
      openFiles.acquireIfOpen(this.#path) ?? openFiles.acquire(this.#path, { create: true }).catch(() => null)
    const lease = await opening
    if (this.#poolWrite !== null) await this.#poolWrite
    this.#nextWrite = null
    if (lease?.file.writesBlock) {
      this.#poolWrite = this.#writeInPool(lease)
      return await this.#poolWrite
    }
    try {
      for (const page of lease === null ? [] : this.#dirtyPages)
        lease!.file.writeSync([this.#pages[page]!], page * PAGE_BYTES)
      return lease !== null
    } catch {
      // Each log then writes its own file, and reports that file's error.
      return false
    } finally {
      this.#dirtyPages.clear()
      lease?.release()
    }
  }

  async #writeInPool(lease: FileLease): Promise<boolean> {
    const copies = Array.from(this.#dirtyPages, (page) => [page, Buffer.from(this.#pages[page]!)] as const)
    this.#dirtyPages.clear()
    try {
      for (const [page, bytes] of copies) await lease.file.write([bytes], page * PAGE_BYTES)
      return true
    } catch {
      return false
    } finally {
      this.#poolWrite = null
      lease.release()
    }
  }
}
