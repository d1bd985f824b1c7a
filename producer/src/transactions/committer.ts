/**
 * Writes and commits transactions whose callback has returned.
 *
 * ```
 *   batches to all partitions and offsets to their groups, concurrently
 *     ├─ all acknowledged ─> End(commit) ─┬─ committed
 *     │                                   ├─ aborted by the cluster ─> retry all under the next identity
 *     │                                   └─ no response ─> TransactionOutcomeError
 *     └─ one has failed ───> End(abort), in the background
 * ```
 * An identity is the producer id and epoch under which a transaction is written.
 *
 * Invariant: a transaction is retried only when it is certain that its last attempt can never commit.
 * Invariant: an identity whose outcome is unknown is not reused.
 */
import { type Logger, throwIfAborted, withAbort } from '@stratalog/client'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import { AbortScope } from '@stratalog/proto/waiting'
import type { ProducerConfig } from '../config.ts'
import type { EncodedBatch } from '../producer-batch.ts'
import type { AtomicBatches } from './atomic-batches.ts'
import { BatchWriter, STALE_IDENTITY_ERRORS, type WriterContext } from './batch-writer.ts'
import { type EndRequest, type TransactionIdentity, transactionOf } from './coordinator-calls.ts'
import type { EndRequests } from './end-transaction.ts'
import type { IdentityPool } from './identity-pool.ts'
import type { TransactionOffsets } from './offset-source.ts'
import {
  abortedByClusterError,
  fencedError,
  notCommittedError,
  type TransactionOutcome,
  TransactionOutcomeError,
} from './transaction-errors.ts'
import type { WrittenEnd } from './visibility.ts'

export interface CommitterOptions {
  readonly writers: WriterContext
  readonly atomicBatches: Pick<AtomicBatches, 'write'>
  readonly identities: IdentityPool
  readonly endRequests: EndRequests
  readonly config: Pick<ProducerConfig, 'deliveryTimeoutMs'>
  readonly logger: Logger
}

/** A transaction that is to be committed. */
export interface Commit {
  readonly offsets: readonly TransactionOffsets[]
  readonly timeoutMs: number
  /** Aborts the transaction, unless the commit request has been sent. */
  readonly signal: AbortSignal
}

/** The transaction was not committed and never will be. */
interface AbortedAttempt {
  readonly error: StratalogError
  /** The identity for the next attempt; `null` if another one must be acquired. */
  readonly nextIdentity: TransactionIdentity | null
}

/** Maximum attempts for a transaction that the cluster aborts. */
const ATTEMPTS_MAX = 10
/** Added to the delivery timeout, so that a batch fails with its more specific error before the deadline does. */
const DEADLINE_GRACE_MS = 1_000
/** Minimum time to wait for the outcome, however long the batches took. */
const END_TIMEOUT_MS_MIN = 5_000
/** How long an abort is retried. The cluster aborts the transaction anyway after its timeout. */
const ABORT_TIMEOUT_MS = 10_000
/** Maximum abort requests in flight. Further transactions are aborted by the cluster when they time out. */
const ABORTS_MAX = 1_000
/**
 * How long the client relies on a coordinator to remember an outcome. Coordinators keep it for an hour after the
 * producer id's last transaction; this is half of that.
 */
const OUTCOME_RETENTION_MS = 1_800_000

export class Committer {
  readonly #options: CommitterOptions
  readonly #aborts = new Set<Promise<void>>()

  constructor(options: CommitterOptions) {
    this.#options = options
  }

  /** Resolves when no abort is in flight. Never rejects. */
  async idle(): Promise<void> {
    await Promise.all(this.#aborts)
  }

  /**
   * Commits a transaction that is still fully buffered. Errors: TransactionOutcomeError; with any other error nothing
   * is committed.
   */
  async commit(batches: readonly EncodedBatch[], commit: Commit): Promise<readonly WrittenEnd[]> {
    const { writers, atomicBatches, identities, config } = this.#options
    const { offsets, timeoutMs } = commit
    if (batches.length === 0 && offsets.length === 0) return []
    const startedMs = writers.environment.now()
    const [first] = batches
    using deadline = this.#withDeadline(commit.signal)
    const { signal } = deadline
    if (first !== undefined && batches.length === 1 && offsets.length === 0) {
      const ends = await atomicBatches.write(first, startedMs, signal)
      if (ends !== null) return ends
    }
    let identity = await identities.take(timeoutMs, signal)
    for (let attempt = 1; ; attempt++) {
      const writer = new BatchWriter(writers, { identity })
      writer.write(attempt === 1 ? batches : batches.map(copyOf), startedMs)
      const aborted = await this.#tryCommit(writer, identity, { ...commit, signal }, startedMs)
      if (aborted === null) return writer.ends
      const isLast = attempt === ATTEMPTS_MAX || writers.environment.now() - startedMs >= config.deliveryTimeoutMs
      if (isLast && aborted.nextIdentity !== null) identities.put(aborted.nextIdentity)
      if (isLast) throw aborted.error
      identity = aborted.nextIdentity ?? (await identities.take(timeoutMs, signal))
    }
  }

  /** Commits a transaction that is at least partly sent. Errors: TRANSACTION_ABORTED; any error of `commit`. */
  async commitWritten(
    writer: BatchWriter,
    identity: TransactionIdentity,
    commit: Commit,
  ): Promise<readonly WrittenEnd[]> {
    using deadline = this.#withDeadline(commit.signal)
    const { signal } = deadline
    const startedMs = this.#options.writers.environment.now()
    const aborted = await this.#tryCommit(writer, identity, { ...commit, signal }, startedMs)
    if (aborted === null) return writer.ends
    if (aborted.nextIdentity !== null) this.#options.identities.put(aborted.nextIdentity)
    throw aborted.error
  }

  /**
   * Aborts a transaction in the background.
   * @param groupIds the groups in which offsets may be staged.
   */
  abort(writer: BatchWriter, identity: TransactionIdentity, groupIds: readonly string[], reason: StratalogError): void {
    const { identities, endRequests, logger } = this.#options
    writer.stop(reason)
    const { partitions } = writer
    if (partitions.length === 0 && groupIds.length === 0) {
      identities.put(identity)
      return
    }
    if (this.#aborts.size >= ABORTS_MAX) return
    const endRequest: EndRequest = { identity, commit: false, partitions, groupIds }
    const aborting = endRequests.end(endRequest, ABORT_TIMEOUT_MS).then(({ error, next }) => {
      this.#aborts.delete(aborting)
      if (error !== null)
        logger.debug({ err: error }, 'the transaction could not be aborted; the cluster will abort it')
      if (next !== null) identities.put(next)
    })
    this.#aborts.add(aborting)
  }

  /**
   * Waits for the writes, stages the offsets and commits.
   * @returns `null` if the transaction was committed.
   */
  async #tryCommit(
    writer: BatchWriter,
    identity: TransactionIdentity,
    { offsets, signal }: Commit,
    startedMs: number,
  ): Promise<AbortedAttempt | null> {
    const { endRequests, identities, config, writers } = this.#options
    const groupIds = [...new Set(offsets.map(({ groupId }) => groupId))]
    try {
      const deadlineMs = startedMs + config.deliveryTimeoutMs
      await withAbort(Promise.all([writer.flush(), this.#stageOffsets(offsets, identity, deadlineMs, signal)]), signal)
      throwIfAborted(signal)
    } catch (thrown) {
      const failure = asStratalogError(thrown)
      this.abort(writer, identity, groupIds, failure)
      if (STALE_IDENTITY_ERRORS.has(failure.code)) return { error: abortedByClusterError(failure), nextIdentity: null }
      throw notCommittedError(failure)
    }
    writer.end()
    const endRequest: EndRequest = {
      identity,
      commit: true,
      partitions: writer.partitions,
      groupIds,
      beganMs: writer.createdMs,
    }
    const requestedMs = writers.environment.now()
    const timeoutMs = Math.max(END_TIMEOUT_MS_MIN, startedMs + config.deliveryTimeoutMs - requestedMs)
    const { error, next, isUncertain } = await endRequests.end(endRequest, timeoutMs)
    if (error === null) {
      if (next !== null) identities.put(next)
      for (const each of offsets) each.committed()
      return null
    }
    if (error.code === 'UNKNOWN_PRODUCER_ID') identities.forgetIdle()
    if (this.#isAborted(error, requestedMs)) return { error: abortedByClusterError(error), nextIdentity: next }
    if (isUncertain)
      throw new TransactionOutcomeError(error, () => this.#queryOutcome(endRequest, offsets, requestedMs))
    if (error.code === 'PRODUCER_FENCED') throw fencedError('a newer writer has taken over', error)
    this.abort(writer, identity, groupIds, error)
    throw notCommittedError(error)
  }

  async #stageOffsets(
    offsets: readonly TransactionOffsets[],
    identity: TransactionIdentity,
    deadlineMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const stage = (each: TransactionOffsets): Promise<void> =>
      each.stage(transactionOf(identity), Math.max(1, deadlineMs - this.#options.writers.environment.now()))
    const independent = Promise.all(offsets.filter(({ isIndependent }) => isIndependent).map(stage))
    // Avoids an unhandled rejection: the caller may already have received another error.
    independent.catch(() => {})
    for (const each of offsets) {
      if (each.isIndependent) continue
      throwIfAborted(signal)
      await stage(each)
    }
    await independent
  }

  async #queryOutcome(
    endRequest: EndRequest,
    offsets: readonly TransactionOffsets[],
    requestedMs: number,
  ): Promise<TransactionOutcome> {
    const { endRequests, config } = this.#options
    const { error } = await endRequests.end(endRequest, config.deliveryTimeoutMs)
    if (error === null) {
      for (const each of offsets) each.committed()
      return 'committed'
    }
    if (error.code === 'PRODUCER_FENCED' || this.#isAborted(error, requestedMs)) return 'aborted'
    throw new TransactionOutcomeError(error, () => this.#queryOutcome(endRequest, offsets, requestedMs))
  }

  /**
   * Whether this commit error means that the transaction was or will be aborted.
   * @param requestedMs time of the first request, in ms since 1970.
   */
  #isAborted({ code }: StratalogError, requestedMs: number): boolean {
    const isRemembered = this.#options.writers.environment.now() - requestedMs < OUTCOME_RETENTION_MS
    return code === 'TRANSACTION_ABORTED' || (code === 'UNKNOWN_PRODUCER_ID' && isRemembered)
  }

  /** Returns a signal that aborts with `outer`, or when the delivery timeout expires. */
  #withDeadline(outer: AbortSignal): AbortScope {
    const { writers, config } = this.#options
    const scope = new AbortScope(outer)
    const cancel = writers.environment.after(config.deliveryTimeoutMs + DEADLINE_GRACE_MS, () => {
      const text = `it could not be written within ${config.deliveryTimeoutMs} ms`
      scope.abort(new StratalogError('DELIVERY_TIMED_OUT', text))
    })
    scope.defer(cancel)
    return scope
  }
}

/** Copies a batch for a retry, because the bytes of the last attempt may still be queued for a socket. */
function copyOf(batch: EncodedBatch): EncodedBatch {
  return { ...batch, bytes: Buffer.from(batch.bytes) }
}
