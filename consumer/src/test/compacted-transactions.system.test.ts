/** The size of a compacted topic after thousands of transactions, on real brokers, one of which loses its disk. */
import assert from 'node:assert/strict'
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { createConsumer } from '../index.ts'

const TOPIC = 'changelog'
const KEY_COUNT = 10
const LANE_COUNT = 16
/** A header and a marker for each transaction would be four times as much. */
const LOG_BYTES_MAX = 100_000
const CONFIGS = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0' }

test('a compacted topic stays small, however many transactions write to it, also on a broker that lost its disk', async () => {
  await using cluster = await startTestCluster({
    settings: { 'log.cleaner.backoff.ms': 200, 'retention.check.ms': 200 },
  })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  const producer = createProducer(client)
  await client.admin.createTopic({ name: TOPIC, partitionCount: 2, replicationFactor: 3, configs: CONFIGS })
  let written = 0
  // With one partition a transaction would be a batch, and need no marker.
  const writeOne = (): Promise<void> => {
    const number = written++
    return producer.transaction(async (tx) => {
      for (const partition of [0, 1]) {
        await tx.send({ topic: TOPIC, partition, key: `${number % KEY_COUNT}`, value: `${number}` })
      }
    })
  }
  const write = async (count: number): Promise<void> => {
    const end = written + count
    const lane = async (): Promise<void> => {
      while (written < end) await writeOne()
    }
    await Promise.all(Array.from({ length: LANE_COUNT }, lane))
  }
  const isSmall = async (): Promise<boolean> => {
    await writeOne()
    return cluster.brokers.every(({ dataDir }) =>
      [0, 1].every((partition) => logBytes(dataDir, partition) < LOG_BYTES_MAX),
    )
  }
  await write(3000)
  await until(isSmall, `less than ${LOG_BYTES_MAX} bytes in each replica`)
  const [, lost] = cluster.brokers
  await lost!.stop()
  rmSync(lost!.dataDir, { recursive: true })
  await write(500)
  await lost!.restart()
  await write(500)
  await until(isSmall, `less than ${LOG_BYTES_MAX} bytes in each replica, that on the new disk among them`)
  await write(KEY_COUNT)
  await using consumer = createConsumer(client)
  const last = new Map<string, number>()
  const records = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
  for await (const { partition, key, value } of records) last.set(`${partition}/${String(key)}`, Number(String(value)))
  assert.equal(last.size, 2 * KEY_COUNT)
  for (const number of last.values()) assert.ok(number >= written - KEY_COUNT - LANE_COUNT, `${number} of ${written}`)
})

/** Of a replica; infinite while there is none. */
function logBytes(dataDir: string, partition: number): number {
  const directory = join(dataDir, 'topics', `${TOPIC}-${partition}`)
  try {
    const names = readdirSync(directory).filter((name) => name.endsWith('.log'))
    return names.length === 0
      ? Number.POSITIVE_INFINITY
      : names.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
