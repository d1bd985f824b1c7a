import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { BufferPool, PooledMemory } from './buffer-pool.ts'

const MIB = 1024 * 1024

test('a buffer is reused for any read that fits', () => {
  const pool = new BufferPool({ clock: new ManualClock() })
  const first = pool.take(MIB)
  assert.ok(first.length >= MIB + 4096)
  pool.release(first)
  assert.equal(pool.take(MIB + 4096), first)
  assert.notEqual(pool.take(MIB), first)
  assert.ok(pool.take(10).length < 8192, 'a small read does not occupy a large buffer')
  const large = pool.take(3 * MIB)
  assert.ok(large.length >= 3 * MIB)
  pool.release(large)
  assert.notEqual(pool.take(10), large, 'small reads do not take large buffers')
  assert.equal(pool.take(4 * MIB), large)
})

test('the pool is bounded, and is emptied when idle', async () => {
  const clock = new ManualClock()
  const pool = new BufferPool({ clock, keptBytesMax: 3 * MIB })
  const buffers = [pool.take(MIB), pool.take(MIB), pool.take(MIB)]
  for (const buffer of buffers) pool.release(buffer)
  assert.ok(pool.keptBytes > MIB && pool.keptBytes <= 3 * MIB)
  await clock.advance(9_000)
  pool.release(pool.take(MIB))
  await clock.advance(9_000)
  assert.ok(pool.keptBytes > 0, 'the pool was used in the meantime')
  await clock.advance(20_000)
  assert.equal(pool.keptBytes, 0)
})

test('a read keeps one buffer, the largest that it needed', () => {
  const pool = new BufferPool({ clock: new ManualClock() })
  const memory = new PooledMemory(pool)
  const small = memory.take(100)
  assert.equal(small.length, 100)
  assert.equal(memory.take(200).buffer, small.buffer)
  assert.notEqual(memory.take(5 * MIB).buffer, small.buffer)
  assert.equal(pool.take(1).buffer, small.buffer, 'the smaller buffer was returned to the pool')
  memory.release()
  memory.release()
  assert.ok(pool.keptBytes > 5 * MIB)
})
