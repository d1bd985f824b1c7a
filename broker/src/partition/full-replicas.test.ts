/** Partitions with full disks on some of their brokers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ReplicaDiskSpace } from '../replication/disk-space-gate.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { ProduceOutcome } from './produce-outcome.ts'

/** The simulated free disk space of each broker. */
class Disks implements ReplicaDiskSpace {
  /** Brokers that have only their reserve left. */
  readonly full = new Set<number>()
  /** Brokers whose reserve is nearly used. */
  readonly exhausted = new Set<number>()

  get isAmple(): boolean {
    return this.full.size + this.exhausted.size === 0
  }

  reserve(): void {}

  onWritten(): void {}

  acceptsRecords(brokerId: number): boolean {
    return !this.full.has(brokerId) && this.acceptsReplicatedRecords(brokerId)
  }

  acceptsReplicatedRecords(brokerId: number): boolean {
    return !this.exhausted.has(brokerId)
  }
}

async function started(): Promise<{ set: ReplicaSet; disks: Disks }> {
  const disks = new Disks()
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], diskSpace: disks })
  await set.awaitLeader()
  for (let i = 0; i < 5; i++) assert.equal((await set.produce(clientBatch(`b${i}`))).kind, 'ok')
  await set.runUntilCaughtUp()
  return { set, disks }
}

function codeOf(outcome: ProduceOutcome): string {
  return outcome.kind === 'error' ? outcome.error.code : outcome.kind
}

test('a follower with a full disk gets no records but still votes, and catches up once it has space', async () => {
  const { set, disks } = await started()
  const { logEndOffset } = set.at(3).bounds()
  disks.exhausted.add(3)
  for (let i = 5; i < 40; i++) assert.equal(codeOf(await set.produce(clientBatch(`b${i}`))), 'ok')
  await set.run(3000)
  assert.equal(set.at(3).bounds().logEndOffset, logEndOffset)
  const states = set.at(1).replicaStates()
  assert.deepEqual(
    states.map(({ isLive, isCaughtUp }) => [isLive, isCaughtUp]),
    [
      [true, true],
      [true, true],
      [true, false],
    ],
  )
  // It still votes for the other replica. But nothing can be committed, because a commit needs its disk.
  set.crash(1, { keep: 'none' })
  await set.until(() => set.at(3).describe().leaderId === 2, 'its vote')
  await set.run(3000)
  assert.equal(set.leaderId, null)
  disks.exhausted.clear()
  const leader = await set.awaitLeader([2])
  assert.equal(leader.bounds().visibleEnd, 40)
  assert.equal(codeOf(await set.produce(clientBatch('b40'))), 'ok')
  await set.open(1)
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await set.close()
})

test('records are rejected if the disk of the leader or of most voters is nearly full; deletions are not', async () => {
  for (const full of [[1], [2, 3], [1, 2, 3]]) {
    const { set, disks } = await started()
    for (const brokerId of full) disks.full.add(brokerId)
    assert.equal(codeOf(await set.produce(clientBatch('one more'))), 'DISK_FULL')
    const deletion = set.at(1).deleteRecords(3)
    await set.until(() => set.partitions.every((partition) => partition.bounds().logStartOffset === 3), 'the deletion')
    assert.equal((await deletion).logStartOffset, 3)
    disks.full.clear()
    assert.equal(codeOf(await set.produce(clientBatch('one more'))), 'ok')
    await set.close()
  }
})

test('producers are served if only one follower has a full disk', async () => {
  const { set, disks } = await started()
  disks.full.add(2)
  assert.equal(codeOf(await set.produce(clientBatch('one more'))), 'ok')
  await set.runUntilCaughtUp()
  set.assertIdentical()
  await set.close()
})
