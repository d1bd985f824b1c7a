/** A producer's running transactions and the state that they share. Created with the first transaction. */
import {
  type Client,
  checkedInteger,
  invalidOption,
  type Logger,
  type MetadataCache,
  type NumberRange,
  throwIfAborted,
} from '@stratalog/client'
import { checkOptions, type OptionNames, StratalogError } from '@stratalog/proto'
import type { BufferMemory } from '../buffer-memory.ts'
import type { BuilderPool } from '../builder-pool.ts'
import type { ProducerConfig } from '../config.ts'
import type { DrainRate } from '../drain-rate.ts'
import type { RecordPreparer } from '../record-preparer.ts'
import { Sender } from '../sender.ts'
import type { SenderEnvironment } from '../sender-environment.ts'
import { AtomicBatches } from './atomic-batches.ts'
import type { WriterContext } from './batch-writer.ts'
import { Committer } from './committer.ts'
import { type CoordinatorCalls, coordinatorCalls } from './coordinator-calls.ts'
import { EndRequests } from './end-transaction.ts'
import type { OutputRecord } from './handler-outputs.ts'
import { IdentityPool } from './identity-pool.ts'
import type { TransactionOffsets } from './offset-source.ts'
import { OpenTransaction, type Transaction, type TransactionContext } from './transaction.ts'
import { TransactionQueues } from './transaction-queues.ts'
import {
  type SeriesContext,
  type SeriesOptions,
  type TransactionSeries,
  TransactionSeriesImpl,
} from './transaction-series.ts'
import { type VisibleEnds, visibleEndsOf } from './visibility.ts'

export interface TransactionOptions {
  /**
   * How long the transaction's records may stay uncommitted before the cluster aborts it. 100 ms to one day, and at
   * most the brokers' `transaction.max.timeout.ms`; default 10,000. The first 16 MiB of records are buffered until the
   * callback returns, so for smaller transactions the callback's duration does not count.
   */
  readonly timeoutMs?: number | undefined
  /** Aborts the transaction with CANCELLED, unless its commit has started. */
  readonly signal?: AbortSignal | undefined
  /**
   * Whether to wait until all records are visible to consumers, which includes waiting for older open transactions in
   * the same partitions. Default false.
   */
  readonly visible?: boolean | undefined
}

const OPTIONS: OptionNames<TransactionOptions> = { timeoutMs: true, signal: true, visible: true }
const TIMEOUT_MS: NumberRange = { default: 10_000, min: 100, max: 86_400_000 }

/** The components that transactions share with their producer. */
export interface TransactionsOptions<K, V> {
  readonly topics: Pick<MetadataCache, 'peekCurrent' | 'topic'>
  readonly calls: CoordinatorCalls
  readonly environment: SenderEnvironment
  readonly config: ProducerConfig
  readonly preparer: RecordPreparer<K, V>
  readonly memory: BufferMemory
  readonly drainRate: DrainRate
  readonly pool: BuilderPool
  readonly logger: Logger
  /** Queries how far read-committed consumers can read. By default all records count as visible, without a query. */
  readonly visibleEnds?: VisibleEnds
}

export class Transactions<K, V> {
  readonly #context: TransactionContext<K, V>
  readonly #sender: Sender
  readonly #endRequests: EndRequests
  readonly #atomicBatches: AtomicBatches
  readonly #running = new Map<OpenTransaction<K, V>, Promise<unknown>>()
  #closedError: StratalogError | null = null

  constructor(options: TransactionsOptions<K, V>) {
    const { calls, environment, config, pool, drainRate, logger } = options
    const queues = new TransactionQueues()
    // A separate sender, because transactions always require a majority's acknowledgement, regardless of the producer's
    // `acks`.
    this.#sender = new Sender({
      environment,
      accumulator: queues,
      drainRate,
      idempotence: null,
      pool,
      config: { acks: 'all', requestTimeoutMs: config.requestTimeoutMs },
      waiting: () => 'for-all',
      logger,
      onUndelivered: () => {},
    })
    const writers: WriterContext = { environment, sender: this.#sender, queues, pool, drainRate, config }
    const identities = new IdentityPool({ calls, environment, logger })
    this.#endRequests = new EndRequests({ calls, environment })
    this.#atomicBatches = new AtomicBatches({ writers, calls, logger })
    const committer = new Committer({
      writers,
      identities,
      config,
      logger,
      atomicBatches: this.#atomicBatches,
      endRequests: this.#endRequests,
    })
    const openSeries = <Item>(series: SeriesOptions<Item>) => this.#openSeries(options, series)
    const { visibleEnds = async (partitions) => partitions.map(() => Number.POSITIVE_INFINITY) } = options
    this.#context = { ...options, writers, identities, committer, openSeries, visibleEnds }
  }

  /** Errors: any error thrown by `work`; INVALID_CONFIG; see Producer.transaction. */
  async run<T>(work: (tx: Transaction<K, V>) => T | Promise<T>, options: TransactionOptions): Promise<T> {
    if (typeof work !== 'function') {
      throw new StratalogError('INVALID_REQUEST', `transaction takes a function first, not ${typeof work}`)
    }
    checkOptions('transaction', options, OPTIONS)
    const timeoutMs = checkedInteger('timeoutMs', options.timeoutMs, TIMEOUT_MS)
    const { signal, visible = false } = options
    if (typeof visible !== 'boolean') throw invalidOption('visible', visible, 'true or false')
    throwIfAborted(signal)
    const transaction = new OpenTransaction(this.#context, timeoutMs)
    return await this.#track(transaction, transaction.run(work, signal, visible))
  }

  #openSeries<Item>(options: TransactionsOptions<K, V>, series: SeriesOptions<Item>): TransactionSeries<K, V, Item> {
    const { logger, config } = options
    const context: SeriesContext<K, V> = {
      ...options,
      bytesMax: config.bufferMemoryBytes / 2,
      commit: (records, offsets, signal) => this.#commitOutputs(records, offsets, signal),
      onRetry: (error, failureCount) => {
        const text = 'outputs of a consumer could not be committed; retrying'
        logger[failureCount === 1 ? 'warn' : 'debug']({ err: error, failureCount }, text)
      },
    }
    return new TransactionSeriesImpl(context, series)
  }

  async #commitOutputs(
    records: readonly OutputRecord[],
    offsets: TransactionOffsets,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#closedError !== null) throw this.#closedError
    const transaction = new OpenTransaction(this.#context, TIMEOUT_MS.default)
    await this.#track(
      transaction,
      transaction.run(() => transaction.sendPrepared(records, offsets), signal),
    )
  }

  async #track<T>(transaction: OpenTransaction<K, V>, running: Promise<T>): Promise<T> {
    this.#running.set(transaction, running)
    try {
      return await running
    } finally {
      this.#running.delete(transaction)
    }
  }

  /** Resolves when no transaction is running or being aborted. Never rejects. */
  async waitUntilIdle(): Promise<void> {
    await Promise.allSettled(this.#running.values())
    await this.#context.committer.idle()
  }

  /** Time since any broker with outstanding requests last sent data, in ms. */
  unresponsiveMs(): number {
    return Math.max(this.#sender.unresponsiveMs(), this.#endRequests.unresponsiveMs())
  }

  /** Cancels the running transactions. */
  close(): void {
    const text = 'the producer was closed before the transaction was committed'
    const hint = 'Close with a longer timeoutMs, or await the transactions first.'
    const error = new StratalogError('CLIENT_CLOSED', text, { hint })
    this.#closedError = error
    for (const transaction of this.#running.keys()) transaction.cancel(error)
    this.#endRequests.close(error)
    this.#atomicBatches.close(error)
    this.#sender.failAll(error)
    this.#sender.close()
  }
}

/** Creates the transactions of a producer that uses a real client. */
export function openTransactions<K, V>(
  client: Client,
  options: Omit<TransactionsOptions<K, V>, 'topics' | 'calls' | 'visibleEnds'>,
): Transactions<K, V> {
  return new Transactions({
    ...options,
    topics: client.metadata,
    calls: coordinatorCalls(client, () => options.environment.now()),
    visibleEnds: visibleEndsOf(client),
  })
}
