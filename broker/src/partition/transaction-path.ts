/**
 * Ends transactions in this partition, on the leader, by appending the marker that their coordinator has decided on.
 *
 * A marker identifies the transaction by its producer epoch, and carries the producer's next epoch. A late or duplicate
 * marker therefore cannot end a later transaction. After the marker, writes to the ended transaction are rejected.
 */
import { StratalogError } from '@stratalog/proto'
import { encodeTransactionMarker, isTransactional } from '@stratalog/proto/records'
import type { Entry } from 'raft-ts'
import type { OpenTransaction } from '../log/log-transactions.ts'
import type { Listeners } from '../runtime/listeners.ts'
import { type EndedTransaction, transactionsEndedAfter } from './ended-transactions.ts'
import { proposalError, publicError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

export interface TransactionEnd {
  readonly producerId: number
  /** The transaction's epoch. */
  readonly producerEpoch: number
  /** The producer's new epoch: higher, or unchanged in Kafka's pre-KIP-890 protocol. */
  readonly nextEpoch: number
  readonly isCommit: boolean
  /** Term of the coordinator that made the decision. */
  readonly coordinatorEpoch: number
}

/** Time limit for replicating a marker to a majority. After a timeout, the coordinator resends the marker. */
const MARKER_TIMEOUT_MS = 10_000

export function isTransactionalEntry({ data }: Entry<Buffer>): boolean {
  return data !== null && isTransactional(data, 0)
}

export class TransactionPath {
  readonly #parts: ReplicaParts
  readonly #advanceListeners: Listeners

  constructor(parts: ReplicaParts, changes: Listeners) {
    this.#parts = parts
    this.#advanceListeners = changes
  }

  /** The transactions without a marker in this replica's log, oldest first. */
  get open(): Iterable<OpenTransaction> {
    return this.#parts.log.transactions.open
  }

  /**
   * Whether a transaction may be open. Also true while a truncation or an append is waiting for the disk, because
   * either could leave a transaction open.
   */
  get mayBeOpen(): boolean {
    const { log, group } = this.#parts
    if (log.state.kind === 'closed') return false
    return log.transactions.hasUndecided || log.logEndOffset < group.endOffset
  }

  /** See {@link transactionsEndedAfter}. Errors: any from ServingErrors; PARTITION_DAMAGED. */
  async endedAfter(offset: number): Promise<readonly EndedTransaction[]> {
    const { log, group, errors } = this.#parts
    const servingError = errors.current()
    if (servingError !== null) throw servingError
    try {
      return await transactionsEndedAfter(log, offset, group.highWatermark)
    } catch (error) {
      throw errors.terminalErrorForClients() ?? publicError(error, this.#parts)
    }
  }

  /**
   * Appends the marker, and resolves when it or an earlier marker of this transaction is committed.
   * Errors: any from ServingErrors; OVERLOADED, REQUEST_TIMED_OUT. After an error the marker may still be committed;
   * retrying is safe.
   */
  async end(request: TransactionEnd): Promise<void> {
    const { group, errors, producers } = this.#parts
    const servingError = errors.current() ?? (producers.isBeingRebuilt ? errors.notLeader() : null)
    if (servingError !== null) throw servingError
    const { leaderEpoch } = group
    const status = producers.statusOf(request.producerId)
    const open = this.#openTransactionOf(request.producerId)
    const isOpen = open !== null && open.producerEpoch <= request.producerEpoch
    const hasNextEpoch = status !== null && status.producerEpoch >= request.nextEpoch
    if (isOpen || !hasNextEpoch) this.#propose(request, isOpen ? open : null)
    const { endOffset } = group
    await awaitProposal(this.#parts, this.#advanceListeners, {
      leaderEpoch,
      isDone: () => group.highWatermark >= endOffset,
      timeoutMs: MARKER_TIMEOUT_MS,
      timeoutError: () => this.#timeoutError(),
    })
  }

  /**
   * Asks the log, because the producer state may have been built without the deleted first batches of a transaction,
   * which other replicas still have. The producer state adds the proposals that have not reached the log.
   */
  #openTransactionOf(producerId: number): OpenTransaction | null {
    const { log, producers } = this.#parts
    let open = log.transactions.openOf(producerId)
    for (const { openFrom, producerEpoch, baseOffset } of producers.batchesFrom(producerId, log.logEndOffset)) {
      open = openFrom === null ? null : (open ?? { producerId, producerEpoch, firstOffset: baseOffset })
    }
    return open
  }

  #propose(request: TransactionEnd, open: OpenTransaction | null): void {
    const { group, producers, context } = this.#parts
    const { producerId, producerEpoch, nextEpoch, coordinatorEpoch } = request
    const nowMs = context.ticks.clock.nowMs()
    const batch = encodeTransactionMarker({
      producerId,
      producerEpoch: nextEpoch,
      // If the open records belong to an earlier transaction of the producer, abort them: they were never committed.
      isCommit: request.isCommit && (open === null || open.producerEpoch === producerEpoch),
      coordinatorEpoch,
      firstOffset: open?.firstOffset ?? null,
      timestamp: nowMs,
    })
    const proposed = group.propose(batch, 1)
    if (proposed.kind !== 'accepted') throw proposalError(proposed, this.#parts)
    const { base: baseOffset, term: leaderEpoch } = proposed
    producers.endTransaction({ producerId, producerEpoch: nextEpoch }, { baseOffset, leaderEpoch }, nowMs)
    group.persistIfLarge()
  }

  #timeoutError(): StratalogError {
    const { topic, partition } = this.#parts
    const text = `the transaction marker was not committed within ${MARKER_TIMEOUT_MS} ms`
    return new StratalogError('REQUEST_TIMED_OUT', text, { topic, partition })
  }
}
