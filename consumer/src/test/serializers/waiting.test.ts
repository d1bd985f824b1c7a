/** Producers, consumers and queues while their schemas are being fetched, and while the registry is unavailable. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { describe, it } from 'node:test'
import { avro, json, type Serde, StratalogError } from '@stratalog/client'
import { createProducer, type DeliveryFailure } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { createConsumer, createQueue } from '../../index.ts'
import { WITH_TIMEOUT } from '../queue/queue-world.ts'
import {
  FaultyRegistry,
  ITEM_SCHEMA,
  type Item,
  items,
  itemValidator,
  recordSchema,
  SerdeFixture,
} from './serde-fixture.ts'

const fixture = new SerdeFixture()
const SERDE = avro<Item>({ schema: ITEM_SCHEMA })
const INVALID_ITEM = { n: 'x' } as unknown as Item
const REJECTED = new StratalogError('SCHEMA_REQUEST_REJECTED', 'status 401')

function withStoppedRegistry(schema = ITEM_SCHEMA): { registry: FaultyRegistry; serde: Serde<Item> } {
  const registry = new FaultyRegistry(fixture.client).stop()
  return { registry, serde: avro<Item>({ schema, registry }) }
}

function untilRetried(registry: FaultyRegistry): Promise<unknown> {
  const requestCount = registry.requests.length
  return until(() => registry.requests.length >= requestCount + 2, 'a retry')
}

describe('a producer', WITH_TIMEOUT, () => {
  it('keeps the order of a burst, makes one request, and copies values that wait', async () => {
    const topic = 'burst'
    await fixture.createTopics(topic)
    const registry = new FaultyRegistry(fixture.client)
    const failures: DeliveryFailure[] = []
    const valueSerde = avro<Item>({ schema: ITEM_SCHEMA, registry })
    const producer = createProducer(fixture.client, { valueSerde, onError: (failure) => failures.push(failure) })
    const invalid = assert.rejects(producer.send({ topic, value: INVALID_ITEM }), {
      code: 'SERIALIZATION_FAILED',
      message: /field n: expected a 32-bit integer, got "x"/,
    })
    producer.enqueue({ topic, value: INVALID_ITEM })
    const value = { n: 0 }
    for (; value.n < 10_000; value.n++) {
      if (value.n % 3 === 0) void producer.send({ topic, value })
      else if (value.n % 3 === 1 || !producer.enqueue({ topic, value })) void producer.sendBatch([{ topic, value }])
    }
    void producer.send({ topic, value: null })
    await Promise.all([producer.flush(), invalid])
    assert.deepEqual(await fixture.read(topic, avro()), [...items(10_000), null])
    assert.deepEqual(registry.requests, ['POST /subjects/burst-value/versions'])
    assert.deepEqual(
      failures.map(({ error }) => error.code),
      ['SERIALIZATION_FAILED'],
    )
    assert.equal(producer.stats().bufferedBytes, 0)
    await producer.close()
  })

  it('fails all waiting records with INCOMPATIBLE_SCHEMA after one request', async () => {
    const topic = 'incompatible'
    await fixture.createTopics(topic)
    await fixture.write(topic, SERDE, items(1))
    const registry = new FaultyRegistry(fixture.client)
    const producer = createProducer(fixture.client, { valueSerde: avro({ schema: '"string"', registry }) })
    const send = () => producer.send({ topic, value: 'a' })
    await Promise.all(items(50).map(() => assert.rejects(send(), { code: 'INCOMPATIBLE_SCHEMA' })))
    assert.equal(registry.requests.length, 1)
    await fixture.client.schemas.setCompatibility('incompatible-value', 'NONE')
    assert.equal((await send()).offset, 1)
    await producer.close()
  })

  it('applies backpressure during an outage, reports it, and continues afterwards', async () => {
    const topic = 'outage'
    await fixture.createTopics(topic, 'unaffected')
    // The default makes the records larger than the producer estimates.
    const padding = { name: 'padding', type: 'string', default: 'x'.repeat(2000) }
    const { registry, serde } = withStoppedRegistry(recordSchema({ name: 'n', type: 'int' }, padding))
    const bufferMemoryBytes = 64 * 1024
    const producer = createProducer(fixture.client, { valueSerde: serde, bufferMemoryBytes })
    await producer.send({ topic: 'unaffected', value: null })
    const written = pipeline(Readable.from(items(500)), producer.writable(topic))
    await until(() => producer.stats().waitingSendCount > 0, 'a full buffer')
    await untilRetried(registry)
    assert.ok(producer.stats().bufferedBytes <= bufferMemoryBytes)
    assert.equal(producer.enqueue({ topic, value: { n: -1 } }), false)
    assert.ok(fixture.warnings.includes('the schema registry is unavailable: the test has stopped it'))
    registry.start()
    await written
    assert.deepEqual(await fixture.read(topic, SERDE), items(500))
    assert.equal(producer.stats().bufferedBytes, 0)
    await producer.close()
  })

  it('honours signals, the delivery timeout and the close timeout during an outage', async () => {
    const record = { topic: 'limits', value: { n: 0 } }
    await fixture.createTopics(record.topic)
    await fixture.client.metadata.topic(record.topic)
    const { registry, serde } = withStoppedRegistry()
    const impatient = createProducer(fixture.client, { valueSerde: serde, deliveryTimeoutMs: 100 })
    await assert.rejects(impatient.send(record), { code: 'DELIVERY_TIMED_OUT', message: /waiting for a schema/ })
    await impatient.close()
    const producer = createProducer(fixture.client, { valueSerde: serde })
    await assert.rejects(producer.send(record, { signal: AbortSignal.timeout(10) }), { code: 'CANCELLED' })
    const signal = AbortSignal.timeout(10)
    await assert.rejects(
      producer.transaction((tx) => tx.send(record), { signal }),
      { code: 'CANCELLED' },
    )
    const failed = assert.rejects(producer.send(record), { code: 'CLIENT_CLOSED' })
    await untilRetried(registry)
    await Promise.all([producer.close({ timeoutMs: 10 }), failed])
    assert.equal(producer.stats().bufferedBytes, 0)
  })

  it('commits a transaction that waits for its schema, and delivers waiting records when it closes', async () => {
    const topic = 'transactional'
    await fixture.createTopics(topic)
    const producer = createProducer(fixture.client, { valueSerde: SERDE })
    const sendAll = (values: Item[]) =>
      producer.transaction((tx) => tx.sendBatch(values.map((value) => ({ topic, value }))))
    await assert.rejects(sendAll([{ n: 9 }, INVALID_ITEM]), { code: 'SERIALIZATION_FAILED' })
    await sendAll(items(2))
    const closing = createProducer(fixture.client, { valueSerde: SERDE })
    closing.enqueue({ topic, value: { n: 2 } })
    await Promise.all([producer.close(), closing.close({ timeoutMs: 60_000 })])
    assert.deepEqual(await fixture.read(topic, SERDE), items(3))
  })
})

describe('a consumer', WITH_TIMEOUT, () => {
  it('skips nothing during an outage, and can seek, abort and close meanwhile', async () => {
    const topic = 'reading'
    await fixture.createTopics(topic)
    await fixture.write(topic, SERDE, items(5))
    const { registry, serde } = withStoppedRegistry()
    const open = () =>
      createConsumer(fixture.client, { valueSerde: serde, onDeserializationError: 'skip' }).assign({
        topics: [topic],
        from: 'earliest',
        until: 'end',
      })
    const closed = await open()
    const nothing = Array.fromAsync(closed)
    await untilRetried(registry)
    await closed.close()
    assert.deepEqual(await nothing, [])

    const subscription = await open()
    const controller = new AbortController()
    const aborted = assert.rejects(Array.fromAsync(subscription.records({ signal: controller.signal })), {
      code: 'CANCELLED',
    })
    await untilRetried(registry)
    controller.abort()
    await aborted
    assert.equal(subscription.position({ topic, partition: 0 }), 0)
    await subscription.seek({ topic, partition: 0 }, { offset: 2 })
    const batches = Array.fromAsync(subscription.batches())
    registry.start()
    assert.deepEqual(
      (await batches).flatMap((batch) => Array.from(batch, ({ value }) => value)),
      items(5).slice(2),
    )
    await subscription.close()
  })

  it('treats neither a rejected request nor an outage as a poison record', async () => {
    await fixture.createTopics('inputs', 'outputs')
    await fixture.write('inputs', SERDE, items(5))
    const [input, output] = [withStoppedRegistry(), withStoppedRegistry()]
    const producer = createProducer(fixture.client, { valueSerde: output.serde })
    const consumer = createConsumer(fixture.client, { valueSerde: input.serde })
    let callCount = 0
    const run = () =>
      consumer.run({
        group: 'copiers',
        topics: ['inputs'],
        from: 'earliest',
        transactions: producer,
        onError: 'skip',
        handler: async ({ value }, { tx }) => {
          callCount++
          await tx.send({ topic: 'outputs', value })
        },
      })
    input.registry.failure = REJECTED
    await assert.rejects(run(), { code: 'SCHEMA_REQUEST_REJECTED' })
    input.registry.stop()
    const running = run()
    for (const { registry } of [input, output]) {
      await untilRetried(registry)
      registry.start()
    }
    await until(() => callCount === 5, 'all handlers')
    await Promise.all([consumer.close(), running])
    assert.deepEqual(await fixture.read('outputs', SERDE), items(5))
    await producer.close()
  })
})

describe('a queue', WITH_TIMEOUT, () => {
  it('serializes jobs on every route, and deserializes them in every view', async () => {
    const newQueue = () => createQueue(fixture.client, 'routes', { serde: SERDE })
    const queue = newQueue()
    const invalid = assert.rejects(queue.put(INVALID_ITEM), { code: 'SERIALIZATION_FAILED', message: /field n/ })
    await Promise.all([invalid, ...items(20).map((item) => queue.put(item))])
    const delayedId = await queue.put({ n: 100 }, { delayMs: 3_600_000 })
    await queue.put({ n: 101 }, { everyMs: 3_600_000, id: 'hourly' })
    const views = [newQueue(), newQueue(), newQueue(), newQueue()] as const
    assert.deepEqual(
      (await views[0].peek(20)).map(({ value }) => value),
      items(20),
    )
    assert.deepEqual((await Array.fromAsync(views[1].jobs())).map(({ value }) => value).slice(0, 20), items(20))
    assert.deepEqual((await views[2].getJob(delayedId))?.value, { n: 100 })
    assert.deepEqual((await Array.fromAsync(views[3].schedules()))[0]?.value, { n: 101 })

    await (await queue.take()).fail('on purpose')
    const dead = createQueue(fixture.client, 'routes.dead', { serde: SERDE })
    await until(async () => (await queue.dead.count()) === 1, 'the dead letter')
    assert.deepEqual((await dead.peek())[0]?.value, { n: 0 })
    const running = queue.run({ handler: ({ value }) => value.n * 2 })
    assert.equal(await views[0].request({ n: 21 }), 42)
    await Promise.all([running, ...[queue, dead, ...views].map((each) => each.close())])
  })

  it('keeps the order of jobs with an asynchronous validator', async () => {
    const queue = createQueue(fixture.client, 'validated', { serde: json(itemValidator(true)) })
    await Promise.all(items(6).map(({ n }) => queue.put({ n, isChecked: true })))
    const seen: number[] = []
    const running = queue.run({ handler: ({ value }) => void seen.push(value.n) })
    await queue.join()
    await Promise.all([queue.close(), running])
    assert.deepEqual(seen, [0, 1, 2, 3, 4, 5])
  })

  it('charges no attempt for an outage, and honours signals and close meanwhile', async () => {
    const writer = createQueue(fixture.client, 'attempts', { serde: SERDE })
    await writer.putMany(items(3), { attempts: 1 })
    const { registry, serde } = withStoppedRegistry()
    const closing = createQueue(fixture.client, 'attempts', { serde })
    const controller = new AbortController()
    const { signal } = controller
    const taken = assert.rejects(closing.take({ signal }), { code: 'CANCELLED' })
    await untilRetried(registry)
    const others = [closing.put({ n: 9 }, { signal }), closing.peek(1, { signal })]
    controller.abort()
    await Promise.all([taken, ...others.map((call) => assert.rejects(call, { code: 'CANCELLED' }))])
    await assert.rejects(closing.request({ n: 9 }, { timeoutMs: 50 }), { code: 'REQUEST_TIMED_OUT' })
    const stopped = closing.run({ handler: () => assert.fail('no job can be read') })
    await untilRetried(registry)
    await Promise.all([closing.close(), stopped])

    const queue = createQueue(fixture.client, 'attempts', { serde })
    const seen: number[][] = []
    const run = () => queue.run({ handler: ({ value, attempt }) => void seen.push([value.n, attempt]) })
    registry.failure = REJECTED
    await assert.rejects(run(), { code: 'SCHEMA_REQUEST_REJECTED' })
    registry.stop()
    const running = run()
    await untilRetried(registry)
    const put = assert.rejects(queue.put({ n: 9 }, { signal: AbortSignal.abort() }), { code: 'CANCELLED' })
    registry.start()
    await Promise.all([writer.join(), put])
    assert.deepEqual(seen, [
      [0, 1],
      [1, 1],
      [2, 1],
    ])
    await Promise.all([queue.close(), writer.close(), running])
  })
})
