import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { murmur2, partitionForKey } from './murmur2.ts'

test("murmur2 gives the values of Kafka's own test (UtilsTest.testMurmur2)", () => {
  const vectors: ReadonlyArray<readonly [string, number]> = [
    ['21', -973932308],
    ['foobar', -790332482],
    ['a-little-bit-long-string', -985981536],
    ['a-little-bit-longer-string', -1486304829],
    ['lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8', -58897971],
    ['abc', 479470107],
  ]
  for (const [text, hash] of vectors) assert.equal(murmur2(Buffer.from(text)), hash, text)
})

test('a key always maps to the same valid partition', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), fc.integer({ min: 1, max: 10_000 }), (key, partitionCount) => {
      const partition = partitionForKey(key, partitionCount)
      assert.ok(Number.isInteger(partition) && partition >= 0 && partition < partitionCount)
      assert.equal(partitionForKey(Buffer.from(key), partitionCount), partition)
    }),
  )
  assert.equal(partitionForKey(Buffer.from('foobar'), 6), (-790332482 & 0x7fffffff) % 6)
})

test('a string key maps to the same partition as its UTF-8 bytes', () => {
  const keys = [
    '',
    'a',
    'customer-12345',
    'é',
    `${'x'.repeat(63)}é`,
    '日本'.repeat(32),
    'x'.repeat(64),
    'x'.repeat(65),
    '\ud800',
  ]
  for (const key of keys) {
    assert.equal(partitionForKey(key, 1_000_003), partitionForKey(Buffer.from(key), 1_000_003), JSON.stringify(key))
  }
})
