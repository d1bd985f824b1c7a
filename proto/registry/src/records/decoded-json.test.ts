import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseSchema } from '../formats/load-format.ts'
import { membersText, payloadJson, schemaFields } from './decoded-json.ts'
import { RecordSchema } from './record-schema.ts'

test('only a later Protobuf message is named, and the text has the same members as the fields', async () => {
  const text = 'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 1; }'
  const schema = new RecordSchema(
    'PROTOBUF',
    await parseSchema({ schemaType: 'PROTOBUF', schema: text, dependencies: [] }),
  )
  const guid = '0f8fad5b-d9cb-469f-a165-70867728950e'
  for (const [message, schemaKey, fields] of [
    ['A', 7, { keySchemaId: 7 }],
    ['B', guid, { keySchemaGuid: guid, keyMessage: 'B' }],
  ] as const) {
    const json = payloadJson(schema, schema.decode(schema.encoder(7, message)({ n: 1 }), [], 'key'))
    assert.deepEqual(schemaFields('key', { ...json, schemaKey }), fields)
    assert.equal(`{${membersText('key', json, schemaKey)}}`, JSON.stringify({ key: { n: 1 }, ...fields }))
  }
})
