import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatchSync, encodeEmptyBatch, iterateBatches, patchProducer } from '@stratalog/proto/records'
import { fixedSeeds } from '@stratalog/test-support'
import type { PartitionConfig } from '../config/partition-config.ts'
import { InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { keyedClientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { Partition } from './partition.ts'

const CONFIG: Partial<PartitionConfig> = {
  cleanupPolicy: 'compact',
  segmentBytesMax: 1_000,
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: 500,
}

function replicasOn(...brokerIds: number[]): ReplicaId[] {
  return brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))
}

function compact(partition: Partition, replicatedEnd: number): Promise<unknown> {
  const engine = new InlineCompactionEngine()
  const limits = { mapBytesMax: 1 << 16, throttle: async () => undefined }
  return partition.compaction.compact({ engine, replicatedEnd, ...limits })
}

/** The last value of every key, read from this replica, and the number of records read. */
async function stateOf(partition: Partition): Promise<{ values: Record<string, string>; recordCount: number }> {
  const values = new Map<string, string>()
  let recordCount = 0
  for (let next = 0; next < partition.lastStableOffset;) {
    const read = await partition.readCommitted(next, 5_000)
    for (const { position } of iterateBatches(read.bytes ?? Buffer.alloc(0))) {
      for (const { key, value } of decodeBatchSync(read.bytes!, position)) {
        recordCount++
        if (value === null) values.delete(key!.toString())
        else values.set(key!.toString(), value.toString())
      }
    }
    assert.ok(read.nextOffset > next, 'a read makes progress')
    next = read.nextOffset
  }
  const sorted = [...values].sort(([a], [b]) => (a < b ? -1 : 1))
  return { values: Object.fromEntries(sorted), recordCount }
}

/** The start offsets of the leader epochs in a replica's files, and the end of the last epoch. */
function epochsOf(set: ReplicaSet, brokerId: number): string[] {
  const headers = [...iterateBatches(set.logBytes(brokerId))].map(({ header }) => header)
  const firsts = headers.filter(({ leaderEpoch }, index) => leaderEpoch !== headers[index - 1]?.leaderEpoch)
  return [
    ...firsts.map(({ baseOffset, leaderEpoch }) => `${leaderEpoch}@${baseOffset}`),
    `${headers.at(-1)?.lastOffset}`,
  ]
}

async function put(set: ReplicaSet, key: string, value: string | null): Promise<void> {
  const outcome = await set.produce(keyedClientBatch([[key, value]]))
  assert.equal(outcome.kind, 'ok')
}

async function fill(set: ReplicaSet, count: number, label: string): Promise<void> {
  for (let index = 0; index < count; index++) await put(set, `${label} ${index % 3}`, '.'.repeat(100))
}

test('replicas that compact at different times, or never, have the same last values', async () => {
  for (const seed of fixedSeeds(3)) {
    const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], seed, config: CONFIG, tailBytes: 2_000 })
    const { random } = set
    await set.awaitLeader()
    let compactionCount = 0
    for (let index = 0; index < 120; index++) {
      if (set.leaderId === null) await set.awaitLeader()
      const value = random() < 0.25 ? null : `${index} ${'x'.repeat(Math.floor(random() * 150))}`
      await set.produce(keyedClientBatch([[`key ${Math.floor(random() * 8)}`, value]]))
      const brokerId = random() < 0.5 ? 1 : 2
      if (random() < 0.2 && set.host(brokerId).partition !== null) {
        const replicatedEnd = set.leaderId === null ? 0 : set.at(set.leaderId).compaction.replicatedEnd
        await compact(set.at(brokerId), replicatedEnd)
        compactionCount++
      }
      if (index % 30 === 29) {
        const crashed = index % 60 === 29 ? set.leaderId! : 2
        set.crash(crashed, { keep: 'random', seed: index })
        await set.run(3_000)
        await set.open(crashed)
        await set.awaitLeader()
      }
    }
    assert.ok(compactionCount > 8)
    await set.runUntilCaughtUp()
    const expected = await stateOf(set.at(3))
    for (const brokerId of [1, 2]) {
      await compact(set.at(brokerId), set.at(set.leaderId!).compaction.replicatedEnd)
      const state = await stateOf(set.at(brokerId))
      assert.deepEqual(state.values, expected.values, `broker ${brokerId}, seed ${seed}`)
      assert.ok(state.recordCount < expected.recordCount / 2, `${state.recordCount} of ${expected.recordCount}`)
      assert.deepEqual(epochsOf(set, brokerId), epochsOf(set, 3))
    }
    // A new replica gets the compacted log.
    await set.add(4)
    await set.until(() => set.at(set.leaderId!).reconcile(replicasOn(1, 2, 3, 4)) === 'done', 'the fourth')
    await set.runUntilCaughtUp()
    assert.deepEqual((await stateOf(set.at(4))).values, (await stateOf(set.at(3))).values)
    assert.deepEqual(epochsOf(set, 4), epochsOf(set, 3))
    assert.ok([...set.hosts.values()].every(({ lost }) => lost.length === 0))
    for (const partition of set.partitions) partition.checkInvariants()
    await set.close()
  }
})

test('a tombstone stays until every member has it', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: CONFIG })
  const leader = await set.awaitLeader()
  await put(set, 'k', 'v')
  await set.runUntilCaughtUp()
  const before = leader.compaction.replicatedEnd
  assert.equal(before, leader.bounds().logEndOffset)
  set.isolate(3)
  await put(set, 'k', null)
  await fill(set, 20, 'a')
  assert.equal(leader.compaction.replicatedEnd, before)
  assert.equal(set.at(2).compaction.replicatedEnd, 0, 'only the leader tracks the replicated end')
  await compact(leader, 0)
  await set.run(1_000)
  await compact(leader, leader.compaction.replicatedEnd)
  set.heal()
  await set.runUntilCaughtUp()
  const { values } = await stateOf(set.at(3))
  assert.equal('k' in values, false)
  // Now all members have it.
  await compact(leader, leader.compaction.replicatedEnd)
  assert.equal([...iterateBatches(set.logBytes(1))].filter(({ header }) => header.recordCount > 0).length < 10, true)
  assert.deepEqual((await stateOf(leader)).values, (await stateOf(set.at(3))).values)
  await set.close()
})

/** Learner 4 has the log up to `k=v`. The tombstone of k comes after it, and broker 2 is about to remove it. */
async function learnerBehind(): Promise<ReplicaSet> {
  // Followers get entries from the files, not from memory.
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: CONFIG, tailBytes: 0 })
  await set.awaitLeader([1])
  await put(set, 'k', 'v')
  await set.add(4)
  await set.until(() => set.at(1).reconcile(replicasOn(1, 2, 3), replicasOn(4)) === 'done', 'the learner')
  await set.runUntilCaughtUp()
  set.isolate(4)
  await put(set, 'k', null)
  await fill(set, 20, 'a')
  await set.run(500)
  await compact(set.at(2), 0)
  await set.run(1_000)
  return set
}

test('a learner is reported as lost if the next leader has removed tombstones that it needs', async () => {
  const set = await learnerBehind()
  // Simulates a response from a deposed leader that does not know the learner.
  await compact(set.at(2), set.at(2).bounds().logEndOffset)
  assert.equal(set.at(1).transferLeadership(2).kind, 'started')
  await set.awaitLeader([2])
  set.heal()
  await set.until(() => set.host(4).lost.length > 0, 'the report')
  const [lost] = set.host(4).lost
  assert.deepEqual([lost!.brokerId, lost!.generation, lost!.error.code], [4, 0, 'PARTITION_DAMAGED'])
  assert.match(lost!.error.message, /tombstones/)
  assert.equal(set.at(4).state().kind, 'unavailable')
  await set.close()
})

test('a learner is not reported if the leader has the tombstones, or sent it the whole log', async () => {
  const set = await learnerBehind()
  await compact(set.at(2), set.at(1).compaction.replicatedEnd)
  assert.equal(set.at(1).transferLeadership(2).kind, 'started')
  await set.awaitLeader([2])
  set.heal()
  await set.runUntilCaughtUp()
  assert.equal('k' in (await stateOf(set.at(4))).values, false)
  await compact(set.at(2), set.at(2).compaction.replicatedEnd)
  await set.add(5)
  await set.until(() => set.at(2).reconcile(replicasOn(1, 2, 3), replicasOn(4, 5)) === 'done', 'another learner')
  await set.runUntilCaughtUp()
  assert.equal('k' in (await stateOf(set.at(5))).values, false)
  assert.ok([...set.hosts.values()].every(({ lost }) => lost.length === 0))
  await set.close()
})

test('a voter from a disk snapshot is reported as lost if a new leader has removed tombstones that it needs', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: CONFIG, tailBytes: 0 })
  await set.awaitLeader([1])
  await put(set, 'k', 'v')
  await set.runUntilCaughtUp()
  await set.stop(3)
  const host = set.host(3)
  const snapshot = { fileSystem: host.fileSystem.crash({ keep: 'all' }), store: host.store.durableCopy() }
  await set.open(3)
  await put(set, 'k', null)
  await fill(set, 20, 'a')
  await set.runUntilCaughtUp()
  await compact(set.at(2), 0)
  await set.run(1_000)
  await compact(set.at(2), set.at(1).compaction.replicatedEnd)
  await set.stop(3)
  assert.equal(set.at(1).transferLeadership(2).kind, 'started')
  await set.awaitLeader([2])
  Object.assign(host, snapshot)
  await set.open(3)
  await set.until(() => host.lost.length > 0, 'the report')
  assert.match(host.lost[0]!.error.message, /tombstones/)
  assert.equal(set.at(3).state().kind, 'unavailable')
  await set.close()
})

test('a voter that lags during a restore accepts the batches of the backup that lack tombstones', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: CONFIG })
  await set.awaitLeader([1])
  await put(set, 'k', 'v')
  await set.runUntilCaughtUp()
  assert.equal(set.at(1).transferLeadership(2).kind, 'started')
  const leader = await set.awaitLeader([2])
  await set.runUntilCaughtUp()
  set.isolate(3)
  const startOffset = leader.bounds().logEndOffset
  const batches = encodeEmptyBatch(5, true)
  batches.writeBigInt64BE(BigInt(startOffset))
  const restored = leader.restore({ startOffset, endOffset: startOffset + 5, batches })
  await set.run(500)
  await restored
  set.heal()
  await set.runUntilCaughtUp()
  assert.ok([...set.hosts.values()].every(({ lost }) => lost.length === 0))
  await set.close()
})

const WRITE_COUNT = 40

/**
 * Learner 4 has part of a range that broker 2, the next leader, then merges. Simulates a response from a deposed leader
 * that does not know the learner.
 */
async function learnerWithinMerged(write: (set: ReplicaSet, index: number) => Promise<void>): Promise<ReplicaSet> {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: CONFIG, tailBytes: 0 })
  await set.awaitLeader([1])
  for (let index = 0; index < 7; index++) await write(set, index)
  await set.add(4)
  await set.until(() => set.at(1).reconcile(replicasOn(1, 2, 3), replicasOn(4)) === 'done', 'the learner')
  // A membership change ends a run of batches.
  for (let index = 7; index < 14; index++) await write(set, index)
  await set.runUntilCaughtUp()
  set.isolate(4)
  for (let index = 14; index < WRITE_COUNT; index++) await write(set, index)
  await set.run(500)
  for (let round = 0; round < 2; round++) {
    await compact(set.at(2), set.at(2).bounds().logEndOffset)
    await fill(set, 12, 'a')
    await set.run(500)
  }
  assert.equal(set.at(1).transferLeadership(2).kind, 'started')
  await set.awaitLeader([2])
  set.heal()
  return set
}

test('a learner continues within a batch that the next leader has merged', async () => {
  const set = await learnerWithinMerged((all, index) => put(all, 'k', `${index}`))
  const end = set.at(4).bounds().logEndOffset
  const merged = [...iterateBatches(set.logBytes(2))].find(({ header }) => header.lastOffset >= end)!.header
  assert.ok(merged.baseOffset < end, `${merged.baseOffset}..${merged.lastOffset} is split at ${end}`)
  await set.runUntilCaughtUp()
  assert.deepEqual((await stateOf(set.at(4))).values, (await stateOf(set.at(2))).values)
  assert.deepEqual(epochsOf(set, 4), epochsOf(set, 2))
  assert.ok([...set.hosts.values()].every(({ lost }) => lost.length === 0))
  await set.close()
})

test('a learner is reported as lost if the next leader has merged a marker that it needs', async () => {
  const set = await learnerWithinMerged(async (all, index) => {
    // The learner has the records of one transaction, but not its marker.
    const ending = { producerId: 7, producerEpoch: index - 1, nextEpoch: index, isCommit: true, coordinatorEpoch: 1 }
    let isEnded = index === 0
    if (!isEnded)
      void all
        .at(1)
        .transactions.end(ending)
        .then(() => (isEnded = true))
    await all.until(() => isEnded, 'the marker')
    if (index === WRITE_COUNT - 1) return
    const batch = keyedClientBatch([['k', `${index}`]])
    patchProducer(batch, { producerId: 7, producerEpoch: index, baseSequence: 0, transactional: true })
    assert.equal((await all.produce(batch)).kind, 'ok')
  })
  await set.until(() => set.host(4).lost.length > 0, 'the report')
  assert.equal(set.host(4).lost[0]!.brokerId, 4)
  await set.close()
})

test('compacted topics reject records without a key', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config: { cleanupPolicy: 'compact,delete' } })
  const partition = await set.awaitLeader()
  const keyless = (codec: 'none' | 'zstd' = 'none'): Buffer =>
    keyedClientBatch(
      [
        ['a', '1'],
        [null, '2'],
      ],
      codec,
    )
  for (const codec of ['none', 'zstd'] as const) {
    const outcome = await set.produce(keyless(codec))
    assert.ok(outcome.kind === 'error')
    assert.equal(outcome.error.code, 'INVALID_RECORD')
    assert.match(outcome.error.message, /record 1 of the batch has no key.*cleanup\.policy/)
    assert.equal(outcome.error.metadata['recordIndex'], '1')
  }
  assert.equal(partition.bounds().logEndOffset, 0)
  // Empty keys and tombstones are allowed.
  assert.equal((await set.produce(keyedClientBatch([['', null]]))).kind, 'ok')
  const broken = keyedClientBatch([['a', 'b'.repeat(100)]], 'zstd')
  broken.fill(0xee, 61)
  const { crc32c } = await import('@stratalog/proto/records')
  broken.writeUInt32BE(crc32c(broken, 21, broken.length), 17)
  const outcome = await set.produce(broken)
  assert.equal(outcome.kind === 'error' && outcome.error.code, 'INVALID_RECORD')
  await set.close()
})

test('cleanup.policy decides whether the log is compacted, and whether old segments are deleted', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config: { ...CONFIG, cleanupPolicy: 'delete' } })
  const partition = await set.awaitLeader()
  await fill(set, 40, 'a')
  assert.equal(partition.compaction.assess(), null)
  const { quietConfig } = await import('../testing/quiet-config.ts')
  partition.updateConfig(quietConfig({ ...CONFIG, minCleanableDirtyRatio: 1 }))
  assert.equal(partition.compaction.assess()?.isWorthwhile, true)
  await compact(partition, 0)
  assert.equal(partition.compaction.assess()?.isWorthwhile, false)
  // With cleanup.policy=compact, age and size do not matter.
  const kept = partition.bounds().logStartOffset
  partition.updateConfig(quietConfig({ ...CONFIG, retentionMs: 1, retentionBytes: 1 }))
  await set.run(10_000)
  await partition.enforceRetention()
  assert.equal(partition.bounds().logStartOffset, kept)
  partition.updateConfig(quietConfig({ ...CONFIG, cleanupPolicy: 'compact,delete', retentionMs: 1, retentionBytes: 1 }))
  await partition.enforceRetention()
  assert.ok(partition.bounds().logStartOffset > kept)
  await set.close()
})

test('maxTimestamp does not find records that compaction has removed', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config: CONFIG })
  const partition = await set.awaitLeader()
  const put = (key: string, timestamp: number) =>
    set.produce(keyedClientBatch([[key, '.'.repeat(300)]], 'none', timestamp))
  await put('a', 9_000)
  for (const timestamp of [1_000, 7_000, 2_000, 3_000]) await put('b', timestamp)
  await put('a', 5_000)
  for (let i = 0; i < 4; i++) await put('c', 100)
  assert.equal((await partition.maxTimestamp())?.offset, 0)
  await compact(partition, partition.committedEnd)
  const hit = await partition.maxTimestamp()
  assert.deepEqual([hit?.offset, hit?.timestamp], [5, 5_000])
  await set.close()
})

test('compaction keeps the last records of committed transactions, and stops before undecided ones', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config: CONFIG })
  let epoch = 0
  const write = async (key: string, value: string): Promise<void> => {
    const batch = keyedClientBatch([[key, value]])
    patchProducer(batch, { producerId: 7, producerEpoch: epoch, baseSequence: 0, transactional: true })
    assert.equal((await set.produce(batch)).kind, 'ok')
  }
  const end = async (isCommit: boolean): Promise<void> => {
    const ending = { producerId: 7, producerEpoch: epoch, nextEpoch: ++epoch, isCommit, coordinatorEpoch: 1 }
    await set.at(1).transactions.end(ending)
  }
  await write('a', 'first')
  await end(true)
  await write('a', 'aborted')
  await end(false)
  await fill(set, 20, 'b')
  await write('a', 'open')
  await fill(set, 20, 'c')
  await compact(set.at(1), set.at(1).compaction.replicatedEnd)
  const files = set.logBytes(1).toString('latin1')
  assert.ok(files.includes('first') && files.includes('open') && !files.includes('aborted'))
  const first = await stateOf(set.at(1))
  assert.equal(first.values['a'], 'first')
  await end(true)
  await fill(set, 20, 'd')
  await compact(set.at(1), set.at(1).compaction.replicatedEnd)
  assert.equal((await stateOf(set.at(1))).values['a'], 'open')
  assert.ok(!set.logBytes(1).toString('latin1').includes('first'))
  await set.close()
})

/** Standby 4 has `k=v`. While it is cut off, all voters remove that record and its tombstone. */
async function standbyBehind(): Promise<ReplicaSet> {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], standbyIds: [4], config: CONFIG, tailBytes: 0 })
  const leader = await set.awaitLeader([1])
  await put(set, 'k', 'v')
  await set.add(4)
  await set.until(() => leader.reconcile(replicasOn(1, 2, 3), replicasOn(4)) === 'done', 'the standby')
  await set.runUntilCaughtUp()
  set.isolate(4)
  await put(set, 'k', null)
  assert.equal(leader.compaction.replicatedEnd, set.at(4).committedEnd, 'a live standby is awaited')
  await fill(set, 20, 'a')
  for (let round = 0; round < 2; round++) {
    await set.run(1_000)
    for (const brokerId of [1, 2, 3]) await compact(set.at(brokerId), leader.compaction.replicatedEnd)
  }
  assert.equal(leader.compaction.replicatedEnd, leader.bounds().logEndOffset)
  return set
}

const DURING_OUTAGE: Record<string, (set: ReplicaSet) => Promise<unknown>> = {
  'under the same leader': (set) => put(set, 'other', 'v'),
  'after a leader change': (set) => set.stop(1).then(() => set.awaitLeader([2, 3])),
}

for (const [name, act] of Object.entries(DURING_OUTAGE)) {
  test(`a standby that missed a tombstone keeps its prefix and is rebuilt, ${name}`, async () => {
    const set = await standbyBehind()
    const standby = set.host(4)
    const prefix = set.logBytes(4)
    const lostIds = (): number[] => [...set.hosts.values()].flatMap(({ lost }) => lost.map(({ brokerId }) => brokerId))
    await act(set)
    assert.deepEqual(lostIds(), [])
    set.heal()
    await set.until(() => lostIds().includes(4), 'a report')
    await set.stop(4)
    await set.open(4)
    await set.run(3_000)
    const leader = await set.awaitLeader()
    assert.deepEqual(set.logBytes(4), prefix, 'a restart does not hide the missed tombstone')
    assert.equal(set.at(4).survey()?.condition, 'intact')
    assert.equal(leader.reconcile(replicasOn(4)), 'in-progress')
    await set.run(1_000)
    assert.equal(leader.members().voters.length, 3, 'it does not become a voter')

    await set.stop(4)
    standby.generation = 1
    await set.open(4)
    const hasOldCopy = (): boolean => standby.fileSystem.paths.some((path) => path.includes('.stale-g0'))
    set.onDeliver = (message) => message.type !== 'append' || !message.entries.some(({ base }) => base === 0)
    const rebuilt = [{ brokerId: 4, generation: 1 }]
    await set.until(() => leader.reconcile(replicasOn(1, 2, 3), rebuilt) === 'done', 'the new generation')
    await set.run(1_000)
    assert.ok(hasOldCopy())
    set.onDeliver = null
    await set.runUntilCaughtUp()
    assert.deepEqual((await stateOf(set.at(4))).values, (await stateOf(leader)).values)
    await set.until(() => !hasOldCopy(), 'the removal of the old copy')
    await set.close()
  })
}
