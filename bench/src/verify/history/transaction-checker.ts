/**
 * Checks the transactions of a complete history: their atomicity, and what they have read.
 *
 * A transaction counts as committed if its commit was acknowledged, or if its outcome is unknown and one of its values
 * was read. All its values must then have been read.
 */
import type { AnomalyLedger } from './anomaly.ts'
import { ChunkedNumbers } from './chunked-array.ts'
import type { PartitionLedger } from './partition-ledger.ts'
import { type GroupOffset, ProcessedOffsets } from './processed-offsets.ts'
import { cycleIn, Graph, stronglyConnected } from './strongly-connected.ts'
import type { TransactionLedger, TransactionRead } from './transaction-ledger.ts'
import type { WriterLedger } from './writer-ledger.ts'

export interface TransactionCounts {
  readonly begun: number
  readonly ok: number
  readonly failed: number
  readonly unknown: number
  /** Number of transactions with an unknown outcome and at least one value that was read. */
  readonly unknownCommitted: number
}

export interface ObservedLog {
  readonly writers: readonly WriterLedger[]
  writer(producer: number, partition: number): WriterLedger
  partition(number: number): PartitionLedger
}

/** Bit flags of a transaction. READ: some of its values were read. MISSING: some were never read. */
const READ = 1
const MISSING = 2

export class TransactionChecker {
  readonly #transactions: TransactionLedger
  readonly #log: ObservedLog
  readonly #anomalies: AnomalyLedger
  readonly #readFlags = new ChunkedNumbers(0)

  constructor(transactions: TransactionLedger, log: ObservedLog, anomalies: AnomalyLedger) {
    this.#transactions = transactions
    this.#log = log
    this.#anomalies = anomalies
    for (const writer of log.writers) {
      for (const { transaction, isRead } of writer.transactionalValues()) {
        this.#readFlags.set(transaction, this.#readFlags.get(transaction) | (isRead ? READ : MISSING))
      }
    }
  }

  /** @param groupOffsets the groups' final committed offsets, as far as they are known */
  check(groupOffsets: readonly GroupOffset[]): TransactionCounts {
    const counts = { begun: this.#transactions.count, ok: 0, failed: 0, unknown: 0, unknownCommitted: 0 }
    for (let transaction = 0; transaction < counts.begun; transaction++) {
      const outcome = this.#transactions.outcomeOf(transaction)
      const flags = this.#readFlags.get(transaction)
      counts[outcome]++
      if (outcome === 'failed') continue
      if (outcome === 'unknown' && flags & READ) counts.unknownCommitted++
      if (flags === (READ | MISSING)) this.#anomalies.add('torn-transaction', () => this.#describeTorn(transaction))
    }
    this.#checkReadCycles()
    this.#checkProcessedOffsets(groupOffsets)
    return counts
  }

  /** Whether the transaction counts as committed. Null if its outcome is unknown and it has sent nothing. */
  #isCommitted(transaction: number): boolean | null {
    const outcome = this.#transactions.outcomeOf(transaction)
    if (outcome !== 'unknown') return outcome === 'ok'
    const flags = this.#readFlags.get(transaction)
    return flags === 0 ? null : (flags & READ) !== 0
  }

  /** Describes a torn transaction: one with some values that were read, and others that were never read. */
  #describeTorn(torn: number): string {
    const values: Record<'read' | 'missing', string | null> = { read: null, missing: null }
    for (const writer of this.#log.writers) {
      for (const { transaction, sequence, isRead } of writer.transactionalValues()) {
        if (transaction === torn) values[isRead ? 'read' : 'missing'] ??= writer.nameOf(sequence)
      }
    }
    return `${this.#transactions.nameOf(torn)}: ${values.read} was read, and ${values.missing} was not`
  }

  /**
   * Checks for read cycles. A transaction reads only committed values, so it cannot read from itself, even indirectly.
   */
  #checkReadCycles(): void {
    const graph = new Graph()
    let reader: number | null = null
    let sources = new Set<number>()
    for (const read of this.#transactions.reads()) {
      const { transaction } = read
      if (transaction !== reader) {
        if (reader !== null) graph.add(reader, sources)
        reader = transaction
        sources = new Set()
      }
      for (const { offset, source } of this.#sources(read)) {
        if (source !== transaction) sources.add(source)
        else {
          this.#anomalies.add('own-read', () => {
            return `${this.#transactions.nameOf(transaction)} read offset ${offset} of partition ${read.partition}`
          })
        }
      }
    }
    if (reader !== null) graph.add(reader, sources)
    for (const component of stronglyConnected(graph)) {
      this.#anomalies.add('cycle', () => this.#describeCycle(graph, component))
    }
  }

  /** Yields the transactions that wrote the values in an offset range. */
  *#sources({
    partition,
    first,
    end,
  }: TransactionRead): Generator<{ readonly offset: number; readonly source: number }> {
    const ledger = this.#log.partition(partition)
    for (let offset = first; offset < end; offset++) {
      const value = ledger.valueAt(offset)
      if (value === null) continue
      const source = this.#log.writer(value.producer, partition).transactionOf(value.sequence)
      if (source !== null) yield { offset, source }
    }
  }

  #describeCycle(graph: Graph, component: readonly number[]): string {
    const cycle = cycleIn(graph, component)
    const steps = cycle.map((reader, index) => {
      const source = cycle[(index + 1) % cycle.length]!
      const from = this.#transactions.nameOf(source)
      return `${this.#transactions.nameOf(reader)} read ${this.#describeRead(reader, source)} from ${from}`
    })
    return steps.join('; ')
  }

  #describeRead(reader: number, wantedSource: number): string {
    for (const read of this.#transactions.reads()) {
      if (read.transaction !== reader) continue
      for (const { offset, source } of this.#sources(read)) {
        if (source === wantedSource) return `offset ${offset} of partition ${read.partition}`
      }
    }
    return 'something'
  }

  #checkProcessedOffsets(groupOffsets: readonly GroupOffset[]): void {
    const processed = new ProcessedOffsets(groupOffsets)
    for (const read of this.#transactions.reads()) {
      const isCommitted = this.#isCommitted(read.transaction)
      if (read.group !== null && isCommitted !== false) processed.add(read, read.group, isCommitted)
    }
    processed.check({
      partition: (number) => this.#log.partition(number),
      nameOf: (transaction) => this.#transactions.nameOf(transaction),
      anomalies: this.#anomalies,
    })
  }
}
