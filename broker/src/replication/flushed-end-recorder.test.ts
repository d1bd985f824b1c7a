import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { StoreError } from '../storage/key-value-store.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { FLUSHED_END_INTERVAL_MS, FlushedEndRecorder } from './flushed-end-recorder.ts'
import { RaftGroupStateStore } from './raft-group-state-store.ts'

const MEMBERS = {
  confState: { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
  confPosition: 0,
  pending: [],
}

async function marked(count: number) {
  const clock = new ManualClock()
  const disk = new MemoryStore()
  const store = await RaftGroupStateStore.open(disk)
  const marks = new FlushedEndRecorder(clock)
  const groups = Array.from({ length: count }, (_, index) => {
    const group = {
      flushedEnd: 0,
      storeFlushedEnd: (): void => {
        const row = { generation: 0, hardState: null, conf: MEMBERS, flushedEnd: group.flushedEnd, resetTo: null }
        void store.put(`raft/t-${index}`, row)
      },
    }
    return group
  })
  return { clock, disk, store, marks, groups }
}

test('groups share a synced batch, rotate if there are very many, and cause no writes or timers when idle', async () => {
  const { clock, disk, store, marks, groups } = await marked(1000)
  await clock.advance(60_000, turn)
  assert.equal(disk.syncCount, 0)
  assert.equal(clock.timerCount, 0)
  for (const group of groups) {
    group.flushedEnd = 7
    marks.markAdvanced(group)
    marks.markAdvanced(group)
  }
  await clock.advance(FLUSHED_END_INTERVAL_MS, turn)
  assert.equal(disk.syncCount, 1)
  assert.deepEqual([store.get('raft/t-199')?.flushedEnd, store.get('raft/t-200')], [7, null])
  await clock.advance(4 * FLUSHED_END_INTERVAL_MS, turn)
  assert.equal(disk.syncCount, 5)
  assert.equal(store.get('raft/t-999')?.flushedEnd, 7)
  await clock.advance(60_000, turn)
  assert.equal(disk.syncCount, 5)
  assert.equal(clock.timerCount, 0)
})

test('a busy group is stored once a second, and a closed one is not', async () => {
  const { clock, disk, marks, groups } = await marked(2)
  for (let ms = 0; ms < 10_000; ms += 100) {
    marks.markAdvanced(groups[0]!)
    await clock.advance(100, turn)
  }
  assert.ok(disk.syncCount >= 9 && disk.syncCount <= 10, String(disk.syncCount))
  marks.stop()
  const before = disk.syncCount
  marks.markAdvanced(groups[1]!)
  marks.remove(groups[1]!)
  await clock.advance(10_000, turn)
  assert.equal(disk.syncCount, before)
})

test('nothing is stored while the store is stalled, and all afterwards', async () => {
  const clock = new ManualClock()
  const rows = { stalledBy: null as StoreError | null, onStall: () => () => undefined }
  const marks = new FlushedEndRecorder(clock, rows)
  let count = 0
  const group = { storeFlushedEnd: () => void count++ }
  rows.stalledBy = new StoreError('STORE_FAILED', 'the disk is full', { path: '', hint: '' })
  marks.markAdvanced(group)
  await clock.advance(60_000, turn)
  assert.equal(count, 0)
  assert.equal(clock.timerCount, 1)
  rows.stalledBy = null
  await clock.advance(FLUSHED_END_INTERVAL_MS, turn)
  assert.equal(count, 1)
  assert.equal(clock.timerCount, 0)
})
