import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder, readBatchHeader, recordCountOf } from '@stratalog/proto/records'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster } from '../../testing/memory-replicated-log.ts'
import {
  activeCoordinatorOf,
  CHECKPOINT_BYTES,
  commit,
  errorCodeOf,
  fetchOffsets,
  groupRowsOf,
  join,
  OFFSETS_TOPIC_ID,
  openReplica,
  TOPIC_ID,
  TOPICS,
} from '../../testing/offsets-partition.ts'
import { NO_TOPICS, topicsDelta } from '../consumer-groups/topic-catalog.ts'
import { appliedPositionRemovals, GroupRecordStore } from './group-record-store.ts'

test('a follower rejects requests; the leader responds once records are committed, also to reads', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const leader = await openReplica(cluster, 1, clock)
  const follower = await openReplica(cluster, 2, clock)
  assert.equal(await errorCodeOf(fetchOffsets(leader.partition)), 'NOT_COORDINATOR')
  cluster.elect(1)
  await settled()
  cluster.commitsManually = true
  const answered: string[] = []
  const note = (what: string) => () => answered.push(what)
  const committing = commit(leader.partition, 5).then(note('commit'))
  const reading = fetchOffsets(leader.partition).then(note('read'))
  const refused = errorCodeOf(
    activeCoordinatorOf(leader.partition).run('nobody', (shard, nowMs) => shard.deleteGroup('nobody', nowMs)),
  ).then(note('refusal'))
  await settled()
  assert.deepEqual(answered, [])
  cluster.commit()
  await Promise.all([committing, reading, refused])
  assert.equal(answered.length, 3)
  assert.deepEqual(await fetchOffsets(leader.partition), [5])
  assert.equal(await errorCodeOf(fetchOffsets(follower.partition)), 'NOT_COORDINATOR')
})

for (const isDeleted of [true, false]) {
  const outcome = isDeleted ? 'removes the offsets of a deleted topic' : 'keeps the offsets of a new topic'
  test(`a new coordinator waits for current metadata, then ${outcome}`, async () => {
    const cluster = new MemoryLogCluster()
    const clock = new ManualClock()
    const barrier = Promise.withResolvers<void>()
    const attempts = [() => Promise.reject(new StratalogError('REQUEST_TIMED_OUT')), () => barrier.promise]
    const first = await openReplica(cluster, 1, clock)
    const second = await openReplica(cluster, 2, clock, {
      topics: NO_TOPICS,
      catchUpMetadata: () => attempts.shift()!(),
    })
    cluster.elect(1)
    await settled()
    await commit(first.partition, 5)
    cluster.elect(2)
    await settled()
    await clock.advance(1000)
    assert.equal(attempts.length, 0)
    assert.deepEqual(await fetchOffsets(second.partition), [5])
    if (!isDeleted) activeCoordinatorOf(second.partition).topicsChanged(topicsDelta(NO_TOPICS, TOPICS))
    barrier.resolve()
    await settled()
    assert.deepEqual(await fetchOffsets(second.partition), isDeleted ? [] : [5])
  })
}

test('a failover discards uncommitted records and keeps committed ones', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const first = await openReplica(cluster, 1, clock)
  const second = await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  const { memberEpoch, assignment } = await join(first.partition)
  assert.deepEqual([...assignment!], [[TOPIC_ID, [0, 1]]])
  await commit(first.partition, 5)
  cluster.commitsManually = true
  const lost = errorCodeOf(commit(first.partition, 6))
  const alsoRead = errorCodeOf(fetchOffsets(first.partition))
  await settled()
  cluster.commitsManually = false
  cluster.elect(2)
  assert.equal(await lost, 'NOT_COORDINATOR')
  assert.equal(await alsoRead, 'NOT_COORDINATOR')
  await settled()
  assert.equal(await errorCodeOf(fetchOffsets(first.partition)), 'NOT_COORDINATOR')
  assert.deepEqual(await fetchOffsets(second.partition), [5])
  const description = await activeCoordinatorOf(second.partition).run('g', (shard, nowMs) => {
    const response = shard.describe('g', nowMs)
    return response instanceof StratalogError ? response : { records: [], response, wakes: [], events: [] }
  })
  assert.deepEqual(
    description.members.map((member) => [member.memberId, member.memberEpoch]),
    [['m', memberEpoch]],
  )
  cluster.elect(1)
  await settled()
  assert.deepEqual(await fetchOffsets(first.partition), [5])
})

test('after a rejected batch the groups are reloaded from the committed log', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition, log, warnings } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  await commit(partition, 5)
  cluster.commitsManually = true
  const underWay = errorCodeOf(commit(partition, 6))
  await settled()
  log.appendFault = new StratalogError('DISK_FULL')
  const refused = errorCodeOf(commit(partition, 7))
  // It waits briefly for the commit in flight.
  await clock.advance(100)
  assert.equal(await refused, 'DISK_FULL')
  assert.equal(await underWay, 'DISK_FULL')
  assert.equal(await errorCodeOf(fetchOffsets(partition)), 'COORDINATOR_LOAD_IN_PROGRESS', 'it still leads')
  assert.deepEqual(warnings, ['group records were not committed; reloading the state'])
  log.appendFault = null
  await clock.advance(200)
  assert.equal(await errorCodeOf(fetchOffsets(partition)), 'COORDINATOR_LOAD_IN_PROGRESS')
  cluster.commitsManually = false
  cluster.commit()
  await settled()
  assert.deepEqual(await fetchOffsets(partition), [6], 'the write in flight was committed after all')
})

test('recovery from a store crash at any point yields the same rows', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition, store } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  for (let i = 0; i < 5; i++) {
    await join(partition, `g-${i}`)
    await commit(partition, i)
    await settled()
  }
  await commit(partition, 1, 'gone')
  await activeCoordinatorOf(partition).run('gone', (shard, nowMs) => shard.deleteGroup('gone', nowMs))
  await settled()
  const expected = await groupRowsOf(store)
  assert.ok(expected.size > 20)
  for (let kept = 0; kept <= 1; kept += 0.1) {
    const crashed = store.durableCopy().crash(kept)
    const again = await openReplica(cluster, 2, clock, { store: crashed })
    assert.deepEqual(await groupRowsOf(crashed), expected, `with ${kept} of the batches`)
    await again.partition.close()
  }
})

test('committed records are applied in batches, and immediately for a new leader', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const [leader, follower] = await Promise.all([1, 2].map((id) => openReplica(cluster, id, clock, { applyMs: 100 })))
  cluster.elect(1)
  await settled()
  const before = follower!.store.batchCount
  for (let offset = 0; offset < 5; offset++) await commit(leader!.partition, offset)
  await clock.advance(90)
  assert.equal(follower!.store.batchCount, before)
  await clock.advance(20)
  assert.equal(follower!.store.batchCount, before + 1)
  await commit(leader!.partition, 6)
  cluster.elect(2)
  await settled()
  assert.deepEqual(await fetchOffsets(follower!.partition), [6])
})

test('rows lost in a crash are rebuilt from the log', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition, store } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  for (let i = 0; i < 3; i++) {
    await join(partition, `g-${i}`)
    await settled()
  }
  const expected = await groupRowsOf(store)
  await partition.close()
  const crashed = store.kill()
  // An earlier write is lost, but the position of a later one survives.
  await crashed.batch([{ kind: 'delete', key: [...expected.keys()][0]! }], { sync: true })
  await crashed.batch(await appliedPositionRemovals(crashed), { sync: true })
  const again = await openReplica(cluster, 2, clock, { store: crashed })
  assert.deepEqual(await groupRowsOf(crashed), expected)
  await again.partition.close()
})

test('a group that is deleted and re-created in one batch has only its new state', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition, store } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  await commit(partition, 5)
  await settled()
  cluster.commitsManually = true
  const work = [
    activeCoordinatorOf(partition).run('h', (shard, nowMs) => shard.deleteGroup('h', nowMs)),
    join(partition, 'h'),
    activeCoordinatorOf(partition).run('h', (shard) => shard.offsets.fetch('h', null, null)),
  ]
  await settled()
  cluster.commitsManually = false
  cluster.commit()
  await Promise.all(work)
  await settled()
  const rows = [...(await groupRowsOf(store)).keys()].map((key) => key.split('/g/')[1])
  const group = Buffer.from('h').toString('hex')
  const member = Buffer.from('m').toString('hex')
  assert.deepEqual(rows, [`${group}/0`, `${group}/1/${member}`, `${group}/2/${member}`, `${group}/3/${member}`])
})

test('a checkpoint lets the log be trimmed; a replica that begins at the new start has the same rows', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const leader = await openReplica(cluster, 1, clock, { checkpointBytesMin: CHECKPOINT_BYTES })
  const stale = await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  await join(leader.partition, 'kept')
  await commit(leader.partition, 1, 'dropped')
  await settled()
  stale.log.setBehind(true)
  await activeCoordinatorOf(leader.partition).run('dropped', (shard, nowMs) => shard.deleteGroup('dropped', nowMs))
  for (let offset = 1; leader.log.localStartOffset === 0 && offset < 5000; offset++) {
    await commit(leader.partition, offset)
    if (offset % 20 === 0) await settled()
  }
  await settled()
  const { localStartOffset } = leader.log
  assert.ok(localStartOffset > 0, 'the log is trimmed')
  assert.ok(cluster.batches.some((batch) => readBatchHeader(batch, 0).baseOffset === localStartOffset))
  const expected = await groupRowsOf(leader.store)
  const fresh = await openReplica(cluster, 3, clock, {
    log: Object.assign(cluster.replica(3), { localStartOffset }),
  })
  assert.deepEqual(await groupRowsOf(fresh.store), expected)
  // The replica that was offline still has a deleted group, and the log no longer records the deletion.
  assert.ok(
    [...(await groupRowsOf(stale.store)).keys()].some((key) => key.includes(Buffer.from('dropped').toString('hex'))),
  )
  stale.log.localStartOffset = localStartOffset
  stale.log.setBehind(false)
  await settled()
  assert.deepEqual(await groupRowsOf(stale.store), expected)
})

test('an incomplete checkpoint is ignored', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const first = await openReplica(cluster, 1, clock, { checkpointBytesMin: CHECKPOINT_BYTES })
  const second = await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  const groupCount = 3000
  await Promise.all(Array.from({ length: groupCount }, (_, i) => commit(first.partition, 1, `group-${i}`)))
  const append = first.log.append.bind(first.log)
  let hasBegun = false
  // Only the first part of the checkpoint reaches the log.
  first.log.append = (batch) => {
    if (hasBegun) return { position: null, committed: new Promise(() => undefined) }
    hasBegun = recordCountOf(batch, 0) >= 2000
    return append(batch)
  }
  for (let offset = 2; !hasBegun; offset++) {
    const names = Array.from({ length: 1000 }, (_, i) => `group-${i}`)
    await Promise.race([
      Promise.all(names.map((name) => commit(first.partition, offset, name))),
      settled().then(() => settled()),
    ])
  }
  cluster.elect(2, 'kept')
  await settled()
  const position = await new GroupRecordStore(second.store, OFFSETS_TOPIC_ID, 0).position()
  assert.ok(position?.begun, 'the begin mark was applied')
  assert.equal(position.neededFrom, 0)
  assert.equal(second.log.localStartOffset, 0)
  assert.equal(activeCoordinatorOf(second.partition).shard.list().length, groupCount)
})

test('an invalid record stops the partition and is reported', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition, warnings } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  const builder = new RecordBatchBuilder()
  builder.append({ key: Buffer.from('what'), value: null })
  cluster.append(builder.buildSync())
  await settled()
  assert.equal(await errorCodeOf(fetchOffsets(partition)), 'STORAGE_ERROR')
  assert.match(partition.problem!, /the group coordinator of __consumer_offsets-0 has failed/)
  assert.deepEqual(warnings, ['the group coordinator of a partition has failed permanently'])
})

test('a temporary disk read error loses no groups', async () => {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const first = await openReplica(cluster, 1, clock)
  const second = await openReplica(cluster, 2, clock)
  cluster.elect(1)
  await settled()
  second.log.readFault = new StratalogError('STORAGE_ERROR')
  await commit(first.partition, 5)
  cluster.elect(2)
  await clock.advance(5000)
  assert.equal(await errorCodeOf(fetchOffsets(second.partition)), 'COORDINATOR_LOAD_IN_PROGRESS')
  assert.deepEqual(second.warnings, ['cannot read the group log; retrying'])
  second.log.readFault = null
  await clock.advance(1000)
  assert.deepEqual(await fetchOffsets(second.partition), [5])
})
