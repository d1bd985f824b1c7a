/** Brokers that forward reads to each other stay live when their fetch memory is exhausted, and lose or repeat no record. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Produce } from '@stratalog/kafka'
import { FetchService } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestCluster, type TestCluster } from '../testing/test-cluster.ts'

const KIB = 1024
const PARTITIONS = [0, 1, 2]
/** The value sizes of one compressed batch. One record exceeds both the limit and a forwarded response. */
const VALUE_SIZES = [KIB, 30 * KIB, 600 * KIB, 2 * KIB, 100 * KIB]
const READERS_PER_BROKER = 4

async function produce({ brokers }: TestCluster, partition: number): Promise<void> {
  const builder = new RecordBatchBuilder({ codec: 'gzip' })
  for (const size of VALUE_SIZES) builder.append({ value: Buffer.alloc(size, 'x') })
  const topicData = [{ name: 't', partitionData: [{ index: partition, records: builder.buildSync() }] }]
  let attempt = 0
  await until(async () => {
    using client = await KafkaWireClient.connect(brokers[attempt++ % brokers.length]!.bootstrap)
    const { responses } = await client.call(Produce, 9, { acks: -1, timeoutMs: 60_000, topicData })
    return responses[0]?.partitionResponses[0]?.errorCode === 0
  }, 'a write to the leader')
}

/** @returns the sizes of the values, by partition. */
async function readAll(address: string): Promise<number[][]> {
  using client = new WireClient(address)
  const offsets = PARTITIONS.map(() => 0)
  const sizes = PARTITIONS.map((): number[] => [])
  while (sizes.some(({ length }) => length < VALUE_SIZES.length)) {
    const partitions = PARTITIONS.map((partition) => ({ topic: 't', partition, offset: offsets[partition]! }))
    const response = await client.call(FetchService.fetchRecords, { partitions, maxWaitMs: 30_000 })
    for (const [partition, { records, nextOffset }] of response.partitions.entries()) {
      for (const { value } of records ?? []) sizes[partition]!.push(value?.length ?? 0)
      offsets[partition] = nextOffset!
    }
  }
  return sizes
}

test('readers at every broker get all records of all leaders with the smallest limit', async () => {
  await using cluster = await startTestCluster({
    topics: [{ name: 't', partitionCount: PARTITIONS.length }],
    settings: { 'limits.fetch.outstanding.bytes': 64 * KIB },
  })
  const readers = cluster.brokers.flatMap(({ bootstrap }) => {
    return Array.from({ length: READERS_PER_BROKER }, () => readAll(bootstrap))
  })
  const written = Promise.all(PARTITIONS.map((partition) => produce(cluster, partition)))
  const [results] = await Promise.all([Promise.all(readers), written])
  for (const sizes of results) assert.deepEqual(sizes, [VALUE_SIZES, VALUE_SIZES, VALUE_SIZES])
  await until(
    () => cluster.brokers.every(({ broker }) => broker.fetchMemory.usedBytes === 0),
    'the release of all memory',
  )
})
