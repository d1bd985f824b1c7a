/** Transactions as Kafka clients use them: raw requests to the public port of a broker. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  ApiVersions,
  EndTxn,
  Fetch,
  FindCoordinator,
  InitProducerId,
  KAFKA_ERRORS,
  ListOffsets,
  OffsetFetch,
  Produce,
  TxnOffsetCommit,
} from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { clientBatch } from '../../testing/client-batches.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/index.ts'

const NAME = 'ledger'
const TOPIC = 'accounts'
const { PRODUCER_FENCED, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED } =
  KAFKA_ERRORS

interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

class TransactionalClient {
  readonly kafka: KafkaWireClient
  identity: Identity = { producerId: -1, producerEpoch: -1 }

  constructor(kafka: KafkaWireClient) {
    this.kafka = kafka
  }

  /** @returns the error. */
  async init(known: Identity | null = null, transactionTimeoutMs = 60_000): Promise<number> {
    const request = { transactionalId: NAME, transactionTimeoutMs, ...known }
    const { errorCode, producerId, producerEpoch } = await this.kafka.call(InitProducerId, 5, request)
    if (errorCode === 0) this.identity = { producerId, producerEpoch }
    return errorCode
  }

  async produce(
    partition: number,
    value: string,
    identity = this.identity,
    baseSequence = 0,
    version = 12,
  ): Promise<number> {
    const records = clientBatch(value, { ...identity, baseSequence, transactional: true })
    const topicData = [{ name: TOPIC, partitionData: [{ index: partition, records }] }]
    const request = { transactionalId: NAME, acks: -1, timeoutMs: 5000, topicData }
    const { responses } = await this.kafka.call(Produce, version, request)
    return responses[0]!.partitionResponses[0]!.errorCode
  }

  async end(committed: boolean, identity = this.identity): Promise<number> {
    const request = { transactionalId: NAME, ...identity, committed }
    const { errorCode, producerId, producerEpoch } = await this.kafka.call(EndTxn, 5, request)
    if (errorCode === 0) this.identity = { producerId, producerEpoch }
    return errorCode
  }

  async stage(committedOffset: number): Promise<number> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset }] }]
    const request = { transactionalId: NAME, groupId: 'billing', ...this.identity, topics }
    return (await this.kafka.call(TxnOffsetCommit, 5, request)).topics[0]!.partitions[0]!.errorCode
  }
}

/** A pre-KIP-890 client, whose producer id and epoch stay the same and whose sequences continue. */
class TransactionV1Client extends TransactionalClient {
  readonly #sequences = [0, 0]

  /** @returns the errors of the partitions. */
  async add(...partitions: readonly number[]): Promise<readonly number[]> {
    const { producerId, producerEpoch } = this.identity
    const { resultsByTopicV3AndBelow } = await this.kafka.call(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: NAME,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: TOPIC, partitions }],
    })
    return resultsByTopicV3AndBelow[0]!.resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode)
  }

  async send(partition: number, value: string): Promise<number> {
    return await this.produce(partition, value, this.identity, this.#sequences[partition]!++, 9)
  }

  async finish(committed: boolean): Promise<number> {
    return (await this.kafka.call(EndTxn, 3, { transactionalId: NAME, ...this.identity, committed })).errorCode
  }

  async stageOlder(committedOffset: number): Promise<readonly number[]> {
    const named = { transactionalId: NAME, groupId: 'billing', ...this.identity }
    const added = await this.kafka.call(AddOffsetsToTxn, 3, named)
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset }] }]
    const staged = await this.kafka.call(TxnOffsetCommit, 3, { ...named, topics })
    return [added.errorCode, staged.topics[0]!.partitions[0]!.errorCode]
  }
}

interface Started {
  readonly client: TransactionalClient
  readonly kafka: KafkaWireClient
  connect(): Promise<KafkaWireClient>
}

async function start(t: TestContext): Promise<Started> {
  const broker = await startTestBroker()
  const grpc = new WireClient(broker.bootstrap)
  const clients: KafkaWireClient[] = []
  const connect = async (): Promise<KafkaWireClient> => {
    const client = await KafkaWireClient.connect(broker.bootstrap)
    clients.push(client)
    return client
  }
  const kafka = await connect()
  t.after(async () => {
    for (const each of clients) each[Symbol.dispose]()
    grpc[Symbol.dispose]()
    await broker[Symbol.asyncDispose]()
  })
  await grpc.call(AdminService.createTopic, { name: TOPIC, partitionCount: 2 })
  await kafka.call(FindCoordinator, 4, { coordinatorKeys: ['billing'] })
  const { coordinators } = await kafka.call(FindCoordinator, 4, { coordinatorKeys: [NAME], keyType: 1 })
  assert.deepEqual([coordinators[0]?.errorCode, coordinators[0]?.nodeId], [0, 1])
  const client = new TransactionalClient(kafka)
  await until(async () => (await client.init()) === 0, 'the transactions are loaded')
  return { client, kafka, connect }
}

/**
 * The values that read-committed consumers receive from a partition, including those that they must skip as aborted.
 */
async function committed(kafka: KafkaWireClient, partition: number): Promise<string[]> {
  const partitions = [{ partition, partitionMaxBytes: 100_000 }]
  const request = { maxWaitMs: 0, maxBytes: 100_000, isolationLevel: 1, topics: [{ topic: TOPIC, partitions }] }
  const { responses } = await kafka.call(Fetch, 12, request)
  const { records, abortedTransactions } = responses[0]!.partitions[0]!
  assert.notEqual(abortedTransactions, null)
  return [...(records?.toString('latin1') ?? '').matchAll(/value-[a-z]+/g)].map(([value]) => value)
}

test('records and offsets become visible together when the transaction commits', async (t) => {
  const { client, kafka } = await start(t)
  const { finalizedFeatures } = await kafka.call(ApiVersions, 4, {
    clientSoftwareName: 'test',
    clientSoftwareVersion: '1',
  })
  assert.deepEqual(
    finalizedFeatures
      .filter(({ name }) => name === 'transaction.version')
      .map(({ maxVersionLevel }) => maxVersionLevel),
    [2],
  )
  assert.deepEqual([await client.produce(0, 'value-a'), await client.produce(1, 'value-b')], [0, 0])
  await until(async () => (await client.stage(7)) === 0, 'the groups are loaded')
  assert.deepEqual([await committed(kafka, 0), await committed(kafka, 1)], [[], []])
  const first = client.identity
  assert.equal(await client.end(true), 0)
  assert.deepEqual(client.identity, { ...first, producerEpoch: first.producerEpoch + 1 })
  await until(async () => (await committed(kafka, 0)).length + (await committed(kafka, 1)).length === 2, 'the end')
  const groups = [{ groupId: 'billing', topics: [{ name: TOPIC, partitionIndexes: [0] }] }]
  await until(async () => {
    const response = await kafka.call(OffsetFetch, 9, { groups, requireStable: true })
    return response.groups[0]?.topics[0]?.partitions[0]?.committedOffset === 7
  }, 'the offset is committed')
  assert.equal(await client.end(true, first), 0, 'a retried commit succeeds')
  assert.equal(await client.end(false, first), INVALID_TXN_STATE)
})

test('consecutive transactions do not wait for the previous one to become visible', async (t) => {
  const { client, kafka } = await start(t)
  for (const value of ['value-a', 'value-b', 'value-c', 'value-d']) {
    assert.equal(await client.produce(0, value), 0)
    assert.equal(await client.end(value !== 'value-b'), 0)
  }
  assert.equal(await client.end(true), INVALID_TXN_STATE, 'there is no transaction to commit')
  await until(async () => (await committed(kafka, 0)).length === 4, 'the last one is committed')
})

test('concurrent batches keep their order while the partition is added to the transaction', async (t) => {
  const { client, kafka } = await start(t)
  const sent = ['value-a', 'value-b', 'value-c'].map((value, at) => client.produce(0, value, client.identity, at))
  assert.deepEqual(await Promise.all(sent), [0, 0, 0])
  assert.equal(await client.end(true), 0)
  await until(async () => (await committed(kafka, 0)).length === 3, 'the end')
  assert.deepEqual(await committed(kafka, 0), ['value-a', 'value-b', 'value-c'])
})

test('a client that starts with the same id takes over', async (t) => {
  const { client, kafka } = await start(t)
  await client.produce(0, 'value-a')
  const former = client.identity
  assert.equal(await client.init(), 0)
  assert.equal(client.identity.producerEpoch, former.producerEpoch + 1)
  assert.equal(await client.produce(1, 'value-b', former), INVALID_PRODUCER_EPOCH)
  assert.equal(await client.end(true, former), PRODUCER_FENCED)
  assert.equal(await client.init(former), PRODUCER_FENCED)
  assert.equal(await client.produce(0, 'value-c'), 0)
  assert.equal(await client.end(true), 0)
  await until(async () => (await committed(kafka, 0)).includes('value-c'), 'the end')
})

test('a transaction that times out is aborted, and its client continues', async (t) => {
  const { client } = await start(t)
  await client.init(null, 1000)
  await client.produce(0, 'value-a')
  const late = client.identity
  await until(async () => (await client.produce(1, 'value-b', late)) !== 0, 'the abort')
  assert.equal(await client.end(true, late), PRODUCER_FENCED)
  assert.equal(await client.init(late), 0)
  assert.deepEqual(client.identity, { ...late, producerEpoch: late.producerEpoch + 1 })
  assert.equal(await client.produce(0, 'value-c'), 0)
  assert.equal(await client.end(true), 0)
})

test('a transactional batch needs the transactional id in its request', async (t) => {
  const { client, kafka } = await start(t)
  const records = clientBatch('value-a', { ...client.identity, transactional: true })
  const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }]
  const { responses } = await kafka.call(Produce, 12, { acks: -1, timeoutMs: 5000, topicData })
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
})

test('a client that keeps one epoch commits and aborts consecutive transactions', async (t) => {
  const { kafka } = await start(t)
  const client = new TransactionV1Client(kafka)
  assert.equal(await client.init(), 0)
  assert.equal(await client.send(0, 'value-x'), INVALID_TXN_STATE, 'the partition was not added to the transaction')
  for (const value of ['value-a', 'value-b', 'value-c']) {
    assert.deepEqual(await client.add(0, 1), [0, 0])
    // The refused batch has left a gap, which the first batch of a transaction may have.
    assert.deepEqual([await client.send(0, value), await client.send(0, value), await client.send(1, value)], [0, 0, 0])
    assert.equal(await client.finish(value !== 'value-b'), 0)
  }
  assert.equal(await client.finish(true), 0, 'a retried commit succeeds')
  await until(async () => (await committed(kafka, 0)).length === 6, 'the end')
  assert.deepEqual(await client.add(0, 7), [
    KAFKA_ERRORS.OPERATION_NOT_ATTEMPTED,
    KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
  ])
  await until(async () => {
    const codes = await client.stageOlder(3)
    return codes.every((code) => code === 0)
  }, 'the groups are loaded')
  assert.equal(await client.finish(true), 0)
  const groups = [{ groupId: 'billing', topics: [{ name: TOPIC, partitionIndexes: [0] }] }]
  await until(async () => {
    const response = await kafka.call(OffsetFetch, 9, { groups, requireStable: true })
    return response.groups[0]?.topics[0]?.partitions[0]?.committedOffset === 3
  }, 'the offset is committed')
})

test('no batch overtakes the first of its transaction, whether or not the client keeps one epoch', async (t) => {
  const { client: newer, kafka } = await start(t)
  const { NOT_ENOUGH_REPLICAS, OUT_OF_ORDER_SEQUENCE_NUMBER } = KAFKA_ERRORS
  const expected: string[] = []
  /** The first attempt of the first batch has gone to another broker. */
  const sendSecondFirst = async (client: TransactionalClient, first: number, version: number): Promise<number> => {
    const values = ['value-first', 'value-second']
    const send = (at: number) => client.produce(0, values[at]!, client.identity, first + at, version)
    const errorCode = await send(1)
    for (const at of [0, 1]) await until(async () => (await send(at)) === 0, `the retry of ${values[at]}`)
    expected.push(...values)
    return errorCode
  }
  for (const _ of ['an unknown producer', 'a new epoch']) {
    assert.equal(await sendSecondFirst(newer, 0, 12), OUT_OF_ORDER_SEQUENCE_NUMBER)
    assert.equal(await newer.end(true), 0)
  }
  const older = new TransactionV1Client(kafka)
  await older.init()
  // The transactions with sequences 4 to 39 have gone through another leader.
  for (const first of [0, 2, 40]) {
    await older.add(0)
    assert.equal(await sendSecondFirst(older, first, 9), NOT_ENOUGH_REPLICAS)
    assert.equal(await older.finish(true), 0)
  }
  await until(async () => (await committed(kafka, 0)).length === expected.length, 'the end')
  assert.deepEqual(await committed(kafka, 0), expected)
})

test('a commit on an abandoned connection does not end the next transaction', async (t) => {
  const { kafka, connect } = await start(t)
  const client = new TransactionV1Client(kafka)
  await client.init()
  await client.add(0)
  await client.send(0, 'value-a')
  const later = new TransactionV1Client(await connect())
  later.identity = client.identity
  assert.equal(await later.finish(true), 0)
  assert.deepEqual(await later.add(1), [0])
  await later.send(1, 'value-b')
  await assert.rejects(client.finish(true), /closed the connection/)
  assert.equal(await later.finish(false), 0)
})

test('a wrong producer id is INVALID_PRODUCER_ID_MAPPING, and a wrong epoch is fenced', async (t) => {
  const { client, kafka } = await start(t)
  const { producerId, producerEpoch } = client.identity
  const older = new TransactionV1Client(kafka)
  const codesFor = async (identity: Identity): Promise<readonly number[]> => {
    older.identity = identity
    return [...(await older.add(0)), await older.finish(false), await older.end(false), await older.stage(1)]
  }
  for (const wrongId of [producerId + 1_000_000, -1]) {
    const codes = await codesFor({ producerId: wrongId, producerEpoch })
    assert.deepEqual(new Set(codes), new Set([KAFKA_ERRORS.INVALID_PRODUCER_ID_MAPPING]))
  }
  for (const wrongEpoch of [producerEpoch + 2, -1]) {
    const codes = await codesFor({ producerId, producerEpoch: wrongEpoch })
    assert.deepEqual(codes, [PRODUCER_FENCED, PRODUCER_FENCED, PRODUCER_FENCED, INVALID_PRODUCER_EPOCH])
  }
  assert.equal(await client.init({ producerId: -1, producerEpoch }), KAFKA_ERRORS.INVALID_REQUEST)
  assert.deepEqual([await client.produce(0, 'value-a'), await client.end(true)], [0, 0])
})

test('searches by time respect the isolation level and ignore markers', async (t) => {
  const { client, kafka } = await start(t)
  /** The timestamps found for: the beginning of time, the greatest timestamp, a time after the record. */
  const search = async (isolationLevel: number): Promise<readonly number[]> => {
    const found = []
    for (const timestamp of [0, -3, 1001]) {
      const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp }] }]
      const response = await kafka.call(ListOffsets, 7, { replicaId: -1, isolationLevel, topics })
      found.push(response.topics[0]!.partitions[0]!.timestamp)
    }
    return found
  }
  await client.produce(0, 'value-a')
  assert.deepEqual(await search(0), [1000, 1000, -1])
  assert.deepEqual(await search(1), [-1, -1, -1])
  await client.end(true)
  await until(async () => (await committed(kafka, 0)).length === 1, 'the marker')
  for (const level of [0, 1]) assert.deepEqual(await search(level), [1000, 1000, -1])
})
