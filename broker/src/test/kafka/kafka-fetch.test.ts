/** Fetch, ListOffsets, OffsetForLeaderEpoch and DeleteRecords over the public port of a real broker. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  DeleteRecords,
  type Draft,
  Fetch,
  type FetchRequest,
  type FetchResponse,
  kafkaErrorName,
  ListOffsets,
  OffsetForLeaderEpoch,
  Produce,
} from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { clientBatch, keyedClientBatch } from '../../testing/client-batches.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/index.ts'

type RequestedPartition = Draft<FetchRequest['topics'][number]['partitions'][number]>
type FoundPartition = FetchResponse['responses'][number]['partitions'][number]

interface FetchOptions extends Draft<Omit<FetchRequest, 'topics'>> {
  readonly version?: number
  /** Overrides for the partition's fields. */
  readonly requested?: RequestedPartition
}

interface Subject {
  readonly broker: TestBroker
  readonly client: KafkaWireClient
  readonly topicId: string
  produce(records: Buffer): Promise<number>
  fetch(fetchOffset: number, options?: FetchOptions): Promise<FoundPartition>
  /** `offset@timestamp`, or the error. */
  offsetOf(timestamp: number, version?: number): Promise<string>
  epochEnd(leaderEpoch: number): Promise<readonly [epoch: number, end: number]>
  /** Restarts the broker, which writes a control batch. */
  elect(): Promise<void>
}

async function start(t: TestContext, configs: Record<string, string> = {}): Promise<Subject> {
  const broker = await startTestBroker({ settings: { 'log.cleaner.backoff.ms': 100 } })
  t.after(() => broker.close())
  using admin = new WireClient(broker.bootstrap)
  const { topic } = await admin.call(AdminService.createTopic, { name: 't', partitionCount: 1, configs })
  let client = await KafkaWireClient.connect(broker.bootstrap)
  t.after(() => client[Symbol.dispose]())
  const topicId = Buffer.from(topic!.topicId!).toString('hex')
  return {
    broker,
    topicId,
    get client() {
      return client
    },
    async produce(records) {
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
      const { responses } = await client.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
      assert.equal(errorCode, 0, kafkaErrorName(errorCode))
      return baseOffset
    },
    async fetch(fetchOffset, { version = 18, requested = {}, ...request } = {}) {
      const reference = version >= 13 ? { topicId } : { topic: 't' }
      const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1e6, ...requested }]
      const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1e7 }
      const topics = [{ ...reference, partitions }]
      const { errorCode, responses } = await client.call(Fetch, version, { ...limits, topics, ...request })
      assert.equal(errorCode, 0)
      return responses[0]!.partitions[0]!
    },
    async offsetOf(timestamp, version = 11) {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }]
      const response = await client.call(ListOffsets, version, { replicaId: -1, topics })
      const found = response.topics[0]!.partitions[0]!
      return found.errorCode === 0 ? `${found.offset}@${found.timestamp}` : kafkaErrorName(found.errorCode)
    },
    async epochEnd(leaderEpoch) {
      const topics = [{ topic: 't', partitions: [{ partition: 0, leaderEpoch }] }]
      const response = await client.call(OffsetForLeaderEpoch, 4, { replicaId: -1, topics })
      const found = response.topics[0]!.partitions[0]!
      assert.equal(found.errorCode, 0)
      return [found.leaderEpoch, found.endOffset]
    },
    async elect() {
      client[Symbol.dispose]()
      await broker.restart()
      client = await KafkaWireClient.connect(broker.bootstrap)
    },
  }
}

const offsetsIn = ({ records }: FoundPartition): number[] =>
  [...iterateBatches(records!)].flatMap(({ position }) =>
    [...decodeBatchSync(records!, position)].map(({ offset }) => offset),
  )
const nameOf = ({ errorCode }: FoundPartition): string => kafkaErrorName(errorCode)

test('batches are returned as they were written, in every version', async (t) => {
  const { fetch, produce } = await start(t)
  const written = [clientBatch('a', { recordCount: 3 }), keyedClientBatch([['k', 'v']], 'zstd')]
  for (const batch of written) await produce(batch)
  for (let version = 4; version <= 18; version++) {
    const found = await fetch(1, { version })
    assert.deepEqual([found.errorCode, found.highWatermark, found.lastStableOffset], [0, 4, 4])
    assert.equal(found.abortedTransactions, null)
    assert.deepEqual(offsetsIn(found), [0, 1, 2, 3], 'the whole batch is returned')
    // Offset and leader epoch are outside of what the checksum covers.
    const tail = (batch: Buffer): Buffer => batch.subarray(16)
    assert.ok(tail(found.records!.subarray(0, written[0]!.length)).equals(tail(written[0]!)))
  }
  assert.deepEqual((await fetch(0, { isolationLevel: 1 })).abortedTransactions, [])
})

test('a request waits for records, and returns empty if none arrive', async (t) => {
  const { fetch, produce, broker } = await start(t)
  const waiting = fetch(0, { maxWaitMs: 60_000 })
  using other = await KafkaWireClient.connect(broker.bootstrap)
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: clientBatch('late') }] }]
  await other.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  assert.deepEqual(offsetsIn(await waiting), [0])
  const startMs = performance.now()
  assert.deepEqual(offsetsIn(await fetch(1, { maxWaitMs: 100 })), [])
  assert.ok(performance.now() - startMs >= 95)
  await produce(clientBatch('more'))
  assert.deepEqual(offsetsIn(await fetch(1, { maxWaitMs: 60_000 })), [1])
})

test('responses hold whole batches within their limits, but the first batch may have any size', async (t) => {
  const { fetch, produce } = await start(t)
  for (let i = 0; i < 4; i++) await produce(clientBatch(`b${i}`, { valueBytes: 1_000 }))
  assert.deepEqual(offsetsIn(await fetch(0, { requested: { partitionMaxBytes: 2_500 } })), [0, 1])
  assert.deepEqual(offsetsIn(await fetch(1, { maxBytes: 10 })), [1])
  assert.deepEqual(offsetsIn(await fetch(1, { requested: { partitionMaxBytes: 10 } })), [1])
})

test('a failed fetch gets the standard Kafka error code', async (t) => {
  const { fetch, produce, client, topicId } = await start(t)
  await produce(clientBatch('a'))
  for (const offset of [-1, 2]) {
    const found = await fetch(offset)
    assert.equal(nameOf(found), 'OFFSET_OUT_OF_RANGE')
    assert.deepEqual([found.highWatermark, found.lastStableOffset, found.logStartOffset], [-1, -1, -1])
  }
  assert.equal(nameOf(await fetch(0, { requested: { partition: 3 } })), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal(nameOf(await fetch(0, { requested: { currentLeaderEpoch: 1_000 } })), 'UNKNOWN_LEADER_EPOCH')
  assert.equal(nameOf(await fetch(0, { requested: { currentLeaderEpoch: 0 } })), 'FENCED_LEADER_EPOCH')
  const limits = { maxWaitMs: 60_000, minBytes: 1, maxBytes: 1e6 }
  const partitions = [{ partition: 0, partitionMaxBytes: 1e6 }]
  const topics = [
    { topicId: 'ab'.repeat(16), partitions },
    { topicId, partitions },
  ]
  const { responses } = await client.call(Fetch, 18, { ...limits, topics })
  assert.deepEqual(
    responses.map((topic) => nameOf(topic.partitions[0]!)),
    ['UNKNOWN_TOPIC_ID', 'NONE'],
  )
  const continued = await client.call(Fetch, 18, { ...limits, sessionId: 7, sessionEpoch: 3, topics: [] })
  assert.equal(kafkaErrorName(continued.errorCode), 'FETCH_SESSION_ID_NOT_FOUND')
})

test('offsets by position and by time', async (t) => {
  const { offsetOf, produce, epochEnd, elect } = await start(t)
  assert.deepEqual([await offsetOf(-1), await offsetOf(-2), await offsetOf(-3)], ['0@-1', '0@-1', '-1@-1'])
  await produce(clientBatch('a', { recordCount: 2, timestamp: 1_000 }))
  await produce(clientBatch('b', { timestamp: 5_000 }))
  await produce(clientBatch('c', { timestamp: 3_000 }))
  const table: readonly (readonly [number, string])[] = [
    [-1, '4@-1'],
    [-2, '0@-1'],
    [-3, '2@5000'],
    [-4, '0@-1'],
    [-5, '-1@-1'],
    [-6, '-1@-1'],
    [-7, 'UNSUPPORTED_VERSION'],
    [0, '0@1000'],
    [1_001, '1@1001'],
    [1_002, '2@5000'],
    [5_001, '-1@-1'],
  ]
  for (const [timestamp, expected] of table) assert.equal(await offsetOf(timestamp), expected, String(timestamp))
  for (let version = 1; version <= 11; version++) assert.equal(await offsetOf(-1, version), '4@-1')
  const [epoch] = await epochEnd(1_000_000).then(() => epochEnd(1))
  assert.equal(epoch, 1)
  assert.deepEqual(await epochEnd(1_000_000), [-1, -1])
  await elect()
  assert.equal(await offsetOf(-1), '4@-1')
})

test('a log with an election, a compacted range and a trailing control batch returns only records', async (t) => {
  const compacted = {
    'cleanup.policy': 'compact',
    'segment.bytes': String(1024 * 1024),
    'min.cleanable.dirty.ratio': '0',
  }
  const { fetch, produce, offsetOf, epochEnd, elect } = await start(t, compacted)
  const text = 'x'.repeat(100_000)
  for (let i = 0; i < 15; i++) await produce(keyedClientBatch([['k', `${i} ${text}`]]))
  await elect()
  const first = await produce(keyedClientBatch([['last', 'after the election']]))
  assert.equal(first, 16, 'a control batch takes the offset in between')
  await elect()
  const end = first + 1
  assert.equal(await offsetOf(-1), `${end}@-1`)
  const firstOf = async (): Promise<number | undefined> =>
    offsetsIn(await fetch(0, { requested: { partitionMaxBytes: 10 } }))[0]
  await until(async () => ((await firstOf()) ?? 0) > 0, 'a compaction')
  const seen: number[] = []
  for (let next = 0; next < end;) {
    const found = await fetch(next)
    const offsets = offsetsIn(found)
    assert.ok(offsets.length > 0, 'every response has records')
    assert.equal(found.highWatermark, end)
    seen.push(...offsets)
    next = seen.at(-1)! + 1
  }
  assert.equal(seen.at(-1), end - 1)
  assert.ok(seen.every((offset) => offset < 15 || offset === 16))
  // A position that Stratalog's own consumers can reach causes neither an error nor a truncation.
  const beyond = await fetch(end + 1)
  assert.deepEqual([beyond.errorCode, beyond.highWatermark, beyond.records?.length], [0, end, 0])
  const [epoch, epochEndOffset] = await epochEnd(1)
  assert.equal(epoch, 1)
  assert.ok(epochEndOffset >= 15)
})

test('records are deleted up to an offset, or all', async (t) => {
  const { client, produce, fetch, offsetOf } = await start(t)
  for (let i = 0; i < 4; i++) await produce(clientBatch(`b${i}`))
  const deleteTo = async (offset: number) => {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
    const response = await client.call(DeleteRecords, 2, { topics, timeoutMs: 10_000 })
    const { errorCode, lowWatermark } = response.topics[0]!.partitions[0]!
    return errorCode === 0 ? lowWatermark : kafkaErrorName(errorCode)
  }
  assert.equal(await deleteTo(2), 2)
  assert.equal(await offsetOf(-2), '2@-1')
  assert.equal(nameOf(await fetch(1)), 'OFFSET_OUT_OF_RANGE')
  assert.equal((await fetch(2)).logStartOffset, 2)
  assert.equal(await deleteTo(100), 'OFFSET_OUT_OF_RANGE')
  assert.equal(await deleteTo(-1), 4)
  assert.deepEqual([await offsetOf(-2), await offsetOf(-1)], ['4@-1', '4@-1'])
})

for (const [policy, outcome, logStart] of [
  ['compact', 'POLICY_VIOLATION', '0@-1'],
  ['compact,delete', 'NONE', '1@-1'],
] as const) {
  test(`DeleteRecords of a topic with cleanup.policy=${policy} responds with ${outcome}`, async (t) => {
    const { client, produce, offsetOf } = await start(t, { 'cleanup.policy': policy })
    await produce(keyedClientBatch([['k', 'v']], 'zstd'))
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: -1 }] }]
    const response = await client.call(DeleteRecords, 2, { topics, timeoutMs: 10_000 })
    assert.equal(kafkaErrorName(response.topics[0]!.partitions[0]!.errorCode), outcome)
    assert.equal(await offsetOf(-2), logStart)
  })
}
