import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BalanceStep } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { BalancePlanner, brokerLoads } from './balance-planner.ts'
import type { BalancedBroker, BalancedPartition } from './balance-types.ts'

const GIB = 1024 ** 3
const TIB = 1024 * GIB

function broker(brokerId: number, changes: Partial<BalancedBroker> = {}): BalancedBroker {
  const disk = { totalBytes: 10 * TIB, freeBytes: 8 * TIB }
  return { brokerId, rack: '', host: `host-${brokerId}`, takesReplicas: true, isAbandoned: false, disk, ...changes }
}

function partition(number: number, brokerIds: readonly number[], changes: Partial<BalancedPartition> = {}) {
  const logBytes = 10 * GIB
  return {
    topic: 't',
    partition: number,
    brokerIds,
    logBytes,
    writtenBytesPerSecond: 0,
    isImmovable: false,
    ...changes,
  }
}

/** Partitions with their leaders and replicas spread evenly over brokers 1 to `brokerCount`. */
function spread(count: number, brokerCount: number, replicaCount: number, changes: Partial<BalancedPartition> = {}) {
  return Array.from({ length: count }, (_, i) =>
    partition(
      i,
      Array.from({ length: replicaCount }, (_, replica) => 1 + ((i + replica) % brokerCount)),
      changes,
    ),
  )
}

function stepsOf(planner: BalancePlanner): BalanceStep[] {
  const steps: BalanceStep[] = []
  for (let step = planner.next(); step !== null; step = planner.next()) steps.push(step)
  return steps
}

function applied(partitions: readonly BalancedPartition[], steps: readonly BalanceStep[]): BalancedPartition[] {
  const places = new Map(partitions.map((each) => [`${each.topic}-${each.partition}`, each.brokerIds]))
  for (const { topic, partition: number, from, to } of steps) {
    assert.deepEqual(places.get(`${topic}-${number}`), from)
    places.set(`${topic}-${number}`, to)
  }
  return partitions.map((each) => ({ ...each, brokerIds: places.get(`${each.topic}-${each.partition}`)! }))
}

const replicaCounts = (brokers: readonly BalancedBroker[], partitions: readonly BalancedPartition[]): number[] =>
  brokerLoads(brokers, partitions).map(({ replicaCount }) => replicaCount)

test('a new broker gets its share of replicas and leaders, and nothing else moves', () => {
  const partitions = spread(120, 3, 3)
  const brokers = [1, 2, 3, 4].map((id) => broker(id))
  const steps = stepsOf(new BalancePlanner(brokers, partitions))
  const copies = steps.filter(({ bytes }) => bytes > 0)
  assert.ok(copies.every(({ to }) => to.includes(4)))
  assert.ok(copies.length >= 80 && copies.length <= 90, `${copies.length} replicas are copied`)
  const loads = brokerLoads(brokers, applied(partitions, steps))
  for (const { replicaCount, leaderCount } of loads) {
    assert.ok(Math.abs(replicaCount - 90) <= 9, `${replicaCount} replicas`)
    assert.ok(Math.abs(leaderCount - 30) <= 2, `${leaderCount} leaders`)
  }
})

test('a balanced or nearly balanced cluster needs no moves', () => {
  const brokers = [1, 2, 3].map((id) => broker(id))
  assert.deepEqual(stepsOf(new BalancePlanner(brokers, spread(30, 3, 2))), [])
  assert.deepEqual(stepsOf(new BalancePlanner(brokers, spread(31, 3, 2))), [])
  const uneven = spread(300, 3, 1).map((each) => (each.partition < 9 ? { ...each, brokerIds: [1] } : each))
  assert.deepEqual(replicaCounts(brokers, uneven), [106, 97, 97])
  assert.equal(stepsOf(new BalancePlanner(brokers, uneven)).length, 2)
})

test('bytes are spread in proportion to disk size, and not onto a nearly full disk', () => {
  const partitions = spread(120, 3, 1)
  const large = { totalBytes: 20 * TIB, freeBytes: 18 * TIB }
  const steps = stepsOf(new BalancePlanner([broker(1, { disk: large }), broker(2), broker(3)], partitions))
  assert.ok(steps.length > 0)
  assert.ok(steps.every(({ to }) => to[0] === 1))
  const full = { totalBytes: 10 * TIB, freeBytes: TIB }
  assert.deepEqual(
    stepsOf(
      new BalancePlanner(
        [1, 2, 3, 4].map((id) => broker(id, id === 4 ? { disk: full } : {})),
        partitions,
      ),
    ),
    [],
  )
})

test('the partitions with the highest write rates do not stay on one broker', () => {
  const busy = (i: number) => (i % 3 === 0 ? 10 * 1024 ** 2 : 0)
  const partitions = spread(60, 3, 1).map((each) => ({ ...each, writtenBytesPerSecond: busy(each.partition) }))
  const brokers = [1, 2, 3].map((id) => broker(id))
  const after = brokerLoads(brokers, applied(partitions, stepsOf(new BalancePlanner(brokers, partitions))))
  for (const { writtenBytesPerSecond, replicaCount } of after) {
    assert.ok(writtenBytesPerSecond <= 90 * 1024 ** 2, `${writtenBytesPerSecond} bytes per second`)
    assert.ok(Math.abs(replicaCount - 20) <= 4, `${replicaCount} replicas`)
  }
})

test('replicas that share a rack are separated once there is another one', () => {
  const brokers = [broker(1, { rack: 'a' }), broker(2, { rack: 'a' }), broker(3, { rack: 'b' })]
  const partitions = [partition(0, [1, 2]), partition(1, [1, 3])]
  const steps = stepsOf(new BalancePlanner(brokers, partitions))
  assert.deepEqual(
    new Set(applied(partitions, steps)[0]!.brokerIds.map((id) => brokers[id - 1]!.rack)),
    new Set(['a', 'b']),
  )
})

test('immovable partitions, and brokers that accept no replicas, are unchanged', () => {
  const brokers = [broker(1), broker(2), broker(3, { takesReplicas: false })]
  assert.deepEqual(stepsOf(new BalancePlanner(brokers, spread(20, 1, 1, { isImmovable: true }))), [])
  const steps = stepsOf(new BalancePlanner(brokers, [...spread(20, 1, 1), partition(20, [3])]))
  assert.equal(steps.length, 10)
  assert.ok(steps.every(({ from, to }) => from[0] === 1 && to[0] === 2))
})

test('replicas of an abandoned broker are re-created in other racks than the remaining ones', () => {
  const racks = ['a', 'a', 'b', 'b', 'c', 'c']
  const brokers = racks.map((rack, i) =>
    broker(i + 1, { rack, ...(i === 5 ? { takesReplicas: false, isAbandoned: true } : {}) }),
  )
  const partitions = Array.from({ length: 40 }, (_, i) => partition(i, [1 + (i % 2), 3 + (i % 2), 5 + (i % 2)]))
  const after = applied(partitions, stepsOf(new BalancePlanner(brokers, partitions)))
  assert.ok(after.every(({ brokerIds }) => !brokerIds.includes(6) && brokerIds.includes(5)))
})

const cluster = fc
  .record({
    racks: fc.array(fc.integer({ min: 0, max: 4 }), { minLength: 1, maxLength: 8 }),
    // A few sizes, as real disks have.
    disks: fc.array(fc.constantFrom(1, 2, 4), { minLength: 8, maxLength: 8 }),
    idle: fc.array(fc.nat(7), { maxLength: 2 }),
    partitions: fc.array(
      fc.record({
        seed: fc.nat(),
        replicaCount: fc.integer({ min: 1, max: 4 }),
        gibibytes: fc.nat(200),
        mebibytesPerSecond: fc.nat(20),
        isImmovable: fc.integer({ min: 0, max: 9 }).map((value) => value === 0),
      }),
      { maxLength: 80 },
    ),
  })
  .map(({ racks, disks, idle, partitions }) => ({
    brokers: racks.map((rack, i) =>
      broker(i + 1, {
        rack: rack === 0 ? '' : `r${rack}`,
        takesReplicas: !idle.includes(i),
        disk: { totalBytes: disks[i]! * 10 * TIB, freeBytes: disks[i]! * 8 * TIB },
      }),
    ),
    partitions: partitions.map(({ seed, replicaCount, gibibytes, mebibytesPerSecond, isImmovable }, i) => {
      const count = Math.min(replicaCount, racks.length)
      const brokerIds = Array.from({ length: count }, (_, replica) => 1 + ((seed + replica) % racks.length))
      const load = { logBytes: gibibytes * GIB, writtenBytesPerSecond: mebibytesPerSecond * 1024 ** 2 }
      return partition(i, brokerIds, { ...load, isImmovable })
    }),
  }))

test('property: a plan terminates with no step left, and never makes the balance worse', async () => {
  await fc.assert(
    fc.property(cluster, ({ brokers, partitions }) => {
      const planner = new BalancePlanner(brokers, partitions)
      const rackOf = (id: number): string => brokers[id - 1]!.rack || `b${id}`
      const shared = (ids: readonly number[]): number =>
        ids.flatMap((id, i) => ids.slice(0, i).filter((other) => rackOf(other) === rackOf(id))).length
      const steps: BalanceStep[] = []
      let before = planner.imbalance
      for (let step = planner.next(); step !== null; step = planner.next()) {
        steps.push(step)
        assert.ok(steps.length <= 1000, 'the plan terminates')
        assert.equal(new Set(step.to).size, step.from.length)
        assert.ok(shared(step.to) <= shared(step.from), 'no more replicas share a rack than before')
        const after = planner.imbalance
        if (step.to.every((id) => step.from.includes(id))) assert.ok(after.leaders < before.leaders)
        else if (shared(step.to) === shared(step.from)) assert.ok(after.replicas < before.replicas)
        before = after
      }
      assert.deepEqual(stepsOf(new BalancePlanner(brokers, applied(partitions, steps))), [])
    }),
    { numRuns: 500 },
  )
})

test('property: one more broker gets about its share, and few other replicas move', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 3, max: 12 }),
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 1, max: 30 }),
      (brokerCount, replicaCount, each) => {
        const count = each * brokerCount
        const brokers = Array.from({ length: brokerCount + 1 }, (_, i) => broker(i + 1))
        const partitions = spread(count, brokerCount, replicaCount)
        const copies = stepsOf(new BalancePlanner(brokers, partitions)).filter(({ bytes }) => bytes > 0)
        const share = (count * replicaCount) / (brokerCount + 1)
        assert.ok(copies.length <= Math.ceil(share), `${copies.length} of a share of ${share}`)
      },
    ),
  )
})

test('the first steps for 10,000 partitions take less than 100 ms', () => {
  const brokers = Array.from({ length: 11 }, (_, i) => broker(i + 1))
  const partitions = spread(10_000, 10, 3)
  const plan = (): number => {
    const begin = process.cpuUsage()
    const planner = new BalancePlanner(brokers, partitions)
    for (let i = 0; i < 10; i++) assert.notEqual(planner.next(), null)
    const { user, system } = process.cpuUsage(begin)
    return (user + system) / 1000
  }
  // The first runs are slow, and so is a machine with other work.
  const times: number[] = []
  while (times.length < 30 && !times.some((ms) => ms < 100)) times.push(plan())
  assert.ok(Math.min(...times) < 100, `${Math.min(...times)} ms`)
})
