/** Traces that cross HTTP, our clients and kafkajs, each with its own instrumentation. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { after, test } from 'node:test'
import { propagation } from '@opentelemetry/api'
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http'
import { KafkaJsInstrumentation } from '@opentelemetry/instrumentation-kafkajs'
import { startTestBroker } from '@stratalog/broker/testing'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { StratalogInstrumentation } from '../../exports/opentelemetry.ts'
import { inSpan, TestSdk } from './test-sdk.ts'

const sdk = new TestSdk([new StratalogInstrumentation(), new HttpInstrumentation(), new KafkaJsInstrumentation()])
// The other two instrumentations patch modules when they are required.
const load = createRequire(import.meta.url)
const { createServer } = load('node:http') as typeof import('node:http')
const { Kafka, logLevel, Partitioners } = load('kafkajs') as typeof import('kafkajs')
const broker = await startTestBroker({ topics: ['orders', 'refunds', 'posted'] })
const options = { bootstrap: broker.bootstrap }
const kafka = new Kafka({ brokers: [broker.bootstrap], logLevel: logLevel.NOTHING })
after(async () => {
  await broker.close()
  await sdk.close()
})

async function serveOneRequest(tenant: string, handle: () => Promise<unknown>): Promise<void> {
  await using server = createServer((_, response) => void handle().finally(() => response.end()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await fetch(`http://127.0.0.1:${port}`, { method: 'POST', headers: { baggage: `tenant=${tenant}` } })
}

function workForTenant(): Promise<unknown> {
  return inSpan(`work for ${propagation.getActiveBaggage()?.getEntry('tenant')?.value}`)
}

test('one trace spans an HTTP request, our producer, a kafkajs consumer and a queue worker', async (t) => {
  await using producer = createProducer(options)
  await using mails = createQueue(options, 'mails')
  void mails.run({ handler: workForTenant })
  await serveOneRequest('a', () => producer.send({ topic: 'orders', value: 'x' }))
  const consumer = kafka.consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 })
  t.after(() => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async () => void (await mails.put('shipped')) })
  assert.deepEqual(await sdk.paths('work for a'), [
    'POST > send orders > process orders > send mails > process mails > work for a',
  ])
})

test('one trace spans an HTTP request, a queue worker, a kafkajs producer and our consumer', async (t) => {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  t.after(() => producer.disconnect())
  await producer.connect()
  await using returns = createQueue(options, 'returns')
  await using consumer = createConsumer(options)
  void returns.run({ handler: () => producer.send({ topic: 'refunds', messages: [{ value: 'x' }] }) })
  void consumer.run({ group: 'billing', topics: ['refunds'], from: 'earliest', handler: workForTenant })
  await serveOneRequest('b', () => returns.put('x'))
  assert.deepEqual(await sdk.paths('work for b'), [
    'POST > send returns > process returns > send refunds > process refunds > work for b',
  ])
})

test('a record that is written with the HTTP API continues the trace of its request', async () => {
  const traceId = 'c'.repeat(32)
  const response = await fetch(`http://${broker.bootstrap}/v1/topics/posted/records`, {
    method: 'POST',
    headers: { traceparent: `00-${traceId}-${'d'.repeat(16)}-01` },
    body: JSON.stringify({ records: [{ value: 'y' }] }),
  })
  assert.equal(response.status, 200)
  await using consumer = createConsumer(options)
  void consumer.run({ group: 'audit', topics: ['posted'], from: 'earliest', handler: () => {} })
  const [span] = await sdk.spans('process posted', 1)
  assert.equal(span!.spanContext().traceId, traceId)
})
