import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { labelsIn } from '../testing/set-workload.ts'

test('a follower serves records that are committed and on its own disk, and reports new ones', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('a'))
  await set.runUntilCaughtUp()
  assert.deepEqual([...(await labelsIn(set.at(3))).values()], ['a'])
  let callCount = 0
  set.at(3).onAdvance(() => callCount++)
  const release = set.host(3).fileSystem.holdSyncs()
  assert.equal((await set.produce(clientBatch('b'))).kind, 'ok')
  await set.run(500)
  assert.equal(set.at(3).committedEnd, 1, 'committed by the others, but not on this disk')
  await assert.rejects(set.at(3).readCommitted(2, 100), { code: 'OFFSET_OUT_OF_RANGE' })
  const before = callCount
  release()
  await set.until(() => set.at(3).committedEnd === 2, 'the flush')
  assert.ok(callCount > before)
  assert.deepEqual([...(await labelsIn(set.at(3))).values()], ['a', 'b'])
  await assert.rejects(set.at(3).read(0, 100), { code: 'NOT_LEADER_OR_FOLLOWER' })
  await set.close()
})

test('with flush.policy=replicated, reads from followers wait for the disk', async () => {
  const config = { flushPolicy: 'replicated' } as const
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config })
  await set.awaitLeader()
  // The first record waits for the partition's directory to be created.
  await set.produce(clientBatch('first'))
  await set.run(1_000)
  const releases = [1, 2, 3].map((brokerId) => set.host(brokerId).fileSystem.holdSyncs())
  const outcome = await set.produce(clientBatch('a'))
  assert.equal(outcome.kind === 'ok' && outcome.durability, 'replicated')
  await set.run(1_000)
  const follower = set.at(3)
  assert.deepEqual([follower.bounds().highWatermark, follower.committedEnd], [2, 1])
  let callCount = 0
  follower.onAdvance(() => callCount++)
  for (const release of releases) release()
  await set.until(() => follower.committedEnd === 2, 'the sync in the background')
  assert.ok(callCount > 0)
  await set.close()
})

test('a replica that was down for longer than the retention restarts at the leader log start', async () => {
  const config = { retentionMs: 1_000, segmentMaxAgeMs: 500, segmentBytesMax: 2_000 }
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config })
  await set.awaitLeader()
  const produce = (label: string) => set.produce(clientBatch(label, { timestamp: set.clock.nowMs(), valueBytes: 500 }))
  for (let i = 0; i < 10; i++) await produce(`old${i}`)
  await set.runUntilCaughtUp()
  await set.stop(3)
  for (let i = 0; i < 10; i++) await produce(`lost to 3, ${i}`)
  await set.run(5_000)
  for (let i = 0; i < 3; i++) await produce(`new${i}`)
  for (const brokerId of [1, 2]) await set.at(brokerId).enforceRetention()
  const { logStartOffset } = set.at(1).bounds()
  assert.ok(logStartOffset >= 12, `the leader begins at ${logStartOffset}`)
  await set.open(3)
  // Consumer groups resume from the new log start immediately, while the log's files are still being replaced.
  const earlyReads: Promise<{ readonly nextOffset: number }>[] = []
  set.host(3).fileSystem.onMutation = () => {
    const copy = set.at(3)
    if (copy.bounds().logStartOffset === logStartOffset) earlyReads.push(copy.readCommitted(logStartOffset, 100))
  }
  await set.runUntilCaughtUp()
  set.host(3).fileSystem.onMutation = null
  assert.ok(earlyReads.length > 0)
  for (const { nextOffset } of await Promise.all(earlyReads)) assert.ok(nextOffset >= logStartOffset)
  const { logStartOffset: start, committedEnd } = { ...set.at(3).bounds(), committedEnd: set.at(3).committedEnd }
  assert.deepEqual([start, committedEnd], [logStartOffset, set.at(1).committedEnd])
  assert.deepEqual([...(await labelsIn(set.at(3))).values()], [...(await labelsIn(set.at(1))).values()])
  assert.equal((await produce('after')).kind, 'ok')
  // The new start is durable, and the replica can lead.
  await set.stop(3)
  await set.open(3)
  assert.equal(set.at(3).bounds().logStartOffset, logStartOffset)
  await set.runUntilCaughtUp()
  set.at(set.leaderId!).transferLeadership(3)
  await set.awaitLeader([3])
  assert.equal((await produce('by 3')).kind, 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await set.close()
})

test('a new replica deletes old records when its leader does, although they arrived late', async () => {
  const config = { retentionMs: 10_000, segmentMaxAgeMs: 500, segmentBytesMax: 2_000 }
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config })
  await set.awaitLeader([1])
  const produce = (label: string) => set.produce(clientBatch(label, { timestamp: set.clock.nowMs(), valueBytes: 500 }))
  await set.stop(3)
  for (let i = 0; i < 10; i++) await produce(`old${i}`)
  await set.run(9_000)
  // The replica gets all records now.
  await set.open(3)
  await set.runUntilCaughtUp()
  await set.run(2_000)
  await produce('new')
  await set.runUntilCaughtUp()
  const leader = set.at(set.leaderId!)
  await leader.enforceRetention()
  const { logStartOffset } = leader.bounds()
  assert.ok(logStartOffset > 0)
  const copy = set.at(3)
  await copy.enforceRetention()
  assert.equal(copy.bounds().logStartOffset, 0, 'without the log start of the leader it counts from their arrival')
  let requestCount = 0
  const leaderStart = async (): Promise<number> => {
    requestCount++
    return leader.bounds().logStartOffset
  }
  await copy.enforceRetention(leaderStart)
  assert.equal(requestCount, 1)
  assert.ok(copy.bounds().logStartOffset > 0 && copy.bounds().logStartOffset <= logStartOffset)
  await copy.enforceRetention(leaderStart)
  assert.equal(requestCount, 1, 'the leader is queried only if its log start matters')
  await set.close()
})

test('a restart at the leader log start that a crash interrupts at any step is completed', async () => {
  for (let step = 1, finished = false; !finished; step++) {
    const config = { retentionMs: 1_000, segmentMaxAgeMs: 500, segmentBytesMax: 2_000 }
    const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config, seed: step })
    await set.awaitLeader()
    const produce = (label: string) =>
      set.produce(clientBatch(label, { timestamp: set.clock.nowMs(), valueBytes: 500 }))
    for (let i = 0; i < 4; i++) await produce(`old${i}`)
    await set.runUntilCaughtUp()
    await set.stop(3)
    for (let i = 0; i < 4; i++) await produce(`lost to 3, ${i}`)
    await set.run(5_000)
    await produce('new')
    for (const brokerId of [1, 2]) await set.at(brokerId).enforceRetention()
    await set.open(3)
    const { fileSystem } = set.host(3)
    fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
    await set.run(1_000)
    finished = !fileSystem.stopped
    set.crash(3, step % 2 === 0 ? { keep: 'none' } : { keep: 'random', seed: step })
    await set.open(3)
    assert.equal(set.host(3).failure, null, `step ${step}`)
    await set.runUntilCaughtUp()
    assert.deepEqual([...(await labelsIn(set.at(3))).values()], [...(await labelsIn(set.at(1))).values()])
    await set.close()
  }
})
