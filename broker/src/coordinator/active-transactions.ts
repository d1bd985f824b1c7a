/**
 * The transactions of one partition of `__transaction_state` while this broker leads it, for one term: requests, expiry, the size of the log.
 *
 * ```
 *   command -> TransactionShard (changed at once) -> records -> log -> committed -> answer, and markers on their way
 * ```
 * The state in memory is ahead of what is committed, so every answer waits for the records before it, also one that made none. If a
 * batch fails, the owner drops the whole state (`onFailed`).
 */
import { isStratalogError, StratalogError, withResolvers } from '@stratalog/proto'
import type { ReplicatedLog } from '../replication/replicated-log.ts'
import { type Clock, MonotonicTime } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { RecordAppender } from './record-appender.ts'
import { encodeTransactionRecord } from './transactions/transaction-codec.ts'
import type { TransactionRecord } from './transactions/transaction-records.ts'
import type { Result } from './transactions/transaction-requests.ts'
import type { TransactionShard } from './transactions/transaction-shard.ts'
import type { Marker } from './transactions/transaction-types.ts'

/** A request to the transactions. It must be synchronous. */
export type TransactionCommand<Response> = (shard: TransactionShard, nowMs: number) => Result<Response>

/** What a coordinator needs of the partition that it is kept in, beside its log. */
export interface TransactionStorage {
  /** Bytes of the log. */
  readonly logBytes: number
  /** Deletes the log below an offset on all replicas. */
  deleteBelow(offset: number): Promise<void>
}

export interface ActiveTransactionsOptions {
  /** All that is committed is applied to it. */
  readonly shard: TransactionShard
  readonly log: ReplicatedLog
  readonly storage: TransactionStorage
  readonly clock: Clock
  /** Producer ids of this partition that nobody has had. */
  readonly newProducerIds: (count: number) => Promise<readonly number[]>
  /** Takes markers whose decision is committed, to bring them to their participants. */
  readonly send: (markers: readonly Marker[], from: ActiveTransactions) => void
  /** A batch was not committed, so the state in memory is invalid. Called once. */
  readonly onFailed: (error: StratalogError) => void
  /** The log may have so many bytes before its live records are written again. */
  readonly logBytesMin: number
  readonly logger: EventLog
}

const TICK_MS = 1000
/** Of records that are not committed yet; beyond it requests get OVERLOADED. */
const PENDING_BYTES_MAX = 8 * 1024 * 1024
/** Kept ready for new producers, and for those that have used up their epochs. */
const FRESH_ID_COUNT = 200
/** As many times the live state the log may grow to. */
const GROWTH_MAX = 4
const REWRITTEN_AT_ONCE = 500

export class ActiveTransactions {
  /** Of the term that it leads. */
  readonly epoch: number
  readonly #options: ActiveTransactionsOptions
  readonly #time: MonotonicTime
  readonly #appender: RecordAppender<TransactionRecord>
  readonly #stopTicking: () => void
  #refill: Promise<void> | null = null
  #isRewriting = false
  /** Bytes of the log after it was last written again. */
  #rewrittenBytes = 0
  #ended: StratalogError | null = null
  /** What ends the waits for it when the term is over. */
  readonly #confirmations = new Set<(error: StratalogError) => void>()

  constructor(options: ActiveTransactionsOptions) {
    const { log, clock, onFailed, shard } = options
    this.#options = options
    this.epoch = log.leaderEpoch
    this.#time = new MonotonicTime(clock)
    this.#appender = new RecordAppender(log, encodeTransactionRecord, clock, onFailed)
    this.#stopTicking = clock.every(TICK_MS, () => this.#tick())
    const markers = shard.takeLead(this.#time.nowMs())
    if (markers.length > 0) options.send(markers, this)
    void this.#refillIds()
  }

  /** Whether the term is over, or the state in memory is dropped. */
  get isOver(): boolean {
    return this.#ended !== null
  }

  /** Resolves when there are fresh ids for so many producers. Errors: those of getting them. */
  async prepare(count: number): Promise<void> {
    while (this.#options.shard.freshIdCount < count && this.#ended === null) await this.#refillIds()
  }

  /** Resolves when the command's records and those before them are committed. Errors: the command's, OVERLOADED, those of {@link end}. */
  async run<Response>(command: TransactionCommand<Response>): Promise<Response> {
    if (this.#ended !== null) throw this.#ended
    const { pendingBytes } = this.#appender
    if (pendingBytes > PENDING_BYTES_MAX) {
      const text = `${pendingBytes} bytes of this coordinator wait to be committed; the limit is ${PENDING_BYTES_MAX}`
      throw new StratalogError('OVERLOADED', text)
    }
    const result = command(this.#options.shard, this.#time.nowMs())
    if (isStratalogError(result)) {
      await this.#appender.append([])
      throw result
    }
    await this.#appender.append(result.records)
    if (result.needsLead === true && result.records.length === 0) await this.#confirmLead()
    if (result.markers.length > 0) this.#options.send(result.markers, this)
    return result.response
  }

  /** The commands that `work` runs before it returns are committed together. */
  together<Answer>(work: () => Answer): Answer {
    const flush = this.#appender.gather()
    try {
      return work()
    } finally {
      flush()
    }
  }

  /** All waiting requests get `error`. */
  end(error: StratalogError): void {
    if (this.#ended !== null) return
    this.#ended = error
    this.#stopTicking()
    this.#appender.end(error)
    for (const reject of this.#confirmations) reject(error)
  }

  /** Resolves when this broker led after the call for certain. Errors: those of {@link end}. */
  async #confirmLead(): Promise<void> {
    if (this.#ended !== null) throw this.#ended
    const { promise, resolve, reject } = withResolvers<void>()
    this.#confirmations.add(reject)
    this.#options.log.confirmLeadership(resolve)
    try {
      await promise
    } finally {
      this.#confirmations.delete(reject)
    }
  }

  #tick(): void {
    const { shard } = this.#options
    const nowMs = this.#time.nowMs()
    const deadlineMs = shard.nextDeadlineMs()
    if (deadlineMs !== null && deadlineMs <= nowMs) this.run(() => shard.tick(nowMs)).catch(() => undefined)
    if (shard.freshIdCount < FRESH_ID_COUNT / 2) void this.#refillIds()
    void this.#maybeRewrite()
  }

  /** Errors are logged: the next request or tick tries again. */
  #refillIds(): Promise<void> {
    const { shard, newProducerIds, logger } = this.#options
    this.#refill ??= newProducerIds(FRESH_ID_COUNT)
      .then((producerIds) => shard.addFreshIds(producerIds))
      .catch((err: unknown) => {
        if (isStratalogError(err) && err.retriable) return
        logger.warn({ err }, 'the coordinator of transactions has got no producer ids')
      })
      .finally(() => {
        this.#refill = null
      })
    return this.#refill
  }

  /** Appends all live records again, so that the log before them can be deleted. */
  async #maybeRewrite(): Promise<void> {
    const { shard, log, storage, logBytesMin, logger } = this.#options
    const grownBytes = storage.logBytes - this.#rewrittenBytes
    if (this.#isRewriting || grownBytes <= Math.max(logBytesMin, GROWTH_MAX * shard.stateBytes)) return
    this.#isRewriting = true
    try {
      const beginOffset = log.logEndOffset
      const producerIds = shard.producerIds()
      for (let at = 0; at < producerIds.length; at += REWRITTEN_AT_ONCE) {
        const records = producerIds.slice(at, at + REWRITTEN_AT_ONCE).flatMap((id) => shard.recordsOf(id))
        await this.#appender.append(records)
      }
      await storage.deleteBelow(beginOffset)
      this.#rewrittenBytes = storage.logBytes
    } catch (err) {
      // A term that is over ends it; the next leader does it.
      if (this.#ended === null) logger.warn({ err }, 'the log of transactions was not shortened')
    } finally {
      this.#isRewriting = false
    }
  }
}
