/**
 * Consume-transform-produce on virtual time, with models of the brokers and the coordinator. Each input's outputs are
 * written exactly once, across failures and rebalances.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import type { TransactionOffsets } from '../transactions/offset-source.ts'
import type { Transaction } from '../transactions/transaction.ts'
import type { SeriesInput, TransactionSeries } from '../transactions/transaction-series.ts'
import type { FaultRates } from './model-cluster.ts'
import type { ModelCoordinator } from './model-coordinator.ts'
import { NO_FAULTS, PARTITION_COUNT, TOPIC, TransactionWorld } from './transaction-world.ts'

const RUNS = 60
const LANE_COUNT = 3
const OUTPUTS_MAX = 3
const IN_FLIGHT_MAX = 8

interface Scenario {
  readonly seed: number
  /** Of each lane. */
  readonly inputCount: number
  readonly moveCount: number
  readonly deliveryTimeoutMs: number
  readonly faultsForMs: number
  readonly recordsPerBatchMax: number
  readonly memoryBytes: number
  readonly loss: number
  readonly impatience: number
  /** How often a handler throws. */
  readonly failures: number
  readonly rates: FaultRates
}

interface Staged {
  readonly producerId: number
  readonly producerEpoch: number
  /** By lane. */
  readonly offsets: ReadonlyMap<number, number>
}

/** A lane while it is read by one member. */
interface Reading {
  readonly lane: number
  isOver: boolean
  unsettledCount: number
}

/** The offsets of a group, which are committed by transactions only. */
class ModelGroup {
  readonly committed: number[] = Array.from({ length: LANE_COUNT }, () => 0)
  readonly readings: (Reading | null)[] = Array.from({ length: LANE_COUNT }, () => null)
  coordinator!: ModelCoordinator
  readonly #world: TransactionWorld
  #staged: Staged[] = []

  constructor(world: TransactionWorld) {
    this.#world = world
    // The group learns of the end of a transaction when the partitions do.
    for (const partition of world.cluster.partitions) {
      const endTransaction = partition.endTransaction.bind(partition)
      partition.endTransaction = (producerId, raisedEpoch, commits) => {
        this.end(producerId, raisedEpoch, commits)
        endTransaction(producerId, raisedEpoch, commits)
      }
    }
  }

  stage(producerId: number, producerEpoch: number, inputs: readonly ReadInput[]): void {
    if (inputs.some(({ reading }) => this.readings[reading.lane] !== reading)) {
      throw new StratalogError('PARTITION_NOT_OWNED')
    }
    const offsets = new Map(inputs.map(({ reading, offset }) => [reading.lane, offset + 1]))
    this.#staged.push({ producerId, producerEpoch, offsets })
  }

  /** The position at which a new owner starts. Undecided transactions are aborted first. */
  async begin(lane: number): Promise<number> {
    for (;;) {
      const staged = this.#staged.find(({ offsets }) => offsets.has(lane))
      if (staged === undefined) return this.committed[lane]!
      const code = await this.#abort(staged)
      if (code === null || code === 'PRODUCER_FENCED') {
        this.end(staged.producerId, staged.producerEpoch + 1, code !== null)
      } else await this.#world.pause(20)
    }
  }

  /** PRODUCER_FENCED = it is committed. */
  async #abort({ producerId, producerEpoch }: Staged): Promise<ErrorName | null> {
    const identity = { producerId, producerEpoch, transactional: true, timeoutMs: 10_000, coordinatorId: 1 } as const
    try {
      const [response] = await this.coordinator.end([{ identity, commit: false, partitions: [], groupIds: ['g'] }])
      return response!.error?.code ?? null
    } catch {
      return 'NETWORK_EXCEPTION'
    }
  }

  end(producerId: number, raisedEpoch: number, commits: boolean): void {
    const ended = this.#staged.filter((each) => each.producerId === producerId && each.producerEpoch < raisedEpoch)
    this.#staged = this.#staged.filter((each) => !ended.includes(each))
    for (const { producerEpoch, offsets } of ended) {
      if (!commits || producerEpoch !== raisedEpoch - 1) continue
      for (const [lane, offset] of offsets) this.committed[lane] = Math.max(this.committed[lane]!, offset)
    }
  }
}

interface ReadInput {
  readonly reading: Reading
  readonly offset: number
  /** The first one that it causes. */
  readonly value: number
  input: SeriesInput<string, string>
  isSkipped: boolean
}

/** Reads lanes, and sends up to OUTPUTS_MAX records for each input. */
class Member {
  readonly series: Promise<TransactionSeries<string, string, ReadInput>>
  readonly #world: TransactionWorld
  readonly #group: ModelGroup
  readonly #scenario: Scenario
  readonly #skipped: Set<number>

  constructor(world: TransactionWorld, group: ModelGroup, scenario: Scenario, skipped: Set<number>) {
    this.#world = world
    this.#group = group
    this.#scenario = scenario
    this.#skipped = skipped
    const open = (tx: Transaction<string, string>): TransactionSeries<string, string, ReadInput> =>
      tx.series<ReadInput>({
        offsetsOf: (inputs) => this.#offsetsOf(inputs),
        onDropped: ({ reading }) => {
          assert.ok(reading.isOver, 'an input was dropped although its lane is still being read')
          reading.unsettledCount--
        },
        onRefused: (read, error) => {
          assert.equal(error.code, 'INVALID_RECORD')
          read.isSkipped = true
          read.input.attempt()
          read.input.finish()
        },
        onFailed: (error) => assert.fail(error),
        signal: new AbortController().signal,
      })
    this.series = world.transactions.run(open, {})
  }

  async read(reading: Reading): Promise<void> {
    const { lane } = reading
    const { inputCount } = this.#scenario
    const series = await this.series
    for (let offset = await this.#group.begin(lane); offset < inputCount && !reading.isOver; offset++) {
      const value = (lane * inputCount + offset) * OUTPUTS_MAX
      const read: ReadInput = { reading, offset, value, input: null as never, isSkipped: false }
      read.input = series.add(reading, read)
      reading.unsettledCount++
      void this.#handle(read)
      while (!reading.isOver && (reading.unsettledCount >= IN_FLIGHT_MAX || series.isFull)) await this.#world.pause(20)
    }
  }

  async #handle({ reading, value, input }: ReadInput): Promise<void> {
    const { random } = this.#world
    await this.#world.pause(random() * 30)
    if (reading.isOver) {
      input.drop()
      return
    }
    for (;;) {
      const tx = input.attempt()
      const throws = random() < this.#scenario.failures
      for (let index = 0; index < OUTPUTS_MAX; index++) {
        const text = String(value + index).padStart(99, '0')
        const taken = tx.send({ topic: TOPIC, partition: partitionOf(value + index), value: text })
        if (random() < 0.5) await taken
        if (throws && random() < 0.5) break
      }
      if (random() < 0.3) await this.#world.pause(random() * 40)
      await tx.end()
      if (!throws) break
    }
    input.finish()
  }

  #offsetsOf(inputs: readonly ReadInput[]): TransactionOffsets {
    let isCommitted = false
    let end = (): void => {}
    return {
      groupId: 'g',
      stage: async ({ producerId, producerEpoch }) => {
        await this.#world.pause(this.#world.random() * 8)
        this.#group.stage(producerId, producerEpoch, inputs)
        end = () => this.#group.end(producerId, producerEpoch + 1, true)
      },
      committed: () => {
        if (isCommitted) return
        isCommitted = true
        // No partition tells of a transaction that has offsets only.
        end()
        for (const { reading, value, isSkipped } of inputs) {
          reading.unsettledCount--
          if (isSkipped) this.#skipped.add(value)
        }
      },
    }
  }
}

/** Those of an input are in different partitions. */
function partitionOf(value: number): number {
  return (Math.floor(value / OUTPUTS_MAX) + (value % OUTPUTS_MAX)) % PARTITION_COUNT
}

async function simulate(scenario: Scenario): Promise<void> {
  let coordinator!: ModelCoordinator
  const calls = (model: ModelCoordinator) => {
    coordinator = model
    return {}
  }
  const world = new TransactionWorld({ ...scenario, calls })
  const group = new ModelGroup(world)
  group.coordinator = coordinator
  const skipped = new Set<number>()
  const members = [0, 1].map(() => new Member(world, group, scenario, skipped))
  const owners: (Member | null)[] = group.readings.map(() => null)

  /** In order, or because the group has given up its owner, who learns of it later. */
  const move = async (lane: number): Promise<void> => {
    const { random } = world
    const former = group.readings[lane]
    const owner = owners[lane]
    if (former && random() < 0.5) {
      former.isOver = true
      while (former.unsettledCount > 0) await world.pause(20)
    } else if (former && owner) {
      world.time.schedule(Math.floor(random() * 300), () => {
        former.isOver = true
        void owner.series.then((series) => series.lose(former))
      })
    }
    const next = members[Math.floor(random() * members.length)]!
    const reading: Reading = { lane, isOver: false, unsettledCount: 0 }
    group.readings[lane] = reading
    owners[lane] = next
    void next.read(reading)
  }

  const all = async (): Promise<void> => {
    for (let lane = 0; lane < LANE_COUNT; lane++) await move(lane)
    for (let count = 0; count < scenario.moveCount; count++) {
      await world.pause(world.random() * 500)
      await move(Math.floor(world.random() * LANE_COUNT))
    }
    while (group.committed.some((offset) => offset < scenario.inputCount)) await world.pause(100)
    for (const reading of group.readings) reading!.isOver = true
    for (const { series } of members) await (await series).end(60_000)
    await world.transactions.waitUntilIdle()
  }
  await world.runUntilSettled(all())
  assert.equal(world.memory.usedBytes + world.memory.heldBytes, 0, 'all memory is released')
  await world.runUntilIdle()
  check(world, scenario, skipped)
}

function check(world: TransactionWorld, { inputCount }: Scenario, skipped: ReadonlySet<number>): void {
  for (const [partition, committed] of world.committed.entries()) {
    for (let lane = 0; lane < LANE_COUNT; lane++) {
      const first = lane * inputCount * OUTPUTS_MAX
      const end = first + inputCount * OUTPUTS_MAX
      const expected = Array.from({ length: end - first }, (_, index) => first + index).filter((value) => {
        const input = value - (value % OUTPUTS_MAX)
        return partitionOf(value) === partition && !skipped.has(input)
      })
      const found = committed.filter((value) => value >= first && value < end)
      assert.deepEqual(found, expected, `outputs of lane ${lane} in partition ${partition}`)
    }
  }
}

const rate = (max: number): fc.Arbitrary<number> => fc.double({ min: 0, max, noNaN: true })
const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.integer(),
  inputCount: fc.constantFrom(1, 10, 60),
  moveCount: fc.constantFrom(0, 3, 10),
  deliveryTimeoutMs: fc.constantFrom(60_000, 2_000),
  faultsForMs: fc.constantFrom(1_000, 20_000),
  recordsPerBatchMax: fc.constantFrom(1_000, 1_000, 4),
  memoryBytes: fc.constantFrom(64 * 1024 * 1024, 6_000),
  loss: fc.constantFrom(0, 0.1, 0.3, 0.95),
  impatience: fc.constantFrom(0, 0, 0.1),
  failures: fc.constantFrom(0, 0.3),
  rates: fc.record({
    reject: rate(0.2),
    unknownOutcome: fc.constantFrom(0, 0.1, 0.2),
    dropBefore: rate(0.1),
    dropAfter: rate(0.1),
    move: rate(0.1),
    crash: fc.constantFrom(0, 0, 0.01),
    freeze: fc.constantFrom(0, 0, 0.01),
    fatal: fc.constantFrom(0, 0, 0.03),
  }),
})

test('under faults and rebalances, the outputs of each input are committed once and in order', async () => {
  await fc.assert(fc.property(scenarios, simulate), { numRuns: RUNS, endOnFailure: true })
})

test('without faults no input is dropped', async () => {
  const calm = { loss: 0, impatience: 0, rates: NO_FAULTS, deliveryTimeoutMs: 60_000 }
  await fc.assert(
    fc.property(scenarios, (scenario) => simulate({ ...scenario, ...calm })),
    { numRuns: Math.ceil(RUNS / 4), endOnFailure: true },
  )
})
