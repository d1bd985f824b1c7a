/** Share groups as Kafka's clients meet them: raw requests to three brokers, each of which may lead the partition or coordinate the group. */
import assert from 'node:assert/strict'
import { after, before, type TestContext, test } from 'node:test'
import {
  AlterShareGroupOffsets,
  CreateTopics,
  DeleteGroups,
  DeleteShareGroupOffsets,
  DescribeConfigs,
  DescribeShareGroupOffsets,
  type Draft,
  FindCoordinator,
  IncrementalAlterConfigs,
  KAFKA_ERRORS,
  ListConfigResources,
  ListGroups,
  Metadata,
  Produce,
  ShareAcknowledge,
  ShareFetch,
  type ShareFetchRequest,
  ShareGroupDescribe,
  ShareGroupHeartbeat,
} from '@stratalog/kafka'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { dataBatch } from '../../testing/batches.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const GROUP_RESOURCE = 32
const [ACCEPT, RELEASE, REJECT, RENEW] = [1, 2, 3, 4]

let cluster: TestCluster
before(async () => {
  cluster = await startTestCluster()
})
after(async () => {
  await cluster?.[Symbol.asyncDispose]()
})

async function connect(t: TestContext, brokerId = 1): Promise<KafkaWireClient> {
  const client = await KafkaWireClient.connect(cluster.brokers[brokerId - 1]!.bootstrap)
  t.after(() => client[Symbol.dispose]())
  return client
}

interface Place {
  readonly topicId: string
  readonly leaderId: number
}

async function createTopic(t: TestContext, name: string, recordCount: number): Promise<Place> {
  const client = await connect(t)
  await client.call(CreateTopics, 7, {
    topics: [{ name, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  })
  let place: Place | null = null
  await until(async () => {
    const [topic] = (await client.call(Metadata, 12, { topics: [{ name }] })).topics
    const leaderId = topic?.partitions[0]?.leaderId ?? -1
    if (leaderId > 0) place = { topicId: topic!.topicId, leaderId }
    return leaderId > 0
  }, `${name} has a leader`)
  const { leaderId } = place!
  const records = [dataBatch({ baseOffset: 0, recordCount })]
  const topicData = [{ name, partitionData: [{ index: 0, records }] }]
  const leader = await connect(t, leaderId)
  const { responses } = await leader.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0)
  return place!
}

async function configure(t: TestContext, group: string, name: string, value: string): Promise<number> {
  const client = await connect(t, 2)
  const configs = [{ name, configOperation: 0, value }]
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: group, configs }]
  return (await client.call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode
}

async function coordinatorOf(t: TestContext, group: string): Promise<KafkaWireClient> {
  const client = await connect(t)
  let nodeId = -1
  await until(async () => {
    nodeId = (await client.call(FindCoordinator, 6, { coordinatorKeys: [group] })).coordinators[0]!.nodeId
    return nodeId > 0
  }, 'the group has a coordinator')
  return await connect(t, nodeId)
}

/** A member's session with the leader of the only partition. */
class Session {
  readonly client: KafkaWireClient
  readonly #topicId: string
  readonly #identity: { readonly groupId: string; readonly memberId: string }
  #epoch = 0

  constructor(client: KafkaWireClient, { topicId }: Place, groupId: string, memberId: string) {
    this.client = client
    this.#topicId = topicId
    this.#identity = { groupId, memberId }
  }

  /** @param types by offset: what the member says of records that it has. */
  async fetch(maxRecords: number, types: Readonly<Record<number, number>> = {}, rest: Draft<ShareFetchRequest> = {}) {
    const limits = { maxWaitMs: 5000, minBytes: 1, maxBytes: 1_000_000, maxRecords, batchSize: maxRecords }
    const response = await this.client.call(ShareFetch, 2, {
      ...this.#identity,
      shareSessionEpoch: this.#epoch,
      ...limits,
      ...rest,
      topics: [
        { topicId: this.#topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: batchesOf(types) }] },
      ],
    })
    if (response.errorCode === 0) this.#epoch++
    const partition = response.responses[0]?.partitions[0]
    const runs = (partition?.acquiredRecords ?? []).map((run) => [run.firstOffset, run.lastOffset, run.deliveryCount])
    return { errorCode: response.errorCode, partition, runs }
  }

  async acknowledge(types: Readonly<Record<number, number>>, epoch = this.#epoch++): Promise<number> {
    const partitions = [{ partitionIndex: 0, acknowledgementBatches: batchesOf(types) }]
    const topics = [{ topicId: this.#topicId, partitions }]
    const isRenewAck = Object.values(types).includes(RENEW!)
    const response = await this.client.call(ShareAcknowledge, 2, {
      ...this.#identity,
      shareSessionEpoch: epoch,
      isRenewAck,
      topics,
    })
    return response.errorCode || (response.responses[0]!.partitions[0]?.errorCode ?? 0)
  }
}

function batchesOf(types: Readonly<Record<number, number>>) {
  return Object.entries(types).map(([offset, type]) => {
    return { firstOffset: Number(offset), lastOffset: Number(offset), acknowledgeTypes: [type] }
  })
}

async function begin(
  t: TestContext,
  name: string,
  recordCount: number,
): Promise<[Place, (member: string) => Promise<Session>]> {
  const place = await createTopic(t, name, recordCount)
  assert.equal(await configure(t, name, 'share.auto.offset.reset', 'earliest'), 0)
  return [place, async (member) => new Session(await connect(t, place.leaderId), place, name, member)]
}

test('a member acquires up to its record limit, and accepts, releases, rejects or renews each record', async (t) => {
  const [, open] = await begin(t, 'outcomes', 5)
  const member = await open('m')
  const first = await member.fetch(3)
  assert.deepEqual(first.runs, [[0, 2, 1]])
  assert.ok(first.partition!.records!.length > 0, 'the batch is sent')
  let second = await member.fetch(5, { 0: ACCEPT!, 1: RELEASE!, 2: REJECT! })
  assert.equal(second.partition!.acknowledgeErrorCode, 0)
  while (second.runs.length === 0) second = await member.fetch(5)
  assert.deepEqual(second.runs, [[3, 4, 1]])
  assert.equal(await member.acknowledge({ 3: ACCEPT!, 4: RENEW! }), 0)
  assert.equal(await member.acknowledge({ 4: ACCEPT! }), 0)
  let third = await member.fetch(5)
  while (third.runs.length === 0) third = await member.fetch(5)
  assert.deepEqual(third.runs, [[1, 1, 2]], 'a released record is redelivered, and no other')
  assert.equal(await member.acknowledge({ 1: ACCEPT! }), 0)
  const client = await coordinatorOf(t, 'outcomes')
  const groups = [{ groupId: 'outcomes', topics: null }]
  await until(async () => {
    const response = await client.call(DescribeShareGroupOffsets, 1, { groups })
    const { startOffset, lag } = response.groups[0]!.topics[0]!.partitions[0]!
    return startOffset === 5 && lag === 0
  }, 'nothing is left, as the rejected record is with the dead letters')
  const { topics } = await client.call(Metadata, 12, { topics: [{ name: 'outcomes.dead' }] })
  assert.equal(topics[0]!.errorCode, 0)
})

test('when a connection closes, another member gets its records immediately', async (t) => {
  assert.equal(await configure(t, 'killed', 'share.record.lock.duration.ms', String(NEVER_MS)), 0)
  const [, open] = await begin(t, 'killed', 4)
  const killed = await open('killed')
  assert.deepEqual((await killed.fetch(10)).runs, [[0, 3, 1]])
  const other = await open('other')
  const waiting = other.fetch(10, {}, { maxWaitMs: NEVER_MS })
  killed.client[Symbol.dispose]()
  assert.deepEqual((await completes(waiting, 'the fetch')).runs, [[0, 3, 2]])
  assert.equal(await other.acknowledge({ 0: ACCEPT! }, -1), 0)
  assert.deepEqual((await (await open('third')).fetch(10)).runs, [[1, 3, 3]], 'the end of a session releases the rest')
})

test('invalid share requests are rejected with a specific error code', async (t) => {
  const [place, open] = await begin(t, 'refused', 2)
  const member = await open('m')
  assert.equal(await member.acknowledge({ 0: ACCEPT! }, 7), KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND)
  assert.equal((await member.fetch(1, { 0: ACCEPT! })).errorCode, KAFKA_ERRORS.INVALID_REQUEST)
  assert.deepEqual((await member.fetch(1)).runs, [[0, 0, 1]])
  assert.equal(await member.acknowledge({ 0: ACCEPT! }, 7), KAFKA_ERRORS.INVALID_SHARE_SESSION_EPOCH)
  assert.equal(await member.acknowledge({ 0: 9 }), KAFKA_ERRORS.INVALID_REQUEST)
  assert.equal(await member.acknowledge({ 0: ACCEPT!, 1: ACCEPT! }), KAFKA_ERRORS.INVALID_RECORD_STATE)
  assert.equal((await member.fetch(1, {}, { isRenewAck: true })).errorCode, KAFKA_ERRORS.INVALID_REQUEST)
  assert.equal(await member.acknowledge({ 0: ACCEPT! }), 0, 'the request with an invalid offset acknowledged nothing')
  assert.equal(await member.acknowledge({ 0: ACCEPT! }), KAFKA_ERRORS.INVALID_RECORD_STATE)
  const elsewhere = new Session(await connect(t, (place.leaderId % 3) + 1), place, 'refused', 'm')
  const { partition } = await elsewhere.fetch(1)
  assert.equal(partition!.errorCode, KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER)
  assert.equal(partition!.currentLeader.leaderId, place.leaderId)
})

test('members join, learn their partitions once, are described, and leave', async (t) => {
  const { topicId } = await createTopic(t, 'members', 1)
  const client = await coordinatorOf(t, 'members')
  const identity = { groupId: 'members', memberId: 'm' }
  const lost = await client.call(ShareGroupHeartbeat, 1, { ...identity, memberEpoch: 3 })
  assert.equal(lost.errorCode, KAFKA_ERRORS.UNKNOWN_MEMBER_ID)
  const joined = await client.call(ShareGroupHeartbeat, 1, { ...identity, subscribedTopicNames: ['members', 'none'] })
  assert.deepEqual([joined.errorCode, joined.errorMessage], [0, null])
  assert.deepEqual(joined.assignment!.topicPartitions, [{ topicId, partitions: [0] }])
  const { memberEpoch } = joined
  assert.equal((await client.call(ShareGroupHeartbeat, 1, { ...identity, memberEpoch })).assignment, null)
  const [group] = (await client.call(ShareGroupDescribe, 1, { groupIds: ['members'] })).groups
  assert.deepEqual([group!.groupState, group!.members[0]!.memberId], ['Stable', 'm'])
  const listed = await client.call(ListGroups, 5, { typesFilter: ['share'], statesFilter: ['Stable'] })
  assert.deepEqual(
    listed.groups.map(({ groupId, groupType }) => [groupId, groupType]),
    [['members', 'share']],
  )
  const topics = [{ topicName: 'members', partitions: [{ partitionIndex: 0, startOffset: 0 }] }]
  const refused = await client.call(AlterShareGroupOffsets, 0, { groupId: 'members', topics })
  assert.equal(refused.errorCode, KAFKA_ERRORS.NON_EMPTY_GROUP)
  const kept = await client.call(DeleteGroups, 2, { groupsNames: ['members'] })
  assert.equal(kept.results[0]!.errorCode, KAFKA_ERRORS.NON_EMPTY_GROUP)
  assert.equal((await client.call(ShareGroupHeartbeat, 1, { ...identity, memberEpoch: -1 })).errorCode, 0)
  const lagOf = async (): Promise<number> => {
    const groups = [{ groupId: 'members', topics: [{ topicName: 'members', partitions: [0] }] }]
    return (await client.call(DescribeShareGroupOffsets, 1, { groups })).groups[0]!.topics[0]!.partitions[0]!.lag
  }
  assert.equal(await lagOf(), 0, 'a group starts at the latest offset unless configured otherwise')
  assert.equal((await client.call(AlterShareGroupOffsets, 0, { groupId: 'members', topics })).errorCode, 0)
  assert.equal(await lagOf(), 1)
  const deleted = { groupId: 'members', topics: [{ topicName: 'members' }] }
  assert.equal((await client.call(DeleteShareGroupOffsets, 0, deleted)).responses[0]!.errorCode, 0)
  assert.equal((await client.call(ListGroups, 5, { typesFilter: ['share'] })).groups.some(isMembers), false)
})

function isMembers({ groupId }: { readonly groupId: string }): boolean {
  return groupId === 'members'
}

test('settings of a group are the same through every broker', async (t) => {
  const lock = 'share.record.lock.duration.ms'
  assert.equal(await configure(t, 'settings', lock, '5'), KAFKA_ERRORS.INVALID_CONFIG)
  assert.equal(await configure(t, 'settings', 'share.lock', '5000'), KAFKA_ERRORS.INVALID_CONFIG)
  assert.equal(await configure(t, 'settings', lock, '5000'), 0)
  const client = await connect(t, 3)
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: 'settings', configurationKeys: [lock] }]
  const described = await client.call(DescribeConfigs, 4, { resources })
  const [setting] = described.results[0]!.configs
  assert.deepEqual([setting!.value, setting!.configSource], ['5000', 8])
  const { configResources } = await client.call(ListConfigResources, 1, { resourceTypes: [GROUP_RESOURCE] })
  assert.ok(configResources.some(({ resourceName }) => resourceName === 'settings'))
})

test("a group's settings limit deliveries and renewals", async (t) => {
  const [, open] = await begin(t, 'strict', 2)
  const first = await open('first')
  assert.deepEqual((await first.fetch(1)).runs, [[0, 0, 1]])
  assert.equal(await configure(t, 'strict', 'share.delivery.count.limit', '2'), 0)
  assert.equal(await configure(t, 'strict', 'share.renew.acknowledge.enable', 'false'), 0)
  assert.equal(await first.acknowledge({}, -1), 0)
  const second = await open('second')
  assert.deepEqual((await second.fetch(1)).runs, [[0, 0, 2]])
  assert.equal(await second.acknowledge({ 0: RENEW! }), KAFKA_ERRORS.INVALID_RECORD_STATE)
  assert.equal(await second.acknowledge({}, -1), 0)
  assert.deepEqual((await (await open('third')).fetch(2)).runs, [[1, 1, 1]])
})

test("a silent member is removed after its group's session timeout", async (t) => {
  assert.equal(await configure(t, 'silent', 'share.session.timeout.ms', '1500'), 0)
  const client = await coordinatorOf(t, 'silent')
  const join = { groupId: 'silent', memberId: 'm', subscribedTopicNames: ['none'] }
  assert.equal((await client.call(ShareGroupHeartbeat, 1, join)).heartbeatIntervalMs, 500)
  await until(async () => {
    return (await client.call(ShareGroupDescribe, 1, { groupIds: ['silent'] })).groups[0]!.members.length === 0
  }, 'the removal')
})

test('an internal topic is neither assigned nor read', async (t) => {
  const client = await coordinatorOf(t, 'internal')
  const join = { groupId: 'internal', memberId: 'm', subscribedTopicNames: ['__consumer_offsets'] }
  assert.deepEqual((await client.call(ShareGroupHeartbeat, 1, join)).assignment?.topicPartitions, [])
  const [topic] = (await client.call(Metadata, 12, { topics: [{ name: '__consumer_offsets' }] })).topics
  const place = { topicId: topic!.topicId, leaderId: topic!.partitions[0]!.leaderId }
  const { partition } = await new Session(client, place, 'internal', 'm').fetch(1)
  assert.equal(partition!.errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
})

test('a member that subscribes before its topic exists receives the first records', async (t) => {
  const client = await coordinatorOf(t, 'early')
  const identity = { groupId: 'early', memberId: 'm' }
  const { memberEpoch } = await client.call(ShareGroupHeartbeat, 1, { ...identity, subscribedTopicNames: ['late'] })
  const place = await createTopic(t, 'late', 2)
  await until(async () => {
    const { assignment } = await client.call(ShareGroupHeartbeat, 1, { ...identity, memberEpoch })
    return assignment?.topicPartitions.length === 1
  }, 'the assignment')
  const member = new Session(await connect(t, place.leaderId), place, 'early', 'm')
  assert.deepEqual((await member.fetch(10)).runs, [[0, 1, 1]])
})

test("a queue's own group starts with the jobs that are already waiting", async (t) => {
  const place = await createTopic(t, 'waiting', 1)
  const { bootstrap } = cluster.brokers[0]!
  await requestHttp(bootstrap, '/v1/queues/waiting', { method: 'POST', body: 'job' })
  for (const broker of cluster.brokers) {
    const settings = async (): Promise<string> =>
      (await requestHttp(broker.bootstrap, '/v1/topics/waiting/settings')).text
    await until(async () => (await settings()).includes('"source":"topic"'), 'the adoption')
  }
  const member = new Session(await connect(t, place.leaderId), place, 'waiting', 'm')
  assert.equal((await member.fetch(1)).runs[0]?.[0], 0)
})
