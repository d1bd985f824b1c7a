/** Produce and InitProducerId over the public port of a real broker. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import {
  ApiVersions,
  encodeRequest,
  InitProducerId,
  kafkaErrorName,
  Produce,
  type ProduceResponse,
} from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { encodeLeaderChange, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import { type ClientBatchOptions, clientBatch, keyedClientBatch } from '../../testing/client-batches.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/index.ts'

type PartitionReply = ProduceResponse['responses'][number]['partitionResponses'][number]

interface Subject {
  readonly bootstrap: string
  readonly client: KafkaWireClient
  /** The id of topic `t`. */
  readonly topicId: string
  produce(records: Buffer | null, options?: ProduceOptions): Promise<PartitionReply>
}

interface ProduceOptions {
  readonly version?: number
  readonly acks?: number
  readonly topic?: string
  readonly topicId?: string
  readonly partition?: number
}

async function start(t: TestContext): Promise<Subject> {
  const broker = await startTestBroker()
  t.after(() => broker.close())
  using admin = new WireClient(broker.bootstrap)
  const { topic } = await admin.call(AdminService.createTopic, { name: 't', configs: { 'max.message.bytes': '20000' } })
  await admin.call(AdminService.createTopic, { name: 'keyed', configs: { 'cleanup.policy': 'compact' } })
  const topicId = Buffer.from(topic!.topicId!).toString('hex')
  const client = await KafkaWireClient.connect(broker.bootstrap)
  t.after(() => client[Symbol.dispose]())
  return {
    bootstrap: broker.bootstrap,
    client,
    topicId,
    async produce(records, { version = 12, acks = -1, topic: name = 't', topicId: id = topicId, partition = 0 } = {}) {
      const reference = version >= 13 ? { topicId: id } : { name }
      const topicData = [{ ...reference, partitionData: [{ index: partition, records }] }]
      const { responses } = await client.call(Produce, version, { acks, timeoutMs: 10_000, topicData })
      return responses[0]!.partitionResponses[0]!
    },
  }
}

const nameOf = ({ errorCode }: { readonly errorCode: number }): string => kafkaErrorName(errorCode)

test('batches are accepted in every version, with every codec, and with acks=1 or acks=all', async (t) => {
  const { produce } = await start(t)
  let expected = 0
  for (let version = 3; version <= 13; version++) {
    const { errorCode, baseOffset } = await produce(clientBatch(`v${version}`, { recordCount: 2 }), { version })
    assert.deepEqual([errorCode, baseOffset], [0, expected])
    expected += 2
  }
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    assert.equal((await produce(keyedClientBatch([['k', codec]], codec))).baseOffset, expected++)
  }
  assert.equal((await produce(clientBatch('leader'), { acks: 1 })).baseOffset, expected)
})

test('anything but a single valid batch is rejected with the standard Kafka error code', async (t) => {
  const { produce } = await start(t)
  const damaged = clientBatch('damaged')
  damaged[damaged.length - 1]! ^= 1
  const cases: readonly (readonly [Buffer | null, string, ProduceOptions?])[] = [
    [null, 'INVALID_RECORD'],
    [Buffer.alloc(0), 'INVALID_RECORD'],
    [clientBatch('cut').subarray(0, 50), 'INVALID_RECORD'],
    [Buffer.concat([clientBatch('one'), clientBatch('two')]), 'INVALID_RECORD'],
    [encodeLeaderChange({ leaderId: 1, voterIds: [1], timestamp: 1 }), 'INVALID_RECORD'],
    [damaged, 'CORRUPT_MESSAGE'],
    [clientBatch('large', { valueBytes: 30_000 }), 'MESSAGE_TOO_LARGE'],
    [keyedClientBatch([['k', 'v']], 'zstd'), 'UNSUPPORTED_COMPRESSION_TYPE', { version: 6 }],
    [clientBatch('acks'), 'INVALID_REQUIRED_ACKS', { acks: 2 }],
    [clientBatch('topic'), 'UNKNOWN_TOPIC_OR_PARTITION', { topic: 'nowhere' }],
    [clientBatch('partition'), 'UNKNOWN_TOPIC_OR_PARTITION', { partition: 7 }],
    [clientBatch('id'), 'UNKNOWN_TOPIC_ID', { version: 13, topicId: 'ab'.repeat(16) }],
  ]
  for (const [records, expected, options] of cases) {
    const response = await produce(records, options)
    assert.deepEqual([nameOf(response), response.baseOffset], [expected, -1], expected)
    if ((options?.version ?? 12) >= 8) assert.notEqual(response.errorMessage, null)
  }
  const builder = new RecordBatchBuilder({})
  builder.append({ key: 'k', value: 'v', timestamp: 1 })
  builder.append({ key: null, value: 'v', timestamp: 1 })
  const keyless = await produce(builder.buildSync(), { topic: 'keyed' })
  assert.equal(nameOf(keyless), 'INVALID_RECORD')
  assert.deepEqual(
    keyless.recordErrors.map(({ batchIndex }) => batchIndex),
    [1],
  )
  assert.equal((await produce(clientBatch('good'))).baseOffset, 0)
})

test('with acks=0 there is no response, and a rejected batch closes the connection', async (t) => {
  const { client, produce } = await start(t)
  const sendSilently = (index: number): void => {
    const topicData = [{ name: 't', partitionData: [{ index, records: clientBatch('silent') }] }]
    const header = { correlationId: 999, clientId: 'test' }
    client.send(encodeRequest(Produce, 12, header, { acks: 0, timeoutMs: 1_000, topicData }))
  }
  sendSilently(0)
  // The next answer is that of the next request.
  assert.equal((await produce(clientBatch('answered'))).baseOffset, 1)
  const closed = once(client.socket, 'close')
  sendSilently(9)
  await closed
})

test('duplicates, sequence gaps and epoch changes are handled as the protocol specifies', async (t) => {
  const { client, produce } = await start(t)
  const { producerId, producerEpoch } = await client.call(InitProducerId, 5, { transactionalId: null })
  assert.equal(producerEpoch, 0)
  const send = async (baseSequence: number, options: ClientBatchOptions = {}) => {
    const response = await produce(clientBatch('x', { producerId, baseSequence, ...options }))
    return response.errorCode === 0 ? response.baseOffset : nameOf(response)
  }
  for (let sequence = 0; sequence < 8; sequence++) assert.equal(await send(sequence), sequence)
  assert.equal(await send(3), 3, 'a duplicate of one of the last five batches')
  assert.equal(await send(2), 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'a duplicate of an older batch')
  assert.equal(await send(9), 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'a sequence gap')
  assert.equal(await send(8, { producerEpoch: 1 }), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.equal(await send(0, { producerEpoch: 1 }), 8)
  assert.equal(await send(8), 'INVALID_PRODUCER_EPOCH')
  const unknown = { producerId: producerId + 1000 }
  assert.equal(await send(2 ** 31 - 1, unknown), 'NOT_ENOUGH_REPLICAS', 'an earlier batch may be outstanding')
  assert.equal(await send(2 ** 31 - 1, unknown), 9, 'an unknown producer may continue at any sequence')
  assert.equal(await send(0, unknown), 10, 'the sequence wraps to 0')
  // Several at once: none overtakes the one before it.
  const burst = Array.from({ length: 20 }, (_, i) => send(i + 1, { producerEpoch: 1 }))
  assert.deepEqual(
    await Promise.all(burst),
    burst.map((_, i) => 11 + i),
  )
})

test('a batch does not overtake one that was sent before its topic existed', async (t) => {
  const { bootstrap, produce } = await start(t)
  const send = async (baseSequence: number) => {
    const response = await produce(clientBatch('x', { producerId: 7, baseSequence }), { topic: 'late' })
    return response.errorCode === 0 ? response.baseOffset : nameOf(response)
  }
  assert.equal(await send(0), 'UNKNOWN_TOPIC_OR_PARTITION')
  using admin = new WireClient(bootstrap)
  await admin.call(AdminService.createTopic, { name: 'late' })
  assert.deepEqual([await send(1), await send(0), await send(1)], ['NOT_ENOUGH_REPLICAS', 0, 1])
})

test('an unknown producer continues without a retry only if its requests are those of kafkajs', async (t) => {
  const { client, produce } = await start(t)
  let producerId = 0
  const send = async (version: number, leaderEpoch: number): Promise<string> => {
    const batch = clientBatch('x', { producerId: ++producerId, baseSequence: 40 })
    if (leaderEpoch >= 0) stampBatch(batch, 0, 0, leaderEpoch)
    return nameOf(await produce(batch, { version }))
  }
  await client.call(ApiVersions, 2, {})
  assert.equal(await send(7, 0), 'NONE')
  assert.equal(await send(7, -1), 'NOT_ENOUGH_REPLICAS', 'Java')
  assert.equal(await send(8, 0), 'NOT_ENOUGH_REPLICAS')
  await client.call(ApiVersions, 3, { clientSoftwareName: 'librdkafka', clientSoftwareVersion: '2.0.2' })
  assert.equal(await send(7, 0), 'NOT_ENOUGH_REPLICAS', 'librdkafka')
})

test('a client with a transactional id must find its coordinator first', async (t) => {
  const { client } = await start(t)
  const response = await client.call(InitProducerId, 5, { transactionalId: 'tx', transactionTimeoutMs: 1_000 })
  assert.deepEqual([nameOf(response), response.producerId], ['NOT_COORDINATOR', -1])
})
