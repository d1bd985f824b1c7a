import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer, type DeliveryFailure } from '../index.ts'

/** Messages of warnings, from here on. */
function keptWarnings(): { readonly reported: string[] } & Disposable {
  const reported: string[] = []
  const keep = (warning: Error & { code?: string }): void => {
    if (warning.code === 'RECORDS_NOT_DELIVERED') reported.push(warning.message)
  }
  process.on('warning', keep)
  return { reported, [Symbol.dispose]: () => void process.off('warning', keep) }
}

test('failed records of enqueue are reported as a process warning when there is no listener', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'small', configs: { 'max.message.bytes': '2000' } })
  using warnings = keptWarnings()
  await using producer = createProducer(client)
  for (let count = 0; count < 5; count++) {
    producer.enqueue({ topic: 'small', value: Buffer.alloc(10_000) })
    await producer.flush()
  }
  assert.equal(producer.stats().recordsFailed, 5)
  producer.enqueue({ topic: 'misspelt', value: 'x' })
  await producer.flush()
  await new Promise((resolve) => setImmediate(resolve))
  const { reported } = warnings
  assert.equal(reported.length, 2, reported.join('\n'))
  assert.match(reported[0]!, /topic small.*MESSAGE_TOO_LARGE/)
  assert.match(reported[1]!, /topic misspelt.*UNKNOWN_TOPIC_OR_PARTITION/)
})

test('a batch without acknowledgement that the broker rejects is reported as well', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'small', configs: { 'max.message.bytes': '2000' } })
  using warnings = keptWarnings()
  const producer = createProducer(client, { acks: 'none' })
  await producer.send({ topic: 'small', value: Buffer.alloc(10_000) })
  await producer.close()
  assert.equal(warnings.reported.length, 1, warnings.reported.join('\n'))
  assert.match(warnings.reported[0]!, /a record for topic small could not be delivered: MESSAGE_TOO_LARGE/)
})

test("flush with acks 'none' resolves after each record is stored or reported, and the producer continues", async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'small', partitionCount: 1, configs: { 'max.message.bytes': '2000' } })
  const failures: DeliveryFailure[] = []
  await using producer = createProducer(client, { acks: 'none', onError: (failure) => failures.push(failure) })
  for (const bytes of [10, 10_000, 10]) {
    producer.enqueue({ topic: 'small', value: Buffer.alloc(bytes) })
    await producer.flush()
    assert.equal(failures.length, producer.stats().recordsAcknowledged > 1 ? 1 : 0)
  }
  assert.deepEqual(
    failures.map(({ topic, partition, recordCount, error }) => [topic, partition, recordCount, error.code]),
    [['small', 0, 1, 'MESSAGE_TOO_LARGE']],
  )
  const { recordsAcknowledged, recordsUnconfirmed, enqueuedAcknowledgedEnd } = producer.stats()
  assert.deepEqual([recordsAcknowledged, recordsUnconfirmed, enqueuedAcknowledgedEnd], [3, 1, 1])
})

test("close with acks 'none' reports the records that it did not wait for", async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'clicks', partitionCount: 1 })
  using warnings = keptWarnings()
  const producer = createProducer(client, { acks: 'none' })
  for (const value of ['a', 'b', 'c']) await producer.send({ topic: 'clicks', value })
  await producer.close({ timeoutMs: 0 })
  assert.equal(warnings.reported.length, 1, warnings.reported.join('\n'))
  assert.match(warnings.reported[0]!, /3 records for topic clicks .*CLIENT_CLOSED: some or all may be lost/)
})
