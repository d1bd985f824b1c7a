import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { LogRecord } from '@stratalog/proto/records'
import { invalidSchema, registryError, SCHEMA_ID_HEADERS, schemaPrefix } from '@stratalog/registry'
import { SchemaRegistryClient } from '@stratalog/registry/client'
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts'
import { ANONYMOUS } from '../../request-context.ts'
import { type DecodeInput, ITEM } from '../worker/record-tasks.ts'
import { SchemaThread } from '../worker/schema-thread.ts'
import { ExternalLookup } from './external-lookup.ts'
import { RecordDecoder } from './record-decoder.ts'

const PROTOBUF_ID = 4
const LARGE_ID = 2 ** 29
const SCHEMAS = new Map([
  [1, '"int"'],
  [2, '"long"'],
  [3, '"no such type"'],
  [PROTOBUF_ID, 'syntax = "proto3"; message First { int32 a = 1; } message Second { int32 b = 1; }'],
  [LARGE_ID, '"int"'],
])
const caller = {
  principal: ANONYMOUS,
  clientId: '',
  connection: { clientAddress: '' },
  signal: new AbortController().signal,
}
const thread = new SchemaThread('test')
after(() => thread.close())

function setUp(run: SchemaThread['run'] = thread.run.bind(thread)) {
  const state = { nowMs: 0, requests: [] as string[], isDown: false }
  const clock = { ...SYSTEM_CLOCK, monotonicMs: () => state.nowMs }
  const client = new SchemaRegistryClient(async ({ path }) => {
    state.requests.push(path)
    if (state.isDown) throw registryError(503, 'the registry is down')
    const id = Number(path.split('/').at(-1))
    const schema = SCHEMAS.get(id)
    if (schema === undefined) throw registryError('schemaNotFound', 'not found')
    return JSON.stringify({ schema, schemaType: id === PROTOBUF_ID ? 'PROTOBUF' : 'AVRO' })
  })
  const authorizer = { assert: () => undefined, mayDescribe: () => true }
  const decoder = new RecordDecoder(
    new ExternalLookup({ client, authorizer, isEnforced: false, clock }),
    { run },
    clock,
  )
  /** Returns the text or the cause of failure for one record per schema id. */
  const decode = async (...ids: number[]): Promise<string[]> => {
    const records = ids.map((id, offset): LogRecord => {
      const value = Buffer.concat([schemaPrefix(id, undefined), Buffer.of(14)])
      return { offset, timestamp: 0, key: null, value, headers: [] }
    })
    const results: string[] = []
    while (results.length < ids.length) {
      for (const { decodedValue } of await decoder.decode(
        { caller, topic: 't' },
        records.slice(results.length),
        1000,
      )) {
        results.push('text' in decodedValue! ? decodedValue.text : decodedValue!.cause)
      }
    }
    return results
  }
  return { state, decoder, decode }
}

test('an invalid or unknown schema affects only its records, which are counted', async () => {
  const { decoder, decode } = setUp()
  assert.deepEqual(await decode(3, 1, 9, 3, 2), ['invalid', '7', 'unknown_schema', 'invalid', '7'])
  assert.deepEqual(Object.fromEntries(decoder.failureCounts), { invalid: 2, unknown_schema: 1 })
})

test('Protobuf is decoded with message indexes in the prefix or a header, and without them', async () => {
  const payload = Buffer.of(8, 7)
  const prefixed = (indexes: number[] | undefined) => Buffer.concat([schemaPrefix(PROTOBUF_ID, indexes), payload])
  const idHeader = { key: SCHEMA_ID_HEADERS.key, value: schemaPrefix(PROTOBUF_ID, [1]) }
  const records: LogRecord[] = [
    { offset: 0, timestamp: 0, key: prefixed([0]), value: prefixed([1]), headers: [] },
    { offset: 1, timestamp: 0, key: payload, value: prefixed(undefined), headers: [idHeader] },
  ]
  const decoded = await setUp().decoder.decode({ caller, topic: 't' }, records, 1000)
  const first = { text: '{"a":7}', message: null, schemaKey: PROTOBUF_ID }
  const second = { text: '{"b":7}', message: 'Second', schemaKey: PROTOBUF_ID }
  assert.deepEqual(
    decoded.flatMap(({ decodedKey, decodedValue }) => [decodedKey, decodedValue]),
    [first, second, second, first],
  )
})

test('a schema that exceeds a limit of the thread is suspended, also for tasks that are already waiting', async () => {
  let failureCount = 0
  // The task fails as if it had timed out at its last payload, if that has the second schema.
  const { state, decode } = setUp(async (name, input, sources) => {
    const output = await thread.run(name, input, sources)
    const { keys, items } = input as DecodeInput
    const lastKey = keys[items.at(ITEM.keyIndex - ITEM.fieldCount)!]
    if (sources.find(({ key }) => key === lastKey)!.source.schema !== SCHEMAS.get(2)) return output
    failureCount++
    throw invalidSchema('processing it takes too long')
  })
  assert.deepEqual(await Promise.all([decode(1, 1, 2), decode(1, 2)]), [
    ['7', '7', 'limit'],
    ['7', 'limit'],
  ])
  assert.equal(failureCount, 1)
  state.nowMs += 600_000
  await decode(2)
  assert.equal(failureCount, 2)
})

test('unknown ids are remembered for a while, and random ones stop causing requests', async () => {
  const { state, decode } = setUp()
  await decode(9, 9)
  await decode(9)
  assert.equal(state.requests.length, 1)
  state.nowMs += 60_000
  await decode(9)
  assert.equal(state.requests.length, 2)
  await decode(...Array.from({ length: 1000 }, (_, i) => 2 ** 30 + i))
  assert.ok(state.requests.length < 120)
  assert.deepEqual(await decode(LARGE_ID), ['unknown_schema'])
  state.nowMs += 30_000
  assert.deepEqual(await decode(LARGE_ID), ['7'])
})

test('during an outage, expired schemas stay in use, and the registry is not asked for each chunk', async () => {
  const { state, decode } = setUp()
  await decode(1)
  Object.assign(state, { isDown: true, nowMs: 60_000 })
  assert.deepEqual(await decode(1, 2), ['7', 'unavailable'])
  const requestCount = state.requests.length
  assert.deepEqual(await decode(1, 2), ['7', 'unavailable'])
  assert.equal(state.requests.length, requestCount)
  Object.assign(state, { isDown: false, nowMs: 120_000 })
  assert.deepEqual(await decode(2), ['7'])
})
