import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import { RequestReader } from './request-reader.ts'

const MIB = 1024 * 1024
const LIMITS = { produceBytesMax: 100 * MIB, otherBytesMax: 100 * MIB }

for (const canPreallocate of [true, false]) {
  test(`a request is copied little, and takes memory as it arrives (preallocation: ${canPreallocate})`, () => {
    const random = testRandom('request-reader')
    const input = Buffer.alloc(4 + 16 * MIB + random.integer(0, 1000), 'abcdefg')
    input.writeInt32BE(input.length - 4)
    const requests: Buffer[] = []
    const reader = new RequestReader(
      LIMITS,
      () => canPreallocate,
      (request) => requests.push(request) > 0,
    )
    const buffers = new Set<ArrayBufferLike>()
    let pushedBytes = 0
    for (let at = 0; at < input.length;) {
      const target = reader.readTarget()
      const chunk = input.subarray(at, at + Math.min(1 + random.integer(0, 64 * 1024), target?.length ?? MIB))
      at += chunk.length
      if (target === null) {
        pushedBytes += chunk.length
        assert.equal(reader.push(chunk), null)
      } else {
        buffers.add(target.buffer)
        reader.commitRead(chunk.copy(target))
      }
      assert.ok(reader.heldBytes <= Math.max(at, Math.min(MIB, 8 * at)))
    }
    assert.ok(requests.length === 1 && requests[0]!.equals(input.subarray(4)))
    assert.ok(pushedBytes < MIB)
    assert.ok(buffers.values().reduce((sum, { byteLength }) => sum + byteLength, 0) < 1.2 * input.length)
  })
}
