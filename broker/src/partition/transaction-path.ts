/**
 * Ends transactions in this partition, on the leader, by appending the marker that their coordinator has decided on.
 *
 * A marker identifies the transaction by its producer epoch, and carries the producer's next epoch. A late or duplicate
 * marker therefore cannot end a later transaction. After the marker, writes to the ended transaction are rejected.
 */
import { StratalogError, toOffset } from '@stratalog/proto'
import {
  encodeTransactionMarker,
  isTransactional,
  producerEpochOf,
  sizeOf,
  type TransactionMarker,
  transactionMarkerIn,
} from '@stratalog/proto/records'
import type { Entry } from 'raft-ts'
import type { OpenTransaction } from '../log/log-transactions.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { Listeners } from '../runtime/listeners.ts'
import { proposalError, publicError } from './partition-errors.ts'
import type { ReplicaParts } from './partition-types.ts'
import { awaitProposal } from './proposal-wait.ts'

type EndedTransaction = Pick<TransactionEnd, 'producerId' | 'producerEpoch' | 'isCommit'>

const READ_BYTES = 1024 * 1024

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
  #observed: { readonly firstOffset: number; readonly atMs: number } | null = null

  constructor(parts: ReplicaParts, changes: Listeners) {
    this.#parts = parts
    this.#advanceListeners = changes
  }

  /** The transactions without a marker in this replica's log, oldest first. */
  get open(): Iterable<OpenTransaction> {
    return this.#parts.log.transactions.open
  }

  /** The transaction that holds back readers, and the time since the first call that found it; null if there is none. */
  observeOldest(): (OpenTransaction & { readonly ageMs: number }) | null {
    const [oldest] = this.open
    if (oldest === undefined) return null
    const nowMs = this.#parts.context.ticks.clock.monotonicMs()
    if (this.#observed?.firstOffset !== oldest.firstOffset)
      this.#observed = { firstOffset: oldest.firstOffset, atMs: nowMs }
    return { ...oldest, ageMs: nowMs - this.#observed.atMs }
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
  }

  #timeoutError(): StratalogError {
    const { topic, partition } = this.#parts
    const text = `the transaction marker was not committed within ${MARKER_TIMEOUT_MS} ms`
    return new StratalogError('REQUEST_TIMED_OUT', text, { topic, partition })
  }
}

/**
 * Returns the transactions that began before `offset` and have a marker from there up to `endOffset`, and those that
 * were committed in that range without any record. Reads the whole range. Fails as `PartitionLog.read` does.
 */
async function transactionsEndedAfter(
  log: PartitionLog,
  offset: number,
  endOffset: number,
): Promise<EndedTransaction[]> {
  const ended: EndedTransaction[] = []
  for (let next = Math.max(offset, log.localStartOffset); next < endOffset;) {
    const { chunks, nextOffset } = await log.read(toOffset(next), toOffset(endOffset), READ_BYTES)
    if (chunks.length === 0) break
    next = nextOffset
    for (const marker of chunks.flatMap(markersIn)) {
      const { producerId, isCommit, firstOffset } = marker
      if (firstOffset === null ? !isCommit : firstOffset >= offset) continue
      ended.push({ producerId, producerEpoch: await epochOf(log, marker, endOffset), isCommit })
    }
  }
  return ended
}

function markersIn(chunk: Buffer): TransactionMarker[] {
  const markers: TransactionMarker[] = []
  for (let at = 0; at < chunk.length; at += sizeOf(chunk, at)) {
    const marker = transactionMarkerIn(chunk, at)
    if (marker !== null) markers.push(marker)
  }
  return markers
}

/** The epoch of the transaction that a marker ends. An abort may come from a later transaction of the producer. */
async function epochOf(log: PartitionLog, marker: TransactionMarker, endOffset: number): Promise<number> {
  const { firstOffset, isCommit, producerEpoch: nextEpoch } = marker
  if (isCommit || firstOffset === null || firstOffset < log.localStartOffset) return nextEpoch - 1
  const [first] = (await log.read(toOffset(firstOffset), toOffset(endOffset), 1)).chunks
  return (first && producerEpochOf(first, 0)) ?? nextEpoch - 1
}
