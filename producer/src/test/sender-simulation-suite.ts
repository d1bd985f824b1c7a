/**
 * Property tests that run the producer's core against a model of a cluster with random faults. Every record must be
 * settled (acknowledged or failed) exactly once, and the logs must be in sending order.
 */
import assert from 'node:assert/strict'
import { SILENT_LOGGER } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { BuilderPool } from '../builder-pool.ts'
import { DrainRate } from '../drain-rate.ts'
import { Idempotence } from '../idempotence.ts'
import { RecordAccumulator } from '../record-accumulator.ts'
import type { RecordAck } from '../record-ack.ts'
import { Sender } from '../sender.ts'
import { ELECTION_MS, type FaultRates, ModelCluster } from './model-cluster.ts'

interface Scenario {
  readonly seed: number
  readonly recordCount: number
  readonly partitionCount: number
  readonly maxInFlight: number
  readonly lingerMs: number
  readonly deliveryTimeoutMs: number
  readonly recordsPerBatchMax: number
  readonly rates: FaultRates
}

interface SentRecord {
  readonly partition: number
  settledAtMs: number
  outcome: RecordAck | StratalogError | null
}

const TOPIC = 'model'
const BATCH_BYTES_MAX = 400

/** Schedules additional events, such as a fault, before the simulation starts. */
type Script = (cluster: ModelCluster, time: ManualClock) => void

/** Sends records at random times through the producer's real core to the model cluster, until all are settled. */
async function simulate(
  scenario: Scenario,
  idempotent: boolean,
  script: Script = () => {},
): Promise<{ sent: SentRecord[]; cluster: ModelCluster }> {
  const time = new ManualClock(1_000_000)
  const random = seededRandom(scenario.seed)
  const { partitionCount, rates, lingerMs, maxInFlight, deliveryTimeoutMs, recordsPerBatchMax } = scenario
  const cluster = new ModelCluster({ time, random, partitionCount, rates, faultDurationMs: 3_000, recordsPerBatchMax })
  const environment = cluster.createEnvironment()
  const pool = new BuilderPool('none', undefined)
  const accumulator = new RecordAccumulator(
    pool,
    { idempotent, maxInFlight, lingerMs, deliveryTimeoutMs, compresses: false, random },
    {
      sealed: () => {},
      acknowledged: (batch, ack) => batch.acknowledge(ack),
      failed: (batch, error) => batch.fail(error),
    },
  )
  const idempotence = new Idempotence({
    initProducerId: (previous) => cluster.initProducerId(previous),
    after: environment.after,
    random,
    onIdentity: () => sender.wake(),
    onRejected: (error) => sender.failAll(error),
    logger: SILENT_LOGGER,
  })
  const sender = new Sender({
    environment,
    accumulator,
    drainRate: new DrainRate(deliveryTimeoutMs),
    idempotence: idempotent ? idempotence : null,
    pool,
    config: { acks: 'all', requestTimeoutMs: 500 },
    waiting: () => null,
    logger: SILENT_LOGGER,
    onUndelivered: () => {},
  })
  const sent: SentRecord[] = []
  const sendNext = (): void => {
    const entry: SentRecord = { partition: Math.floor(random() * partitionCount), settledAtMs: 0, outcome: null }
    const value = sent.push(entry) - 1
    const text = String(value)
    const record = { key: null, value: text, keyLength: -1, valueLength: text.length, timestamp: time.nowMs() }
    const queue = accumulator.queue(TOPIC, entry.partition)
    const settle = (outcome: RecordAck | StratalogError): void => {
      assert.equal(entry.outcome, null, `record ${value} must be settled exactly once`)
      entry.settledAtMs = time.nowMs()
      entry.outcome = outcome
    }
    accumulator.append(queue, record, 40, BATCH_BYTES_MAX, time.nowMs()).registerCallbacks(time.nowMs(), settle, settle)
    sender.wake()
    if (sent.length < scenario.recordCount) time.schedule(random() < 0.7 ? 0 : Math.floor(random() * 60), sendNext)
  }
  time.schedule(0, sendNext)
  script(cluster, time)
  for (let steps = 0; (await time.step()) && steps < 100_000; steps++) {
    if (sent.length === scenario.recordCount && accumulator.outstandingCount === 0) break
  }
  sender.close()
  assert.equal(accumulator.outstandingCount, 0, 'all records must be settled in the end')
  return { sent, cluster }
}

/** Asserts that every log is in sending order without duplicates, and has each record at its acknowledged offset. */
function checkLogs(sent: readonly SentRecord[], cluster: ModelCluster): void {
  cluster.partitions.forEach(({ log }, partition) => {
    for (let offset = 1; offset < log.length; offset++) {
      assert.ok(log[offset]! > log[offset - 1]!, `partition ${partition}: ${log[offset]} follows ${log[offset - 1]}`)
    }
  })
  sent.forEach(({ partition, outcome }, value) => {
    assert.ok(outcome !== null)
    if (outcome instanceof StratalogError) return
    const { log } = cluster.partitions[partition]!
    if (outcome.offset >= 0)
      assert.equal(log[outcome.offset], value, `record ${value} must be at its acknowledged offset`)
    else assert.ok(log.includes(value), `record ${value} must be in the log`)
  })
}

const rate = (max: number): fc.Arbitrary<number> => fc.double({ min: 0, max, noNaN: true })
const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.integer(),
  recordCount: fc.integer({ min: 1, max: 150 }),
  partitionCount: fc.integer({ min: 1, max: 3 }),
  maxInFlight: fc.integer({ min: 1, max: 5 }),
  lingerMs: fc.constantFrom(0, 0, 5),
  deliveryTimeoutMs: fc.constantFrom(60_000, 60_000, 400),
  recordsPerBatchMax: fc.constantFrom(1_000, 1_000, 4, 1),
  rates: fc.record({
    reject: rate(0.2),
    unknownOutcome: rate(0.2),
    dropBefore: rate(0.1),
    dropAfter: rate(0.1),
    move: rate(0.1),
    crash: fc.constantFrom(0, 0, 0.01),
    freeze: fc.constantFrom(0, 0, 0.01),
    fatal: fc.constantFrom(0, 0, 0.03),
  }),
})

type Property = (runs: number) => Promise<void>

/** Under all kinds of faults and delivery timeouts, order holds, and no acknowledged record is lost or duplicated. */
export const underFaults: Property = async (numRuns) => {
  await fc.assert(
    fc.property(scenarios, async (scenario) => {
      const { sent, cluster } = await simulate(scenario, true)
      checkLogs(sent, cluster)
    }),
    { numRuns },
  )
}

/** Without fatal errors and expiry every record is acknowledged. */
export const withoutFatalErrors: Property = async (numRuns) => {
  const scenariosWithoutFatalErrors = scenarios.map((scenario) => ({
    ...scenario,
    deliveryTimeoutMs: 60_000,
    rates: { ...scenario.rates, fatal: 0 },
  }))
  await fc.assert(
    fc.property(scenariosWithoutFatalErrors, async (scenario) => {
      const { sent, cluster } = await simulate(scenario, true)
      checkLogs(sent, cluster)
      const failure = sent.find(({ outcome }) => outcome instanceof StratalogError)
      assert.equal(failure, undefined)
      const written = cluster.partitions.reduce((sum, { log }) => sum + log.length, 0)
      assert.equal(written, sent.length)
    }),
    { numRuns },
  )
}

/** Without idempotence nothing is written twice either, because a batch whose outcome is unknown is not retried. */
export const withoutIdempotence: Property = async (numRuns) => {
  await fc.assert(
    fc.property(scenarios, async ({ rates, ...scenario }) => {
      // Freezes are disabled. A frozen broker may write a batch long after the producer has failed that batch. Only
      // sequence numbers prevent such a write from breaking the order.
      const { sent, cluster } = await simulate({ ...scenario, maxInFlight: 1, rates: { ...rates, freeze: 0 } }, false)
      checkLogs(sent, cluster)
    }),
    { numRuns },
  )
}

const NO_FAULTS: FaultRates = {
  reject: 0,
  unknownOutcome: 0,
  dropBefore: 0,
  dropAfter: 0,
  move: 0,
  crash: 0,
  freeze: 0,
  fatal: 0,
}
/** The longest allowed time from an election to the first acknowledgement after it. */
const GAP_AFTER_ELECTION_MS = 400

/** After a leader crashes or freezes, delivery resumes soon after the election, without duplicates. */
async function afterFault(fault: 'crash' | 'freeze', numRuns: number): Promise<void> {
  await fc.assert(
    fc.property(fc.integer(), fc.integer({ min: 1, max: 3 }), async (seed, partitionCount) => {
      const scenario: Scenario = {
        seed,
        partitionCount,
        rates: NO_FAULTS,
        recordCount: 400,
        maxInFlight: 5,
        lingerMs: 0,
        deliveryTimeoutMs: 60_000,
        recordsPerBatchMax: 1_000,
      }
      let faultAtMs = 0
      const { sent, cluster } = await simulate(scenario, true, (model, time) => {
        time.schedule(500, () => {
          faultAtMs = time.nowMs()
          model[fault](0)
        })
      })
      checkLogs(sent, cluster)
      assert.ok(sent.every(({ outcome }) => outcome !== null && !(outcome instanceof StratalogError)))
      const settledAfterElection = sent.filter(({ settledAtMs }) => settledAtMs >= faultAtMs + ELECTION_MS)
      const gapMs = Math.min(...settledAfterElection.map(({ settledAtMs }) => settledAtMs)) - faultAtMs - ELECTION_MS
      assert.ok(gapMs <= GAP_AFTER_ELECTION_MS, `${gapMs} ms after the election`)
    }),
    { numRuns },
  )
}

export const afterCrash: Property = (numRuns) => afterFault('crash', numRuns)
export const afterFreeze: Property = (numRuns) => afterFault('freeze', numRuns)
