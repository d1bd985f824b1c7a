/**
 * Writes the frames of a journal file. Entries that arrive during a write share the next frame.
 *
 * Invariant: one frame is in flight at most, so only the newest frame can be torn.
 * Invariant: ring space is reused only after a durable frame has declared it unneeded. One block always stays free for
 * such a frame.
 * Invariant: nothing is written after a failed write.
 */
import {
  encodeJournalFrame,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_ENTRY_HEADER_BYTES,
  JOURNAL_FRAME_BYTES_MAX,
  JOURNAL_FRAME_HEADER_BYTES,
  type JournalEntry,
} from '@stratalog/proto/segment-files'
import type { Semaphore } from '../../runtime/semaphore.ts'
import type { FileHandle } from '../../storage/file-system.ts'

export interface JournalRingOptions {
  /** A file that was written in full, so that a sync changes no file system metadata. */
  readonly file: FileHandle
  readonly id: string
  /** The size of the ring without the header block; a multiple of the block size. */
  readonly capacityBytes: number
  /** Measures the syncs. They do not wait for its permits. */
  readonly flusher: Semaphore
  /** Resolves when the writes that have arrived together were appended. */
  readonly gather: () => Promise<void>
  /** Called after each frame while at least half of the ring is needed. */
  readonly onHalfFull: () => void
  readonly onFailed: (error: unknown) => void
}

interface QueuedEntry extends JournalEntry {
  readonly resolve: (isDurable: boolean) => void
}

/** Larger frames are written on the thread pool. */
const INLINE_BYTES_MAX = 128 * 1024

export class JournalRing {
  readonly #options: JournalRingOptions
  readonly #buffer: Buffer
  #queued: QueuedEntry[] = []
  /** The start of the next frame. Like all positions here, it includes earlier laps. */
  #head = 0
  /** The frames below it are no longer needed. */
  #liveStart = 0
  /** The live start of the newest durable frame. */
  #declaredStart = 0
  /** The next frame is padded up to here. */
  #paddedEnd = 0
  #writeLoop: Promise<void> | null = null
  /** Whether another frame must follow without a further call of {@link write}. */
  #isWriteDue = false
  #isStopped = false

  constructor(options: JournalRingOptions) {
    this.#options = options
    this.#buffer = Buffer.alloc(Math.min(JOURNAL_FRAME_BYTES_MAX, options.capacityBytes))
  }

  /** The end of the durable frames. */
  get head(): number {
    return this.#head
  }

  /** Queues an entry for the next {@link write}. Resolves to false if the ring is full, or has failed or closed. */
  append(entry: JournalEntry): Promise<boolean> {
    if (this.#isStopped) return Promise.resolve(false)
    return new Promise((resolve) => this.#queued.push({ ...entry, resolve }))
  }

  /** Starts writing the queued entries. */
  write(): void {
    this.#isWriteDue = true
    this.#writeLoop ??= this.#runWriteLoop()
  }

  /** Overwrites old frames up to `end`, unless new entries have already done so. */
  padTo(end: number): void {
    this.#paddedEnd = end
    if (end > this.#head) this.write()
  }

  /** Records that the segments of all entries below `end` are synced. */
  release(end: number): void {
    this.#liveStart = end
  }

  /** Waits for the frame in flight, and closes the file. Never rejects. */
  async close(): Promise<void> {
    this.#isStopped = true
    await this.#writeLoop
    this.#rejectQueued()
    await this.#options.file.close().catch(() => undefined)
  }

  async #runWriteLoop(): Promise<void> {
    do {
      await this.#options.gather()
      if (!this.#isStopped) await this.#writeFrame()
    } while (this.#isWriteDue && !this.#isStopped)
    this.#writeLoop = null
  }

  async #writeFrame(): Promise<void> {
    const { file, id, capacityBytes, flusher, onHalfFull, onFailed } = this.#options
    const [start, liveStart] = [this.#head, this.#liveStart]
    const { entries, sizeBytes } = this.#takeFrame()
    this.#isWriteDue = sizeBytes > 0 && this.#queued.length > 0
    if (sizeBytes === 0) {
      this.#rejectQueued()
      return
    }
    const frame = encodeJournalFrame(this.#buffer, id, { start, liveStart, sizeBytes }, entries)
    const position = JOURNAL_BLOCK_BYTES + (start % capacityBytes)
    try {
      if (sizeBytes <= INLINE_BYTES_MAX && !file.writesBlock) file.writeSync([frame], position)
      else await file.write([frame], position)
      await flusher.measure(() => file.datasync())
    } catch (error) {
      this.#isStopped = true
      for (const { resolve } of entries) resolve(false)
      onFailed(error)
      return
    }
    this.#head = start + sizeBytes
    this.#declaredStart = liveStart
    for (const { resolve } of entries) resolve(true)
    if (this.#head - this.#liveStart >= capacityBytes / 2) onHalfFull()
  }

  /** Dequeues the entries of the next frame. Its size is 0 if the ring is full or there is nothing to write. */
  #takeFrame(): { entries: QueuedEntry[]; sizeBytes: number } {
    const { capacityBytes } = this.#options
    const lapBytes = capacityBytes - (this.#head % capacityBytes)
    const freeBytes = capacityBytes - (this.#head - this.#declaredStart) - JOURNAL_BLOCK_BYTES
    const roomBytes = Math.min(this.#buffer.length, lapBytes, freeBytes)
    let usedBytes = JOURNAL_FRAME_HEADER_BYTES
    let count = 0
    for (const { sizeBytes } of this.#queued) {
      if (usedBytes + JOURNAL_ENTRY_HEADER_BYTES + sizeBytes > roomBytes) break
      usedBytes += JOURNAL_ENTRY_HEADER_BYTES + sizeBytes
      count++
    }
    const paddedBytes = Math.min(roomBytes, wholeBlocks(Math.max(0, this.#paddedEnd - this.#head)))
    if (count > 0)
      return { entries: this.#queued.splice(0, count), sizeBytes: Math.max(wholeBlocks(usedBytes), paddedBytes) }
    // An empty frame completes the lap, or else makes room by declaring the new live start.
    if (this.#queued.length > 0 && roomBytes === lapBytes) return { entries: [], sizeBytes: lapBytes }
    const declaringBytes = this.#liveStart > this.#declaredStart ? JOURNAL_BLOCK_BYTES : 0
    return { entries: [], sizeBytes: Math.max(paddedBytes, declaringBytes) }
  }

  #rejectQueued(): void {
    for (const { resolve } of this.#queued.splice(0)) resolve(false)
  }
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / JOURNAL_BLOCK_BYTES) * JOURNAL_BLOCK_BYTES
}
