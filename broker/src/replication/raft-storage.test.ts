import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toLeaderEpoch, toOffset } from '@stratalog/proto'
import { encodeEmptyBatch, lacksTombstones, stampBatch, verifyBatchCrc } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { confStateOf, type HardState } from 'raft-ts'
import { DEFAULT_LOG_CONFIG } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { TailCacheBudget } from '../log/tail-cache.ts'
import type { Live } from '../runtime/live.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { entriesDefect } from './entry-codec.ts'
import { RaftGroupState } from './raft-group-state.ts'
import { RaftGroupStateStore } from './raft-group-state-store.ts'
import { RaftStorage } from './raft-storage.ts'

async function openLog(tailBytes = 1024 * 1024): Promise<PartitionLog> {
  const fileSystem = new FakeFileSystem()
  return PartitionLog.open({
    directory: '/t-0',
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    tailCacheBudget: new TailCacheBudget(tailBytes),
    clock: new ManualClock(),
  })
}

interface Made {
  readonly storage: RaftStorage
  readonly clock: ManualClock
}

async function storageOver(
  log: PartitionLog,
  options: { hardState?: HardState; bytesPerSecond?: Live<number>; onLoaded?: () => void } = {},
): Promise<Made> {
  const clock = new ManualClock()
  const store = await RaftGroupStateStore.open(new MemoryStore())
  const conf = { confState: confStateOf([1]), confPosition: 0, pending: [] }
  await store.put('raft/t-0', {
    generation: 0,
    hardState: options.hardState ?? null,
    conf,
    flushedEnd: 0,
    resetTo: null,
  })
  const state = await RaftGroupState.open({ store, key: 'raft/t-0', log, generation: 0, nodeId: 1, initialVoters: [1] })
  const storage = new RaftStorage({
    log,
    state,
    catchUpThrottle: new TokenBucket(clock, options.bytesPerSecond ?? 0),
    clock,
    node: {
      onLoaded: options.onLoaded ?? (() => undefined),
      onStorageFailed: (error) => assert.fail(String(error)),
      catchUpStart: () => 'unavailable',
    },
  })
  return { storage, clock }
}

/** Offsets 0..2 in epoch 1, a control batch at 3 and data 4..5 in epoch 2. */
async function filledLog(tailBytes?: number): Promise<PartitionLog> {
  const log = await openLog(tailBytes)
  log.append([
    dataBatch({ baseOffset: 0, recordCount: 3 }),
    leaderChangeBatch(3, 2),
    dataBatch({ baseOffset: 4, epoch: 2, recordCount: 2 }),
  ])
  await log.flush()
  return log
}

test('a new log has no state; positions are the offsets of the log', async () => {
  const log = await openLog()
  const { storage } = await storageOver(log)
  assert.equal(storage.initialState().hardState, null)
  assert.deepEqual([storage.startPosition(), storage.endPosition(), storage.termAt(0)], [0, 0, 0])
  await log.close()
})

test('termAt returns the term of the batch, or unavailable beyond the log', async () => {
  const log = await filledLog()
  const { storage } = await storageOver(log)
  assert.deepEqual(
    [1, 3, 4, 6].map((position) => storage.termAt(position)),
    [1, 1, 2, 2],
  )
  assert.equal(storage.termAt(7), 'unavailable')
  await log.close()
})

test('the initial state takes a later term from the log and limits the commit position to it', async () => {
  const log = await filledLog()
  const initial = async (term: number, commit: number) =>
    (await storageOver(log, { hardState: { term, vote: 1, commit } })).storage.initialState().hardState
  assert.deepEqual(await initial(5, 4), { term: 5, vote: 1, commit: 4 })
  assert.deepEqual(
    await initial(1, 99),
    { term: 2, vote: null, commit: 6 },
    'the log has a later term and ends earlier',
  )
  const { storage } = await storageOver(log)
  assert.deepEqual(storage.initialState().hardState, { term: 2, vote: null, commit: 0 })
  await log.close()
})

const FILLED = [
  [0, 3, 1, 'data'],
  [3, 4, 2, 'leader'],
  [4, 6, 2, 'data'],
]

test('entries in memory are returned immediately, with their batches', async () => {
  const log = await filledLog()
  const { storage } = await storageOver(log)
  const entries = storage.entries(0, 6, 1e6)
  assert.ok(typeof entries !== 'string')
  assert.deepEqual(
    entries.map(({ base, end, term, kind }) => [base, end, term, kind]),
    FILLED,
  )
  const { bytes } = await log.read(toOffset(0), toOffset(6), 1e6)
  assert.deepEqual(Buffer.concat(entries.map(({ data }) => data!)), bytes)
  assert.equal(storage.entries(0, 6, 1).length, 1)
  assert.equal(storage.entries(0, 4, 1e6).length, 2)
  await log.close()
})

test('entries that are not in memory are pending until loaded, and returned once', async () => {
  const log = await filledLog(0)
  let loads = 0
  const { storage } = await storageOver(log, { onLoaded: () => loads++ })
  assert.equal(storage.entries(0, 6, 1e6), 'pending')
  assert.equal(storage.entries(0, 6, 1e6), 'pending')
  await settled()
  assert.equal(loads, 1)
  const entries = storage.entries(0, 6, 1e6)
  assert.ok(typeof entries !== 'string')
  assert.deepEqual(
    entries.map(({ base, end, term, kind }) => [base, end, term, kind]),
    FILLED,
  )
  assert.equal(storage.entries(0, 6, 1), 'pending')
  await log.close()
})

test('pages for followers that lag at different positions are kept at the same time', async () => {
  const log = await filledLog(0)
  const { storage } = await storageOver(log)
  storage.entries(0, 3, 1e6)
  storage.entries(4, 6, 1e6)
  await settled()
  assert.notEqual(storage.entries(4, 6, 1e6), 'pending')
  assert.notEqual(storage.entries(0, 3, 1e6), 'pending')
  await log.close()
})

test('reads from files stay within the catch-up rate limit on average', async () => {
  const log = await filledLog(0)
  let loads = 0
  const { storage, clock } = await storageOver(log, { bytesPerSecond: 100, onLoaded: () => loads++ })
  for (let i = 0; i < 500; i++) {
    storage.entries(0, 3, 1e6)
    storage.entries(0, 3, 1e6)
    await clock.advance(100)
  }
  const sizeBytes = (await log.read(toOffset(0), toOffset(3), 1e6)).sizeBytes
  assert.ok(Math.abs(loads - (50 * 100) / sizeBytes) <= 2, `${loads} loads of ${sizeBytes} bytes in 50 s`)
  await log.close()
})

test('a throttled read continues within a second when the rate is raised', async () => {
  const log = await filledLog(0)
  let [loads, rate] = [0, 1]
  const { storage, clock } = await storageOver(log, { bytesPerSecond: () => rate, onLoaded: () => loads++ })
  storage.entries(0, 3, 1e6)
  await until(() => loads === 1, 'the first read, which overdraws the budget')
  storage.entries(0, 3, 1e6)
  assert.equal(storage.entries(0, 3, 1e6), 'pending')
  rate = 0
  await clock.advance(1000)
  await until(() => loads === 2, 'the second read')
  await log.close()
})

test('old boundaries are exact after a look-up', async () => {
  const log = await openLog(0)
  log.append(Array.from({ length: 10 }, (_, i) => dataBatch({ baseOffset: i * 10, recordCount: 10 })))
  await log.flush()
  const { storage } = await storageOver(log)
  const at = (position: number) => ({ position, isFollowerLogEnd: false })
  assert.deepEqual([storage.isBoundaryKnown(at(55)), storage.boundaryAtOrBelow(55)], [false, 0])
  await storage.loadBoundary(at(55))
  const found = [storage.isBoundaryKnown(at(55)), storage.boundaryAtOrBelow(55), storage.boundaryAtOrBelow(50)]
  assert.deepEqual(found, [true, 50, 50])
  assert.equal(storage.isBoundaryKnown(at(60)), false)
  storage.onTruncated(50)
  assert.equal(storage.isBoundaryKnown(at(55)), false)
  await log.close()
})

test('a merged batch is split where the log of another replica ends', async () => {
  for (const tailBytes of [0, 1_000_000]) {
    const log = await openLog(tailBytes)
    const merged = encodeEmptyBatch(50, true)
    stampBatch(merged, 0, 10, 1)
    log.append([dataBatch({ baseOffset: 0, recordCount: 10 }), merged, dataBatch({ baseOffset: 60, recordCount: 10 })])
    await log.flush()
    const { storage } = await storageOver(log)
    for (const end of [10, 60]) storage.onAppended(end)
    // The last boundary before a position is never made up.
    await storage.loadBoundary({ position: 34, isFollowerLogEnd: false })
    assert.equal(storage.boundaryAtOrBelow(34), 10)
    await storage.loadBoundary({ position: 35, isFollowerLogEnd: true })
    assert.deepEqual([storage.boundaryAtOrBelow(35), storage.boundaryAtOrBelow(34)], [35, 10])
    // A batch with records is never split.
    await storage.loadBoundary({ position: 65, isFollowerLogEnd: true })
    assert.equal(storage.boundaryAtOrBelow(65), 60)
    storage.entries(35, 70, 1e6)
    await settled()
    const entries = storage.entries(35, 70, 1e6)
    assert.ok(Array.isArray(entries))
    assert.deepEqual(
      entries.map(({ base, end, term, kind }) => [base, end, term, kind]),
      [
        [35, 60, 1, 'data'],
        [60, 70, 1, 'data'],
      ],
    )
    assert.equal(entriesDefect(entries), null)
    const rest = entries[0]!.data!
    assert.ok(verifyBatchCrc(rest, 0, rest.length) && lacksTombstones(rest, 0))
    await log.close()
  }
})

test('entries that were truncated while being loaded are not returned', async () => {
  const log = await filledLog(0)
  const { storage } = await storageOver(log)
  assert.equal(storage.entries(0, 6, 1e6), 'pending')
  storage.onTruncated(4)
  const truncated = log.truncateTo(toOffset(4))
  await settled()
  await truncated
  log.append([dataBatch({ baseOffset: 4, epoch: 3, recordCount: 2 })])
  await log.flush()
  let entries = storage.entries(4, 6, 1e6)
  await settled()
  if (entries === 'pending') entries = storage.entries(4, 6, 1e6)
  assert.ok(typeof entries !== 'string')
  assert.deepEqual(
    entries.map(({ base, term }) => [base, term]),
    [[4, 3]],
  )
  await log.close()
})

test('a deletion or reset while entries are being loaded is not a failure', async () => {
  for (const takeAway of [
    (log: PartitionLog) => log.deleteTo(toOffset(3)),
    (log: PartitionLog) => log.resetTo(toOffset(50), { epoch: toLeaderEpoch(2), startOffset: toOffset(49) }),
  ]) {
    const log = await filledLog(0)
    let loads = 0
    const { storage } = await storageOver(log, { onLoaded: () => loads++ })
    assert.equal(storage.entries(0, 6, 1e6), 'pending')
    await takeAway(log)
    await settled()
    assert.equal(loads, 1)
    assert.equal(storage.entries(0, 6, 1e6), 'compacted')
    await log.close()
  }
})

test('boundaries are exact for appended batches, and epoch starts for older ones', async () => {
  const log = await filledLog()
  const { storage } = await storageOver(log)
  assert.deepEqual(
    [0, 2, 3, 5, 6, 9].map((position) => storage.boundaryAtOrBelow(position)),
    [0, 0, 3, 3, 6, 6],
  )
  log.append([dataBatch({ baseOffset: 6, epoch: 2, recordCount: 4 }), dataBatch({ baseOffset: 10, epoch: 2 })])
  storage.onAppended(10)
  storage.onAppended(11)
  assert.deepEqual(
    [10, 11].map((position) => storage.boundaryAtOrBelow(position)),
    [10, 11],
  )
  await log.close()
})

test('entries and terms below the log start are compacted', async () => {
  const log = await filledLog()
  await log.deleteTo(toOffset(3))
  const { storage } = await storageOver(log)
  assert.equal(storage.entries(0, 3, 100), 'compacted')
  assert.equal(storage.termAt(2), 'compacted')
  assert.equal(storage.termAt(3), 1)
  assert.deepEqual(storage.snapshot(), {
    position: 3,
    term: 1,
    confState: confStateOf([1]),
    confPosition: 0,
    data: null,
  })
  await log.close()
})
