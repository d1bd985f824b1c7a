import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blockEventLoop, startBrokerThread } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '../index.ts'

test('an acknowledgement that arrives during a process pause counts, although the timeout has passed', async () => {
  await using broker = await startBrokerThread()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'still', partitionCount: 1 })
  await using producer = createProducer(client, { deliveryTimeoutMs: 4_000 })
  await producer.send({ topic: 'still', value: 'known' })
  for (const offset of [1, 2]) {
    const sent = producer.send({ topic: 'still', value: `${offset}` })
    // A busy broker answers in the meantime.
    await blockEventLoop(5_000)
    assert.equal((await sent).offset, offset)
  }
})
