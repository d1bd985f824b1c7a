/**
 * Runs the transactions of a fault-injection test. A *lane* is a sequence of transactions that run one after another.
 * It records each transaction's sends, reads and outcome in the test's history file.
 *
 * Several lanes may share a producer, and their transactions then run concurrently. The history treats each lane as a
 * separate producer with its own values.
 */
import { isStratalogError, TransactionOutcomeError } from '@stratalog/producer'
import { encodeValue, type OffsetRange, type TransactionOutcome } from '../../history/index.ts'
import type { SentRecord } from '../libraries/client-library.ts'
import type { HistoryFile } from '../workload/history-file.ts'
import type { RunPartition } from '../workload/job.ts'
import type { CommitPause } from './commit-pause.ts'

/** Time after which the cluster aborts an abandoned transaction, unless the client requests another timeout. */
export const TRANSACTION_TIMEOUT_MS = 10_000

interface TransactionKey {
  readonly producer: number
  readonly transaction: number
}

/** The operations of a transaction in any client library. */
export interface SendingTransaction {
  send(record: SentRecord): Promise<unknown>
}

/**
 * A producer of any library. `transaction` throws the errors of `work`, a StratalogError if nothing was committed, and
 * TransactionOutcomeError or UnknownOutcomeError if the outcome is unknown.
 */
export interface TransactionSource<Tx extends SendingTransaction> {
  transaction(work: (tx: Tx) => Promise<void>): Promise<void>
}

/** The client cannot determine the outcome of a transaction, now or later. */
export class UnknownOutcomeError extends Error {
  override readonly name = 'UnknownOutcomeError'
}

export interface LaneOptions<Tx extends SendingTransaction> {
  readonly producer: TransactionSource<Tx>
  /** Identifies the lane in the history. */
  readonly number: number
  readonly history: HistoryFile
  /** Pauses this process during a commit when the parent process requests it. */
  readonly pause: CommitPause | null
  /** Stops the queries for an unknown outcome, which then stays unknown. */
  readonly signal: AbortSignal
}

/**
 * Returns the id of a lane in the history. For example, client 3 in its second process (`startCount` 2) has the lanes
 * 3002000, 3002001, ...
 */
export function laneNumber(client: number, startCount: number, lane: number): number {
  return client * 1_000_000 + startCount * 1000 + lane
}

/** Thrown to make a transaction fail on purpose. */
class PlannedFailure extends Error {
  override readonly name = 'PlannedFailure'
}

export class TransactionLane<Tx extends SendingTransaction> {
  readonly #options: LaneOptions<Tx>
  /** The next sequence number for each partition. */
  readonly #sequences = new Map<number, number>()
  #transactionCount = 0

  constructor(options: LaneOptions<Tx>) {
    this.#options = options
  }

  /** Runs one transaction and returns its outcome. Throws only unplanned errors of `work`. */
  async run(work: (transaction: LaneTransaction<Tx>) => Promise<void>): Promise<TransactionOutcome> {
    const { producer, number, history, pause } = this.#options
    const transactionKey = { producer: number, transaction: this.#transactionCount++ }
    try {
      let onCommitFinished = (): void => {}
      await producer.transaction(async (tx) => {
        const laneTransaction = new LaneTransaction(tx, transactionKey, history, this.#sequences)
        await work(laneTransaction)
        const { reads, group } = laneTransaction
        history.append({ kind: 'commit', ...transactionKey, reads, group })
        onCommitFinished = pause?.begin() ?? onCommitFinished
      })
      onCommitFinished()
      history.append({ kind: 'ended', ...transactionKey, outcome: 'ok' })
      return 'ok'
    } catch (error) {
      if (error instanceof TransactionOutcomeError) return await this.#queryOutcome(transactionKey, error)
      if (error instanceof UnknownOutcomeError) {
        history.append({ kind: 'ended', ...transactionKey, outcome: 'unknown', error: error.message })
        return 'unknown'
      }
      if (!isStratalogError(error) && !(error instanceof PlannedFailure)) throw error
      const code = isStratalogError(error) ? error.code : error.name
      history.append({ kind: 'ended', ...transactionKey, outcome: 'failed', error: code })
      return 'failed'
    }
  }

  async #queryOutcome(transactionKey: TransactionKey, error: TransactionOutcomeError): Promise<TransactionOutcome> {
    const { history, signal } = this.#options
    history.append({ kind: 'ended', ...transactionKey, outcome: 'unknown', error: error.message })
    do {
      try {
        const outcome = (await error.outcome()) === 'committed' ? 'ok' : 'failed'
        history.append({ kind: 'ended', ...transactionKey, outcome })
        return outcome
      } catch (queryError) {
        if (!isStratalogError(queryError)) throw queryError
        console.error(new Date().toISOString(), JSON.stringify(transactionKey), queryError.code, queryError.message)
      }
    } while (!signal.aborted)
    return 'unknown'
  }
}

/** The operations of a lane's transaction. */
export class LaneTransaction<Tx extends SendingTransaction> {
  reads: readonly OffsetRange[] = []
  group: string | null = null
  readonly #transaction: Tx
  readonly #key: TransactionKey
  readonly #history: HistoryFile
  readonly #sequences: Map<number, number>

  constructor(transaction: Tx, key: TransactionKey, history: HistoryFile, sequences: Map<number, number>) {
    this.#transaction = transaction
    this.#key = key
    this.#history = history
    this.#sequences = sequences
  }

  /** Sends one record to the partition for each value size in `valueSizes`. */
  async send({ number, topic, partition }: RunPartition, valueSizes: readonly number[]): Promise<void> {
    const first = this.#sequences.get(number) ?? 0
    this.#sequences.set(number, first + valueSizes.length)
    this.#history.append({ kind: 'invoke', ...this.#key, partition: number, first, count: valueSizes.length })
    for (const [index, length] of valueSizes.entries()) {
      const valueId = { producer: this.#key.producer, partition: number, sequence: first + index }
      await this.#transaction.send({ topic, partition, value: encodeValue(valueId, length) })
    }
  }

  /**
   * Marks records as processed by the group once the transaction commits.
   *
   * @param commit commits the offsets with the client library
   */
  async commitOffsets(group: string, read: OffsetRange, commit: (tx: Tx) => unknown): Promise<void> {
    await commit(this.#transaction)
    this.reads = [read]
    this.group = group
  }

  fail(): never {
    throw new PlannedFailure()
  }
}
