/**
 * Tracks a log's undecided transactions. They determine the last stable offset, at which read-committed consumers stop.
 *
 * ```
 *  offset       100           120           140            160
 *  producer 7   first batch ............... commit marker
 *  producer 9                 first batch ................ ... open
 *  last stable offset: 100 until the marker at 140 is committed, then 120
 * ```
 * The state is derived from batch headers. Ended transactions are kept until their marker is committed and written, so
 * the state is exact after any possible truncation.
 * Invariant: a producer has at most one open transaction.
 * Invariant: open transactions are ordered by first offset, ended ones by marker offset.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import {
  type AbortedTransaction,
  abortedBy,
  baseOffsetOf,
  lastOffsetOf,
  producerEpochOf,
  producerIdOf,
  transactionMarkerIn,
} from '@stratalog/proto/records'
import type { StoredTransaction } from '@stratalog/proto/segment-files'

export interface OpenTransaction {
  readonly producerId: number
  readonly producerEpoch: number
  /** Base offset of its first batch in this log. */
  readonly firstOffset: number
}

interface EndedTransaction extends OpenTransaction {
  readonly markerOffset: number
  /** The entry for the aborted-transaction index. Null if it committed, or is already in a segment's index. */
  readonly aborted: AbortedTransaction | null
}

/** The marker offset that a checkpoint stores for an open transaction. */
const NOT_ENDED = -1

/** A log creates this object only at its first transactional batch, because most logs have no transactions. */
export class LogTransactions {
  /** By producer id. */
  #open = new Map<number, OpenTransaction>()
  #ended: EndedTransaction[] = []

  /** @param stored the transactions in a checkpoint. */
  constructor(stored: readonly StoredTransaction[] = []) {
    for (const [producerId, producerEpoch, firstOffset, markerOffset] of stored) {
      const transaction = { producerId, producerEpoch, firstOffset }
      if (markerOffset === NOT_ENDED) this.#open.set(producerId, transaction)
      else this.#ended.push({ ...transaction, markerOffset, aborted: null })
    }
    this.#ended.sort((left, right) => left.markerOffset - right.markerOffset)
  }

  /** Oldest first. */
  get open(): Iterable<OpenTransaction> {
    return this.#open.values()
  }

  openOf(producerId: number): OpenTransaction | null {
    return this.#open.get(producerId) ?? null
  }

  /** Whether any transaction is open, or could be reopened by a truncation. */
  get hasUndecided(): boolean {
    return this.#open.size > 0 || this.#ended.length > 0
  }

  get openCount(): number {
    return this.#open.size
  }

  /**
   * Records a transactional batch that was just appended to the log. The batch starts at byte `at` of `buffer`.
   * @returns the aborted transaction if the batch is an abort marker, else null.
   */
  append(buffer: Buffer, at: number): AbortedTransaction | null {
    const marker = transactionMarkerIn(buffer, at)
    if (marker === null) {
      this.#maybeOpen(buffer, at)
      return null
    }
    const markerOffset = lastOffsetOf(buffer, at)
    const aborted = abortedBy(marker, markerOffset)
    const open = this.#open.get(marker.producerId)
    if (open !== undefined) {
      this.#open.delete(marker.producerId)
      this.#ended.push({ ...open, markerOffset, aborted })
    }
    return aborted
  }

  /** The offset below which all transactions are decided, for a reader whose log ends at `endOffset`. */
  lastStableOffset(endOffset: Offset): Offset {
    let stable: number = endOffset
    for (const { firstOffset } of this.#open.values()) {
      stable = Math.min(stable, firstOffset)
      break
    }
    for (const { firstOffset, markerOffset } of this.#ended) {
      if (markerOffset >= endOffset) stable = Math.min(stable, firstOffset)
    }
    return toOffset(stable)
  }

  /** Aborted transactions whose marker may not have been written to a segment yet. */
  recentlyAborted(): readonly AbortedTransaction[] {
    return this.#ended.flatMap(({ aborted }) => aborted ?? [])
  }

  /**
   * Drops the ended transactions whose marker is below `endOffset`. The log must be committed and written up to that
   * offset.
   */
  dropEndedBelow(endOffset: number): void {
    let count = 0
    while (count < this.#ended.length && this.#ended[count]!.markerOffset < endOffset) count++
    if (count > 0) this.#ended = this.#ended.slice(count)
  }

  /** Applies a truncation at `endOffset`, which reopens the transactions whose marker it removed. */
  truncateTo(endOffset: number): void {
    const reopened = this.#ended.filter(({ markerOffset }) => markerOffset >= endOffset)
    const open = [...this.#open.values(), ...reopened]
      .filter(({ firstOffset }) => firstOffset < endOffset)
      .sort((left, right) => left.firstOffset - right.firstOffset)
    this.#ended = this.#ended.filter(({ markerOffset }) => markerOffset < endOffset)
    this.#open = new Map(
      open.map(({ producerId, producerEpoch, firstOffset }) => [
        producerId,
        { producerId, producerEpoch, firstOffset },
      ]),
    )
  }

  /** The transactions to store in a checkpoint; recovery rereads the batches from `scanOffset` on. */
  toStored(scanOffset: number): readonly StoredTransaction[] {
    const ended = this.#ended.map((each) => {
      return { ...each, endedAt: each.markerOffset < scanOffset ? each.markerOffset : NOT_ENDED }
    })
    const open = [...this.#open.values()].map((each) => ({ ...each, endedAt: NOT_ENDED }))
    return [...ended, ...open]
      .filter(({ firstOffset }) => firstOffset < scanOffset)
      .sort((left, right) => left.firstOffset - right.firstOffset)
      .map(({ producerId, producerEpoch, firstOffset, endedAt: storedMarkerOffset }) => [
        producerId,
        producerEpoch,
        firstOffset,
        storedMarkerOffset,
      ])
  }

  /** The transactions that a log which begins at `startOffset` must start with. */
  openAt(startOffset: number): readonly StoredTransaction[] {
    return this.toStored(startOffset).filter(([, , , markerOffset]) => markerOffset === NOT_ENDED)
  }

  /** Opens a transaction for a data batch, unless its producer already has one. */
  #maybeOpen(buffer: Buffer, at: number): void {
    const producerId = producerIdOf(buffer, at)
    if (producerId === null || this.#open.has(producerId)) return
    const producerEpoch = producerEpochOf(buffer, at)!
    this.#open.set(producerId, { producerId, producerEpoch, firstOffset: baseOffsetOf(buffer, at) })
  }
}
