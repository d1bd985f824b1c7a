import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confStateOf } from 'raft-ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { type GroupStateRow, RaftGroupStateStore, raftGroupKey } from './raft-group-state-store.ts'

function state(term: number, vote: number | null = 1): GroupStateRow {
  const change = { transition: 'auto', steps: [{ kind: 'add-learner', id: 65_538 }] } as const
  return {
    generation: 3,
    hardState: { term, vote, commit: term * 10 },
    conf: { confState: confStateOf([1, 2], [3]), confPosition: 7, pending: [{ end: 12, term, change }] },
    flushedEnd: term * 10,
    resetTo: null,
  }
}

test('concurrent changes of many groups share one synced batch', async () => {
  const disk = new MemoryStore()
  const store = await RaftGroupStateStore.open(disk)
  await Promise.all(Array.from({ length: 500 }, (_, i) => store.put(raftGroupKey('t', i), state(i))))
  assert.ok(disk.syncCount <= 2, `${disk.syncCount} syncs`)
  const again = await RaftGroupStateStore.open(disk.crash())
  for (let i = 0; i < 500; i++) assert.deepEqual(again.get(raftGroupKey('t', i)), state(i))
})

test('the last put wins, and is durable when it resolves', async () => {
  const disk = new MemoryStore()
  const store = await RaftGroupStateStore.open(disk)
  const first = store.put('raft/a-0', state(1))
  const second = store.put('raft/a-0', state(2, null))
  assert.deepEqual(store.get('raft/a-0'), state(2, null))
  await Promise.all([first, second])
  assert.deepEqual((await RaftGroupStateStore.open(disk.crash())).get('raft/a-0'), state(2, null))
})

test('putting null removes the row', async () => {
  const disk = new MemoryStore()
  const store = await RaftGroupStateStore.open(disk)
  await store.put('raft/a-0', state(1))
  await store.put('raft/a-0', null)
  assert.equal(store.get('raft/a-0'), null)
  assert.equal((await RaftGroupStateStore.open(disk.crash())).get('raft/a-0'), null)
})

test('a failed write rejects all waiting puts', async () => {
  const disk = new MemoryStore()
  const store = await RaftGroupStateStore.open(disk)
  disk.failWrites()
  await assert.rejects(store.put('raft/a-0', state(1)))
  await assert.rejects(store.put('raft/b-0', state(1)))
})
