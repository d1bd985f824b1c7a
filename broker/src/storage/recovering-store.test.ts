import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { registerBasicStoreTests } from '../testing/disk/store-conformance.ts'
import { type KeyValueStore, keysWithPrefix, StoreError, type StoreOperation } from './key-value-store.ts'
import { RecoveringStore } from './recovering-store.ts'

const put = (key: string, value = 'x'): StoreOperation => ({ kind: 'put', key, value: Buffer.from(value) })

function recovering(disk = new MemoryStore()) {
  const clock = new ManualClock()
  const reported: (string | null)[] = []
  const lost: unknown[] = []
  const store = new RecoveringStore({
    store: disk,
    clock,
    onFailure: (error) => reported.push(error?.message ?? null),
    onUnrecoverable: (error) => lost.push(error),
  })
  return { disk, clock, reported, lost, store }
}

async function keysOf(disk: KeyValueStore): Promise<string[]> {
  const keys: string[] = []
  for await (const [key] of disk.iterate(keysWithPrefix('k'))) keys.push(key)
  return keys
}

registerBasicStoreTests('RecoveringStore', async () => {
  const { disk, store } = recovering()
  return {
    store,
    reopen: async () => disk.crash(),
    dispose: () => store.close(),
  }
})

test('after a failed write the store is reopened and the write is retried', async () => {
  const { disk, reported, store } = recovering()
  let failures = 1
  disk.shouldFail = (step) => step === 'append' && failures-- > 0
  await store.batch([put('k1')], { sync: true })
  await store.batch([put('k2')], { sync: true })
  assert.deepEqual(await keysOf(disk.crash()), ['k1', 'k2'])
  assert.deepEqual(reported, ['an append to this store has failed', null])
})

test('on a full disk writes wait in their order until there is space', async () => {
  const { disk, clock, reported, store } = recovering()
  let isFull = true
  disk.shouldFail = () => isFull
  const answered: string[] = []
  const written = ['a', 'b', 'c'].map((value) =>
    store.batch([put('k', value)], { sync: true }).then(() => answered.push(value)),
  )
  let stallCount = 0
  store.onStall(() => stallCount++)
  await settled()
  await clock.advance(60_000)
  assert.deepEqual(answered, [])
  assert.ok(store.stalledBy instanceof StoreError)
  assert.equal(stallCount, 1)
  isFull = false
  await clock.advance(5000)
  await Promise.all(written)
  assert.deepEqual(answered, ['a', 'b', 'c'])
  assert.equal(store.stalledBy, null)
  assert.equal(reported.length, 2, 'the failure is reported once, not at each attempt')
  assert.equal(disk.durableValue('k')?.toString(), 'c')
})

test('resolved but unsynced writes are replayed after a failed sync', async () => {
  const { disk, store } = recovering()
  disk.keptFractionAfterFailedSync = () => 0
  await store.batch([put('k1')], { sync: false })
  await store.batch([put('k2')], { sync: false })
  let failures = 1
  disk.shouldFail = (step) => step === 'sync' && failures-- > 0
  await store.batch([put('k3')], { sync: true })
  assert.deepEqual(await keysOf(disk.crash()), ['k1', 'k2', 'k3'])
})

test('a write is synced when too many unsynced bytes are kept in memory', async () => {
  const { disk, store } = recovering()
  const value = 'x'.repeat(500_000)
  for (let i = 0; i < 40; i++) await store.batch([put(`k${i}`, value)], { sync: false })
  assert.ok(disk.syncCount >= 4 && disk.syncCount <= 6, `${disk.syncCount} syncs`)
})

test('waiting batches share one write, and one write runs at a time', async () => {
  const { disk, store } = recovering()
  let running = 0
  disk.injectLatency = async () => {
    assert.equal(++running, 1)
    await settled()
    running--
  }
  await Promise.all(Array.from({ length: 100 }, (_, i) => store.batch([put(`k${i}`)], { sync: i % 2 === 0 })))
  assert.equal(disk.batchCount, 2)
  assert.equal((await keysOf(disk)).length, 100)
})

test('reads wait while the store is being reopened', async () => {
  const { disk, clock, store } = recovering()
  await store.batch([put('k1'), put('k2'), put('k3')], { sync: true })
  let isFull = true
  disk.shouldFail = () => isFull
  const written = store.batch([put('k4')], { sync: true })
  await settled()
  const value = store.get('k1')
  const keys = keysOf(store)
  await clock.advance(1000)
  isFull = false
  await clock.advance(5000)
  await written
  assert.equal((await value)?.toString(), 'x')
  assert.deepEqual(await keys, ['k1', 'k2', 'k3', 'k4'])
  disk.shouldFail = (step) => step === 'read'
  await assert.rejects(store.get('k1'), /cannot be read/)
})

test('after stopRetrying, failing writes are rejected instead of retried', async () => {
  const { disk, clock, lost, store } = recovering()
  disk.failWrites()
  const written = store.batch([put('k1')], { sync: true })
  const rejected = assert.rejects(written, StoreError)
  await settled()
  await clock.advance(1000)
  store.stopRetrying()
  await rejected
  await assert.rejects(store.batch([put('k2')], { sync: true }), StoreError)
  await store.close()
  assert.deepEqual(lost, [])
})

test('a permanent error is reported once and rejects all writes', async () => {
  const { disk, lost, store } = recovering()
  await disk.close()
  await assert.rejects(store.batch([put('k1')], { sync: true }), /closed/)
  await assert.rejects(store.batch([put('k2')], { sync: true }), /closed/)
  assert.equal(lost.length, 1)
})
