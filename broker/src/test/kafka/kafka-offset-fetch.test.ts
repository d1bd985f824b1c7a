/** Members of classic groups that name themselves when they ask for offsets, as franz-go does. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FindCoordinator, JoinGroup, OffsetFetch } from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestBroker } from '../../testing/index.ts'

const GROUP = { groupId: 'billing' }

test('a classic member fetches its offsets with its id and generation', async () => {
  await using broker = await startTestBroker({ settings: { 'group.initial.rebalance.delay.ms': 0 } })
  using kafka = await KafkaWireClient.connect(broker.bootstrap)
  await kafka.call(FindCoordinator, 4, { coordinatorKeys: [GROUP.groupId] })
  const offsets = async (member: object) => {
    const { groups } = await kafka.call(OffsetFetch, 10, { groups: [{ ...GROUP, ...member, topics: null }] })
    return groups[0]?.errorCode
  }
  await until(async () => (await offsets({})) === 0, 'the groups are loaded')
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
  const request = { ...GROUP, sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols }
  const { memberId, generationId } = await kafka.call(JoinGroup, 3, request)
  assert.notEqual(memberId, '')
  assert.equal(await offsets({ memberId, memberEpoch: generationId }), 0)
})
