/** Transactions against a model cluster on virtual time: each is atomic and matches its reported outcome. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { type TransactionOutcome, TransactionOutcomeError } from '../transactions/transaction-errors.ts'
import type { FaultRates, ModelCluster } from './model-cluster.ts'
import { NO_FAULTS, PARTITION_COUNT, TOPIC, TransactionWorld } from './transaction-world.ts'

const RUNS = 60
const VALUE_LENGTH = 100
/** A transaction may hold half of it; what has more flows. */
const MEMORY_BYTES = 6_000

interface Scenario {
  readonly seed: number
  readonly transactionCount: number
  readonly recordCountMax: number
  readonly deliveryTimeoutMs: number
  readonly faultsForMs: number
  readonly recordsPerBatchMax: number
  readonly loss: number
  readonly impatience: number
  readonly rates: FaultRates
}

interface Attempted {
  readonly values: number[]
  /** `threw` = the function did, so it must have no effect. */
  outcome: TransactionOutcome | 'threw' | 'unknown' | null
  error: TransactionOutcomeError | null
}

async function simulate(scenario: Scenario): Promise<{ attempted: Attempted[]; cluster: ModelCluster }> {
  const world = new TransactionWorld({ ...scenario, memoryBytes: MEMORY_BYTES })
  const { random, transactions, memory } = world
  const attempted: Attempted[] = []
  let nextValue = 0

  const runOne = async (): Promise<void> => {
    const recordCount = Math.ceil(random() * scenario.recordCountMax)
    const values = Array.from({ length: recordCount }, () => nextValue++)
    const one: Attempted = { values, outcome: null, error: null }
    attempted.push(one)
    const throws = random() < 0.1
    const isScattered = random() < 0.7
    try {
      await transactions.run(async (tx) => {
        for (const [index, value] of values.entries()) {
          const partition = isScattered ? Math.floor(random() * PARTITION_COUNT) : 0
          const taken = tx.send({ topic: TOPIC, partition, value: String(value).padStart(VALUE_LENGTH, '0') })
          if (random() < 0.5) await taken
          if (index % 10 === 9) await world.pause(random() * 10)
        }
        if (throws) throw new Error('on purpose')
      }, {})
      one.outcome = 'committed'
    } catch (error) {
      if (error instanceof TransactionOutcomeError) one.error = error
      else assert.ok(throws || isStratalogError(error), String(error))
      one.outcome = one.error !== null ? 'unknown' : throws ? 'threw' : 'aborted'
    }
  }

  const all = (async () => {
    const running: Promise<void>[] = []
    for (let count = 0; count < scenario.transactionCount; count++) {
      running.push(runOne())
      await world.pause(random() < 0.5 ? 0 : random() * 60)
    }
    await Promise.all(running)
    // A batch whose first attempt was lost, and that is too large since, tells its outcome only now.
    world.cluster.recordsPerBatchMax = Number.POSITIVE_INFINITY
    for (const one of attempted) {
      while (one.outcome === 'unknown') {
        one.outcome = await one.error!.outcome().catch((error: unknown) => {
          assert.ok(error instanceof TransactionOutcomeError)
          return 'unknown' as const
        })
      }
    }
    await transactions.waitUntilIdle()
  })()
  await world.runUntilSettled(all)
  assert.equal(memory.usedBytes, 0, 'all memory is released')
  assert.equal(memory.heldBytes, 0)
  await world.runUntilIdle()
  return { attempted, cluster: world.cluster }
}

function checkOutcomes(attempted: readonly Attempted[], cluster: ModelCluster): void {
  const seen = new Map<number, number>()
  for (const { committed, openRecords } of cluster.partitions) {
    assert.equal(openRecords.size, 0, 'no transaction stays open')
    for (const value of committed) seen.set(value, (seen.get(value) ?? 0) + 1)
    // Values of one transaction are in the order of their sends.
    for (const { values } of attempted) {
      const own = committed.filter((value) => value >= values[0]! && value <= values.at(-1)!)
      assert.deepEqual(
        own,
        own.toSorted((a, b) => a - b),
      )
    }
  }
  for (const { values, outcome } of attempted) {
    const times = outcome === 'committed' ? 1 : 0
    for (const value of values) assert.equal(seen.get(value) ?? 0, times, `value ${value} of a transaction: ${outcome}`)
  }
}

const rate = (max: number): fc.Arbitrary<number> => fc.double({ min: 0, max, noNaN: true })
const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.integer(),
  transactionCount: fc.integer({ min: 1, max: 25 }),
  recordCountMax: fc.constantFrom(1, 3, 12, 60),
  deliveryTimeoutMs: fc.constantFrom(60_000, 60_000, 2_000, 300),
  faultsForMs: fc.constantFrom(3_000, 20_000),
  recordsPerBatchMax: fc.constantFrom(1_000, 1_000, 4, 1),
  loss: fc.constantFrom(0, 0.1, 0.3, 0.95),
  impatience: fc.constantFrom(0, 0, 0.1),
  rates: fc.record({
    reject: rate(0.2),
    unknownOutcome: fc.constantFrom(0, 0.1, 0.2, 0.95),
    dropBefore: rate(0.1),
    dropAfter: rate(0.1),
    move: rate(0.1),
    crash: fc.constantFrom(0, 0, 0.01),
    freeze: fc.constantFrom(0, 0, 0.01),
    fatal: fc.constantFrom(0, 0, 0.03),
  }),
})

test('under broker and coordinator faults each transaction is atomic and matches its reported outcome', async () => {
  await fc.assert(
    fc.property(scenarios, async (scenario) => {
      const { attempted, cluster } = await simulate(scenario)
      checkOutcomes(attempted, cluster)
    }),
    { numRuns: RUNS, endOnFailure: true },
  )
})

test('without faults all transactions are committed', async () => {
  const calm = { loss: 0, impatience: 0, rates: NO_FAULTS, deliveryTimeoutMs: 60_000 }
  await fc.assert(
    fc.property(scenarios, async (scenario) => {
      const { attempted, cluster } = await simulate({ ...scenario, ...calm })
      checkOutcomes(attempted, cluster)
      assert.ok(attempted.every(({ outcome }) => outcome === 'committed' || outcome === 'threw'))
    }),
    { numRuns: Math.ceil(RUNS / 4), endOnFailure: true },
  )
})
