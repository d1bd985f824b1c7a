/** How long members take to close, and what becomes of the records being processed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createClient } from '@stratalog/client'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { createConsumer } from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

const DEFAULT_CLOSE_MS = 30_000

test('a member with a running handler closes in seconds while the broker is down', async () => {
  await using world = await GroupWorld.start(1)
  await using client = createClient({ bootstrap: world.broker.bootstrap })
  const consumer = createConsumer(client)
  const subscription = await consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
  let handled = 0
  let release = (): void => {}
  const hanging = new Promise<void>((resolve) => {
    release = resolve
  })
  const running = subscription.run({ handler: () => (++handled > 3 ? hanging : undefined) })
  await world.write(0, range(0, 10))
  await until(() => handled === 4, 'a handler hangs')
  await world.broker.stop()
  const startedMs = performance.now()
  await consumer.close()
  const tookMs = performance.now() - startedMs
  assert.ok(tookMs >= 2_500, `${tookMs} ms`)
  assert.ok(tookMs < DEFAULT_CLOSE_MS, 'the outage must end the close before the default timeout does')
  release()
  await running
})

test('a close that times out on a handler settles run; a later call shortens the timeout', async () => {
  await using world = await GroupWorld.start(1)
  await using client = createClient({ bootstrap: world.broker.bootstrap })
  await using consumer = createConsumer(client)
  for (const first of [{ timeoutMs: 200 }, { timeoutMs: NEVER_MS }]) {
    const subscription = await consumer.subscribe({
      group: 'g',
      topics: ['t'],
      from: 'earliest',
      closeTimeoutMs: NEVER_MS,
    })
    let isHanging = false
    const running = subscription.run({
      handler: () => {
        isHanging = true
        return new Promise(() => {})
      },
    })
    await world.write(0, [1])
    await until(() => isHanging, 'a handler hangs')
    const closing = subscription.close(first)
    await completes(Promise.all([closing, subscription.close({ timeoutMs: 300 }), running]), 'close')
  }
  const last = await consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
  await assert.rejects(last.close({ timeoutMs: -1 }), { code: 'INVALID_CONFIG' })
})

test('a consumer passes its close timeout to its member, and rejects an invalid one', async () => {
  await using world = await GroupWorld.start(1)
  await using client = createClient({ bootstrap: world.broker.bootstrap })
  const consumer = createConsumer(client)
  const subscription = await consumer.subscribe({
    group: 'g',
    topics: ['t'],
    from: 'earliest',
    closeTimeoutMs: NEVER_MS,
  })
  await assert.rejects(consumer.close({ timeoutMs: -1 }), { code: 'INVALID_CONFIG' })
  assert.equal(subscription.closed, false)
  let isHanging = false
  const running = subscription.run({
    handler: () => {
      isHanging = true
      return new Promise(() => {})
    },
  })
  await world.write(0, [1])
  await until(() => isHanging, 'a handler hangs')
  await completes(Promise.all([consumer.close({ timeoutMs: 200 }), running]), 'close')
})

test('a consumer closed while a new subscription waits for the previous one to leave joins no group', async () => {
  await using world = await GroupWorld.start(1)
  await using client = createClient({ bootstrap: world.broker.bootstrap })
  const consumer = createConsumer(client)
  const first = await consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
  void first.close()
  const second = consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
  await Promise.all([consumer.close(), assert.rejects(second, { code: 'CLIENT_CLOSED' })])
  assert.equal(consumer.subscription, null)
})
