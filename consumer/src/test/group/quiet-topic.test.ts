/** A group that has read everything loses nothing if retention deletes records before it returns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { until } from '@stratalog/test-support'
import { GroupWorld, range } from './group-world.ts'

test('a group resumes at the end of a topic that was emptied while it was away', async () => {
  await using world = new GroupWorld(await startTestBroker({ settings: { 'retention.check.ms': 100 } }))
  await world.client.admin.createTopic({ name: 't', partitionCount: 1 })
  await world.write(0, range(0, 10))
  const first = await world.join()
  for await (const record of first.subscription) {
    if (Number(record.value) < 9) continue
    await first.subscription.commit(record)
    break
  }
  await first.subscription.close()
  assert.deepEqual(await world.committed(1), [10])
  // Its next leader starts with a control batch, which consumers do not receive.
  await world.broker.restart()
  const start = async (): Promise<number> => {
    const [response] = await world.client.admin.listOffsets([{ topic: 't', partition: 0, position: 'earliest' }])
    return response?.offset ?? -1
  }
  await until(async () => (await start()) >= 0, 'the broker serves again')
  await world.client.admin.alterTopicConfig('t', { set: { 'retention.ms': '1' } })
  await until(async () => (await start()) >= 10, 'retention has taken all')
  await world.client.admin.alterTopicConfig('t', { set: { 'retention.ms': '-1' } })
  const second = await world.join()
  const next = second.subscription.records().next()
  await world.write(0, [10])
  assert.equal(Number((await next).value!.value), 10)
})
