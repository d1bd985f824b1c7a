/** The key store's operations, its validation, and the records of other writers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { avro, createKeyStore, type KeyStore } from '@stratalog/producer'
import { KeysService, ProduceService, partitionForKey } from '@stratalog/proto'
import kafkajs from 'kafkajs'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { conflictAt, current, historyOf, INDEXED, replace } from './key-fixture.ts'

let site: InProcessCluster
let store: KeyStore
let topicCount = 0

before(async () => {
  site = await startBackupCluster()
  store = createKeyStore(site.client)
})
after(() => site[Symbol.asyncDispose]())

async function newTopic(configs = INDEXED, partitionCount = 1): Promise<string> {
  const name = `topic-${topicCount++}`
  await site.client.admin.createTopic({ name, partitionCount, configs })
  return name
}

test('conditions compare the version of the key, and a tombstone makes it absent', async () => {
  const topic = await newTopic()
  const records = [{ value: 'x' }, { value: 'y', headers: { by: 'test' }, timestamp: 5 }]
  await assert.rejects(store.append(topic, 'k', records, { ifVersion: 0 }), conflictAt('absent'))
  await assert.rejects(store.append(topic, 'k', records, { ifVersion: 'present' }), conflictAt('absent'))
  const result = await store.append(topic, 'k', records, { ifVersion: 'absent' })
  assert.deepEqual(result, { version: 1, partition: 0, baseOffset: 0, durability: 'fsynced' })
  await store.append(topic, '', [{ value: '' }])
  assert.equal(await current(store, topic, ''), '2 ')
  const headers = [{ key: 'by', value: Buffer.from('test') }]
  assert.deepEqual(await store.get(topic, 'k'), {
    version: 1,
    value: Buffer.from('y'),
    headers,
    timestamp: 5,
    partition: 0,
  })
  for (const ifVersion of [0, 2, 'absent'] as const)
    await assert.rejects(store.append(topic, 'k', records, { ifVersion }), conflictAt(1))
  assert.equal((await store.append(topic, 'k', [{ value: null }], { ifVersion: 1 })).version, 'absent')
  await assert.rejects(store.append(topic, 'k', records, { ifVersion: 3 }), conflictAt('absent'))
  assert.equal(await store.get(topic, 'k'), null)
  assert.deepEqual(await historyOf(store, topic, 'k'), ['0 x', '1 y', '3 null'])
})

test('one of many concurrent appends per key wins, and conflicts fail no other append', async () => {
  const topic = await newTopic()
  const appends = Array.from({ length: 600 }, (_, index) =>
    store.append(topic, `k${index % 20}`, [{ value: 'x' }], { ifVersion: 'absent' }),
  )
  const errors = (await Promise.allSettled(appends)).flatMap((each) =>
    each.status === 'rejected' ? each.reason.code : [],
  )
  assert.deepEqual(errors, Array(580).fill('VERSION_CONFLICT'))
  assert.equal((await site.records(topic)).length, 20)
})

test('a retried success returns its version, although the key has changed since', async () => {
  const topic = await newTopic()
  const { producerId, producerEpoch } = await site.client.call(ProduceService.initProducerId, {
    producerId: -1,
    producerEpoch: -1,
  })
  const request = {
    topic,
    key: Buffer.from('k'),
    records: [{ value: Buffer.from('x') }],
    ifPresent: false,
    producer: { producerId, producerEpoch },
  }
  assert.equal((await site.client.call(KeysService.append, request)).version, 0)
  await replace(store, topic, 'k', 'y')
  assert.equal((await site.client.call(KeysService.append, request)).version, 0)
  assert.deepEqual(await historyOf(store, topic, 'k'), ['0 x', '1 y'])
})

test('a history spans pages of many and of large records', async () => {
  const topic = await newTopic()
  const values = Array.from({ length: 2500 }, (_, index) => (index % 500 === 7 ? 'x'.repeat(600_000) : `${index}`))
  await Promise.all(values.flatMap((value) => ['k', 'other'].map((key) => site.producer.send({ topic, key, value }))))
  const expected = values.map((value, index) => `${2 * index} ${value}`)
  assert.deepEqual(await historyOf(store, topic, 'k'), expected)
  assert.deepEqual(await historyOf(store, topic, 'k', { fromVersion: 3001 }), expected.slice(1501))
})

test('the compressed records of a Kafka producer are current at once, and misplaced ones are rejected', async (t) => {
  const topic = await newTopic(INDEXED, 3)
  const kafka = new kafkajs.Kafka({ brokers: [site.bootstrap], logLevel: kafkajs.logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  t.after(() => producer.disconnect())
  await producer.connect()
  await replace(store, topic, 'k', 'first')
  await producer.send({ topic, compression: kafkajs.CompressionTypes.GZIP, messages: [{ key: 'k', value: 'second' }] })
  await assert.rejects(store.append(topic, 'k', [{ value: 'x' }], { ifVersion: 0 }), conflictAt(1))
  const misplaced = { key: 'k', value: 'x', partition: (partitionForKey(Buffer.from('k'), 3) + 1) % 3 }
  await assert.rejects(producer.send({ topic, messages: [misplaced] }), { type: 'INVALID_RECORD' })
  await assert.rejects(site.producer.send({ topic, ...misplaced }), /murmur2_random/)
  await assert.rejects(site.client.admin.addPartitions(topic, 4), /key\.index/)
  assert.equal(await current(store, topic, 'k'), '1 second')
})

test('an existing topic is indexed, but serves no keys while it has a misplaced one', async () => {
  const topic = await newTopic({}, 2)
  const partition = 1 - partitionForKey(Buffer.from('k'), 2)
  await site.producer.send({ topic, key: 'k', value: 'placed' })
  await site.producer.send({ topic, key: 'k', value: 'misplaced', partition })
  await assert.rejects(store.get(topic, 'k'), { code: 'KEY_INDEX_UNUSABLE', message: /key\.index=true/ })
  await site.client.admin.alterTopicConfig(topic, { set: INDEXED })
  await assert.rejects(store.get(topic, 'k'), { code: 'KEY_INDEX_UNUSABLE', message: /offset 0 belongs in another/ })
  assert.equal((await store.describeIndex(topic))[partition]!.state, 'misplaced')
  await site.client.admin.deleteRecords({ topic, partition, beforeOffset: 1 })
  assert.equal(await current(store, topic, 'k'), '0 placed')
})

for (const [outcome, expected] of [
  ['committed', ['0 before', '1 inside']],
  ['aborted', ['0 before']],
] as const) {
  test(`a key waits until its transaction is ${outcome}, and other keys do not`, async () => {
    const topic = await newTopic()
    await replace(store, topic, 'k', 'before')
    const kafka = new kafkajs.Kafka({ brokers: [site.bootstrap], logLevel: kafkajs.logLevel.NOTHING })
    const producer = kafka.producer({
      transactionalId: topic,
      createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    })
    await using _ = { [Symbol.asyncDispose]: () => producer.disconnect() }
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: [{ key: 'k', value: 'inside' }] })
    const waiting = current(store, topic, 'k')
    assert.equal(await replace(store, topic, 'other', 'x'), await current(store, topic, 'other'))
    await (outcome === 'committed' ? transaction.commit() : transaction.abort())
    assert.equal(await waiting, expected.at(-1))
    assert.deepEqual(await historyOf(store, topic, 'k'), expected)
  })
}

test('a queue with priorities cannot have an index', async () => {
  const priorities = { 'queue.priorities': 'yes' }
  await assert.rejects(newTopic({ ...INDEXED, ...priorities }, 3), /cannot be combined/)
  await assert.rejects(
    site.client.admin.alterTopicConfig(await newTopic(priorities, 3), { set: INDEXED }),
    /cannot be combined/,
  )
})

test('a record that the broker stamps or recompresses is read as it is stored', async () => {
  for (const codec of ['producer', 'gzip']) {
    const topic = await newTopic({ ...INDEXED, 'message.timestamp.type': 'LogAppendTime', 'compression.type': codec })
    await replace(store, topic, 'k', 'x')
    await store.append(topic, 'k', [{ value: 'y' }, { value: 'z', timestamp: 5 }], { ifVersion: 0 })
    const record = await store.get(topic, 'k')
    assert.deepEqual([record?.version, record?.timestamp], [2, (await site.records(topic))[2]!.timestamp])
  }
})

test('the rejection of a retry says that the first attempt may have been written', async (t) => {
  const topic = await newTopic()
  await using lossy = createKeyStore({ bootstrap: site.bootstrap })
  const openStream = lossy.client.openStream.bind(lossy.client)
  const loseResponse: typeof openStream = (method, broker, purpose, { onEnd }) =>
    openStream(method, broker, purpose, {
      onEnd,
      onMessage: () => void site.client.admin.alterTopicConfig(topic, { unset: ['key.index'] }).then(() => onEnd(null)),
    })
  await replace(store, topic, 'k', 'x')
  t.mock.method(lossy.client, 'openStream', loseResponse, { times: 1 })
  await assert.rejects(lossy.append(topic, 'k', [{ value: 'y' }]), {
    code: 'KEY_INDEX_UNUSABLE',
    metadata: { written: 'unknown' },
  })
  assert.equal((await site.records(topic)).length, 2)
})

test('an update whose response is lost is not retriable', async (t) => {
  const topic = await newTopic()
  await using lossy = createKeyStore({ bootstrap: site.bootstrap })
  const openStream = lossy.client.openStream.bind(lossy.client)
  let isDeaf = false
  const loseResponses: typeof openStream = (method, broker, purpose, { onEnd, onMessage }) =>
    openStream(method, broker, purpose, { onEnd, onMessage: (message) => void (isDeaf || onMessage(message)) })
  t.mock.method(lossy.client, 'openStream', loseResponses)
  await replace(lossy, topic, 'k', 'x')
  const change = (): string => {
    isDeaf = true
    return 'y'
  }
  const unknown = { code: 'REQUEST_TIMED_OUT', retriable: false, metadata: { written: 'unknown' } }
  await assert.rejects(lossy.update(topic, 'k', change, { timeoutMs: 2000 }), unknown)
  await assert.rejects(lossy.append(topic, 'k', [{ value: 'z' }], { timeoutMs: 200 }), unknown)
})

test('serializers and schema validation apply', async () => {
  const topic = await newTopic({ ...INDEXED, 'schema.validation': 'full' })
  const schema = { type: 'record', name: 'Stock', fields: [{ name: 'count', type: 'int' }] }
  await using typed = createKeyStore(site.client, {
    keySerde: avro<string>({ schema: { type: 'string' } }),
    valueSerde: avro<{ count: unknown }>({ schema }),
  })
  await typed.append(topic, 'k', [{ value: { count: 3 } }], { ifVersion: 'absent' })
  await assert.rejects(typed.append(topic, 'k', [{ value: { count: 4 } }, { value: { count: 'x' } }]), {
    code: 'SERIALIZATION_FAILED',
  })
  await assert.rejects(store.append(topic, 'k', [{ value: 'plain' }], { ifVersion: 'absent' }), {
    code: 'INVALID_RECORD',
  })
  assert.deepEqual((await typed.get(topic, 'k'))?.value, { count: 3 })
})

test('invalid arguments are rejected by name, and write nothing', async () => {
  const topic = await newTopic({ ...INDEXED, 'max.message.bytes': '2000' })
  const append = (records: unknown, options: object = {}): Promise<unknown> =>
    store.append(topic, 'k', records as never, options)
  for (const ifVersion of [undefined, null, -1, 1.5, '1'])
    await assert.rejects(append([{ value: '' }], { ifVersion }), { code: 'INVALID_CONFIG', message: /ifVersion/ })
  await assert.rejects(append([{ value: '' }], { version: 1 }), /has no option version/)
  await assert.rejects(append([{ value: '', key: 'other' }]), /has no option key/)
  for (const records of [[], [{}], { value: '' }, [{ value: '', timestamp: -1 }]])
    await assert.rejects(append(records), { code: 'INVALID_RECORD' })
  for (const value of [5, {}, [1, 2]]) await assert.rejects(append([{ value }]), { code: 'SERIALIZATION_FAILED' })
  await assert.rejects(append(Array(10_001).fill({ value: '' })), /1 to 10000/)
  await assert.rejects(append([{ value: 'x'.repeat(3000) }]), { code: 'MESSAGE_TOO_LARGE' })
  await assert.rejects(append([{ value: '' }], { signal: AbortSignal.abort() }), { code: 'CANCELLED' })
  await assert.rejects(store.get(topic, null as never), /key/)
  await assert.rejects(store.get('missing', 'k'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  assert.equal(await replace(store, topic, 'k', 'x'), '0 x')
})

test('close waits for appends, and signals and timeouts end calls that cannot complete', async () => {
  const topic = await newTopic()
  const closing = createKeyStore({ bootstrap: site.bootstrap })
  const [{ version }] = await Promise.all([closing.append(topic, 'k', [{ value: 'x' }]), closing.close()])
  assert.equal(version, 0)
  await assert.rejects(closing.get(topic, 'k'), { code: 'CLIENT_CLOSED' })

  await using stopped = await startBackupCluster()
  await stopped.client.admin.createTopic({ name: topic, configs: INDEXED })
  const stuck = createKeyStore(stopped.client)
  await replace(stuck, topic, 'k', 'x')
  await stopped.brokers[0]!.stop()
  const closed = assert.rejects(stuck.append(topic, 'k', [{ value: 'y' }]), { code: 'CLIENT_CLOSED' })
  await assert.rejects(stuck.get(topic, 'k', { signal: AbortSignal.timeout(20) }), { code: 'CANCELLED' })
  await assert.rejects(stuck.get(topic, 'k', { timeoutMs: 20 }), { retriable: true })
  await Promise.all([stuck.close({ timeoutMs: 0 }), closed])
})
