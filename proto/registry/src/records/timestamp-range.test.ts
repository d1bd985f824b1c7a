/** Tests that each format accepts its own range of timestamps. The year 9999 is a common stand-in for "never". */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseSchema } from '../formats/load-format.ts'
import type { SchemaType } from '../schema-types.ts'
import { toNative } from '../values/to-native.ts'
import { RecordSchema } from './record-schema.ts'

async function roundTrip(schemaType: SchemaType, text: string, at: string): Promise<unknown> {
  const schema = new RecordSchema(schemaType, await parseSchema({ schemaType, schema: text, dependencies: [] }))
  const { codec, value } = schema.decode(schema.encoder(1)({ at }), [], 'value')
  return toNative(codec.type, value)
}

test('a Protobuf Timestamp has the years 1 to 9999', async () => {
  const text =
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M { google.protobuf.Timestamp at = 1; }'
  for (const at of ['0001-01-01T00:00:00.000000000Z', '9999-12-31T23:59:59.999999999Z']) {
    assert.deepEqual(await roundTrip('PROTOBUF', text, at), { at })
  }
})

test('an Avro timestamp in nanoseconds must fit a long', async () => {
  const fields = [{ name: 'at', type: { type: 'long', logicalType: 'timestamp-nanos' } }]
  const text = JSON.stringify({ type: 'record', name: 'R', fields })
  await assert.rejects(roundTrip('AVRO', text, '9999-01-01T00:00:00Z'), { name: 'ValueError', message: /^field at/ })
})
