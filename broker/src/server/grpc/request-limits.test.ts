import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, stratalog } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { checkRequestLimits, type RequestLimits } from './request-limits.ts'

const SHAPE: RequestLimits = { bytesMax: 1000, fieldCountMax: 5, depth: 1 }

const isRefused = (bytes: Uint8Array, shape: RequestLimits): boolean => {
  try {
    checkRequestLimits('/x', bytes, shape)
    return false
  } catch (error) {
    assert.ok(isStratalogError(error, 'INVALID_REQUEST'))
    return true
  }
}

test('bytes and fields are limited, counting nested fields down to the configured depth', () => {
  assert.equal(isRefused(new Uint8Array(1001), { ...SHAPE, fieldCountMax: 1e6 }), true)
  const batches = (count: number) =>
    stratalog.v1.ProduceRequest.encode({
      timeoutMs: 5,
      batches: Array(count).fill({ topic: 'abc', partition: 7 }),
    }).finish()
  assert.equal(isRefused(batches(4), SHAPE), false)
  assert.equal(isRefused(batches(5), SHAPE), true)
  assert.equal(isRefused(batches(4), { ...SHAPE, depth: 2 }), true)
  assert.equal(isRefused(batches(4), { ...SHAPE, depth: 2, fieldCountMax: 13 }), false)
  assert.equal(isRefused(batches(4), { ...SHAPE, depth: 2, fieldCountMax: 12 }), true)
})

test('any input is accepted or rejected cleanly, and millions of empty fields are rejected quickly', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.constantFrom<1 | 2>(1, 2), (bytes, depth) => {
      isRefused(bytes, { ...SHAPE, depth })
    }),
    { numRuns: 2000 },
  )
  const hostile = Buffer.alloc(32 << 20, Buffer.from([0x1a, 0x00]))
  assert.equal(isRefused(hostile, { bytesMax: 64 << 20, fieldCountMax: 100_000, depth: 1 }), true)
})
