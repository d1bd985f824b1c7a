/** Large batches, bodies and records on a broker with a disk: a call costs what it returns, or is refused. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { avro, createClient, STRING_SERDE } from '@stratalog/client'
import { createKeyStore, createProducer } from '@stratalog/producer'
import { eventually } from '@stratalog/test-support'
import kafkajs from 'kafkajs'

const COUNT = 6000
const broker = await startTestBroker({
  settings: { 'limits.produce.connection.in.flight.bytes': String(2 ** 20), 'log.cleaner.backoff.ms': '100' },
})
const client = createClient({ bootstrap: broker.bootstrap })
const store = createKeyStore(client, { valueSerde: STRING_SERDE })
after(async () => {
  await client.close()
  await broker[Symbol.asyncDispose]()
})

interface JsonRecord {
  readonly partition: number
  readonly offset: number
  readonly value: string
}

const valueFor = (index: number): string => `value ${index} ${'x'.repeat(index % 600)}`

function request(topic: string, path: string, body?: object): Promise<Response> {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  return fetch(`http://${broker.bootstrap}/v1/topics/${topic}/${path}`, post)
}

async function fill(topic: string, compression: 'none' | 'zstd', configs: Record<string, string> = {}): Promise<void> {
  await client.admin.createTopic({ name: topic, partitionCount: 2, configs })
  await using producer = createProducer(client, { compression, batchBytesMax: 900_000, lingerMs: 50 })
  await producer.sendBatch(
    Array.from({ length: COUNT }, (_, index) => ({ topic, key: `${index}`, value: valueFor(index) })),
  )
}

async function kafkaProducer(transactionalId?: string): Promise<kafkajs.Producer & AsyncDisposable> {
  const kafka = new kafkajs.Kafka({ brokers: [broker.bootstrap], logLevel: kafkajs.logLevel.NOTHING })
  const createPartitioner = kafkajs.Partitioners.DefaultPartitioner
  const producer = kafka.producer({ createPartitioner, ...(transactionalId && { transactionalId }) })
  await producer.connect()
  return { ...producer, [Symbol.asyncDispose]: () => producer.disconnect() }
}

/** Counts the reads of logs during `work`. */
async function readCountOf(work: () => Promise<void>): Promise<number> {
  const count = async (): Promise<number> => {
    const metrics = await (await fetch(`http://${broker.bootstrap}/metrics`)).text()
    return Number(/^stratalog_fetch_duration_seconds_count\S* (\d+)$/m.exec(metrics)![1])
  }
  const before = await count()
  await work()
  return (await count()) - before
}

for (const compression of ['none', 'zstd'] as const) {
  test(`lookups read a large batch once, also after its compaction (${compression})`, async () => {
    const topic = `keys-${compression}`
    await fill(topic, compression, { 'key.index': 'true', 'cleanup.policy': 'compact' })
    const lookUp = async (first: number): Promise<void> => {
      for (let index = first; index < COUNT; index += 7)
        assert.equal((await store.get(topic, `${index}`))?.value, valueFor(index))
    }
    await lookUp(1)
    assert.ok((await readCountOf(() => lookUp(2))) < 20)
    const erased = Array.from({ length: COUNT / 7 }, (_, index) => `${7 * index}`)
    await Promise.all(erased.map((key) => store.append(topic, key, [{ value: null }])))
    await client.admin.alterTopicConfig(topic, { set: { 'max.compaction.lag.ms': '100' } })
    await eventually(async () => {
      const lines = await (await request(topic, 'records.ndjson')).text()
      assert.ok(!lines.includes('"value 0 "') && !lines.includes('"value 7 ') && !lines.includes('"value 14 '))
    })
    assert.equal(await store.get(topic, '7'), null)
    await lookUp(3)
  })

  test(`pages, downloads and searches read a large batch once (${compression})`, async () => {
    const topic = `pages-${compression}`
    await fill(topic, compression)
    const expected = Array.from({ length: COUNT }, (_, index) => valueFor(index)).sort()
    const readCount = await readCountOf(async () => {
      const paged: JsonRecord[] = []
      for (const partition of [0, 1]) {
        for (
          let page = { records: [] as JsonRecord[], nextOffset: 0, endOffset: 1 };
          page.nextOffset < page.endOffset;
        ) {
          const response = await request(topic, `records?partition=${partition}&from=${page.nextOffset}&limit=50`)
          page = (await response.json()) as typeof page
          paged.push(...page.records)
        }
      }
      assert.deepEqual(paged.map(({ value }) => value).sort(), expected)
      const lines = (await (await request(topic, 'records.ndjson')).text()).trimEnd().split('\n')
      const downloaded = lines.map((line) => JSON.parse(line) as JsonRecord)
      assert.deepEqual(
        downloaded.toSorted((a, b) => a.partition - b.partition),
        paged,
      )
      const found = (await (await request(topic, 'search?filter=%22VALUE 4321%22')).json()) as { records: JsonRecord[] }
      assert.deepEqual(
        found.records.map(({ value }) => value),
        [valueFor(4321)],
      )
    })
    assert.ok(readCount < 25, `${readCount} reads`)
  })
}

test('a permitted body fits, although it exceeds the memory of a connection', async () => {
  await client.admin.createTopic({ name: 'bodies', partitionCount: 16 })
  const records = Array.from({ length: 7000 }, (_, index) => ({ partition: index % 16, value: 'x'.repeat(970) }))
  assert.equal((await request('bodies', 'records', { records })).status, 200)
})

test('a record with more than 10,000 headers is refused', async () => {
  await client.admin.createTopic({ name: 'headers', partitionCount: 1 })
  await using producer = createProducer(client)
  const headersOf = (length: number) => Array.from({ length }, () => ({ key: 'a', value: '' }))
  await producer.send({ topic: 'headers', value: 'a', headers: headersOf(10_000) })
  await assert.rejects(producer.send({ topic: 'headers', value: 'b', headers: headersOf(10_001) }), /10000 headers/)
  await using foreign = await kafkaProducer()
  const messages = [{ value: 'b', headers: { a: new Array<string>(10_001).fill('') } }]
  await assert.rejects(foreign.send({ topic: 'headers', messages }), { type: 'INVALID_RECORD' })
  const response = await request('headers', 'records', { records: [{ value: 'c', headers: headersOf(10_001) }] })
  assert.match(`${response.status} ${await response.text()}`, /^400 .*10000 headers/)
  assert.equal((await request('headers', 'records?partition=0&from=0')).status, 200)
})

test('a value that is too deep for a recursive schema is refused for its depth', async () => {
  await client.admin.createTopic({ name: 'trees', partitionCount: 1 })
  const schema = JSON.stringify({ type: 'record', name: 'Tree', fields: [{ name: 'next', type: ['int', 'Tree'] }] })
  await using producer = createProducer(client, { valueSerde: avro({ schema }) })
  const treeOf = (depth: number): unknown => (depth === 0 ? 1 : { next: treeOf(depth - 1) })
  await producer.send({ topic: 'trees', value: treeOf(150) })
  await assert.rejects(producer.send({ topic: 'trees', value: treeOf(300) }), /nested more than 200 levels/)
})

test('appends that wait for a transaction hold up no other key or topic', async () => {
  const configs = { 'key.index': 'true' }
  for (const name of ['locked', 'free']) await client.admin.createTopic({ name, partitionCount: 1, configs })
  await store.append('locked', 'a', [{ value: 'first' }], { ifVersion: 'absent' })
  await using producer = await kafkaProducer('locking')
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'locked', messages: [{ key: 'a', value: 'inside' }] })
  const stop = new AbortController()
  const options = { ifVersion: 'present', signal: stop.signal, timeoutMs: 600_000 } as const
  const blocked = Array.from({ length: 300 }, () => store.append('locked', 'a', [{ value: 'late' }], options))
  for (const topic of ['free', 'locked']) await store.append(topic, 'b', [{ value: 'other' }])
  stop.abort()
  assert.ok((await Promise.allSettled(blocked)).every(({ status }) => status === 'rejected'))
})
