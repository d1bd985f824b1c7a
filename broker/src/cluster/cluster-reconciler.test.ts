/** Automatic balancing with simulated brokers: what starts a round, what ends it, and what it leaves unchanged. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { Schedule } from '../testing/simulation/schedule.ts'

const PARTITION_COUNT = 12

function imageOf(schedule: Schedule): MetadataImage {
  return schedule.brokers.find(({ core }) => core !== null)!.core!.image
}

/** Counts the replicas and preferred leaders on each broker, by id starting at 1. */
function placed(schedule: Schedule): { readonly replicas: readonly number[]; readonly leaders: readonly number[] } {
  const partitions = schedule.partitions().map(({ replicas }) => replicas.map(({ brokerId }) => brokerId))
  const count = (lists: readonly (readonly number[])[]): number[] =>
    schedule.brokers.map(({ id }) => lists.filter((ids) => ids.includes(id)).length)
  return { replicas: count(partitions), leaders: count(partitions.map((ids) => ids.slice(0, 1))) }
}

const brokersOf = (schedule: Schedule): string =>
  JSON.stringify(schedule.partitions().map(({ replicas }) => replicas.map(({ brokerId }) => brokerId)))

async function settled(schedule: Schedule, partitionCount: number = PARTITION_COUNT): Promise<void> {
  await schedule.until(() => {
    const partitions = schedule.partitions()
    return partitions.length === partitionCount && partitions.every((each) => schedule.isSettled(each))
  }, 'all partitions have a leader, and the replicas that they are to have')
}

const isBalanced = (schedule: Schedule): boolean => {
  const { balance } = imageOf(schedule)
  return balance.requestCount > 0 && !balance.isUnderWay
}

/** Three brokers with the topic, and one or two that have not started yet. */
async function withoutNewcomers(schedule: Schedule): Promise<void> {
  await schedule.startAll(schedule.brokers.slice(0, 3))
  schedule.createTopic(PARTITION_COUNT, 3)
  await settled(schedule)
}

test('a new broker gets its share, a few partitions at a time, and then no more partitions move', async () => {
  const schedule = new Schedule(4)
  await withoutNewcomers(schedule)
  assert.equal(imageOf(schedule).balance.requestCount, 0)
  let movingMax = 0
  await schedule.startAll()
  await schedule.until(() => {
    const moving = schedule
      .partitions()
      .filter(({ replicas, target }) =>
        target?.some(({ brokerId }) => !replicas.some((each) => each.brokerId === brokerId)),
      )
    movingMax = Math.max(movingMax, moving.length)
    return isBalanced(schedule)
  }, 'the cluster is balanced')
  assert.deepEqual(placed(schedule), { replicas: [9, 9, 9, 9], leaders: [3, 3, 3, 3] })
  assert.equal(movingMax, 2)
  // A manual move is not undone.
  const { partition } = schedule.partitions().find(({ replicas }) => replicas.every(({ brokerId }) => brokerId !== 4))!
  for (const moved of [partition, (partition + 1) % PARTITION_COUNT]) {
    schedule.sendCommand((controller) => controller.movePartition(schedule.topic, moved, [1, 2, 4]))
  }
  await schedule.runFor(5000)
  await settled(schedule)
  const byHand = brokersOf(schedule)
  await schedule.runFor(30_000)
  assert.equal(brokersOf(schedule), byHand)
  // Until balancing is requested.
  schedule.sendCommand((controller) => controller.requestBalancing())
  await schedule.until(() => imageOf(schedule).balance.isUnderWay, 'a round begins')
  await schedule.until(() => isBalanced(schedule), 'the cluster is balanced again')
  assert.deepEqual(placed(schedule).leaders, [3, 3, 3, 3])
})

test('nothing is moved while balancing is paused, a broker is drained, or one is down', async () => {
  const schedule = new Schedule(4)
  await withoutNewcomers(schedule)
  const before = brokersOf(schedule)
  schedule.sendCommand((controller) => controller.pauseBalancing(true))
  await schedule.until(() => imageOf(schedule).balance.isPaused, 'balancing is paused')
  await schedule.startAll()
  await schedule.runFor(20_000)
  schedule.sendCommand((controller) => controller.drainBroker(1, true))
  await schedule.until(() => imageOf(schedule).brokers.get(1)!.isDrained, 'broker 1 is drained')
  schedule.sendCommand((controller) => controller.pauseBalancing(false))
  await schedule.runFor(20_000)
  schedule.broker(2).kill()
  schedule.sendCommand((controller) => controller.drainBroker(1, false))
  await schedule.runFor(20_000)
  assert.equal(brokersOf(schedule), before)
  await schedule.startAll()
  await schedule.until(() => isBalanced(schedule), 'the cluster is balanced')
  assert.deepEqual(placed(schedule).replicas, [9, 9, 9, 9])
})

test('a partition that is moved manually during a round is not moved again', async () => {
  const schedule = new Schedule(4)
  await withoutNewcomers(schedule)
  await schedule.startAll()
  await schedule.until(() => imageOf(schedule).balance.isUnderWay, 'a round begins')
  const wanted = [3, 1, 2]
  const { partition } = schedule.partitions().findLast(({ target }) => target === null)!
  schedule.sendCommand((controller) => controller.movePartition(schedule.topic, partition, wanted))
  await schedule.until(() => isBalanced(schedule), 'the cluster is balanced')
  assert.deepEqual(
    schedule.partitions()[partition]!.replicas.map(({ brokerId }) => brokerId),
    wanted,
  )
  assert.equal(imageOf(schedule).balance.kept.size, 0)
})

test('replicas of a lost broker are re-created after a timeout, and it gets others when it returns', async () => {
  const lostBrokerMs = 20_000
  const schedule = new Schedule(4, { balance: { movesMax: 2, lostBrokerMs } })
  await schedule.startAll()
  schedule.createTopic(PARTITION_COUNT, 3)
  await settled(schedule)
  const before = brokersOf(schedule)
  schedule.broker(4).kill()
  await schedule.runFor(lostBrokerMs - 2000)
  assert.equal(brokersOf(schedule), before)
  await schedule.until(() => placed(schedule).replicas[3] === 0, 'no replica is on the lost broker')
  assert.deepEqual(placed(schedule).replicas, [12, 12, 12, 0])
  await schedule.startAll()
  await schedule.until(() => isBalanced(schedule), 'the cluster is balanced')
  assert.deepEqual(placed(schedule).replicas, [9, 9, 9, 9])
})

test('another controller continues the round, and two lost brokers are an outage that causes no moves', async () => {
  const schedule = new Schedule(5, { balance: { movesMax: 2, lostBrokerMs: 5000 } })
  await withoutNewcomers(schedule)
  await schedule.startAll()
  await schedule.until(() => schedule.partitions().some(({ target }) => target !== null), 'a partition is being moved')
  const leader = schedule.brokers.find(({ core }) => core?.controller.isLeader)!
  leader.kill()
  await schedule.runFor(2000)
  await schedule.startAll()
  await schedule.until(() => isBalanced(schedule), 'the cluster is balanced')
  const before = brokersOf(schedule)
  schedule.broker(4).kill()
  schedule.broker(5).kill()
  await schedule.runFor(20_000)
  assert.equal(brokersOf(schedule), before)
})

test('a broker that joins just before a round would end gets its share', async () => {
  for (let delayMs = 0; delayMs < 1000; delayMs += 125) {
    const schedule = new Schedule(5)
    await schedule.startAll(schedule.brokers.slice(0, 3))
    schedule.createTopic(3, 3)
    await settled(schedule, 3)
    await schedule.startAll(schedule.brokers.slice(0, 4))
    await schedule.until(() => placed(schedule).replicas[3] === 2, 'broker 4 has its share')
    await schedule.runFor(delayMs)
    await schedule.startAll()
    await schedule.until(() => imageOf(schedule).brokers.has(5) && isBalanced(schedule), 'the cluster is balanced')
    assert.notEqual(placed(schedule).replicas[4], 0, `broker 5 joined after ${delayMs} ms`)
  }
})
