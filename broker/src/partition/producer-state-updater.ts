/**
 * Updates the producer state when the log changes.
 *
 * The state keeps only the last batches of each producer, so after a truncation it is rebuilt from the log, as at
 * startup. The rebuild happens some time after Raft reports the truncation. Batches that Raft appends in between are
 * buffered here.
 * Invariant: when no truncation is pending, the state matches the log's batches.
 * Invariant: the buffer is bounded by the data that a leader may have in flight.
 */
import { type BatchHeader, readBatchHeader } from '@stratalog/proto/records'
import type { Entry } from 'raft-ts'
import type { DerivedState, StateSnapshot } from '../log/log-core.ts'
import type { Clock } from '../runtime/clock.ts'
import { producerOf } from './append-path.ts'
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts'
import { ProducerState } from './producer-state.ts'

interface PendingTruncation {
  /** The new start offset if the whole log is discarded (a reset); null if the log restores the state itself. */
  readonly resetTo: number | null
}

export class ProducerStateUpdater implements DerivedState {
  readonly state: ProducerState
  readonly #clock: Pick<Clock, 'nowMs'>
  /** Oldest first. */
  #truncations: PendingTruncation[] = []
  /** Batches appended since the oldest pending truncation was reported. */
  #bufferedHeaders: BatchHeader[] = []

  constructor(producerCountMax: number, clock: Pick<Clock, 'nowMs'>) {
    this.state = new ProducerState(producerCountMax)
    this.#clock = clock
  }

  /** Replaces the state with the snapshot, or with an empty state if it is null. */
  onRecoveredSnapshot(snapshot: StateSnapshot | null): void {
    const max = this.state.producerCountMax
    this.state.replaceWith(snapshot === null ? new ProducerState(max) : decodeProducerSnapshot(snapshot.bytes, max))
  }

  /** Called for every batch after the snapshot. */
  onRecoveredBatch(header: BatchHeader): void {
    this.#update(header)
    this.state.markDurable(header.lastOffset + 1)
  }

  takeSnapshot(endOffset: number): Buffer {
    return encodeProducerSnapshot(this.state, endOffset)
  }

  /** Adds an appended batch to the state, unless this broker proposed it and the append path has already added it. */
  onAppended({ end, data }: Entry<Buffer>): void {
    if (data === null) return
    if (this.#truncations.length > 0) this.#bufferedHeaders.push(readBatchHeader(data, 0))
    else if (end > this.state.endOffset) this.#update(readBatchHeader(data, 0))
  }

  /** Called when Raft reports a truncation, which the log carries out later; see {@link onTruncationDone}. */
  onTruncated(endOffset: number): void {
    this.#truncations.push({ resetTo: null })
    this.state.isBeingRebuilt = true
    this.#bufferedHeaders = this.#bufferedHeaders.filter(({ lastOffset }) => lastOffset < endOffset)
    this.state.truncateTo(endOffset)
  }

  /** @param hasSnapshot whether the reset calls {@link onRecoveredSnapshot}. */
  onReset(startOffset: number, hasSnapshot = false): void {
    this.#truncations.push({ resetTo: hasSnapshot ? null : startOffset })
    this.state.isBeingRebuilt = true
    this.#bufferedHeaders = []
  }

  /** Called when the oldest pending truncation is done and the state has been rebuilt from the log. */
  onTruncationDone(): void {
    const done = this.#truncations.shift()
    if (done !== undefined && done.resetTo !== null) this.state.resetTo(done.resetTo)
    if (this.#truncations.length > 0) return
    for (const header of this.#bufferedHeaders.splice(0)) this.#update(header)
    this.state.isBeingRebuilt = false
  }

  #update(header: BatchHeader): void {
    const { baseOffset, lastOffset, leaderEpoch } = header
    const { state } = this
    if (lastOffset < state.endOffset) return
    const producer = producerOf(header)
    if (header.control && producer !== null) {
      state.endTransaction(producer, { baseOffset, leaderEpoch }, this.#clock.nowMs())
      return
    }
    const logAppendTimeMs = header.timestampType === 'append' ? header.maxTimestamp : -1
    if (producer === null) state.advanceTo(lastOffset + 1)
    else state.append(producer, { baseOffset, lastOffset, leaderEpoch, logAppendTimeMs }, this.#clock.nowMs())
  }
}
