/**
 * Checks a history (the recorded writes and reads of a test run) for anomalies. The checks are our own and the
 * applicable ones of Jepsen's Kafka workload. anomaly.ts lists them all.
 *
 * The events of all clients must be added in time order (see merge-events.ts). Checks that need the whole log run in
 * `finish`. Memory use is about 25 bytes per value.
 */
import { type AnomalyCount, AnomalyLedger } from './anomaly.ts'
import { ConsumerTracker } from './consumer-tracker.ts'
import type { BoundsEvent, HistoryEvent, OkEvent, PollEvent, UnacknowledgedEvent } from './history-event.ts'
import { HistoryFormatError } from './history-event.ts'
import { PartitionLedger } from './partition-ledger.ts'
import type { GroupOffset } from './processed-offsets.ts'
import { TransactionChecker, type TransactionCounts } from './transaction-checker.ts'
import { TransactionLedger } from './transaction-ledger.ts'
import { type WriterCounts, WriterLedger } from './writer-ledger.ts'

export interface Verdict {
  readonly valid: boolean
  readonly anomalies: readonly AnomalyCount[]
  readonly totals: HistoryTotals
}

export interface HistoryTotals extends WriterCounts {
  readonly events: number
  /** Records passed to consumers, final reads included. */
  readonly read: number
  readonly partitions: number
  readonly transactions: TransactionCounts
}

export class HistoryChecker {
  readonly #durability: string | null
  readonly #anomalies = new AnomalyLedger()
  readonly #partitions = new Map<number, PartitionLedger>()
  readonly #writers = new Map<string, WriterLedger>()
  readonly #consumers = new Map<string, ConsumerTracker>()
  readonly #transactions = new TransactionLedger()
  readonly #groupOffsets: GroupOffset[] = []
  /**
   * The highest known offset, and the epoch of the leader that reported it, at the time of each end offset request.
   * Keyed by client and partition.
   */
  readonly #endOffsetRequests = new Map<string, { readonly offset: number; readonly leader: number }>()
  #lastEventMs = Number.NEGATIVE_INFINITY
  #eventCount = 0
  #readCount = 0

  /** @param durability the durability that `acks=all` acknowledgements must report; null = any */
  constructor(durability: string | null = null) {
    this.#durability = durability
  }

  /** Adds an event. Events must be in time order. Throws HistoryFormatError. */
  add(event: HistoryEvent): void {
    if (event.at < this.#lastEventMs)
      throw new HistoryFormatError(`event at ${event.at} ms follows one at ${this.#lastEventMs} ms`)
    this.#lastEventMs = event.at
    this.#eventCount++
    switch (event.kind) {
      case 'invoke': {
        const { producer, transaction } = event
        const index = transaction === undefined ? null : this.#transactions.indexOf(producer, transaction)
        this.#writer(producer, event.partition).invoke(event.first, event.count, event.at, index)
        break
      }
      case 'commit':
        this.#transactions.recordCommitRequest(event)
        break
      case 'ended':
        this.#transactions.recordOutcome(event)
        break
      case 'group-offset':
        this.#groupOffsets.push(event)
        break
      case 'ok':
        this.#onAcknowledged(event)
        break
      case 'fail':
      case 'info':
        this.#onUnacknowledged(event)
        break
      case 'poll':
        this.#onPoll(event)
        break
      // `strange`: a record that no producer sent was read. `refused`: a read at a valid offset was rejected.
      case 'strange':
      case 'refused':
        this.#anomalies.add(
          event.kind === 'strange' ? 'invented-read' : 'read-refused',
          () => `consumer ${event.consumer}, partition ${event.partition} offset ${event.offset}: ${event.reason}`,
        )
        break
      case 'place':
        this.#trackerOf(event.consumer, event.partition).seek(event.offset)
        break
      // A client is about to request the partition's end offset. `bounds` is the response.
      case 'ask': {
        const { highestOffset, highestOffsetEpoch } = this.#partition(event.partition)
        this.#endOffsetRequests.set(`${event.asker}/${event.partition}`, {
          offset: highestOffset,
          leader: highestOffsetEpoch,
        })
        break
      }
      case 'bounds':
        this.#onBounds(event)
        break
      case 'final':
        this.#partition(event.partition).finalEnd = event.visibleEnd
        break
      case 'fault':
        break
    }
  }

  /** Runs the checks that need the whole history. Call it once, after the last event. */
  finish(): Verdict {
    const totals = { invoked: 0, ok: 0, failed: 0, unknown: 0, unknownRead: 0 }
    for (const writer of this.#writers.values()) {
      const counts = writer.finish()
      for (const name of Object.keys(totals) as (keyof typeof totals)[]) totals[name] += counts[name]
    }
    for (const partition of this.#partitions.values()) partition.finish()
    for (const tracker of this.#consumers.values()) tracker.finish()
    const log = {
      writers: [...this.#writers.values()],
      writer: (producer: number, partition: number) => this.#writer(producer, partition),
      partition: (number: number) => this.#partition(number),
    }
    const transactions = new TransactionChecker(this.#transactions, log, this.#anomalies).check(this.#groupOffsets)
    const anomalies = this.#anomalies.counts()
    return {
      valid: anomalies.every(({ illegal }) => !illegal),
      anomalies,
      totals: {
        ...totals,
        events: this.#eventCount,
        read: this.#readCount,
        partitions: this.#partitions.size,
        transactions,
      },
    }
  }

  #onAcknowledged(event: OkEvent): void {
    const { producer, partition, first, count, offset, acks, durability } = event
    const writer = this.#writer(producer, partition)
    if (acks !== 'all') {
      // Record the outcome as unknown (`info`), because a value acknowledged only by the leader may be lost, and
      // another value may then get its offset.
      for (let sequence = first; sequence < first + count; sequence++) writer.info(sequence)
      return
    }
    if (this.#durability !== null && durability !== undefined && durability !== this.#durability) {
      this.#anomalies.add(
        'weak-acknowledgement',
        () => `value ${producer}/${first} of partition ${partition}: ${durability}, not ${this.#durability}`,
      )
    }
    for (let index = 0; index < count; index++)
      writer.ok(first + index, offset < 0 ? -1 : offset + index, event.leader ?? Number.POSITIVE_INFINITY)
    writer.dropCompleted()
    const ledger = this.#partition(partition)
    if (offset + count > 1) ledger.firstNonZeroAckMs = Math.min(ledger.firstNonZeroAckMs, event.at)
  }

  #onUnacknowledged(event: UnacknowledgedEvent): void {
    const writer = this.#writer(event.producer, event.partition)
    const end = event.first + event.count
    for (let sequence = event.first; sequence < end; sequence++) writer[event.kind](sequence)
    writer.dropCompleted()
  }

  #onPoll(event: PollEvent): void {
    const partition = this.#partition(event.partition)
    const tracker = this.#trackerOf(event.consumer, event.partition)
    const readerName = `consumer ${event.consumer}`
    let isWithinBatch = false
    for (const [offset, producer, first, count] of event.runs) {
      const writer = this.#writer(producer, event.partition)
      for (let index = 0; index < count; index++) {
        tracker.recordRead(offset + index, isWithinBatch)
        isWithinBatch = true
        writer.recordRead(first + index, offset + index, event.leader ?? Number.POSITIVE_INFINITY, readerName)
        partition.recordRead(offset + index, event.epoch)
      }
      this.#readCount += count
    }
  }

  #onBounds(event: BoundsEvent): void {
    const { partition, asker, epoch = Number.POSITIVE_INFINITY, visibleEnd, highWatermark, logStart } = event
    const known = this.#endOffsetRequests.get(`${asker}/${partition}`)
    if (known === undefined)
      throw new HistoryFormatError(`client ${asker} got bounds of ${partition} without a request`)
    const description = `client ${asker} received the response that partition ${partition} is ${logStart}..${visibleEnd}, high watermark ${highWatermark}, by the leader of epoch ${epoch}`
    if (visibleEnd <= known.offset) {
      this.#anomalies.add(
        epoch < known.leader ? 'stale-end' : 'read-above-end',
        () =>
          `${description}, and offset ${known.offset} was known from the leader of epoch ${known.leader} before the request`,
      )
    }
    if (visibleEnd > highWatermark || logStart !== 0) this.#anomalies.add('end-order', () => description)
  }

  #partition(number: number): PartitionLedger {
    let ledger = this.#partitions.get(number)
    if (ledger === undefined) {
      ledger = new PartitionLedger(number, this.#anomalies)
      this.#partitions.set(number, ledger)
    }
    return ledger
  }

  #writer(producer: number, partition: number): WriterLedger {
    const key = `${producer}/${partition}`
    let writer = this.#writers.get(key)
    if (writer === undefined) {
      writer = new WriterLedger(producer, this.#partition(partition), this.#anomalies, this.#transactions)
      this.#writers.set(key, writer)
    }
    return writer
  }

  #trackerOf(consumer: number, partition: number): ConsumerTracker {
    const key = `${consumer}/${partition}`
    let tracker = this.#consumers.get(key)
    if (tracker === undefined) {
      tracker = new ConsumerTracker(consumer, this.#partition(partition), this.#anomalies)
      this.#consumers.set(key, tracker)
    }
    return tracker
  }
}
