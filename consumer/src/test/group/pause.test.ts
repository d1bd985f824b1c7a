/** Pauses of a topic and of a whole subscription. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { GroupWorld } from './group-world.ts'

test('the pause of a subscription or topic holds for partitions that are assigned later', async () => {
  await using world = await GroupWorld.start(2, 100)
  await world.client.admin.createTopic({ name: 'u', partitionCount: 2 })
  const topics = ['t', 'u']
  const [leaving, { subscription }] = [await world.join({ topics }), await world.join({ topics })]
  const paused = (): string[] =>
    subscription.assignment.flatMap((each) => (each.paused ? `${each.topic}-${each.partition}` : [])).sort()
  subscription.pause()
  subscription.resume({ topic: 'u' })
  await leaving.consumer.close()
  await until(() => subscription.assignment.length === 4, 'all partitions')
  assert.deepEqual(paused(), ['t-0', 't-1'])
  subscription.resume({ topic: 't', partition: 0 })
  subscription.pause({ topic: 'u' })
  assert.deepEqual(paused(), ['t-1', 'u-0', 'u-1'])
  subscription.resume()
  assert.deepEqual(paused(), [])
  for (const selection of [{ topic: 'typo' }, { topic: 't', partitions: [0] }, [{ topic: 't' }], 't'])
    assert.throws(() => subscription.pause(selection as { topic: string }), { code: /^INVALID_/ })
  assert.deepEqual(paused(), [])
})
