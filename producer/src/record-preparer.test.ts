import assert from 'node:assert/strict'
import { test } from 'node:test'
import { jsonSerde } from '@stratalog/client'
import { resolveProducerConfig } from './config.ts'
import type { ProducerRecord } from './record.ts'
import { RecordPreparer } from './record-preparer.ts'

const preparer = new RecordPreparer({}, resolveProducerConfig({}))
const prepare = (record: object) => preparer.prepare(record as ProducerRecord, 5)

test('only null is a tombstone: a record without a value is rejected', () => {
  assert.equal(prepare({ topic: 't', key: 'k', value: null }).value, null)
  for (const record of [
    { topic: 't', key: 'k' },
    { topic: 't', key: 'k', value: undefined },
  ]) {
    assert.throws(() => prepare(record), { code: 'INVALID_RECORD', topic: 't', message: /has no value.*value: null/ })
  }
  const json = new RecordPreparer({ valueSerde: jsonSerde<unknown>() }, resolveProducerConfig({}))
  assert.throws(() => json.prepare({ topic: 't', value: undefined }, 5), { code: 'INVALID_RECORD' })
  const forgetful = new RecordPreparer(
    { valueSerde: { serialize: () => undefined as never } },
    resolveProducerConfig({}),
  )
  assert.throws(() => forgetful.prepare({ topic: 't', value: 'x' }, 5), { code: 'SERIALIZATION_FAILED' })
})

test('a misspelled field is rejected with a suggestion', () => {
  assert.throws(() => prepare({ topic: 't', vaule: 'x' }), { message: /unknown field vaule: did you mean value\?/ })
  assert.throws(() => prepare({ topic: 't', value: 'x', kye: 'k' }), {
    message: /unknown field kye: did you mean key\?/,
  })
  assert.throws(() => prepare({ topic: 't', value: 'x', colour: 1 }), { message: /its fields are topic, key, value/ })
  assert.throws(() => prepare({ value: 'x' }), { code: 'INVALID_RECORD', message: /has no topic/ })
  const headers = [{ key: 'a', vaule: 'x' }]
  assert.throws(() => prepare({ topic: 't', value: 'x', headers }), { code: 'SERIALIZATION_FAILED' })
})

test('a consumed record can be forwarded, and undefined counts as omitted', () => {
  const read = { topic: 't', partition: 1, offset: 7, timestamp: 3, leaderEpoch: 2, key: null, value: 'x', headers: [] }
  assert.equal(prepare(read).partition, 1)
  assert.equal(prepare({ topic: 't', value: 'x', colour: undefined, key: undefined }).key, null)
  const { headers } = prepare({ topic: 't', value: 'x', headers: { a: '1', b: undefined } })
  assert.deepEqual(headers, [{ key: 'a', value: '1' }])
})

test('a non-object record is rejected, naming its type', () => {
  for (const given of [null, undefined, 'text', 5]) {
    assert.throws(() => prepare(given as never), { code: 'INVALID_RECORD', message: /a record is an object, not / })
  }
})

test('an object in a record is rejected, naming the field and the serializer option', () => {
  const order = { id: 5 } as unknown as string
  assert.throws(() => preparer.prepare({ topic: 't', key: 'k', value: order }, 5), {
    code: 'SERIALIZATION_FAILED',
    message: 'the value of a record for topic t: a string or Uint8Array is needed, not object',
    hint: /createProducer\(client, \{ valueSerde: jsonSerde\(\) \}\)/,
  })
  assert.throws(() => preparer.prepare({ topic: 't', key: order, value: 'x' }, 5), {
    message: /^the key of/,
    hint: /keySerde/,
  })
  const headers = { traceId: 5 } as never
  assert.throws(() => preparer.prepare({ topic: 't', value: 'x', headers }, 5), { message: /^the headers of/ })
})
