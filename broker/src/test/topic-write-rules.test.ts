/** Topic settings that validate or recompress produced batches, through the protocols of a real broker. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Fetch, kafkaErrorName, ListOffsets, Produce } from '@stratalog/kafka'
import { AdminService, ProduceService, QueueAdminService, QueuesService, stratalog } from '@stratalog/proto'
import {
  type BuildOptions,
  type CompressionName,
  decodeBatchSync,
  iterateBatches,
  RecordBatchBuilder,
  type RecordInput,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../testing/index.ts'

const HOUR_MS = 3_600_000
const CODECS: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
const TIMED = { 'message.timestamp.before.max.ms': `${HOUR_MS}`, 'message.timestamp.after.max.ms': `${HOUR_MS}` }

let broker: TestBroker
let grpc: WireClient
let kafka: KafkaWireClient

before(async () => {
  broker = await startTestBroker()
  grpc = new WireClient(broker.bootstrap)
  kafka = await KafkaWireClient.connect(broker.bootstrap)
})

after(async () => {
  grpc[Symbol.dispose]()
  kafka[Symbol.dispose]()
  await broker.close()
})

async function create(name: string, configs: Record<string, string>): Promise<void> {
  await grpc.call(AdminService.createTopic, { name, configs })
}

function batchOf(
  records: readonly Partial<RecordInput>[],
  codec: CompressionName = 'none',
  build: BuildOptions = {},
): Buffer {
  const builder = new RecordBatchBuilder({ codec })
  for (const record of records) builder.append({ value: 'v', ...record })
  return builder.buildSync(build)
}

/** The error and the indexes of the records that it names. */
async function produce(name: string, records: Buffer, acks = -1): Promise<readonly [string, readonly number[]]> {
  const topicData = [{ name, partitionData: [{ index: 0, records }] }]
  const { responses } = await kafka.call(Produce, 12, { acks, timeoutMs: 10_000, topicData })
  const { errorCode, recordErrors } = responses[0]!.partitionResponses[0]!
  return [kafkaErrorName(errorCode), recordErrors.map(({ batchIndex }) => batchIndex)]
}

/** Sends the batches in one request, as this project's producer does. */
async function produceTrusted(
  topic: string,
  recordBatches: readonly Buffer[],
): Promise<stratalog.v1.ProduceAck.$Properties[]> {
  const stream = grpc.stream(ProduceService.produceStream)
  const batches = recordBatches.map((recordBatch, at) => ({ correlationId: at + 1, topic, partition: 0, recordBatch }))
  stream.send({ recordEncoder: stratalog.v1.RecordEncoder.RECORD_ENCODER_STRATALOG, batches })
  const acks = []
  for (const { correlationId } of batches) {
    acks.push(
      await stream.next(
        (message) => message.acks.find((ack) => ack.correlationId === correlationId),
        'an acknowledgement',
      ),
    )
  }
  return acks
}

async function stored(topic: string): Promise<{ readonly codec: string; readonly values: readonly string[] }[]> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 23 }] }]
  const { responses } = await kafka.call(Fetch, 11, { maxWaitMs: 0, minBytes: 1, topics })
  const bytes = responses[0]!.partitions[0]!.records!
  return Array.from(iterateBatches(bytes), ({ position, header }) => {
    assert.ok(verifyBatchCrc(bytes, position, header.sizeBytes))
    return { codec: header.codec, values: Array.from(decodeBatchSync(bytes, position), ({ value }) => String(value)) }
  })
}

test('every record without a key is named, up to a limit', async () => {
  await create('keyed', { 'cleanup.policy': 'compact', 'max.message.bytes': '4000000' })
  const records = [{ key: 'a' }, {}, { key: 'b' }, {}, {}]
  for (const codec of CODECS)
    assert.deepEqual(await produce('keyed', batchOf(records, codec)), ['INVALID_RECORD', [1, 3, 4]])
  const [ack] = await produceTrusted('keyed', [batchOf(records)])
  assert.deepEqual(
    [ack?.error?.metadata?.['recordIndexes'], ack?.error?.metadata?.['invalidRecordCount']],
    ['1,3,4', '3'],
  )
  const many = batchOf(Array.from({ length: 100_001 }, () => ({})))
  const topicData = [
    { name: 'keyed', partitionData: [many, batchOf([{}])].map((batch) => ({ index: 0, records: batch })) },
  ]
  const { responses } = await kafka.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  assert.deepEqual(
    responses[0]!.partitionResponses.map(({ recordErrors }) => recordErrors.length),
    [100_000, 0],
  )
})

test('timestamps outside the limits are rejected in every protocol, unless the broker sets the time', async () => {
  await create('timed', TIMED)
  await create('timed-by-broker', { ...TIMED, 'message.timestamp.type': 'LogAppendTime' })
  await create('not-ahead', { 'message.timestamp.after.max.ms': `${HOUR_MS}` })
  const nowMs = Date.now()
  const [early, late] = [nowMs - 2 * HOUR_MS, nowMs + 2 * HOUR_MS]
  const timed = (...timestamps: number[]): Buffer => batchOf(timestamps.map((timestamp) => ({ timestamp })))
  assert.deepEqual(await produce('timed', timed(nowMs, early, -1, late)), ['INVALID_TIMESTAMP', [1, 3]])
  assert.deepEqual(await produce('timed', timed(nowMs, nowMs - HOUR_MS / 2, -1)), ['NONE', []])
  assert.deepEqual(await produce('timed-by-broker', timed(early, late)), ['NONE', []])
  assert.deepEqual(await produce('not-ahead', timed(late, late)), ['INVALID_TIMESTAMP', [0, 1]])
  for (const [topic, expected] of [
    ['timed', 'INVALID_TIMESTAMP'],
    ['not-ahead', undefined],
  ] as const) {
    const acks = await produceTrusted(topic, [timed(nowMs, early), timed(nowMs, late), timed(nowMs)])
    assert.deepEqual(
      acks.map(({ error }) => error?.reason),
      [expected, 'INVALID_TIMESTAMP', undefined],
    )
  }
  const records = [{ value: Buffer.from('v'), timestampMs: early }]
  const { acks } = await grpc.call(ProduceService.produceRecords, { topic: 'timed', records })
  assert.match(
    acks[0]?.error?.message ?? '',
    /too early; timed accepts timestamps from \d+ \(message\.timestamp\.before\.max\.ms\)/,
  )
})

test("batches are stored in the topic's codec", async () => {
  for (const codec of CODECS) {
    await create(codec, { 'compression.type': codec === 'none' ? 'uncompressed' : codec })
    for (const sent of CODECS) await produce(codec, batchOf([{ value: sent }, { value: 'next' }], sent))
    assert.deepEqual(
      await stored(codec),
      CODECS.map((sent) => ({ codec, values: [sent, 'next'] })),
    )
  }
})

test('recompression keeps the order of a producer, and its repeated batches are recognized', async () => {
  await create('ordered', { 'compression.type': 'gzip' })
  const sent = (sequence: number): Buffer => {
    const value = `${sequence}`.padEnd(sequence % 2 === 0 ? 300_000 : 0)
    return batchOf([{ value }], CODECS[sequence % CODECS.length], {
      producerId: 7,
      producerEpoch: 0,
      baseSequence: sequence,
    })
  }
  const sequences = [0, 1, 2, 3, 4, 5, 6, 7]
  const acks = await produceTrusted('ordered', [...sequences, 5].map(sent))
  assert.deepEqual(
    acks.map(({ baseOffset, error }) => error?.reason ?? Number(baseOffset ?? 0)),
    [...sequences, 5],
  )
  assert.deepEqual(
    (await stored('ordered')).map(({ values }) => Number(values[0])),
    sequences,
  )
})

test('the compression level is applied', async () => {
  const value = Array.from({ length: 20_000 }, (_, at) => (at * at) % 9973).join()
  for (const [codec, low, high] of [
    ['gzip', '1', '9'],
    ['zstd', '-50', '9'],
  ] as const) {
    const sizes = []
    for (const level of [low, high]) {
      const name = `${codec}-level${level}`
      await create(name, { 'compression.type': codec, [`compression.${codec}.level`]: level })
      await produce(name, batchOf([{ value }]))
      sizes.push(Number((await grpc.call(AdminService.describePartitions, { topics: [name] })).partitions[0]!.logBytes))
    }
    assert.ok(sizes[0]! > sizes[1]!, `${codec}: ${sizes}`)
  }
})

test('max.message.bytes applies after recompression, and max.decompressed.message.bytes to compressed records', async () => {
  await create('grows', { 'compression.type': 'uncompressed', 'max.message.bytes': '5000' })
  assert.deepEqual(await produce('grows', batchOf([{ value: Buffer.alloc(5000) }], 'gzip')), ['MESSAGE_TOO_LARGE', []])
  await create('expanded', { 'max.decompressed.message.bytes': '1000' })
  const records = [{ value: Buffer.alloc(993) }, { value: Buffer.alloc(994) }]
  assert.deepEqual(await produce('expanded', batchOf(records, 'lz4')), ['INVALID_RECORD', [1]])
  assert.equal((await produceTrusted('expanded', [batchOf(records, 'lz4')]))[0]?.error?.reason, 'INVALID_RECORD')
  assert.deepEqual(await produce('expanded', batchOf(records)), ['NONE', []])
})

test('the end offset of a sole replica includes records acknowledged with acks=1', async () => {
  await create('single', {})
  const topics = [{ name: 'single', partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
  for (let count = 1; count <= 20; count++) {
    await produce('single', batchOf([{}]), 1)
    const response = await kafka.call(ListOffsets, 7, { replicaId: -1, topics })
    assert.equal(response.topics[0]!.partitions[0]!.offset, count)
  }
})

test('dead letters and redriven jobs pass the strictest defaults, as do internal topics', {
  timeout: 60_000,
}, async () => {
  const settings = {
    'topic.defaults.message.timestamp.before.max.ms': 0,
    'topic.defaults.message.timestamp.after.max.ms': 0,
    'topic.defaults.compression.type': 'gzip',
    'topic.defaults.queue.attempts': 1,
  }
  await using strict = await startTestBroker({ settings, topics: ['jobs'] })
  using client = new WireClient(strict.bootstrap)
  const queue = 'jobs'
  const take = async () => (await client.call(QueuesService.takeJobs, { start: { queue }, waitMs: 30_000 })).jobs[0]!
  await client.call(ProduceService.produceRecords, {
    topic: queue,
    records: [{ value: Buffer.from('job'), timestampMs: -1 }],
  })
  await client.call(QueuesService.settleJobs, {
    queue,
    results: [{ delivery: (await take()).delivery!, fail: 'failed' }],
  })
  const letters = async () =>
    (await client.call(QueuesService.peekJobs, { queue: 'jobs.dead', count: 1 }).catch(() => null))?.jobs
  await until(async () => (await letters())?.length === 1, 'the dead letter')
  assert.equal((await client.call(QueueAdminService.redriveJobs, { queue })).redrivenCount, 1)
  assert.equal(Buffer.from((await take()).value!).toString(), 'job')
})
