/**
 * Symbolic start positions: `latest` is the end at the time of the call, and `earliest` the log start when reading
 * begins.
 */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { until } from '@stratalog/test-support'
import { type ConsumerRecord, createConsumer } from '../../index.ts'
import { GroupWorld, range, type TestMember } from './group-world.ts'

const PARTITION_COUNT = 4

/** Reads with all members until `count` records have come, and returns their values. */
async function readAll(members: readonly TestMember[], count: number): Promise<string[]> {
  const values: string[] = []
  const handler = (record: ConsumerRecord): void => void values.push(String(record.value))
  const running = members.map(({ subscription }) => subscription.run({ handler }))
  await until(() => values.length >= count, `${count} records, of which ${values.length} have come`)
  for (const { subscription } of members) await subscription.close()
  await Promise.all(running)
  return values.toSorted()
}

it('latest: records acknowledged after subscribe resolves are read, whichever member gets the partition', async () => {
  await using world = await GroupWorld.start(PARTITION_COUNT)
  const places = range(0, PARTITION_COUNT)
  for (const partition of places) await world.write(partition, ['before'])
  for (const autoCommit of [true, false]) {
    const group = `latest-${autoCommit}`
    const first = await world.join({ group, from: 'latest', autoCommit })
    for (const partition of places) await world.write(partition, [`${partition}`])
    // These have subscribed later: partitions of the first one go to them at once.
    const others = [
      world.join({ group, from: 'latest', autoCommit }),
      world.join({ group, from: 'latest', autoCommit }),
    ]
    const members = [first, ...(await Promise.all(others))]
    const values = await readAll(members, PARTITION_COUNT)
    // Without commits the next owner reads again what the one before it has read.
    assert.deepEqual(autoCommit ? values : [...new Set(values)], places.map(String))
  }
})

it('latest: a topic that appears later is read from its beginning, and a new leader changes nothing', async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, ['before'])
  const member = await world.join({ topics: ['t', 'later'], from: 'latest' })
  await world.write(0, ['after'])
  await world.broker.restart()
  await world.client.admin.createTopic({ name: 'later', partitionCount: 1 })
  await world.write(0, ['later'], 'later')
  assert.deepEqual(await readAll([member], 2), ['after', 'later'])
})

it('earliest and a timestamp: records deleted before the first fetch cause no error', async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, range(0, 10))
  const { admin } = world.client
  const lookUp = admin.listOffsets.bind(admin)
  await using consumer = createConsumer(world.client)
  let beforeOffset = 0
  // Between the look-up and the first fetch.
  admin.listOffsets = async (...call) => {
    const responses = await lookUp(...call)
    await admin.deleteRecords({ topic: 't', partition: 0, beforeOffset })
    return responses
  }
  const ways = [
    () => consumer.assign({ topics: ['t'], from: 'earliest' }),
    () => consumer.assign({ topics: ['t'], from: { timestamp: 1 } }),
    () => consumer.subscribe({ group: 'words', topics: ['t'], from: 'earliest' }),
    () => consumer.subscribe({ group: 'times', topics: ['t'], from: { timestamp: 1 } }),
  ]
  for (const open of ways) {
    beforeOffset += 2
    const subscription = await open()
    for await (const { offset } of subscription) {
      assert.equal(offset, beforeOffset)
      break
    }
    await subscription.close()
  }
})

it('a stopped group that began at latest reads all records of an added partition', async () => {
  await using world = await GroupWorld.start(1)
  const first = await world.join({ from: 'latest' })
  await until(async () => (await world.committed(1))[0] !== -1, 'the start is committed')
  await first.consumer.close()
  await world.client.admin.addPartitions('t', 2)
  await world.write(1, [1, 2])
  const { partitions } = await world.client.admin.describeGroup('g')
  assert.equal(partitions[1]?.lagRecords, 2)
  const { subscription } = await world.join({ from: 'latest' })
  assert.equal(String((await subscription[Symbol.asyncIterator]().next()).value?.value), '1')
})

it('an explicit commit of a lower offset is refused', async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, [1, 2, 3])
  const commitAt = (offset: number) => [{ topic: 't', partition: 0, offset }]
  await world.client.admin.commitOffsets('g', commitAt(3))
  assert.equal((await world.client.admin.commitOffsets('g', commitAt(1)))[0]!.error?.code, 'INVALID_REQUEST')
  const { subscription } = await world.join()
  await until(() => subscription.assignment.length === 1, 'the assignment')
  await assert.rejects(subscription.commit(commitAt(1)), { code: 'INVALID_REQUEST', message: /already at 3/ })
  await subscription.commit(commitAt(3))
})
