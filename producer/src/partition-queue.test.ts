import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { BuilderPool } from './builder-pool.ts'
import type { ProducerIdentity } from './idempotence.ts'
import { PartitionQueue, type QueueOptions } from './partition-queue.ts'
import { ProducerBatch } from './producer-batch.ts'

const ACK = { baseOffset: 0, leaderEpoch: 1, logAppendTimeMs: -1, durability: 'fsynced', duplicate: false } as const
const ID: ProducerIdentity = { producerId: 1, producerEpoch: 0 }
const NEXT_ID: ProducerIdentity = { producerId: 1, producerEpoch: 1 }

/** A queue whose batches have two records each, unless said otherwise; `log` tells what became of them by ordinal. */
class Harness {
  readonly log: string[] = []
  readonly queue: PartitionQueue
  nowMs = 0
  identity: ProducerIdentity | null = ID
  readonly #pool = new BuilderPool('none', undefined)
  #ordinal = 0

  constructor(options: Partial<QueueOptions> = {}) {
    const defaults = { idempotent: true, maxInFlight: 5, lingerMs: 0, deliveryTimeoutMs: 1_000, compresses: false }
    this.queue = new PartitionQueue(
      't',
      0,
      { ...defaults, random: () => 0, ...options },
      {
        sealed: () => {},
        split: (batch, ends) => batch.split(ends, this.#pool),
        acknowledged: (batch) => this.log.push(`${batch.ordinal} ok`),
        failed: (batch, error) => this.log.push(`${batch.ordinal} ${error.code}`),
      },
    )
  }

  add(count = 1, recordCount = 2): void {
    for (; count > 0; count--) {
      const batch = new ProducerBatch('t', 0, this.#ordinal++, this.nowMs, this.#pool.acquire())
      for (let index = 0; index < recordCount; index++) batch.builder!.append({ value: 'a' })
      this.queue.seal()
      this.queue.openBatch = batch
    }
  }

  /** Sends all that may be sent now. */
  send(): ProducerBatch[] {
    const sent: ProducerBatch[] = []
    while (this.queue.prepare(this.nowMs, false, 0)) {
      const batch = this.queue.take(this.nowMs, this.identity)
      if (batch === null) break
      batch.finish(this.#pool)
      sent.push(batch)
    }
    return sent
  }

  ack(batch: ProducerBatch): void {
    this.queue.onAck(batch, ACK, this.nowMs)
  }

  error(batch: ProducerBatch, code: ErrorName): void {
    this.queue.onError(batch, new StratalogError(code), this.nowMs)
  }

  /** A queue past its first acknowledgement, with five batches in flight: ordinals 1..5, sequences 2, 4, .. 10. */
  static busy(options: Partial<QueueOptions> = {}): { harness: Harness; flight: ProducerBatch[] } {
    const harness = new Harness(options)
    harness.add()
    harness.ack(harness.send()[0]!)
    harness.add(6)
    const flight = harness.send()
    assert.deepEqual(sequences(flight), [2, 4, 6, 8, 10])
    return { harness, flight }
  }
}

function sequences(batches: readonly ProducerBatch[]): number[] {
  return batches.map(({ baseSequence }) => baseSequence)
}

test('the first batch is sent alone; then up to maxInFlight, while the open one keeps filling', () => {
  const harness = new Harness({ maxInFlight: 3 })
  harness.add(6)
  const [first, ...none] = harness.send()
  assert.deepEqual(none, [])
  harness.ack(first!)
  assert.equal(harness.send().length, 3)
  assert.equal(harness.queue.prepare(0, true, 0), false)
  assert.notEqual(harness.queue.openBatch, null)
})

test('after a long pause the first batch is sent alone again', () => {
  const { harness, flight } = Harness.busy()
  for (const batch of flight) harness.ack(batch)
  harness.nowMs += 61_000
  harness.add(2)
  assert.equal(harness.send().length, 1)
})

test('a batch lingers until it is due, unless there is a flush', () => {
  const harness = new Harness({ lingerMs: 10 })
  harness.add()
  assert.equal(harness.queue.prepare(9, false, 0), false)
  assert.equal(harness.queue.nextWakeMs(9), 10)
  assert.equal(harness.queue.prepare(9, true, 0), true)
})

test('after a rejection nothing is sent until all responses arrive; retries keep their order and sequences', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'OVERLOADED')
  assert.deepEqual(harness.send(), [])
  for (const batch of flight.slice(1)) harness.error(batch, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.deepEqual(harness.send(), [], 'the backoff has not elapsed')
  harness.nowMs += 50
  const [again] = harness.send()
  assert.equal(again, flight[0])
  assert.deepEqual(sequences([again!]), [2])
  harness.ack(again!)
  assert.deepEqual(sequences(harness.send()), [4, 6, 8, 10, 12])
  assert.deepEqual(harness.log, ['0 ok', '1 ok'])
})

test('a batch that the new leader rejects is retried after earlier batches still in flight to the old leader', () => {
  const { harness, flight } = Harness.busy()
  const [first, ...others] = flight
  for (const batch of others) harness.error(batch, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  harness.error(first!, 'NOT_LEADER_OR_FOLLOWER')
  harness.nowMs += 50
  const [again] = harness.send()
  assert.equal(again, first)
  harness.ack(again!)
  assert.deepEqual(sequences(harness.send()), [4, 6, 8, 10, 12])
  assert.deepEqual(harness.log, ['0 ok', '1 ok'])
})

test('a lost connection retries all batches in flight; a duplicate counts as written, at an unknown offset', () => {
  const { harness, flight } = Harness.busy()
  harness.queue.onConnectionLost(flight, new StratalogError('NETWORK_EXCEPTION'), 0)
  harness.nowMs += 50
  const [again] = harness.send()
  harness.error(again!, 'DUPLICATE_SEQUENCE_NUMBER')
  assert.deepEqual(harness.log, ['0 ok', '1 ok'])
  assert.deepEqual(sequences(harness.send()), [4, 6, 8, 10, 12])
})

test('a duplicate error for a batch that was never written is not a success', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'DUPLICATE_SEQUENCE_NUMBER')
  assert.deepEqual(harness.log, ['0 ok', '1 DUPLICATE_SEQUENCE_NUMBER'])
})

test('a permanently rejected batch fails alone: later ones are resent under a new epoch from sequence 0', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'INVALID_RECORD')
  for (const batch of flight.slice(1)) harness.error(batch, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.deepEqual(harness.log, ['0 ok', '1 INVALID_RECORD'])
  harness.nowMs += 50
  assert.deepEqual(harness.send(), [], 'no more batches are sent under the old epoch')
  assert.equal(harness.queue.identityToRenew, ID)
  harness.identity = NEXT_ID
  const [next] = harness.send()
  assert.equal(next, flight[1])
  assert.deepEqual([next!.identity, next!.baseSequence], [NEXT_ID, 0])
  harness.ack(next!)
  assert.deepEqual(sequences(harness.send()), [2, 4, 6, 8])
})

test('an oversized batch is split and retried, keeping its order and sequences', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'MESSAGE_TOO_LARGE')
  for (const batch of flight.slice(1)) harness.error(batch, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  harness.nowMs += 50
  const [first] = harness.send()
  assert.deepEqual([first?.ordinal, first?.baseSequence, first?.recordCount], [1, 2, 1])
  harness.ack(first!)
  const next = harness.send()
  assert.deepEqual(sequences(next), [3, 4, 6, 8, 10])
  assert.deepEqual([next[0]?.ordinal, next[0]?.recordCount], [1.5, 1])
  harness.error(next[0]!, 'MESSAGE_TOO_LARGE')
  assert.deepEqual(harness.log, ['0 ok', '1 ok', '1.5 MESSAGE_TOO_LARGE'])
})

test('parts of a split batch that was already written fail instead of being duplicated', () => {
  const { harness, flight } = Harness.busy()
  harness.queue.onConnectionLost(flight, new StratalogError('NETWORK_EXCEPTION'), 0)
  harness.nowMs += 50
  harness.error(harness.send()[0]!, 'MESSAGE_TOO_LARGE')
  harness.nowMs += 50
  const [first] = harness.send()
  assert.deepEqual(sequences([first!]), [2])
  harness.error(first!, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  harness.nowMs += 100
  const [second] = harness.send()
  assert.deepEqual([second?.identity, second?.baseSequence], [ID, 3])
  harness.error(second!, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.deepEqual(harness.log, ['0 ok', '1 OUT_OF_ORDER_SEQUENCE_NUMBER', '1.5 OUT_OF_ORDER_SEQUENCE_NUMBER'])
})

test('a limit reported by the broker determines the number of parts', () => {
  const harness = new Harness()
  harness.add(1, 40)
  const [batch] = harness.send()
  const limit = String(Math.ceil(batch!.bytes!.length / 4))
  harness.queue.onError(batch!, new StratalogError('MESSAGE_TOO_LARGE', undefined, { metadata: { limit } }), 0)
  harness.nowMs += 50
  const [first] = harness.send()
  harness.ack(first!)
  const rest = harness.send()
  assert.deepEqual(sequences([first!, ...rest]), [0, 10, 20, 30])
  for (const part of rest) harness.ack(part)
  assert.deepEqual(harness.log, ['0 ok', '0.25 ok', '0.5 ok', '0.75 ok'])
})

test('data loss at the broker fails the batch that detects it', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.deepEqual(harness.log, ['0 ok', '1 OUT_OF_ORDER_SEQUENCE_NUMBER'])
  assert.equal(harness.queue.identityToRenew, ID)
})

test('a producer unknown to the broker restarts its sequence; possibly written batches fail instead', () => {
  const { harness, flight } = Harness.busy()
  harness.error(flight[0]!, 'UNKNOWN_PRODUCER_ID')
  for (const batch of flight.slice(1))
    harness.queue.onConnectionLost([batch], new StratalogError('NETWORK_EXCEPTION'), 0)
  harness.identity = NEXT_ID
  harness.nowMs += 50
  assert.deepEqual(harness.log, ['0 ok'])
  assert.equal(harness.send()[0], flight[0])

  const second = Harness.busy()
  second.harness.queue.onConnectionLost(second.flight, new StratalogError('NETWORK_EXCEPTION'), 0)
  second.harness.nowMs += 50
  second.harness.error(second.harness.send()[0]!, 'UNKNOWN_PRODUCER_ID')
  assert.deepEqual(second.harness.log, ['0 ok', '1 UNKNOWN_PRODUCER_ID'])
})

test('a new producer identity is adopted only when no batch of the old one is outstanding', () => {
  const { harness, flight } = Harness.busy()
  harness.identity = NEXT_ID
  harness.ack(flight[0]!)
  harness.add()
  assert.deepEqual(harness.send(), [])
  for (const batch of flight.slice(1)) harness.ack(batch)
  const [next] = harness.send()
  assert.deepEqual([next?.identity, next?.baseSequence], [NEXT_ID, 0])
})

test('a re-created topic receives the batches from sequence 0', () => {
  const { harness, flight } = Harness.busy()
  for (const batch of flight) harness.error(batch, 'UNKNOWN_TOPIC_ID')
  harness.identity = NEXT_ID
  harness.nowMs += 50
  const [next] = harness.send()
  assert.deepEqual([next, next?.baseSequence], [flight[0], 0])
  assert.deepEqual(harness.log, ['0 ok'])
})

test('an expired batch fails, in flight or not, and its sequence is not reused', () => {
  const { harness, flight } = Harness.busy()
  harness.nowMs = 1_000
  assert.equal(harness.queue.expire(1_000), true)
  assert.deepEqual(
    harness.log.slice(1),
    flight.map(({ ordinal }) => `${ordinal} DELIVERY_TIMED_OUT`).concat('6 DELIVERY_TIMED_OUT'),
  )
  harness.add()
  assert.deepEqual(harness.send(), [])
  assert.equal(harness.queue.identityToRenew, ID)
})

test('a batch that expires after QUEUE_FULL was certainly not written, unless a retry is in flight', () => {
  const expired = (...events: readonly ('refused' | 'lost' | 'sent')[]): string[] => {
    const harness = new Harness()
    harness.add()
    for (const event of events) {
      harness.nowMs += 50
      const [batch] = harness.send()
      if (event === 'refused') harness.error(batch!, 'QUEUE_FULL')
      if (event === 'lost') harness.error(batch!, 'NETWORK_EXCEPTION')
    }
    harness.queue.expire(1_000)
    return harness.log
  }
  assert.deepEqual(expired('refused'), ['0 QUEUE_FULL'])
  assert.deepEqual(expired('refused', 'sent'), ['0 DELIVERY_TIMED_OUT'])
  assert.deepEqual(expired('lost', 'refused'), ['0 DELIVERY_TIMED_OUT'])
})

test('without idempotence a batch that may have been written fails, and an unsent one is retried', () => {
  const harness = new Harness({ idempotent: false, maxInFlight: 2 })
  harness.identity = null
  harness.add(3)
  const [first, second] = harness.send()
  harness.error(first!, 'REQUEST_TIMED_OUT')
  harness.queue.onConnectionLost([second!], new StratalogError('BROKER_NOT_AVAILABLE'), 0)
  assert.deepEqual(harness.log, ['0 REQUEST_TIMED_OUT'])
  harness.nowMs += 50
  assert.equal(harness.send()[0], second)
})

test('while its leader is busy, a batch that is not full waits for those in flight, or for a while', () => {
  const harness = new Harness({ lingerMs: 10 })
  harness.add()
  assert.equal(harness.queue.prepare(10, true, 50), false)
  assert.equal(harness.queue.nextWakeMs(10), 50)
  assert.equal(harness.queue.prepare(50, false, 50), true)
  const [first] = harness.send()
  harness.add()
  assert.equal(harness.queue.prepare(1_000, true, 50), false)
  harness.ack(first!)
  assert.equal(harness.queue.prepare(1_000, true, 50), true)
})
