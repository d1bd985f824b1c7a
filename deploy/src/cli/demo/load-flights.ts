/** Creates the demo's topic, and produces the sample flight records that are not in the topic yet. */
import type { Client, TopicMetadata } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { fallbackOn } from '@stratalog/proto'
import { FLIGHT_COUNT, missingFlights, readFlights } from './flights.ts'

export const FLIGHTS_TOPIC = 'flights'

const PARTITION_COUNT = 6
const REPLICATION_FACTOR = 3

export interface LoadResult {
  /** Whether the topic had to be created. */
  readonly created: boolean
  readonly partitionCount: number
  readonly sentCount: number
  readonly bytes: number
  readonly durationMs: number
  /** Weakest durability of the acknowledgements; `null` when nothing was sent. */
  readonly durability: string | null
}

export async function loadFlights(client: Client, signal: AbortSignal): Promise<LoadResult> {
  const { topic, created } = await ensureTopic(client, signal)
  const partitionCount = topic.partitions.length
  const presentCount = topic.partitions.reduce(
    (sum, each) => sum + (each.visibleEnd ?? 0) - (each.logStartOffset ?? 0),
    0,
  )
  const emptyResult = { created, partitionCount, sentCount: 0, bytes: 0, durationMs: 0, durability: null }
  if (presentCount >= FLIGHT_COUNT) return emptyResult
  const flights = await readFlights()
  const missing =
    presentCount === 0 ? flights : missingFlights(flights, await countRecords(client, partitionCount, signal))
  if (missing.length === 0) return emptyResult
  const startedAtMs = performance.now()
  await using producer = createProducer(client)
  const records = missing.map((flight) => ({ topic: FLIGHTS_TOPIC, ...flight }))
  const acks = await producer.sendBatch(records, { signal })
  const bytes = missing.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  const durability = acks.every((ack) => ack.durability === 'fsynced') ? 'fsynced' : 'replicated'
  return { ...emptyResult, sentCount: missing.length, bytes, durationMs: performance.now() - startedAtMs, durability }
}

async function ensureTopic(client: Client, signal: AbortSignal): Promise<{ topic: TopicMetadata; created: boolean }> {
  const [existing] = await client.admin
    .describeTopics([FLIGHTS_TOPIC], { signal })
    .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
  if (existing !== undefined) return { topic: existing, created: false }
  // Disable retention, which by default would delete the flights if the demo is started again after a week.
  const configs = { 'retention.ms': '-1' }
  const topic = await client.admin.createTopic(
    { name: FLIGHTS_TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: REPLICATION_FACTOR, configs },
    { signal },
  )
  return { topic, created: true }
}

async function countRecords(client: Client, partitionCount: number, signal: AbortSignal): Promise<number[]> {
  const counts = new Array<number>(partitionCount).fill(0)
  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: [FLIGHTS_TOPIC], from: 'earliest', until: 'end' }, { signal })
  for await (const batch of subscription.batches({ signal })) counts[batch.partition]! += batch.count
  return counts
}
