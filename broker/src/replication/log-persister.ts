/**
 * Executes the persist requests of one Raft group. Entries go to the log; term, vote and membership go to the group's
 * stored state.
 *
 * Entries are appended at once, and the commit loop flushes those of a round together. Requests are reported to the
 * node in order, each when it is fully durable. A full disk delays requests; any other failure is final. Requests that
 * truncate the log or change the membership are *exclusive*: they wait for all earlier ones.
 *
 * A new commit position does not cause a write. It is stored with the next term or vote, and at close. After a restart
 * the node learns the current commit position from the leader.
 * Invariant: a commit position is stored only after the log below it is durable. Otherwise, after a crash, entries that
 * should have been truncated could look committed. Term and vote may be ahead of the log.
 * Invariant: a membership change is stored before its entry is in the log. The commit position of its request is stored
 * before the request is reported. A restarted node therefore misses at most one committed change.
 */

import type { Entry, HardState, PersistRequest, Position } from 'raft-ts'
import type { FlushListener } from '../log/log-writer.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { EntryBatches } from './entry-codec.ts'
import type { PersistBacklog } from './persist-backlog.ts'
import { type RaftGroupState, resetLogTo } from './raft-group-state.ts'
import { endOffsetAt } from './raft-ids.ts'
import { decodeSnapshotData } from './snapshot-data.ts'

export interface LogPersisterOptions {
  readonly log: PartitionLog
  readonly state: RaftGroupState
  readonly batches: EntryBatches
  readonly node: PersistedNode
  readonly backlog: PersistBacklog
}

/** The node whose requests are persisted. */
export interface PersistedNode {
  /** End of the entries that are committed and that this node has persisted. */
  durableCommit(): Position
  /** Called when the stored state has been updated from a snapshot, before the log is reset. */
  onResetStored(): void
  /** Called after the log was truncated, or reset to `resetTo`, and before the request's entries are appended. */
  onTruncationDone(resetTo: Position | null): void
  /** Called when the request is durable, in the order of {@link LogPersister.submit}. */
  onPersisted(request: PersistRequest<Buffer>): void
  /** Called once, after which nothing is reported. */
  onStorageFailed(error: unknown): void
}

/** Limit on appended but unflushed bytes. It allows several group commits, so that the disk never idles. */
const UNFLUSHED_BYTES_MAX = 16 * 1024 * 1024
/** The approximate memory of a request and its responses. While a disk hangs, even requests without entries add up. */
const REQUEST_OVERHEAD_BYTES = 1024

interface QueuedRequest {
  readonly request: PersistRequest<Buffer>
  readonly sizeBytes: number
  /** The offset up to which the log must be flushed; 0 if the request does not wait for that. */
  endOffset: number
  /** Whether the request waits for anything else, such as the stored state. */
  isStoring: boolean
}

export class LogPersister implements FlushListener {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  readonly #batches: EntryBatches
  readonly #node: PersistedNode
  readonly #backlog: PersistBacklog
  /** The bytes that this log contributes to the backlog. */
  #backlogBytes = 0
  /** The requests that are not reported yet, oldest first. */
  readonly #queued: QueuedRequest[] = []
  #queuedBytes = 0
  /** How many of them have been started, and their size. */
  #startedCount = 0
  #startedBytes = 0
  /** Set while an exclusive request changes the log, during which nothing may be appended. */
  #isExclusiveRunning = false
  #hasFailed = false
  #isClosing = false
  #isClosed = false
  /** Wakes {@link close}. */
  #onProgress: (() => void) | null = null
  /** Wakes an exclusive request that waits for disk space. */
  #onResumed: (() => void) | null = null
  /** Hard state of the last request that was started. */
  #latestHardState: HardState | null

  constructor({ log, state, batches, node, backlog }: LogPersisterOptions) {
    this.#backlog = backlog
    this.#log = log
    this.#state = state
    this.#batches = batches
    this.#node = node
    this.#latestHardState = state.row.hardState
  }

  /** Whether the broker's backlog is full. A log with no part in it may still take entries, so that none starves. */
  get isBacklogged(): boolean {
    return this.#backlogBytes > 0 && this.#backlog.isFull
  }

  /** Queues a request. The log takes ownership of its entries. */
  submit(request: PersistRequest<Buffer>): void {
    const sizeBytes = memoryOf(request)
    this.#queued.push({ request, sizeBytes, endOffset: 0, isStoring: false })
    this.#queuedBytes += sizeBytes
    this.#updateBacklog()
    this.resume()
  }

  /** Starts the queued requests that can run, for example after disk space was freed. */
  resume(): void {
    this.#onResumed?.()
    while (this.#mayStartNext()) this.#start(this.#queued[this.#startedCount++]!)
  }

  onFlushed(): void {
    this.#reportPersisted()
  }

  onFlushFailed(error: unknown): void {
    if (this.#hasFailed || this.#startedCount === 0) return
    this.#hasFailed = true
    this.#updateBacklog()
    this.#onProgress?.()
    this.#node.onStorageFailed(error)
  }

  /** Called when the disk is full, so that {@link close} stops waiting for running flushes. */
  notifyDiskFull(): void {
    this.#onProgress?.()
  }

  /** Waits for running flushes and stores the commit position. Requests delayed by a full disk are abandoned. */
  async close(): Promise<void> {
    const [state, log] = [this.#state, this.#log]
    const { writeStall } = state
    this.#isClosing = true
    this.#onResumed?.()
    this.#updateBacklog()
    let stopListening: () => void = () => undefined
    const storeStalled = new Promise<void>((resolve) => {
      stopListening = writeStall.onStall(resolve)
    })
    while (this.#startedCount > 0 && !this.#hasFailed && !this.#isDiskFull() && writeStall.stalledBy === null) {
      const progress = new Promise<void>((resolve) => {
        this.#onProgress = resolve
      })
      await Promise.race([progress, storeStalled])
    }
    // With `flush.policy=replicated` the end of the log may be in the page cache only.
    if (log.state.kind === 'open' && !this.#hasFailed) await log.sync()
    if (writeStall.stalledBy === null) await Promise.race([this.#storeCommit(), storeStalled])
    stopListening()
    this.#isClosed = true
    // Reject later updates, which could overwrite the row of a replica that is opened afterwards.
    state.close()
  }

  async #storeCommit(): Promise<void> {
    const [state, log] = [this.#state, this.#log]
    const { hardState, flushedEnd, memoryBoot } = state.row
    if (hardState === null || this.#hasFailed) return
    const latest = { ...hardState, commit: this.#durableCommit(hardState) }
    const isSynced = log.state.kind === 'open' && log.flushedEndOffset === log.logEndOffset
    // `memoryBoot` is set while acknowledged entries may exist only in memory. It holds the host's boot id.
    const mustClearBoot = memoryBoot && isSynced && state.memoryBootAtClose === null
    if (latest.commit === hardState.commit && flushedEnd === log.flushedEndOffset && !mustClearBoot) return
    const change = { hardState: latest, flushedEnd: log.flushedEndOffset, ...(mustClearBoot && { memoryBoot: null }) }
    // Errors are ignored, because this write only saves work at the next startup and must not keep the log open.
    await state.update(change).catch(() => undefined)
  }

  /**
   * Stores the log's flushed end. Durable when it resolves.
   *
   * Does nothing during a truncation or reset, because those first lower the stored end. Call it only while the store
   * accepts writes, because otherwise waiting calls would accumulate without limit.
   */
  async storeFlushedEnd(): Promise<void> {
    const [state, log] = [this.#state, this.#log]
    if (this.#isExclusiveRunning || this.#hasFailed || log.flushedEndOffset <= state.row.flushedEnd) return
    const stored = state.row.hardState
    // After a crash, the commit position shows whether a leader has lost records (partition/log-comparison.ts).
    const hardState = stored && { ...stored, commit: this.#durableCommit(stored) }
    await state.update({ flushedEnd: log.flushedEndOffset, hardState })
  }

  #updateBacklog(): void {
    const bytes = this.#hasFailed || this.#isClosing ? 0 : this.#queuedBytes
    this.#backlog.add(bytes - this.#backlogBytes)
    this.#backlogBytes = bytes
  }

  #isDiskFull(): boolean {
    return this.#log.state.kind === 'disk-full'
  }

  #mayStartNext(): boolean {
    const next = this.#queued[this.#startedCount]
    if (next === undefined || this.#hasFailed || this.#isClosed || this.#isExclusiveRunning || this.#isDiskFull())
      return false
    return this.#startedCount === 0 || (this.#startedBytes < UNFLUSHED_BYTES_MAX && !isExclusive(next.request))
  }

  #start(queued: QueuedRequest): void {
    const { request } = queued
    this.#startedBytes += queued.sizeBytes
    if (isExclusive(request)) {
      this.#awaitStoring(queued, this.#persistExclusive(request))
      return
    }
    const hardStateStored = this.#storeHardState(request)
    // A request with nothing to write is reported later too, because the node is still building its Ready.
    if (hardStateStored !== null || (request.entries.length === 0 && this.#startedCount === 1))
      this.#awaitStoring(queued, hardStateStored ?? Promise.resolve())
    if (request.entries.length === 0) return
    queued.endOffset = request.entries.at(-1)!.end
    try {
      this.#append(request.entries)
      this.#log.flushTo(this)
    } catch (error) {
      this.#awaitStoring(queued, Promise.reject(error))
    }
  }

  #append(entries: readonly Entry<Buffer>[]): void {
    this.#log.append(entries.map((entry) => this.#batches.of(entry)))
  }

  #awaitStoring(queued: QueuedRequest, storing: Promise<void>): void {
    queued.isStoring = true
    storing.then(
      () => {
        queued.isStoring = false
        this.#reportPersisted()
      },
      (error: unknown) => this.onFlushFailed(error),
    )
  }

  #reportPersisted(): void {
    while (this.#startedCount > 0 && !this.#hasFailed) {
      const { request, sizeBytes, endOffset, isStoring } = this.#queued[0]!
      if (isStoring || endOffset > this.#log.acknowledgedEnd) break
      this.#queued.shift()
      this.#startedCount--
      this.#startedBytes -= sizeBytes
      this.#queuedBytes -= sizeBytes
      this.#node.onPersisted(request)
    }
    this.#updateBacklog()
    this.#onProgress?.()
    this.resume()
  }

  /** Truncates the log, resets it to the leader's log start, or changes the membership, while no other flush runs. */
  async #persistExclusive(request: PersistRequest<Buffer>): Promise<void> {
    const [log, state] = [this.#log, this.#state]
    const { truncateTo, snapshot, entries, hardState } = request
    this.#isExclusiveRunning = true
    try {
      if (truncateTo !== null) {
        await state.update({
          ...this.#takeHardStateChange(request),
          flushedEnd: Math.min(state.row.flushedEnd, truncateTo),
        })
        await log.truncateTo(endOffsetAt(truncateTo), { replay: true })
        this.#node.onTruncationDone(null)
        await state.truncateMembershipChanges(truncateTo)
      } else await this.#storeHardState(request)
      if (snapshot !== null) await this.#reset(snapshot)
      if (changesMembers(request)) await state.storeMembershipChanges(entries)
      // The disk may have filled up while the state was stored.
      while (this.#isDiskFull() && !this.#isClosing) await this.#resumed()
      if (entries.length > 0) this.#append(entries)
    } finally {
      this.#isExclusiveRunning = false
    }
    if (entries.length > 0) await log.flush()
    if (changesMembers(request)) await this.#sync()
    const stored = state.row.hardState
    if (hardState === null || stored === null) return
    const commit = Math.min(hardState.commit, log.flushedEndOffset)
    if (commit > stored.commit) await state.update({ hardState: { ...stored, commit } })
  }

  async #resumed(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#onResumed = resolve
    })
    this.#onResumed = null
  }

  /** Syncs the log, because membership changes must never exist only in memory. */
  async #sync(): Promise<void> {
    const log = this.#log
    if (log.flushedEndOffset === log.logEndOffset) return
    await log.sync()
    if (log.state.kind === 'failed') throw log.state.error
  }

  async #reset(snapshot: NonNullable<PersistRequest<Buffer>['snapshot']>): Promise<void> {
    const [log, state] = [this.#log, this.#state]
    const { position, term, confState, confPosition, data } = snapshot
    const conf = { confState, confPosition, pending: [] }
    const resetTo = { position, term, ...(Buffer.isBuffer(data) && { data: data.toString('base64') }) }
    const pointer = decodeSnapshotData(data)?.pointer
    // After a crash between these steps, startup empties the log, so the new membership never applies to the old log.
    await state.update({ conf, resetTo, flushedEnd: 0, ...(pointer && { remote: { pointer, isShared: true } }) })
    this.#node.onResetStored()
    await resetLogTo(log, resetTo)
    this.#node.onTruncationDone(position)
    await state.update({ resetTo: null, flushedEnd: position })
  }

  /** Stores the request's term and vote, unless they are already stored. */
  #storeHardState(request: PersistRequest<Buffer>): Promise<void> | null {
    const [state, log] = [this.#state, this.#log]
    const changed = this.#takeHardStateChange(request)
    return changed === null ? null : state.update({ ...changed, flushedEnd: log.flushedEndOffset })
  }

  #takeHardStateChange({ hardState }: PersistRequest<Buffer>): { readonly hardState: HardState } | null {
    this.#latestHardState = hardState ?? this.#latestHardState
    const stored = this.#state.row.hardState
    const latest = this.#latestHardState
    if (latest === null || (latest.term === stored?.term && latest.vote === stored.vote)) return null
    return { hardState: { ...latest, commit: this.#durableCommit(stored) } }
  }

  #durableCommit(stored: HardState | null): Position {
    // With `flush.policy=replicated` acknowledged entries may be in memory only.
    return Math.max(stored?.commit ?? 0, Math.min(this.#node.durableCommit(), this.#log.flushedEndOffset))
  }
}

/** Whether the request removes entries or changes the members. */
function isExclusive(request: PersistRequest<Buffer>): boolean {
  return request.truncateTo !== null || request.snapshot !== null || changesMembers(request)
}

function changesMembers({ entries }: PersistRequest<Buffer>): boolean {
  return entries.some(({ kind }) => kind === 'config')
}

function memoryOf({ entries }: PersistRequest<Buffer>): number {
  let sizeBytes = REQUEST_OVERHEAD_BYTES
  for (const entry of entries) sizeBytes += entry.bytes
  return sizeBytes
}
