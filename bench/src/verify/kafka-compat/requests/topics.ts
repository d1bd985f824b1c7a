/** Creates topics and record batches for the tests that compare Stratalog's responses with Apache Kafka's. */
import { CreateTopics, ListOffsets, NO_UUID, Produce, type ProduceResponse } from '@stratalog/kafka'
import { type BuildOptions, type CompressionName, RecordBatchBuilder, type RecordInput } from '@stratalog/proto/records'
import { withRetries } from '../../../with-retries.ts'
import type { RequestTarget } from './request-case.ts'

const TIMEOUT_MS = 10_000

/** Creates a topic, waits until it can be used, and returns its id. */
export async function createTopic(
  { connection }: RequestTarget,
  name: string,
  configs: Readonly<Record<string, string>> = {},
  numPartitions = 1,
): Promise<string> {
  const settings = Object.entries(configs).map(([key, value]) => ({ name: key, value }))
  const topics = [{ name, numPartitions, replicationFactor: 1, configs: settings }]
  const [created] = (await connection.call(CreateTopics, 7, { topics, timeoutMs: TIMEOUT_MS })).topics
  if (created?.errorCode !== 0) throw new Error(`${name}: ${created?.errorCode} ${created?.errorMessage}`)
  await withRetries(async () => {
    for (let partitionIndex = 0; partitionIndex < numPartitions; partitionIndex++) {
      const partitions = [{ partitionIndex, timestamp: -1 }]
      const listed = await connection.call(ListOffsets, 7, { replicaId: -1, topics: [{ name, partitions }] })
      const errorCode = listed.topics[0]?.partitions[0]?.errorCode
      if (errorCode !== 0) throw new Error(`${name} ${partitionIndex}: ${errorCode}`)
    }
  })
  return created.topicId
}

interface BatchOptions extends BuildOptions {
  readonly codec?: CompressionName
  readonly recordOf?: (number: number) => RecordInput
}

const keyedRecord = (number: number): RecordInput => ({ key: `key-${number}`, value: `value-${number}` })
const FIRST_TIMESTAMP = 1_700_000_000_000

/** Builds a batch of `count` records whose timestamps are one millisecond apart. */
export function batchOf(
  count: number,
  { codec = 'none', recordOf = keyedRecord, ...build }: BatchOptions = {},
): Buffer {
  const builder = new RecordBatchBuilder({ codec })
  for (let number = 0; number < count; number++) {
    builder.append({ timestamp: FIRST_TIMESTAMP + number, ...recordOf(number) })
  }
  return builder.buildSync(build)
}

/** Sends records to partition 0, and returns that partition's response. */
export async function produce(
  { connection }: RequestTarget,
  name: string,
  records: Buffer | null,
  version = 9,
  acks = -1,
): Promise<ProduceResponse['responses'][number]['partitionResponses'][number]> {
  const topicData = [{ name, topicId: NO_UUID, partitionData: [{ index: 0, records }] }]
  const { responses } = await connection.call(Produce, version, { acks, timeoutMs: TIMEOUT_MS, topicData })
  const partition = responses[0]?.partitionResponses[0]
  if (partition === undefined) throw new Error('the response has no partition')
  return partition
}
