/**
 * Keeps the key index of one replica: verifies the stored rows, follows the committed log, and rebuilds them.
 *
 * Rows are never updated for compaction or retention, because readers confirm each offset in the log. Once most of them
 * point to removed records, a second set is built from the log beside the first, and replaces it.
 */
import { isStratalogError, messageOf, partitionForKey, StratalogError } from '@stratalog/proto'
import { iterateBatches, type LogRecord, lacksTombstones } from '@stratalog/proto/records'
import type { KeyPath } from '../partition/key-path.ts'
import type { Partition } from '../partition/partition.ts'
import { keyFingerprint } from '../partition/proposed-keys.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { Listeners } from '../runtime/listeners.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { KeyIndexStore } from '../storage/key-index-storage.ts'
import type { BatchMaps } from './batch-maps.ts'
import { deleteRows, IndexMismatchError, IndexRows } from './index-rows.ts'
import type { RecordCache } from './record-cache.ts'
import { checksumOf, recordsOf, visitBatch } from './record-reads.ts'

/** What the key indexes of a broker share. */
export interface IndexContext {
  readonly cache: RecordCache
  readonly maps: BatchMaps
  readonly lookups: ReadPermits
  readonly builds: ReadPermits
  readonly verifications: Semaphore
  /** An index is rebuilt once most of its records are gone, and at least this many bytes of them. */
  readonly garbageBytesMin: number
  /** False while the disk is nearly full. */
  readonly hasDiskSpace: () => boolean
  readonly clock: Clock
  readonly logger: EventLog
}

/** Bounds the batches in memory. Reads from the bucket have their own permits, so that its outage delays no others. */
export class ReadPermits {
  readonly #disk: Semaphore
  readonly #bucket: Semaphore

  constructor(count: number) {
    this.#disk = new Semaphore(count)
    this.#bucket = new Semaphore(count)
  }

  run<Result>(partition: Partition, offset: number, read: () => Promise<Result>): Promise<Result> {
    return (offset < partition.localStartOffset ? this.#bucket : this.#disk).run(read)
  }
}

const READ_BYTES = 512 * 1024
/** Bounds the time for which one write blocks the event loop. */
const RECORDS_PER_WRITE = 1000

interface ApplyTarget {
  readonly partition: Partition
  readonly partitionCount: number
  readonly isCompacted: boolean
  readonly rows: IndexRows
  readonly signal: AbortSignal
  /** Called in the same step in which `rows.checkpoint` advances, with the new offsets of each fingerprint. */
  readonly onApplied: (added: ReadonlyMap<string, readonly number[]>) => void
}

const ROW_FORMAT = 1
/** Records are collected for this long, unless a request waits for them. */
const APPLY_INTERVAL_MS = 500
const RETRY_MS = 1000
const GARBAGE_CHECK_INTERVAL_MS = 10_000
const VERIFY_INTERVAL_MS = 24 * 3600 * 1000
/** An index that lags by more offsets than this does not use the disk reserve. */
const SMALL_LAG = 100_000

/** The prefix of all rows of a partition. */
export function indexPrefix(topicId: string, partition: number): string {
  return `${topicId}-${partition}/`
}

export class PartitionIndex {
  readonly partition: Partition
  readonly path: KeyPath
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** Why the index makes no progress; null if it does. */
  failure: string | null = null
  readonly #context: IndexContext
  readonly #source: string
  readonly #changes = new Listeners()
  readonly #closed = new AbortController()
  /** Aborts with the error after which the rows must not be used. */
  #attempt = new AbortController()
  #rows: IndexRows | null = null
  /** Rows that have caught up, and wait to replace the present ones. */
  #successor: IndexRows | null = null
  /** The greatest end for which a request has waited. */
  #wantedEnd = 0

  constructor(partition: Partition, path: KeyPath, context: IndexContext) {
    this.partition = partition
    this.path = path
    this.topicId = partition.topicId.toString('hex')
    this.#context = context
    this.#source = `${ROW_FORMAT} ${path.partitionCount} ${partition.recoveryEpoch}`
  }

  /** Null until they are verified, and if the log has regained records that they lack, such as from the bucket. */
  get rows(): IndexRows | null {
    const rows = this.#rows
    return rows !== null && rows.checkpoint.startOffset <= this.path.startOffset ? rows : null
  }

  /** Neither retention nor compaction has removed a record from this offset on. */
  get completeFrom(): number {
    return Math.max(this.path.startOffset, this.path.cleanedEnd, this.rows?.checkpoint.compactedEnd ?? 0)
  }

  /** Committed offsets that are not applied yet. */
  get lag(): number {
    return Math.max(0, this.partition.lastStableOffset - (this.rows?.checkpoint.appliedEnd ?? this.path.startOffset))
  }

  /** Returns the rows if they cover the log below `endOffset`. */
  rowsAt(endOffset: number): IndexRows | null {
    const { rows } = this
    return rows !== null && rows.checkpoint.appliedEnd >= endOffset ? rows : null
  }

  /** Resolves when {@link rowsAt} has a result, at the timeout, or when the index closes. */
  whenApplied(endOffset: number, timeoutMs: number): Promise<void> {
    this.#wantedEnd = Math.max(this.#wantedEnd, endOffset)
    this.#changes.notify()
    return this.#until(() => this.rowsAt(endOffset) !== null, timeoutMs, this.#closed.signal)
  }

  /** Stops using the rows. After an IndexMismatchError they are rebuilt; {@link run} rejects with any other error. */
  fail(error: unknown): void {
    this.#rows = null
    this.#attempt.abort(error)
    this.#changes.notify()
  }

  close(): void {
    this.#closed.abort()
    this.fail(this.#closed.signal.reason)
  }

  /** Resolves after {@link close}, when it no longer uses the store. Errors: StoreError. */
  async run(store: KeyIndexStore): Promise<void> {
    const { topic, partition } = this.partition
    const stopListening = this.partition.onAdvance(() => this.#changes.notify())
    try {
      for (let usesStored = true; !this.#closed.signal.aborted; usesStored = false) {
        this.#attempt = new AbortController()
        const { signal } = this.#attempt
        const tasks = [
          this.#open(store, usesStored, signal).then(() => this.#follow(signal)),
          this.#maintain(store, signal),
        ]
        await Promise.all(tasks.map((task) => task.catch((error: unknown) => this.fail(error))))
        if (this.#closed.signal.aborted) return
        if (!(signal.reason instanceof IndexMismatchError)) throw signal.reason
        this.#context.logger.warn({ topic, partition, reason: signal.reason.message }, 'rebuilding a key index')
      }
    } finally {
      stopListening()
    }
  }

  /** The prefixes of the two sets of rows. */
  get #prefixes(): string[] {
    const prefix = indexPrefix(this.topicId, this.partition.partition)
    return [`${prefix}a`, `${prefix}b`]
  }

  async #open(store: KeyIndexStore, usesStored: boolean, signal: AbortSignal): Promise<void> {
    this.#successor = null
    const found = usesStored ? await Promise.all(this.#prefixes.map((prefix) => IndexRows.open(store, prefix))) : []
    const [stored] = found
      .filter((rows) => rows !== null)
      .sort((a, b) => b.checkpoint.appliedEnd - a.checkpoint.appliedEnd)
    if (stored !== undefined) {
      await this.#context.verifications.run(() => stored.verify(signal))
      await this.#retrying(() => this.#checkAncestry(stored, signal), signal)
    }
    for (const prefix of this.#prefixes) if (prefix !== stored?.prefix) await deleteRows(store, prefix, signal)
    signal.throwIfAborted()
    this.#rows = stored ?? IndexRows.create(store, this.#prefixes[0]!, this.#source, this.path.startOffset)
    this.#changes.notify()
  }

  /** Offsets repeat after a recovery or a restore from a snapshot, so the log must still have the last applied record. */
  async #checkAncestry({ checkpoint: { source, appliedEnd, last } }: IndexRows, signal: AbortSignal): Promise<void> {
    const { partition, path } = this
    if (source !== this.#source || last === null) throw new IndexMismatchError('it was built from another log')
    await this.#until(() => partition.committedEnd >= appliedEnd || path.endOffset < appliedEnd, null, signal)
    signal.throwIfAborted()
    if (partition.committedEnd < appliedEnd) throw new IndexMismatchError('it is ahead of the log')
    let isSame = false
    const compare = (): Promise<number> =>
      visitBatch(partition, last.offset, (record) => {
        isSame = record.offset === last.offset && checksumOf(record) === last.checksum
        return false
      })
    await this.#context.builds.run(partition, last.offset, compare)
    if (!isSame) throw new IndexMismatchError('the log no longer has its last record')
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const isUrgent = (): boolean => this.#successor !== null || this.rowsAt(this.#wantedEnd) === null
    for (;;) {
      await this.#until(() => this.lag > 0 || this.rows === null || this.#successor !== null, null, signal)
      await this.#until(isUrgent, this.lag > SMALL_LAG ? 0 : APPLY_INTERVAL_MS, signal)
      signal.throwIfAborted()
      const rows = this.#successor ?? this.rows
      if (rows === null) throw new IndexMismatchError('the log begins before it')
      await this.#catchUp(rows, signal)
      if (rows !== this.#successor) continue
      signal.throwIfAborted()
      this.#rows = rows
      this.#successor = null
      this.#changes.notify()
    }
  }

  async #maintain(store: KeyIndexStore, signal: AbortSignal): Promise<void> {
    const { clock, verifications } = this.#context
    for (let verifiedMs = clock.monotonicMs(); ;) {
      await this.#until(() => false, GARBAGE_CHECK_INTERVAL_MS, signal)
      signal.throwIfAborted()
      const { rows } = this
      if (rows !== null && this.#isMostlyGarbage(rows)) {
        const prefix = this.#prefixes.find((each) => each !== rows.prefix)!
        const successor = IndexRows.create(store, prefix, this.#source, this.path.startOffset)
        do await this.#catchUp(successor, signal)
        while (this.partition.lastStableOffset - successor.checkpoint.appliedEnd > SMALL_LAG)
        this.#successor = successor
        this.#changes.notify()
        await this.#until(() => this.#successor === null, null, signal)
        await deleteRows(store, rows.prefix, signal)
      } else if (rows !== null && clock.monotonicMs() - verifiedMs >= VERIFY_INTERVAL_MS) {
        await verifications.run(() => rows.verify(signal))
        verifiedMs = clock.monotonicMs()
      }
    }
  }

  #isMostlyGarbage({ checkpoint: { startOffset, appliedEnd, appliedBytes } }: IndexRows): boolean {
    const { partition, path } = this
    const isLocal = partition.localStartOffset <= path.startOffset
    const retainedShare = (appliedEnd - path.startOffset) / (appliedEnd - startOffset)
    const liveBytes = isLocal ? partition.logBytes : appliedBytes * retainedShare
    return appliedBytes > 2 * liveBytes + this.#context.garbageBytesMin
  }

  /** Applies what is committed now. */
  async #catchUp(rows: IndexRows, signal: AbortSignal): Promise<void> {
    const { partition, path } = this
    const { builds, cache, hasDiskSpace } = this.#context
    const onApplied = (added: ReadonlyMap<string, readonly number[]>): void => {
      if (rows !== this.#rows) return
      for (const [fingerprint, offsets] of added) cache.dropBelow(rows.prefix + fingerprint, offsets.at(-1)!)
      path.proposed.onApplied(rows.checkpoint.appliedEnd)
      this.#changes.notify()
    }
    const target = {
      partition,
      partitionCount: path.partitionCount,
      isCompacted: path.isCompacted(),
      rows,
      signal,
      onApplied,
    }
    for (const endOffset = partition.lastStableOffset; rows.checkpoint.appliedEnd < endOffset;) {
      const { appliedEnd } = rows.checkpoint
      await this.#retrying(async () => {
        if (endOffset - appliedEnd > SMALL_LAG && !hasDiskSpace())
          throw new StratalogError('DISK_FULL', 'the disk is nearly full')
        await builds.run(partition, appliedEnd, () => applyBatches(target))
      }, signal)
      // A replica that is being reset to another offset has nothing to read yet.
      if (rows.checkpoint.appliedEnd === appliedEnd) await this.#until(() => false, RETRY_MS, signal)
    }
  }

  /** Repeats a step until the log or the bucket can be read. */
  async #retrying(step: () => Promise<void>, signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted()
      try {
        await step()
        this.failure = null
        return
      } catch (error) {
        if (!isStratalogError(error)) throw error
        this.failure = messageOf(error)
        await this.#until(() => false, RETRY_MS, signal)
      }
    }
  }

  /** Resolves when the condition holds, at the timeout, or when the signal aborts. */
  #until(isDone: () => boolean, timeoutMs: number | null, signal: AbortSignal): Promise<void> {
    if (signal.aborted || isDone()) return Promise.resolve()
    return new Promise((resolve) => {
      const finish = (): void => {
        stopListening()
        cancelTimer?.()
        resolve()
      }
      const cancelTimer = timeoutMs === null ? null : this.#context.clock.schedule(timeoutMs, finish)
      const stopListening = this.#changes.add(() => {
        if (signal.aborted || isDone()) finish()
      })
    })
  }
}

/** Applies one read. The read omits aborted records, and ends at the first open transaction. */
async function applyBatches(target: ApplyTarget): Promise<void> {
  const { partition, partitionCount, isCompacted, rows, signal, onApplied } = target
  const progress = { ...rows.checkpoint }
  const from = Math.max(progress.appliedEnd, partition.bounds().readableFrom)
  if (from > progress.appliedEnd) progress.startOffset = from
  const { chunks, nextOffset, sizeBytes } = await partition.readCommitted(from, READ_BYTES)
  progress.appliedBytes += sizeBytes
  const added = new Map<string, number[]>()
  let last: LogRecord | null = null
  let count = 0
  const write = async (appliedEnd: number): Promise<void> => {
    signal.throwIfAborted()
    if (last === null) rows.checkpoint = { ...progress, appliedEnd }
    else
      rows.checkpoint = await rows.add(added, {
        ...progress,
        appliedEnd,
        last: { offset: last.offset, checksum: checksumOf(last) },
      })
    onApplied(added)
    added.clear()
  }
  for (const chunk of chunks) {
    for (const { position, header } of iterateBatches(chunk)) {
      // A restore fills offsets without records with empty batches, which have no timestamp.
      const isFiller = header.maxTimestamp < 0 && !lacksTombstones(chunk, position) && !isCompacted
      if (header.recordCount <= header.lastOffsetDelta && !isFiller) progress.compactedEnd = header.lastOffset + 1
      for (const record of await recordsOf(chunk, position, header)) {
        const { key, offset } = record
        if (offset < from) continue
        last = record
        if (key !== null && partitionForKey(key, partitionCount) !== partition.partition)
          progress.misplacedOffset = offset
        else if (key !== null) {
          const fingerprint = keyFingerprint(key)
          if (added.get(fingerprint)?.push(offset) === undefined) added.set(fingerprint, [offset])
        }
        if (++count % RECORDS_PER_WRITE === 0) await write(offset + 1)
      }
    }
  }
  await write(nextOffset)
}
