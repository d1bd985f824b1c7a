/** A broker whose uploads stall, with its real timeouts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { startS3TestServer } from '@stratalog/bucket/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'

const TIMEOUT_MS = 300_000

test('a stalled upload is retried and reported, writes continue, and it completes when the store recovers', async (t) => {
  const server = await startS3TestServer()
  Object.assign(process.env, server.env)
  const broker = await startTestBroker({ settings: { 'remote.storage.url': server.url, 'retention.check.ms': 100 } })
  t.after(() => broker.close().then(() => server.close()))
  await using client = createClient({ bootstrap: broker.bootstrap })
  await using producer = createProducer(client)
  const configs = { 'remote.storage.enable': 'true', 'remote.upload.interval.ms': '1000' }
  await client.admin.createTopic({ name: 'orders', partitionCount: 1, configs })
  const problems = async (): Promise<string> => (await client.admin.describeCluster()).problems.join('\n')
  const hasObject = (): boolean => [...server.objects.keys()].some((key) => key.endsWith('.log'))

  const stalls = server.inject({ type: 'stalled-body' }, { kind: 'put', key: /\.log$/ })
  await producer.send({ topic: 'orders', value: 'before' })
  await until(() => stalls.hitCount >= 2, 'a retry', TIMEOUT_MS)
  await producer.send({ topic: 'orders', value: 'during' })
  await until(async () => /tiered storage: partition orders-0/.test(await problems()), 'a health problem', TIMEOUT_MS)
  assert.match(await problems(), /no progress|have waited/)
  assert.equal(hasObject(), false)

  stalls.remove()
  await until(async () => hasObject() && (await problems()) === '', 'the upload', TIMEOUT_MS)
})
