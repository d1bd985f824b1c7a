import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { FOLLOWER_LAG_MS_MAX } from '../replication/follower-lag.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'

const BACK_TO_LEADER = 'NOT_LEADER_OR_FOLLOWER'

/** Broker 1 leads, and all have one record. */
async function start(t: TestContext): Promise<ReplicaSet> {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  t.after(() => set.close())
  await set.awaitLeader([1])
  await set.produce(clientBatch('a'))
  await set.runUntilCaughtUp()
  return set
}

/** Commits a batch without letting time pass, so that no heartbeat is sent. */
async function commitNow(set: ReplicaSet, batch: Buffer): Promise<void> {
  const end = set.at(1).records.range().end
  set.at(1).produce(batch, { acks: 'all', timeoutMs: 10_000 }, () => undefined)
  for (let round = 0; round < 20; round++) await set.deliver()
  assert.ok(set.at(1).records.range().end > end)
}

test('a follower that serves clients learns of each commit without a heartbeat, also after quiescence', async (t) => {
  const set = await start(t)
  const ends = () => [2, 3].map((brokerId) => set.at(brokerId).asFollower()!.range().end)
  await commitNow(set, clientBatch('b'))
  assert.deepEqual(ends(), [1, 1])
  set.at(1).announceCommitsTo(3)
  await set.deliver()
  assert.deepEqual(ends(), [1, 2])
  await set.run(5_000)
  await commitNow(set, clientBatch('c'))
  assert.deepEqual(ends(), [2, 3])
})

test('a follower withholds open transactions, and reports aborted ones', async (t) => {
  const set = await start(t)
  await set.produce(clientBatch('open', { producerId: 7, baseSequence: 0, transactional: true }))
  await set.runUntilCaughtUp()
  const follower = set.at(3).asFollower()!
  const read = () => follower.read(1, 1e6, { isolation: 'committed' })
  assert.deepEqual([follower.range().end, follower.range().stableEnd, (await read()).sizeBytes], [2, 1, 0])
  void set
    .at(1)
    .transactions.end({ producerId: 7, producerEpoch: 0, nextEpoch: 1, isCommit: false, coordinatorEpoch: 1 })
  await set.until(() => follower.hasRecordsAt(1, 'committed'), 'the abort')
  assert.deepEqual(
    (await read()).aborted.map(({ producerId, firstOffset }) => [producerId, firstOffset]),
    [[7, 1]],
  )
})

test('a follower compares epochs, and never reports an offset as out of range', async (t) => {
  const set = await start(t)
  await commitNow(set, clientBatch('b'))
  const follower = set.at(3).asFollower()!
  const { leaderEpoch } = follower.range()
  const faults = [-1, leaderEpoch, leaderEpoch - 1, leaderEpoch + 1].map((epoch) => follower.fault(epoch)?.code)
  assert.deepEqual(faults, [undefined, undefined, 'FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH'])
  const positions = await Promise.all([1, 2, 3, -1].map((offset) => follower.positionError(offset)))
  assert.deepEqual(
    positions.map((fault) => fault?.code),
    [undefined, 'OFFSET_NOT_AVAILABLE', BACK_TO_LEADER, BACK_TO_LEADER],
  )
  await assert.rejects(follower.read(3, 100), { code: BACK_TO_LEADER })
  await assert.rejects(follower.readData(3, 100), { code: BACK_TO_LEADER })
})

test('a follower whose disk hangs redirects clients, and the leader stops selecting it', async (t) => {
  const set = await start(t)
  assert.deepEqual(
    [set.at(1).readableFollowers(1), set.at(1).readableFollowers(2), set.at(2).readableFollowers(1)],
    [[2, 3], [], []],
  )
  const follower = set.at(3).asFollower()!
  const release = set.host(3).fileSystem.holdSyncs()
  await set.produce(clientBatch('b'))
  assert.equal(follower.fault(), null)
  await set.run(FOLLOWER_LAG_MS_MAX + 1_500)
  assert.deepEqual([follower.fault()?.code, set.at(1).readableFollowers(0)], [BACK_TO_LEADER, [2]])
  release()
  await set.runUntilCaughtUp()
  assert.deepEqual([follower.fault(), set.at(1).readableFollowers(0)], [null, [2, 3]])
})

test('a quiescent follower that is disconnected redirects clients to the leader', async (t) => {
  const set = await start(t)
  await set.run(5_000)
  set.isolate(3)
  await set.until(() => set.at(3).asFollower()!.fault() !== null, 'the loss of the connection', 10_000)
  assert.deepEqual([set.at(3).asFollower()!.fault(1000)?.code, set.at(1).readableFollowers(0)], [BACK_TO_LEADER, [2]])
})

test('a follower redirects its clients after an election, and when it is no longer a voter', async (t) => {
  const set = await start(t)
  const follower = set.at(3).asFollower()!
  set.at(1).transferLeadership(2)
  await set.awaitLeader([2])
  await set.runUntilCaughtUp()
  assert.deepEqual(
    [follower.fault()?.code, set.at(3).asFollower()!.fault(), set.at(2).asFollower()],
    [BACK_TO_LEADER, null, null],
  )
  const replicas = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  await set.until(() => set.at(2).reconcile(replicas.slice(0, 2), replicas.slice(2)) === 'done', 'the demotion')
  await set.runUntilCaughtUp()
  assert.deepEqual([set.at(3).asFollower()!.fault()?.code, set.at(2).readableFollowers(0)], [BACK_TO_LEADER, [1]])
})
