import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { readInt64, writeInt64 } from './int64.ts'

test('safe integers are written as BigInt would write them and read back', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.maxSafeInteger(), fc.integer({ min: -3, max: 3 })), (value) => {
      const buffer = Buffer.alloc(8)
      writeInt64(buffer, 0, value)
      assert.equal(buffer.readBigInt64BE(), BigInt(value))
      assert.equal(readInt64(buffer, 0, 'field'), value)
    }),
  )
})

test('values around the 32-bit boundaries keep their sign and magnitude', () => {
  for (const edge of [-(2 ** 32), -(2 ** 31), 2 ** 31, 2 ** 32]) {
    for (const value of [edge - 1, edge, edge + 1]) {
      const buffer = Buffer.alloc(8)
      buffer.writeBigInt64BE(BigInt(value))
      assert.equal(readInt64(buffer, 0, 'field'), value)
    }
  }
})

test('a value beyond the safe integer range is corrupt, not rounded', () => {
  for (const value of [2n ** 53n, 2n ** 63n - 1n, -(2n ** 53n), -(2n ** 63n)]) {
    const buffer = Buffer.alloc(8)
    buffer.writeBigInt64BE(value)
    assert.throws(() => readInt64(buffer, 0, 'baseOffset'), {
      code: 'CORRUPT_MESSAGE',
      reason: 'baseOffset is beyond 2^53',
    })
  }
})
