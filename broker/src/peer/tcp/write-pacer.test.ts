import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { WritePacer } from './link-session.ts'

test('small writes are combined, but neither the first after a pause nor a large one waits', async () => {
  const clock = new ManualClock()
  const writes: number[] = []
  const queue = {
    bytes: 0,
    flush(): void {
      writes.push(queue.bytes)
      queue.bytes = 0
    },
  }
  const pacer = new WritePacer(queue, clock)
  const send = (...sizes: number[]): void => {
    for (const size of sizes) {
      queue.bytes += size
      pacer.flush()
    }
  }
  send(1, 2, 3)
  assert.deepEqual(writes, [1])
  await clock.advance(100)
  send(40_000)
  assert.deepEqual(writes, [1, 5, 40_000])
  await clock.advance(100)
  send(6, 7)
  pacer.close()
  await clock.advance(100)
  assert.deepEqual(writes, [1, 5, 40_000, 6])
})
