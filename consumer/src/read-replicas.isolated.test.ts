import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PartitionState } from './partition-state.ts'
import { LEADER_FALLBACK_MS, ReadReplicas } from './read-replicas.ts'

const BROKERS = [1, 2].map((brokerId) => ({ brokerId, host: 'localhost', port: brokerId }))
const PARTITION = {} as PartitionState

function setUp(rack: string) {
  const ended: PartitionState[] = []
  const replicas = new ReadReplicas(rack, (partition) => ended.push(partition))
  const route = () => {
    const { address, placement } = replicas.route(PARTITION, BROKERS[0]!, BROKERS)
    return [address.brokerId, placement]
  }
  return { replicas, ended, route }
}

test('after a follower fails, the leader serves the partition for a while, then may redirect again', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { replicas, ended, route } = setUp('b')
  assert.deepEqual(route(), [1, { rack: 'b' }])
  replicas.redirect(PARTITION, { brokerId: 2, leaderEpoch: 4 })
  assert.deepEqual(
    [route(), route(), route()],
    [
      [2, { redirectEpoch: 4 }],
      [1, {}],
      [1, {}],
    ],
  )
  t.mock.timers.tick(LEADER_FALLBACK_MS)
  assert.deepEqual([ended.length, route()], [1, [1, { rack: 'b' }]])
})

test('a redirect to an unknown broker falls back to the leader, and closing cancels the timer', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { replicas, ended, route } = setUp('b')
  replicas.redirect(PARTITION, { brokerId: 3, leaderEpoch: 4 })
  assert.deepEqual(route(), [1, {}])
  replicas.close()
  t.mock.timers.tick(LEADER_FALLBACK_MS)
  assert.equal(ended.length, 0)
})
