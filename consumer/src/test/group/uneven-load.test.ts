/** A frequent key, a backlog or a failing record neither repeats nor holds up other records unnoticed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createClient } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { createConsumer } from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

test('a close handles the waiting records of a frequent key, so that no finished record is repeated', async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, ['hot:0', 'hot:1', 'hot:2', ...range(3, 20)])
  const { subscription } = await world.join({ closeTimeoutMs: 60_000 })
  const handled: number[] = []
  let isClosing = false
  const running = subscription.run({
    concurrency: 4,
    onError: { retry: { attempts: 2, initialBackoffMs: 10 }, otherwise: 'skip' },
    handler: async ({ offset }, { attempt }) => {
      if (offset === 0) await until(() => isClosing, 'the close')
      if (offset === 1 && attempt === 1) throw new Error('a transient failure')
      handled.push(offset)
    },
  })
  await until(() => handled.length === 17, 'the other keys are finished')
  const closed = subscription.close()
  isClosing = true
  await Promise.all([closed, running])
  assert.deepEqual(handled.slice(17), [0, 1, 2])
  assert.deepEqual(await world.committed(1), [20])
})

test('a record does not wait for a large batch of another partition', async () => {
  await using world = await GroupWorld.start(2)
  await world.write(0, range(0, 3000))
  await world.write(1, [0])
  const { subscription } = await world.join()
  const partitions: number[] = []
  const running = subscription.run({
    inFlightMax: 10,
    handler: async ({ partition }) => {
      partitions.push(partition)
      await setImmediate()
    },
  })
  await until(() => partitions.includes(1), 'the single record')
  await subscription.close()
  await running
  assert.ok(partitions.indexOf(1) < 2000, `it waited for ${partitions.indexOf(1)} records`)
})

test('a conflict in a handler is retried, and long retries are logged', async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, [0])
  const lines: string[] = []
  const keep = (_: object, message: string): void => void lines.push(message)
  const logger = { debug: () => {}, info: keep, warn: keep, error: keep }
  await using client = createClient({ bootstrap: world.broker.bootstrap, logger })
  await using consumer = createConsumer(client)
  const subscription = await consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
  const running = subscription.run({
    onError: { retry: { attempts: 1000, initialBackoffMs: 60_000, maxBackoffMs: 60_000 }, otherwise: 'fail' },
    handler: () => Promise.reject(new StratalogError('VERSION_CONFLICT')),
  })
  await until(() => lines.includes('record retried'), 'the report')
  await subscription.close()
  await running
})
