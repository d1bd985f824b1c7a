/**
 * Generates random valid histories for the checker's tests. They cover several partitions, concurrent producers,
 * control batches that occupy offsets, rejected values, values with an unknown outcome, seeks and final reads. The
 * result depends only on the random numbers.
 */
import * as fc from '@stratalog/test-support/fast-check'
import type { HistoryEvent } from '../history-event.ts'

/** Returns a random number in [0, 1). */
export type Random = () => number

/** Uniformly distributed over [0, 1), unlike fast-check's own floats, which are mostly close to 0. */
export const UNIFORM_NUMBERS: fc.Arbitrary<IteratorObject<number, undefined>> = fc.iterator(
  fc.nat(9999).map((number) => number / 10_000),
  { minLength: Number.POSITIVE_INFINITY },
)

interface LoggedValue {
  readonly producer: number
  readonly sequence: number
  readonly epoch: number
}

interface Reader {
  readonly consumer: number
  position: number
}

interface RandomPartition {
  readonly partition: number
  /** The value at each offset, or null for a control batch. */
  readonly log: (LoggedValue | null)[]
  readonly nextSequences: number[]
  readonly readers: Reader[]
  epoch: number
}

export interface RandomHistoryOptions {
  readonly steps: number
  readonly producers: number
  readonly partitions: number
  readonly consumers: number
}

/**
 * Returns a history in time order. Its only possible anomaly is `send-skip`, which is allowed: other records lie
 * between two consecutive values of one producer.
 */
export function randomHistory(random: Random, options: RandomHistoryOptions): HistoryEvent[] {
  return new RandomHistory(random, options).run()
}

class RandomHistory {
  readonly #random: Random
  readonly #options: RandomHistoryOptions
  readonly #events: HistoryEvent[] = []
  readonly #partitions: RandomPartition[]
  #clockMs = 0

  constructor(random: Random, options: RandomHistoryOptions) {
    this.#random = random
    this.#options = options
    this.#partitions = Array.from({ length: options.partitions }, (_, partition) => ({
      partition,
      log: [],
      nextSequences: Array.from({ length: options.producers }, () => 0),
      readers: Array.from({ length: options.consumers }, (_, consumer) => ({ consumer, position: 0 })),
      epoch: 1,
    }))
  }

  run(): HistoryEvent[] {
    for (const partition of this.#partitions) {
      for (const { consumer } of partition.readers) this.#push({ kind: 'place', consumer, ...at(partition), offset: 0 })
    }
    for (let step = 0; step < this.#options.steps; step++) {
      const partition = this.#partitions[this.#randomIntBelow(this.#partitions.length)]!
      const choice = this.#random()
      if (choice < 0.5) this.#send(partition)
      else if (choice < 0.9) this.#poll(partition, partition.readers[this.#randomIntBelow(partition.readers.length)]!)
      else if (choice < 0.94) this.#elect(partition)
      else if (choice < 0.97) this.#seek(partition, partition.readers[this.#randomIntBelow(partition.readers.length)]!)
      else this.#requestBounds(partition)
    }
    for (const partition of this.#partitions) this.#finish(partition)
    return this.#events
  }

  #send(partition: RandomPartition): void {
    const producer = this.#randomIntBelow(this.#options.producers)
    const first = partition.nextSequences[producer]!
    const count = 1 + this.#randomIntBelow(3)
    partition.nextSequences[producer] = first + count
    const values = { producer, ...at(partition), first, count }
    this.#push({ kind: 'invoke', ...values })
    const outcome = this.#random()
    if (outcome < 0.05) {
      this.#push({ kind: 'fail', ...values, error: 'RECORD_TOO_LARGE' })
      return
    }
    const isWritten = outcome < 0.8 || outcome >= 0.9
    const offset = partition.log.length
    if (isWritten) {
      for (let index = 0; index < count; index++) {
        partition.log.push({ producer, sequence: first + index, epoch: partition.epoch })
      }
    }
    if (outcome < 0.8)
      this.#push({ kind: 'ok', ...values, offset, acks: 'all', durability: 'fsynced', leader: partition.epoch })
    else this.#push({ kind: 'info', ...values, error: 'DELIVERY_TIMED_OUT' })
  }

  #poll(partition: RandomPartition, reader: Reader): void {
    while (partition.log[reader.position] === null) reader.position++
    const runs: [number, number, number, number][] = []
    const epoch = partition.log[reader.position]?.epoch
    for (let remaining = 1 + this.#randomIntBelow(8); remaining > 0; remaining--) {
      const loggedValue = partition.log[reader.position]
      if (loggedValue === undefined || loggedValue === null || loggedValue.epoch !== epoch) break
      const last = runs.at(-1)
      if (last !== undefined && last[1] === loggedValue.producer && last[2] + last[3] === loggedValue.sequence)
        last[3]++
      else runs.push([reader.position, loggedValue.producer, loggedValue.sequence, 1])
      reader.position++
    }
    if (epoch === undefined) return
    this.#push({ kind: 'poll', consumer: reader.consumer, ...at(partition), epoch, runs })
  }

  #elect(partition: RandomPartition): void {
    partition.epoch++
    if (partition.log.length > 0) partition.log.push(null)
  }

  #seek(partition: RandomPartition, reader: Reader): void {
    reader.position = this.#randomIntBelow(partition.log.length + 1)
    this.#push({ kind: 'place', consumer: reader.consumer, ...at(partition), offset: reader.position })
  }

  #requestBounds(partition: RandomPartition): void {
    const asker = this.#randomIntBelow(2)
    this.#push({ kind: 'ask', asker, ...at(partition) })
    this.#push({
      kind: 'bounds',
      asker,
      ...at(partition),
      epoch: partition.epoch,
      logStart: 0,
      ...endOffsetsOf(partition),
    })
  }

  #finish(partition: RandomPartition): void {
    const reader = { consumer: this.#options.consumers, position: 0 }
    this.#push({ kind: 'place', consumer: reader.consumer, ...at(partition), offset: 0 })
    while (partition.log.slice(reader.position).some((loggedValue) => loggedValue !== null))
      this.#poll(partition, reader)
    this.#push({ kind: 'final', ...at(partition), ...endOffsetsOf(partition) })
  }

  #randomIntBelow(count: number): number {
    return Math.floor(this.#random() * count)
  }

  #push(event: HistoryEvent): void {
    this.#clockMs += this.#random()
    this.#events.push({ ...event, at: this.#clockMs })
  }
}

/** The fields that every event has. The time `at` is a placeholder, which `#push` replaces. */
function at({ partition }: RandomPartition): { at: number; partition: number } {
  return { at: 0, partition }
}

function endOffsetsOf({ log }: RandomPartition): { visibleEnd: number; highWatermark: number } {
  return { visibleEnd: log.findLastIndex((loggedValue) => loggedValue !== null) + 1, highWatermark: log.length }
}
