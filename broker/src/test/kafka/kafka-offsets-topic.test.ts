/** Internal topics as Kafka clients read them, and the commits and group settings that lead to their records. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import {
  ConsumerGroupHeartbeat,
  DeleteGroups,
  DescribeConfigs,
  DescribeGroups,
  EndTxn,
  Fetch,
  FindCoordinator,
  IncrementalAlterConfigs,
  InitProducerId,
  JoinGroup,
  KAFKA_ERRORS,
  KafkaReader,
  LeaveGroup,
  OffsetCommit,
  OffsetFetch,
  SyncGroup,
  TxnOffsetCommit,
} from '@stratalog/kafka'
import { GroupMetadataKey, GroupMetadataValue, OffsetCommitKey, OffsetCommitValue } from '@stratalog/kafka/records'
import { AdminService, GroupsService } from '@stratalog/proto'
import { decodeBatchSync, iterateBatches, type LogRecord, verifyBatchCrc } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/index.ts'

const TOPIC = 'orders'
const GROUP_RESOURCE = 32

let broker: TestBroker
let kafka: KafkaWireClient
let grpc: WireClient

before(async () => {
  broker = await startTestBroker({ settings: { 'group.initial.rebalance.delay.ms': 0, 'offsets.topic.partitions': 1 } })
  grpc = new WireClient(broker.bootstrap)
  await grpc.call(AdminService.createTopic, { name: TOPIC, partitionCount: 1 })
  await connectKafka()
})

async function connectKafka(): Promise<void> {
  kafka = await KafkaWireClient.connect(broker.bootstrap)
  await kafka.call(FindCoordinator, 4, { coordinatorKeys: ['any'] })
  await until(async () => (await kafka.call(OffsetFetch, 7, { groupId: 'any', topics: [] })).errorCode === 0, 'loading')
}

after(async () => {
  kafka[Symbol.dispose]()
  grpc[Symbol.dispose]()
  await broker[Symbol.asyncDispose]()
})

function offsetsOf(committedOffset: number, name = TOPIC) {
  return [{ name, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: 'note' }] }]
}

async function commit(groupId: string, offset: number, name = TOPIC): Promise<void> {
  const { topics } = await kafka.call(OffsetCommit, 9, { groupId, topics: offsetsOf(offset, name) })
  assert.equal(topics[0]?.partitions[0]?.errorCode, 0)
}

async function fetch(topic: string, fetchOffset: number, partitionMaxBytes: number) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }]
  return (await kafka.call(Fetch, 12, { topics, maxBytes: 1 << 20 })).responses[0]!.partitions[0]!
}

/** Reads to the end as a lag monitor does: every fetch must bring a record, and the last one is just before the end. */
async function eventsOf(groupId: string, partitionMaxBytes = 1 << 20): Promise<unknown[]> {
  const events = []
  for (let next = (await fetch('__consumer_offsets', 0, 1)).logStartOffset; ;) {
    const { errorCode, highWatermark, records } = await fetch('__consumer_offsets', next, partitionMaxBytes)
    assert.equal(errorCode, 0)
    const bytes = Buffer.from(records as Buffer)
    assert.notEqual(bytes.length, 0, `no record at offset ${next}`)
    for (const { position, header } of iterateBatches(bytes)) {
      assert.ok(verifyBatchCrc(bytes, position, header.sizeBytes))
      for (const record of decodeBatchSync(bytes, position)) {
        assert.ok(record.offset >= next)
        next = record.offset + 1
        const { group, ...event } = eventOf(record)
        if (group === groupId) events.push(event)
      }
    }
    if (next === highWatermark) return events
  }
}

function eventOf(record: LogRecord) {
  const key = new KafkaReader(record.key!)
  const value = record.value && new KafkaReader(record.value)
  if (key.int16() === 1) {
    const { group, topic } = OffsetCommitKey.read(key, 0)
    return { group, topic, offset: value && OffsetCommitValue.read(value, value.int16()).offset }
  }
  const members = value && GroupMetadataValue.read(value, value.int16()).members
  const owners = members?.map((each) => `${each.clientHost} ${each.subscription} ${each.assignment}`) ?? null
  return { group: GroupMetadataKey.read(key, 0).group, owners }
}

test('commits of every protocol and deletions are records in the format of Kafka', async () => {
  await commit('billing', -2)
  const { partitions } = await grpc.call(GroupsService.describeGroup, { groupId: 'billing' })
  assert.deepEqual([partitions[0]?.committedOffset, partitions[0]?.lagRecords], [-1, -1])
  const offsets = [{ topic: TOPIC, partition: 0, offset: 7 }]
  await grpc.call(GroupsService.commitOffsets, { groupId: 'billing', memberEpoch: -1, offsets })
  await kafka.call(DeleteGroups, 2, { groupsNames: ['billing'] })
  const expected = [-2, 7, null].map((offset) => ({ topic: TOPIC, offset }))
  assert.deepEqual(await eventsOf('billing'), expected)
})

test('a classic group has its members and assignments', async () => {
  const groupId = 'classic'
  const protocols = [{ name: 'range', metadata: Buffer.from('wanted') }]
  const join = { groupId, sessionTimeoutMs: 60_000, protocolType: 'consumer', protocols }
  const { memberId, generationId } = await kafka.call(JoinGroup, 3, join)
  const assignments = [{ memberId, assignment: Buffer.from('given') }]
  await kafka.call(SyncGroup, 3, { groupId, memberId, generationId, assignments })
  await kafka.call(LeaveGroup, 1, { groupId, memberId })
  await kafka.call(DeleteGroups, 2, { groupsNames: [groupId] })
  const expected = [['/127.0.0.1 wanted given'], [], null].map((owners) => ({ owners }))
  assert.deepEqual((await eventsOf(groupId)).slice(-3), expected)
})

test('a classic group gets one tombstone, when it converts to the consumer protocol', async () => {
  const groupId = 'converted'
  // Version 0 of a subscription without topics and user data.
  const metadata = Buffer.from('000000000000ffffffff', 'hex')
  const join = { groupId, sessionTimeoutMs: 60_000, protocolType: 'consumer', protocols: [{ name: 'range', metadata }] }
  const { memberId, generationId } = await kafka.call(JoinGroup, 3, join)
  await kafka.call(SyncGroup, 3, { groupId, memberId, generationId, assignments: [] })
  const classic = { owners: [`/127.0.0.1 ${metadata} `] }
  assert.deepEqual(await eventsOf(groupId), [classic])
  const member = { groupId, rebalanceTimeoutMs: 60_000, subscribedTopicNames: [TOPIC], topicPartitions: [] }
  for (const memberId of ['first', 'second']) {
    assert.equal((await kafka.call(ConsumerGroupHeartbeat, 1, { ...member, memberId })).errorCode, 0)
  }
  await kafka.call(LeaveGroup, 1, { groupId, memberId })
  assert.deepEqual(await eventsOf(groupId), [classic, { owners: null }])
})

test("a group's settings take effect, and readers of the offsets topic skip their records", async () => {
  const resource = { resourceType: GROUP_RESOURCE, resourceName: 'tuned' }
  const name = 'consumer.heartbeat.interval.ms'
  const configs = [{ name, value: ' +7000', configOperation: 0 }]
  await kafka.call(IncrementalAlterConfigs, 1, { resources: [{ ...resource, configs }] })
  const { results } = await kafka.call(DescribeConfigs, 4, { resources: [{ ...resource, configurationKeys: [name] }] })
  assert.equal(results[0]?.configs[0]?.value, '7000')
  const member = { groupId: 'tuned', memberId: 'm', rebalanceTimeoutMs: 1000, subscribedTopicNames: ['', 'a b'] }
  const refused = await kafka.call(ConsumerGroupHeartbeat, 1, member)
  assert.equal(refused.errorCode, KAFKA_ERRORS.INVALID_REQUEST)
  const joined = await kafka.call(ConsumerGroupHeartbeat, 1, { ...member, topicPartitions: [] })
  assert.equal(joined.heartbeatIntervalMs, 7000)
  for (const maxBytes of [1, 1 << 20]) assert.deepEqual(await eventsOf('tuned', maxBytes), [])
})

test('the longest group id fits into records and error messages', async () => {
  const groupId = '\n'.repeat(32_767)
  const { groups } = await kafka.call(DescribeGroups, 6, { groups: [groupId] })
  assert.equal(groups[0]?.errorCode, KAFKA_ERRORS.GROUP_ID_NOT_FOUND)
  await commit(groupId, 1)
  assert.deepEqual(await eventsOf(groupId), [{ topic: TOPIC, offset: 1 }])
})

test('a fetch session that waits receives a new commit in the format of Kafka', async () => {
  const topic = '__consumer_offsets'
  const { highWatermark: fetchOffset } = await fetch(topic, 0, 1)
  using monitor = await KafkaWireClient.connect(broker.bootstrap)
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }]
  const { sessionId } = await monitor.call(Fetch, 12, { topics, maxBytes: 1000, sessionEpoch: 0 })
  const waiting = monitor.call(Fetch, 12, {
    sessionId,
    sessionEpoch: 1,
    maxBytes: 1000,
    minBytes: 1,
    maxWaitMs: 60_000,
  })
  await commit('awaited', 9)
  const records = (await waiting).responses[0]!.partitions[0]!.records as Buffer
  assert.deepEqual(Array.from(decodeBatchSync(records), eventOf), [{ group: 'awaited', topic: TOPIC, offset: 9 }])
})

test('long topic names do not make a response larger than the client allows, and no record is lost', async () => {
  const name = 't'.repeat(249)
  await grpc.call(AdminService.createTopic, { name, partitionCount: 1 })
  const { highWatermark } = await fetch('__consumer_offsets', 0, 1)
  const partitions = Array.from({ length: 20 }, (_, committedOffset) => ({ partitionIndex: 0, committedOffset }))
  await kafka.call(OffsetCommit, 9, { groupId: 'wordy', topics: [{ name, partitions }] })
  const { records } = await fetch('__consumer_offsets', highWatermark, 2000)
  assert.ok((records as Buffer).length <= 2000)
  const expected = partitions.map(({ committedOffset }) => ({ topic: name, offset: committedOffset }))
  assert.deepEqual(await eventsOf('wordy'), expected)
})

test('a deleted topic leaves a tombstone for readers that saw its offsets', async () => {
  await grpc.call(AdminService.createTopic, { name: 'brief', partitionCount: 1 })
  await commit('bereft', 1, 'brief')
  assert.deepEqual(await eventsOf('bereft'), [{ topic: 'brief', offset: 1 }])
  await grpc.call(AdminService.deleteTopic, { name: 'brief', permanent: true })
  await until(async () => (await eventsOf('bereft')).length > 0, 'the tombstone')
  assert.deepEqual(await eventsOf('bereft'), [{ topic: 'brief', offset: null }])
})

test('a deleted topic leaves a tombstone for readers that saw its offsets before a restart', async () => {
  await grpc.call(AdminService.createTopic, { name: 'gone', partitionCount: 1 })
  await commit('outlived', 7, 'gone')
  kafka[Symbol.dispose]()
  grpc[Symbol.dispose]()
  await broker.restart()
  grpc = new WireClient(broker.bootstrap)
  await connectKafka()
  await grpc.call(AdminService.deleteTopic, { name: 'gone', permanent: true })
  await until(async () => (await eventsOf('outlived')).length > 0, 'the tombstone')
  assert.deepEqual(await eventsOf('outlived'), [{ topic: 'gone', offset: null }])
})

test('the offsets of a deleted topic appear as tombstones until it is undeleted', async () => {
  await grpc.call(AdminService.createTopic, { name: 'undone', partitionCount: 1 })
  await commit('patient', 3, 'undone')
  await grpc.call(AdminService.deleteTopic, { name: 'undone' })
  // The second event is the one that a reader at the end of the log receives.
  await until(async () => (await eventsOf('patient')).length === 2, 'the tombstone')
  assert.deepEqual((await eventsOf('patient'))[1], { topic: 'undone', offset: null })
  await grpc.call(AdminService.undeleteTopic, { name: 'undone' })
  await until(async () => (await eventsOf('patient')).length === 3, 'the commit')
  assert.deepEqual((await eventsOf('patient'))[2], { topic: 'undone', offset: 3 })
})

test('purging a deleted topic does not hide the offsets of a new topic with its name', async () => {
  await grpc.call(AdminService.createTopic, { name: 'reused', partitionCount: 1 })
  await commit('loyal', 3, 'reused')
  await grpc.call(AdminService.deleteTopic, { name: 'reused' })
  await grpc.call(AdminService.createTopic, { name: 'reused', partitionCount: 1 })
  await commit('loyal', 5, 'reused')
  await grpc.call(AdminService.purgeTopic, { name: 'reused' })
  await commit('loyal', 6, 'reused')
  const expected = [5, 6].map((offset) => ({ topic: 'reused', offset }))
  assert.deepEqual(await eventsOf('loyal'), expected)
})

test('only committed transactions are shown, and __transaction_state is refused', async () => {
  const transactionalId = 'mover'
  const succeeds = (call: () => Promise<number | undefined>) => until(async () => (await call()) === 0, 'a success')
  await succeeds(async () => (await kafka.call(FindCoordinator, 3, { key: transactionalId, keyType: 1 })).errorCode)
  let producer = { producerId: -1, producerEpoch: -1 }
  const adopt = ({ errorCode, producerId, producerEpoch }: typeof producer & { errorCode: number }): number => {
    if (errorCode === 0) producer = { producerId, producerEpoch }
    return errorCode
  }
  await succeeds(async () =>
    adopt(await kafka.call(InitProducerId, 5, { transactionalId, transactionTimeoutMs: 60_000 })),
  )
  for (const [offset, committed] of [[3, false] as const, [4, true] as const]) {
    const request = { transactionalId, ...producer }
    const staged = { ...request, groupId: 'moved', topics: offsetsOf(offset) }
    await succeeds(async () => (await kafka.call(TxnOffsetCommit, 5, staged)).topics[0]?.partitions[0]?.errorCode)
    assert.deepEqual(await eventsOf('moved'), [])
    await succeeds(async () => adopt(await kafka.call(EndTxn, 5, { ...request, committed })))
  }
  await until(async () => (await eventsOf('moved')).length > 0, 'the commit')
  assert.deepEqual(await eventsOf('moved'), [{ topic: TOPIC, offset: 4 }])
  assert.equal((await fetch('__transaction_state', 0, 1000)).errorCode, KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED)
})
