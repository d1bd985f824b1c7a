import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import type { CommittedOffset } from '../../coordinator/consumer-groups/group-types.ts'
import type { GroupCoordinatorPartition } from '../../coordinator/group-host/group-coordinator-partition.ts'
import type { Outcome } from '../../coordinator/transactions/transaction-types.ts'
import { MemoryLogCluster } from '../../testing/memory-replicated-log.ts'
import { activeCoordinatorOf, commit, errorCodeOf, openReplica, TOPIC_ID } from '../../testing/offsets-partition.ts'
import { StableOffsets } from './stable-offsets.ts'

const PARTITIONS = new Map([[TOPIC_ID, [0]]])

/** A coordinator with a group `h`, and a client that reads its offsets. */
async function start(deadlineMs: number | null = null) {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const { partition } = await openReplica(cluster, 1, clock)
  cluster.elect(1)
  await settled()
  await commit(partition, 5)
  const stable = new StableOffsets(clock)
  const client = new AbortController()
  const context = { deadlineMs: deadlineMs === null ? null : clock.nowMs() + deadlineMs, signal: client.signal }
  const fetching = () =>
    stable.fetch(
      context,
      'h',
      (shard) => shard.offsets.fetch('h', null, PARTITIONS, true),
      (command) => activeCoordinatorOf(partition).run('h', command),
    )
  return { cluster, clock, partition, stable, client, fetching }
}

function stage(partition: GroupCoordinatorPartition, producerId: number, offset: number) {
  const offsets = [{ topicId: TOPIC_ID, partition: 0, offset, leaderEpoch: -1, metadata: '' }]
  const transaction = { producerId, producerEpoch: 0 }
  return activeCoordinatorOf(partition).run('h', (shard, nowMs) =>
    shard.offsets.commit('h', null, offsets, nowMs, transaction),
  )
}

function end(partition: GroupCoordinatorPartition, producerId: number, outcome: Outcome) {
  return activeCoordinatorOf(partition).run('h', (shard, nowMs) =>
    shard.offsets.endStaged('h', producerId, 1, outcome, nowMs),
  )
}

/** Tracks the result so far: the offset or its error. */
function watch(offsets: Promise<readonly CommittedOffset[]>): { answer: number | string | null } {
  const watched: { answer: number | string | null } = { answer: null }
  void offsets.then(
    ([first]) => {
      watched.answer = first!.error?.code ?? first!.offset
    },
    async () => {
      watched.answer = await errorCodeOf(offsets)
    },
  )
  return watched
}

test('a response waits exactly until the last transaction that may change it has ended', async () => {
  const { clock, partition, fetching } = await start()
  assert.equal((await fetching())[0]?.offset, 5)
  await stage(partition, 1, 10)
  await stage(partition, 2, 20)
  const watched = watch(fetching())
  await settled()
  assert.equal(watched.answer, null)
  await end(partition, 1, 'commit')
  await settled()
  assert.equal(watched.answer, null)
  await end(partition, 2, 'abort')
  await settled()
  assert.equal(watched.answer, 10)
  const alarmCount = clock.timerCount
  await fetching()
  assert.equal(clock.timerCount, alarmCount, 'no wait is pending')
})

test('the client gets UNSTABLE_OFFSET_COMMIT before its deadline', async () => {
  const { clock, partition, fetching } = await start(10_000)
  await stage(partition, 1, 10)
  const watched = watch(fetching())
  await clock.advance(8900)
  assert.equal(watched.answer, null)
  await clock.advance(200)
  assert.equal(watched.answer, 'UNSTABLE_OFFSET_COMMIT')
})

test('a wait ends when its client disconnects', async () => {
  const { partition, client, fetching } = await start()
  await stage(partition, 1, 10)
  const watched = watch(fetching())
  await settled()
  client.abort()
  await settled()
  assert.equal(watched.answer, 'UNSTABLE_OFFSET_COMMIT')
})

test('a stopping broker ends all waits', async () => {
  const { partition, stable, fetching } = await start()
  await stage(partition, 1, 10)
  const watched = watch(fetching())
  await settled()
  stable.endWaits()
  await settled()
  assert.equal(watched.answer, 'UNSTABLE_OFFSET_COMMIT')
  assert.equal((await fetching())[0]?.error?.code, 'UNSTABLE_OFFSET_COMMIT')
})

test('when another broker takes over, waiting clients are redirected', async () => {
  const { cluster, clock, partition, fetching } = await start()
  const second = await openReplica(cluster, 2, clock)
  await stage(partition, 1, 10)
  const watched = watch(fetching())
  await settled()
  cluster.elect(2)
  await clock.advance(1100)
  assert.equal(watched.answer, 'NOT_COORDINATOR')
  await end(second.partition, 1, 'commit')
  const [offset] = await activeCoordinatorOf(second.partition).run('h', (shard) =>
    shard.offsets.fetch('h', null, PARTITIONS, true),
  )
  assert.equal(offset?.offset, 10)
})
