/**
 * Every operation that carries record bytes counts them exactly once, whichever of three brokers receives it.
 *
 * The operations come from the authorization tables, which list everything that a broker serves. One that needs Read or
 * Write on a topic, or belongs to a data service, must have a probe here or be listed as carrying no records.
 */
import assert from 'node:assert/strict'
import { after, before, mock, test } from 'node:test'
import { Fetch, IncrementalAlterConfigs, Metadata, Produce, ShareFetch } from '@stratalog/kafka'
import {
  BackupService,
  FetchService,
  GroupsService,
  KeysService,
  ProduceService,
  QueueAdminService,
  QueuesService,
  SchemasService,
} from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { QuotaMeters } from '../../security/quota-meters.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { GRPC_ROWS } from '../../testing/permissions/grpc-rows.ts'
import { httpRows } from '../../testing/permissions/http-rows.ts'
import { KAFKA_ROWS } from '../../testing/permissions/kafka-rows.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const PAYLOAD_BYTES = 20_000
/** Framing that may be counted in addition. */
const OVERHEAD_BYTES_MAX = 1000
const TEXT = 'x'.repeat(PAYLOAD_BYTES)
const HALF = Buffer.from(TEXT.slice(PAYLOAD_BYTES / 2))
/** Half of the payload is in a header. */
const RECORD = { value: HALF, headers: [{ key: 'h', value: HALF }] }
const HOUR_MS = 3_600_000
const TIMEOUT = { timeout: 120_000 }
/** Has one record, and one delayed job. */
const SOURCE = 'source'
const SINK = 'sink'
/** Has one schedule, and a dead letter for each redrive. */
const REDRIVEN = 'redriven'

/** Operations with a topic permission that move offsets, metadata or acknowledgements only. */
const WITHOUT_RECORDS = [
  ...['InitProducerId', 'AddPartitionsToTxn', 'DescribeProducers', 'TxnOffsetCommit', 'OffsetCommit', 'OffsetDelete'],
  ...['AlterShareGroupOffsets', 'DeleteShareGroupOffsets'],
  'Produce.HoldStandbys',
  ...['Produce.InitProducerId', 'Fetch.ListOffsets', 'Fetch.PlanSplits', 'Transactions.Init', 'Transactions.End'],
  ...['Groups.CommitOffsets', 'Groups.CommitGroups', 'Groups.ResetOffsets', 'Groups.DeleteOffsets'],
  ...['Queues.CreateQueue', 'Queues.SettleJobs', 'Queues.CancelJob', 'Queues.DescribeQueue', 'Queues.PurgeQueue'],
  ...['QueueAdmin.AlterQueue', 'http.alterQueue'],
  ...['Tables.Heartbeat', 'Tables.List', 'http.describeTable'],
  ...[
    'Backup.ExportGroups',
    'Backup.ImportGroupState',
    'Backup.ExportSettings',
    'Backup.AttachHistory',
    'http.forkTopic',
  ],
  ...['http.resetOffsets', 'http.deleteOffsets', 'http.cancelJob', 'http.purgeQueue'],
  ...['QueueAdmin.RemoveJob', 'http.removeJob', 'Admin.UndeleteTopic', 'http.undeleteTopic', 'Admin.ForkTopic'],
  ...['http.endJob', 'http.retryJob', 'http.failJob', 'http.extendJob', 'http.reportProgress'],
]

interface Probe {
  /** Payloads that one run must be charged for. */
  readonly written?: number
  readonly read?: number
  /** The only broker that serves it; by default it is sent to each in turn. */
  readonly broker?: () => Promise<string>
  readonly run: (bootstrap: string) => Promise<unknown>
}

let cluster: TestCluster
let nameCount = 0
const spent = { written: 0, read: 0 }
/** The offset of the only record in {@link SOURCE}. */
let sourceOffset = 0

const newName = (): string => `name-${++nameCount}`
const firstBroker = (): string => cluster.brokers[0]!.bootstrap

async function http(bootstrap: string, method: string, path: string, body?: unknown) {
  const response = await requestHttp(bootstrap, `/v1${path}`, { method, body })
  assert.ok(response.status < 300, `${method} ${path}: ${response.text}`)
  return response
}

function grpc(run: (client: WireClient) => Promise<unknown>): Probe['run'] {
  return async (bootstrap) => {
    using client = new WireClient(bootstrap)
    await run(client)
  }
}

function kafka(run: (client: KafkaWireClient) => Promise<unknown>): Probe['run'] {
  return async (bootstrap) => {
    using client = await KafkaWireClient.connect(bootstrap)
    await run(client)
  }
}

function leaderOf(name: string): () => Promise<string> {
  return async () => {
    using client = await KafkaWireClient.connect(firstBroker())
    const { topics } = await client.call(Metadata, 12, { topics: [{ name }] })
    return cluster.brokers[topics[0]!.partitions[0]!.leaderId - 1]!.bootstrap
  }
}

async function coordinatorOf(groupId: string): Promise<string> {
  using client = new WireClient(firstBroker())
  const { coordinator } = await client.call(GroupsService.findCoordinator, { groupId })
  return cluster.brokers[coordinator!.leaderId! - 1]!.bootstrap
}

function batch(): Buffer {
  const builder = new RecordBatchBuilder({ initialBytes: 4096 })
  builder.append({ key: null, ...RECORD, timestamp: Date.now() })
  return builder.buildSync({})
}

/**
 * Reads an event stream until it has delivered the payload.
 * @param onOpen runs once the stream is open.
 */
async function readEvents(bootstrap: string, path: string, onOpen?: () => Promise<unknown>): Promise<void> {
  const response = await fetch(`http://${bootstrap}/v1${path}`)
  assert.equal(response.status, 200)
  await onOpen?.()
  let bytes = 0
  for await (const chunk of response.body!) {
    bytes += chunk.length
    if (bytes >= HALF.length) return
  }
  assert.fail(`${path} ended without the record`)
}

/** Acts as the worker of one request. With the request itself, two payloads are written and two are read. */
async function respond(queue: string): Promise<void> {
  using client = new WireClient(firstBroker())
  const { jobs } = await client.call(QueuesService.takeJobs, { start: { queue, lockMs: HOUR_MS }, waitMs: 30_000 })
  const [replyTo, correlationId] = jobs[0]!.headers!.slice(-2).map(({ value }) => Buffer.from(value!).toString())
  await client.call(QueuesService.answerJob, {
    queue,
    replyTo: replyTo!,
    correlationId: correlationId!,
    value: Buffer.from(TEXT),
  })
}

const KAFKA_PROBES: Record<string, Probe> = {
  Produce: {
    written: 1,
    broker: leaderOf(SINK),
    run: kafka((client) => {
      const topicData = [{ name: SINK, partitionData: [{ index: 0, records: batch() }] }]
      return client.call(Produce, 9, { acks: -1, timeoutMs: 10_000, topicData })
    }),
  },
  Fetch: {
    read: 1,
    broker: leaderOf(SOURCE),
    run: kafka((client) => {
      const topics = [{ topic: SOURCE, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e6 }] }]
      return client.call(Fetch, 12, { maxWaitMs: 30_000, minBytes: 1, maxBytes: 1e6, topics })
    }),
  },
  ShareFetch: {
    read: 1,
    broker: leaderOf(SOURCE),
    run: kafka(async (client) => {
      const groupId = newName()
      const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }]
      await client.call(IncrementalAlterConfigs, 1, {
        resources: [{ resourceType: 32, resourceName: groupId, configs }],
      })
      const { topicId } = (await client.call(Metadata, 12, { topics: [{ name: SOURCE }] })).topics[0]!
      const limits = { maxWaitMs: 30_000, minBytes: 1, maxBytes: 1e6, maxRecords: 1, batchSize: 1 }
      const topics = [{ topicId, partitions: [{ partitionIndex: 0 }] }]
      await client.call(ShareFetch, 2, { groupId, memberId: 'm', shareSessionEpoch: 0, ...limits, topics })
    }),
  },
}

const GRPC_REQUEST: Probe = {
  written: 2,
  read: 2,
  run: grpc((client) =>
    Promise.all([client.call(QueuesService.requestJob, { queue: 'requests', ...RECORD }), respond('requests')]),
  ),
}

const GRPC_PROBES: Record<string, Probe> = {
  // The response repeats the schema.
  'Schemas.Call': {
    written: 1,
    read: 1,
    run: grpc((client) => {
      const body = JSON.stringify({ schema: JSON.stringify({ type: 'string', note: TEXT }) })
      return client.call(SchemasService.call, { method: 'POST', path: `/subjects/${newName()}/versions`, body })
    }),
  },
  'Produce.ProduceStream': {
    written: 1,
    broker: leaderOf(SINK),
    run: grpc((client) => {
      const stream = client.stream(ProduceService.produceStream)
      stream.send({ batches: [{ correlationId: 1, topic: SINK, partition: 0, recordBatch: batch() }] })
      return stream.next(({ acks }) => acks[0], 'an acknowledgement')
    }),
  },
  'Produce.ProduceRecords': {
    written: 1,
    run: grpc((client) => client.call(ProduceService.produceRecords, { topic: SINK, records: [RECORD] })),
  },
  'Produce.RestoreBatches': {
    written: 1,
    broker: leaderOf(SINK),
    // The bytes count although the range does not continue the log, as those of a rejected produce request do.
    run: grpc((client) =>
      client.failure(ProduceService.restoreBatches, { topic: SINK, endOffset: 1, recordBatches: batch() }),
    ),
  },
  'Fetch.FetchStream': {
    read: 1,
    broker: leaderOf(SOURCE),
    run: grpc((client) => {
      const stream = client.stream(FetchService.fetchStream)
      stream.send({ starts: [{ handle: 1, topic: SOURCE, partition: 0, offset: 0, creditBytes: 1e6 }] })
      return stream.next(
        ({ data }) => data.some((each) => (each.recordBatches?.length ?? 0) > PAYLOAD_BYTES),
        'the batch',
      )
    }),
  },
  'Fetch.FetchRecords': {
    read: 1,
    run: grpc((client) =>
      client.call(FetchService.fetchRecords, { partitions: [{ topic: SOURCE, partition: 0, offset: 0 }] }),
    ),
  },
  'Queues.Work': {
    read: 1,
    broker: () => coordinatorOf('streaming'),
    run: grpc((client) => {
      const stream = client.stream(QueuesService.work)
      stream.send({ start: { queue: SOURCE, group: 'streaming' }, want: 1 })
      return stream.next(({ jobs }) => jobs[0], 'a job')
    }),
  },
  'Queues.TakeJobs': {
    read: 1,
    run: grpc((client) =>
      client.call(QueuesService.takeJobs, { start: { queue: SOURCE, group: newName() }, waitMs: 30_000 }),
    ),
  },
  'Queues.PeekJobs': { read: 1, run: grpc((client) => client.call(QueuesService.peekJobs, { queue: SOURCE })) },
  'QueueAdmin.ListJobs': { read: 1, run: grpc((client) => client.call(QueueAdminService.listJobs, { queue: SOURCE })) },
  'QueueAdmin.GetJob': {
    read: 1,
    run: grpc((client) => client.call(QueueAdminService.getJob, { queue: SOURCE, id: `0@${sourceOffset}` })),
  },
  'Queues.DelayJobs': {
    written: 2,
    run: grpc((client) => {
      const jobs = [
        { ...RECORD, delayMs: HOUR_MS },
        { ...RECORD, id: newName(), unlessPut: true },
      ]
      return client.call(QueuesService.delayJobs, { queue: SINK, jobs })
    }),
  },
  'QueueAdmin.ListDelayedJobs': {
    read: 1,
    run: grpc((client) => client.call(QueueAdminService.listDelayedJobs, { queue: SOURCE })),
  },
  'QueueAdmin.RedriveJobs': {
    written: 1,
    run: grpc((client) => client.call(QueueAdminService.redriveJobs, { queue: REDRIVEN, count: 1 })),
  },
  'Queues.RequestJob': GRPC_REQUEST,
  'Queues.AnswerJob': GRPC_REQUEST,
  'Backup.ExportDelayedJobs': {
    read: 1,
    run: grpc((client) => client.call(BackupService.exportDelayedJobs, { queue: SOURCE })),
  },
  'Backup.ImportDelayedJobs': {
    written: 1,
    run: grpc((client) => {
      const jobs = [{ ...RECORD, id: newName(), dueMs: Date.now() + HOUR_MS }]
      return client.call(BackupService.importDelayedJobs, { queue: SINK, importId: newName(), jobs })
    }),
  },
}

const reads = (path: () => string): Probe => ({ read: 1, run: (bootstrap) => http(bootstrap, 'GET', path()) })
const writes = (path: string, body: unknown): Probe => ({
  written: 1,
  run: (bootstrap) => http(bootstrap, 'POST', path, body),
})

/** By method and path. */
const HTTP_PROBES: Record<string, Probe> = {
  'POST /v1/topics/{topic}/records': writes(`/topics/${SINK}/records`, { records: [{ value: TEXT }] }),
  'POST /v1/topics/{topic}/records.ndjson': writes(
    `/topics/${SINK}/records.ndjson`,
    `${JSON.stringify({ value: TEXT })}\n`,
  ),
  'POST /v1/topics/{topic}/value': writes(`/topics/${SINK}/value`, TEXT),
  'GET /v1/topics/{topic}/records': reads(() => `/topics/${SOURCE}/records?partition=0&from=earliest`),
  'GET /v1/topics/{topic}/records.ndjson': reads(() => `/topics/${SOURCE}/records.ndjson?from=earliest`),
  'GET /v1/topics/{topic}/search': reads(() => `/topics/${SOURCE}/search`),
  'GET /v1/topics/{topic}/partitions/{partition}/records/{offset}': reads(
    () => `/topics/${SOURCE}/partitions/0/records/${sourceOffset}`,
  ),
  'GET /v1/topics/{topic}/partitions/{partition}/records/{offset}/value': reads(
    () => `/topics/${SOURCE}/partitions/0/records/${sourceOffset}/value`,
  ),
  'GET /v1/topics/{topic}/tail': {
    read: 1,
    run: (bootstrap) => readEvents(bootstrap, `/topics/${SOURCE}/tail?from=0@${sourceOffset}`),
  },
  'GET /v1/topics/{topic}/live': {
    written: 1,
    read: 1,
    run: async (bootstrap) => {
      const name = newName()
      await http(bootstrap, 'POST', '/topics', { name, partitionCount: 1 })
      await readEvents(bootstrap, `/topics/${name}/live`, () => http(bootstrap, 'POST', `/topics/${name}/value`, TEXT))
    },
  },
  'POST /v1/queues/{queue}': {
    written: 3,
    run: (bootstrap) =>
      Promise.all(
        ['', `?id=${newName()}`, '?delayMs=1'].map((query) => http(bootstrap, 'POST', `/queues/${SINK}${query}`, TEXT)),
      ),
  },
  'GET /v1/queues/{queue}/delayed': reads(() => `/queues/${SOURCE}/delayed`),
  'GET /v1/queues/{queue}/schedules': reads(() => `/queues/${REDRIVEN}/schedules`),
  'POST /v1/queues/{queue}/redrive': {
    written: 1,
    run: (bootstrap) => http(bootstrap, 'POST', `/queues/${REDRIVEN}/redrive`, { count: 1 }),
  },
  'POST /v1/queues/{queue}/request': {
    written: 2,
    read: 2,
    run: (bootstrap) => Promise.all([http(bootstrap, 'POST', '/queues/requests/request', TEXT), respond('requests')]),
  },
  'POST /v1/queues/{queue}/take': {
    read: 1,
    run: (bootstrap) => http(bootstrap, 'POST', `/queues/${SOURCE}/take?group=${newName()}&waitMs=30000`, ''),
  },
  'GET /v1/queues/{queue}/entries': reads(() => `/queues/${SOURCE}/entries`),
  'GET /v1/queues/{queue}/entries/{id}': reads(() => `/queues/${SOURCE}/entries/0@${sourceOffset}`),
  'GET /v1/queues/{queue}/jobs': reads(() => `/queues/${SOURCE}/jobs`),
}

const KEY = { topic: 'indexed', key: Buffer.from('k') }
const KEY_PATH = '/topics/indexed/key'
const readsByPost = (path: string): Probe => ({
  read: 1,
  run: (bootstrap) => http(bootstrap, 'POST', path, { key: 'k' }),
})

const KEY_PROBES: Record<string, Probe> = {
  'Keys.Get': { read: 1, run: grpc((client) => client.call(KeysService.get, KEY)) },
  'Keys.History': { read: 1, run: grpc((client) => client.call(KeysService.history, KEY)) },
  'Keys.Append': {
    written: 1,
    run: grpc((client) => client.call(KeysService.append, { ...KEY, key: HALF, records: [{ value: HALF }] })),
  },
  'Keys.Stream': {
    read: 1,
    broker: leaderOf(KEY.topic),
    run: grpc((client) => {
      const stream = client.stream(KeysService.stream)
      stream.send({ operations: [{ get: KEY }] })
      return stream.next(({ results }) => results[0], 'a result')
    }),
  },
  'GET /v1/topics/{topic}/key': reads(() => `${KEY_PATH}?key=k`),
  'GET /v1/topics/{topic}/key/history': reads(() => `${KEY_PATH}/history?key=k`),
  'POST /v1/topics/{topic}/key/lookup': readsByPost(`${KEY_PATH}/lookup`),
  'POST /v1/topics/{topic}/key/history': readsByPost(`${KEY_PATH}/history`),
  'POST /v1/topics/{topic}/key': writes(`${KEY_PATH}?key=other`, { records: [{ value: TEXT }] }),
  // A URL has room for only half of the payload.
  'DELETE /v1/topics/{topic}/key': {
    written: 1,
    run: (bootstrap) => Promise.all([HALF, HALF].map((key) => http(bootstrap, 'DELETE', `${KEY_PATH}?key=${key}`))),
  },
}

const PROBES = { ...KEY_PROBES, ...KAFKA_PROBES, ...GRPC_PROBES, ...HTTP_PROBES }

before(async () => {
  const topics = [SOURCE, SINK, 'requests'].map((name) => ({ name, partitionCount: 1 }))
  cluster = await startTestCluster({
    topics: [...topics, { name: KEY.topic, partitionCount: 1, configs: { 'key.index': 'true' } }],
  })
  using client = new WireClient(firstBroker())
  await client.call(KeysService.append, { ...KEY, records: [RECORD] })
  const { acks } = await client.call(ProduceService.produceRecords, { topic: SOURCE, records: [RECORD] })
  sourceOffset = Number(acks[0]!.offset)
  await client.call(QueuesService.delayJobs, { queue: SOURCE, jobs: [{ ...RECORD, delayMs: HOUR_MS }] })
  await client.call(QueuesService.createQueue, { queue: REDRIVEN })
  const schedule = { ...RECORD, delayMs: HOUR_MS, everyMs: HOUR_MS }
  await client.call(QueuesService.delayJobs, { queue: REDRIVEN, jobs: [schedule] })
  await client.call(ProduceService.produceRecords, { topic: `${REDRIVEN}.dead`, records: Array(6).fill(RECORD) })
  const quotas = ['producer_byte_rate', 'consumer_byte_rate'].map((key) => ({ user: 'ANONYMOUS', key, value: 1e9 }))
  await http(firstBroker(), 'PATCH', '/quotas', { quotas })
  for (const { bootstrap } of cluster.brokers) {
    await until(async () => (await http(bootstrap, 'GET', '/quotas')).text.includes('consumer_byte_rate'), 'the quotas')
  }
  const { spend } = QuotaMeters.prototype
  mock.method(QuotaMeters.prototype, 'spend', function (this: QuotaMeters, ...args: Parameters<typeof spend>) {
    if (this.key === 'producer_byte_rate') spent.written += args[1]
    if (this.key === 'consumer_byte_rate') spent.read += args[1]
    return spend.apply(this, args)
  })
}, TIMEOUT)
after(() => cluster?.close())

test('every operation that may carry records has a probe', () => {
  const rows = [
    ...KAFKA_ROWS.map((row) => ({ ...row, alias: row.request })),
    ...GRPC_ROWS.map((row) => ({ ...row, alias: row.request.replace(/^\/.*\.(\w+)\//, '$1.') })),
    ...httpRows().map((row) => ({ ...row, alias: `http.${row.operationId}` })),
  ]
  const candidates = rows.filter(({ alias, needs }) => {
    const usesTopic = needs.some(({ anyOf }) => anyOf.includes('read topic') || anyOf.includes('write topic'))
    return (usesTopic || /^(Produce|Fetch|Queues|Backup)\./.test(alias)) && !WITHOUT_RECORDS.includes(alias)
  })
  const names = candidates.map(({ request, alias }) => (alias.startsWith('http.') ? request : alias))
  assert.deepEqual([...new Set(names)].sort(), Object.keys(PROBES).sort())
})

for (const [name, { written = 0, read = 0, broker, run }] of Object.entries(PROBES)) {
  test(`${name} counts its bytes once`, TIMEOUT, async () => {
    for (const bootstrap of broker ? [await broker()] : cluster.brokers.map((each) => each.bootstrap)) {
      Object.assign(spent, { written: 0, read: 0 })
      await run(bootstrap)
      const payloads = (bytes: number): number =>
        bytes % PAYLOAD_BYTES <= OVERHEAD_BYTES_MAX ? Math.floor(bytes / PAYLOAD_BYTES) : bytes / PAYLOAD_BYTES
      assert.deepEqual({ written: payloads(spent.written), read: payloads(spent.read) }, { written, read })
    }
  })
}
