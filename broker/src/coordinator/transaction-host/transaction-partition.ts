/**
 * One partition of `__transaction_state` on this broker, and the transactions in it.
 *
 * ```
 *             leads, and has read its log
 *  following ------------------------------> leading
 *      ^                                        |
 *      +--- lost the leadership, or a batch failed
 * ```
 * The log is the only stored state: followers just replicate it, and a new leader replays it from the start. Leaders
 * keep it short.
 */

import { InvariantError, StratalogError } from '@stratalog/proto'
import { type DecodedBatch, LogFollower, type ReplicatedState } from '../../replication/log-follower.ts'
import { IN_PROCESS_USER } from '../../runtime/in-process-client.ts'
import { decodeTransactionRecord } from '../transactions/transaction-codec.ts'
import type { TransactionConfig } from '../transactions/transaction-requests.ts'
import { TransactionShard } from '../transactions/transaction-shard.ts'
import { ActiveTransactions, type ActiveTransactionsOptions } from './active-transactions.ts'

export interface TransactionPartitionOptions extends Omit<ActiveTransactionsOptions, 'shard' | 'onFailed'> {
  readonly topic: string
  readonly partition: number
  readonly config: TransactionConfig
  /** An invariant is broken: the broker must stop. */
  readonly onFatal: (error: unknown) => void
}

/** Pause after a failed batch, before the log is read again. */
const REBUILD_PAUSE_MS = 100

type State =
  | { readonly kind: 'following' }
  | { readonly kind: 'loading'; readonly epoch: number; readonly stop: () => void }
  | { readonly kind: 'leading'; readonly epoch: number; readonly active: ActiveTransactions }
  | { readonly kind: 'ended'; readonly error: StratalogError }

export class TransactionPartition {
  readonly #options: TransactionPartitionOptions
  readonly #stopListening: () => void
  #state: State = { kind: 'following' }
  #cancelRebuild: (() => void) | null = null
  /**
   * Until this partition first becomes leader, all stored in-process clients belong to an earlier run of the broker.
   */
  #hasLed = false

  constructor(options: TransactionPartitionOptions) {
    this.#options = options
    this.#stopListening = options.log.onAdvance(() => this.#checkLeadership())
    this.#checkLeadership()
  }

  /** The reason why it has stopped coordinating transactions, for operators; else null. */
  get problem(): string | null {
    const state = this.#state
    return state.kind === 'ended' && state.error.code !== 'SHUTTING_DOWN' ? state.error.message : null
  }

  /** Errors: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, STORAGE_ERROR, SHUTTING_DOWN. */
  get active(): ActiveTransactions | StratalogError {
    const state = this.#state
    if (state.kind === 'leading') return state.active
    if (state.kind === 'ended') return state.error
    // A leader that is not loading yet is about to; NOT_COORDINATOR would refer the client to this broker.
    return state.kind === 'loading' || this.#options.log.isLeader ? this.#loadInProgress() : this.#notCoordinator()
  }

  /** Null unless this broker is the active coordinator. */
  get activeOrNull(): ActiveTransactions | null {
    return this.#state.kind === 'leading' ? this.#state.active : null
  }

  close(): void {
    this.#end(new StratalogError('SHUTTING_DOWN'))
  }

  #checkLeadership(): void {
    const { log } = this.#options
    const state = this.#state
    if (state.kind === 'ended') return
    const epoch = log.isLeader ? log.leaderEpoch : null
    if (state.kind !== 'following' && state.epoch !== epoch) this.#become({ kind: 'following' }, this.#notCoordinator())
    if (this.#state.kind === 'following' && epoch !== null && this.#cancelRebuild === null) this.#load(epoch)
  }

  #load(epoch: number): void {
    const { log, config, clock, logger, topic, partition } = this.#options
    const loaded = new LoadedTransactions(config, log.logStartOffset)
    const listener = {
      onAdvance: () => undefined,
      onUnreadable: (err: unknown) =>
        logger.warn({ topic, partition, err }, 'the transactions of a partition cannot be read now'),
      onFailed: (error: unknown) => this.#fail(error),
    }
    const follower = new LogFollower(log, loaded, listener, { clock, everyMs: 0 })
    const loading: State = { kind: 'loading', epoch, stop: () => void follower.close() }
    this.#become(loading, this.#loadInProgress())
    follower.start()
    follower.reached(log.logEndOffset).then(
      () => {
        if (this.#state === loading) this.#lead(epoch, loaded.shard)
      },
      // The partition was closed or has failed; its listener handles that.
      () => undefined,
    )
  }

  #lead(epoch: number, shard: TransactionShard): void {
    const { topic, partition, logger } = this.#options
    const onFailed = (error: StratalogError): void => this.#onAppendFailed(active, error)
    if (!this.#hasLed) shard.markDead(IN_PROCESS_USER)
    this.#hasLed = true
    const active = new ActiveTransactions({ ...this.#options, shard, onFailed })
    this.#become({ kind: 'leading', epoch, active }, this.#loadInProgress())
    const producers = shard.producerIds().length
    if (producers > 0) logger.info({ topic, partition, producers, epoch }, 'coordinates transactions')
  }

  /** Discards the in-memory state, and reloads it if this broker is still the leader. */
  #onAppendFailed(active: ActiveTransactions, error: StratalogError): void {
    if (this.#state.kind !== 'leading' || this.#state.active !== active) return
    const { clock, logger, topic, partition } = this.#options
    logger.warn({ topic, partition, err: error }, 'records of transactions were not committed: they are read again')
    this.#cancelRebuild = clock.schedule(REBUILD_PAUSE_MS, () => {
      this.#cancelRebuild = null
      this.#checkLeadership()
    })
    this.#become({ kind: 'following' }, this.#notCoordinator())
  }

  #fail(error: unknown): void {
    const { topic, partition, onFatal, logger } = this.#options
    if (error instanceof InvariantError) onFatal(error)
    const text = `the transactions of ${topic}-${partition} cannot be read: ${error instanceof Error ? error.message : error}`
    logger.error({ topic, partition, err: error }, 'the transactions of a partition cannot be read')
    this.#end(new StratalogError('STORAGE_ERROR', text, { topic, partition, cause: error }))
  }

  #end(error: StratalogError): void {
    if (this.#state.kind === 'ended') return
    this.#stopListening()
    this.#cancelRebuild?.()
    this.#become({ kind: 'ended', error }, error)
  }

  /** @param error fails the requests that are still waiting in the previous state. */
  #become(state: State, error: StratalogError): void {
    const former = this.#state
    this.#state = state
    if (former.kind === 'loading') former.stop()
    if (former.kind === 'leading') former.active.end(error)
  }

  #notCoordinator(): StratalogError {
    const { topic, partition, log } = this.#options
    const { leaderId, leaderEpoch } = log
    const leader = { leaderId, leaderEpoch, host: null, port: null }
    const text = `this broker does not lead ${topic}-${partition}, which the transaction is kept in`
    return new StratalogError('NOT_COORDINATOR', text, { topic, partition, leader })
  }

  #loadInProgress(): StratalogError {
    const { topic, partition } = this.#options
    return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', undefined, { topic, partition })
  }
}

/** The state that results from replaying the log. */
class LoadedTransactions implements ReplicatedState {
  readonly gathersBatches = true
  readonly #config: TransactionConfig
  shard: TransactionShard
  appliedEnd: number

  constructor(config: TransactionConfig, logStartOffset: number) {
    this.#config = config
    this.shard = new TransactionShard(config)
    this.appliedEnd = logStartOffset
  }

  async apply(batches: readonly DecodedBatch[]): Promise<void> {
    for (const { baseOffset, endOffset, records } of batches) {
      for (const { key, value } of records) {
        if (key === null) {
          throw new StratalogError('CORRUPT_MESSAGE', `the batch at offset ${baseOffset} holds a record without a key`)
        }
        this.shard.apply(decodeTransactionRecord(key, value))
      }
      this.appliedEnd = endOffset
    }
  }

  skipTo(offset: number): void {
    this.appliedEnd = offset
  }

  async restartAt(logStartOffset: number): Promise<void> {
    this.shard = new TransactionShard(this.#config)
    this.appliedEnd = logStartOffset
  }
}
