/** Members of several groups on one client. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GroupsService } from '@stratalog/proto'
import { completes } from '@stratalog/test-support'
import { createConsumer, createQueue } from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

/** The broker holds a heartbeat for up to this long. */
const HEARTBEAT_INTERVAL_MS = 60_000

for (const streamCountMax of [1, 4]) {
  test(`streams and long polls beyond a limit of ${streamCountMax} per connection do not block other calls`, async () => {
    await using world = await GroupWorld.start(1, HEARTBEAT_INTERVAL_MS, {
      'limits.connection.streams.max': streamCountMax,
    })
    const subscribe = (index: number) =>
      createConsumer(world.client).subscribe({
        group: `g${index}`,
        topics: ['t'],
        from: 'earliest',
        sessionTimeoutMs: 60_000,
      })
    const subscriptions = await Promise.all(range(0, 6).map(subscribe))
    await world.write(0, [7])
    const readFirst = async (subscription: (typeof subscriptions)[number]): Promise<string | null> => {
      for await (const { value } of subscription) return String(value)
      return null
    }
    const values = await completes(Promise.all(subscriptions.map(readFirst)), 'reading in all groups')
    assert.deepEqual(values, ['7', '7', '7', '7', '7', '7'])

    // Each request holds a stream until the worker, on the same client, has responded.
    await using queue = createQueue<number>(world.client, 'doubles')
    const running = queue.run({ handler: ({ value }) => 2 * value })
    assert.deepEqual(await Promise.all(range(0, 6).map((value) => queue.request(value))), [0, 2, 4, 6, 8, 10])
    await queue.close()
    await running
    await Promise.all(subscriptions.map((subscription) => subscription.close()))
  })
}

test('the broker that FindCoordinator returns never redirects a heartbeat to itself', async () => {
  await using world = await GroupWorld.start(1, 500, { 'offsets.topic.partitions': 8 })
  const join = async (groupId: string): Promise<string> => {
    await world.client.call(GroupsService.findCoordinator, { groupId })
    const request = { groupId, memberId: 'm', memberEpoch: 0, subscription: { topics: ['t'] } }
    return await world.client.call(GroupsService.heartbeat, request).then(
      ({ error }) => error?.reason ?? 'joined',
      (error: { code: string }) => error.code,
    )
  }
  const outcomes = await Promise.all(range(0, 16).map((index) => join(`g${index}`)))
  const unexpected = outcomes.filter((outcome) => outcome !== 'joined' && outcome !== 'COORDINATOR_LOAD_IN_PROGRESS')
  assert.deepEqual(unexpected, [])
})
