/**
 * Random valid histories of transactions, for the checker's tests: producers that write to several partitions, and
 * members of a group that read one partition, write to another and commit their offsets. Some transactions fail, some
 * have an unknown outcome, and some clients are killed. The result depends only on the random numbers.
 */
import type { HistoryEvent, OffsetRange, ValueRun } from '../history-event.ts'
import type { Random } from './random-history.ts'

/** A record's value: its producer and that producer's sequence number. */
interface RecordValue {
  readonly producer: number
  readonly sequence: number
}

/** The value at each offset, or null for a transaction marker or a record of an aborted transaction. */
type Log = (RecordValue | null)[]

interface SentValue extends RecordValue {
  readonly partition: number
}

interface Writer {
  producer: number
  /** The number of the writer's next transaction. */
  transaction: number
  nextSequences: number[]
}

export interface RandomTransactionsOptions {
  readonly steps: number
  readonly partitions: number
  readonly writers: number
}

export const GROUP = 'copiers'
const READER_COUNT = 2
const FINAL_READER = READER_COUNT

/** Returns a history in time order in which the checker may find only `send-skip`, an allowed anomaly. */
export function randomTransactions(random: Random, options: RandomTransactionsOptions): HistoryEvent[] {
  return new RandomTransactions(random, options).run()
}

class RandomTransactions {
  readonly #random: Random
  readonly #steps: number
  readonly #events: HistoryEvent[] = []
  readonly #logs: Log[]
  readonly #writers: Writer[]
  /** Next offsets, by reader and partition. */
  readonly #positions: number[][]
  readonly #groupOffsets: number[]
  #producerCount = 0
  #clockMs = 0

  constructor(random: Random, { steps, partitions, writers }: RandomTransactionsOptions) {
    this.#random = random
    this.#steps = steps
    this.#logs = Array.from({ length: partitions }, () => [])
    this.#writers = Array.from({ length: writers }, () => this.#newWriter())
    this.#positions = Array.from({ length: FINAL_READER + 1 }, () => this.#logs.map(() => 0))
    this.#groupOffsets = this.#logs.map(() => 0)
  }

  run(): HistoryEvent[] {
    for (let step = 0; step < this.#steps; step++) {
      const writer = this.#randomIntBelow(this.#writers.length)
      const choice = this.#random()
      if (choice < 0.4) this.#transact(writer, this.#randomPartitions(), [], null)
      else if (choice < 0.7) this.#consumeAndProduce(writer, this.#randomIntBelow(this.#logs.length))
      else this.#poll(this.#randomIntBelow(READER_COUNT), this.#randomIntBelow(this.#logs.length))
    }
    for (const [partition, log] of this.#logs.entries()) {
      this.#poll(FINAL_READER, partition, log.length)
      const visibleEnd = log.findLastIndex((value) => value !== null) + 1
      this.#push({ kind: 'final', at: 0, partition, visibleEnd, highWatermark: log.length })
      const offset = this.#groupOffsets[partition]!
      this.#push({ kind: 'group-offset', at: 0, group: GROUP, partition, offset })
    }
    return this.#events
  }

  /** Processes the records after the group's committed offset. */
  #consumeAndProduce(writer: number, partition: number): void {
    const first = this.#groupOffsets[partition]!
    const end = Math.min(first + 1 + this.#randomIntBelow(5), this.#logs[partition]!.length)
    if (end === first) return
    const isCommitted = this.#transact(writer, this.#randomPartitions(), [[partition, first, end]], GROUP)
    if (isCommitted) this.#groupOffsets[partition] = end
  }

  /** Runs one transaction, and returns whether it was committed. */
  #transact(
    writerIndex: number,
    partitions: readonly number[],
    reads: readonly OffsetRange[],
    group: string | null,
  ): boolean {
    const writer = this.#writers[writerIndex]!
    const { producer } = writer
    const transaction = writer.transaction++
    const sent: SentValue[] = []
    for (const partition of partitions) {
      const first = writer.nextSequences[partition]!
      const count = 1 + this.#randomIntBelow(3)
      writer.nextSequences[partition] = first + count
      this.#push({ kind: 'invoke', at: 0, producer, transaction, partition, first, count })
      for (let added = 0; added < count; added++) sent.push({ partition, producer, sequence: first + added })
    }
    const isCommitRequested = this.#random() < 0.9
    if (isCommitRequested) this.#push({ kind: 'commit', at: 0, producer, transaction, reads, group })
    const isCommitted = isCommitRequested && this.#random() < 0.8
    for (const { partition, ...value } of sent) this.#logs[partition]!.push(isCommitted ? value : null)
    for (const partition of partitions) this.#logs[partition]!.push(null)
    if (this.#random() < 0.3) this.#poll(this.#randomIntBelow(READER_COUNT), this.#randomIntBelow(this.#logs.length))
    const outcomeRoll = this.#random()
    if (outcomeRoll < 0.1) this.#writers[writerIndex] = this.#newWriter()
    else if (outcomeRoll < 0.2 && isCommitRequested)
      this.#push({ kind: 'ended', at: 0, producer, transaction, outcome: 'unknown' })
    else this.#push({ kind: 'ended', at: 0, producer, transaction, outcome: isCommitted ? 'ok' : 'failed' })
    return isCommitted
  }

  #poll(consumer: number, partition: number, countMax: number = 1 + this.#randomIntBelow(8)): void {
    const log = this.#logs[partition]!
    const first = this.#positions[consumer]![partition]!
    const end = Math.min(first + countMax, log.length)
    this.#positions[consumer]![partition] = end
    const runs: ValueRun[] = []
    for (let offset = first; offset < end; offset++) {
      const value = log[offset]
      if (value !== null && value !== undefined) runs.push([offset, value.producer, value.sequence, 1])
    }
    if (runs.length > 0) this.#push({ kind: 'poll', at: 0, consumer, partition, epoch: 1, runs })
  }

  #newWriter(): Writer {
    this.#producerCount++
    return { producer: this.#producerCount, transaction: 0, nextSequences: this.#logs.map(() => 0) }
  }

  #randomPartitions(): number[] {
    return this.#logs.flatMap((_, partition) => (this.#random() < 0.5 ? [partition] : []))
  }

  #randomIntBelow(count: number): number {
    return Math.floor(this.#random() * count)
  }

  #push(event: HistoryEvent): void {
    this.#clockMs += this.#random()
    this.#events.push({ ...event, at: this.#clockMs })
  }
}
