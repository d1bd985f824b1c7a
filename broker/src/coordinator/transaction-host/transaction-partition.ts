/**
 * One partition of `__transaction_state` on this broker, and the transactions in it.
 *
 * The log is the only stored state: followers just replicate it, and a new leader replays it from the start. Leaders
 * trim it to keep that replay short.
 */

import { StratalogError } from '@stratalog/proto'
import type { DecodedBatch, ReplicatedState } from '../../replication/log-follower.ts'
import { IN_PROCESS_USER } from '../../runtime/in-process-client.ts'
import { CoordinatorPartition, type CoordinatorPartitionOptions, type LoadAttempt } from '../coordinator-partition.ts'
import { decodeTransactionRecord } from '../transactions/transaction-codec.ts'
import type { TransactionConfig } from '../transactions/transaction-requests.ts'
import { TransactionShard } from '../transactions/transaction-shard.ts'
import { ActiveTransactions, type ActiveTransactionsOptions } from './active-transactions.ts'

export interface TransactionPartitionOptions
  extends CoordinatorPartitionOptions,
    Omit<ActiveTransactionsOptions, 'shard' | 'onFailed'> {
  readonly config: TransactionConfig
  /** When this broker started, in ms since 1970. */
  readonly startedAtMs: number
}

const LOGGED_IDS_MAX = 10

export class TransactionPartition extends CoordinatorPartition<ActiveTransactions> {
  readonly #options: TransactionPartitionOptions
  readonly #stopListening: () => void

  constructor(options: TransactionPartitionOptions) {
    super(options, 'transaction', (load) => this.#load(load))
    this.#options = options
    this.#stopListening = options.log.onAdvance(() => this.checkLeadership())
    this.checkLeadership()
  }

  close(): void {
    this.#stopListening()
    this.end(new StratalogError('SHUTTING_DOWN'))
  }

  /**
   * Replays the log, then activates this broker as the partition's coordinator.
   * @returns a function that stops the replay.
   */
  #load(load: LoadAttempt<ActiveTransactions>): () => void {
    const { log, config, topic, partition } = this.#options
    const loaded = new LoadedTransactions(config, log.localStartOffset)
    return this.replay(load, loaded, { topic, partition }, () => this.#activate(load, loaded))
  }

  #activate(load: LoadAttempt<ActiveTransactions>, { shard, lastWrittenAtMs }: LoadedTransactions): void {
    const { topic, partition, logger, startedAtMs } = this.#options
    const onFailed = (error: StratalogError): void => this.onAppendFailed(active, error)
    // On the first load since the broker started, any in-process producers in the log belong to an earlier run.
    if (load.isFirst) shard.markProducersExited(IN_PROCESS_USER)
    const active = new ActiveTransactions({ ...this.#options, shard, onFailed })
    if (!load.complete(active)) return
    const producers = shard.producerIds().length
    if (producers > 0) logger.info({ topic, partition, producers, epoch: load.epoch }, 'became transaction coordinator')
    const open = lastWrittenAtMs < startedAtMs ? shard.registered.list(0).filter(({ state }) => state === 'open') : []
    // They are not aborted, because Flink and others rely on committing a transaction after an outage.
    if (open.length === 0) return
    const transactionalIds = open.slice(0, LOGGED_IDS_MAX).map(({ transactionalId }) => transactionalId)
    const hint = 'If the cluster was restored from snapshots, they may lack records: restart their producers.'
    logger.warn({ count: open.length, transactionalIds, hint }, 'Kafka transactions were open when the broker stopped')
  }
}

/** The state that results from replaying the log. */
class LoadedTransactions implements ReplicatedState {
  readonly appliesInBulk = true
  readonly #config: TransactionConfig
  shard: TransactionShard
  appliedEnd: number
  lastWrittenAtMs = 0

  constructor(config: TransactionConfig, logStartOffset: number) {
    this.#config = config
    this.shard = new TransactionShard(config)
    this.appliedEnd = logStartOffset
  }

  async apply(batches: readonly DecodedBatch[]): Promise<void> {
    for (const { baseOffset, endOffset, records } of batches) {
      for (const { key, value, timestamp } of records) {
        if (key === null) {
          throw new StratalogError('CORRUPT_MESSAGE', `the batch at offset ${baseOffset} has a record without a key`)
        }
        this.shard.apply(decodeTransactionRecord(key, value))
        this.lastWrittenAtMs = timestamp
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
