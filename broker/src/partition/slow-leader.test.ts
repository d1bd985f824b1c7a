/** A leader whose disk is slower than those of its followers, and a replica whose broker has a disk fault. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readBatchHeader } from '@stratalog/proto/records'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet, type ReplicaSetOptions } from '../testing/replica-set.ts'
import type { ProduceOutcome } from './produce-outcome.ts'

const MIB = 1024 * 1024

/** Starts a group whose leader, broker 1, completes no more syncs. */
async function withHungLeader(options: Partial<ReplicaSetOptions> = {}) {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], ...options })
  await set.awaitLeader([1])
  await set.produce(clientBatch('first'))
  await set.runUntilCaughtUp()
  const syncedEnd = set.at(1).committedEnd
  return { set, syncedEnd, resumeSyncs: set.host(1).fileSystem.holdSyncs() }
}

/** Sends batches and lets two seconds pass. The list grows as responses arrive. */
async function outcomesOf(set: ReplicaSet, count: number, valueBytes = 0): Promise<ProduceOutcome[]> {
  const outcomes: ProduceOutcome[] = []
  for (let index = 0; index < count; index++) {
    set.send(clientBatch(`b${index}`, { valueBytes }), (outcome) => outcomes.push(outcome))
    await set.deliver()
  }
  await set.run(2000)
  return outcomes
}

const durabilityOf = (outcome: ProduceOutcome): string =>
  outcome.kind === 'ok' ? outcome.durability : outcome.error.code

test('the syncs of both followers acknowledge a batch as fsynced, and readers get it', async () => {
  const { set, syncedEnd } = await withHungLeader()
  assert.deepEqual((await outcomesOf(set, 3)).map(durabilityOf), ['fsynced', 'fsynced', 'fsynced'])
  const leader = set.at(1)
  const { chunks } = await leader.read(syncedEnd + 2, MIB)
  assert.equal(readBatchHeader(chunks[0]!, 0).baseOffset, syncedEnd + 2)
  assert.equal(leader.committedEnd, syncedEnd, 'derived state must stay behind the disk')
})

test('a batch with acks=leader waits no longer than one with acks=all', async () => {
  const { set } = await withHungLeader()
  await set.produce(clientBatch('in the sync that hangs'))
  assert.equal(durabilityOf(await set.produce(clientBatch('not written'), 'leader')), 'memory')
})

test('the leader does not count itself before its own sync', async () => {
  const { set, resumeSyncs } = await withHungLeader()
  set.host(2).fileSystem.holdSyncs()
  const outcomes = await outcomesOf(set, 1)
  assert.equal(outcomes.length, 0)
  resumeSyncs()
  await set.until(() => outcomes.length === 1, 'the response')
  assert.deepEqual(outcomes.map(durabilityOf), ['fsynced'])
})

test('the leader of an internal topic waits for its own sync', async () => {
  const { set } = await withHungLeader({ acknowledgesAheadOfDisk: false })
  assert.equal((await outcomesOf(set, 1)).length, 0)
})

test('the lead over the disk is bounded for each log', async () => {
  const { set, resumeSyncs } = await withHungLeader()
  const outcomes = await outcomesOf(set, 40, MIB / 2)
  assert.equal(outcomes.length, 32)
  resumeSyncs()
  await set.until(() => outcomes.length === 40, 'the other responses')
  assert.deepEqual(new Set(outcomes.map(durabilityOf)), new Set(['fsynced']))
})

test('the lead over the disk is bounded for the broker', async () => {
  const { set } = await withHungLeader({ persistBacklogBytesMax: 550_000 })
  assert.equal((await outcomesOf(set, 10, 100_000)).length, 5)
})

test('the high watermark does not pass a membership change that the leader has not stored', async () => {
  const { set, syncedEnd, resumeSyncs } = await withHungLeader()
  await set.add(4)
  const replicas = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  set.at(1).reconcile(replicas, [{ brokerId: 4, generation: 0 }])
  const outcomes = await outcomesOf(set, 1)
  assert.equal(set.at(1).bounds().highWatermark, syncedEnd)
  resumeSyncs()
  await set.until(() => outcomes.length === 1, 'the response')
})

test('a leader that restarts with less than it has acknowledged is not elected, and catches up', async () => {
  const { set, syncedEnd } = await withHungLeader()
  assert.equal((await outcomesOf(set, 3)).length, 3)
  set.crash(1, { keep: 'none' })
  await set.open(1)
  assert.equal(set.at(1).bounds().logEndOffset, syncedEnd)
  await set.awaitLeader([2, 3])
  await set.runUntilCaughtUp()
  set.assertIdentical()
  assert.equal(set.at(1).bounds().visibleEnd, syncedEnd + 3)
  assert.deepEqual(set.host(1).lost, [])
})

for (const faultyId of [2, 3]) {
  test(`broker ${faultyId} with a disk fault leaves the election to the other one`, async () => {
    const { set } = await withHungLeader()
    set.diskFaultIds.add(faultyId)
    set.crash(1, null)
    await set.awaitLeader([2, 3])
    assert.equal(set.leaderId, 5 - faultyId)
  })
}

test('a broker with a disk fault is elected if no other has the whole log', async () => {
  const { set, resumeSyncs } = await withHungLeader()
  resumeSyncs()
  set.cut(1, 3)
  await set.produce(clientBatch('only on 1 and 2'))
  set.diskFaultIds.add(2)
  set.crash(1, null)
  await set.awaitLeader([2, 3])
  assert.equal(set.leaderId, 2)
})
