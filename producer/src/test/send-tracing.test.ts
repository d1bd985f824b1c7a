/** The events that subscribers of `stratalog:producer:send` receive, and the headers they can add, for each send method. */
import assert from 'node:assert/strict'
import { tracingChannel } from 'node:diagnostics_channel'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createProducer, type ProducerRecord, type RecordHeaders, type SendTrace } from '../index.ts'
import { readBack } from './read-back.ts'

const channel = tracingChannel<SendTrace, unknown>('stratalog:producer:send')

let broker: TestBroker
let client: Client

before(async () => {
  broker = await startTestBroker()
  client = createClient({ bootstrap: broker.bootstrap })
})

after(async () => {
  await client.close()
  await broker[Symbol.asyncDispose]()
})

/** Subscribes: adds a `traceparent` to every record, and keeps the names of the events of each. */
function trace(): { readonly reported: string[]; end(): void } {
  const reported: string[] = []
  const numbers = new Map<SendTrace, number>()
  const tell = (event: string) => (message: SendTrace) => {
    if (!numbers.has(message)) numbers.set(message, numbers.size)
    reported.push(`${numbers.get(message)} ${event}`)
  }
  const handlers = {
    start: (message: SendTrace) => {
      tell('start')(message)
      const { headers } = message.record as { headers: RecordHeaders }
      const value = `trace-${numbers.get(message)}`
      if (Array.isArray(headers)) headers.push({ key: 'traceparent', value })
      else Object.assign(headers, { traceparent: value })
    },
    asyncEnd: tell('asyncEnd'),
    error: tell('error'),
  }
  channel.subscribe(handlers as never)
  return { reported, end: () => channel.unsubscribe(handlers as never) }
}

test('each record is traced by send, sendBatch and enqueue, and gets the headers that a subscriber adds', async () => {
  await client.admin.createTopic({ name: 'traced', partitionCount: 1 })
  const { reported, end } = trace()
  const mine: ProducerRecord = { topic: 'traced', value: 'a', headers: { own: 'x' } }
  try {
    await using producer = createProducer(client)
    await producer.send(mine)
    await producer.sendBatch([mine, { topic: 'traced', value: 'b', headers: [{ key: 'own', value: 'y' }] }])
    assert.ok(producer.enqueue({ topic: 'traced', value: 'c' }))
    await producer.flush()
  } finally {
    end()
  }
  for (const number of [0, 1, 2, 3]) {
    assert.deepEqual(
      reported.filter((line) => line.startsWith(`${number} `)),
      [`${number} start`, `${number} asyncEnd`],
    )
  }
  assert.deepEqual(mine.headers, { own: 'x' }, "the application's record is not modified")
  const records = await readBack(client, 'traced', 0)
  assert.deepEqual(
    records.map(({ headers }) => headers.map(({ key, value }) => `${key}=${value}`).join()),
    ['own=x,traceparent=trace-0', 'own=x,traceparent=trace-1', 'own=y,traceparent=trace-2', 'traceparent=trace-3'],
  )
})

test('a record that fails is traced with its error, by each method', async () => {
  const failures: unknown[] = []
  const { reported, end } = trace()
  try {
    await using producer = createProducer(client, { onError: (failure) => failures.push(failure) })
    const record = { topic: 'missing', value: 'x' }
    await assert.rejects(producer.send(record), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await assert.rejects(producer.sendBatch([record]))
    assert.ok(producer.enqueue(record))
    await producer.flush()
  } finally {
    end()
  }
  assert.equal(failures.length, 1)
  assert.deepEqual(
    reported.toSorted(),
    [0, 1, 2].flatMap((number) => [`${number} asyncEnd`, `${number} error`, `${number} start`]),
  )
})

test('an enqueue that finds the buffer full is traced as not accepted', async () => {
  await client.admin.createTopic({ name: 'full', partitionCount: 1 })
  const results: unknown[] = []
  const handlers = { asyncEnd: ({ result }: SendTrace) => void results.push(result) }
  channel.subscribe(handlers as never)
  try {
    await using producer = createProducer(client, { bufferMemoryBytes: 65_536 })
    const record = { topic: 'full', value: Buffer.alloc(10_000) }
    let takenCount = 0
    while (producer.enqueue(record)) takenCount++
    await producer.flush()
    assert.equal(results.filter((result) => result === false).length, 1)
    assert.equal(results.length, takenCount + 1)
  } finally {
    channel.unsubscribe(handlers as never)
  }
})

test('onError names the partition of a traced record that a close abandons', async () => {
  await client.admin.createTopic({ name: 'abandoned', partitionCount: 1 })
  const partitions: unknown[] = []
  const { end } = trace()
  try {
    const producer = createProducer(client, { lingerMs: 60_000, onError: (each) => partitions.push(each.partition) })
    const record = { topic: 'abandoned', value: 'x' }
    await Promise.all([producer.send(record), producer.flush()])
    producer.enqueue(record)
    await producer.close({ timeoutMs: 0 })
  } finally {
    end()
  }
  assert.deepEqual(partitions, [0])
})
