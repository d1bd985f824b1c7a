import assert from 'node:assert/strict'
import { test } from 'node:test'
import { turn } from '@stratalog/test-support/manual-clock'
import { nodeOfReplica, type ReplicaId } from '../replication/raft-ids.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { labelsIn } from '../testing/set-workload.ts'

function replicasOn(...brokerIds: number[]): ReplicaId[] {
  return brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))
}

async function reconciled(
  set: ReplicaSet,
  target: readonly ReplicaId[],
  learners: readonly ReplicaId[] = [],
): Promise<void> {
  const isDone = (): boolean => set.leaderId !== null && set.at(set.leaderId).reconcile(target, learners) === 'done'
  await set.until(isDone, `members ${JSON.stringify(target)}`)
}

async function filledSet(brokerIds: readonly number[], batchCount = 20): Promise<ReplicaSet> {
  const set = await ReplicaSet.start({ brokerIds })
  await set.awaitLeader()
  for (let i = 0; i < batchCount; i++) await set.produce(clientBatch(`b${i}`))
  return set
}

test('a partition of one replica grows to three, and shrinks again', async () => {
  const set = await filledSet([1])
  await set.add(2)
  await set.add(3)
  await reconciled(set, replicasOn(1, 2, 3))
  assert.deepEqual(set.at(1).members().voters, [1, 2, 3])
  assert.equal((await set.produce(clientBatch('by three'))).kind, 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await reconciled(set, replicasOn(1))
  await set.run(1_000)
  for (const brokerId of [2, 3]) {
    set.crash(brokerId, { keep: 'none' })
    set.hosts.delete(brokerId)
  }
  assert.equal((await set.produce(clientBatch('alone again'))).kind, 'ok')
  await set.close()
})

test('all replicas are replaced in one change, the leader included, with no pause of an election timeout', async () => {
  const set = await filledSet([1, 2, 3])
  for (const brokerId of [4, 5, 6]) await set.add(brokerId)
  const isOut = (): boolean => !set.at(4).members().voters.includes(1) && set.at(4).members().voters.includes(4)
  await set.until(() => {
    set.partitions.map((partition) => partition.reconcile(replicasOn(4, 5, 6)))
    return isOut()
  }, 'the new members')
  const before = set.clock.nowMs()
  await set.awaitLeader([4, 5, 6])
  assert.ok(set.clock.nowMs() - before <= 300, `${set.clock.nowMs() - before} ms without a leader`)
  for (const brokerId of [1, 2, 3]) {
    await set.stop(brokerId)
    set.hosts.delete(brokerId)
  }
  assert.equal((await set.produce(clientBatch('new'))).kind, 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  assert.equal((await labelsIn(set.at(4))).size, 21)
  await set.close()
})

test('a leader that is removed first transfers leadership to a voter that stays', async () => {
  const set = await filledSet([1, 2, 3])
  assert.equal(set.leaderId, 1)
  await set.add(4)
  await set.until(
    () => set.leaderId !== null && set.at(set.leaderId).reconcile(replicasOn(2, 3, 4)) === 'done',
    'the change',
  )
  assert.ok(set.leaderId !== 1)
  assert.deepEqual(set.at(2).members().voters, [2, 3, 4])
  await set.close()
})

test('learners do not vote, and learn what is committed', async () => {
  const set = await filledSet([1, 2, 3])
  await set.add(4)
  await set.add(5)
  await reconciled(set, replicasOn(1, 2, 3), replicasOn(4, 5))
  assert.deepEqual(set.at(1).members().learners, [4, 5])
  await set.runUntilCaughtUp()
  assert.equal(set.at(4).committedEnd, set.at(1).committedEnd)
  for (const brokerId of [2, 3]) {
    set.isolate(brokerId)
    set.at(1).peerLost(brokerId)
  }
  await set.run(5_000)
  assert.equal(set.leaderId, null, 'one voter and two learners are no majority')
  set.heal()
  await set.awaitLeader()
  // One voter becomes a learner, one learner becomes a voter, and the other is removed.
  await reconciled(set, replicasOn(1, 2, 4), replicasOn(3))
  assert.deepEqual([set.at(1).members().voters, set.at(1).members().learners], [[1, 2, 4], [3]])
  await set.close()
})

test('an unresponsive learner does not become a voter, and no voter is removed meanwhile', async () => {
  const set = await filledSet([1, 2, 3])
  await set.add(4)
  set.isolate(4)
  for (let i = 0; i < 50; i++) {
    assert.equal(set.at(1).reconcile(replicasOn(1, 2, 4)), 'in-progress')
    await set.run(100)
  }
  assert.deepEqual([set.at(1).members().voters, set.at(1).members().learners], [[1, 2, 3], [4]])
  const joining = set
    .at(1)
    .replicaStates()
    .find(({ nodeId }) => nodeId === 4)
  assert.deepEqual([joining?.role, joining?.isLive, joining?.isCaughtUp], ['learner', false, false])
  set.heal()
  await reconciled(set, replicasOn(1, 2, 4))
  await set.close()
})

test('voters are not removed while too few of the others respond', async () => {
  const set = await filledSet([1, 2, 3])
  set.crash(3, { keep: 'none' })
  await set.run(3_000)
  assert.equal(set.at(1).reconcile(replicasOn(1, 3)), 'in-progress')
  await set.run(1_000)
  assert.deepEqual(set.at(1).members().voters, [1, 2, 3])
  await set.open(3)
  await set.runUntilCaughtUp()
  await reconciled(set, replicasOn(1, 3))
  await set.close()
})

test('a membership change continues after all brokers restart at any step of it', async () => {
  let finishedBefore = 0
  for (let rounds = 0; finishedBefore < 3; rounds++) {
    const set = await filledSet([1, 2, 3], 6)
    await set.add(4)
    let isDone = false
    for (let i = 0; i < rounds && !isDone; i++) {
      isDone = set.leaderId !== null && set.at(set.leaderId).reconcile(replicasOn(4, 2, 3)) === 'done'
      await set.deliverOnce()
      if (i % 5 === 4) await set.clock.advance(100, set.settle)
    }
    if (isDone) finishedBefore++
    for (const brokerId of [1, 2, 3, 4]) {
      if (rounds % 3 === 0) await set.stop(brokerId)
      else set.crash(brokerId, rounds % 3 === 1 ? { keep: 'none' } : null)
    }
    for (const brokerId of [1, 2, 3, 4]) await set.open(brokerId)
    await reconciled(set, replicasOn(4, 2, 3))
    await set.produce(clientBatch('after'))
    set.crash(1, { keep: 'none' })
    set.hosts.delete(1)
    await set.runUntilCaughtUp()
    set.assertIdentical()
    assert.deepEqual(set.at(4).members().voters, [2, 3, 4])
    await set.close()
  }
})

test('membership changes are the same bytes in all logs, and are not shown to readers', async () => {
  const set = await filledSet([1, 2, 3], 2)
  await set.add(4)
  await reconciled(set, replicasOn(1, 2, 4))
  await set.stop(3)
  set.hosts.delete(3)
  await set.produce(clientBatch('after'))
  await set.runUntilCaughtUp()
  set.assertIdentical()
  assert.deepEqual([...(await labelsIn(set.at(4))).values()], ['b0', 'b1', 'after'])
  assert.ok(set.at(4).bounds().logEndOffset > 3)
  assert.equal(
    set
      .at(1)
      .describe()
      .members.voters.includes(nodeOfReplica({ brokerId: 4, generation: 0 })),
    true,
  )
  await set.close()
})

test('a new replica catches up within the byte limit', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], tailBytes: 0, catchUpBytesPerSecond: 200_000 })
  await set.awaitLeader()
  for (let i = 0; i < 40; i++) await set.produce(clientBatch(`b${i}`, { valueBytes: 50_000 }))
  await set.runUntilCaughtUp()
  const before = set.clock.nowMs()
  await set.add(4)
  await reconciled(set, replicasOn(1, 2, 3), replicasOn(4))
  await set.until(() => set.at(4).bounds().logEndOffset >= 40, 'the replica')
  const tookMs = set.clock.nowMs() - before
  assert.ok(tookMs > 6_000 && tookMs < 15_000, `2 MB at 200 kB/s took ${tookMs} ms`)
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await set.close()
})

test('a leader that has just started does not consider a lagging replica caught up', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], tailBytes: 0, catchUpBytesPerSecond: 200_000 })
  await set.awaitLeader()
  for (let i = 0; i < 20; i++) await set.produce(clientBatch(`b${i}`, { valueBytes: 150_000 }))
  await set.add(2)
  await reconciled(set, replicasOn(1), replicasOn(2))
  await set.stop(1)
  await set.open(1)
  assert.equal(set.leaderId, 1)
  for (let i = 0; i < 30; i++) {
    set.at(1).reconcile(replicasOn(1, 2))
    await set.run(100)
  }
  assert.deepEqual(set.at(1).members().voters, [1])
  await reconciled(set, replicasOn(1, 2))
  assert.ok(set.at(2).bounds().logEndOffset >= 20)
  await set.close()
})

test('quiescent replicas stay live while the group waits for a new one', async () => {
  const set = await filledSet([1, 2, 3])
  await set.add(4)
  set.isolate(4)
  assert.equal(set.at(1).reconcile(replicasOn(1, 2, 4)), 'in-progress')
  await set.run(1_000)
  set.at(1).peerLost(4)
  for (let i = 0; i < 50; i++) {
    await set.run(200)
    assert.equal(set.at(1).reconcile(replicasOn(1, 2, 4)), 'in-progress')
  }
  const live = set
    .at(1)
    .replicaStates()
    .filter(({ isLive }) => isLive)
  assert.deepEqual(live.map(({ nodeId }) => nodeId).sort(), [1, 2, 3])
  await set.close()
})

test('a quiescent replica stays live while another one repeatedly disconnects and reconnects', async () => {
  const set = await filledSet([1, 2, 3])
  await set.run(3_000)
  const { groups } = set.host(1).environment!
  for (let i = 0; i < 30; i++) {
    groups.peerLost(3)
    groups.peerUp(3)
    // The response arrives after a tick.
    await set.clock.advance(100, turn)
    await set.deliver()
  }
  await set.run(1_000)
  const live = set
    .at(1)
    .replicaStates()
    .filter(({ isLive }) => isLive)
  assert.equal(live.length, 3)
  await set.close()
})

test('a leader whose log was truncated considers matching replicas caught up, even if all are quiescent', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader([1])
  await set.produce(clientBatch('first'))
  set.isolate(1)
  for (let i = 0; i < 5; i++) set.send(clientBatch(`lost ${i}`), () => undefined, 'all', 1)
  await set.awaitLeader([2, 3])
  await set.run(3000)
  set.heal()
  await set.runUntilCaughtUp()
  set.at(set.leaderId!).transferLeadership(1)
  await set.awaitLeader([1])
  await set.run(5000)
  const states = set.at(1).replicaStates()
  assert.deepEqual(
    states.map(({ isLive, isCaughtUp }) => [isLive, isCaughtUp]),
    [1, 2, 3].map(() => [true, true]),
  )
  await set.close()
})

test('a new replica is not promoted before it has the records that were written just before an idle period', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], tailBytes: 0, catchUpBytesPerSecond: 200_000 })
  const leader = await set.awaitLeader()
  for (let i = 0; i < 20; i++) await set.produce(clientBatch(`b${i}`, { valueBytes: 150_000 }))
  await set.run(15_000)
  const { logEndOffset } = leader.bounds()
  await set.add(4)
  await reconciled(set, replicasOn(1, 2, 3, 4))
  assert.ok(set.at(4).bounds().logEndOffset >= logEndOffset)
  await set.close()
})
