import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sha256Of } from '../format/manifest-codec.ts'
import { hashInThread } from './threaded-hash.ts'

test('concurrent objects get their own hashes and bytes back, and only large ones leave the thread', async () => {
  const sizes = [10, 1_000_000, 3_000_000]
  const bodies = sizes.map((size, index) =>
    Buffer.allocUnsafeSlow(2 * size)
      .fill(index)
      .subarray(0, size),
  )
  const expected = bodies.map((body) => ({ body: Buffer.from(body), sha256: sha256Of(body) }))
  assert.deepEqual(await Promise.all(bodies.map(hashInThread)), expected)
  assert.deepEqual(
    bodies.map(({ length }) => length),
    [10, 0, 0],
  )
})
