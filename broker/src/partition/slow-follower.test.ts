/** A follower whose disk is slower than the writes holds a bounded number of bytes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'

const BATCH_BYTES = 100_000
const BATCH_COUNT = 40
const LIMIT_BYTES = 5 * BATCH_BYTES

/** Writes while the syncs of broker 3 hang. */
async function writeWithStalledFollower(persistBacklogBytesMax: number) {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], persistBacklogBytesMax })
  await set.awaitLeader([1])
  await set.produce(clientBatch('first'))
  await set.runUntilCaughtUp()
  const resumeSyncs = set.host(3).fileSystem.holdSyncs()
  for (let i = 0; i < BATCH_COUNT; i++) {
    assert.equal((await set.produce(clientBatch(`b${i}`, { valueBytes: BATCH_BYTES }))).kind, 'ok')
  }
  return { set, resumeSyncs, backlog: set.host(3).environment!.persistBacklog }
}

test('without a limit, the follower holds everything that the leader sends', async () => {
  const { backlog } = await writeWithStalledFollower(Number.POSITIVE_INFINITY)
  assert.ok(backlog.bytes > BATCH_COUNT * BATCH_BYTES)
})

test('the follower drops records above the limit, and catches up once its disk does', async () => {
  const { set, resumeSyncs, backlog } = await writeWithStalledFollower(LIMIT_BYTES)
  const { leaderEpoch } = set.at(1).bounds()
  await set.run(30_000)
  assert.ok(backlog.isFull && backlog.bytes < LIMIT_BYTES + 2 * BATCH_BYTES, `it holds ${backlog.bytes} bytes`)
  resumeSyncs()
  await set.runUntilCaughtUp()
  set.assertIdentical()
  assert.equal(set.at(3).bounds().leaderEpoch, leaderEpoch)
  assert.equal(backlog.bytes, 0)
})

test('the requests that wait for a hung disk are bounded even if they have no records', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], persistBacklogBytesMax: 10_000 })
  await set.awaitLeader([1])
  await set.produce(clientBatch('first'))
  await set.runUntilCaughtUp()
  const { leaderEpoch } = set.at(1).bounds()
  set.host(3).fileSystem.holdSyncs()
  await set.produce(clientBatch('second'))
  await set.run(60_000)
  const { bytes } = set.host(3).environment!.persistBacklog
  assert.ok(bytes >= 10_000 && bytes < 12_000, `it holds ${bytes} bytes`)
  assert.equal(set.at(1).bounds().leaderEpoch, leaderEpoch)
})

test('a partition makes progress while other partitions fill the backlog', async () => {
  const { set, resumeSyncs, backlog } = await writeWithStalledFollower(LIMIT_BYTES)
  backlog.add(LIMIT_BYTES)
  resumeSyncs()
  await set.runUntilCaughtUp()
  set.assertIdentical()
})

test('a replica whose disk fails leaves nothing in the backlog', async () => {
  const { set, resumeSyncs, backlog } = await writeWithStalledFollower(LIMIT_BYTES)
  set.host(3).fileSystem.shouldFail = () => true
  resumeSyncs()
  await set.until(() => backlog.bytes === 0, 'an empty backlog')
  assert.notEqual(set.at(3).bounds().logEndOffset, set.at(1).bounds().logEndOffset)
})
