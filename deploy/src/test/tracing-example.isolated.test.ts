/** The example of docs/error-handling.md, as it is there: a trace goes from the code that sends to the handler. */
import assert from 'node:assert/strict'
import type { AsyncLocalStorage } from 'node:async_hooks'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

const PAGE = new URL('../../../docs/error-handling.md', import.meta.url)

test('the tracing example links a handler to the code, or the HTTP request, that sent its record', async () => {
  const [, example = ''] = /## Tracing[\s\S]*?```js\n([\s\S]*?)```/.exec(readFileSync(PAGE, 'utf8')) ?? []
  const { spans } = (await import(`data:text/javascript,${encodeURIComponent(example)}`)) as {
    spans: AsyncLocalStorage<{ traceId: string; spanId: string }>
  }
  await using broker = await startTestBroker()
  const client = createClient({ bootstrap: broker.bootstrap })
  try {
    await client.admin.createTopic({ name: 'orders', partitionCount: 1 })
    await using producer = createProducer(client)
    await using consumer = createConsumer(client)
    const sender = { traceId: 'a'.repeat(32), spanId: 'b'.repeat(16) }
    await spans.run(sender, async () => await producer.sendBatch([{ topic: 'orders', value: 'x' }]))
    const subscription = await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })
    const traceIds: (string | undefined)[] = []
    const seen = new Promise<void>((resolve) => {
      const handler = (): void => {
        if (traceIds.push(spans.getStore()?.traceId) === 2) resolve()
      }
      void subscription.run({ handler })
    })
    const requester = 'c'.repeat(32)
    const response = await fetch(`http://${broker.bootstrap}/v1/topics/orders/records`, {
      method: 'POST',
      headers: { traceparent: `00-${requester}-${'d'.repeat(16)}-01` },
      body: JSON.stringify({ records: [{ value: 'y' }] }),
    })
    assert.equal(response.status, 200)
    await seen
    assert.deepEqual(traceIds, [sender.traceId, requester])
  } finally {
    await client.close()
  }
})
