/** Brokers that start without their disks, one by one and together. Uses simulated brokers with a fixed schedule. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import { Schedule } from '../testing/simulation/schedule.ts'
import type { SimBroker } from '../testing/simulation/sim-broker.ts'
import type { DiskCopy } from '../testing/simulation/sim-disk.ts'

const PARTITION_COUNT = 10

async function started(): Promise<Schedule> {
  const schedule = new Schedule(5)
  await schedule.startAll()
  schedule.createTopic(PARTITION_COUNT, 3)
  await settled(schedule)
  return schedule
}

function settled(schedule: Schedule): Promise<void> {
  return schedule.until(() => {
    if (schedule.brokers.some(({ core }) => core === null)) return false
    const partitions = schedule.partitions()
    return partitions.length === PARTITION_COUNT && partitions.every((each) => schedule.isSettled(each))
  }, 'all partitions have a leader, and the replicas that they are to have')
}

/**
 * Kills the broker's process.
 * @returns a function that remounts its disk.
 */
function unmount(broker: SimBroker): () => void {
  broker.kill()
  const disk: DiskCopy = broker.disk.copy()
  broker.disk.wipe()
  return () => {
    broker.kill()
    broker.disk.restore(disk)
  }
}

const generationsOn = (schedule: Schedule, id: number): number[] => [
  ...new Set(
    schedule
      .partitions()
      .flatMap(({ replicas }) =>
        replicas.filter(({ brokerId }) => brokerId === id).map(({ generation }) => generation),
      ),
  ),
]

test('brokers that lose their disks one after the other are rebuilt, controllers too', async () => {
  const schedule = await started()
  for (const broker of schedule.brokers) {
    broker.kill()
    broker.disk.wipe()
    await schedule.startAll()
    await settled(schedule)
    assert.deepEqual(generationsOn(schedule, broker.id), [1])
  }
})

test('two brokers without their disks do not wait for each other: they are rejected, and recover once the disks are mounted', async () => {
  const schedule = await started()
  const both = [4, 5]
  const isOnBoth = schedule
    .partitions()
    .some(({ replicas }) => replicas.filter((r) => both.includes(r.brokerId)).length > 1)
  assert.ok(isOnBoth, 'some partition has replicas on both brokers')
  const emptied = both.map((id) => schedule.broker(id))
  const mounts = emptied.map(unmount)
  const counts = emptied.map(({ startCount }) => startCount)
  for (const broker of emptied) schedule.world.after(0, () => broker.start())
  await schedule.until(() => emptied.every(({ startCount }, i) => startCount > counts[i]! + 2), 'both are refused')
  assert.deepEqual([generationsOn(schedule, 4), generationsOn(schedule, 5)], [[0], [0]], 'no replica is replaced')
  for (const mount of mounts) mount()
  await schedule.startAll()
  await settled(schedule)
  assert.deepEqual([generationsOn(schedule, 4), generationsOn(schedule, 5)], [[0], [0]])
})

test('a broker without its disk is not admitted while the replicas of another are being rebuilt', async () => {
  const schedule = await started()
  const [first, second] = [schedule.broker(4), schedule.broker(5)]
  first.kill()
  first.disk.wipe()
  schedule.world.after(0, () => first.start())
  await schedule.until(() => generationsOn(schedule, 4).includes(1), 'the first one is taken in')
  const mount = unmount(second)
  schedule.world.after(0, () => second.start())
  await schedule.runFor(20_000)
  assert.deepEqual(generationsOn(schedule, 5), [0], 'some partition would have too few replicas left')
  mount()
  await schedule.startAll()
  await settled(schedule)
  assert.deepEqual([generationsOn(schedule, 4), generationsOn(schedule, 5)], [[1], [0]])
})

test('two controllers without their disks fail to start, and recover once the disks are mounted', async () => {
  const schedule = await started()
  const emptied = [1, 2].map((id) => schedule.broker(id))
  const mounts = emptied.map(unmount)
  const counts = emptied.map(({ startCount }) => startCount)
  for (const broker of emptied) schedule.world.after(0, () => broker.start())
  await schedule.until(() => emptied.some(({ startCount }, i) => startCount > counts[i]! + 2), 'one is refused')
  for (const mount of mounts) mount()
  await schedule.startAll()
  await settled(schedule)
  assert.deepEqual([generationsOn(schedule, 1), generationsOn(schedule, 2)], [[0], [0]])
})

test('a broker may lose its disk after an internal topic was created while another was down', async () => {
  const schedule = new Schedule(3)
  await schedule.startAll()
  schedule.broker(2).kill()
  await schedule.runFor(3000)
  schedule.sendCommand((controller) => controller.ensureTransactionsTopic())
  await schedule.until(() => schedule.broker(3).image()!.topicsByName.has(TRANSACTIONS_TOPIC), 'the topic exists')
  unmount(schedule.broker(3))
  await schedule.startAll()
  const partitions = () => schedule.broker(3).image()!.topicsByName.get(TRANSACTIONS_TOPIC)!.partitions
  assert.deepEqual(new Set(partitions().map(({ replicas }) => replicas.length)), new Set([3]))
})
