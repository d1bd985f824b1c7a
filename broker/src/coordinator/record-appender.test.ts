import assert from 'node:assert/strict'
import { test } from 'node:test'
import { recordCountOf } from '@stratalog/proto/records'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { MemoryLogCluster } from '../testing/memory-replicated-log.ts'
import type { GroupRecord } from './consumer-groups/group-records.ts'
import { encodeRecord } from './consumer-groups/record-codec.ts'
import { RecordAppender } from './record-appender.ts'

const RECORD: GroupRecord = {
  type: 'offset',
  groupId: 'g',
  topicId: 'a'.repeat(32),
  partition: 0,
  value: { offset: 1, leaderEpoch: -1, metadata: '', committedAtMs: 0 },
}

function start() {
  const cluster = new MemoryLogCluster()
  const log = cluster.replica(1)
  cluster.elect(1)
  cluster.commitsManually = true
  const clock = new ManualClock()
  const appender = new RecordAppender(log, encodeRecord, clock, assert.fail)
  /** The record count of each batch since the last call. */
  const takeCounts = (): number[] => cluster.batches.splice(0).map((batch) => recordCountOf(batch, 0))
  const append = (count: number): Promise<void>[] => Array.from({ length: count }, () => appender.append([RECORD]))
  /** Commits the flushed batches after `ms`. */
  const commitAfter = async (ms: number, waiting: readonly Promise<void>[]): Promise<void> => {
    await clock.advance(ms)
    cluster.commit()
    await Promise.all(waiting)
  }
  return { clock, appender, takeCounts, append, commitAfter }
}

test('accumulated records form one batch with one commit', async () => {
  const { appender, takeCounts, append, commitAfter } = start()
  const flush = appender.deferFlush()
  const waiting = append(6)
  assert.deepEqual(takeCounts(), [])
  flush()
  assert.deepEqual(takeCounts(), [6])
  await commitAfter(1, waiting)
})

test('a single caller never waits', async () => {
  const { takeCounts, append, commitAfter } = start()
  for (let commit = 0; commit < 3; commit++) {
    const waiting = append(1)
    assert.deepEqual(takeCounts(), [1])
    await commitAfter(10, waiting)
  }
})

test('requests accumulate during a commit, and then for half its duration or until as many have arrived', async () => {
  const { clock, takeCounts, append, commitAfter } = start()
  const first = append(1)
  const second = append(4)
  assert.deepEqual(takeCounts(), [1])
  await commitAfter(8, first)
  assert.deepEqual(takeCounts(), [4])
  await commitAfter(8, second)
  const third = append(3)
  assert.deepEqual(takeCounts(), [])
  third.push(...append(1))
  assert.deepEqual(takeCounts(), [4])
  await commitAfter(8, third)
  const fourth = append(2)
  await clock.advance(3)
  assert.deepEqual(takeCounts(), [])
  await clock.advance(1)
  assert.deepEqual(takeCounts(), [2])
  await commitAfter(8, fourth)
  await clock.advance(100)
  const last = append(1)
  assert.deepEqual(takeCounts(), [1])
  await commitAfter(8, last)
})

test('a slow commit holds up later records for 100 ms, until four batches are in flight', async () => {
  const { clock, takeCounts, append, commitAfter } = start()
  const waiting = append(1)
  for (let batch = 0; batch < 5; batch++) {
    waiting.push(...append(2))
    await clock.advance(100)
  }
  assert.deepEqual(takeCounts(), [1, 2, 2, 2])
  await commitAfter(0, waiting.slice(0, 7))
  assert.deepEqual(takeCounts(), [4])
  await commitAfter(0, waiting)
})
