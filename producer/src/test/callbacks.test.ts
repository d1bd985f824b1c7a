/** Errors thrown by application callbacks must not interrupt the producer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer, SendBatchError, StratalogError } from '../index.ts'

test('an onError that throws causes an uncaught exception, and the producer still closes', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'two', partitionCount: 2 })
  const uncaught: string[] = []
  process.setUncaughtExceptionCaptureCallback((error) => void uncaught.push((error as Error).message))
  try {
    const producer = createProducer(client, {
      lingerMs: 60_000,
      onError: ({ partition }) => {
        throw new Error(`listener of ${partition}`)
      },
    })
    // Looks the topic up.
    const first = producer.send({ topic: 'two', partition: 0, value: 'x' })
    await producer.flush()
    await first
    for (const partition of [0, 1]) producer.enqueue({ topic: 'two', partition, value: 'x' })
    await producer.close({ timeoutMs: 0 })
    assert.equal(producer.stats().bufferedBytes, 0)
    assert.deepEqual(uncaught.sort(), ['listener of 0', 'listener of 1'])
  } finally {
    process.setUncaughtExceptionCaptureCallback(null)
  }
})

test('a record that cannot be read fails its sendBatch, and unknown options are rejected', async () => {
  await using broker = await startTestBroker()
  await using producer = createProducer({ bootstrap: broker.bootstrap })
  await producer.client.admin.createTopic({ name: 't' })
  const throwing = {
    topic: 't',
    get value(): string {
      throw new TypeError('gone')
    },
  }
  for (const bad of [null as never, throwing]) {
    await assert.rejects(producer.sendBatch([{ topic: 't', value: 'x' }, bad]), (error) => {
      assert.ok(error instanceof SendBatchError)
      assert.deepEqual(
        error.results.map((result) => (result instanceof StratalogError ? result.code : result.offset >= 0)),
        [true, 'INVALID_RECORD'],
      )
      return true
    })
  }
  const misspelt = { sginal: AbortSignal.timeout(1) } as object
  const unknown = { code: 'INVALID_CONFIG', message: /no option sginal: did you mean signal/ }
  await assert.rejects(producer.send({ topic: 't', value: 'x' }, misspelt), unknown)
  await assert.rejects(producer.sendBatch([], misspelt), unknown)
  await assert.rejects(producer.flush(misspelt), unknown)
  await assert.rejects(producer.ready(misspelt), unknown)
  await assert.rejects(producer.close({ timeout: 5 } as object), { message: /did you mean timeoutMs/ })
  // As Array.map calls it.
  const records = [{ topic: 't', value: 'x' }]
  assert.equal((await Promise.all(records.map(producer.send as never, producer))).length, 1)
})
