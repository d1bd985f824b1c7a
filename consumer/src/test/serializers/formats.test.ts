/** The typed serializers against a real broker: formats, subjects, versions, and records that cannot be decoded. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { avro, BYTES_SERDE, createClient, json, jsonSchema, protobuf } from '@stratalog/client'
import { createProducer, type SendBatchError } from '@stratalog/producer'
import { schemaPrefix } from '@stratalog/registry'
import { until } from '@stratalog/test-support'
import { WITH_TIMEOUT } from '../queue/queue-world.ts'
import { ITEM_SCHEMA, type Item, items, itemValidator, recordSchema, SerdeFixture } from './serde-fixture.ts'

const fixture = new SerdeFixture()
const N = { name: 'n', type: 'int' }
const WIDER_SCHEMA = recordSchema(N, { name: 'note', type: 'string', default: 'none' })

test('Avro keys and values keep exact values, and tombstones stay null', WITH_TIMEOUT, async () => {
  await fixture.createTopics('exact')
  const schema = recordSchema(
    { name: 'id', type: 'long' },
    { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
  )
  const value = { id: 2n ** 60n + 1n, price: '19.90', at: new Date(1e12) }
  const producer = createProducer(fixture.client, {
    keySerde: avro({ schema: '"string"' }),
    valueSerde: avro({ schema }),
  })
  await producer.sendBatch([value, null].map((each) => ({ topic: 'exact', key: 'k', value: each })))
  await producer.close()
  const records = await fixture.records('exact', { keySerde: avro(), valueSerde: avro() })
  assert.deepEqual(
    records.map((record) => [record.key, record.value]),
    [
      ['k', value],
      ['k', null],
    ],
  )
  const { id } = await fixture.client.schemas.version('exact-key')
  assert.deepEqual(records[0]!.rawKey, Buffer.from([0, 0, 0, 0, id, 2, 0x6b]))
})

test('Protobuf writes the named message with its references', WITH_TIMEOUT, async () => {
  await fixture.createTopics('proto')
  const money = 'syntax = "proto3"; message Money { int64 cents = 1; }'
  await fixture.client.schemas.register('money', { schemaType: 'PROTOBUF', schema: money })
  const options = {
    schema: 'syntax = "proto3"; import "money.proto"; message First {} message Order { Money total = 1; }',
    references: [{ name: 'money.proto', subject: 'money', version: 1 }],
    subject: (topic: string, part: string) => `${part}.${topic}`,
  }
  await assert.rejects(fixture.write('proto', protobuf({ ...options, message: 'Nope' }), [{}]), /no Protobuf message/)
  await assert.rejects(fixture.client.schemas.versions('value.proto'), { code: 'SCHEMA_NOT_FOUND' })
  const value = { total: { cents: 5n } }
  await fixture.write('proto', protobuf({ ...options, message: 'Order' }), [value])
  assert.deepEqual(await fixture.client.schemas.versions('value.proto'), [1])
  assert.deepEqual(await fixture.read('proto', protobuf()), [value])
  assert.deepEqual(await fixture.read('proto', protobuf({ message: 'Order' })), [value])
  await assert.rejects(fixture.read('proto', protobuf({ message: 'First' })), /message Order, not First/)
  await assert.rejects(fixture.read('proto', avro()), /has the type PROTOBUF/)
  await assert.rejects(fixture.write('proto', avro({ subject: 'money' }), [{}]), /serializer writes AVRO/)
})

test('a Protobuf value without message indexes is read as the first message', WITH_TIMEOUT, async () => {
  await fixture.createTopics('unindexed')
  const schema = 'syntax = "proto3"; message Unindexed { int32 n = 1; }'
  const id = await fixture.client.schemas.register('unindexed-value', { schemaType: 'PROTOBUF', schema })
  await fixture.write('unindexed', BYTES_SERDE, [Buffer.from([...schemaPrefix(id, undefined), 0x08, 7])])
  assert.deepEqual(await fixture.read('unindexed', protobuf()), [{ n: 7 }])
})

test('JSON Schema validates when writing and, unless turned off, when reading', WITH_TIMEOUT, async () => {
  await fixture.createTopics('js')
  const serde = jsonSchema({ schema: { type: 'object', properties: { n: { type: 'integer' } } } })
  await fixture.write('js', serde, items(2))
  await assert.rejects(fixture.write('js', serde, [{ n: 'x' }]), /field n: /)
  assert.deepEqual(await fixture.read('js', jsonSchema()), items(2))
  const prefix = schemaPrefix((await fixture.client.schemas.version('js-value')).id, undefined)
  await fixture.write('js', BYTES_SERDE, [Buffer.concat([prefix, Buffer.from('{"n":"x"}')])])
  await assert.rejects(fixture.read('js', jsonSchema()), { code: 'SERIALIZATION_FAILED', message: /field n: / })
  assert.deepEqual((await fixture.read('js', jsonSchema({ validateOnRead: false })))[2], { n: 'x' })
})

for (const isAsync of [false, true]) {
  test(`json() validates with a${isAsync ? 'n a' : ' '}synchronous validator, in order`, WITH_TIMEOUT, async () => {
    const topic = `standard-${isAsync}`
    await fixture.createTopics(topic)
    const serde = json(itemValidator(isAsync))
    const values = [...items(5), { n: 'x' } as unknown as Item, { n: 5 }]
    await assert.rejects(fixture.write(topic, serde, values), ({ errors }: SendBatchError) => {
      assert.deepEqual(
        errors.map(({ code }) => code),
        ['SERIALIZATION_FAILED'],
      )
      return /field n: expected a number/.test(errors[0]!.message)
    })
    await fixture.write(topic, BYTES_SERDE, ['{"n":null}', 'not JSON'])
    const records = await fixture.records(topic, { valueSerde: serde, onDeserializationError: 'skip' })
    assert.deepEqual(
      records.map(({ value }) => value),
      items(6).map(({ n }) => ({ n, isChecked: true })),
    )
    await assert.rejects(fixture.read(topic, serde), { code: 'SERIALIZATION_FAILED', message: /offset 6.*field n/ })
  })
}

test('a serializer looks up, pins or follows versions, and a reader schema resolves them', WITH_TIMEOUT, async () => {
  const topic = 'versions'
  await fixture.createTopics(topic)
  const lookingUp = createProducer(fixture.client, { valueSerde: avro({ schema: ITEM_SCHEMA, autoRegister: false }) })
  await assert.rejects(lookingUp.send({ topic, value: { n: 0 } }), { code: 'SCHEMA_NOT_FOUND' })
  const id = await fixture.client.schemas.register('versions-value', { schema: JSON.stringify(ITEM_SCHEMA) })
  await lookingUp.send({ topic, value: { n: 0 } })
  const latest = createProducer(fixture.client, { valueSerde: avro({ refreshMs: 1 }) })
  await latest.send({ topic, value: { n: 1 } })
  await fixture.write(topic, avro({ schema: WIDER_SCHEMA, normalize: true }), [{ n: 2, note: 'a' }])
  await fixture.write(topic, avro({ version: 1 }), [{ n: 3 }])
  await fixture.write(topic, avro({ id, subject: 'versions-value' }), [{ n: 4 }])
  await assert.rejects(fixture.write(topic, avro({ id, subject: 'other' }), [{ n: 4 }]), /not a version of/)
  await until(() => latest.send({ topic, value: { n: 5, note: 'b' } }).then(Boolean, () => false), 'the refresh')
  assert.deepEqual(await fixture.read(topic, avro()), [
    ...items(2),
    { n: 2, note: 'a' },
    { n: 3 },
    { n: 4 },
    { n: 5, note: 'b' },
  ])
  assert.deepEqual(await fixture.read(topic, avro({ schema: ITEM_SCHEMA })), items(6))
  assert.deepEqual((await fixture.read(topic, avro({ schema: WIDER_SCHEMA })))[0], { n: 0, note: 'none' })
  await assert.rejects(fixture.read(topic, avro({ schema: '{"type":"nope"}' })), { code: 'INVALID_SCHEMA' })
  await Promise.all([lookingUp.close(), latest.close()])
})

test('an id header names the schema, and undecodable records follow the policy', WITH_TIMEOUT, async () => {
  const topic = 'mixed'
  await fixture.createTopics(topic)
  await fixture.write(topic, avro({ schema: ITEM_SCHEMA }), [{ n: 0 }])
  const { id, guid } = await fixture.client.schemas.version('mixed-value')
  const producer = createProducer(fixture.client)
  await producer.sendBatch([
    { topic, value: 'text' },
    { topic, value: Buffer.from([0, 0, 1, 0, 0, 2]) },
    { topic, value: schemaPrefix(id, undefined) },
    { topic, value: Buffer.from([2]), headers: { __value_schema_id: schemaPrefix(guid!, undefined) } },
  ])
  await producer.close()
  const kept = await fixture.records(topic, { valueSerde: avro(), onDeserializationError: 'skip' })
  assert.deepEqual(
    kept.map(({ value }) => value),
    items(2),
  )
  const raw = await fixture.records(topic, { valueSerde: avro(), onDeserializationError: 'raw' })
  assert.deepEqual(
    raw.map(({ value }) => Buffer.isBuffer(value)),
    [false, true, true, true, false],
  )
  assert.match(raw[1]!.deserializationError!.message, /no schema id/)
  assert.match(raw[2]!.deserializationError!.message, /the registry has no schema 65536/)
})

test('one serde serves two clusters, and a foreign registry is reached by URL', WITH_TIMEOUT, async (t) => {
  const otherBroker = await startTestBroker()
  const other = createClient({ bootstrap: otherBroker.bootstrap })
  t.after(() => other.close().then(() => otherBroker.close()))
  const topic = 'shared'
  await Promise.all([fixture.createTopics(topic, 'foreign'), other.admin.createTopic({ name: topic })])
  await fixture.client.schemas.register('earlier', { schema: '"double"' })
  const serde = avro<Item>({ schema: ITEM_SCHEMA })
  await fixture.write(topic, serde, items(2))
  const producer = createProducer(other, { valueSerde: serde })
  await producer.send({ topic, value: { n: 7 } })
  assert.deepEqual(await fixture.read(topic, serde), items(2))
  assert.deepEqual(await fixture.read(topic, serde, other), [{ n: 7 }])

  const url = `http://${otherBroker.bootstrap}`
  await fixture.write('foreign', avro({ schema: WIDER_SCHEMA, registry: url }), [{ n: 1 }])
  assert.deepEqual(await other.schemas.versions('foreign-value'), [1])
  await assert.rejects(fixture.client.schemas.versions('foreign-value'), { code: 'SCHEMA_NOT_FOUND' })
  await otherBroker.stop()
  const reading = fixture.read('foreign', avro({ registry: { url } }))
  await otherBroker.restart()
  assert.deepEqual(await reading, [{ n: 1, note: 'none' }])
})
