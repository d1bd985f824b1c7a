/** The transactions of a producer: what they share, and those that run. Made for the first one. */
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
import type { SenderPort } from '../sender-port.ts'
import { AtomicBatches } from './atomic-batches.ts'
import type { WriterContext } from './batch-writer.ts'
import { Committer } from './committer.ts'
import { type CoordinatorCalls, coordinatorCalls } from './coordinator-calls.ts'
import { Endings } from './endings.ts'
import { IdentityPool } from './identity-pool.ts'
import type { OutputRecord } from './input-outputs.ts'
import type { TransactionOffsets } from './offset-source.ts'
import { OpenTransaction, type Transaction, type TransactionContext } from './transaction.ts'
import { TransactionQueues } from './transaction-queues.ts'
import { OpenSeries, type SeriesContext, type SeriesOptions, type TransactionSeries } from './transaction-series.ts'
import { type VisibleEnds, visibleEndsOf } from './visibility.ts'

export interface TransactionOptions {
  /**
   * How long records of the transaction may be in the cluster before it is committed; then the cluster aborts it. 100 ms up to one day,
   * and at most the brokers' `transaction.max.timeout.ms`; default
   * 10,000. Up to 16 MiB of records are written when the function has returned, so this is not the time that the function may take.
   */
  readonly timeoutMs?: number | undefined
  /** Ends the transaction with CANCELLED, unless its commit has begun by then. */
  readonly signal?: AbortSignal | undefined
  /** Whether to wait until readers get all records, also for older transactions of their partitions that are open; default false. */
  readonly visible?: boolean | undefined
}

const OPTIONS: OptionNames<TransactionOptions> = { timeoutMs: true, signal: true, visible: true }
const TIMEOUT_MS: NumberRange = { default: 10_000, min: 100, max: 86_400_000 }

/** Parts of the producer. */
export interface TransactionsOptions<K, V> {
  readonly topics: Pick<MetadataCache, 'peek' | 'topic'>
  readonly calls: CoordinatorCalls
  readonly port: SenderPort
  readonly config: ProducerConfig
  readonly preparer: RecordPreparer<K, V>
  readonly memory: BufferMemory
  readonly drainRate: DrainRate
  readonly pool: BuilderPool
  readonly logger: Logger
  /** Default: nobody can be asked, and all counts as visible. */
  readonly visibleEnds?: VisibleEnds
}

export class Transactions<K, V> {
  readonly #context: TransactionContext<K, V>
  readonly #sender: Sender
  readonly #endings: Endings
  readonly #atomicBatches: AtomicBatches
  readonly #running = new Map<OpenTransaction<K, V>, Promise<unknown>>()
  #closed: StratalogError | null = null

  constructor(options: TransactionsOptions<K, V>) {
    const { calls, port, config, pool, drainRate, logger } = options
    const queues = new TransactionQueues()
    // A sender of its own: transactions are acknowledged by a majority, whatever `acks` the producer has.
    this.#sender = new Sender({
      port,
      accumulator: queues,
      drainRate,
      idempotence: null,
      pool,
      config: { acks: 'all', requestTimeoutMs: config.requestTimeoutMs },
      waiting: () => 'for-all',
      logger,
      undelivered: () => {},
    })
    const writers: WriterContext = { port, sender: this.#sender, queues, pool, drainRate, config }
    const identities = new IdentityPool({ calls, port, logger })
    this.#endings = new Endings({ calls, port })
    this.#atomicBatches = new AtomicBatches({ writers, calls, logger })
    const committer = new Committer({
      ...{ writers, identities, config, logger },
      atomicBatches: this.#atomicBatches,
      endings: this.#endings,
    })
    const openSeries = <Item>(series: SeriesOptions<Item>) => this.#openSeries(options, series)
    const { visibleEnds = async (partitions) => partitions.map(() => Number.POSITIVE_INFINITY) } = options
    this.#context = { ...options, writers, identities, committer, openSeries, visibleEnds }
  }

  /** Errors: what `work` throws; INVALID_CONFIG; see Producer.transaction. */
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
        const text = 'outputs of a consumer could not be committed; they are written again'
        logger[failureCount === 1 ? 'warn' : 'debug']({ err: error, failureCount }, text)
      },
    }
    return new OpenSeries(context, series)
  }

  async #commitOutputs(
    records: readonly OutputRecord[],
    offsets: TransactionOffsets,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#closed !== null) throw this.#closed
    const transaction = new OpenTransaction(this.#context, TIMEOUT_MS.default)
    await this.#track(
      transaction,
      transaction.run(() => transaction.include(records, offsets), signal),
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

  /** Resolves when no transaction runs and none is being aborted. Never rejects. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#running.values())
    await this.#context.committer.idle()
  }

  /** Time without a sign of life from the brokers that owe answers, ms. */
  unservedMs(): number {
    return Math.max(this.#sender.unservedMs(), this.#endings.unservedMs())
  }

  /** Ends those that run. */
  close(): void {
    const text = 'the producer was closed before the transaction was committed'
    const hint = 'Close with a longer timeoutMs, or await the transactions first.'
    const error = new StratalogError('CLIENT_CLOSED', text, { hint })
    this.#closed = error
    for (const transaction of this.#running.keys()) transaction.cancel(error)
    this.#endings.close(error)
    this.#atomicBatches.close(error)
    this.#sender.failAll(error)
    this.#sender.close()
  }
}

/** For a producer on a real client. */
export function openTransactions<K, V>(
  client: Client,
  options: Omit<TransactionsOptions<K, V>, 'topics' | 'calls' | 'visibleEnds'>,
): Transactions<K, V> {
  return new Transactions({
    ...options,
    topics: client.metadata,
    calls: coordinatorCalls(client),
    visibleEnds: visibleEndsOf(client),
  })
}
