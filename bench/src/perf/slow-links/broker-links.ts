/**
 * Measures three brokers that are connected by high-latency links: the write rate of a topic with three replicas, the
 * latency of a record, and the write outage after the leader is killed. Client connections have no added delay.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { createProducer, type Producer } from '@stratalog/producer'
import { type ChaosCluster, startChaosCluster } from '../../verify/chaos/broker/chaos-cluster.ts'
import { waitForHealth } from '../../verify/chaos/broker/cluster-health.ts'
import { faultsBetween } from '../../verify/chaos/network/link-rules.ts'
import { percentile } from '../results/statistics.ts'

export interface BrokerLinkResult {
  readonly bytesPerSecond: number
  /** Median and maximum acknowledgement latency of records sent one at a time. */
  readonly ackMs: number
  readonly slowestAckMs: number
  /** The write outage after the leader is killed. */
  readonly failoverMs: number
}

const TOPIC = 'across'
const PARTITION = { topic: TOPIC, partition: 0 }
const VALUE = randomBytes(1_000)
const SINGLE_RECORD_COUNT = 30
const HEALTH_TIMEOUT_MS = 60_000

/** @param directory directory for the brokers' data; removed at the end */
export async function measureBrokerLinks(
  roundTripMs: number,
  seconds: number,
  directory: string,
): Promise<BrokerLinkResult> {
  await rm(directory, { recursive: true, force: true })
  await mkdir(directory, { recursive: true })
  try {
    const options = { brokerCount: 3, directory, hasProxy: roundTripMs > 0 }
    await using cluster = await startChaosCluster(options)
    await cluster.proxy?.setRules(faultsBetween(cluster.ids, cluster.ids, { delayMs: roundTripMs / 2 }))
    await cluster.client.admin.createTopic({ name: TOPIC, partitionCount: 1, replicationFactor: 3 })
    await waitForHealth(cluster, [PARTITION], HEALTH_TIMEOUT_MS)
    await using producer = createProducer(cluster.client)
    const acksMs = await measureAckLatencies(producer)
    const bytesPerSecond = await measureThroughput(producer, seconds)
    const failoverMs = await measureFailover(cluster, producer)
    return { bytesPerSecond, ackMs: percentile(acksMs, 0.5), slowestAckMs: Math.max(...acksMs), failoverMs }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function measureAckLatencies(producer: Producer): Promise<number[]> {
  const tookMs: number[] = []
  for (let count = 0; count < SINGLE_RECORD_COUNT; count++) {
    const startedMs = performance.now()
    await producer.send({ ...PARTITION, value: VALUE })
    tookMs.push(performance.now() - startedMs)
  }
  return tookMs
}

async function measureThroughput(producer: Producer, seconds: number): Promise<number> {
  const startedMs = performance.now()
  let count = 0
  while (performance.now() < startedMs + seconds * 1000) {
    if (producer.enqueue({ ...PARTITION, value: VALUE })) count++
    else await producer.ready()
  }
  await producer.flush()
  return (count * VALUE.length * 1000) / (performance.now() - startedMs)
}

/** @returns ms from killing the leader to the first acknowledgement by the new leader */
async function measureFailover(cluster: ChaosCluster, producer: Producer): Promise<number> {
  const leader = cluster.broker((await cluster.leaderOf(TOPIC, 0)) ?? 1)
  const startedMs = performance.now()
  await leader.kill()
  await producer.send({ ...PARTITION, value: VALUE })
  return performance.now() - startedMs
}
