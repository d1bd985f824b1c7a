import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { PartitionStatus, ReplicaStatus } from './cluster-types.ts'
import { LeaderSurvey } from './leader-survey.ts'

function replica(brokerId: number, role: ReplicaStatus['role'], isLive = true): ReplicaStatus {
  return { brokerId, generation: 0, role, logEndOffset: 0, lagOffsets: 0, isLive, isCaughtUp: true }
}

function status(leaderId: number | null, replicas: readonly ReplicaStatus[]): PartitionStatus {
  const name = { topic: 'a', topicId: 'a', partition: 0 }
  return { ...name, leaderId, leaderEpoch: 1, replicas, target: null, problems: [], log: null }
}

test('a leader counts when a majority of the voters is live without the broker in question', async () => {
  const cases: readonly (readonly [expected: boolean, what: string, status: PartitionStatus])[] = [
    [true, 'two of three', status(2, [replica(2, 'leader'), replica(3, 'voter'), replica(1, 'voter')])],
    [false, 'one of three', status(2, [replica(2, 'leader'), replica(3, 'voter', false), replica(1, 'voter')])],
    [false, 'no leader', status(null, [replica(2, 'missing'), replica(3, 'missing'), replica(1, 'missing')])],
    [false, 'one that is being rebuilt', status(2, [replica(2, 'leader'), replica(3, 'learner'), replica(1, 'voter')])],
  ]
  for (const [expected, what, response] of cases) {
    const survey = new LeaderSurvey(new ManualClock(), async () => [response])
    assert.equal(survey.hasLeader('a', 0, 1), false, 'no survey has run yet')
    await survey.refresh()
    assert.equal(survey.hasLeader('a', 0, 1), expected, what)
    assert.equal(survey.hasLeader('a', 1, 1), false, 'a partition that no broker reports')
  }
})

test('concurrent callers share one survey, whose results are cached for a second', async () => {
  const clock = new ManualClock()
  let rounds = 0
  const survey = new LeaderSurvey(clock, async () => {
    rounds++
    return []
  })
  await Promise.all([survey.refresh(), survey.refresh()])
  await survey.refresh()
  assert.equal(rounds, 1)
  await clock.advance(1000)
  await survey.refresh()
  assert.equal(rounds, 2)
})

test('cached results expire regardless of changes to the wall clock', async () => {
  const clock = new ManualClock()
  let dateMs = clock.nowMs()
  let rounds = 0
  const survey = new LeaderSurvey(
    {
      nowMs: () => dateMs,
      monotonicMs: () => clock.monotonicMs(),
      every: (intervalMs, task) => clock.every(intervalMs, task),
      schedule: (delayMs, task) => clock.schedule(delayMs, task),
    },
    async () => {
      rounds++
      return []
    },
  )
  await survey.refresh()
  dateMs -= 3_600_000
  await clock.advance(1000)
  await survey.refresh()
  assert.equal(rounds, 2)
})
