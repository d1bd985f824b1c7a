import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { type ConfChange, confStateOf, type Entry, type PersistRequest } from 'raft-ts'
import { DEFAULT_LOG_CONFIG } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { RecoveringStore } from '../storage/recovering-store.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { EntryBatches } from './entry-codec.ts'
import { LogPersister } from './log-persister.ts'
import { PersistBacklog } from './persist-backlog.ts'
import { RaftGroupState } from './raft-group-state.ts'
import { RaftGroupStateStore } from './raft-group-state-store.ts'

const KEY = 'raft/t-0'

/** @param waits whether failed writes of the store are repeated, as in a broker. */
async function newPersister(waits = false) {
  const fileSystem = new FakeFileSystem()
  const disk = new MemoryStore()
  const clock = new ManualClock()
  const failures: unknown[] = []
  const rows = new RecoveringStore({
    store: disk,
    clock,
    onFailure: () => undefined,
    onUnrecoverable: (error) => failures.push(error),
  })
  const store = waits ? await RaftGroupStateStore.open(rows, rows) : await RaftGroupStateStore.open(disk)
  const log = await PartitionLog.open({
    directory: '/t-0',
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock,
  })
  const state = await RaftGroupState.open({ store, key: KEY, log, generation: 0, nodeId: 1, initialVoters: [1, 2, 3] })
  const persisted: PersistRequest<Buffer>[] = []
  const commit = { position: 0 }
  const persister = new LogPersister({
    log,
    state,
    backlog: new PersistBacklog(Number.POSITIVE_INFINITY),
    batches: new EntryBatches({ nodeId: 1, members: state.row.conf.confState }),
    node: {
      durableCommit: () => commit.position,
      onResetStored: () => undefined,
      onTruncationDone: () => undefined,
      onPersisted: (request) => persisted.push(request),
      onStorageFailed: (error) => failures.push(error),
    },
  })
  return { fileSystem, disk, clock, store, state, log, persister, persisted, failures, commit }
}

function entry(base: number, end: number, term = 1): Entry<Buffer> {
  const data = dataBatch({ baseOffset: base, epoch: term, recordCount: end - base })
  return { base, end, term, kind: 'data', bytes: data.length, data, change: null }
}

const ADD_LEARNER = { transition: 'auto', steps: [{ kind: 'add-learner', id: 4 }] } as const
const REMOVE_VOTER = { transition: 'auto', steps: [{ kind: 'remove', id: 3 }] } as const

function configEntry(end: number, term: number, change: ConfChange): Entry<Buffer> {
  return { base: end - 1, end, term, kind: 'config', bytes: 0, data: null, change }
}

function request(parts: Partial<PersistRequest<Buffer>>): PersistRequest<Buffer> {
  const attestation = { nodeTerm: 1, end: 0, term: 0 }
  return {
    hardState: null,
    truncateTo: null,
    entries: [],
    snapshot: null,
    mustSync: true,
    attestation,
    responses: [],
    ...parts,
  }
}

test('requests that arrive during a flush share the next one and are reported in order', async () => {
  const { fileSystem, log, persister, persisted } = await newPersister()
  const release = fileSystem.holdSyncs()
  const requests = Array.from({ length: 20 }, (_, i) => request({ entries: [entry(i, i + 1)] }))
  const before = fileSystem.counters.syncs
  for (const each of requests) persister.submit(each)
  await settled()
  assert.equal(persisted.length, 0)
  release()
  await settled()
  assert.deepEqual(persisted, requests)
  assert.ok(fileSystem.counters.syncs - before <= 3, `${fileSystem.counters.syncs - before} syncs`)
  await persister.close()
  await log.close()
})

test('a leader entry is written as a control batch with its term', async () => {
  const { log, persister, persisted } = await newPersister()
  const leader: Entry<Buffer> = { base: 0, end: 1, term: 7, kind: 'leader', bytes: 0, data: null, change: null }
  persister.submit(request({ entries: [leader] }))
  await settled()
  assert.equal(persisted.length, 1)
  assert.equal(log.lastEpoch, 7)
  assert.equal(log.visibleEnd(log.logEndOffset), 0)
  await log.close()
})

test('term and vote are synced before a request is reported; the commit position waits for the close', async () => {
  const { disk, store, log, persister, persisted, commit } = await newPersister()
  persister.submit(request({ hardState: { term: 3, vote: 1, commit: 0 } }))
  await settled()
  assert.equal(persisted.length, 1)
  const syncs = disk.syncCount
  for (let i = 0; i < 50; i++) persister.submit(request({ entries: [entry(i, i + 1, 3)] }))
  await settled()
  commit.position = 49
  assert.equal(persisted.length, 51)
  assert.equal(disk.syncCount, syncs)
  await persister.close()
  assert.deepEqual(store.get(KEY)?.hardState, { term: 3, vote: 1, commit: 49 })
  assert.equal(store.get(KEY)?.flushedEnd, 50)
  await log.close()
})

test('a request that truncates the log waits for running flushes, and is durable when reported', async () => {
  const { fileSystem, log, persister, persisted } = await newPersister()
  persister.submit(request({ entries: [entry(0, 2), entry(2, 5)] }))
  await settled()
  const release = fileSystem.holdSyncs()
  persister.submit(request({ entries: [entry(5, 9)] }))
  persister.submit(request({ truncateTo: 2, entries: [entry(2, 3, 2)] }))
  persister.submit(request({ entries: [entry(3, 4, 2)] }))
  await settled()
  assert.equal(persisted.length, 1)
  assert.equal(log.logEndOffset, 9)
  release()
  await settled()
  assert.equal(persisted.length, 4)
  assert.deepEqual([log.logEndOffset, log.flushedEndOffset, log.lastEpoch], [4, 4, 2])
  await log.close()
})

test('a snapshot empties the log and restarts it at the position of the snapshot', async () => {
  const { log, persister, persisted } = await newPersister()
  persister.submit(request({ entries: [entry(0, 5)] }))
  const snapshot = { position: 50, term: 2, confState: confStateOf([1, 2, 3]), confPosition: 50, data: null }
  persister.submit(request({ snapshot, entries: [] }))
  persister.submit(request({ entries: [entry(50, 52, 2)] }))
  await settled()
  assert.equal(persisted.length, 3)
  assert.deepEqual([log.localStartOffset, log.logEndOffset, log.epochs.epochAt(49)], [50, 52, 2])
  await log.close()
})

test('after a failed sync no request is reported, and the failure once', async () => {
  const { fileSystem, log, persister, persisted, failures } = await newPersister()
  fileSystem.failNextDatasync()
  persister.submit(request({ entries: [entry(0, 1)] }))
  persister.submit(request({ entries: [entry(1, 2)] }))
  await settled()
  persister.submit(request({ hardState: { term: 9, vote: 1, commit: 0 } }))
  await settled()
  assert.deepEqual([persisted.length, failures.length], [0, 1])
  await log.close()
})

test('a failed write of term or vote is reported as a failure', async () => {
  const { disk, log, persister, persisted, failures } = await newPersister()
  disk.failWrites()
  persister.submit(request({ hardState: { term: 9, vote: 1, commit: 0 }, entries: [entry(0, 1)] }))
  await settled()
  assert.deepEqual([persisted.length, failures.length], [0, 1])
  await log.close()
})

test('a vote waits while the disk is full, a close does not, and later updates are rejected', async () => {
  const { disk, clock, store, state, log, persister, persisted, failures } = await newPersister(true)
  let isFull = true
  disk.shouldFail = () => isFull
  persister.submit(request({ hardState: { term: 9, vote: 1, commit: 0 } }))
  await settled()
  await clock.advance(1000)
  assert.deepEqual([persisted.length, failures.length], [0, 0])
  await persister.close()
  await log.close()
  await assert.rejects(state.update({ flushedEnd: 5 }), /closed/)
  isFull = false
  await clock.advance(5000)
  assert.deepEqual((await RaftGroupStateStore.open(disk.crash())).get(KEY)?.hardState, store.get(KEY)?.hardState)
  assert.equal(store.get(KEY)?.hardState?.term, 9)
})

test('a commit position is stored only after the log below it is durable', async () => {
  const { fileSystem, store, log, persister, persisted } = await newPersister()
  persister.submit(request({ hardState: { term: 1, vote: 1, commit: 0 }, entries: [entry(0, 1), entry(1, 3)] }))
  await settled()
  persister.submit(request({ hardState: { term: 2, vote: 1, commit: 0 } }))
  await settled()
  assert.equal(store.get(KEY)?.flushedEnd, 3)
  const release = fileSystem.holdSyncs()
  persister.submit(
    request({
      hardState: { term: 3, vote: null, commit: 3 },
      truncateTo: 1,
      entries: [entry(1, 3, 3), entry(3, 4, 3)],
    }),
  )
  await settled()
  assert.deepEqual(store.get(KEY)?.hardState, { term: 3, vote: null, commit: 0 })
  assert.equal(store.get(KEY)?.flushedEnd, 1, 'the stored end is lowered before the truncation')
  release()
  await settled()
  assert.equal(persisted.length, 3)
  assert.deepEqual(store.get(KEY)?.hardState, { term: 3, vote: null, commit: 3 })
  await log.close()
})

test('a membership change is stored before its entry is in the log, and the commit position before the request is reported', async () => {
  const { fileSystem, store, log, persister, persisted } = await newPersister()
  persister.submit(request({ hardState: { term: 1, vote: 1, commit: 0 }, entries: [entry(0, 2)] }))
  await settled()
  const release = fileSystem.holdSyncs()
  persister.submit(request({ hardState: { term: 1, vote: 1, commit: 2 }, entries: [configEntry(3, 1, ADD_LEARNER)] }))
  persister.submit(request({ entries: [entry(3, 4)] }))
  await settled()
  assert.deepEqual(store.get(KEY)?.conf?.pending, [{ end: 3, term: 1, change: ADD_LEARNER }])
  assert.deepEqual([persisted.length, store.get(KEY)?.hardState?.commit], [1, 0])
  release()
  await settled()
  assert.deepEqual([persisted.length, store.get(KEY)?.hardState?.commit, log.logEndOffset], [3, 2, 4])
  await log.close()
})

test('a truncation drops the membership changes of its entries', async () => {
  const { store, log, persister } = await newPersister()
  persister.submit(request({ entries: [entry(0, 2), configEntry(3, 1, REMOVE_VOTER)] }))
  persister.submit(request({ truncateTo: 2, entries: [entry(2, 5, 2)] }))
  persister.submit(request({ entries: [configEntry(6, 2, ADD_LEARNER)] }))
  await settled()
  assert.deepEqual(store.get(KEY)?.conf?.pending, [{ end: 6, term: 2, change: ADD_LEARNER }])
  await log.close()
})

test('a membership change that a snapshot has already applied is not stored as pending', async () => {
  const { store, state, log, persister } = await newPersister()
  await state.applyMembershipChange(confStateOf([1, 2, 3]), 3)
  persister.submit(request({ entries: [entry(0, 2), configEntry(3, 1, REMOVE_VOTER)] }))
  await settled()
  assert.deepEqual(store.get(KEY)?.conf?.pending, [])
  await log.close()
})

test('a restart skips the truncated and the applied changes in a row of an earlier release, and keeps later ones', async () => {
  const { store, state, log, persister } = await newPersister()
  persister.submit(request({ entries: [configEntry(1, 1, REMOVE_VOTER), entry(1, 5, 2)] }))
  persister.submit(request({ entries: [configEntry(6, 2, ADD_LEARNER)] }))
  await settled()
  const valid = { end: 6, term: 2, change: ADD_LEARNER }
  const stale = [1, 3].map((end) => ({ end, term: 1, change: REMOVE_VOTER }))
  const conf = { confState: confStateOf([1, 2, 3]), confPosition: 1, pending: [...stale, valid] }
  await state.update({ conf, hardState: { term: 2, vote: null, commit: 5 } })
  const reopened = await RaftGroupState.open({ store, key: KEY, log, generation: 0, nodeId: 1, initialVoters: null })
  assert.deepEqual(reopened.row.conf, { ...conf, pending: [valid] })
  await log.close()
})
