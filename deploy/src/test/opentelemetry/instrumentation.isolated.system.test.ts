/** The spans, headers and metrics of every way to send and receive, with an embedded broker. */
import assert from 'node:assert/strict'
import { hasSubscribers, subscribe, unsubscribe } from 'node:diagnostics_channel'
import { finished } from 'node:stream/promises'
import { after, afterEach, test } from 'node:test'
import { SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import { createClient } from '@stratalog/client'
import { createConsumer, createQueue, type RunOptions } from '@stratalog/consumer'
import { createKeyStore, createProducer, isSendTraced } from '@stratalog/producer'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { embed } from '../../exports/embed.ts'
import { StratalogInstrumentation } from '../../exports/opentelemetry.ts'
import { inSpan, TestSdk, traceparentOf } from './test-sdk.ts'

const REMOTE = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
const broker = await embed()
const client = createClient(broker)
const producer = createProducer(client)
const instrumentation = new StratalogInstrumentation()
const sdk = new TestSdk([instrumentation])
afterEach(() => sdk.allEnded())
after(async () => {
  await broker.close()
  await sdk.close()
})

async function createTopic(name: string): Promise<{ topic: string; value: string }> {
  await client.admin.createTopic({ name, partitionCount: 1 })
  return Object.freeze({ topic: name, value: 'x' })
}

function consume(
  topic: string,
  options: RunOptions<Buffer, Buffer> = { handler: () => {} },
): ReturnType<typeof createConsumer<Buffer, Buffer>> {
  const consumer = createConsumer(client)
  void consumer.run({ group: topic, topics: [topic], from: 'earliest', ...options })
  return consumer
}

async function storedHeaders(topic: string, count: number): Promise<string[]> {
  const stored: string[] = []
  await using _ = consume(topic, {
    handler: ({ headers }) => void stored.push(headers.map(({ key, value }) => `${key}=${value}`).join(' ')),
  })
  await until(() => stored.length === count, `the records of ${topic}`)
  return stored
}

async function errorTypes(name: string, count: number): Promise<unknown[]> {
  return (await sdk.spans(name, count)).map(({ attributes }) => attributes['error.type'])
}

/** Sends without the instrumentation. */
async function sendUntraced(records: Parameters<typeof producer.sendBatch>[0]): Promise<void> {
  instrumentation.disable()
  await producer.sendBatch(records).finally(() => instrumentation.enable())
}

test('spans and metrics follow the semantic conventions', async () => {
  await producer.send(await createTopic('named'))
  await using _ = consume('named')
  const [[send], [process]] = [await sdk.spans('send named', 1), await sdk.spans('process named', 1)]
  const common = (type: string): object => ({
    'messaging.system': 'stratalog',
    'messaging.operation.name': type,
    'messaging.operation.type': type,
    'messaging.destination.name': 'named',
    'messaging.destination.partition.id': '0',
    'messaging.message.id': /^0@\d+$/.exec(String(send!.attributes['messaging.message.id']))![0],
  })
  assert.deepEqual([send!.kind, process!.kind], [SpanKind.PRODUCER, SpanKind.CONSUMER])
  assert.deepEqual(send!.attributes, common('send'))
  assert.deepEqual(process!.attributes, {
    ...common('process'),
    'messaging.consumer.group.name': 'named',
    'messaging.stratalog.attempt': 1,
  })
  for (const name of [
    'client.sent.messages',
    'client.consumed.messages',
    'client.operation.duration',
    'process.duration',
  ]) {
    assert.equal(await sdk.metric(`messaging.${name}`, 'named'), 1, name)
  }
})

test('every way to send a record continues the trace of its caller', async () => {
  const record = await createTopic('ways')
  await using typed = createProducer<string, number>(client, {
    valueSerde: { serialize: (value) => Buffer.from(String(value)) },
  })
  const stream = producer.writable()
  const ways: Record<string, () => unknown> = {
    send: () => producer.send(record),
    batch: () => producer.sendBatch([record]),
    enqueue: () => producer.enqueue(record),
    typed: () => typed.send({ ...record, value: 1 }),
    transaction: () => producer.transaction((tx) => tx.sendBatch([record])),
    write: () => stream.write(record),
    bufferedWrite: () => stream.write(record),
    end: () => finished(stream.end(record)),
  }
  await Promise.all(Object.entries(ways).map(([name, send]) => inSpan(name, send)))
  await using _ = consume('ways', {
    concurrency: 8,
    handler: async () => void (await new Promise(setImmediate).then(() => inSpan('query'))),
  })
  const expected = Object.keys(ways).map((name) => `${name} > send ways > process ways > query`)
  assert.deepEqual(await sdk.paths('query', 8), expected.sort())
})

test('every way to put a job continues the trace of its caller, and each run of a schedule starts one', async () => {
  await using queue = createQueue(client, 'jobs')
  const ways: Record<string, () => unknown> = {
    priority: () => queue.put(1, { priority: 'high' }),
    many: () => queue.putMany([1]),
    delayed: () => queue.put(1, { delayMs: 1 }),
    id: () => queue.put(1, { id: 'one' }),
    timeout: () => queue.put(1, { timeoutMs: 60_000 }),
  }
  for (const [name, put] of Object.entries(ways)) await inSpan(name, put)
  await inSpan('startup', () => void queue.run({ handler: () => inSpan('job') }))
  await inSpan('request', () => queue.request(1))
  await inSpan('schedule', () => queue.put(1, { delayMs: 1, everyMs: 3_600_000 }))
  const expected = [...Object.keys(ways), 'request'].map((name) => `${name} > send jobs > process jobs > job`)
  assert.deepEqual(await sdk.paths('job', 7), [...expected, 'process jobs > job'].sort())
})

test('existing trace headers are replaced in a copy, and are the parent only outside a span', async () => {
  const record = await createTopic('copies')
  const fields = Object.freeze({ TraceParent: REMOTE, tracestate: 'a=1', own: 'x' })
  const map = new Map(Object.entries(fields))
  const list = Object.freeze([...map].map(([key, value]) => Object.freeze({ key, value })))
  await inSpan('caller', () => producer.sendBatch([fields, map, list].map((headers) => ({ ...record, headers }))))
  await producer.send({ ...record, headers: fields })
  const spans = await sdk.spans('send copies', 4)
  const expected = spans.map(
    (span, index) => `own=x traceparent=${traceparentOf(span)}${index === 3 ? ' tracestate=a=1' : ''}`,
  )
  assert.deepEqual(await storedHeaders('copies', 4), expected)
  assert.deepEqual(Object.fromEntries(map), fields)
  assert.equal(spans[0]!.links[0]!.context.spanId, 'b'.repeat(16))
  assert.deepEqual((await sdk.paths('send copies', 4)).slice(2), ['caller > send copies', 'remote > send copies'])
})

test('a record that a transactional handler forwards has one traceparent', async () => {
  await producer.send(await createTopic('input'))
  await createTopic('output')
  await using consumer = createConsumer(client)
  void consumer.run({
    group: 'forward',
    topics: ['input'],
    from: 'earliest',
    transactions: producer,
    handler: ({ value, headers }, { tx }) => tx.send({ topic: 'output', value, headers }),
  })
  const [span] = await sdk.spans('send output', 1)
  const headers = `traceparent=${traceparentOf(span!)} stratalog.source=input-0@forward`
  assert.deepEqual(await storedHeaders('output', 1), [headers])
  assert.deepEqual(await sdk.paths('process output'), ['send input > process input > send output > process output'])
})

test('a record with malformed or no trace headers starts a trace', async () => {
  const record = await createTopic('bad')
  const values = [REMOTE, null, '', '%;=,', Buffer.from([0xff, 0]), REMOTE.replaceAll('a', '0')]
  await sendUntraced([
    ...values.map((value) => ({ ...record, headers: { traceparent: value, tracestate: value, baggage: value } })),
    record,
  ])
  await using _ = await inSpan('startup', () => consume('bad'))
  assert.deepEqual(await sdk.paths('process bad', 7), [...Array(6).fill('process bad'), 'remote > process bad'])
})

test('repeated baggage headers are combined', async () => {
  await sendUntraced([{ ...(await createTopic('bags')), headers: { traceparent: REMOTE, baggage: ['a=1', 'b=2'] } }])
  const output = await createTopic('bags-output')
  await using _ = consume('bags', { handler: () => producer.send(output) })
  await sdk.paths('process bags')
  assert.match((await storedHeaders('bags-output', 1)).join(), /baggage=a=1,b=2/)
})

test('retries and dead letters of a record stay in its trace', async () => {
  class Declined extends Error {}
  await producer.send(await createTopic('poison'))
  await createTopic('failed')
  await using _ = consume('poison', {
    handler: () => Promise.reject(new Declined('no funds')),
    onError: { retry: { attempts: 2, initialBackoffMs: 1 }, otherwise: { deadLetter: 'failed' } },
  })
  await using _letters = consume('failed')
  assert.deepEqual(await sdk.paths('process failed'), ['send poison > process failed'])
  assert.deepEqual(await sdk.paths('process poison', 2), Array(2).fill('send poison > process poison'))
  assert.deepEqual(await errorTypes('process poison', 2), ['Declined', 'Declined'])
  const [span] = await sdk.spans('process poison', 2)
  assert.deepEqual(span!.status, { code: SpanStatusCode.ERROR, message: 'no funds' })
})

test('redeliveries and a redrive of a job stay in its trace', async () => {
  await using queue = createQueue(client, 'flaky')
  await queue.put(1, { attempts: 2 })
  let callCount = 0
  void queue.run({ handler: () => ++callCount > 2 || Promise.reject('text'), onError: () => ({ retryAfterMs: 1 }) })
  await until(async () => (await queue.dead.retry()) === 1, 'the dead letter')
  assert.deepEqual(await sdk.paths('process flaky', 3), Array(3).fill('send flaky > process flaky'))
  assert.deepEqual(await errorTypes('process flaky', 3), ['_OTHER', '_OTHER', undefined])
})

test('a loop receives with links, and process() continues the trace', async () => {
  const record = await createTopic('loop')
  await producer.sendBatch([record, record, record])
  await using consumer = createConsumer(client)
  const subscription = await consumer.subscribe({ group: 'loops', topics: ['loop'], from: 'earliest' })
  for await (const each of subscription.records({ onLeave: 'done' })) {
    await instrumentation.process(each, () => inSpan('one'))
    assert.equal(trace.getActiveSpan(), undefined)
    break
  }
  for await (const batch of subscription.batches()) {
    await instrumentation.process(batch, async () => {
      await inSpan('rest')
      await completes(consumer.close({ timeoutMs: NEVER_MS }), 'close within the loop')
    })
  }
  assert.deepEqual(
    [...(await sdk.paths('one')), ...(await sdk.paths('rest'))],
    ['send loop > process loop > one', 'process loop > rest'],
  )
  const sent = (await sdk.spans('send loop', 3)).map((span) => span.spanContext().spanId)
  for (const name of ['receive loop', 'process loop']) {
    const spans = await sdk.spans(name, 2)
    assert.deepEqual(
      spans.map(({ links }) => links.map(({ context }) => context.spanId)),
      [sent.slice(0, 1), sent.slice(1)],
    )
    assert.equal(spans[1]!.attributes['messaging.batch.message_count'], 2)
    assert.equal(spans[1]!.attributes['messaging.consumer.group.name'], 'loops')
  }
  assert.equal(await sdk.metric('messaging.client.consumed.messages', 'loop'), 3)
})

test('partition streams and readable streams receive', async () => {
  await producer.send(await createTopic('manual'))
  await using consumer = createConsumer(client)
  const selection = { topics: ['manual'], from: 'earliest', until: 'end' } as const
  await (await consumer.assign(selection)).readable().toArray()
  for await (const partition of (await consumer.assign(selection)).partitions()) await partition.records().next()
  await sdk.spans('receive manual', 2)
})

test('take receives in the span of its caller', async () => {
  await using queue = createQueue(client, 'taken')
  await queue.putMany([1, 2])
  const jobs = await inSpan('poll', async () => [await queue.take(), ...(await queue.take({ count: 5 }))])
  for (const job of jobs) await instrumentation.process(job, () => job.done())
  assert.deepEqual(await sdk.paths('receive taken', 2), Array(2).fill('poll > receive taken'))
  assert.deepEqual(await sdk.paths('process taken', 2), Array(2).fill('send taken > process taken'))
  await queue.take({ waitMs: 0 })
  await assert.rejects(queue.take({ signal: AbortSignal.abort() }))
  assert.deepEqual((await errorTypes('receive taken', 4)).slice(2), [undefined, 'CANCELLED'])
})

test('the span of a send ends when it is invalid, aborted or closed', async () => {
  const record = await createTopic('unsent')
  const closing = createProducer(client)
  await assert.rejects(closing.send(null as never), { code: 'INVALID_RECORD' })
  for (const headers of [1, [null], { a: 1 }, new Set()]) {
    await assert.rejects(closing.send({ ...record, headers: headers as never }), { code: 'SERIALIZATION_FAILED' })
  }
  await assert.rejects(closing.send(record, { signal: AbortSignal.abort() }))
  await Promise.all([assert.rejects(closing.sendBatch([record])), closing.close({ timeoutMs: 0 })])
  assert.deepEqual((await errorTypes('send unsent', 6)).slice(3), [
    'SERIALIZATION_FAILED',
    'CANCELLED',
    'CLIENT_CLOSED',
  ])
})

test('a record that enqueue does not accept is not counted', async () => {
  const record = { ...(await createTopic('full')), value: Buffer.alloc(500_000) }
  let count = 0
  while (producer.enqueue(record)) count++
  const [rejected] = await sdk.spans('send full', 1)
  assert.equal(rejected!.attributes['messaging.stratalog.buffer_full'], true)
  await producer.flush()
  assert.equal(await sdk.metric('messaging.client.sent.messages', 'full'), count)
})

for (const cause of ['timeout', 'close']) {
  test(`the span of a handler that never returns ends at the ${cause}`, async () => {
    let callCount = 0
    const options = {
      handler: () => new Promise<void>(() => callCount++),
      ...(cause === 'timeout' ? { timeoutMs: 1 } : {}),
    }
    await producer.send(await createTopic(cause))
    await using consumer = consume(cause, { ...options, onError: 'skip' })
    await using queue = createQueue(client, `${cause}-jobs`)
    await queue.put(1, { attempts: 1 })
    void queue.run(options)
    await until(() => callCount === 2, 'both handlers')
    if (cause === 'close') await Promise.all([consumer.close({ timeoutMs: 0 }), queue.close({ timeoutMs: 0 })])
    const types = [...(await errorTypes(`process ${cause}`, 1)), ...(await errorTypes(`process ${cause}-jobs`, 1))]
    assert.deepEqual(types, cause === 'close' ? ['CANCELLED', 'LOCK_LOST'] : Array(2).fill('HANDLER_TIMED_OUT'))
  })
}

test('hooks and background calls do not belong to the span that started a client', async (t) => {
  const record = await createTopic('quiet')
  const leaked: string[] = []
  const onCall = (message: unknown): void => {
    if (trace.getActiveSpan()?.isRecording() === false) leaked.push((message as { path: string }).path)
  }
  subscribe('tracing:stratalog:client:call:start', onCall)
  t.after(() => unsubscribe('tracing:stratalog:client:call:start', onCall))
  await using lazy = createProducer(client, { onError: () => void inSpan('hook') })
  await using consumer = createConsumer(client)
  await using queue = createQueue(client, 'quiet-jobs')
  const handler = (): Promise<void> => Promise.reject(new Error('failed'))
  await inSpan('first request', async () => {
    await lazy.send(record)
    await queue.put(1, { attempts: 1 })
    void queue.run({ handler, onError: () => void inSpan('hook') })
    void consumer.run({
      group: 'quiet',
      topics: ['quiet'],
      from: 'earliest',
      handler,
      onAssigned: () => void inSpan('hook'),
      onError: { deadLetter: () => inSpan<void>('hook') },
    })
    lazy.enqueue({ topic: 'missing', value: 'x' })
    await lazy.close({ timeoutMs: 0 })
  })
  assert.deepEqual(await sdk.paths('hook', 4), Array(4).fill('hook'))
  await consumer.close()
  assert.deepEqual(leaked, [])
})

test('disable() ends the spans in flight, and then leaves no subscriber', async (t) => {
  t.after(() => instrumentation.enable())
  const record = await createTopic('off')
  instrumentation.enable()
  const sending = producer.send(record)
  instrumentation.disable()
  await sending
  await producer.send(record)
  const [span] = await sdk.spans('send off', 1)
  assert.deepEqual(await storedHeaders('off', 2), [`traceparent=${traceparentOf(span!)}`, ''])
  assert.equal(await instrumentation.process({ topic: 'off', headers: [] }, () => 7), 7)
  await sdk.spans('process off', 0)
  assert.ok(!isSendTraced() && !['stratalog:consumer:receive', 'stratalog:client:background'].some(hasSubscribers))
})

test('invalid options and arguments are rejected by name', async () => {
  const naming = (field: string): object => ({ code: 'INVALID_CONFIG', message: new RegExp(`\\b${field}\\b`) })
  assert.throws(() => new StratalogInstrumentation({ enabled: 'no' as never }), naming('enabled'))
  assert.throws(() => new StratalogInstrumentation({ hook: 1 } as never), naming('hook'))
  await assert.rejects(
    instrumentation.process(null as never, () => {}),
    naming('item'),
  )
  await assert.rejects(instrumentation.process([], 1 as never), naming('work'))
})

test('an update has spans for its read and its write', async () => {
  await client.admin.createTopic({ name: 'stock', configs: { 'key.index': 'true', 'cleanup.policy': 'compact' } })
  await using store = createKeyStore(client)
  await inSpan('order', () => store.update('stock', 'a', () => 'x'))
  await inSpan('audit', () => Array.fromAsync(store.history('stock', 'a')))
  const paths = await Promise.all(['get', 'send', 'history'].map((name) => sdk.paths(`${name} stock`)))
  assert.deepEqual(paths.flat(), ['order > get stock', 'order > send stock', 'audit > history stock'])
})

test('each delivery after a postponement starts a trace that links to the sender', async () => {
  await using queue = createQueue(client, 'polls')
  await queue.put('x')
  void queue.run({ handler: (job) => (job.deliveryCount < 3 ? job.postpone(0) : undefined) })
  assert.deepEqual(await sdk.paths('process polls', 3), [
    'process polls',
    'process polls',
    'send polls > process polls',
  ])
  for (const { links } of await sdk.spans('process polls', 3)) assert.equal(links.length, 1)
})
