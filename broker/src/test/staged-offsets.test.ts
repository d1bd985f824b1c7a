/** Offsets that a transaction has staged, as clients of both protocols meet them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERRORS, OffsetFetch } from '@stratalog/kafka'
import { AdminService, GroupsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker } from '../testing/index.ts'

const groupId = 'billing'
const PLACE = { topic: 'orders', partition: 0 }

test('a client that resumes at a staged offset waits, or gets a retriable error', async () => {
  await using broker = await startTestBroker()
  using client = new WireClient(broker.bootstrap)
  using kafka = await KafkaWireClient.connect(broker.bootstrap)
  await client.call(AdminService.createTopic, { name: 'orders', partitionCount: 2 })
  await client.call(GroupsService.findCoordinator, { groupId })
  const fetch = async () => (await client.call(GroupsService.fetchOffsets, { groupId })).offsets[0]?.offset ?? null
  await until(
    () =>
      fetch().then(
        () => true,
        () => false,
      ),
    'the groups are loaded',
  )
  const outside = { groupId, memberEpoch: -1 }
  await client.call(GroupsService.commitOffsets, { ...outside, offsets: [{ ...PLACE, offset: 5 }] })
  const transaction = { producerId: 1, producerEpoch: 0 }
  const { results } = await client.call(GroupsService.commitGroups, {
    commits: [{ ...outside, offsets: [{ ...PLACE, offset: 10 }], transaction }],
  })
  assert.deepEqual([results[0]?.error, results[0]?.offsets?.[0]?.offset], [null, 10])
  const groups = [{ groupId, topics: [{ name: 'orders', partitionIndexes: [0] }] }]
  const fetchOffset = async (requireStable: boolean) => {
    const response = await kafka.call(OffsetFetch, 9, { groups, requireStable })
    const { errorCode, committedOffset } = response.groups[0]!.topics[0]!.partitions[0]!
    return [errorCode, committedOffset]
  }
  assert.deepEqual(await fetchOffset(true), [KAFKA_ERRORS.UNSTABLE_OFFSET_COMMIT, -1])
  assert.deepEqual(await fetchOffset(false), [0, 5])
  const waiting = fetch()
  const hasResponse = await Promise.race([waiting.then(() => true), fetchOffset(false).then(() => false)])
  assert.equal(hasResponse, false)
  await client.call(GroupsService.resetOffsets, { groupId, earliest: true })
  assert.equal(await waiting, 0, 'a reset replaces the staged offset')
})
