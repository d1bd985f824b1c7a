/** Random pauses, seeks, retries, rebalances and closes of `run`, checked against a model of each partition. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { type TestRandom, testRandom, testSeedRange, until } from '@stratalog/test-support'
import type { ConsumerRecord, RunOptions } from '../../index.ts'
import { GroupWorld, range, type TestMember } from './group-world.ts'
import { PartitionModel } from './run-model.ts'

const PARTITION_COUNT = 3
const RECORD_COUNT = 150
const STEP_COUNT = 120
const MEMBER_COUNT_MAX = 3

interface Member {
  joined?: TestMember
  running?: Promise<unknown>
  runningCount: number
  isClosed: boolean
}

class History {
  readonly #world: GroupWorld
  readonly #random: TestRandom
  readonly #options: Required<Pick<RunOptions, 'order' | 'concurrency' | 'inFlightMax'>>
  readonly #partitions: PartitionModel[] = []
  readonly #members: Member[] = []
  readonly #pending: Promise<unknown>[] = []
  /** Collected, because the consumer would retry an assertion that a handler throws. */
  readonly #violations: unknown[] = []
  #isDisturbed = true

  constructor(world: GroupWorld, random: TestRandom) {
    this.#world = world
    this.#random = random
    const concurrency = random.integer(1, 9)
    const order = random.fraction() < 0.5 ? 'key' : 'partition'
    this.#options = { order, concurrency, inFlightMax: concurrency * random.integer(1, 9) }
  }

  async run(): Promise<void> {
    const random = this.#random
    for (const partition of range(0, PARTITION_COUNT)) {
      const keys = range(0, RECORD_COUNT).map(() => `k${random.integer(0, 6)}`)
      await this.#world.write(partition, keys)
      this.#partitions.push(new PartitionModel(this.#options.order === 'key' ? keys : keys.map(() => 'one')))
    }
    await this.#join()
    for (let step = 0; step < STEP_COUNT && this.#violations.length === 0; step++) {
      const choice = random.fraction()
      if (choice < 0.06 && this.#members.length < MEMBER_COUNT_MAX) await this.#join()
      else if (choice < 0.1 && this.#members.length > 1) this.#close(random.integer(0, this.#members.length))
      else this.#control()
      await sleep(random.integer(0, 15))
    }
    this.#isDisturbed = false
    await until(async () => this.#violations.length > 0 || (await this.#resumeAndCheckEnd()), 'all is committed')
    while (this.#members.length > 0) this.#close(0)
    await Promise.all(this.#pending)
    assert.ifError(this.#violations[0])
    for (const partition of this.#partitions) partition.checkCommitted(RECORD_COUNT)
  }

  async #join(): Promise<void> {
    const member: Member = { runningCount: 0, isClosed: false }
    member.joined = await this.#world.join({
      sessionTimeoutMs: 60_000,
      closeTimeoutMs: 60_000,
      autoCommitIntervalMs: 10,
      onAssigned: async (assigned) => {
        const committed = await this.#world.committed(PARTITION_COUNT)
        for (const { partition } of assigned) {
          this.#check(() => this.#partitions[partition]!.assign(member, Math.max(0, committed[partition]!)))
        }
      },
      onRevoked: (revoked) => {
        for (const { partition } of revoked) this.#check(() => this.#partitions[partition]!.revoke())
      },
    })
    this.#members.push(member)
    const onError = { retry: { attempts: 1000, initialBackoffMs: 1, maxBackoffMs: 20 } }
    const handler = (record: ConsumerRecord): Promise<void> => this.#handle(member, record)
    this.#await(member.joined.subscription.run({ ...this.#options, onError, handler }))
  }

  #close(index: number): void {
    const member = this.#members.splice(index, 1)[0]!
    member.isClosed = true
    this.#await(member.joined!.subscription.close().then(() => assert.equal(member.runningCount, 0)))
  }

  /** Pauses, resumes or seeks a random partition. */
  #control(): void {
    const partition = this.#random.integer(0, PARTITION_COUNT)
    const model = this.#partitions[partition]!
    const subscription = this.#members.find((member) => member === model.owner)?.joined?.subscription
    if (!subscription?.assignment.some((each) => each.partition === partition)) return
    if (this.#random.fraction() < 0.3) {
      const offset = this.#random.integer(0, RECORD_COUNT)
      model.seek(offset)
      this.#await(subscription.seek({ topic: 't', partition }, { offset }))
    } else {
      model.isPaused = !model.isPaused
      subscription[model.isPaused ? 'pause' : 'resume']({ topic: 't', partition })
    }
  }

  async #handle(member: Member, { partition, offset }: ConsumerRecord): Promise<void> {
    const random = this.#random
    const end = this.#check(() => {
      assert.ok(!member.isClosed || this.#partitions[partition]!.isGap(offset), 'a handler started after close')
      assert.ok(member.runningCount < this.#options.concurrency!, 'too many handlers run')
      return this.#partitions[partition]!.start(member, offset)
    })
    member.runningCount++
    if (this.#isDisturbed && random.fraction() < 0.03) this.#control()
    if (this.#isDisturbed && random.fraction() < 0.7) await sleep(random.integer(0, 10))
    member.runningCount--
    const hasSucceeded = random.fraction() > 0.1
    end?.(hasSucceeded)
    if (!hasSucceeded) throw new Error('a passing failure')
  }

  async #resumeAndCheckEnd(): Promise<boolean> {
    for (const [partition, model] of this.#partitions.entries()) {
      const subscription = this.#members.find((member) => member === model.owner)?.joined?.subscription
      if (!model.isPaused || !subscription?.assignment.some((each) => each.partition === partition)) continue
      model.isPaused = false
      subscription.resume({ topic: 't', partition })
    }
    const committed = await this.#world.committed(PARTITION_COUNT)
    return this.#partitions.every(({ isSettled }, partition) => isSettled && committed[partition] === RECORD_COUNT)
  }

  #await(promise: Promise<unknown>): void {
    this.#pending.push(promise.catch((error: unknown) => this.#violations.push(error)))
  }

  #check<Result>(check: () => Result): Result | undefined {
    try {
      return check()
    } catch (error) {
      this.#violations.push(error)
      return undefined
    }
  }
}

for (const seed of testSeedRange(4)) {
  test(`run obeys its controls and skips no record, seed ${seed}`, async () => {
    await using world = await GroupWorld.start(PARTITION_COUNT, 100, { 'group.max.session.timeout.ms': 60_000 })
    await new History(world, testRandom('run model', seed)).run()
  })
}
