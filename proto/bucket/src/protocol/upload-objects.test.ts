import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FORMAT_LIMITS } from '../format/object-builder.ts'
import { buildObject } from './upload-objects.ts'

test('a read that does not advance fails the object, instead of being repeated forever', async () => {
  let readCount = 0
  const read = async (from: number) => {
    assert.equal(++readCount, 1)
    return { chunks: [], nextOffset: from }
  }
  await assert.rejects(buildObject({ log: { read }, limits: FORMAT_LIMITS }, 5, 10), { code: 'OFFSET_OUT_OF_RANGE' })
})
