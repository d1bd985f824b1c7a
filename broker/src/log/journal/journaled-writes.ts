/**
 * One log's use of the journal: collects the writes since the last flush, and keeps segment files open until their
 * copies in the journal are no longer needed.
 *
 * Invariant: an entry begins at the flushed end, so every earlier byte is durable in a segment or in the journal.
 * Invariant: the log's syncs run one at a time. The kernel reports a write-back error to only one of them, and the log
 * must have failed before the next one succeeds.
 */
import { invariant } from '@stratalog/proto'
import { baseOffsetOf } from '@stratalog/proto/records'
import { releaseMemory, retainMemory } from '../../runtime/frame-memory.ts'
import { SerialQueue } from '../../runtime/semaphore.ts'
import type { FileHandle } from '../../storage/file-system.ts'
import type { LogCore } from '../log-core.ts'
import type { FileLease } from '../open-file-cache.ts'
import type { Journal, JournalUser } from './journal.ts'

/** The active segment, while it has entries in the journal. */
interface JournaledFile {
  /** Write-back errors reach only descriptors that were open. */
  readonly lease: FileLease
  /** The log offset after the newest entry. */
  endOffset: number
}

export interface JournalingWriter {
  /** @param isDurable false if the log must sync its segment instead. */
  onJournaled(isDurable: boolean): void
  /** Puts the log into the failed state, and returns its error. */
  fail(cause: unknown): Error
}

export class JournaledWrites implements JournalUser {
  readonly #core: LogCore
  readonly #journal: Journal
  readonly #writer: JournalingWriter
  readonly #syncs = new SerialQueue()
  /** The batches that were written since the last flush began; null if they are too large for the journal. */
  #batches: Buffer[] | null = []
  #sizeBytes = 0
  /** The batches of the entry in flight. */
  #appended: readonly Buffer[] = []
  #token = ''
  #active: JournaledFile | null = null
  /** The segment before the active one, while it has entries in the journal. */
  #rolled: FileLease | null = null

  constructor(core: LogCore, journal: Journal, writer: JournalingWriter) {
    this.#core = core
    this.#journal = journal
    this.#writer = writer
  }

  /** Whether a segment file must be synced although the log is flushed. */
  get needsSync(): boolean {
    return this.#active !== null || this.#rolled !== null
  }

  onWritten(group: readonly Buffer[], sizeBytes: number): void {
    this.#sizeBytes += sizeBytes
    if (!this.#journal.fits(this.#sizeBytes)) this.#dropBatches(null)
    if (this.#batches === null) return
    for (const batch of group) {
      retainMemory(batch)
      this.#batches.push(batch)
    }
  }

  /** Copies the unflushed writes to the journal, and reports to the writer later. Returns false if it does not. */
  append(token: string | null): boolean {
    const { activeSegment, writtenEndOffset, flushedEndOffset, openFiles, config } = this.#core
    const batches = this.#batches
    const sizeBytes = this.#sizeBytes
    if (batches === null || !this.#journal.admits(this) || !this.#journal.fits(sizeBytes) || token === null)
      return false
    if (this.#active === null) {
      const lease = openFiles.acquireIfOpen(activeSegment.logPath)
      if (lease === null) return false
      this.#active = { lease, endOffset: 0 }
    }
    invariant(baseOffsetOf(batches[0]!, 0) === flushedEndOffset, 'a journal entry must begin at the flushed end')
    this.#active.endOffset = writtenEndOffset
    this.#token = token
    this.#appended = batches
    this.#batches = []
    this.#sizeBytes = 0
    const entry = { token, position: activeSegment.sizeBytes - sizeBytes, batches, sizeBytes, owner: this }
    this.#journal.append(this, entry, config.flushPolicy === 'fsync')
    return true
  }

  onEntryWritten(isDurable: boolean): void {
    for (const batch of this.#appended) releaseMemory(batch)
    this.#appended = NO_BATCHES
    this.#writer.onJournaled(isDurable)
  }

  /** Called when a flush covers all writes so far, or they are about to be removed. */
  forgetWrites(): void {
    this.#dropBatches([])
    this.#sizeBytes = 0
  }

  /** Called when a flushed log begins a new segment. An earlier roll's segment must have been synced. */
  onRolled(): void {
    invariant(this.#rolled === null, 'only one segment before the active one may be unsynced')
    this.#rolled = this.#active?.lease ?? null
    this.#active = null
  }

  /** Syncs the active segment, which is written up to `endOffset`, and the one before. Errors: LOG_IO_FAILED. */
  sync(file: FileHandle, endOffset: number): Promise<void> {
    return this.#syncs.run(() => this.#sync(file, endOffset))
  }

  /** Syncs the segment before the active one. Errors: LOG_IO_FAILED. */
  syncRolled(): Promise<void> {
    return this.#syncs.run(() => this.#sync(null, 0))
  }

  syncSegment(): Promise<void> {
    return this.#syncs.run(async () => {
      if (!this.needsSync) return
      const core = this.#core
      try {
        // The file's own content counts only under a durable name.
        await core.syncName()
        // An entry in flight keeps the log a user, so that the journal learns if the log fails before the entry counts.
        await this.#sync(this.#active?.lease.file ?? null, core.flushedEndOffset)
      } catch (cause) {
        if (core.state.kind !== 'failed') this.#writer.fail(cause)
        this.#journal.abandon(this, this.#token)
        this.#rolled?.release()
        this.#rolled = null
        this.#active?.lease.release()
        this.#active = null
      }
    })
  }

  async #sync(file: FileHandle | null, endOffset: number): Promise<void> {
    const core = this.#core
    if (core.state.kind === 'failed') throw core.state.error
    const rolled = this.#rolled
    if (rolled !== null) {
      await syncSegmentFile(core, rolled.file, this.#writer)
      rolled.release()
      this.#rolled = null
    }
    if (file !== null) await syncSegmentFile(core, file, this.#writer)
    if (this.#active?.lease.file === file && this.#active.endOffset <= endOffset) {
      this.#active.lease.release()
      this.#active = null
    }
    if (!this.needsSync) this.#journal.release(this)
  }

  #dropBatches(next: Buffer[] | null): void {
    for (const batch of this.#batches ?? NO_BATCHES) releaseMemory(batch)
    this.#batches = next
  }
}

const NO_BATCHES: readonly Buffer[] = []

/**
 * Syncs a segment file, and fails the log after any error. Even a lack of disk space is final here, because after the
 * error the kernel marks the pages as clean, and another sync would succeed without writing them.
 */
export async function syncSegmentFile(
  core: LogCore,
  file: FileHandle,
  writer: Pick<JournalingWriter, 'fail'>,
): Promise<void> {
  const segment = core.segments.findLast(({ logPath }) => logPath === file.path)
  const sizeBytes = segment?.sizeBytes ?? 0
  await core.options.flusher
    .run(() => file.datasync())
    .catch((cause: unknown) => {
      throw writer.fail(cause)
    })
  if (segment !== undefined) segment.syncedBytes = sizeBytes
}
