/** Tests which changes to the rows of a store its digest and checkpoint reveal. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { DigestedStore } from './digested-store.ts'
import { newIncarnation, runsRow } from './incarnations.ts'
import type { StoreOperation } from './key-value-store.ts'
import { StoreCheckpointFile } from './store-checkpoint.ts'
import { EMPTY_DIGEST } from './store-digest.ts'
import { inspectStore } from './store-inspection.ts'

const SYNC = { sync: true }
const put = (key: string, value: string): StoreOperation => ({ kind: 'put', key, value: Buffer.from(value) })
const remove = (key: string): StoreOperation => ({ kind: 'delete', key })

async function writtenStore() {
  const [disk, fileSystem] = [new MemoryStore(), new FakeFileSystem()]
  await fileSystem.makeDirectory('/data')
  const checkpoint = new StoreCheckpointFile(fileSystem, '/data/checkpoint')
  await checkpoint.replace({ sequence: 0, runs: ['first'] })
  const store = new DigestedStore(disk, checkpoint, EMPTY_DIGEST)
  await store.batch([runsRow(['first']), put('raft/a', 'old'), put('meta/gone', ''), put('groups/a', '1')], SYNC)
  const older = disk.durableCopy()
  await store.batch([put('raft/a', 'overwritten'), put('raft/a', 'new'), remove('meta/gone')], SYNC)
  const conditionOf = async (rows: MemoryStore) => (await inspectStore(rows, await checkpoint.read(), true)).kind
  return { disk, store, older, conditionOf, fileSystem, checkpoint }
}

test('a missing, outdated or resurrected row is detected, also after later writes to it', async () => {
  for (const change of [remove('raft/a'), put('raft/a', 'old'), put('meta/gone', ''), remove('local/digest')]) {
    const { disk, store, conditionOf } = await writtenStore()
    assert.equal(await conditionOf(disk), 'intact')
    await disk.batch([change], SYNC)
    assert.equal(await conditionOf(disk), 'corrupt', change.key)
    if (change.key === 'local/digest') continue
    await store.batch([put(change.key, 'later')], SYNC)
    assert.equal(await conditionOf(disk), 'corrupt', change.key)
  }
})

test('an older or empty store is detected, although it is consistent', async () => {
  const { older, conditionOf, disk, fileSystem, checkpoint } = await writtenStore()
  assert.deepEqual([await conditionOf(older), await conditionOf(new MemoryStore())], ['corrupt', 'corrupt'])
  fileSystem.flipBit('/data/checkpoint', 20, 0)
  assert.equal(await checkpoint.read(), null)
  assert.deepEqual([await conditionOf(disk), await conditionOf(new MemoryStore())], ['intact', 'corrupt'])
})

test('unsynced writes that a power loss drops cost no votes', async () => {
  const { disk, store, conditionOf } = await writtenStore()
  await store.batch([put('groups/b', '2')], { sync: false })
  await store.batch([remove('raft/a')], { sync: false })
  await store.batch([put('groups/c', '3')], { sync: false })
  assert.equal(await conditionOf(disk.durableCopy()), 'intact')
  await disk.batch([remove('groups/b')], SYNC)
  assert.equal(await conditionOf(disk), 'groups-incomplete')
})

test('the writes of a release without a digest do not look like corruption', async () => {
  const { disk, conditionOf } = await writtenStore()
  for (let start = 0; start < 70; start++) await newIncarnation(disk, (count) => Buffer.alloc(count, start))
  await disk.batch([put('raft/a', 'a later vote')], SYNC)
  assert.equal(await conditionOf(disk), 'unverified')
})

test('reopening fails if the store has lost a synced write', async () => {
  const { disk, store, older } = await writtenStore()
  await store.reopen()
  await disk.batch([{ kind: 'put', key: 'local/digest', value: older.durableValue('local/digest')! }], SYNC)
  await assert.rejects(store.reopen(), { code: 'STORE_VALUE_CORRUPT', retriable: false })
})
