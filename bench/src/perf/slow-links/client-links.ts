/** Measures a client on a slow link to its broker: link utilization for writes and reads, and record latency. */
import { randomBytes } from 'node:crypto'
import { startSlowLinkBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { percentile } from '../results/statistics.ts'

export interface LinkProperties {
  readonly megabitsPerSecond: number
  readonly roundTripMs: number
}

/** The link utilization of writes and reads, each from 0 to 1, and the write latency. */
export interface ClientLinkResult {
  readonly writeUtilization: number
  readonly readUtilization: number
  /** Median latency of single records during the bulk writes. */
  readonly ackMs: number
}

const TOPIC = 'far'
const PARTITION_COUNT = 4
const VALUE_BYTES = 1_000
/**
 * The warm-up lasts WARM_UP_MS plus WARM_UP_ROUND_TRIPS round trips. During that time, the producer connects and
 * measures the link.
 */
const WARM_UP_MS = 3_000
const WARM_UP_ROUND_TRIPS = 10
/** The record values. They are random, so that they do not compress. */
const VALUES: readonly Buffer[] = Array.from({ length: 64 }, () => randomBytes(VALUE_BYTES))

export async function measureClientLink(link: LinkProperties, seconds: number): Promise<ClientLinkResult> {
  const bytesPerSecond = (link.megabitsPerSecond * 1e6) / 8
  await using broker = await startSlowLinkBroker({ bytesPerSecond, delayMs: link.roundTripMs / 2 })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT })
  const written = await write(client, WARM_UP_MS + WARM_UP_ROUND_TRIPS * link.roundTripMs, seconds)
  const readRate = await read(client)
  return {
    writeUtilization: written.bytesPerSecond / bytesPerSecond,
    readUtilization: readRate / bytesPerSecond,
    ackMs: written.ackMs,
  }
}

interface WriteResult {
  readonly bytesPerSecond: number
  readonly ackMs: number
}

/** Writes bulk data as fast as possible. Meanwhile, it sends single records and measures their latency. */
async function write(client: Client, warmUpMs: number, seconds: number): Promise<WriteResult> {
  await using producer = createProducer(client)
  const ackLatenciesMs: number[] = []
  const probe = async (): Promise<void> => {
    const sentMs = performance.now()
    await producer.send({ topic: TOPIC, value: VALUES[0]! })
    ackLatenciesMs.push(performance.now() - sentMs)
  }
  const send = async (untilMs: number): Promise<void> => {
    const probing = probe()
    for (let count = 0; performance.now() < untilMs;) {
      const record = { topic: TOPIC, value: VALUES[count % VALUES.length]!, partition: count % PARTITION_COUNT }
      if (producer.enqueue(record)) count++
      else await producer.ready()
    }
    await probing
  }
  await send(performance.now() + warmUpMs)
  ackLatenciesMs.length = 0
  const countBefore = producer.stats().recordsAcknowledged
  const startedMs = performance.now()
  while (performance.now() < startedMs + seconds * 1000) await send(performance.now() + 1000)
  const tookMs = performance.now() - startedMs
  const count = producer.stats().recordsAcknowledged - countBefore
  await producer.flush()
  return { bytesPerSecond: (count * VALUE_BYTES * 1000) / tookMs, ackMs: percentile(ackLatenciesMs, 0.5) }
}

/** Reads the whole topic. Returns the throughput in bytes per second, measured from when the consumer connected. */
async function read(client: Client): Promise<number> {
  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
  let startedMs = performance.now()
  subscription.on('connected', () => {
    startedMs = performance.now()
  })
  let bytes = 0
  for await (const { value } of subscription) bytes += value?.length ?? 0
  return (bytes * 1000) / (performance.now() - startedMs)
}
