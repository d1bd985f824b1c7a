import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { PAUSE_MS_MIN, ProduceGatherer } from './produce-gatherer.ts'

const WAIT_MS = 5
const FULL_BATCH_BYTES = 16 * 1024

/** A connection whose requests are their arrival times. */
class Connection {
  readonly clock = new ManualClock(0)
  readonly gatherer: ProduceGatherer<{ readonly number: number; readonly arrivalMs: number }>
  /** The delay of each started request, in ms. */
  readonly delays: number[] = []
  sentCount = 0
  inFlightCount = 0
  isBrokerBusy = false

  constructor(waitMs = WAIT_MS) {
    this.gatherer = new ProduceGatherer({
      waitMs,
      clock: this.clock,
      inFlightCount: () => this.inFlightCount,
      isBrokerBusy: () => this.isBrokerBusy,
      start: ({ number, arrivalMs }) => {
        assert.equal(number, this.delays.length, 'requests start in order')
        this.delays.push(this.clock.monotonicMs() - arrivalMs)
        this.inFlightCount++
      },
      onTimeout: () => undefined,
    })
  }

  get heldCount(): number {
    return this.sentCount - this.delays.length
  }

  send(count: number, sizeBytes = FULL_BATCH_BYTES): void {
    for (let i = 0; i < count; i++) {
      this.gatherer.add({ number: this.sentCount++, arrivalMs: this.clock.monotonicMs() }, sizeBytes)
    }
  }

  /** Fills a window, receives one response, and fills the window again, as a backlogged client does. */
  saturate(window: number, sizeBytes = FULL_BATCH_BYTES): void {
    this.send(window, sizeBytes)
    this.inFlightCount--
    this.send(1, sizeBytes)
  }

  wait(ms: number): Promise<void> {
    return this.clock.advance(ms, async () => undefined)
  }
}

test('the requests of a backlogged client start together, without waiting for the timeout', () => {
  const connection = new Connection()
  connection.saturate(5)
  assert.equal(connection.heldCount, 1)
  for (const missingCount of [4, 5, 5]) {
    connection.inFlightCount = 0
    connection.send(missingCount - 1)
    assert.deepEqual([connection.heldCount, connection.gatherer.heldBytes], [4, 4 * FULL_BATCH_BYTES])
    connection.send(1)
    assert.deepEqual([connection.heldCount, connection.gatherer.heldBytes, connection.clock.timerCount], [0, 0, 0])
  }
})

for (const [client, window, sizeBytes, waitMs] of [
  ['waits for each response', 1, FULL_BATCH_BYTES, WAIT_MS],
  ['has two requests in flight', 2, FULL_BATCH_BYTES, WAIT_MS],
  ['sends small requests', 5, 1024, WAIT_MS],
  ['sends large requests', 5, 1024 * 1024, WAIT_MS],
  ['has many requests in flight', 100, FULL_BATCH_BYTES, WAIT_MS],
  ['is backlogged, with gathering disabled', 5, FULL_BATCH_BYTES, 0],
] as const) {
  test(`a client that ${client} is not delayed`, () => {
    const connection = new Connection(waitMs)
    connection.saturate(window, sizeBytes)
    assert.equal(connection.heldCount, 0)
  })
}

test('a window of several MB is gathered only while the broker is busy, and has more time to arrive', async () => {
  const connection = new Connection()
  const sizeBytes = 32 * FULL_BATCH_BYTES
  connection.saturate(5, sizeBytes)
  assert.equal(connection.heldCount, 0)
  connection.isBrokerBusy = true
  connection.inFlightCount--
  connection.send(1, sizeBytes)
  await connection.wait(10 * WAIT_MS - 1)
  assert.equal(connection.heldCount, 1)
  await connection.wait(1)
  assert.equal(connection.heldCount, 0)
  connection.inFlightCount = 0
  connection.send(1, 2 * sizeBytes)
  assert.equal(connection.heldCount, 0, 'a window above 4 MiB is never gathered')
})

test('a small request starts the requests that are held before it', () => {
  const connection = new Connection()
  connection.saturate(5)
  connection.inFlightCount = 0
  connection.send(1, 100)
  assert.equal(connection.heldCount, 0)
})

test('after a backlog of any length, at most six single requests are delayed', async () => {
  const connection = new Connection()
  connection.saturate(5)
  for (let round = 0; round < 100; round++) {
    connection.inFlightCount = 0
    connection.send(5 - connection.heldCount)
  }
  for (let count = 0; count < 100; count++) {
    connection.inFlightCount = 0
    connection.send(1)
    await connection.wait(20)
  }
  assert.deepEqual(
    connection.delays.filter((ms) => ms > 0),
    Array(6).fill(WAIT_MS),
  )
})

test('gathering pauses if the window never arrives together, and is tried again later', async () => {
  const connection = new Connection()
  connection.saturate(5)
  const refillOne = async (): Promise<void> => {
    await connection.wait(2 * WAIT_MS)
    connection.inFlightCount--
    connection.send(1)
  }
  for (let count = 0; connection.heldCount > 0; count++) {
    assert.ok(count < 10, 'gathering has not paused')
    await refillOne()
  }
  await refillOne()
  assert.equal(connection.heldCount, 0)
  await connection.wait(PAUSE_MS_MIN)
  await refillOne()
  assert.equal(connection.heldCount, 1)
})

for (const bursts of [
  [5, 4],
  [5, 5, 3],
]) {
  test(`a client that flushes bursts of ${bursts.join(', ')} requests is rarely delayed`, async () => {
    const connection = new Connection()
    const burstCount = 3000
    let delayedCount = 0
    for (let burst = 0; burst < burstCount; burst++) {
      connection.inFlightCount = 0
      connection.send(bursts[burst % bursts.length]!)
      if (connection.heldCount > 0) delayedCount++
      await connection.wait(10)
    }
    assert.ok(delayedCount < burstCount / 30, `${delayedCount} bursts were delayed`)
  })
}

test('gathering adapts to a client whose window has shrunk', () => {
  const connection = new Connection()
  connection.send(40)
  for (let round = 0; round < 30; round++) {
    connection.inFlightCount = 0
    connection.send(5 - connection.heldCount)
  }
  connection.inFlightCount = 0
  connection.send(4 - connection.heldCount)
  assert.equal(connection.heldCount, 4)
})

test('in random histories, every request starts once, in order and in time, and little memory is held', async () => {
  let delayedCount = 0
  for (let seed = 1; seed <= 200; seed++) {
    const random = seededRandom(seed)
    const below = (limit: number): number => Math.floor(random() * limit)
    const connection = new Connection()
    const window = 1 + below(12)
    for (let step = 0; step < 300; step++) {
      const event = below(10)
      if (event < 6 && connection.inFlightCount + connection.heldCount < window) {
        connection.send(1, random() < 0.9 ? FULL_BATCH_BYTES : below(300_000))
      } else if (event === 6) connection.inFlightCount -= below(connection.inFlightCount + 1)
      else if (event === 7) await connection.wait(below(2 * WAIT_MS))
      assert.ok(connection.gatherer.heldBytes <= 512 * 1024, `seed ${seed}`)
    }
    await connection.wait(WAIT_MS)
    assert.equal(connection.heldCount, 0, `seed ${seed}`)
    assert.ok(Math.max(...connection.delays) <= WAIT_MS, `seed ${seed}`)
    delayedCount += connection.delays.filter((ms) => ms > 0).length
  }
  assert.ok(delayedCount > 1000, `only ${delayedCount} requests were delayed`)
})
