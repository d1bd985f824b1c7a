/** Several clients far from their broker, on one link: a group reads what a producer writes, and keeps its members. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSlowLinkBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { testRandom } from '@stratalog/test-support'

const random = testRandom('group-line')

/** 2.4 Mbit/s each way. */
const LINE = { bytesPerSecond: 300_000, delayMs: 50 }
const RECORD_COUNT = 1_000

test('a group on a busy slow link reads every record once and loses no member', async () => {
  await using broker = await startSlowLinkBroker(LINE)
  const { bootstrap } = broker
  await using writing = createClient({ bootstrap })
  await writing.admin.createTopic({ name: 'far', partitionCount: 4 })
  await using producer = createProducer(writing)
  const seen = new Map<string, number>()
  let lostCount = 0
  let whenAll = (): void => {}
  const all = new Promise<void>((resolve) => {
    whenAll = resolve
  })
  const join = async () => {
    const consumer = createConsumer({ bootstrap })
    const subscription = await consumer.subscribe({ group: 'g', topics: ['far'], from: 'earliest' })
    subscription.on('lost', () => lostCount++)
    const reading = (async () => {
      for await (const { partition, offset } of subscription) {
        const place = `${partition}-${offset}`
        seen.set(place, (seen.get(place) ?? 0) + 1)
        if (seen.size === RECORD_COUNT) whenAll()
      }
    })()
    return { consumer, subscription, reading }
  }
  const members = await Promise.all([join(), join()])
  const value = random.bytes(1_500)
  await Promise.all(
    Array.from({ length: RECORD_COUNT }, (_, index) => producer.send({ topic: 'far', value, partition: index % 4 })),
  )
  await all
  assert.equal(lostCount, 0)
  assert.ok([...seen.values()].every((count) => count === 1))
  for (const { subscription, reading, consumer } of members) {
    await subscription.close()
    await reading
    await consumer.close()
  }
})
