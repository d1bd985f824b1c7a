/** Partitions that acknowledge from memory (`flush.policy=replicated`) when hosts lose power. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { quietConfig } from '../testing/quiet-config.ts'
import { REPLICA_TOPIC_ID, ReplicaSet } from '../testing/replica-set.ts'
import { labelsIn } from '../testing/set-workload.ts'

const config = { flushPolicy: 'replicated' } as const

/** Three replicas with a batch on disk and one in memory, which broker 3 lacks. */
async function setWithLaggard(): Promise<{ set: ReplicaSet; release: () => void }> {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config })
  await set.awaitLeader()
  await set.produce(clientBatch('on disk'))
  await set.run(1000)
  set.isolate(3)
  const release = set.host(1).fileSystem.holdSyncs()
  set.host(2).fileSystem.holdSyncs()
  const outcome = await set.produce(clientBatch('in memory'))
  assert.equal(outcome.kind === 'ok' && outcome.durability, 'replicated')
  return { set, release }
}

async function labels(set: ReplicaSet): Promise<string[]> {
  return [...(await labelsIn(set.at(set.leaderId!))).values()]
}

test('a replica that has lost acknowledged records does not help to elect a leader without them', async () => {
  const { set, release } = await setWithLaggard()
  set.crash(2, { keep: 'none' })
  await set.open(2)
  assert.equal(set.at(2).bounds().logEndOffset, 1)
  set.heal()
  set.isolate(1)
  await set.run(10_000)
  assert.equal(set.leaderId === 2 || set.leaderId === 3, false, `${set.leaderId} leads`)
  set.heal()
  release()
  await set.awaitLeader()
  await set.runUntilCaughtUp()
  assert.deepEqual(await labels(set), ['on disk', 'in memory'])
  set.assertIdentical()
  assert.deepEqual(set.host(2).lost, [], 'it is not rebuilt')
  await set.close()
})

test('when all hosts lose power, the partition resumes with the longest log that is left', async () => {
  const { set } = await setWithLaggard()
  set.heal()
  await set.runUntilCaughtUp()
  for (const id of [1, 2, 3]) set.crash(id, id === 2 ? { keep: 'all' } : { keep: 'none' })
  for (const id of [1, 2, 3]) await set.open(id)
  await set.awaitLeader()
  assert.deepEqual(await labels(set), ['on disk', 'in memory'])
  for (const id of [1, 2, 3]) set.crash(id, { keep: 'none' })
  for (const id of [1, 2, 3]) await set.open(id)
  await set.awaitLeader()
  assert.equal((await set.produce(clientBatch('afterwards'))).kind, 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  assert.equal((await labels(set)).at(-1), 'afterwards')
  await set.close()
})

test('a partition without a leader for half a minute resumes without the host that may have a longer log', async () => {
  const { set } = await setWithLaggard()
  set.crash(2, { keep: 'none' })
  set.crash(1, null)
  set.heal()
  await set.open(2)
  await set.run(20_000)
  assert.equal(set.leaderId, null)
  await set.until(() => set.leaderId !== null, 'a leader', 30_000)
  assert.deepEqual(await labels(set), ['on disk'])
  await set.close()
})

test('a killed process has lost nothing, and its vote counts immediately', async () => {
  const { set } = await setWithLaggard()
  set.crash(2, null)
  set.crash(1, null)
  set.heal()
  await set.open(2)
  await set.awaitLeader([2, 3])
  assert.deepEqual(await labels(set), ['on disk', 'in memory'])
  await set.close()
})

test('a sole replica opens with the records that remain', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1], config })
  await set.awaitLeader()
  await set.produce(clientBatch('on disk'))
  await set.run(1000)
  set.host(1).fileSystem.holdSyncs()
  const outcome = await set.produce(clientBatch('in memory'))
  assert.equal(outcome.kind === 'ok' && outcome.durability, 'memory')
  set.crash(1, { keep: 'none' })
  await set.open(1)
  assert.equal(set.leaderId, 1)
  assert.deepEqual(await labels(set), ['on disk'])
  await set.close()
})

test('a change to the policy takes effect once the boot id is stored, and a clean stop clears it', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('a'))
  for (const id of [1, 2, 3]) set.at(id).updateConfig(quietConfig(config))
  await set.run(1000)
  const releases = [1, 2, 3].map((id) => set.host(id).fileSystem.holdSyncs())
  assert.equal((await set.produce(clientBatch('b'))).kind, 'ok')
  for (const release of releases) release()
  const key = raftGroupKey(REPLICA_TOPIC_ID, 0)
  const memoryBoots = () => [1, 2, 3].map((id) => set.host(id).environment!.groupStates.get(key)!.memoryBoot ?? null)
  assert.deepEqual(memoryBoots(), ['1', '1', '1'])
  await set.stop(3)
  await set.open(3)
  assert.equal(memoryBoots()[2], null)
  await set.close()
})
