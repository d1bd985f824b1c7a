/**
 * Single-batch transactions. A batch is written atomically, so it needs only an idempotent producer id and no
 * coordinator.
 *
 * Each batch in flight has its own producer id. After a timeout, that id is not used for any other batch. The same
 * batch can then be resent later, and the broker deduplicates it if it was already written.
 */
import { type Logger, onAbort, throwIfAborted } from '@stratalog/client'
import { asStratalogError, type StratalogError, topicPartitionKey } from '@stratalog/proto'
import { addSequence } from '@stratalog/proto/records'
import { Idempotence, type ProducerIdentity } from '../idempotence.ts'
import type { EncodedBatch } from '../producer-batch.ts'
import { BatchWriter, STALE_IDENTITY_ERRORS, type WriterContext } from './batch-writer.ts'
import type { CoordinatorCalls } from './coordinator-calls.ts'
import { notCommittedError, type TransactionOutcome, TransactionOutcomeError } from './transaction-errors.ts'
import type { WrittenEnd } from './visibility.ts'

/** A producer id that one batch uses at a time. */
interface ProducerIdSlot {
  readonly identity: ProducerIdentity
  /** Sequence number of the next batch, by partition. */
  readonly sequences: Map<string, number>
}

interface AttemptResult {
  /** `null` = the batch is written. */
  readonly failure: StratalogError | null
  /** Whether the batch may have been written despite the failure. */
  readonly isUncertain: boolean
  /** Where the written records end in the partition; empty after a failure. */
  readonly ends: readonly WrittenEnd[]
}

/** Maximum number of producer ids to try for one batch, if the partition keeps rejecting the id. */
const ATTEMPTS_MAX = 5
/** Maximum partitions whose sequence numbers are tracked per producer id. An id that exceeds it is not reused. */
const PARTITIONS_MAX = 10_000

export interface AtomicBatchesOptions {
  readonly writers: WriterContext
  readonly calls: Pick<CoordinatorCalls, 'initProducerId'>
  readonly logger: Logger
}

export class AtomicBatches {
  readonly #options: AtomicBatchesOptions
  /** The idle producer ids. Used as a stack, so that as few ids as possible stay in use. */
  readonly #idle: ProducerIdSlot[] = []
  #closedError: StratalogError | null = null

  constructor(options: AtomicBatchesOptions) {
    this.#options = options
  }

  /**
   * Writes a transaction that consists of one batch.
   * @returns where the batch was written; null if it is too large for its partition, and nothing was written.
   * Errors: TransactionOutcomeError if the outcome is unknown. After any other error, nothing was written.
   */
  async write(batch: EncodedBatch, startedMs: number, signal: AbortSignal): Promise<readonly WrittenEnd[] | null> {
    for (let attempt = 1; ; attempt++) {
      throwIfAborted(signal)
      const slot = this.#idle.pop() ?? { identity: await this.#newIdentity(signal), sequences: new Map() }
      const { failure, isUncertain, ends } = await this.#attempt(slot, batch, startedMs, false)
      if (failure === null) return ends
      if (isUncertain) throw new TransactionOutcomeError(failure, () => this.#resolveOutcome(slot, batch))
      if (failure.code === 'MESSAGE_TOO_LARGE' && batch.recordCount > 1) return null
      if (!STALE_IDENTITY_ERRORS.has(failure.code) || attempt === ATTEMPTS_MAX) throw notCommittedError(failure)
    }
  }

  /** Stops all sending. */
  close(error: StratalogError): void {
    this.#closedError = error
  }

  /** Resolves the outcome by resending the batch, which writes it unless it is already written. */
  async #resolveOutcome(slot: ProducerIdSlot, batch: EncodedBatch): Promise<TransactionOutcome> {
    const nowMs = this.#options.writers.environment.now()
    const failure = this.#closedError ?? (await this.#attempt(slot, batch, nowMs, true)).failure
    if (failure === null) return 'committed'
    throw new TransactionOutcomeError(failure, () => this.#resolveOutcome(slot, batch))
  }

  async #attempt(
    slot: ProducerIdSlot,
    batch: EncodedBatch,
    startedMs: number,
    mayAlreadyBeWritten: boolean,
  ): Promise<AttemptResult> {
    const { identity, sequences } = slot
    const key = topicPartitionKey(batch.topic, batch.partition)
    const firstSequence = sequences.get(key) ?? 0
    const writer = new BatchWriter(this.#options.writers, { identity, firstSequence, keepsBatchesWhole: true })
    writer.write([batch], startedMs, mayAlreadyBeWritten)
    try {
      await writer.flush()
    } catch (thrown) {
      const failure = asStratalogError(thrown)
      writer.stop(failure)
      const { isUncertain } = writer
      if (!isUncertain && !STALE_IDENTITY_ERRORS.has(failure.code)) this.#idle.push(slot)
      return { failure, isUncertain, ends: [] }
    }
    writer.end()
    sequences.set(key, addSequence(firstSequence, batch.recordCount))
    // If the batch's outcome was unknown, do not reuse its id, because the application may query the outcome again.
    if (!mayAlreadyBeWritten && sequences.size <= PARTITIONS_MAX) this.#idle.push(slot)
    return { failure: null, isUncertain: false, ends: writer.ends }
  }

  /** Requests a new producer id. Errors: non-retriable broker errors; the signal's reason. */
  #newIdentity(signal: AbortSignal): Promise<ProducerIdentity> {
    const { writers, calls, logger } = this.#options
    return new Promise((resolve, reject) => {
      let removeAbortListener = (): void => {}
      const idempotence = new Idempotence({
        initProducerId: () => calls.initProducerId(),
        after: (ms, callback) => void writers.environment.after(ms, callback),
        random: writers.environment.random,
        onIdentity: () => {
          removeAbortListener()
          resolve(idempotence.current!)
        },
        onRejected: (error) => {
          removeAbortListener()
          reject(error)
        },
        logger,
      })
      removeAbortListener = onAbort(signal, (error) => {
        idempotence.close()
        reject(error)
      })
      idempotence.request()
    })
  }
}
