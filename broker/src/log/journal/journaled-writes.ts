/**
 * One log's use of the journal: collects the writes since the last flush, and keeps the active segment's file open
 * until their copies in the journal are no longer needed.
 *
 * Invariant: an entry begins at the flushed end, so every earlier byte is durable in the segment or in the journal.
 * Invariant: the file's syncs run one at a time. The kernel reports a write-back error to only one of them, and the log
 * must have failed before the next one succeeds.
 */
import { invariant } from '@stratalog/proto'
import { baseOffsetOf } from '@stratalog/proto/records'
import { isRefCounted } from '../../runtime/frame-memory.ts'
import { SerialQueue } from '../../runtime/semaphore.ts'
import type { FileHandle } from '../../storage/file-system.ts'
import type { LogCore } from '../log-core.ts'
import type { FileLease } from '../open-file-cache.ts'
import type { Journal, JournalUser } from './journal.ts'

/** The segment that has entries in the journal. */
interface JournaledFile {
  /** Write-back errors reach only descriptors that were open. */
  readonly lease: FileLease
  readonly token: string
  /** The log offset after the newest entry. */
  endOffset: number
}

export class JournaledWrites implements JournalUser {
  readonly #core: LogCore
  readonly #journal: Journal
  readonly #fail: (cause: unknown) => Error
  readonly #syncs = new SerialQueue()
  /** The batches that were written since the last flush began; null if they are too large for the journal. */
  #batches: Buffer[] | null = []
  #sizeBytes = 0
  #journaled: JournaledFile | null = null

  /** @param fail puts the log into the failed state, and returns its error. */
  constructor(core: LogCore, journal: Journal, fail: (cause: unknown) => Error) {
    this.#core = core
    this.#journal = journal
    this.#fail = fail
  }

  /** Whether the segment file must be synced although the log is flushed. */
  get needsSync(): boolean {
    return this.#journaled !== null
  }

  onWritten(group: readonly Buffer[], sizeBytes: number): void {
    this.#sizeBytes += sizeBytes
    if (this.#sizeBytes > this.#journal.limits.entryBytesMax) this.#batches = null
    // The memory of a large network frame may be freed before the journal has copied it.
    for (const batch of group) this.#batches?.push(isRefCounted(batch) ? Buffer.from(batch) : batch)
  }

  /**
   * Copies the unflushed writes to the journal.
   * @returns null if the journal does not take them; otherwise as {@link Journal.append}.
   */
  append(token: string | null): Promise<boolean> | null {
    const { activeSegment, writtenEndOffset, openFiles, config } = this.#core
    const [batches, sizeBytes] = [this.#batches, this.#sizeBytes]
    if (batches === null || !this.#journal.admits(this) || token === null) return null
    const lease = this.#journaled?.lease ?? openFiles.acquireIfOpen(activeSegment.logPath)
    if (lease === null) return null
    this.#journaled = { lease, token, endOffset: writtenEndOffset }
    invariant(
      baseOffsetOf(batches[0]!, 0) === this.#core.flushedEndOffset,
      'a journal entry must begin at the flushed end',
    )
    this.forgetWrites()
    const entry = { token, position: activeSegment.sizeBytes - sizeBytes, batches, sizeBytes }
    return this.#journal.append(this, entry, config.flushPolicy === 'fsync')
  }

  /** Called when a flush covers all writes so far, or they are about to be removed. */
  forgetWrites(): void {
    this.#batches = []
    this.#sizeBytes = 0
  }

  /** Syncs the active segment, which is written up to `endOffset`. Errors: LOG_IO_FAILED. */
  sync(file: FileHandle, endOffset: number): Promise<void> {
    return this.#syncs.run(() => this.#sync(file, endOffset))
  }

  syncSegment(): Promise<void> {
    return this.#syncs.run(async () => {
      const journaled = this.#journaled
      if (journaled === null) return
      try {
        // An entry in flight keeps the log a user, so that the journal learns if the log fails before the entry counts.
        await this.#sync(journaled.lease.file, this.#core.flushedEndOffset)
      } catch {
        this.#journal.abandon(this, journaled.token)
        this.#releaseFile()
      }
    })
  }

  async #sync(file: FileHandle, endOffset: number): Promise<void> {
    const { state } = this.#core
    if (state.kind === 'failed') throw state.error
    await syncSegmentFile(this.#core, file, this.#fail)
    if (this.#journaled === null || this.#journaled.endOffset > endOffset) return
    this.#journal.release(this)
    this.#releaseFile()
  }

  #releaseFile(): void {
    this.#journaled?.lease.release()
    this.#journaled = null
  }
}

/**
 * Syncs a segment file, and fails the log after any error. Even a lack of disk space is final here, because after the
 * error the kernel marks the pages as clean, and another sync would succeed without writing them.
 */
export function syncSegmentFile(core: LogCore, file: FileHandle, fail: (cause: unknown) => Error): Promise<void> {
  return core.options.flusher
    .run(() => file.datasync())
    .catch((cause: unknown) => {
      throw fail(cause)
    })
}
