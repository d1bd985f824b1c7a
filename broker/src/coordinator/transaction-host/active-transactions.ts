/**
 * Serves the transactions of one `__transaction_state` partition for one leader term: requests, expiry and log
 * trimming.
 *
 * ```
 *   command -> TransactionShard (updated immediately) -> records -> log -> committed -> respond and send markers
 * ```
 * The in-memory state is ahead of the committed log, so every response waits for all earlier records to commit, even if
 * its request wrote none. If a batch fails, the owner discards the whole state (`onFailed`).
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { ReplicatedLog } from '../../replication/replicated-log.ts'
import { atCapacity } from '../../runtime/capacities.ts'
import { type Clock, MonotonicTime } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import type { EncodedRecord } from '../consumer-groups/record-codec.ts'
import { RecordAppender } from '../record-appender.ts'
import { encodeTransactionRecord } from '../transactions/transaction-codec.ts'
import type { TransactionRecord } from '../transactions/transaction-records.ts'
import type { Result, TransactionSummary } from '../transactions/transaction-requests.ts'
import type { TransactionShard } from '../transactions/transaction-shard.ts'
import type { EndCounts, Marker } from '../transactions/transaction-types.ts'

/** A synchronous operation on the shard's transactions. */
export type TransactionCommand<Response> = (shard: TransactionShard, nowMs: number) => Result<Response>

/** The partition operations that a coordinator needs in addition to its log. */
export interface TransactionStorage {
  /** The size of the log in bytes. */
  readonly logBytes: number
  /** Deletes the log below an offset on all replicas. */
  deleteBelow(offset: number): Promise<void>
}

export interface ActiveTransactionsOptions {
  /** A shard with all committed records applied. */
  readonly shard: TransactionShard
  readonly log: ReplicatedLog
  readonly storage: TransactionStorage
  readonly clock: Clock
  /** Allocates unused producer ids that map to this partition. */
  readonly newProducerIds: (count: number) => Promise<readonly number[]>
  /** Sends the markers of committed decisions to their participants. */
  readonly sendMarkers: (markers: readonly Marker[], from: ActiveTransactions) => void
  /** Called with the transactions that a command has ended, once its records are committed. */
  readonly onEnded: (counts: EndCounts) => void
  /** Called once if a batch was not committed, which invalidates the in-memory state. */
  readonly onFailed: (error: StratalogError) => void
  /** The live records are rewritten only once the log has grown by more than this since the last rewrite. */
  readonly logBytesMin: number
  readonly logger: EventLog
}

const TICK_MS = 1000
/** Limit on uncommitted record bytes; above it, requests fail with OVERLOADED. */
const PENDING_BYTES_MAX = 8 * 1024 * 1024
/** The number of producer ids allocated at a time, for new producers and those that have exhausted their epochs. */
const FRESH_ID_COUNT = 200
/** The live records are rewritten when the log has grown by this multiple of their size. */
const LOG_GROWTH_FACTOR = 4
const PRODUCERS_PER_REWRITE_BATCH = 500

export class ActiveTransactions {
  /** The leader epoch of this term. */
  readonly epoch: number
  readonly #options: ActiveTransactionsOptions
  readonly #time: MonotonicTime
  readonly #appender: RecordAppender<TransactionRecord>
  readonly #stopTicking: () => void
  #pendingIdRefill: Promise<boolean> | null = null
  #isRewriting = false
  /** Log size after the last rewrite. */
  #logBytesAfterRewrite = 0
  #endError: StratalogError | null = null
  /** Callbacks that reject pending leadership confirmations when the term ends. */
  readonly #confirmationRejecters = new Set<(error: StratalogError) => void>()

  constructor(options: ActiveTransactionsOptions) {
    const { log, clock, onFailed, shard } = options
    this.#options = options
    this.epoch = log.leaderEpoch
    this.#time = new MonotonicTime(clock)
    this.#appender = new RecordAppender(log, (record) => this.#encode(record), clock, onFailed)
    this.#stopTicking = clock.every(TICK_MS, () => this.#tick())
    const markers = shard.becomeLeader(this.#time.nowMs(), this.#time.offsets().expiryMs)
    if (markers.length > 0) options.sendMarkers(markers, this)
    void this.#refillIds()
  }

  /** Whether the term has ended or the in-memory state was discarded. */
  get isOver(): boolean {
    return this.#endError !== null
  }

  /**
   * Resolves when `count` unused producer ids are available, or an allocation has failed. A command that needs an id
   * then fails with a retriable error.
   */
  async ensureFreshIds(count: number): Promise<void> {
    while (this.#options.shard.freshIdCount < count && this.#endError === null) {
      if (!(await this.#refillIds())) return
    }
  }

  /**
   * Runs a command, and resolves when its records and all earlier ones are committed. Rejects with the command's error,
   * with OVERLOADED, or with the error passed to {@link end}.
   */
  async run<Response>(command: TransactionCommand<Response>): Promise<Response> {
    if (this.#endError !== null) throw this.#endError
    const { pendingBytes } = this.#appender
    if (pendingBytes > PENDING_BYTES_MAX) {
      const text = `${pendingBytes} bytes are waiting to be committed on this coordinator; the limit is ${PENDING_BYTES_MAX}`
      throw atCapacity('coordinator-backlog', new StratalogError('OVERLOADED', text))
    }
    const result = command(this.#options.shard, this.#time.nowMs())
    if (isStratalogError(result)) {
      await this.#appender.append([])
      throw result
    }
    const endCounts = this.#options.shard.takeEndCounts()
    await this.#appender.append(result.records)
    this.#options.onEnded(endCounts)
    if (result.needsLeadershipCheck === true && result.records.length === 0) await this.#confirmLeadership()
    if (result.markers.length > 0) this.#options.sendMarkers(result.markers, this)
    return result.response
  }

  /** The open and committing transactions, including changes that are not committed yet. */
  summaries(): readonly TransactionSummary[] {
    return this.#options.shard.list(this.#time.nowMs())
  }

  /** Runs `work`, and commits all commands that it issues synchronously in one batch. */
  batched<Value>(work: () => Value): Value {
    const flush = this.#appender.deferFlush()
    try {
      return work()
    } finally {
      flush()
    }
  }

  /** Stops serving, and fails all waiting and future requests with `error`. */
  end(error: StratalogError): void {
    if (this.#endError !== null) return
    this.#endError = error
    this.#stopTicking()
    this.#appender.end(error)
    for (const reject of this.#confirmationRejecters) reject(error)
  }

  /** Resolves when leadership has been confirmed after the call. Rejects with the error passed to {@link end}. */
  async #confirmLeadership(): Promise<void> {
    if (this.#endError !== null) throw this.#endError
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#confirmationRejecters.add(reject)
    this.#options.log.confirmLeadership(resolve)
    await promise.finally(() => this.#confirmationRejecters.delete(reject))
  }

  #encode(record: TransactionRecord): EncodedRecord {
    return encodeTransactionRecord(this.#options.shard.withTimes(record, this.#time.offsets().dateMs))
  }

  #tick(): void {
    const { shard } = this.#options
    const nowMs = this.#time.nowMs()
    const deadlineMs = shard.nextDeadlineMs()
    if (deadlineMs !== null && deadlineMs <= nowMs) this.run(() => shard.tick(nowMs)).catch(() => undefined)
    if (shard.freshIdCount < FRESH_ID_COUNT / 2) void this.#refillIds()
    void this.#maybeRewrite()
  }

  /** Allocates more producer ids. Resolves to false if that fails; the next request or tick tries again. */
  #refillIds(): Promise<boolean> {
    const { shard, newProducerIds, logger } = this.#options
    this.#pendingIdRefill ??= newProducerIds(FRESH_ID_COUNT)
      .then((producerIds) => {
        shard.addFreshIds(producerIds)
        return true
      })
      .catch((err: unknown) => {
        const isTransient = isStratalogError(err) && err.retriable
        if (!isTransient) logger.warn({ err }, 'the transaction coordinator could not allocate producer ids')
        return false
      })
      .finally(() => {
        this.#pendingIdRefill = null
      })
    return this.#pendingIdRefill
  }

  /** Appends all live records again, so that the log before them can be deleted, or to add their times. */
  async #maybeRewrite(): Promise<void> {
    const { shard, log, storage, logBytesMin, logger } = this.#options
    const grownBytes = storage.logBytes - this.#logBytesAfterRewrite
    const isDue = shard.lacksStoredTimes && shard.stateBytes > 0
    if (this.#isRewriting || (!isDue && grownBytes <= Math.max(logBytesMin, LOG_GROWTH_FACTOR * shard.stateBytes)))
      return
    shard.lacksStoredTimes = false
    this.#isRewriting = true
    try {
      const beginOffset = log.logEndOffset
      const producerIds = shard.producerIds()
      for (let at = 0; at < producerIds.length; at += PRODUCERS_PER_REWRITE_BATCH) {
        const records = producerIds.slice(at, at + PRODUCERS_PER_REWRITE_BATCH).flatMap((id) => shard.recordsOf(id))
        await this.#appender.append(records)
      }
      await storage.deleteBelow(beginOffset)
      this.#logBytesAfterRewrite = storage.logBytes
    } catch (err) {
      // A rewrite that was aborted by the end of the term is not logged, because the next leader repeats it.
      if (this.#endError === null) logger.warn({ err }, 'the transaction log could not be trimmed')
    } finally {
      this.#isRewriting = false
    }
  }
}
