import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BrokerAddress } from '@stratalog/client'
import { stratalog } from '@stratalog/proto'
import { BuilderPool } from './builder-pool.ts'
import { DrainRate } from './drain-rate.ts'
import { RecordAccumulator } from './record-accumulator.ts'
import { Sender, type WaitingCallers } from './sender.ts'
import type { ProduceHandlers, ProduceStream } from './sender-environment.ts'

const BROKER = { brokerId: 1, host: 'none', port: 1 }
const ignore = (): void => {}

/** A sender whose answers the test gives. */
class Bench {
  nowMs = 0
  waiting: WaitingCallers = null
  /**
   * Has taken over from BROKER, which a lookup shows for the partitions that it asks for; null = lookups get no answer.
   */
  successor: BrokerAddress | null = null
  readonly #lookedUp = new Set<number>()
  readonly doubts: number[] = []
  /** By message: partition and number of records of each batch. */
  readonly sent: [partition: number, recordCount: number][][] = []
  readonly sender: Sender
  readonly #accumulator: RecordAccumulator
  #soon: (() => void)[] = []
  readonly #timers = new Set<{ readonly atMs: number; readonly callback: () => void }>()
  #handlers: ProduceHandlers | null = null
  #respondedCount = 0

  constructor() {
    const pool = new BuilderPool('none', undefined)
    const options = { idempotent: false, maxInFlight: 5, lingerMs: 0, deliveryTimeoutMs: 60_000, compresses: false }
    const events = { sealed: ignore, acknowledged: ignore, failed: ignore }
    const accumulator = new RecordAccumulator(pool, { ...options, random: () => 0 }, events)
    this.#accumulator = accumulator
    const rest = {
      drainRate: new DrainRate(60_000),
      idempotence: null,
      waiting: () => this.waiting,
      onUndelivered: ignore,
    }
    this.sender = new Sender({
      accumulator,
      pool,
      ...rest,
      config: { acks: 'all', requestTimeoutMs: 30_000 },
      logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
      environment: {
        now: () => this.nowMs,
        soon: (callback) => this.#soon.push(callback),
        after: (ms, callback) => {
          const timer = { atMs: this.nowMs + ms, callback }
          this.#timers.add(timer)
          return () => this.#timers.delete(timer)
        },
        random: () => 0,
        leaderOf: (_topic, partition) => {
          const [broker, leaderEpoch] = this.#lookedUp.has(partition) ? [this.successor!, 2] : [BROKER, 1]
          return { kind: 'leader', broker, leaderEpoch, topicId: Buffer.alloc(16) }
        },
        refresh: (_topic, partitions) => {
          if (this.successor === null) return new Promise(ignore)
          for (const partition of partitions) this.#lookedUp.add(partition)
          return Promise.resolve(null)
        },
        waitForNewLeader: () => Promise.resolve(false),
        markSuspect: () => this.doubts.push(this.nowMs),
        applyLeader: () => false,
        preconnect: ignore,
        applyPartitionCount: ignore,
        openStream: (_broker, handlers) => {
          this.#handlers = handlers
          const write: ProduceStream['write'] = ({ batches }) => {
            this.sent.push(batches!.map(({ partition, recordBatch }) => [partition ?? 0, recordCountOf(recordBatch!)]))
            return true
          }
          return { write, end: ignore, close: ignore }
        },
      },
    })
  }

  append(partition: number): void {
    const { nowMs } = this
    const record = { key: null, keyLength: -1, value: Buffer.from('x'), valueLength: 1, timestamp: nowMs }
    this.#accumulator.append(this.#accumulator.queue('t', partition), record, 100, 1000, nowMs)
    this.sender.wake()
  }

  get sentCount(): number {
    return this.sent.flat().length
  }

  get lookedUpCount(): number {
    return this.#lookedUp.size
  }

  /** Answers the batches that were sent first. */
  answer(count: number): void {
    const first = this.#respondedCount + 1
    this.#respondedCount += count
    this.#handlers!.onMessage(
      stratalog.v1.ProduceResponse.create({
        acks: Array.from({ length: count }, (_, index) => ({ correlationId: first + index })),
      }),
    )
  }

  /** Lets a millisecond pass. */
  pass(): void {
    const due = this.#soon
    this.#soon = []
    for (const callback of due) callback()
    for (const timer of this.#timers) {
      if (timer.atMs <= this.nowMs && this.#timers.delete(timer)) timer.callback()
    }
    this.nowMs++
  }
}

function recordCountOf(batch: Uint8Array): number {
  return Buffer.from(batch.buffer, batch.byteOffset, batch.length).readInt32BE(57)
}

test('an unresponsive broker is detected although records keep arriving', () => {
  const bench = new Bench()
  while (bench.nowMs < 1000) {
    bench.append(0)
    bench.pass()
  }
  bench.sender.close()
  assert.ok(bench.doubts[0]! <= 700, `detected after ${bench.doubts[0]} ms`)
})

test('a busy broker is sent the oldest batches first, and they keep filling while they wait', () => {
  const bench = new Bench()
  for (let round = 0; round < 4; round++) {
    for (let partition = 0; partition < 300; partition++) bench.append(partition)
    bench.pass()
  }
  assert.deepEqual([bench.sent.length, bench.sent[0]!.length], [1, 100])
  bench.answer(50)
  while (bench.nowMs < 60) bench.pass()
  bench.answer(50)
  while (bench.nowMs < 70) bench.pass()
  assert.deepEqual(
    bench.sent.slice(1).flat(),
    Array.from({ length: 100 }, (_, index) => [100 + index, 4]),
  )
  bench.sender.close()
})

test('a response frees capacity for the batch of another partition, without a timer', () => {
  const bench = new Bench()
  for (let partition = 0; partition < 200; partition++) bench.append(partition)
  while (bench.nowMs < 100) bench.pass()
  assert.equal(bench.sentCount, 100)
  bench.answer(100)
  bench.pass()
  assert.equal(bench.sentCount, 200)
  bench.sender.close()
})

for (const waiting of [null, 'for-all'] as const) {
  test(`a slow broker is not flooded with batches, and none is starved (callers wait: ${waiting})`, () => {
    const bench = new Bench()
    bench.waiting = waiting
    for (let partition = 0; partition < 1000; partition++) bench.append(partition)
    while (bench.nowMs < 2900) bench.pass()
    assert.equal(bench.sentCount, 400)
    while (bench.nowMs < 3500) bench.pass()
    assert.equal(bench.sentCount, 800)
    while (bench.nowMs < 7000) bench.pass()
    assert.equal(bench.sentCount, 1000)
    bench.sender.close()
  })
}

test('when an unresponsive broker loses one partition, leaders of all its pending ones are looked up', async () => {
  const bench = new Bench()
  bench.successor = { brokerId: 2, host: 'none', port: 2 }
  // An answer shows that the line is fast: silence is then noticed after 400 ms.
  for (let partition = 0; partition < 100; partition++) bench.append(partition)
  bench.pass()
  bench.answer(100)
  for (let partition = 0; partition < 3000; partition++) bench.append(partition)
  while (bench.nowMs < 1200) {
    bench.pass()
    await Promise.resolve()
  }
  assert.equal(bench.lookedUpCount, 3000)
  bench.sender.close()
})
