/**
 * Three broker processes stay within a memory limit of 512 MiB under load.
 *
 * The limit is passed as a setting, and compared with the peak resident set size that the kernel records. That includes
 * the pages of Node's binary, which a container could evict.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { KafkaWireClient } from '@stratalog/broker/testing'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type ProducerOptions } from '@stratalog/producer'
import type { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { Fetch } from '../../exports/kafka.ts'
import { ProcessCluster } from './process-cluster.ts'

const MIB = 1024 * 1024
const LIMIT_BYTES = 512 * MIB
const TOPIC = 'events'
const COMPACTED_TOPIC = 'state'
const PARTITION_COUNT = 48
const PRODUCER_COUNT = 12
const VALUE = Buffer.alloc(16 * 1024, 'x')
/** Each producer writes 64 MiB per round, so a round is larger than the limit. */
const RECORDS_PER_PRODUCER = 4096
const ROUND_RECORD_COUNT = PRODUCER_COUNT * RECORDS_PER_PRODUCER
const CONSUMER_COUNT = 2
const KAFKA_READERS_PER_BROKER = 8
const KEYED_RECORD_COUNT = 1_500_000
const KEY_COUNT = 700_000
const KEYS_PER_WINDOW = 20_000

function peakRssBytes(pid: number): number {
  return 1024 * Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])
}

async function inParallel(count: number, run: (index: number) => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, index) => run(index)))
}

/** Each producer has its own connections, and sends as fast as the brokers accept. */
function produceRound(
  bootstrap: string,
  options: Pick<ProducerOptions<unknown, unknown>, 'acks' | 'idempotent'> = {},
): Promise<void> {
  return inParallel(PRODUCER_COUNT, async () => {
    await using producer = createProducer(
      { bootstrap },
      { ...options, compression: 'none', deliveryTimeoutMs: 600_000 },
    )
    const send = (index: number) => producer.send({ topic: TOPIC, partition: index % PARTITION_COUNT, value: VALUE })
    await Promise.all(Array.from({ length: RECORDS_PER_PRODUCER }, (_, index) => send(index)))
  })
}

/** Writes more keys than the key map of compaction holds, and overwrites some. */
async function produceKeys(bootstrap: string): Promise<void> {
  await using producer = createProducer({ bootstrap }, { deliveryTimeoutMs: 600_000 })
  for (let first = 0; first < KEYED_RECORD_COUNT; first += KEYS_PER_WINDOW) {
    const send = (index: number) =>
      producer.send({ topic: COMPACTED_TOPIC, key: `key-${(first + index) % KEY_COUNT}`, value: 'v' })
    await Promise.all(Array.from({ length: KEYS_PER_WINDOW }, (_, index) => send(index)))
  }
}

/** Each consumer reads `recordCount` records from the beginning. */
function consume(bootstrap: string, recordCount: number): Promise<void> {
  return inParallel(CONSUMER_COUNT, async () => {
    await using consumer = createConsumer({ bootstrap })
    let count = 0
    for await (const { value } of await consumer.assign({ topics: [TOPIC], from: 'earliest' })) {
      assert.equal(value?.length, VALUE.length)
      if (++count === recordCount) return
    }
  })
}

/** Requests far more than the budget from each broker, on many connections. */
async function fetchWithKafka(addresses: readonly string[]): Promise<void> {
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({
    partition,
    fetchOffset: 0,
    partitionMaxBytes: MIB,
  }))
  const request = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MIB, topics: [{ topic: TOPIC, partitions }] }
  let receivedBytes = 0
  await inParallel(addresses.length * KAFKA_READERS_PER_BROKER, async (index) => {
    using client = await KafkaWireClient.connect(addresses[index % addresses.length]!)
    for (let round = 0; round < 10; round++) {
      const { responses } = await client.call(Fetch, 12, request)
      for (const { records } of responses[0]?.partitions ?? []) receivedBytes += records?.length ?? 0
    }
  })
  assert.ok(receivedBytes > 0)
}

test('brokers stay within 512 MiB while they write, serve reads, compact and catch up', {
  skip: process.platform !== 'linux' && 'needs /proc',
}, async (t) => {
  const settings = { 'memory.limit.bytes': String(LIMIT_BYTES), 'log.cleaner.backoff.ms': '500' }
  await using cluster = await ProcessCluster.start(3, settings)
  const { bootstrap } = cluster
  await cluster.createTopic(TOPIC, PARTITION_COUNT)
  const configs = { 'cleanup.policy': 'compact', 'segment.bytes': String(16 * MIB) }
  await cluster.client.admin.createTopic({ name: COMPACTED_TOPIC, partitionCount: 1, replicationFactor: 3, configs })
  const checkPeaks = (phase: string, brokers = cluster.brokers): void => {
    const peaks = brokers.map(({ pid }) => peakRssBytes(pid))
    const text = `peak RSS after ${phase}: ${peaks.map((bytes) => Math.ceil(bytes / MIB)).join(', ')} MiB`
    t.diagnostic(text)
    assert.ok(Math.max(...peaks) < LIMIT_BYTES, text)
  }

  await Promise.all([produceRound(bootstrap), consume(bootstrap, ROUND_RECORD_COUNT)])
  checkPeaks('writes with live consumers')

  const addresses = cluster.brokers.map(({ address }) => address)
  await Promise.all([
    produceRound(bootstrap, { acks: 'leader', idempotent: false }),
    produceKeys(bootstrap),
    consume(bootstrap, ROUND_RECORD_COUNT),
    fetchWithKafka(addresses),
  ])
  const hasCompacted = ({ logPath }: BrokerProcess): boolean => readFileSync(logPath, 'utf8').includes('"compacted"')
  await cluster.until(async () => cluster.brokers.every(hasCompacted), 'a broker has not compacted')
  checkPeaks('writes with acks=leader, compaction and reads of old records')

  await cluster.broker(3).kill()
  await produceRound(bootstrap)
  checkPeaks('writes with a broker down', cluster.brokers.slice(0, 2))

  await cluster.restart(3)
  await Promise.all([produceRound(bootstrap), consume(bootstrap, ROUND_RECORD_COUNT)])
  await cluster.waitUntilHealthy()
  checkPeaks('its catch-up under load')
})
