/** After a failure the producer knows up to which of the records given to `enqueue` all are acknowledged. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '../index.ts'

test('enqueuedAcknowledgedEnd counts the records before the first unacknowledged one, over all partitions', async () => {
  const broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'counted', partitionCount: 3 })
  const producer = createProducer(client, { onError: () => {} })
  for (let index = 0; index < 100; index++) producer.enqueue({ topic: 'counted', key: `${index}`, value: 'x' })
  assert.equal(producer.stats().enqueuedAcknowledgedEnd, 0)
  await producer.flush()
  assert.equal(producer.stats().enqueuedAcknowledgedEnd, 100)
  await broker.stop()
  for (let index = 0; index < 100; index++) producer.enqueue({ topic: 'counted', key: `${index}`, value: 'x' })
  await producer.close({ timeoutMs: 0 })
  assert.equal(producer.stats().enqueuedAcknowledgedEnd, 100)
  await broker[Symbol.asyncDispose]()
})
