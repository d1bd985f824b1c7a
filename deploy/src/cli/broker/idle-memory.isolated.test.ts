import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { releaseMemoryWhenIdle } from './idle-memory.ts'

const MIB = 1024 * 1024
const BLOCK_COUNT = 1600
const BLOCK_BYTES = 64 * 1024
/** About 100 MiB of live heap, like a broker with thousands of partitions. */
const OBJECT_COUNT = 2_000_000
const DEADLINE_MS = 60_000

test('an idle process drops its caches and their memory goes back to the kernel', {
  skip: process.platform !== 'linux' && 'needs glibc',
}, async () => {
  const objects = Array.from({ length: OBJECT_COUNT }, (_, index) => ({ index }))
  // One buffer of each pair is kept, so that there is no free memory at the end of the heap.
  const kept: Buffer[] = []
  let cache: Buffer[] = []
  for (let index = 0; index < BLOCK_COUNT; index++) {
    cache.push(Buffer.allocUnsafeSlow(BLOCK_BYTES).fill(1))
    kept.push(Buffer.allocUnsafeSlow(1024).fill(1))
  }
  const fullBytes = process.memoryUsage.rss()
  releaseMemoryWhenIdle(() => {
    cache = []
  })
  const deadlineMs = performance.now() + DEADLINE_MS
  while (process.memoryUsage.rss() > fullBytes - 80 * MIB) {
    assert.ok(performance.now() < deadlineMs, `RSS is still ${Math.round(process.memoryUsage.rss() / MIB)} MiB`)
    await sleep(100)
  }
  assert.equal(cache.length, 0)
  assert.equal(kept.length, BLOCK_COUNT)
  assert.equal(objects.length, OBJECT_COUNT)
})
