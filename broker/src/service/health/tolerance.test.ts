import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { toleranceOf } from './tolerance.ts'

test('a broker counts as a host of its own only once it has reported its host', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  const inSync = { role: 'voter', logEndOffset: 0, lagOffsets: 0, isLive: true, isCaughtUp: true } as const
  const voters = controllers.map((replica) => ({ ...replica, ...inSync }))
  const quorum = { leaderId: 1, leaderEpoch: 1, highWatermark: 0, voters, learners: [] }
  const tolerance = () => toleranceOf({ ...cluster.image, controllers }, cluster.brokerStatuses(), [], quorum)
  cluster.configure(1)
  cluster.configure(2)
  assert.deepEqual(tolerance(), { brokers: 1, hosts: 0, zones: null })
  cluster.configure(3)
  assert.deepEqual(tolerance(), { brokers: 1, hosts: 1, zones: null })
})
