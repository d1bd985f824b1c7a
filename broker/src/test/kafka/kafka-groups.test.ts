/** Tests groups with raw Kafka requests to a broker's client port, alongside gRPC clients. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  DeleteGroups,
  DescribeGroups,
  FindCoordinator,
  Heartbeat,
  JoinGroup,
  type JoinGroupResponse,
  KAFKA_ERRORS,
  LeaveGroup,
  ListGroups,
  OffsetCommit,
  OffsetDelete,
  OffsetFetch,
  SyncGroup,
} from '@stratalog/kafka'
import { AdminService, GroupsService, ProduceService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/index.ts'

const GROUP = 'billing'
const TOPIC = 'orders'
const PROTOCOL = { name: 'range', metadata: subscriptionTo(TOPIC) }
const CHOSEN = { protocolType: 'consumer', protocolName: PROTOCOL.name }
const JOIN = { groupId: GROUP, sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: [PROTOCOL] }

interface Started {
  readonly broker: TestBroker
  readonly kafka: KafkaWireClient
  readonly grpc: WireClient
  readonly topicId: string
}

async function start(t: TestContext): Promise<Started> {
  const settings = { 'group.initial.rebalance.delay.ms': 0, 'offsets.topic.partitions': 1 }
  const broker = await startTestBroker({ settings })
  const grpc = new WireClient(broker.bootstrap)
  const kafka = await KafkaWireClient.connect(broker.bootstrap)
  t.after(async () => {
    kafka[Symbol.dispose]()
    grpc[Symbol.dispose]()
    await broker[Symbol.asyncDispose]()
  })
  const { topic } = await grpc.call(AdminService.createTopic, { name: TOPIC, partitionCount: 2 })
  await kafka.call(FindCoordinator, 4, { coordinatorKeys: [GROUP] })
  await until(async () => {
    return (await kafka.call(OffsetFetch, 7, { groupId: GROUP, topics: [] })).errorCode === 0
  }, 'the groups are loaded')
  return { broker, kafka, grpc, topicId: Buffer.from(topic!.topicId!).toString('hex') }
}

/** As the newest consumers join: with an id that the broker gives. */
async function join(kafka: KafkaWireClient, version = 9): Promise<JoinGroupResponse> {
  const first = await kafka.call(JoinGroup, version, JOIN)
  if (version < 4) return first
  assert.equal(first.errorCode, KAFKA_ERRORS.MEMBER_ID_REQUIRED)
  return await kafka.call(JoinGroup, version, { ...JOIN, memberId: first.memberId })
}

/** A consumer's subscription, encoded in version 0. */
function subscriptionTo(topic: string): Buffer {
  const bytes = Buffer.alloc(2 + 4 + 2 + topic.length + 4)
  bytes.writeInt32BE(1, 2)
  bytes.writeInt16BE(topic.length, 6)
  bytes.write(topic, 8)
  bytes.writeInt32BE(-1, 8 + topic.length)
  return bytes
}

test('a member joins, receives its assignment unchanged, is described, and leaves', async (t) => {
  const { kafka } = await start(t)
  const { memberId, generationId, leader, members, protocolName } = await join(kafka)
  assert.deepEqual([leader, protocolName, members.length], [memberId, 'range', 1])
  assert.deepEqual(members[0]!.metadata, PROTOCOL.metadata)
  const identity = { groupId: GROUP, generationId, memberId }
  const assignment = Buffer.from([1, 2, 3, 0, 255])
  const synced = await kafka.call(SyncGroup, 5, { ...identity, ...CHOSEN, assignments: [{ memberId, assignment }] })
  assert.deepEqual([synced.errorCode, synced.assignment, synced.protocolName], [0, assignment, 'range'])
  assert.equal((await kafka.call(Heartbeat, 4, identity)).errorCode, 0)
  assert.equal((await kafka.call(Heartbeat, 4, { ...identity, generationId: 99 })).errorCode, 22)
  const described = await kafka.call(DescribeGroups, 6, { groups: [GROUP, 'nobody'] })
  assert.deepEqual(
    described.groups.map(({ groupState, errorCode, protocolData }) => [groupState, errorCode, protocolData]),
    [
      ['Stable', 0, 'range'],
      ['Dead', KAFKA_ERRORS.GROUP_ID_NOT_FOUND, ''],
    ],
  )
  assert.deepEqual(described.groups[0]!.members[0]!.memberAssignment, assignment)
  const unknown = await kafka.call(DescribeGroups, 5, { groups: ['nobody'], includeAuthorizedOperations: true })
  const everything = (1 << 3) | (1 << 6) | (1 << 8) | (1 << 10) | (1 << 11)
  assert.deepEqual([unknown.groups[0]!.errorCode, unknown.groups[0]!.authorizedOperations], [0, everything])
  const refused = await kafka.call(DeleteGroups, 3, { groupsNames: [GROUP] })
  assert.equal(refused.results[0]!.errorCode, KAFKA_ERRORS.NON_EMPTY_GROUP)
  const left = await kafka.call(LeaveGroup, 5, { groupId: GROUP, members: [{ memberId }, { memberId: 'nobody' }] })
  assert.deepEqual(
    left.members.map(({ errorCode }) => errorCode),
    [0, KAFKA_ERRORS.UNKNOWN_MEMBER_ID],
  )
  assert.equal((await kafka.call(DeleteGroups, 3, { groupsNames: [GROUP] })).results[0]!.errorCode, 0)
  assert.deepEqual((await kafka.call(ListGroups, 5, {})).groups, [])
})

test('a member with a rebalance timeout of 0 has its session timeout to synchronize', async (t) => {
  const { kafka, grpc } = await start(t)
  await kafka.call(JoinGroup, 3, { ...JOIN, rebalanceTimeoutMs: 0 })
  const { members } = await grpc.call(GroupsService.describeGroup, { groupId: GROUP })
  assert.equal(members[0]?.subscription?.rebalanceTimeoutMs, JOIN.sessionTimeoutMs)
})

test('every version of every request gets a response', async (t) => {
  const { kafka } = await start(t)
  for (let version = 0; version <= 9; version++) {
    const { memberId, generationId, errorCode } = await join(kafka, version)
    assert.equal(errorCode, 0, `JoinGroup ${version}`)
    const identity = { groupId: GROUP, generationId, memberId }
    const synced = await kafka.call(SyncGroup, Math.min(version, 5), { ...identity, ...CHOSEN, assignments: [] })
    assert.equal(synced.errorCode, 0, `SyncGroup ${version}`)
    assert.equal((await kafka.call(Heartbeat, Math.min(version, 4), identity)).errorCode, 0, `Heartbeat ${version}`)
    const leave = version < 3 ? { memberId } : { members: [{ memberId }] }
    const left = await kafka.call(LeaveGroup, Math.min(version, 5), { groupId: GROUP, ...leave })
    assert.equal(left.errorCode + (left.members[0]?.errorCode ?? 0), 0, `LeaveGroup ${version}`)
  }
  for (let version = 0; version <= 6; version++) {
    const keys = version < 4 ? { key: GROUP } : { coordinatorKeys: [GROUP] }
    const found = await kafka.call(FindCoordinator, version, keys)
    const { errorCode, nodeId, port } = version < 4 ? found : found.coordinators[0]!
    assert.deepEqual([errorCode, nodeId, port > 0], [0, 1, true], `FindCoordinator ${version}`)
    assert.equal((await kafka.call(DescribeGroups, version, { groups: [GROUP] })).groups[0]!.groupState, 'Empty')
    if (version <= 5) assert.equal((await kafka.call(ListGroups, version, {})).groups[0]!.groupId, GROUP)
  }
  const share = await kafka.call(FindCoordinator, 6, { keyType: 2, coordinatorKeys: ['s'] })
  assert.match(share.coordinators[0]!.errorMessage ?? '', /type 2 are not supported/)
})

test('an offset that one client has committed is found by every other', async (t) => {
  const { kafka, grpc, topicId } = await start(t)
  for (let version = 2; version <= 10; version++) {
    const topic = version < 10 ? { name: TOPIC } : { topicId }
    const partitions = [0, 5].map((partitionIndex) => ({ partitionIndex, committedOffset: version }))
    const request = { groupId: GROUP, generationIdOrMemberEpoch: -1, topics: [{ ...topic, partitions }] }
    const response = await kafka.call(OffsetCommit, version, request)
    assert.deepEqual(
      response.topics[0]!.partitions.map(({ errorCode }) => errorCode),
      [0, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION],
      `OffsetCommit ${version}`,
    )
    const { offsets } = await grpc.call(GroupsService.fetchOffsets, { groupId: GROUP })
    assert.deepEqual(
      offsets.map(({ offset }) => offset),
      [version],
    )
  }
  const [listed] = (await kafka.call(ListGroups, 5, {})).groups
  assert.deepEqual([listed?.groupType, listed?.protocolType, listed?.groupState], ['classic', '', 'Empty'])
  assert.equal((await kafka.call(DescribeGroups, 6, { groups: [GROUP] })).groups[0]!.groupState, 'Empty')
  await grpc.call(GroupsService.commitOffsets, {
    groupId: GROUP,
    memberId: '',
    memberEpoch: -1,
    offsets: [{ topic: TOPIC, partition: 1, offset: 77, metadata: 'by gRPC' }],
  })
  for (let version = 1; version <= 10; version++) {
    const wanted = [{ ...(version < 10 ? { name: TOPIC } : { topicId }), partitionIndexes: [1, 0] }]
    const request =
      version < 8
        ? { groupId: GROUP, topics: wanted.map(({ partitionIndexes }) => ({ name: TOPIC, partitionIndexes })) }
        : { groups: [{ groupId: GROUP, topics: wanted }] }
    const response = await kafka.call(OffsetFetch, version, request)
    const fetched = version < 8 ? response.topics : response.groups[0]!.topics
    assert.deepEqual(
      fetched[0]!.partitions.map(({ committedOffset, metadata, errorCode }) => [committedOffset, metadata, errorCode]),
      [
        [77, 'by gRPC', 0],
        [10, '', 0],
      ],
      `OffsetFetch ${version}`,
    )
  }
  const all = await kafka.call(OffsetFetch, 8, { groups: [{ groupId: GROUP, topics: null }] })
  assert.equal(all.groups[0]!.topics[0]!.partitions.length, 2)
  const unknown = await kafka.call(OffsetFetch, 7, {
    groupId: 'nobody',
    topics: [{ name: 'nothing', partitionIndexes: [0] }],
  })
  assert.deepEqual([unknown.errorCode, unknown.topics[0]!.partitions[0]!.committedOffset], [0, -1])
  const deleted = await kafka.call(OffsetDelete, 0, {
    groupId: GROUP,
    topics: [{ name: TOPIC, partitions: [{ partitionIndex: 1 }] }],
  })
  assert.deepEqual([deleted.errorCode, deleted.topics[0]!.partitions[0]!.errorCode], [0, 0])
})

test('a restart of the coordinator causes no rebalance', async (t) => {
  const { broker, kafka } = await start(t)
  const { memberId, generationId } = await join(kafka)
  const identity = { groupId: GROUP, generationId, memberId }
  const assignment = Buffer.from('mine')
  await kafka.call(SyncGroup, 5, { ...identity, ...CHOSEN, assignments: [{ memberId, assignment }] })
  await broker.restart()
  using again = await KafkaWireClient.connect(broker.bootstrap)
  await until(async () => (await again.call(Heartbeat, 4, identity)).errorCode === 0, 'the member continues')
  assert.deepEqual((await again.call(SyncGroup, 5, { ...identity, ...CHOSEN })).assignment, assignment)
})

test('an offset that only control batches separate from the end is returned as the end offset', async (t) => {
  const { broker, grpc } = await start(t)
  const records = [1, 2, 3].map((each) => ({ value: Buffer.from(String(each)) }))
  await grpc.call(ProduceService.produceRecords, { topic: TOPIC, partition: 0, records })
  // The next leadership begins with a control batch, at offset 3.
  await broker.restart()
  using again = await KafkaWireClient.connect(broker.bootstrap)
  const topics = [{ name: TOPIC, partitionIndexes: [0] }]
  const fetched = async (offset: number): Promise<number | undefined> => {
    const commit = { topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: offset }] }] }
    const committed = await again.call(OffsetCommit, 9, { groupId: GROUP, generationIdOrMemberEpoch: -1, ...commit })
    if (committed.topics[0]!.partitions[0]!.errorCode !== 0) return undefined
    const { groups } = await again.call(OffsetFetch, 9, { groups: [{ groupId: GROUP, topics }] })
    return groups[0]!.topics[0]!.partitions[0]!.committedOffset
  }
  await until(async () => (await fetched(4)) === 3, 'the end is answered')
  assert.equal(await fetched(2), 2)
  assert.equal(await fetched(99), 99, 'an out-of-range offset is returned unchanged')
})

test('KIP-848 consumers share a group with gRPC and classic consumers', async (t) => {
  const { kafka, grpc } = await start(t)
  const join = { groupId: GROUP, memberId: 'k', memberEpoch: 0, subscribedTopicNames: [TOPIC], topicPartitions: [] }
  const joined = await kafka.call(ConsumerGroupHeartbeat, 1, { ...join, rebalanceTimeoutMs: 300_000 })
  assert.deepEqual([joined.errorCode, joined.assignment?.topicPartitions[0]?.partitions], [0, [0, 1]])
  const ours = await grpc.call(GroupsService.heartbeat, {
    groupId: GROUP,
    memberId: 'g',
    memberEpoch: 0,
    subscription: { topics: [TOPIC] },
    owned: {},
  })
  assert.deepEqual(ours.assignment?.partitions, [])
  const { memberEpoch } = joined
  const next = await kafka.call(ConsumerGroupHeartbeat, 1, { groupId: GROUP, memberId: 'k', memberEpoch })
  const { topicPartitions } = next.assignment!
  assert.equal(topicPartitions[0]!.partitions.length, 1)
  await kafka.call(ConsumerGroupHeartbeat, 1, {
    groupId: GROUP,
    memberId: 'k',
    memberEpoch: next.memberEpoch,
    topicPartitions,
  })
  const taken = await grpc.call(GroupsService.heartbeat, {
    groupId: GROUP,
    memberId: 'g',
    memberEpoch: ours.memberEpoch!,
  })
  assert.equal(taken.assignment?.partitions?.[0]?.partitions?.length, 1)
  const third = await kafka.call(JoinGroup, 9, { ...JOIN, memberId: 'c' })
  assert.deepEqual([third.errorCode, third.leader], [0, ''])
  const { groups } = await kafka.call(ConsumerGroupDescribe, 1, { groupIds: [GROUP, 'nobody'] })
  assert.deepEqual(
    groups[0]!.members.map(({ memberId, memberType }) => [memberId, memberType]),
    [
      ['c', 0],
      ['g', 1],
      ['k', 1],
    ],
  )
  assert.equal(groups[1]!.errorCode, KAFKA_ERRORS.GROUP_ID_NOT_FOUND)
  const listed = await kafka.call(ListGroups, 5, { typesFilter: ['consumer'] })
  assert.deepEqual(
    listed.groups.map(({ groupId, groupType }) => [groupId, groupType]),
    [[GROUP, 'consumer']],
  )
  const stale = await kafka.call(ConsumerGroupHeartbeat, 1, { groupId: GROUP, memberId: 'k', memberEpoch: 999 })
  assert.equal(stale.errorCode, KAFKA_ERRORS.FENCED_MEMBER_EPOCH)
})
