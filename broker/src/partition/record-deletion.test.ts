import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { fixedSeeds } from '@stratalog/test-support'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { labelsIn } from '../testing/set-workload.ts'
import type { Partition } from './partition.ts'
import type { DeletionOutcome } from './record-deletion.ts'

/** Records per batch: offsets 0 to 4, 5 to 9, ... */
const RECORDS_PER_BATCH = 5

async function startSet(batchCount: number, options: Partial<Parameters<typeof ReplicaSet.start>[0]> = {}) {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], ...options })
  await set.awaitLeader()
  for (let i = 0; i < batchCount; i++) await produce(set, `b${i}`)
  return set
}

function produce(set: ReplicaSet, label: string, valueBytes = 0) {
  const timestamp = set.clock.nowMs()
  return set.produce(clientBatch(label, { recordCount: RECORDS_PER_BATCH, valueBytes, timestamp }))
}

/** Deletes records on the leader and waits for the response. */
async function deleteAt(set: ReplicaSet, beforeOffset: number | null, validateOnly = false): Promise<DeletionOutcome> {
  const outcome = settledOf(set.at(set.leaderId!).deleteRecords(beforeOffset, validateOnly))
  await set.until(() => outcome.value !== null || outcome.error !== null, 'an answer to a deletion')
  if (outcome.error !== null) throw outcome.error
  return outcome.value!
}

function settledOf<T>(promise: Promise<T>): { value: T | null; error: unknown } {
  const outcome: { value: T | null; error: unknown } = { value: null, error: null }
  promise.then(
    (value) => {
      outcome.value = value
    },
    (error: unknown) => {
      outcome.error = error
    },
  )
  return outcome
}

const startsOf = (set: ReplicaSet) => set.partitions.map((partition) => partition.bounds().logStartOffset)

/** First and last offset that a reader gets. */
async function rangeOf(partition: Partition): Promise<[number | undefined, number | undefined]> {
  const { logStartOffset } = partition.bounds()
  const offsets = [...(await labelsIn(partition)).keys()].filter((offset) => offset >= logStartOffset)
  return [offsets[0], offsets.at(-1)]
}

test('no replica serves records below the offset, also if it is inside a batch', async () => {
  const set = await startSet(4)
  const outcome = await deleteAt(set, 7)
  assert.deepEqual(outcome, { logStartOffset: 7, previousLogStartOffset: 0, visibleEnd: 20 })
  await set.runUntilCaughtUp()
  assert.deepEqual(startsOf(set), [7, 7, 7])
  for (const partition of set.partitions) {
    const refusal = await partition.readCommitted(6, 100).catch((error: unknown) => error)
    assert.ok(isStratalogError(refusal, 'OFFSET_OUT_OF_RANGE'))
    assert.deepEqual(refusal.metadata, { offset: '6', logStartOffset: '7', visibleEnd: '20' })
    assert.deepEqual(await rangeOf(partition), [7, 19])
    partition.checkInvariants()
  }
  // Readers do not see the control batch of the request.
  assert.equal(set.at(1).bounds().visibleEnd, 20)
  assert.equal((await produce(set, 'next')).kind, 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await set.close()
})

test('deletion requests in the log do not count against the record limit', async () => {
  const set = await startSet(1, { config: { recordCountMax: RECORDS_PER_BATCH } })
  const refused = await produce(set, 'too many')
  assert.equal(refused.kind === 'error' && refused.error.code, 'QUEUE_FULL')
  for (let offset = 1; offset <= RECORDS_PER_BATCH; offset++) await deleteAt(set, offset)
  assert.equal((await produce(set, 'next')).kind, 'ok')
  await set.close()
})

test('a deletion beyond the visible end is rejected, and one below the log start changes nothing', async () => {
  const set = await startSet(2)
  await assert.rejects(deleteAt(set, 11), (error) => {
    assert.ok(isStratalogError(error, 'OFFSET_OUT_OF_RANGE'))
    assert.equal(error.metadata['visibleEnd'], '10')
    return true
  })
  await assert.rejects(set.at(2).deleteRecords(5, false), { code: 'NOT_LEADER_OR_FOLLOWER' })
  const plan = await deleteAt(set, 5, true)
  assert.deepEqual(plan, { logStartOffset: 5, previousLogStartOffset: 0, visibleEnd: 10 })
  const { logEndOffset } = set.at(1).bounds()
  assert.deepEqual(startsOf(set), [0, 0, 0], 'validateOnly changes nothing')
  await deleteAt(set, 5)
  assert.equal(set.at(1).bounds().logEndOffset, logEndOffset + 1)
  assert.deepEqual(await deleteAt(set, 3), { logStartOffset: 5, previousLogStartOffset: 5, visibleEnd: 10 })
  assert.equal(set.at(1).bounds().logEndOffset, logEndOffset + 1, 'a deletion below the log start writes nothing')
  await set.close()
})

test('all committed records can be deleted, and later ones are served', async () => {
  const set = await startSet(3)
  assert.deepEqual(await deleteAt(set, null), { logStartOffset: 15, previousLogStartOffset: 0, visibleEnd: 15 })
  await set.runUntilCaughtUp()
  for (const partition of set.partitions) {
    const { logStartOffset, visibleEnd } = partition.bounds()
    assert.deepEqual([logStartOffset, visibleEnd], [15, 15])
    assert.equal((await labelsIn(partition)).size, 0)
  }
  await produce(set, 'after')
  await set.runUntilCaughtUp()
  for (const partition of set.partitions) assert.deepEqual(await rangeOf(partition), [16, 20])
  await set.close()
})

test('segments with only deleted records are removed on every replica, and the log start survives restarts', async () => {
  const set = await startSet(0, { config: { segmentBytesMax: 1_000 } })
  for (let i = 0; i < 20; i++) await produce(set, `b${i}`, 40)
  await set.runUntilCaughtUp()
  const before = set.at(1).describe()
  await deleteAt(set, 77)
  await set.runUntilCaughtUp()
  await set.run(200)
  for (const partition of set.partitions) {
    const { segmentCount, logBytes } = partition.describe()
    assert.ok(segmentCount < before.segmentCount / 2 && logBytes < before.logBytes / 2, `${segmentCount} segments`)
  }
  for (const brokerId of [1, 2, 3]) {
    await set.stop(brokerId)
    await set.open(brokerId)
    assert.equal(set.at(brokerId).bounds().logStartOffset, 77)
    await set.awaitLeader()
  }
  for (const brokerId of [1, 2, 3]) {
    await set.runUntilCaughtUp()
    set.crash(brokerId, { keep: 'none' })
    await set.open(brokerId)
    assert.equal(set.at(brokerId).bounds().logStartOffset, 77)
  }
  await set.runUntilCaughtUp()
  for (const partition of set.partitions) assert.deepEqual(await rangeOf(partition), [77, 99])
  await set.close()
})

test('a deletion that is never committed has no effect', async () => {
  const set = await startSet(4)
  await set.runUntilCaughtUp()
  const old = set.leaderId!
  set.isolate(old)
  const outcome = settledOf(set.at(old).deleteRecords(10, false))
  await set.run(300)
  assert.equal(set.at(old).bounds().logStartOffset, 0)
  const next = await set.awaitLeader([1, 2, 3].filter((brokerId) => brokerId !== old))
  assert.equal(next.bounds().logStartOffset, 0)
  set.heal()
  await set.until(() => outcome.error !== null, 'a refusal')
  assert.ok(isStratalogError(outcome.error) && outcome.error.retriable, String(outcome.error))
  await set.runUntilCaughtUp()
  assert.deepEqual(startsOf(set), [0, 0, 0])
  assert.deepEqual(await rangeOf(set.at(old)), [0, 19])
  await set.close()
})

test('no later leader serves deleted records, not even one that did not know of the commit', async () => {
  const set = await startSet(4)
  await set.runUntilCaughtUp()
  const leader = set.leaderId!
  const others = [1, 2, 3].filter((brokerId) => brokerId !== leader)
  const highWatermark = set.at(leader).bounds().highWatermark
  // Followers get the request but do not learn that it is committed.
  set.onDeliver = (message) => {
    // A quiescent leader has committed all of its log.
    if (message.type === 'quiesce') return message.end <= highWatermark
    return !('commit' in message) || (message.commit ?? 0) <= highWatermark
  }
  await deleteAt(set, 12)
  assert.deepEqual(
    others.map((brokerId) => set.at(brokerId).bounds().logStartOffset),
    [0, 0],
  )
  const served: number[] = []
  for (const brokerId of others) {
    const partition = set.at(brokerId)
    partition.onAdvance(() => {
      if (partition.state().kind === 'serving') served.push(partition.bounds().logStartOffset)
    })
  }
  set.crash(leader, { keep: 'none' })
  set.onDeliver = null
  await set.awaitLeader(others)
  assert.ok(served.length > 0)
  assert.deepEqual(
    served.filter((start) => start !== 12),
    [],
  )
  await set.open(leader)
  await set.runUntilCaughtUp()
  assert.deepEqual(startsOf(set), [12, 12, 12])
  await set.close()
})

test('a request that is about to be truncated does not take effect when a batch in its place is committed', async () => {
  const set = await startSet(4)
  await set.runUntilCaughtUp()
  const old = set.leaderId!
  set.isolate(old)
  // The truncation must wait for the sync of the request.
  const release = set.host(old).fileSystem.holdSyncs()
  const outcome = settledOf(set.at(old).deleteRecords(10, false))
  await set.settle()
  await set.awaitLeader([1, 2, 3].filter((brokerId) => brokerId !== old))
  for (let i = 0; i < 3; i++) await produce(set, `instead ${i}`)
  set.heal()
  await set.run(2_000)
  assert.equal(set.at(old).bounds().logStartOffset, 0)
  release()
  await set.runUntilCaughtUp()
  assert.deepEqual(startsOf(set), [0, 0, 0])
  assert.ok(outcome.error !== null)
  await set.close()
})

test('an acknowledged deletion survives a power loss at any step', async () => {
  for (let step = 1, finished = false; !finished; step++) {
    const set = await startSet(6, { brokerIds: [1], seed: step, config: { segmentBytesMax: 700 } })
    const { fileSystem } = set.host(1)
    fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
    const outcome = settledOf(set.at(1).deleteRecords(17, false))
    await set.run(500)
    finished = !fileSystem.stopped
    const hasResponse = outcome.value !== null
    assert.ok(hasResponse || !finished)
    set.crash(1, step % 2 === 0 ? { keep: 'none' } : { keep: 'random', seed: step })
    await set.open(1)
    const { logStartOffset } = (await set.awaitLeader()).bounds()
    assert.ok(hasResponse ? logStartOffset === 17 : [0, 17].includes(logStartOffset), `step ${step}: ${logStartOffset}`)
    assert.deepEqual(await rangeOf(set.at(1)), [logStartOffset, 29])
    await deleteAt(set, 17)
    await set.stop(1)
    await set.open(1)
    assert.equal((await set.awaitLeader()).bounds().logStartOffset, 17)
    await set.close()
  }
})

test('a new replica copies the log from the start of the batch, and serves it from the deletion offset', async () => {
  const set = await startSet(0, { config: { segmentBytesMax: 1_000 } })
  for (let i = 0; i < 10; i++) await produce(set, `b${i}`, 40)
  await set.stop(3)
  for (let i = 10; i < 20; i++) await produce(set, `b${i}`, 40)
  await deleteAt(set, 72)
  await set.run(500)
  await set.open(3)
  await set.runUntilCaughtUp()
  assert.deepEqual(startsOf(set), [72, 72, 72])
  assert.deepEqual(await rangeOf(set.at(3)), [72, 99])
  const leader = set.at(set.leaderId!)
  leader.transferLeadership(3)
  await set.awaitLeader([3])
  assert.deepEqual(await rangeOf(set.at(3)), [72, 99])
  await set.close()
})

test('searches by time do not find deleted records', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await set.awaitLeader()
  // Timestamps 1000 to 1004, then 500 to 504, then 700 to 704.
  for (const timestamp of [1_000, 500, 700]) {
    await set.produce(clientBatch('b', { recordCount: RECORDS_PER_BATCH, timestamp }))
  }
  const partition = set.at(1)
  assert.equal((await partition.maxTimestamp())?.offset, 4)
  await deleteAt(set, 3)
  assert.deepEqual({ ...(await partition.offsetForTimestamp(0)) }, { offset: 3, timestamp: 1_003, leaderEpoch: 1 })
  assert.equal((await partition.maxTimestamp())?.offset, 4)
  await deleteAt(set, 5)
  assert.equal((await partition.maxTimestamp())?.offset, 14)
  assert.equal((await partition.offsetForTimestamp(0))?.offset, 5)
  await deleteAt(set, 13)
  assert.equal((await partition.maxTimestamp())?.offset, 14)
  await deleteAt(set, 15)
  assert.equal(await partition.maxTimestamp(), null)
  await set.close()
})

test('a deletion fails if the partition is closed meanwhile', async () => {
  const set = await startSet(2)
  set.isolate(set.leaderId!)
  const outcome = settledOf(set.at(set.leaderId!).deleteRecords(5, false))
  await set.settle()
  await set.stop(set.leaderId!)
  assert.ok(outcome.error instanceof StratalogError, String(outcome.error))
  await set.close()
})

test('through crashes and leader changes acknowledged deletions last, and no other record is lost', async () => {
  for (const seed of fixedSeeds(12)) {
    const random = seededRandom(seed)
    const draw = (count: number): number => Math.floor(random() * count)
    const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], seed, config: { segmentBytesMax: 2_000 } })
    const written = new Map<number, string>()
    let deleted = 0
    let requested = 0
    for (let round = 0; round < 25; round++) {
      await set.awaitLeader()
      const act = draw(6)
      if (act < 3) {
        const label = `s${seed}r${round}`
        const outcome = await produce(set, label, 30)
        if (outcome.kind === 'ok') written.set(outcome.baseOffset, label)
      } else if (act === 3) {
        const { visibleEnd } = set.at(set.leaderId!).bounds()
        requested = Math.max(requested, draw(visibleEnd + 1))
        const { logStartOffset } = await deleteAt(set, requested)
        deleted = Math.max(deleted, logStartOffset)
      } else {
        const brokerId = 1 + draw(3)
        if (act === 4) set.crash(brokerId, draw(2) === 0 ? { keep: 'none' } : { keep: 'random', seed: round })
        else await set.stop(brokerId)
        await set.awaitLeader()
        await set.open(brokerId)
      }
      const leader = await set.awaitLeader()
      assert.equal(leader.bounds().logStartOffset, deleted, `seed ${seed}, round ${round}: ${set.describe()}`)
    }
    await set.runUntilCaughtUp()
    set.at(set.leaderId!).checkInvariants()
    for (const partition of set.partitions) {
      assert.equal(partition.bounds().logStartOffset, deleted)
      const labels = await labelsIn(partition)
      for (const [baseOffset, label] of written) {
        for (let i = 0; i < RECORDS_PER_BATCH; i++) {
          const offset = baseOffset + i
          if (offset >= deleted) assert.equal(labels.get(offset)?.replace(/-\d$/, ''), label, `seed ${seed}, ${offset}`)
        }
      }
    }
    await set.close()
  }
})

test('a replica remembers the producers of deleted segments after a truncation', async (t) => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: { segmentBytesMax: 1 } })
  t.after(() => set.close())
  await set.awaitLeader([1])
  await set.produce(clientBatch('deleted', { producerId: 7, baseSequence: 0 }))
  for (let count = 0; count < 5; count++) await set.produce(clientBatch('kept'))
  const deletion = set.at(1).deleteRecords(2)
  await set.run(2_000)
  await deletion
  set.isolate(1)
  for (let count = 0; count < 5; count++) await set.produce(clientBatch('truncated'), 'leader')
  await set.awaitLeader([2, 3])
  set.heal()
  await set.runUntilCaughtUp()
  assert.equal(set.at(1).inspection.lacksProducer(7), false)
})
