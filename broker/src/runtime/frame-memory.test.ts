import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateFrame, enableRefCounting, leaveMemoryToGc, releaseMemory, retainMemory } from './frame-memory.ts'

/** Two batches behind a header. */
function adoptedBatches(): [Buffer, Buffer] {
  const frame = Buffer.allocUnsafeSlow(100)
  enableRefCounting(frame, 90)
  return [frame.subarray(10, 40), frame.subarray(40)]
}

test('a frame is freed by the last release of its batches', () => {
  const [small, large] = adoptedBatches()
  retainMemory(small)
  releaseMemory(large)
  releaseMemory(small)
  assert.deepEqual([small.length, large.length], [30, 60])
  releaseMemory(small)
  assert.deepEqual([small.length, large.length], [0, 0])
})

test('one batch that is kept keeps the frame, also if it is held and released later', () => {
  const [small, large] = adoptedBatches()
  leaveMemoryToGc(small)
  retainMemory(large)
  for (const batch of [small, large, large]) releaseMemory(batch)
  assert.deepEqual([small.length, large.length], [30, 60])
})

test('memory that was not adopted is never freed', () => {
  const batch = Buffer.allocUnsafeSlow(100)
  retainMemory(batch)
  releaseMemory(batch)
  assert.equal(batch.length, 100)
})

test('only a frame is freed, however large the pool of the embedding program is', () => {
  const { poolSize } = Buffer
  Buffer.poolSize = 4 << 20
  const [pooled, neighbour, frame] = [Buffer.allocUnsafe(100_000), Buffer.allocUnsafe(10), allocateFrame(100_000)]
  Buffer.poolSize = poolSize
  assert.equal(pooled.buffer, neighbour.buffer)
  for (const batch of [pooled, frame.subarray(10)]) {
    enableRefCounting(batch, batch.length)
    releaseMemory(batch)
  }
  assert.deepEqual([pooled.length, neighbour.length, frame.length], [100_000, 10, 0])
})
