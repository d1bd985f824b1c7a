/** Whether a follower's log and its leader's are recognized as different histories. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { toLeaderEpoch, toOffset } from '@stratalog/proto'
import { encodeLeaderChange, stampBatch } from '@stratalog/proto/records'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { logFixture } from '../testing/test-log.ts'
import { findReplacedBatch, matchOutline, outlineOf } from './log-comparison.ts'
import type { LogMatch } from './log-outline.ts'
import type { ReplicaParts } from './partition-types.ts'

interface LogStart {
  readonly offset: number
  readonly previousEpoch: number
}

/** A replica that leads in its last epoch, has committed all its batches, and reads them from disk. */
async function replicaWith(t: TestContext, batches: Buffer[], start?: LogStart): Promise<ReplicaParts> {
  const fixture = await logFixture()
  const writer = await fixture.open()
  if (start !== undefined) {
    const previous = { epoch: toLeaderEpoch(start.previousEpoch), startOffset: toOffset(start.offset - 1) }
    await writer.resetTo(toOffset(start.offset), previous)
  }
  for (const batch of batches) writer.append([batch])
  await writer.close()
  const log = await fixture.open()
  t.after(() => log.close())
  const group = {
    leaderId: 1,
    leaderEpoch: log.lastEpoch,
    endOffset: log.logEndOffset,
    highWatermark: log.logEndOffset,
  }
  return { log, group, context: { brokerId: 1, lookups: new Semaphore(1) } } as unknown as ReplicaParts
}

async function match(leader: ReplicaParts, follower: ReplicaParts): Promise<LogMatch> {
  return (await matchOutline(leader, leader.group.leaderEpoch, outlineOf(follower, 0)))!
}

function records(count: number, epoch: number): Buffer[] {
  return Array.from({ length: count }, (_, baseOffset) => dataBatch({ baseOffset, epoch }))
}

/** One record, and then the election of each leader in the next epoch. */
function elections(leaderIds: readonly number[]): Buffer[] {
  const changes = leaderIds.map((leaderId, index) => {
    const batch = encodeLeaderChange({ leaderId, voterIds: [1, 2, 3], timestamp: -1 })
    stampBatch(batch, 0, index + 1, index + 2)
    return batch
  })
  return [...records(1, 1), ...changes]
}

test("a log that ends at the start of the leader's must end in the epoch that precedes that", async (t) => {
  const leader = await replicaWith(t, [dataBatch({ baseOffset: 5, epoch: 3 })], { offset: 5, previousEpoch: 2 })
  assert.equal((await match(leader, await replicaWith(t, records(5, 1)))).lacksCommitted, true)
  assert.equal((await match(leader, await replicaWith(t, records(5, 2)))).lacksCommitted, false)
  // Raft replaces a log that ends earlier.
  assert.equal((await match(leader, await replicaWith(t, records(4, 1)))).lacksCommitted, false)
})

test("an emptied log must start after the leader's epoch at that offset", async (t) => {
  const leader = await replicaWith(t, records(8, 2))
  assert.equal((await match(leader, await replicaWith(t, [], { offset: 5, previousEpoch: 1 }))).lacksCommitted, true)
  assert.equal((await match(leader, await replicaWith(t, [], { offset: 5, previousEpoch: 2 }))).lacksCommitted, false)
})

test('logs that end with equal leader changes differ if an earlier one does', async (t) => {
  const leader = await replicaWith(t, elections([1, 2, 3, 1]))
  const same = await replicaWith(t, elections([1, 2, 3]))
  assert.equal(await findReplacedBatch(same, (await match(leader, same)).batches), null)
  const other = await replicaWith(t, elections([3, 2, 3]))
  assert.equal((await findReplacedBatch(other, (await match(leader, other)).batches))?.baseOffset, 1)
})

test('the last records are compared after any number of elections, with two reads', async (t) => {
  const history = elections(Array.from({ length: 100 }, () => 1))
  const leader = await replicaWith(t, history)
  const follower = await replicaWith(t, history.with(0, dataBatch({ baseOffset: 0, salt: 1 })))
  const read = t.mock.method(leader.log, 'read')
  const { batches } = await match(leader, follower)
  assert.equal(read.mock.callCount(), 2)
  assert.equal((await findReplacedBatch(follower, batches))?.baseOffset, 0)
})
