import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'

test('it has the requested topics, also after a restart', async () => {
  const topics = ['orders', { name: 'readings', partitionCount: 4, configs: { 'retention.ms': '60000' } }]
  await using broker = await startTestBroker({ topics })
  await broker.restart()
  await using client = createClient({ bootstrap: broker.bootstrap })
  const [orders, readings] = await client.admin.describeTopics(['orders', 'readings'])
  assert.equal(orders?.partitions.length, 1)
  assert.equal(readings?.partitions.length, 4)
  assert.equal(readings?.configs['retention.ms'], '60000')
})

test('an invalid topic is rejected by name', async () => {
  await assert.rejects(startTestBroker({ topics: ['no/name'] }), { code: 'INVALID_TOPIC', message: /no\/name/ })
  const configs = { 'retention.ms': 'long' }
  await assert.rejects(startTestBroker({ topics: [{ name: 'a', configs }] }), { message: /retention\.ms/ })
})
