/** Closing waits for no timer: every interval and timeout here is too long to expire. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { createConsumer } from '../index.ts'
import { GroupWorld, range } from './group/group-world.ts'
import { nextEvent } from './scripted-broker.ts'

test('a member of a group closes when its last record is processed, without waiting for a heartbeat or a commit interval', async () => {
  await using world = await GroupWorld.start(4, NEVER_MS)
  for (const partition of range(0, 4)) await world.write(partition, range(0, 100))
  const member = await world.join({
    sessionTimeoutMs: 2 * NEVER_MS,
    autoCommitIntervalMs: NEVER_MS,
    closeTimeoutMs: NEVER_MS,
  })
  let begun = false
  const finished = Promise.withResolvers<void>()
  const running = member.subscription.run({
    handler: async () => {
      begun = true
      await finished.promise
    },
  })
  await until(() => begun, 'a record is being processed')
  const closing = member.subscription.close()
  finished.resolve()
  await completes(closing, 'close')
  await running
  const committed = await world.committed(4)
  assert.equal(
    committed.reduce((sum, offset) => sum + Math.max(0, offset), 0),
    1,
  )
  const { members } = await world.client.admin.describeGroup('g')
  assert.deepEqual(members, [])
})

test('a consumer that waits for records closes without waiting for its timeout, and its iterators finish', async () => {
  await using world = await GroupWorld.start(1)
  const consumer = createConsumer({ bootstrap: world.broker.bootstrap, closeTimeoutMs: NEVER_MS })
  const subscription = await consumer.assign({ topics: ['t'], from: 'latest' })
  const waiting = [subscription.records().next(), subscription.batches().next()]
  await nextEvent(subscription, 'connected')
  await completes(consumer.close(), 'close')
  for (const { done } of await Promise.all(waiting)) assert.equal(done, true)
})
