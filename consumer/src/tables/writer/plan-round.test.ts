/** The ranges, tasks, gaps and checkpoint that a round plans. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Checkpoint, emptyCheckpoint, NOT_STARTED } from '@stratalog/iceberg'
import * as fc from '@stratalog/test-support/fast-check'
import { ModelLog } from '../test/simulation/model-log.ts'
import { modelTopicLog } from '../test/simulation/model-sync.ts'
import { planRound, type RoundLimits, type RoundPlan } from './plan-round.ts'

/** A log with the given number of records in each partition. Each counts as one byte. */
function logOf(...recordCounts: number[]): ModelLog {
  const log = new ModelLog(recordCounts.length)
  for (const [index, count] of recordCounts.entries()) log.partitions[index]!.append(count)
  return log
}

function plan(
  log: ModelLog,
  offsets: readonly number[],
  limits: RoundLimits = { taskCount: 4, taskBytes: 800 },
  change: Partial<Checkpoint> = {},
): Promise<RoundPlan> {
  const checkpoint = { ...emptyCheckpoint('t', log.topicId), offsets, leaderEpochs: offsets.map(() => 1), ...change }
  return planRound(modelTopicLog({ log: () => log }), checkpoint, limits)
}

function rangesOf({ tasks }: RoundPlan): string[][] {
  return tasks.map((task) => task.map((split) => `${split.partition}:${split.startOffset}-${split.endOffset}`))
}

test('a small round is one task, and a current table has none', async () => {
  const log = logOf(10, 0, 5)
  const round = await plan(log, [4, 0, 0])
  assert.deepEqual([rangesOf(round), round.offsets, round.isBehind], [[['0:4-10', '2:0-5']], [10, 0, 5], false])
  assert.deepEqual((await plan(log, round.offsets)).tasks, [])
})

test('in a backfill, every partition advances by the same share of its backlog', async () => {
  const round = await plan(logOf(600, 199, 1), [], { taskCount: 2, taskBytes: 100 })
  assert.deepEqual([round.offsets, round.isBehind], [[150, 50, 1], true])
  assert.deepEqual(rangesOf(round), [['0:0-100'], ['0:100-150', '1:0-50', '2:0-1']])
})

test('tasks cover the planned ranges exactly, and do not exceed their number', async () => {
  const counts = fc.array(fc.nat(60), { minLength: 1, maxLength: 6 })
  const limits = fc.record({ taskCount: fc.integer({ min: 1, max: 5 }), taskBytes: fc.integer({ min: 1, max: 50 }) })
  await fc.assert(
    fc.property(counts, limits, async (recordCounts, roundLimits) => {
      const { tasks, offsets } = await plan(logOf(...recordCounts), [], roundLimits)
      const positions = recordCounts.map(() => 0)
      for (const { partition, startOffset, endOffset } of tasks.flat()) {
        assert.ok(startOffset === positions[partition] && endOffset > startOffset)
        positions[partition] = endOffset
      }
      assert.deepEqual(positions, offsets)
      assert.ok(recordCounts.every((count, partition) => count === 0 || offsets[partition]! > 0))
      assert.ok(tasks.length <= roundLimits.taskCount, `${tasks.length} tasks`)
    }),
  )
})

test('the checkpoint passes control and aborted batches, but not an open transaction', async () => {
  const log = logOf(2)
  const partition = log.partitions[0]!
  partition.append(2, 0, true)
  partition.endTransaction('aborted')
  partition.append(1, 0, true)
  partition.append(3)
  const round = await plan(log, [0])
  assert.deepEqual([rangesOf(round), round.offsets], [[['0:0-2']], [5]])
})

test('deleted records are a gap, also in a new partition, unless the backfill has yet to begin', async () => {
  const log = logOf(10, 10, 10)
  for (const partition of log.partitions) partition.deleteBelow(6)
  const round = await plan(log, [4, NOT_STARTED])
  assert.deepEqual(rangesOf(round), [['0:6-10', '1:6-10', '2:6-10']])
  assert.deepEqual(round.gaps, [
    { cause: 'deleted', partition: 0, startOffset: 4, endOffset: 6 },
    { cause: 'deleted', partition: 2, startOffset: 0, endOffset: 6 },
  ])
})

test('an unavailable partition keeps its offset, and the others advance', async () => {
  const log = logOf(10, 10)
  log.partitions[0]!.isAvailable = false
  const { offsets, error } = await plan(log, [])
  assert.deepEqual([offsets, error?.code], [[NOT_STARTED, 10], 'LEADER_NOT_AVAILABLE'])
})

test('a change of leader is no truncation', async () => {
  const log = logOf(10)
  log.partitions[0]!.changeLeader()
  log.partitions[0]!.staleEnd = null
  log.partitions[0]!.append(2)
  const round = await plan(log, [10])
  assert.deepEqual([rangesOf(round), round.gaps, round.leaderEpochs], [[['0:10-13']], [], [2]])
  assert.equal(round.tasks[0]![0]!.leaderEpochMax, 2)
})

for (const [name, newCount] of [
  ['shorter', 1],
  ['longer', 20],
] as const) {
  test(`after a truncation, a ${name} log is read again from the first reused offset`, async () => {
    for (let offset = 0; offset < 10; offset++) {
      const log = logOf(10)
      const partition = log.partitions[0]!
      partition.truncate(offset)
      partition.staleEnd = null
      partition.append(newCount)
      const round = await plan(log, [10])
      assert.deepEqual(rangesOf(round), [[`0:${offset}-${offset + 1 + newCount}`]])
      assert.deepEqual(round.gaps, [{ cause: 'truncated', partition: 0, startOffset: offset, endOffset: 10 }])
    }
  })
}

test('a log that is behind the table without a truncation is an error, and changes no offset', async () => {
  for (const [offset, leaderEpoch] of [
    [12, 1],
    [5, 2],
  ] as const) {
    const { tasks, offsets, leaderEpochs, error } = await plan(logOf(10), [offset], undefined, {
      leaderEpochs: [leaderEpoch],
    })
    assert.deepEqual([tasks, offsets, leaderEpochs, error?.code], [[], [offset], [leaderEpoch], 'OFFSET_NOT_AVAILABLE'])
  }
})
