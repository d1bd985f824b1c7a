/**
 * The outcome and offset of each value that one producer sent to one partition. A value sent in a transaction takes the
 * outcome of that transaction.
 *
 * An invocation, as in Jepsen, is the start of a send of one or more values.
 * Invariant: values are invoked in sequence order without gaps.
 * Memory use is 8 bytes per value, plus one entry for each pending invocation.
 */
import { invariant } from '@stratalog/proto'
import type { AnomalyLedger } from './anomaly.ts'
import { ChunkedNumbers } from './chunked-array.ts'
import { HistoryFormatError } from './history-event.ts'
import type { PartitionLedger } from './partition-ledger.ts'
import type { TransactionLedger } from './transaction-ledger.ts'

/** `#offsets` stores each offset plus 1, so that 0 means unknown. */
const UNKNOWN = 0

// Bit flags of a value's state. The outcomes use Jepsen's terms: OK = acknowledged, FAIL = rejected, INFO = unknown.
const OK = 1
const FAIL = 2
const INFO = 4
const READ = 8
const INVOKED = 16
/** The value was read before its transaction's commit was requested. */
const READ_BEFORE_COMMIT = 32
/** Number of bits used by the flags above. The higher bits hold the value's transaction index plus 1, or 0 for none. */
const STATE_BITS = 6
const TRANSACTIONS_MAX = 2 ** (32 - STATE_BITS) - 1
const OUTCOMES = { ok: OK, failed: FAIL, unknown: INFO } as const

export interface WriterCounts {
  readonly invoked: number
  readonly ok: number
  readonly failed: number
  readonly unknown: number
  /** Values of unknown outcome that were read. */
  readonly unknownRead: number
}

export interface TransactionalValue {
  readonly transaction: number
  readonly sequence: number
  readonly isRead: boolean
}

interface Invocation {
  /** The sequence number after the invocation's last value. */
  readonly end: number
  readonly atMs: number
  /** Highest known offset at the time of the invocation. The values must be written above it. */
  readonly highestKnownOffset: number
}

export class WriterLedger {
  readonly producer: number
  readonly #partition: PartitionLedger
  readonly #anomalies: AnomalyLedger
  readonly #transactions: TransactionLedger
  readonly #states = new ChunkedNumbers(0)
  readonly #offsets = new ChunkedNumbers(UNKNOWN)
  /** Invocations, sorted by `end`. Those before `#head` are settled: all their values have an outcome. */
  #invocations: Invocation[] = []
  #head = 0
  /** The sequence number after the last invoked value. */
  #invokedEnd = 0
  /** The sequence number of the first value without an outcome. */
  #firstPendingSequence = 0
  /** The highest sequence that was read. */
  #highestReadSequence = -1

  constructor(producer: number, partition: PartitionLedger, anomalies: AnomalyLedger, transactions: TransactionLedger) {
    this.producer = producer
    this.#partition = partition
    this.#anomalies = anomalies
    this.#transactions = transactions
  }

  invoke(first: number, count: number, atMs: number, transaction: number | null): void {
    if (first !== this.#invokedEnd) {
      throw new HistoryFormatError(`${this.nameOf(first)} was invoked, and ${this.#invokedEnd} comes next`)
    }
    this.#invokedEnd = first + count
    const index = transaction === null ? 0 : transaction + 1
    invariant(index <= TRANSACTIONS_MAX, 'the history has too many transactions')
    // Transactional values are never acknowledged individually, so nothing waits for them.
    const state = transaction === null ? INVOKED : index * 2 ** STATE_BITS + INVOKED + INFO
    for (let sequence = first; sequence < this.#invokedEnd; sequence++) this.#addFlags(sequence, state)
    if (transaction !== null) return
    this.#invocations.push({ end: this.#invokedEnd, atMs, highestKnownOffset: this.#partition.highestOffset })
  }

  /** Records an `acks=all` acknowledgement. An offset of -1 means unknown. */
  ok(sequence: number, offset: number, leaderEpoch: number): void {
    this.#addFlags(sequence, OK)
    if (offset < 0) return
    const invocation = this.#invocationOf(sequence)
    if (invocation !== null && offset <= invocation.highestKnownOffset) {
      this.#anomalies.add(
        'realtime-order',
        () =>
          `${this.nameOf(sequence)} is at offset ${offset}, and offset ${invocation.highestKnownOffset} was known before it was sent`,
      )
    }
    if (offset === 0 && invocation !== null && this.#partition.firstNonZeroAckMs < invocation.atMs) {
      this.#anomalies.add('zero-offset', () => `${this.nameOf(sequence)} was acknowledged at offset 0`)
    }
    this.#recordOffset(sequence, offset, leaderEpoch, 'acknowledgement')
  }

  fail(sequence: number): void {
    this.#addFlags(sequence, FAIL)
  }

  /** Records an unknown outcome, or an acknowledgement without a guarantee. */
  info(sequence: number): void {
    this.#addFlags(sequence, INFO)
  }

  /** Records that a consumer has read the value at this offset. */
  recordRead(sequence: number, offset: number, leaderEpoch: number, readerName: string): void {
    const transaction = this.transactionOf(sequence)
    const isEarly = transaction !== null && this.#transactions.isOpen(transaction)
    this.#addFlags(sequence, isEarly ? READ | READ_BEFORE_COMMIT : READ)
    this.#highestReadSequence = Math.max(this.#highestReadSequence, sequence)
    this.#recordOffset(sequence, offset, leaderEpoch, readerName)
  }

  /** Drops invocations whose outcomes are all known. Outcomes may arrive out of order when a value was retried. */
  dropCompleted(): void {
    while (this.#states.get(this.#firstPendingSequence) & (OK | FAIL | INFO)) this.#firstPendingSequence++
    while (this.#head < this.#invocations.length && this.#invocations[this.#head]!.end <= this.#firstPendingSequence)
      this.#head++
    if (this.#head > 1024 && this.#head * 2 > this.#invocations.length) {
      this.#invocations = this.#invocations.slice(this.#head)
      this.#head = 0
    }
  }

  nameOf(sequence: number): string {
    return `value ${this.producer}/${sequence} of partition ${this.#partition.partition}`
  }

  /** Returns the index of the transaction that sent the value, or null if it is not transactional. */
  transactionOf(sequence: number): number | null {
    const index = this.#states.get(sequence) >>> STATE_BITS
    return index === 0 ? null : index - 1
  }

  *transactionalValues(): Generator<TransactionalValue, void, undefined> {
    for (let sequence = 0; sequence < this.#invokedEnd; sequence++) {
      const transaction = this.transactionOf(sequence)
      if (transaction === null) continue
      yield { transaction, sequence, isRead: (this.#states.get(sequence) & READ) !== 0 }
    }
  }

  finish(): WriterCounts {
    const counts = { invoked: this.#invokedEnd, ok: 0, failed: 0, unknown: 0, unknownRead: 0 }
    let previousOffset = -1
    for (let sequence = 0; sequence < this.#states.length; sequence++) {
      const transaction = this.transactionOf(sequence)
      const outcome = transaction === null ? 0 : OUTCOMES[this.#transactions.outcomeOf(transaction)]
      const state = this.#states.get(sequence) | outcome
      const offset = this.#offsets.get(sequence) - 1
      if (state & OK) counts.ok++
      else if (state & FAIL) counts.failed++
      else if (state & INVOKED) counts.unknown++
      this.#checkState(sequence, state, offset)
      if (!(state & (OK | FAIL)) && state & READ) counts.unknownRead++
      if (offset < 0) continue
      this.#checkOrder(sequence, offset, previousOffset)
      previousOffset = Math.max(previousOffset, offset)
    }
    return counts
  }

  #checkState(sequence: number, state: number, offset: number): void {
    const isRead = (state & READ) !== 0
    if (isRead && !(state & INVOKED)) {
      this.#anomalies.add(
        'invented-read',
        () => `${this.nameOf(sequence)} was read at offset ${offset}, and never sent`,
      )
    }
    if (isRead && state & FAIL) {
      this.#anomalies.add(
        'aborted-read',
        () => `${this.nameOf(sequence)} was read at offset ${offset}, and ${this.#describeFailure(sequence)}`,
      )
    } else if (state & READ_BEFORE_COMMIT) {
      this.#anomalies.add('early-read', () => {
        const transaction = this.#transactions.nameOf(this.transactionOf(sequence)!)
        return `${this.nameOf(sequence)} was read at offset ${offset} while ${transaction} was still sending`
      })
    }
    if (state & OK && !isRead) {
      const isLost = offset >= 0 ? offset < this.#partition.highestReadOffset : sequence < this.#highestReadSequence
      this.#anomalies.add(
        isLost ? 'lost-write' : 'unseen',
        () => `${this.nameOf(sequence)} was ${this.#describeSuccess(sequence, offset)}, and never read`,
      )
    }
  }

  #checkOrder(sequence: number, offset: number, previousOffset: number): void {
    if (offset <= previousOffset) {
      this.#anomalies.add(
        'nonmonotonic-send',
        () => `${this.nameOf(sequence)} is at offset ${offset}, and an earlier one at ${previousOffset}`,
      )
    } else if (previousOffset >= 0 && this.#partition.firstValueOffsetBetween(previousOffset, offset) !== null) {
      this.#anomalies.add(
        'send-skip',
        () => `${this.nameOf(sequence)} is at offset ${offset}, the one before at ${previousOffset}`,
      )
    }
  }

  #describeFailure(sequence: number): string {
    const transaction = this.transactionOf(sequence)
    return transaction === null ? 'had been refused' : this.#transactions.describeFailure(transaction)
  }

  #describeSuccess(sequence: number, offset: number): string {
    const transaction = this.transactionOf(sequence)
    if (transaction !== null) return `committed with ${this.#transactions.nameOf(transaction)}`
    return offset < 0 ? 'acknowledged' : `acknowledged at offset ${offset}`
  }

  #addFlags(sequence: number, state: number): void {
    this.#states.set(sequence, this.#states.get(sequence) | state)
  }

  #recordOffset(sequence: number, offset: number, leaderEpoch: number, source: string): void {
    const known = this.#offsets.get(sequence)
    if (known === UNKNOWN) this.#offsets.set(sequence, offset + 1)
    else if (known !== offset + 1) {
      this.#anomalies.add(
        'duplicate',
        () => `${this.nameOf(sequence)} is at offset ${known - 1}, and by ${source} at offset ${offset}`,
      )
    }
    this.#partition.record(offset, this.producer, sequence, leaderEpoch, source)
  }

  /** The pending invocation that the value belongs to; null when there is none. */
  #invocationOf(sequence: number): Invocation | null {
    let low = this.#head
    let high = this.#invocations.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#invocations[middle]!.end <= sequence) low = middle + 1
      else high = middle
    }
    return this.#invocations[low] ?? null
  }
}
