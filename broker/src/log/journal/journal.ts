/**
 * A redo journal, shared by the logs of a data directory. An appending fdatasync costs about three
 * device writes for each log. One write of the journal makes the writes of all waiting logs durable.
 *
 * Segment files stay the only log: a write goes to its segment and is copied to the journal. Segments are synced in the
 * background before the ring wraps, and after a crash the journal is replayed into them before any log opens.
 *
 * ```
 *  no file ──many small syncs──> in use ──stop, idleness, any failure──> all segments synced or replayed ──> no file
 * ```
 * Invariant: an acknowledged entry stays in the file until its segment is synced, or the entry is replayed.
 * A log that cannot use the journal syncs its own file.
 */

import { dirname } from 'node:path'
import { mapConcurrently } from '@stratalog/proto'
import { JOURNAL_ID_BYTES } from '@stratalog/proto/segment-files'
import type { Clock } from '../../runtime/clock.ts'
import { type Semaphore, SerialQueue } from '../../runtime/semaphore.ts'
import type { CommitLoop } from '../commit-loop.ts'
import { JournalFile } from './journal-file.ts'
import { FAST_DISK_LIMITS, JOURNAL_LIMITS, type JournalLimits, limitsForDisk } from './journal-limits.ts'
import { type JournaledEnd, JournalReplay, type JournalReplayOptions } from './journal-replay.ts'
import { JournalRing, type QueuedEntry } from './journal-ring.ts'

/** A log whose active segment has bytes that are durable only in the journal. */
export interface JournalUser {
  /** Syncs those bytes in the segment, or else calls {@link Journal.abandon}. Never rejects. */
  syncSegment(): Promise<void>
}

export interface JournalOptions extends JournalReplayOptions {
  readonly flusher: Semaphore
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule' | 'every'>
  readonly randomBytes: (count: number) => Buffer
  readonly commitLoop: CommitLoop
  /** Waits with a timer that keeps the process alive, unlike the clock's, because a closing log may depend on it. */
  readonly sleep: (ms: number) => Promise<void>
  /** Limit on the logs that keep a segment file open for the journal. */
  readonly userCountMax: number
  /** Called before the file is created. Resolves to false if it must not be. */
  readonly prepare: () => Promise<boolean>
  /** Default: those for the disk's measured rate. */
  readonly limits?: JournalLimits | undefined
}

const DEMAND_WINDOW_MS = 5000
/** A slow volume allows few syncs. A tenth of the count suffices if they take this long together. */
const SLOW_DEMAND_SECONDS = 20
/** How long a write that nobody waits for may wait for others to share its frame. */
const BACKGROUND_DELAY_MS = 10
const PADDING_INTERVAL_MS = 500
const RETRY_MS = 5000
/** Few segments are synced at once, so that the journal's writes do not queue behind theirs. */
const CONCURRENT_SYNCS_MAX = 4

export class Journal {
  /** The size of all entries so far. */
  appendedBytes = 0
  #limits: JournalLimits
  readonly #options: JournalOptions
  readonly #file: JournalFile
  readonly #replay: JournalReplay
  /** Serializes the creation, replay and removal of the file. */
  readonly #changes = new SerialQueue()
  readonly #closing = new AbortController()
  /** With the bytes that each has appended since its last early sync began. */
  readonly #users = new Map<JournalUser, number>()
  /** Logs with an even load are due together, so these syncs take turns. */
  readonly #earlySyncs = new SerialQueue()
  readonly #queuedForSync = new Set<JournalUser>()
  #state: 'no-file' | 'creating' | 'in-use' | 'retired' = 'no-file'
  #ring: JournalRing | null = null
  #demand = { count: 0, sinceMs: 0, syncSeconds: 0 }
  #pausedUntilMs = 0
  /** The ring's head when the last entry was appended. */
  #lastUsedHead = 0
  #isSyncingSegments = false
  #isWriteScheduled = false
  /** Cancels the padding of a ring in use, or the retry for a retired one. */
  #cancelTimer: (() => void) | null = null

  constructor(options: JournalOptions) {
    this.#options = options
    this.#limits = options.limits ?? JOURNAL_LIMITS
    this.#file = new JournalFile(options.fileSystem, dirname(options.topicsDirectory))
    this.#replay = new JournalReplay(options, this.#file, this.#limits.capacityBytes)
  }

  /**
   * Replays the journal that a crash has left. Must complete before a log is opened. A log whose entries cannot be
   * written stays closed until they can. Errors: file system errors, if the journal cannot be read.
   */
  async start(): Promise<void> {
    const { logger, clock } = this.#options
    const startMs = clock.monotonicMs()
    if (!(await this.#replay.load())) return
    this.#state = 'retired'
    const { isCorrupt } = this.#replay
    if ((await this.#changes.run(() => this.#replayAndRemove())) && !isCorrupt)
      logger.info({ tookMs: Math.round(clock.monotonicMs() - startMs) }, 'the journal was replayed')
  }

  /** Whether the log in this directory may use the journal. The metadata log is read before the journal is replayed. */
  covers(directory: string): boolean {
    return dirname(directory) === this.#options.topicsDirectory
  }

  newToken(): string {
    return this.#options.randomBytes(JOURNAL_ID_BYTES).toString('hex')
  }

  get isInUse(): boolean {
    return this.#ring !== null
  }

  /** Whether a write of this size could be appended, now or once the journal exists. */
  fits(sizeBytes: number): boolean {
    const { entryBytesMax } = this.#ring === null ? (this.#options.limits ?? FAST_DISK_LIMITS) : this.#limits
    return sizeBytes <= entryBytesMax
  }

  /** Whether the log may {@link append} now. A refusal counts towards creating the journal. */
  admits(user: JournalUser): boolean {
    if (this.#state === 'no-file') this.#countDemand()
    return this.#ring !== null && (this.#users.size < this.#options.userCountMax || this.#users.has(user))
  }

  /** See {@link JournalRing.wakeAfterFrame}. */
  wakeAfterFrame(waiter: { wake(): void }): boolean {
    return this.#ring?.wakeAfterFrame(waiter) === true
  }

  /**
   * Copies a write. The log is a user until it calls {@link release} or {@link abandon}.
   * @param isAwaited whether an acknowledgement waits for it.
   */
  append(user: JournalUser, entry: QueuedEntry, isAwaited: boolean): void {
    const ring = this.#ring!
    const unsyncedBytes = (this.#users.get(user) ?? 0) + entry.sizeBytes
    this.#users.set(user, unsyncedBytes)
    if (unsyncedBytes >= this.#limits.unsyncedBytesMax) this.#syncEarly(user)
    this.#lastUsedHead = ring.head
    this.appendedBytes += entry.sizeBytes
    ring.append(entry)
    if (isAwaited) ring.requestWrite()
    else this.#writeSoon()
  }

  /** Called when all entries of the log are synced in its segment. */
  release(user: JournalUser): void {
    this.#users.delete(user)
  }

  /** Called for a log that has failed. Its entries are kept, and are replayed before it opens again. */
  abandon(user: JournalUser, token: string): void {
    this.#users.delete(user)
    if (this.#ring === null && this.#state !== 'retired') return
    this.#replay.keep(token)
    this.#retire(this.#limits.pauseMs)
  }

  /**
   * Must be called before a log is opened. Replays its entries, if that is still due.
   * @returns the end up to which a later replay may write; null if none will.
   * Errors: file system errors.
   */
  async prepareOpen(directory: string): Promise<JournaledEnd | null> {
    if (this.#state !== 'retired') return null
    return await this.#changes.run(async () =>
      this.#state === 'retired' ? await this.#replay.replayLog(directory) : null,
    )
  }

  /** Syncs the segments and deletes the file. Call it after the logs are closed. Never rejects. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#retire(0)
    await this.#changes.run(async () => this.#cancelTimer?.())
  }

  #countDemand(): void {
    const nowMs = this.#options.clock.monotonicMs()
    const syncSeconds = this.#options.flusher.times?.sum ?? 0
    if (nowMs - this.#demand.sinceMs > DEMAND_WINDOW_MS) this.#demand = { count: 0, sinceMs: nowMs, syncSeconds }
    const isSlow = syncSeconds - this.#demand.syncSeconds >= SLOW_DEMAND_SECONDS
    if (++this.#demand.count < this.#limits.demandCount / (isSlow ? 10 : 1) || nowMs < this.#pausedUntilMs) return
    this.#demand.count = 0
    this.#state = 'creating'
    void this.#changes.run(() => this.#create())
  }

  async #create(): Promise<void> {
    const { prepare, flusher, commitLoop, clock, logger } = this.#options
    const { capacityBytes } = this.#limits
    const { signal } = this.#closing
    try {
      if (signal.aborted || !(await prepare())) {
        this.#state = 'no-file'
        return
      }
      const id = this.newToken()
      await this.#file.create(id, capacityBytes, signal)
      const file = await this.#options.fileSystem.open(this.#file.path, { syncsSeparately: true, isDirect: true })
      try {
        this.#limits = this.#options.limits ?? (await limitsForDisk(file, clock))
        signal.throwIfAborted()
      } catch (error) {
        await file.close()
        throw error
      }
      const onHalfFull = (): void => void this.#makeRoom(ring)
      const onFailed = (error: unknown): void => this.#onFailed(error)
      const ring = new JournalRing({ file, id, capacityBytes, flusher, commitLoop, onHalfFull, onFailed })
      this.#ring = ring
      this.#state = 'in-use'
      this.#lastUsedHead = ring.head
      this.#startPadding(ring)
      logger.info(
        { path: this.#file.path, capacityBytes, entryBytesMax: this.#limits.entryBytesMax },
        'small writes now share the syncs of a journal',
      )
    } catch (error) {
      if (!signal.aborted) logger.warn({ err: error }, 'the journal could not be created: logs are synced separately')
      this.#pausedUntilMs = clock.monotonicMs() + this.#limits.pauseMs
      this.#state = 'retired'
      await this.#replayAndRemove()
    }
  }

  /** Keeps the ring moving under a light load, and deletes it once a whole lap has had no entry. */
  #startPadding(ring: JournalRing): void {
    const { capacityBytes, lapMs } = this.#limits
    let end = ring.head
    this.#cancelTimer = this.#options.clock.every(PADDING_INTERVAL_MS, () => {
      if (ring.head - this.#lastUsedHead >= capacityBytes) return this.#retire(0)
      end = Math.max(ring.head, end + (capacityBytes * PADDING_INTERVAL_MS) / lapMs)
      ring.padTo(end)
      void this.#checkFile(ring)
    })
  }

  /** Writes to a deleted or truncated file still succeed, but the segments can be synced before anything is lost. */
  async #checkFile(ring: JournalRing): Promise<void> {
    const sizeBytes = await this.#options.fileSystem.size(this.#file.path).catch(() => 0)
    if (sizeBytes <= this.#limits.capacityBytes && this.#ring === ring)
      this.#onFailed(new Error(`${this.#file.path} was deleted or truncated`))
  }

  #writeSoon(): void {
    if (this.#isWriteScheduled) return
    this.#isWriteScheduled = true
    void this.#options.sleep(BACKGROUND_DELAY_MS).then(() => {
      this.#isWriteScheduled = false
      this.#ring?.requestWrite()
    })
  }

  #syncEarly(user: JournalUser): void {
    if (this.#queuedForSync.has(user)) return
    this.#queuedForSync.add(user)
    void this.#earlySyncs.run(async () => {
      this.#queuedForSync.delete(user)
      if (!this.#users.has(user)) return
      this.#users.set(user, 0)
      await user.syncSegment()
    })
  }

  async #makeRoom(ring: JournalRing): Promise<void> {
    if (this.#isSyncingSegments) return
    this.#isSyncingSegments = true
    const end = ring.head
    await this.#syncSegments()
    this.#isSyncingSegments = false
    // An abandoned log has retired the ring, which then writes nothing more.
    ring.release(end)
  }

  async #syncSegments(): Promise<void> {
    await mapConcurrently(this.#users.keys(), CONCURRENT_SYNCS_MAX, (user) => user.syncSegment())
  }

  #onFailed(error: unknown): void {
    this.#options.logger.warn({ err: error }, 'the journal could not be written: logs are synced separately')
    this.#retire(this.#limits.pauseMs)
  }

  #retire(pauseMs: number): void {
    const ring = this.#ring
    if (ring === null) return
    this.#ring = null
    this.#state = 'retired'
    this.#pausedUntilMs = this.#options.clock.monotonicMs() + pauseMs
    this.#cancelTimer?.()
    const closed = ring.close()
    void this.#changes.run(async () => {
      await closed
      await this.#syncSegments()
      await this.#replayAndRemove()
    })
  }

  /** Returns false if the file is still needed, and then tries again later. Never rejects. */
  async #replayAndRemove(): Promise<boolean> {
    const { clock, logger } = this.#options
    try {
      await this.#replay.replayAndRemove()
      this.#state = 'no-file'
      return true
    } catch (error) {
      logger.warn({ err: error, path: this.#file.path }, 'the journal is kept until it can be replayed and deleted')
      if (!this.#closing.signal.aborted)
        this.#cancelTimer = clock.schedule(RETRY_MS, () => void this.#changes.run(() => this.#replayAndRemove()))
      return false
    }
  }
}
