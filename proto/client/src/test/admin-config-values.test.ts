import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '../index.ts'

const LONG_MAX = '9223372036854775807'

test('numbers, bigints and booleans are sent as text, and other values are rejected', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  const { admin } = client
  const configs = { 'retention.ms': 60_000, 'segment.ms': BigInt(LONG_MAX), preallocate: true }
  const topic = await admin.createTopic({ name: 'typed', configs })
  assert.deepEqual(topic.configs, { 'retention.ms': '60000', 'segment.ms': LONG_MAX, preallocate: 'true' })
  const noted = (await admin.describeTopicConfig('typed')).filter(({ note }) => note !== undefined)
  assert.deepEqual(
    noted.map(({ key, source, note }) => [key, source, note]),
    [['preallocate', 'topic', 'no effect']],
  )

  await admin.alterBrokerConfig(null, { set: { 'num.io.threads': 4 } })
  assert.deepEqual(
    (await admin.describeBrokerConfig(null)).map(({ key, value }) => [key, value]),
    [['num.io.threads', '4']],
  )
  for (const value of [null, undefined, ['compact'], 2 ** 63, Number.NaN] as unknown[]) {
    const set = { 'cleanup.policy': value as string }
    await assert.rejects(admin.alterTopicConfig('typed', { set }), { code: 'INVALID_CONFIG', message: /a bigint/ })
  }
})
