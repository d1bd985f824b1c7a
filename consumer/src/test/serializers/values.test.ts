/** Values that are not plain data, large numbers, and deleted subjects: nothing changes or is lost silently. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { avro, json, jsonSchema, protobuf, type Serde } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { WITH_TIMEOUT } from '../queue/queue-world.ts'
import { FaultyRegistry, ITEM_SCHEMA, recordSchema, SerdeFixture } from './serde-fixture.ts'

const fixture = new SerdeFixture()
const INNER = { type: 'record', name: 'Inner', fields: [{ name: 'n', type: ['null', 'int'] }] }
const SERDES: Readonly<Record<string, Serde<unknown>>> = {
  avro: avro({ schema: recordSchema({ name: 'inner', type: INNER }) }),
  protobuf: protobuf({ schema: 'syntax = "proto3"; message A { B inner = 1; } message B { int32 n = 1; }' }),
  jsonSchema: jsonSchema({ schema: { type: 'object' } }),
  json: json({ '~standard': { version: 1, validate: (value) => ({ value }) } }),
}

class WithGetter {
  readonly #n = 1
  get n(): number {
    return this.#n
  }
}
class WithProperty {
  n = 1
}
class WithToJson {
  readonly #n = 1
  toJSON(): object {
    return { n: this.#n }
  }
}
class WithMethod {
  readonly #n = 1
  read(): number {
    return this.#n
  }
}

for (const [name, valueSerde] of Object.entries(SERDES)) {
  test(`${name} writes an object's fields or rejects it, whether or not the record waits`, WITH_TIMEOUT, async () => {
    const topic = `objects-${name}`
    await fixture.createTopics(topic)
    const readable = [new WithGetter(), new WithProperty(), new WithToJson(), new Map([['n', 1]])]
    const builtIns = [Promise.resolve({}), new Set([1]), new WeakMap(), new Error('x'), /x/, new ArrayBuffer(1)]
    const unreadable = [...builtIns, new Float32Array(1), () => 1, new WithMethod(), new Map([[{}, 1]])]
    await using producer = createProducer(fixture.client, { valueSerde })
    const send = async (inner: unknown) => await producer.send({ topic, value: { inner } })
    const error = { code: 'SERIALIZATION_FAILED', message: /field inner: / }
    for (let round = 0; round < 2; round++) {
      await Promise.all([...readable.map(send), ...unreadable.map((inner) => assert.rejects(send(inner), error))])
    }
    await assert.rejects(async () => await producer.send({ topic, value: Promise.resolve({}) }), /await missing/)
    assert.deepEqual(await fixture.read(topic, valueSerde), Array(8).fill({ inner: { n: 1 } }))
  })
}

test('numbers in JSON values read back unchanged', WITH_TIMEOUT, async () => {
  await fixture.createTopics('numbers', 'struct')
  const serde = SERDES['jsonSchema']!
  const value = { number: 2 ** 60, exact: 2n ** 60n + 1n, zero: -0 }
  await fixture.write('numbers', serde, [value])
  assert.deepEqual(await fixture.read('numbers', serde), [value])
  for (const n of [Number.NaN, Infinity, new Date(Number.NaN)]) {
    await assert.rejects(fixture.write('numbers', serde, [{ list: [n] }]), /field list\[0\]: .* has no JSON form/)
  }
  const schema = 'syntax = "proto3"; import "google/protobuf/struct.proto"; message A { google.protobuf.Struct s = 1; }'
  await fixture.write('struct', protobuf({ schema }), [{ s: { n: 2 ** 60 } }])
  assert.deepEqual(await fixture.read('struct', protobuf()), [{ s: { n: 2 ** 60 } }])
})

test('a registration is refreshed after a deletion, and kept during an outage', WITH_TIMEOUT, async () => {
  const topic = 'deleted'
  const { schemas } = fixture.client
  await fixture.createTopics(topic)
  const registry = new FaultyRegistry(fixture.client)
  const options = { schema: ITEM_SCHEMA, refreshMs: 1 }
  await using registering = createProducer(fixture.client, { valueSerde: avro({ ...options, registry }) })
  await using lookingUp = createProducer(fixture.client, { valueSerde: avro({ ...options, autoRegister: false }) })
  const record = { topic, value: { n: 1 } }
  await registering.send(record)
  await lookingUp.send(record)
  const requestCount = registry.stop().requests.length
  await until(() => registering.send(record).then(() => registry.requests.length > requestCount + 1), 'two refreshes')
  await schemas.deleteSubject('deleted-value')
  await schemas.deleteSubject('deleted-value', { permanent: true })
  const isRejected = (error: { code: string }) => error.code === 'SCHEMA_NOT_FOUND'
  await until(() => lookingUp.send(record).then(() => false, isRejected), 'the failed lookup')
  registry.start()
  await until(
    () => registering.send(record).then(() => schemas.version('deleted-value').then(Boolean, () => false)),
    'the registration',
  )
  await lookingUp.send(record)
})
