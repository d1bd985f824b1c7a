/**
 * Writes the frames of a journal file. The entries of a round share a frame.
 *
 * Invariant: one frame is in flight at most, so only the newest frame can be torn.
 * Invariant: ring space is reused only after a durable frame has declared it unneeded. One block always stays free for
 * such a frame.
 * Invariant: nothing is written after a failed write.
 */
import { invariant } from '@stratalog/proto'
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
import type { CommitLoop, RoundFrame } from '../commit-loop.ts'

export interface JournalRingOptions {
  /** A new journal with its first frame. It was written in full, so that a sync changes no file system metadata. */
  readonly file: FileHandle
  readonly id: string
  /** The size of the ring without the header block; a multiple of the block size. */
  readonly capacityBytes: number
  /** Measures the syncs. They do not wait for its permits. */
  readonly flusher: Semaphore
  readonly commitLoop: CommitLoop
  /** Called after each frame while at least half of the ring is needed. */
  readonly onHalfFull: () => void
  readonly onFailed: (error: unknown) => void
}

export interface QueuedEntry extends JournalEntry {
  readonly owner: {
    /** @param isDurable false if the ring is full, or has failed or closed. */
    onEntryWritten(isDurable: boolean): void
  }
}

/** Larger frames are written on the thread pool. */
const INLINE_BYTES_MAX = 128 * 1024

export class JournalRing implements RoundFrame {
  readonly #options: JournalRingOptions
  readonly #buffer: Buffer
  #queued: QueuedEntry[] = []
  /** The start of the next frame. Like all positions here, it includes earlier laps. */
  #head: number = JOURNAL_BLOCK_BYTES
  /** The frames below it are no longer needed. */
  #liveStart: number = this.#head
  /** The live start of the newest durable frame. */
  #declaredStart: number = this.#head
  /** The next frame is padded up to here. */
  #paddedEnd = 0
  /** The write of the frame in flight. Never rejects. */
  #inFlight: Promise<void> | null = null
  /** Whether another frame must follow the one in flight. */
  #isWriteDue = false
  readonly #waiters = new Set<{ wake(): void }>()
  #isStopped = false

  constructor(options: JournalRingOptions) {
    this.#options = options
    const sizeBytes = Math.min(JOURNAL_FRAME_BYTES_MAX, options.capacityBytes)
    this.#buffer = options.file.allocate?.(sizeBytes) ?? Buffer.alloc(sizeBytes)
  }

  /** The end of the durable frames. */
  get head(): number {
    return this.#head
  }

  /** Queues an entry for the next frame. */
  append(entry: QueuedEntry): void {
    this.#queued.push(entry)
  }

  /** Returns false unless a frame is in flight. The waiter is then woken when it has ended. */
  wakeAfterFrame(waiter: { wake(): void }): boolean {
    if (this.#inFlight !== null) this.#waiters.add(waiter)
    return this.#inFlight !== null
  }

  /** Has the queued entries written at the end of the round. */
  requestWrite(): void {
    this.#options.commitLoop.markFrameDue(this)
  }

  write(): void {
    this.#isWriteDue = this.#inFlight !== null
    if (this.#isWriteDue || this.#isStopped) return
    const { entries, sizeBytes } = this.#takeFrame()
    if (sizeBytes === 0) {
      this.#rejectQueued()
      return
    }
    this.#assertWritable(sizeBytes)
    this.#inFlight = this.#writeFrame(entries, sizeBytes)
  }

  /** Overwrites old frames up to `end`, unless new entries have already done so. */
  padTo(end: number): void {
    this.#paddedEnd = end
    if (end > this.#head) this.requestWrite()
  }

  /** Records that the segments of all entries below `end` are synced. */
  release(end: number): void {
    invariant(this.#liveStart <= end && end <= this.#head, 'only durable frames may be released, and in order')
    this.#liveStart = end
  }

  /** Waits for the frame in flight, and closes the file. Never rejects. */
  async close(): Promise<void> {
    this.#isStopped = true
    await this.#inFlight
    this.#rejectQueued()
    await this.#options.file.close().catch(() => undefined)
  }

  #assertWritable(sizeBytes: number): void {
    const { capacityBytes } = this.#options
    const end = this.#head + sizeBytes
    invariant(this.#inFlight === null, 'only one frame may be in flight')
    invariant(!this.#isStopped, 'no frame may follow a failed write')
    invariant((this.#head % capacityBytes) + sizeBytes <= capacityBytes, 'a frame must end within its lap')
    invariant(end - this.#declaredStart <= capacityBytes, 'a frame may overwrite only what was declared unneeded')
    invariant(end - this.#liveStart <= capacityBytes - JOURNAL_BLOCK_BYTES, 'one block of the ring must stay free')
  }

  async #writeFrame(entries: readonly QueuedEntry[], sizeBytes: number): Promise<void> {
    const { id, capacityBytes, onHalfFull, onFailed } = this.#options
    const [start, liveStart] = [this.#head, this.#liveStart]
    const frame = encodeJournalFrame(this.#buffer, id, { start, liveStart, sizeBytes }, entries)
    this.#isWriteDue = this.#queued.length > 0
    const failure = await this.#store(frame, JOURNAL_BLOCK_BYTES + (start % capacityBytes))
    this.#inFlight = null
    if (failure !== null) onFailed(failure.error)
    else {
      this.#head = start + sizeBytes
      this.#declaredStart = liveStart
    }
    for (const waiter of this.#waiters) waiter.wake()
    this.#waiters.clear()
    for (const { owner } of entries) owner.onEntryWritten(failure === null)
    if (this.#isWriteDue) this.requestWrite()
    if (failure === null && this.#head - this.#liveStart >= capacityBytes / 2) onHalfFull()
  }

  async #store(frame: Buffer, position: number): Promise<{ readonly error: unknown } | null> {
    const { file, flusher } = this.#options
    try {
      await flusher.measure(async () => {
        if (frame.length <= INLINE_BYTES_MAX && !file.writesBlock) file.writeSync([frame], position)
        else await file.write([frame], position)
        await file.datasync()
      })
      return null
    } catch (error) {
      this.#isStopped = true
      return { error }
    }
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
    for (const { owner } of this.#queued.splice(0)) owner.onEntryWritten(false)
  }
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / JOURNAL_BLOCK_BYTES) * JOURNAL_BLOCK_BYTES
}
