/** The scenario `large-repair`: the bytes transferred, and the longest write gap, when one bit of a large log is repaired. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { BenchCluster } from '../broker/bench-cluster.ts'
import { assertNotRebuilt } from './corruption-scenarios.ts'
import type { Host } from './host.ts'
import { TOPIC } from './record-ledger.ts'
import { type RecoveryCluster, type RecoveryClusterOptions, startHosts } from './recovery-cluster.ts'
import { flipBit, segmentPaths } from './segment-files.ts'

const MIB = 1024 * 1024
const TRANSFER_BYTES_MAX = 16 * MIB
/** Writes count as interrupted if no acknowledgement arrives for this long. */
const WRITE_GAP_MS_MAX = 1000
const WRITE_INTERVAL_MS = 10
const VALUE_BYTES = 64 * 1024
const VALUES_IN_FLIGHT = 256
const SCRUB_BYTES_PER_SECOND = 200 * MIB

interface WriteSummary {
  readonly count: number
  readonly gapMsMax: number
}

/** Needs Linux, and three times `sizeBytes` of disk space. Throws if a bound is exceeded. */
export async function runLargeRepair(sizeBytes: number, options: RecoveryClusterOptions): Promise<void> {
  await rm(options.directory, { recursive: true, force: true })
  {
    await using cluster = new BenchCluster<Host>(options)
    await startHosts(cluster, 3)
    await cluster.client.admin.createTopic({ name: TOPIC, partitionCount: 1, replicationFactor: 3 })
    await fill(cluster, sizeBytes)
    await cluster.run(['cluster', 'ready', '--wait', '10m'])
    const [{ leaderId, logBytes } = assert.fail()] = await cluster.client.admin.describePartitions({ topics: [TOPIC] })
    cluster.log(`the partition has ${(logBytes / 1024 / MIB).toFixed(2)} GiB on each broker`)
    const leader = cluster.broker(leaderId ?? assert.fail('the partition has no leader'))
    const follower = cluster.brokers.find((host) => host !== leader)!
    await measure(cluster, leader, 'leader, detected by a consumer', () => readAll(cluster))
    const scrub = ['log.scrub.interval.ms=500', `log.scrub.bytes.per.second=${SCRUB_BYTES_PER_SECOND}`]
    await measure(cluster, follower, 'follower, detected by the scrub', () =>
      cluster.run(['broker', 'config', String(follower.brokerId), ...scrub.flatMap((each) => ['--set', each])]),
    )
    await assertNotRebuilt(cluster, [1, 2, 3])
  }
  await rm(options.directory, { recursive: true })
}

async function fill({ client }: RecoveryCluster, sizeBytes: number): Promise<void> {
  await using producer = createProducer(client)
  const record = { topic: TOPIC, partition: 0, value: randomBytes(VALUE_BYTES) }
  for (let bytes = 0; bytes < sizeBytes; bytes += VALUES_IN_FLIGHT * VALUE_BYTES)
    await Promise.all(Array.from({ length: VALUES_IN_FLIGHT }, () => producer.send(record)))
}

async function readAll({ client }: RecoveryCluster): Promise<void> {
  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
  for await (const batch of subscription.batches()) void batch
}

/** Flips a bit in the middle of the log, and writes continuously until it is repaired. */
async function measure(
  cluster: RecoveryCluster,
  victim: Host,
  title: string,
  detect: () => Promise<unknown>,
): Promise<void> {
  const others = cluster.brokers.filter((host) => host !== victim)
  const paths = await segmentPaths(victim.partitionDirectory(TOPIC, 0))
  const [sentBefore, fetchedBefore] = await Promise.all([writtenBytes(others), repairBytes(victim)])
  const writes = await writeDuring(cluster, async () => {
    const isRepaired = await flipBit(paths[Math.floor((paths.length - 1) / 2)]!, 0.5)
    await detect()
    await cluster.until('the bit is repaired', isRepaired)
  })
  const sentBytes = (await writtenBytes(others)) - sentBefore
  const fetchedBytes = (await repairBytes(victim)) - fetchedBefore
  cluster.log(
    `${title}: the repair fetched ${(fetchedBytes / MIB).toFixed(2)} MiB. ` +
      `The other brokers wrote ${(sentBytes / MIB).toFixed(2)} MiB to all sockets and files. ` +
      `${writes.count} writes were acknowledged meanwhile, at most ${Math.round(writes.gapMsMax)} ms apart.`,
  )
  assert.ok(fetchedBytes > 0 && sentBytes < TRANSFER_BYTES_MAX, 'the repair transferred too much')
  assert.ok(writes.gapMsMax < WRITE_GAP_MS_MAX, 'writes were interrupted')
}

async function writeDuring({ client }: RecoveryCluster, action: () => Promise<void>): Promise<WriteSummary> {
  await using producer = createProducer(client)
  let isOver = false
  const write = async (): Promise<WriteSummary> => {
    let [count, gapMsMax, lastMs] = [0, 0, performance.now()]
    for (; !isOver; count++) {
      await sleep(WRITE_INTERVAL_MS)
      await producer.send({ topic: TOPIC, partition: 0, value: `record ${count}` })
      gapMsMax = Math.max(gapMsMax, performance.now() - lastMs)
      lastMs = performance.now()
    }
    return { count, gapMsMax }
  }
  const acting = action().finally(() => {
    isOver = true
  })
  return (await Promise.all([write(), acting]))[0]
}

/** The kernel's count of the bytes that these brokers have written, which bounds what they have sent. */
async function writtenBytes(hosts: readonly Host[]): Promise<number> {
  const texts = await Promise.all(hosts.map(({ pid }) => readFile(`/proc/${pid}/io`, 'utf8')))
  return texts.reduce((sum, text) => sum + Number(/^wchar: (\d+)/m.exec(text)?.[1]), 0)
}

async function repairBytes({ address }: Host): Promise<number> {
  const text = await (await fetch(`http://${address}/metrics`)).text()
  return Number(/^stratalog_replica_repair_bytes_total\S* (\S+)/m.exec(text)?.[1])
}
