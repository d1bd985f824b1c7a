/**
 * One reader for each protocol in which a broker serves records. Each reads the first record of partition 0 over a
 * connection of its own.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { Fetch, IncrementalAlterConfigs, Metadata, ShareFetch } from '@stratalog/kafka'
import { FetchService, QueuesService } from '@stratalog/proto'
import { WebSocket } from 'ws'
import { KafkaWireClient } from './kafka-wire-client.ts'
import { WireClient } from './wire-client.ts'

export interface ReadTarget {
  /** `HOST:PORT`. */
  readonly address: string
  readonly topic: string
  /** The size of the value of the record that is read. */
  readonly valueBytes: number
  /** A group id for the protocols that need one. Each reader must have its own. */
  readonly group: string
}

/** Resolves when the record has arrived, and rejects if the connection is lost first. */
export type ProtocolReader = (target: ReadTarget) => Promise<void>

const GROUP_RESOURCE_TYPE = 32
const WAIT_MS = 30_000
const FIRST_RECORD = { partition: 0, offset: 0 }

export const PROTOCOL_READERS: Readonly<Record<string, ProtocolReader>> = {
  'Kafka Fetch': kafkaFetch,
  'Kafka ShareFetch': shareFetch,
  'fetch stream': fetchStream,
  'plain records': plainRecords,
  'HTTP long poll': (target) => http(target, `records?from=0&limit=1&waitMs=${WAIT_MS}`),
  'HTTP value download': (target) => http(target, 'partitions/0/records/0/value'),
  'HTTP lines': (target) => http(target, 'records.ndjson?from=earliest&follow=true'),
  'server-sent events': (target) => http(target, 'tail?from=earliest'),
  WebSocket: webSocket,
  'queue worker': queueWorker,
  'queue take': queueTake,
}

async function kafkaFetch({ address, topic, valueBytes }: ReadTarget): Promise<void> {
  using client = await KafkaWireClient.connect(address)
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1024 }] }]
  const { responses } = await client.call(Fetch, 12, { maxWaitMs: WAIT_MS, minBytes: 1, maxBytes: 1024, topics })
  assertReceivedAtLeast(responses[0]?.partitions[0]?.records, valueBytes)
}

async function shareFetch({ address, topic, valueBytes, group }: ReadTarget): Promise<void> {
  using client = await KafkaWireClient.connect(address)
  const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }]
  const resources = [{ resourceType: GROUP_RESOURCE_TYPE, resourceName: group, configs }]
  assert.equal((await client.call(IncrementalAlterConfigs, 1, { resources })).responses[0]?.errorCode, 0)
  const { topicId } = (await client.call(Metadata, 12, { topics: [{ name: topic }] })).topics[0]!
  const { responses } = await client.call(ShareFetch, 2, {
    groupId: group,
    memberId: 'member',
    shareSessionEpoch: 0,
    maxWaitMs: WAIT_MS,
    minBytes: 1,
    maxBytes: 1024,
    maxRecords: 1,
    batchSize: 1,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
  })
  assertReceivedAtLeast(responses[0]?.partitions[0]?.records, valueBytes)
}

async function fetchStream({ address, topic, valueBytes }: ReadTarget): Promise<void> {
  using client = new WireClient(address)
  const stream = client.stream(FetchService.fetchStream)
  stream.send({ starts: [{ handle: 1, topic, ...FIRST_RECORD, creditBytes: 1024 }] })
  await stream.next(
    ({ data }) => data.some(({ recordBatches }) => (recordBatches?.length ?? 0) >= valueBytes),
    'the batch',
  )
  stream.cancel()
}

async function plainRecords({ address, topic, valueBytes }: ReadTarget): Promise<void> {
  using client = new WireClient(address)
  const { partitions } = await client.call(FetchService.fetchRecords, { partitions: [{ topic, ...FIRST_RECORD }] })
  assert.equal(partitions[0]?.records?.[0]?.value?.length, valueBytes)
}

async function http({ address, topic, valueBytes }: ReadTarget, path: string): Promise<void> {
  const request = get(`http://${address}/v1/topics/${topic}/${path}`, { agent: false })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  request.on('error', () => {})
  assert.equal(response.statusCode, 200)
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes >= valueBytes) return
  }
  assert.fail(`the response ended after ${bytes} bytes`)
}

async function webSocket({ address, topic, valueBytes }: ReadTarget): Promise<void> {
  const socket = new WebSocket(`ws://${address}/v1/topics/${topic}/tail?from=earliest`)
  const message = await new Promise<Buffer>((resolve, reject) => {
    socket.on('message', resolve).on('error', reject)
    socket.on('close', () => reject(new Error('the WebSocket was closed')))
  })
  socket.terminate()
  assertReceivedAtLeast(message, valueBytes)
}

async function queueWorker({ address, topic, valueBytes, group }: ReadTarget): Promise<void> {
  using client = new WireClient(address)
  const stream = client.stream(QueuesService.work)
  stream.send({ start: { queue: topic, group }, want: 1 })
  await stream.next(({ jobs }) => jobs[0]?.value?.length === valueBytes, 'the job')
  stream.cancel()
}

async function queueTake({ address, topic, valueBytes, group }: ReadTarget): Promise<void> {
  using client = new WireClient(address)
  const { jobs } = await client.call(QueuesService.takeJobs, {
    start: { queue: topic, group },
    count: 1,
    waitMs: WAIT_MS,
  })
  assert.equal(jobs[0]?.value?.length, valueBytes)
}

function assertReceivedAtLeast(
  records: Uint8Array | readonly Uint8Array[] | null | undefined,
  valueBytes: number,
): void {
  const bytes = [records ?? []].flat().reduce((sum, { length }) => sum + length, 0)
  assert.ok(bytes >= valueBytes, `${bytes} bytes arrived`)
}
