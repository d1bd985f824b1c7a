/**
 * Random operations on consumer groups, classic groups and share groups, for the backup tests. A `History` is one
 * random sequence of such operations, and its `cluster` is the test cluster.
 */
import assert from 'node:assert/strict'
import { isStratalogError } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import {
  IncrementalAlterConfigs,
  JoinGroup,
  LeaveGroup,
  Metadata,
  ShareAcknowledge,
  ShareFetch,
  ShareGroupHeartbeat,
  SyncGroup,
} from '@stratalog/kafka'
import { eventually } from '@stratalog/test-support'
import { connectToCoordinator } from './backup-fixture.ts'
import { type History, PLAIN_TOPICS, SHARE_GROUPS } from './history.ts'

/** Kafka's config resource type for groups. */
export const GROUP_RESOURCE = 32
// Kafka's acknowledge types for share groups.
const ACCEPT = 1
const RELEASE = 2

export async function changeConsumerGroup(history: History): Promise<void> {
  const { client } = history.cluster
  const group = history.pick(['billing', 'search'])
  const topic = await history.ensureTopic(history.pick(PLAIN_TOPICS))
  if (history.chance(0.15)) {
    await client.admin
      .deleteGroup(group)
      .catch((error: unknown) => assert.ok(isStratalogError(error, 'GROUP_ID_NOT_FOUND')))
    return
  }
  if (history.chance(0.4)) {
    await using consumer = createConsumer(client)
    await consumer.subscribe({ group, topics: [topic.name], from: 'earliest', autoCommit: false })
    await eventually(async () => assert.equal((await client.admin.describeGroup(group)).members.length, 1))
  }
  await commit(history, group, topic.name)
}

async function commit(history: History, group: string, topic: string): Promise<void> {
  const offset = {
    ...(await history.randomPosition(await history.ensureTopic(topic))),
    metadata: history.pick(['', 'a note']),
  }
  await eventually(async () => {
    const [result] = await history.cluster.client.admin.commitOffsets(group, [offset])
    const isBelowCommitted = offset.offset < (result!.offset ?? 0)
    assert.equal(result!.error?.code, isBelowCommitted ? 'INVALID_REQUEST' : undefined)
  })
}

/** A member of Kafka's classic protocol joins and leaves. */
export async function changeClassicGroup(history: History): Promise<void> {
  const protocolType = history.pick(['consumer', 'connect'])
  const groupId = `classic-${protocolType}`
  await eventually(async () => {
    using kafka = await connectToCoordinator(history.cluster, groupId)
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
    const join = { groupId, sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 1000, protocolType, protocols, memberId: '' }
    const { errorCode, memberId, generationId } = await kafka.call(JoinGroup, 3, join)
    assert.equal(errorCode, 0)
    const assignments = [{ memberId, assignment: Buffer.alloc(0) }]
    assert.equal((await kafka.call(SyncGroup, 3, { groupId, memberId, generationId, assignments })).errorCode, 0)
    assert.equal((await kafka.call(LeaveGroup, 3, { groupId, members: [{ memberId }] })).errorCode, 0)
  })
  if (protocolType === 'consumer') await commit(history, groupId, history.pick(PLAIN_TOPICS))
}

/** Sets a group's settings, and usually lets a member accept some records and release the others. */
export async function changeShareGroup(history: History): Promise<void> {
  const { cluster } = history
  const groupId = history.pick(SHARE_GROUPS)
  const settings = {
    'share.auto.offset.reset': 'earliest',
    'share.record.lock.duration.ms': String(history.between(60, 600) * 1000),
  }
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value, configOperation: 0 }))
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configs }]
  await eventually(async () => {
    using kafka = await cluster.connectKafka()
    assert.equal((await kafka.call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode, 0)
  })
  if (history.chance(0.25)) return
  const { name: topic } = await history.ensureTopic('shared', { 'queue.attempts': '1000' })
  await Promise.all(
    [0, 1, 2, 3].map(() => cluster.producer.send({ topic, partition: 0, value: history.uniqueValue() })),
  )
  const acknowledgeTypes = Array.from({ length: 3 }, () => history.pick([ACCEPT, ACCEPT, RELEASE]))
  await eventually(() => fetchAndAcknowledge(history, groupId, topic, acknowledgeTypes))
}

async function fetchAndAcknowledge(
  { cluster }: History,
  groupId: string,
  topic: string,
  acknowledgeTypes: readonly number[],
): Promise<void> {
  const member = { groupId, memberId: 'member' }
  using coordinator = await connectToCoordinator(cluster, groupId)
  const joined = await coordinator.call(ShareGroupHeartbeat, 1, {
    ...member,
    memberEpoch: 0,
    subscribedTopicNames: [topic],
  })
  assert.equal(joined.errorCode, 0)
  const [described] = (await coordinator.call(Metadata, 12, { topics: [{ name: topic }] })).topics
  const { topicId, partitions } = described!
  using leader = await cluster.connectKafka(partitions.find(({ partitionIndex }) => partitionIndex === 0)!.leaderId)
  const limits = {
    maxWaitMs: 1000,
    minBytes: 1,
    maxBytes: 1_000_000,
    maxRecords: acknowledgeTypes.length,
    batchSize: acknowledgeTypes.length,
  }
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }]
  const { responses } = await leader.call(ShareFetch, 2, { ...member, shareSessionEpoch: 0, ...limits, topics })
  const offsets = (responses[0]?.partitions[0]?.acquiredRecords ?? []).flatMap(({ firstOffset, lastOffset }) => {
    return Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index)
  })
  assert.ok(offsets.length > 0, 'the member must receive records')
  const acknowledgementBatches = offsets.map((offset, index) => {
    return { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [acknowledgeTypes[index] ?? ACCEPT] }
  })
  const acknowledged = await leader.call(ShareAcknowledge, 2, {
    ...member,
    shareSessionEpoch: -1,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
  })
  assert.equal(acknowledged.errorCode || acknowledged.responses[0]!.partitions[0]!.errorCode, 0)
  await coordinator.call(ShareGroupHeartbeat, 1, { ...member, memberEpoch: -1 })
}
