import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PartitionStatus } from '../../cluster/cluster-types.ts'
import { problemsOf } from './cluster-api.ts'

test('the first hundred faulty partitions are described individually, and the rest are counted', () => {
  const partitions = Array.from({ length: 301 }, (_, partition) => faulty(partition))
  const { problems, untoldProblemCount } = problemsOf([], partitions)
  assert.equal(problems.length, 100)
  assert.equal(problems[99], 'partition flights-99 has no leader (replicas on 1, 2; none is live and caught up)')
  assert.equal(untoldProblemCount, 201)
  assert.equal(problemsOf([], partitions.slice(0, 100)).untoldProblemCount, 0)
})

function faulty(partition: number): PartitionStatus {
  const replica = { generation: 0, logEndOffset: null, lagOffsets: null, isLive: false, isCaughtUp: false }
  return {
    topic: 'flights',
    topicId: '0'.repeat(32),
    partition,
    leaderId: null,
    leaderEpoch: 1,
    replicas: [1, 2].map((brokerId) => ({ ...replica, brokerId, role: 'missing' })),
    target: null,
    problems: ['leaderless'],
    log: null,
  }
}
