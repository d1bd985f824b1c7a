/**
 * Writes a test topic whose log has the features that have broken Kafka clients on other brokers: a leader election in
 * the middle, an offset range emptied by compaction, and a leader election after the last record.
 */
import { createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { withRetries } from '../../with-retries.ts'

export interface ExpectedLog {
  readonly topic: string
  /** A line `OFFSET VALUE` for each record that survives compaction. */
  readonly lines: readonly string[]
  /** One past the last record. */
  readonly end: number
}

const KEYS = ['a', 'b', 'c', 'd']
const ROUND_COUNT = 5
const COMPACTION_CONFIGS = { 'cleanup.policy': 'compact', 'segment.ms': '300', 'min.cleanable.dirty.ratio': '0' }

export async function writeTestLog(bootstrap: string, topic: string): Promise<ExpectedLog> {
  await using client = createClient({ bootstrap })
  await client.admin.createTopic({ name: topic, partitionCount: 1, replicationFactor: 3, configs: COMPACTION_CONFIGS })
  const transferLeadership = () => withRetries(() => client.admin.transferLeader(topic, 0, null).then(() => undefined))
  await using producer = createProducer(client)
  const send = async (key: string, value: string) => {
    await producer.send({ topic, partition: 0, key, value })
  }
  await send('first', 'first')
  await transferLeadership()
  for (let round = 0; round < ROUND_COUNT; round++) {
    for (const key of KEYS) await send(key, `${key}${round}`)
  }
  await transferLeadership()
  // A segment rolls only when a record arrives after `segment.ms`, so keep sending. Unique keys survive compaction.
  let fillerCount = 0
  await withRetries(async () => {
    await send(`last-${++fillerCount}`, 'last')
    const found = await readLines(bootstrap, topic)
    const isCompacted = found.filter((line) => /^\d+ [a-d]/.test(line)).length === KEYS.length
    if (!isCompacted) throw new Error(`${topic} is not compacted yet: ${found.join(', ')}`)
  })
  await transferLeadership()
  const [ends] = await client.admin.listOffsets([{ topic, partition: 0, position: 'latest' }])
  if (ends === undefined || ends.error !== null) throw ends?.error ?? new Error(`${topic} has no end`)
  if (ends.highWatermark <= ends.visibleEnd) throw new Error(`nothing follows the last record of ${topic}`)
  return { topic, lines: await readLines(bootstrap, topic), end: ends.visibleEnd }
}

/** Reads the topic with Stratalog's own consumer. */
async function readLines(bootstrap: string, topic: string): Promise<string[]> {
  await using consumer = createConsumer({ bootstrap })
  const lines: string[] = []
  for await (const { offset, value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    lines.push(`${offset} ${value}`)
  }
  return lines
}
