import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, filterBatch, iterateBatches, lastOffsetOf } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import { DEFAULT_LOG_CONFIG } from '../log/log-config.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { TailCacheBudget } from '../log/tail-cache.ts'
import { BufferPool, PooledMemory } from '../runtime/buffer-pool.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { clientBatch, keyedClientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { readRecordBatches } from './kafka-read-path.ts'
import type { Partition } from './partition.ts'
import { CONCURRENT_LOOKUPS_MAX } from './read-path.ts'

type Kind = 'data' | 'control' | 'emptied'

/** Batches of two offsets each, control batches of one. */
async function logOf(plan: readonly Kind[], tailBytes: number): Promise<PartitionLog> {
  const fileSystem = new FakeFileSystem()
  const log = await PartitionLog.open({
    directory: '/t-0',
    fileSystem,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    tailCacheBudget: new TailCacheBudget(tailBytes),
    clock: new ManualClock(),
  })
  let epoch = 1
  let next = 0
  for (const kind of plan) {
    if (kind === 'control') epoch++
    const data = dataBatch({ baseOffset: next, epoch, recordCount: 2 })
    const batch = kind === 'emptied' ? filterBatch(data, 0, () => false)! : data
    log.append([kind === 'control' ? leaderChangeBatch(next, epoch) : batch])
    next = log.logEndOffset
  }
  await log.flush()
  return log
}

test('property: a reader gets every batch with records once, nothing else, and arrives at the end', async () => {
  const kinds = fc.constantFrom<Kind>('data', 'data', 'control', 'emptied')
  const tailBytes = fc.constantFrom(0, 300, 1e6)
  await fc.assert(
    fc.property(fc.array(kinds, { maxLength: 20 }), fc.integer({ min: 1, max: 600 }), tailBytes, async (...args) => {
      const [plan, maxBytes] = args
      const log = await logOf(plan, args[2])
      const pool = new BufferPool({ clock: new ManualClock() })
      const expected: number[] = []
      let offset = 0
      for (const kind of plan) {
        if (kind === 'data') expected.push(offset)
        offset += kind === 'control' ? 1 : 2
      }
      const seen: number[] = []
      let next: Offset = toOffset(0)
      for (;;) {
        const memory = new PooledMemory(pool)
        const read = await readRecordBatches(log, next, log.logEndOffset, maxBytes, { memory })
        for (const chunk of read.chunks) {
          for (const { position, header } of iterateBatches(chunk)) {
            assert.ok(header.recordCount > 0 && !header.control)
            seen.push(baseOffsetOf(chunk, position))
          }
        }
        // The next read reuses this memory, which still has the old content.
        memory.release()
        if (read.chunks.length === 0) break
        assert.ok(read.nextOffset > next)
        next = toOffset(read.nextOffset)
      }
      assert.deepEqual(seen, expected)
      await log.close()
    }),
    { numRuns: 60 },
  )
})

test('a batch is skipped if its first records were deleted and the rest were compacted away', async () => {
  const log = await logOf([], 1e6)
  const whole = dataBatch({ baseOffset: 0, recordCount: 3 })
  log.append([filterBatch(whole, 0, ({ offset }) => offset === 0)!, dataBatch({ baseOffset: 3 })])
  log.deleteRecords(1)
  const { chunks } = await readRecordBatches(log, toOffset(1), log.logEndOffset, 10_000)
  assert.deepEqual(
    chunks.map((chunk) => [baseOffsetOf(chunk, 0), lastOffsetOf(chunk, 0)]),
    [[3, 3]],
  )
  await log.close()
})

async function handOver(set: ReplicaSet): Promise<Partition> {
  const before = set.leaderId!
  set.at(before).transferLeadership(before === 1 ? 2 : 1)
  await set.run(500)
  await set.awaitLeader()
  await set.runUntilCaughtUp()
  return set.at(set.leaderId!)
}

test('the end of an epoch is found although the records after it are deleted during the lookup', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  const firstEpoch = (await set.awaitLeader()).records.range().leaderEpoch
  await set.produce(clientBatch('a'))
  const leader = await handOver(set)
  for (let i = 0; i < 3; i++) await set.produce(clientBatch(`b${i}`))
  const { lookups } = set.host(set.leaderId!).environment!
  const gate = Promise.withResolvers<void>()
  for (let i = 0; i < CONCURRENT_LOOKUPS_MAX; i++) void lookups.run(() => gate.promise)
  const epochEnd = leader.records.endOfEpoch(firstEpoch)
  const deletion = leader.deleteRecords(4)
  await set.run(500)
  await deletion
  gate.resolve()
  assert.deepEqual(await epochEnd, { epoch: firstEpoch, endOffset: 4 })
  await set.close()
})

test('control batches are excluded at both ends of the range, and a reader may be positioned inside them', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  for (let i = 0; i < 3; i++) await set.produce(clientBatch(`a${i}`))
  const firstEpoch = set.at(set.leaderId!).records.range().leaderEpoch
  let leader = await handOver(set)
  const { highWatermark } = leader.bounds()
  assert.deepEqual([leader.records.range().start, leader.records.range().end], [0, 3])
  assert.equal(highWatermark, 4)
  for (const offset of [0, 3, 4]) assert.equal(await leader.records.positionError(offset), null)
  for (const offset of [-1, 5]) {
    const fault = leader.records.positionError(offset)
    await set.run(200)
    assert.equal((await fault)?.code, 'OFFSET_OUT_OF_RANGE')
  }
  assert.equal((await leader.records.read(4, 1_000)).nextOffset, 4)
  assert.deepEqual(await leader.records.endOfEpoch(firstEpoch), { epoch: firstEpoch, endOffset: 4 })
  await set.produce(clientBatch('b'))
  assert.deepEqual([leader.records.range().start, leader.records.range().end], [0, 5])
  assert.deepEqual(await leader.records.endOfEpoch(firstEpoch), { epoch: firstEpoch, endOffset: 4 })
  leader = await handOver(set)
  assert.equal(leader.records.range().end, 5)
  assert.equal(await leader.records.endOfEpoch(1_000), null)
  await set.close()
})

test('the range starts after the last deleted record, and an emptied log keeps the position of its readers', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  for (let i = 0; i < 3; i++) await set.produce(clientBatch(`a${i}`, { timestamp: set.clock.nowMs() }))
  let leader = await handOver(set)
  const deletion = leader.deleteRecords(null)
  await set.until(() => leader.bounds().logStartOffset === 3, 'the deletion')
  await deletion
  assert.deepEqual([leader.records.range().start, leader.records.range().end], [3, 3])
  leader = await handOver(set)
  for (const partition of set.partitions) await partition.enforceRetention()
  assert.ok(leader.bounds().readableFrom > 3)
  assert.deepEqual([leader.records.range().start, leader.records.range().end], [3, 3])
  assert.equal(await leader.records.positionError(3), null)
  const outcome = await set.produce(clientBatch('b'))
  assert.ok(outcome.kind === 'ok')
  const { start, end } = leader.records.range()
  assert.deepEqual([start, end], [3, outcome.baseOffset + 1])
  assert.equal(baseOffsetOf((await leader.records.read(3, 1_000)).chunks[0]!, 0), outcome.baseOffset)
  await set.close()
})

test('after compaction the end still follows a record', async () => {
  const config = {
    cleanupPolicy: 'compact',
    segmentBytesMax: 400,
    minCleanableDirtyRatio: 0,
    deleteRetentionMs: 0,
  } as const
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config, tailBytes: 0 })
  await set.awaitLeader()
  for (let i = 0; i < 12; i++) await set.produce(keyedClientBatch([['k', i === 11 ? null : `${i} ${'.'.repeat(90)}`]]))
  const leader = await handOver(set)
  for (let round = 0; round < 3; round++) {
    const engine = new InlineCompactionEngine()
    const { replicatedEnd } = leader.compaction
    await leader.compaction.compact({
      engine,
      replicatedEnd,
      mapBytesMax: 1 << 16,
      throttle: async () => undefined,
    })
    await set.run(200)
  }
  const { end } = leader.records.range()
  assert.equal(end, 12)
  const { chunks } = await leader.records.read(end - 1, 10_000)
  const last = [...iterateBatches(chunks.at(-1)!)].at(-1)!
  assert.equal(last.header.lastOffset, end - 1)
  await set.close()
})

test('a deposed leader that has not noticed never reports an offset as out of range', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('a'))
  const deposed = set.at(set.leaderId!)
  const { end, leaderEpoch } = deposed.records.range()
  set.isolate(set.leaderId!)
  const fault = deposed.records.positionError(end + 100)
  await set.run(1_500)
  assert.notEqual((await fault)?.code, 'OFFSET_OUT_OF_RANGE')
  assert.equal(deposed.records.fault(leaderEpoch + 5)?.code, 'UNKNOWN_LEADER_EPOCH')
  set.heal()
  await set.runUntilCaughtUp()
  const leader = set.at(set.leaderId!)
  assert.equal(leader.records.fault(leaderEpoch)?.code, 'FENCED_LEADER_EPOCH')
  assert.equal(leader.records.fault(), null)
  await set.close()
})
