/**
 * A simulated disk. It tracks which writes were submitted and which are durable, and decides which survive a crash.
 *
 * Invariant: writes become durable in order, so `durable` is an earlier state of `written`.
 * Invariant: a crash leaves `durable` plus a prefix of the writes in flight, the last of which may be torn.
 *
 * Log and hard state are in different files, so term and vote may be ahead of the log or behind it. A request that
 * needs no sync counts as done before it is durable, and may be lost. With `memoryAcks`, entries are acknowledged
 * without an fsync. "Durable" then means that they survive a process crash; a power loss may still lose them.
 */
import { invariant } from '../../core/invariant.ts'
import type { PersistRequest } from '../../core/ready.ts'
import type { HardState } from '../../core/storage.ts'
import type { MemoryStorage } from '../../memory-storage.ts'
import type { Random } from './random.ts'

/** One node's disk. The payload of an entry is the number of its proposal. */
export class SimDisk {
  /** Everything handed to the disk. */
  readonly written: MemoryStorage<number>
  /** Everything reported as durable. With `memoryAcks`, only the entries before `#syncedEnd` have been synced. */
  readonly durable: MemoryStorage<number>
  #queue: PersistRequest<number>[] = []
  #syncingWriteCount = 0
  /** The latest hard state from a write that needed no sync. It becomes durable with the next sync. */
  #unsyncedHardState: HardState | null = null
  /** Whether entries are reported as durable without an fsync, so that a power loss may lose them. */
  readonly #memoryAcks: boolean
  /** End of the part of the log that is guaranteed to survive a power loss. */
  #syncedEnd: number

  constructor(content: MemoryStorage<number>, memoryAcks: boolean, syncedEnd: number = content.endPosition()) {
    this.durable = content
    this.written = content.clone()
    this.#memoryAcks = memoryAcks
    this.#syncedEnd = Math.min(syncedEnd, content.endPosition())
  }

  /** True while a sync is in flight. */
  get isSyncing(): boolean {
    return this.#syncingWriteCount > 0
  }

  /** True if something waits to be synced. */
  get hasPendingWrites(): boolean {
    return this.#queue.length > 0
  }

  /** Whether a power loss would lose entries that were reported as durable. */
  get hasAcknowledgedUnsyncedEntries(): boolean {
    return this.#memoryAcks && this.durable.endPosition() > this.#syncedEnd
  }

  /** Accepts a write, which becomes durable later. */
  submit(request: PersistRequest<number>): void {
    this.written.write(request)
    this.#queue.push(request)
  }

  /**
   * Begins a sync. It covers all waiting writes if `all` is set, otherwise the oldest write and the writes directly
   * after it that need no sync.
   */
  beginSync(all: boolean): void {
    let count = all ? this.#queue.length : 1
    while (count < this.#queue.length && !this.#queue[count]!.mustSync) count++
    this.#syncingWriteCount = count
  }

  /** Ends the sync. Returns the writes that it covered, oldest first. */
  endSync(): PersistRequest<number>[] {
    const done = this.#queue.splice(0, this.#syncingWriteCount)
    this.#syncingWriteCount = 0
    return done
  }

  /** Makes one completed write durable; to be called for each, in order. */
  makeDurable(request: PersistRequest<number>): void {
    if (!request.mustSync) {
      if (request.hardState !== null) this.#unsyncedHardState = request.hardState
      return
    }
    if (this.#unsyncedHardState !== null) this.durable.hardState = this.#unsyncedHardState
    this.#unsyncedHardState = null
    this.durable.write(request)
    const mustSurvivePowerLoss = request.snapshot !== null || request.entries.some(({ kind }) => kind === 'config')
    if (mustSurvivePowerLoss) this.#syncedEnd = this.durable.endPosition()
    else if (request.truncateTo !== null) this.#syncedEnd = Math.min(this.#syncedEnd, request.truncateTo)
  }

  /** Simulates a power loss: like {@link crash}, but entries that were acknowledged from memory may also be lost. */
  losePower(random: Random, survivalProbability: number): SimDisk {
    const surviving = this.crash(random, survivalProbability).durable
    const start = surviving.startPosition()
    const end = surviving.endPosition()
    const guaranteedEnd = Math.min(Math.max(start, this.#syncedEnd), end)
    surviving.truncateTo(surviving.boundaryAtOrBelow(random.between(guaranteedEnd, end)))
    surviving.isRecovering ||= this.hasAcknowledgedUnsyncedEntries
    const { hardState } = surviving
    // Only synced entries are recorded as committed, so the stored commit position cannot exceed the surviving log.
    if (hardState !== null)
      surviving.hardState = { ...hardState, commit: Math.min(hardState.commit, surviving.endPosition()) }
    return new SimDisk(surviving, this.#memoryAcks)
  }

  /** Clears the recovery flag, because the node has recovered its acknowledged entries or has become leader. */
  markRecovered(): void {
    this.durable.isRecovering = false
    this.written.isRecovering = false
  }

  /**
   * Simulates a crash. Returns the disk that the node sees after its restart.
   *
   * @param survivalProbability probability that each write in flight survives; the first that does not may be torn.
   */
  crash(random: Random, survivalProbability: number): SimDisk {
    const surviving = this.durable.clone()
    if (this.#unsyncedHardState !== null && random.chance(survivalProbability))
      surviving.hardState = this.#unsyncedHardState
    let hardStateOnDisk = surviving.hardState
    for (const request of this.#queue) {
      if (!random.chance(survivalProbability)) break
      hardStateOnDisk = request.hardState ?? hardStateOnDisk
    }
    for (const request of this.#queue) {
      if (random.chance(survivalProbability)) {
        surviving.write(request)
        continue
      }
      if (random.chance(survivalProbability)) tear(surviving, request, random)
      break
    }
    surviving.hardState = repairHardState(hardStateOnDisk, surviving)
    return new SimDisk(surviving, this.#memoryAcks, this.#syncedEnd)
  }
}

/** Tears an unfinished write: only some of its entries survive. */
function tear(surviving: MemoryStorage<number>, request: PersistRequest<number>, random: Random): void {
  if (request.snapshot !== null) return
  const keptCount = random.below(request.entries.length + 1)
  surviving.write({ ...request, entries: request.entries.slice(0, keptCount), hardState: null })
}

/**
 * Repairs the hard state at startup, as a storage that keeps log and hard state separately must.
 *
 * - Term and vote may be ahead of the log, and are kept.
 * - If the last entry has a later term than the stored one, that term is adopted without a vote. The term arrived
 *   together with the entry, so no vote in it can have been sent.
 * - The commit position is never taken from a write whose entries were lost.
 */
function repairHardState(hardStateOnDisk: HardState | null, surviving: MemoryStorage<number>): HardState | null {
  const logTerm = surviving.termAt(surviving.endPosition())
  invariant(typeof logTerm === 'number', 'the term of the last log entry must be known')
  const { hardState } = surviving
  const newest =
    hardStateOnDisk !== null && hardStateOnDisk.term >= (hardState?.term ?? 0) ? hardStateOnDisk : hardState
  if (newest === null && logTerm === 0) return null
  const { term, vote } = newest ?? { term: 0, vote: null }
  const commit = hardState?.commit ?? 0
  return logTerm > term ? { term: logTerm, vote: null, commit } : { term, vote, commit }
}
