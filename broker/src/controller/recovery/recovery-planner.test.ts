import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RECOVERY_EPOCH_GAP } from '@stratalog/proto/records'
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { checkSurvivorsFollow, planPartitions, withBucket } from './recovery-planner.ts'
import type { PartitionPlan } from './recovery-types.ts'

const cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e', 'f'])
const BROKER_IDS = [1, 2, 3, 4, 5]
const topicId = cluster.createOn('orders', [BROKER_IDS])
const INTACT: ReplicaSurvey = {
  topicId,
  partition: 0,
  generation: 0,
  condition: 'intact',
  endOffset: 100,
  lastEpoch: 2,
  term: 3,
  knownCommit: 90,
  highWatermark: 90,
  startOffset: 0,
  hasHistory: false,
  lastTimestampMs: 1,
  voters: BROKER_IDS.map((brokerId) => nodeOfReplica({ brokerId, generation: 0 })),
  votersOutgoing: [],
  mayLackRecords: false,
}

/** @param replicas by surviving broker; null if it has no replica. */
function plan(replicas: Readonly<Record<number, Partial<ReplicaSurvey> | null>>): PartitionPlan | undefined {
  const surveys = Object.entries(replicas).map(
    ([id, changes]) => [Number(id), changes === null ? [] : [{ ...INTACT, ...changes }]] as const,
  )
  return planPartitions(cluster.image, new Map(surveys), () => true)[0]
}

test('a partition with a majority is not recovered, unless a vote in it cannot count', () => {
  assert.equal(plan({ 1: {}, 2: {}, 3: {} }), undefined)
  assert.ok(plan({ 1: {}, 2: {}, 3: { condition: 'unusable' } }))
  assert.ok(plan({ 1: {}, 2: {}, 3: { mayLackRecords: true } }))
})

test('during a move, both the old and the new voters need a majority', () => {
  const moving = { voters: INTACT.voters.slice(0, 3), votersOutgoing: INTACT.voters.slice(2) }
  assert.ok(plan({ 1: moving, 2: moving, 3: moving }))
  assert.equal(plan({ 2: moving, 3: moving, 4: moving }), undefined)
})

test('the last epoch decides before the length, and the length before the condition', () => {
  assert.equal(plan({ 1: { endOffset: 500 }, 2: { lastEpoch: 3 } })?.brokerId, 2)
  assert.equal(plan({ 1: {}, 2: { endOffset: 101, condition: 'corrupt' } })?.source, 'corrupt')
  assert.equal(plan({ 1: { condition: 'corrupt' }, 2: {} })?.brokerId, 2)
})

test('the plan reports records that are known to be lost, and skips every epoch that may have been used', () => {
  const { endOffset, knownEndOffset, leaderEpoch } = plan({ 1: {}, 2: { endOffset: 50, knownCommit: 120, term: 9 } })!
  assert.deepEqual([endOffset, knownEndOffset, leaderEpoch], [100, 120, 9 + RECOVERY_EPOCH_GAP])
})

test('a partition without a usable replica restarts empty on a survivor', () => {
  const none = plan({ 6: null })!
  assert.deepEqual([none.source, none.brokerId, none.sourceGeneration, none.endOffset], ['none', 6, null, 0])
  assert.equal(plan({ 1: { condition: 'unusable', endOffset: 0 } })?.source, 'unusable')
  assert.equal(plan({ 1: null })?.source, 'none')
})

test('a survivor that has applied metadata which the chosen log lacks is named', () => {
  const check = (appliedEnd: number, appliedEpoch: number) =>
    checkSurvivorsFollow(
      new Map([[2, { generation: 0, replica: null, appliedEnd, appliedEpoch }]]),
      { ...INTACT, brokerId: 1 },
      () => 2,
    )
  assert.equal(check(100, 2), null)
  assert.match(check(101, 2)?.message ?? '', /broker 2 has applied/)
  assert.match(check(100, 1)?.message ?? '', /broker 2 has applied/)
})

test('the bucket is the source if it is ahead, but not of a log that a later leader has written to', () => {
  const ofReplica = plan({ 1: { endOffset: 100, knownCommit: 90 } })!
  const history = { endOffset: 150, endEpoch: 5, writerEpoch: 5, lastTimestampMs: 2 }
  const endOf = (lastEpoch: number, endOffset: number): readonly [number, boolean] => {
    const planned = withBucket(ofReplica, lastEpoch, { ...history, endOffset })
    return [planned.endOffset, planned.sourceGeneration === null]
  }
  assert.deepEqual(endOf(5, 150), [150, true])
  assert.deepEqual(endOf(5, 100), [100, false])
  // The log's last records were never committed.
  assert.deepEqual(endOf(4, 95), [95, true])
  assert.deepEqual(endOf(6, 150), [100, false])
  assert.ok(withBucket(ofReplica, 0, { ...history, writerEpoch: 300_000 }).leaderEpoch >= 400_000)
})
