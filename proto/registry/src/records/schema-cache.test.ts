/** Tests which schemas and failures the cache remembers, and for how long. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import type { SchemaKey } from '../schema-types.ts'
import { RecordSchema } from './record-schema.ts'
import { SchemaCache } from './schema-cache.ts'

function setUp(textOf: (key: SchemaKey) => string | null) {
  const requested: SchemaKey[] = []
  const cache = new SchemaCache({
    async resolve(key) {
      requested.push(key)
      const schema = textOf(key)
      return schema === null ? null : { schemaType: 'AVRO', schema, dependencies: [] }
    },
  })
  const kindsOf = async (...keys: SchemaKey[]): Promise<string[]> =>
    [...(await cache.load(new Set(keys))).values()].map((each) => (each instanceof RecordSchema ? 'ok' : each.kind))
  return { cache, requested, kindsOf }
}

test('valid, invalid and unknown schemas are fetched once, and then returned synchronously', async () => {
  const { cache, requested, kindsOf } = setUp((key) => (key === 1 ? '"int"' : key === 2 ? '"nothing"' : null))
  assert.deepEqual(await kindsOf(1, 2, 3), ['ok', 'invalid', 'unknown'])
  assert.ok(cache.load(new Set([1, 2, 3])) instanceof Map)
  assert.deepEqual(requested, [1, 2, 3])
})

test('an unknown id is requested again after 30 s', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const { requested, kindsOf } = setUp((key) => (key === 1 || nowMs > 0 ? '"int"' : null))
  await kindsOf(1, 2)
  nowMs = 29_999
  assert.deepEqual(await kindsOf(1, 2), ['ok', 'unknown'])
  nowMs = 30_000
  assert.deepEqual(await kindsOf(1, 2), ['ok', 'ok'])
  assert.deepEqual(requested, [1, 2, 2])
})

test('an unavailable registry is an error, and never makes an id unknown', async () => {
  let isDown = true
  const { kindsOf } = setUp(() => {
    if (isDown) throw new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE')
    return '"int"'
  })
  await assert.rejects(kindsOf(1), { code: 'SCHEMA_REGISTRY_UNAVAILABLE' })
  isDown = false
  assert.deepEqual(await kindsOf(1), ['ok'])
})

test('random ids cause a bounded number of requests, and likely ids are still fetched', async () => {
  const { requested, kindsOf } = setUp((key) => (key === 5 ? '"int"' : null))
  const kinds = await kindsOf(...Array.from({ length: 1000 }, (_, index) => 2 ** 30 + index))
  assert.deepEqual([kinds.length, new Set(kinds), requested.length], [1000, new Set(['unknown']), 100])
  assert.deepEqual(await kindsOf(5), ['ok'])
})

test('a large id is fetched again once a burst of random ids is over', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const { kindsOf } = setUp((key) => (key === 2 ** 29 ? '"int"' : null))
  await kindsOf(...Array.from({ length: 100 }, (_, index) => 2 ** 30 + index))
  nowMs = 30_000
  assert.deepEqual(await kindsOf(2 ** 29), ['ok'])
})

test('the oldest schemas are evicted, but one load returns all its schemas', async () => {
  const large = '"int"'.padEnd(1024 * 1024)
  const { requested, kindsOf } = setUp(() => large)
  const ids = Array.from({ length: 20 }, (_, index) => index + 1)
  assert.deepEqual(await kindsOf(...ids), Array(20).fill('ok'))
  await kindsOf(20, 1)
  assert.deepEqual(requested, [...ids, 1])
})
