/**
 * Keeps the recovery points of all open logs in one file. The points of a round are written together.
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
  /** Takes the point for the next {@link SharedRecoveryPoints.write}. Returns false if the last one has failed. */
  set(sequence: number, point: RecoveryPoint): boolean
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
  /** The write that waits for the file to open, or for a busy disk. Never rejects. */
  #slowWrite: Promise<void> | null = null
  #hasFailed = false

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
      set: (sequence, point) => {
        encodeSharedPoint(slot, key, sequence, point)
        this.#dirtyPages.add(Math.floor(index / SLOTS_PER_PAGE))
        return !this.#hasFailed
      },
      release: (isStored) => {
        const last = isStored ? undefined : decodeSharedPoints(slot).get(key.toString('hex'))
        if (last === undefined) this.#free(index)
        else this.#unclaimed.set(key.toString('hex'), { ...last, index })
      },
    }
  }

  /** Writes the points that have changed: at once, unless the file is closed or the disk is busy. */
  write(): void {
    if (this.#dirtyPages.size === 0 || this.#slowWrite !== null) return
    const lease = this.#openFiles.acquireIfOpen(this.#path)
    if (lease === null || lease.file.writesBlock) {
      this.#slowWrite = this.#writeSlowly(lease)
      return
    }
    try {
      for (const page of this.#dirtyPages) lease.file.writeSync([this.#pages[page]!], page * PAGE_BYTES)
      this.#hasFailed = false
    } catch {
      // Each log then writes its own file, and reports that file's error.
      this.#hasFailed = true
    }
    this.#dirtyPages.clear()
    lease.release()
  }

  /** Resolves when the changes so far are written. */
  async settle(): Promise<void> {
    this.write()
    while (this.#slowWrite !== null) await this.#slowWrite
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
    this.#dirtyPages.add(Math.floor(index / SLOTS_PER_PAGE))
    this.write()
  }

  async #writeSlowly(open: FileLease | null): Promise<void> {
    const lease = await (open ?? this.#openFiles.acquire(this.#path, { create: true }).catch(() => null))
    const copies = Array.from(this.#dirtyPages, (page) => [page, Buffer.from(this.#pages[page]!)] as const)
    this.#dirtyPages.clear()
    try {
      for (const [page, bytes] of copies) await lease?.file.write([bytes], page * PAGE_BYTES)
      this.#hasFailed = lease === null
    } catch {
      this.#hasFailed = true
    }
    this.#slowWrite = null
    this.write()
    lease?.release()
  }
}
