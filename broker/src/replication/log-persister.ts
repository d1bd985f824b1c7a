/**
 * Executes the persist requests of one Raft group. Entries go to the log; term, vote and membership go to the group's
 * stored state.
 *
 * Group commit: requests that arrive during a flush share the next one. Once enough bytes are queued, they are appended
 * to the log without waiting for the running flush, so that the log always has enough data to write next. Requests are
 * reported to the node in order, each when it is fully durable. A full disk delays requests; any other failure is
 * final. Requests that truncate the log or change the membership are *exclusive*: they are flushed alone.
 *
 * A new commit position does not cause a write. It is stored with the next term or vote, and at close. After a restart
 * the node learns the current commit position from the leader.
 * Invariant: a commit position is stored only after the log below it is durable. Otherwise, after a crash, entries that
 * should have been truncated could look committed. Term and vote may be ahead of the log.
 * Invariant: a membership change is stored before its entry is in the log. The commit position of its request is stored
 * before the request is reported. A restarted node therefore misses at most one committed change.
 */

import type { HardState, PersistRequest, Position } from 'raft-ts'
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
  readonly backlog?: PersistBacklog | undefined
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

/** Approximate size of the entries that share a flush and are acknowledged together. */
const FLUSH_BYTES = 256 * 1024
/** Limit on appended but unflushed bytes. It allows several group commits, so that the disk never idles. */
const UNFLUSHED_BYTES_MAX = 16 * 1024 * 1024

interface QueuedRequest {
  readonly request: PersistRequest<Buffer>
  readonly sizeBytes: number
  /** Whether the request must be flushed alone. */
  readonly exclusive: boolean
}

export class LogPersister {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  readonly #batches: EntryBatches
  readonly #node: PersistedNode
  readonly #backlog: PersistBacklog | undefined
  /** The bytes that this log contributes to the backlog. */
  #backlogBytes = 0
  readonly #queued: QueuedRequest[] = []
  #queuedBytes = 0
  #runningFlushCount = 0
  #unflushedBytes = 0
  /** Set while an exclusive request changes the log, during which nothing may be appended. */
  #isExclusiveRunning = false
  /** Resolves when all started flushes have ended; never rejects. */
  #allFlushesDone: Promise<void> = Promise.resolve()
  #hasFailed = false
  #isClosing = false
  #isClosed = false
  #onDiskFull: (() => void) | null = null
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
    return this.#backlogBytes > 0 && this.#backlog?.isFull === true
  }

  /** Queues a request. The log takes ownership of its entries. */
  submit(request: PersistRequest<Buffer>): void {
    const sizeBytes = sizeOfEntries(request)
    this.#queued.push({ request, sizeBytes, exclusive: isExclusive(request) })
    this.#queuedBytes += sizeBytes
    this.#updateBacklog()
    this.resume()
  }

  /** Starts the queued requests that can run, for example after disk space was freed. */
  resume(): void {
    this.#onResumed?.()
    while (this.#mayBeginFlush()) this.#beginFlush()
  }

  /** Called when the disk is full, so that {@link close} stops waiting for running flushes. */
  notifyDiskFull(): void {
    this.#onDiskFull?.()
  }

  /** Waits for running flushes and stores the commit position. Requests delayed by a full disk are abandoned. */
  async close(): Promise<void> {
    const [state, log] = [this.#state, this.#log]
    const { writeStall } = state
    this.#isClosing = true
    this.#onResumed?.()
    this.#updateBacklog()
    const diskFull = new Promise<void>((resolve) => {
      this.#onDiskFull = resolve
    })
    let stopListening: () => void = () => undefined
    const storeStalled = new Promise<void>((resolve) => {
      stopListening = writeStall.onStall(resolve)
    })
    while (this.#runningFlushCount > 0 && !this.#isDiskFull() && writeStall.stalledBy === null) {
      await Promise.race([this.#allFlushesDone, diskFull, storeStalled])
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
    const bytes = this.#hasFailed || this.#isClosing ? 0 : this.#queuedBytes + this.#unflushedBytes
    this.#backlog?.add(bytes - this.#backlogBytes)
    this.#backlogBytes = bytes
  }

  #isDiskFull(): boolean {
    return this.#log.state.kind === 'disk-full'
  }

  #mayBeginFlush(): boolean {
    const first = this.#queued[0]
    if (first === undefined || this.#hasFailed || this.#isClosed || this.#isExclusiveRunning || this.#isDiskFull())
      return false
    if (this.#runningFlushCount === 0) return true
    if (first.exclusive) return false
    return this.#queuedBytes >= FLUSH_BYTES && this.#unflushedBytes < UNFLUSHED_BYTES_MAX
  }

  #beginFlush(): void {
    const { requests, sizeBytes, exclusive } = this.#takeQueued()
    this.#runningFlushCount++
    this.#unflushedBytes += sizeBytes
    // A failure is captured here and handled once the earlier flushes have ended.
    const persisting = exclusive ? this.#persistExclusive(requests[0]!) : this.#persist(requests)
    const outcome = persisting.then(
      () => null,
      (error: unknown) => ({ error }),
    )
    this.#allFlushesDone = this.#allFlushesDone.then(async () => {
      const failure = await outcome
      this.#runningFlushCount--
      this.#unflushedBytes -= sizeBytes
      if (this.#hasFailed) return
      if (failure === null) {
        this.#updateBacklog()
        for (const request of requests) this.#node.onPersisted(request)
        this.resume()
      } else {
        this.#hasFailed = true
        this.#updateBacklog()
        this.#node.onStorageFailed(failure.error)
      }
    })
  }

  /** Dequeues the requests for the next flush. */
  #takeQueued(): { requests: PersistRequest<Buffer>[]; sizeBytes: number; exclusive: boolean } {
    let count = 0
    let sizeBytes = 0
    for (const queued of this.#queued) {
      if (sizeBytes >= FLUSH_BYTES || (count > 0 && queued.exclusive)) break
      sizeBytes += queued.sizeBytes
      count++
      if (queued.exclusive) break
    }
    this.#queuedBytes -= sizeBytes
    const taken = this.#queued.splice(0, count)
    return { requests: taken.map(({ request }) => request), sizeBytes, exclusive: taken[0]!.exclusive }
  }

  async #persist(requests: readonly PersistRequest<Buffer>[]): Promise<void> {
    const [log, batches] = [this.#log, this.#batches]
    const hardStateStored = this.#storeHardState(requests)
    // Awaited below, after the log; this prevents an unhandled rejection.
    hardStateStored?.catch(() => undefined)
    try {
      let mustFlush = false
      for (const { entries } of requests) {
        if (entries.length === 0) continue
        log.append(entries.map((entry) => batches.of(entry)))
        mustFlush = true
      }
      if (mustFlush) await log.flush()
    } finally {
      await hardStateStored
    }
  }

  /** Truncates the log, resets it to the leader's log start, or changes the membership, while no other flush runs. */
  async #persistExclusive(request: PersistRequest<Buffer>): Promise<void> {
    const [log, batches, state] = [this.#log, this.#batches, this.#state]
    const { truncateTo, snapshot, entries, hardState } = request
    this.#isExclusiveRunning = true
    try {
      if (truncateTo !== null) {
        await state.update({
          ...this.#takeHardStateChange([request]),
          flushedEnd: Math.min(state.row.flushedEnd, truncateTo),
        })
        await log.truncateTo(endOffsetAt(truncateTo), { replay: true })
        this.#node.onTruncationDone(null)
        await state.truncateMembershipChanges(truncateTo)
      } else await this.#storeHardState([request])
      if (snapshot !== null) await this.#reset(snapshot)
      if (changesMembers(request)) await state.storeMembershipChanges(entries)
      // The disk may have filled up while the state was stored.
      while (this.#isDiskFull() && !this.#isClosing) await this.#resumed()
      if (entries.length > 0) log.append(entries.map((entry) => batches.of(entry)))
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

  /** Stores the newest term and vote of the requests, unless they are already stored. */
  #storeHardState(requests: readonly PersistRequest<Buffer>[]): Promise<void> | null {
    const [state, log] = [this.#state, this.#log]
    const changed = this.#takeHardStateChange(requests)
    return changed === null ? null : state.update({ ...changed, flushedEnd: log.flushedEndOffset })
  }

  #takeHardStateChange(requests: readonly PersistRequest<Buffer>[]): { readonly hardState: HardState } | null {
    for (const { hardState } of requests) this.#latestHardState = hardState ?? this.#latestHardState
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

function sizeOfEntries({ entries }: PersistRequest<Buffer>): number {
  let sizeBytes = 0
  for (const entry of entries) sizeBytes += entry.bytes
  return sizeBytes
}
