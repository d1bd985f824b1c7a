import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { enableRefCounting, releaseMemory } from '../runtime/frame-memory.ts'
import { dataBatch } from '../testing/batches.ts'
import { concatUnpooled } from '../testing/network/sim-wire.ts'
import { TailCache, TailCacheBudget } from './tail-cache.ts'

const SIZE = dataBatch({ baseOffset: 0 }).length

function push(tail: TailCache, from: number, count: number): void {
  for (let offset = from; offset < from + count; offset++) tail.push(dataBatch({ baseOffset: offset }))
}

function firstRead(tail: TailCache, from: number): number | null {
  return tail.read(toOffset(from), toOffset(1_000), 1e9)?.length ?? null
}

test('evicts the oldest written batches of all partitions, never pending ones', () => {
  const budget = new TailCacheBudget(SIZE * 10)
  const [one, two] = [new TailCache(budget), new TailCache(budget)]
  push(one, 0, 6)
  push(two, 0, 6)
  assert.equal(budget.sizeBytes, SIZE * 12)
  one.markWritten(6)
  assert.equal(budget.sizeBytes, SIZE * 10)
  assert.equal(firstRead(one, 1), null)
  assert.equal(firstRead(one, 2), 4)
  push(two, 6, 6)
  one.markWritten(0)
  assert.equal(firstRead(one, 5), null)
  assert.equal(two.pendingCount, 12)
  assert.equal(firstRead(two, 0), 12)
  two.markWritten(12)
  assert.ok(budget.sizeBytes <= SIZE * 10)
  assert.ok(firstRead(two, 11) !== null)
})

test('the batches of other partitions are evicted although an older one is pending', () => {
  const budget = new TailCacheBudget(SIZE * 4)
  const [stuck, busy] = [new TailCache(budget), new TailCache(budget)]
  push(stuck, 0, 2)
  for (let round = 0; round < 5_000; round++) {
    push(busy, round, 1)
    busy.markWritten(1)
    assert.ok(budget.sizeBytes <= SIZE * 4)
  }
  assert.equal(firstRead(stuck, 0), 2)
})

test('trim(0) leaves only pending batches', () => {
  const budget = new TailCacheBudget(SIZE * 100)
  const [written, pending] = [new TailCache(budget), new TailCache(budget)]
  push(pending, 0, 2)
  push(written, 0, 6)
  written.markWritten(6)
  budget.trim(0)
  assert.equal(budget.sizeBytes, SIZE * 2)
  assert.equal(firstRead(written, 5), null)
  assert.equal(firstRead(pending, 0), 2)
  push(written, 6, 1)
  assert.equal(firstRead(written, 6), 1)
})

test('truncation drops batches from the end and returns how many were pending', () => {
  const budget = new TailCacheBudget(SIZE * 100)
  const tail = new TailCache(budget)
  push(tail, 0, 6)
  tail.markWritten(4)
  assert.equal(tail.truncateTo(toOffset(3)), 2)
  assert.equal(tail.pendingCount, 0)
  assert.equal(budget.sizeBytes, SIZE * 3)
  push(tail, 3, 1)
  assert.equal(tail.pendingBytes, SIZE)
  assert.equal(firstRead(tail, 0), 4)
  tail.clear()
  assert.equal(budget.sizeBytes, 0)
  assert.equal(firstRead(tail, 0), null)
})

test('dropBelow drops written batches below an offset, not pending ones', () => {
  const budget = new TailCacheBudget(SIZE * 100)
  const tail = new TailCache(budget)
  push(tail, 0, 6)
  tail.markWritten(4)
  tail.dropBelow(toOffset(2))
  assert.equal(firstRead(tail, 1), null)
  assert.equal(firstRead(tail, 2), 4)
  assert.equal(budget.sizeBytes, SIZE * 4)
  assert.equal(tail.pendingCount, 2)
  tail.dropBelow(toOffset(6))
  assert.equal(firstRead(tail, 3), null)
  assert.equal(firstRead(tail, 4), 2)
  tail.markWritten(2)
  assert.equal(tail.pendingBytes, 0)
  tail.dropBelow(toOffset(6))
  assert.equal(budget.sizeBytes, 0)
  push(tail, 6, 1)
  assert.equal(firstRead(tail, 6), 1)
})

test('evictUnread drops written batches unless the log was read recently', () => {
  const budget = new TailCacheBudget(SIZE * 10)
  const [unread, read] = [new TailCache(budget), new TailCache(budget)]
  for (let round = 0; round < 5_000; round++) {
    push(unread, round * 2, 2)
    unread.markWritten(1)
    unread.evictUnread()
    assert.equal(unread.pendingCount, 1)
    assert.equal(budget.sizeBytes, unread.pendingBytes)
    unread.markWritten(1)
  }
  push(read, 0, 8)
  read.markWritten(8)
  assert.equal(firstRead(read, 0), 8)
  read.deferEviction()
  read.evictUnread()
  assert.equal(firstRead(read, 0), 8)
  // The budget does not count dropped batches: eviction still starts with the oldest.
  unread.clear()
  push(read, 8, 6)
  read.markWritten(6)
  assert.ok(budget.sizeBytes <= SIZE * 10)
  assert.equal(firstRead(read, 3), null)
  assert.ok(firstRead(read, 5) !== null)
})

test('evictUnread with an offset keeps the batches from there on', () => {
  const tail = new TailCache(new TailCacheBudget(SIZE * 10))
  push(tail, 0, 6)
  tail.markWritten(6)
  tail.evictUnread(toOffset(4))
  assert.deepEqual([firstRead(tail, 3), firstRead(tail, 4)], [null, 2])
})

test('an eviction frees the memory that only the cache has held, unless the batch was read', () => {
  const tail = new TailCache(new TailCacheBudget())
  const batches = [0, 1].map((baseOffset) => concatUnpooled([dataBatch({ baseOffset })]))
  for (const batch of batches) {
    enableRefCounting(batch, SIZE)
    tail.push(batch)
    releaseMemory(batch)
  }
  tail.markWritten(2)
  assert.equal(firstRead(tail, 1), 1)
  assert.equal(batches[0]!.length, SIZE)
  tail.evictUnread()
  assert.deepEqual([batches[0]!.length, batches[1]!.length], [0, SIZE])
})

test('a cached batch counts with the whole buffer in which it arrived, once for all of its batches', () => {
  const budget = new TailCacheBudget(100_000)
  const tails = [new TailCache(budget), new TailCache(budget)]
  const pushFrame = (baseOffset: number): void => {
    const frame = Buffer.concat([dataBatch({ baseOffset })], 60_000)
    for (const tail of tails) tail.push(frame.subarray(0, SIZE))
    for (const tail of tails) tail.markWritten(1)
  }
  pushFrame(0)
  assert.equal(budget.sizeBytes, 60_000)
  pushFrame(1)
  assert.deepEqual([budget.sizeBytes, ...tails.map(({ count }) => count)], [60_000, 1, 1])
  for (const tail of tails) tail.clear()
  assert.equal(budget.sizeBytes, 0)
})
