/** Brokers free bulk buffers explicitly, and must not do so while a replica, a socket or a reader still needs them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'bulk'
const PARTITION_COUNT = 3
const VALUE_BYTES = 200_000
/** Records between two faults: more than the sockets to a broker hold. */
const STEP_COUNT = 120
const STEPS = 6

const valueAt = (number: number): Buffer => Buffer.alloc(VALUE_BYTES, `record ${number};`)

/** Reads `count` records from the start as they arrive, and compares each. */
async function readAll(cluster: ProcessCluster, count: number): Promise<void> {
  const next = Array.from({ length: PARTITION_COUNT }, (_, partition) => partition)
  await using consumer = createConsumer(cluster.client)
  let left = count
  for await (const { partition, value } of await consumer.assign({ topics: [TOPIC], from: 'earliest' })) {
    assert.ok(valueAt(next[partition]!).equals(value!), `record ${next[partition]} differs from what was sent`)
    next[partition]! += PARTITION_COUNT
    if (--left === 0) return
  }
}

test('bulk data stays intact while one broker is paused, another is killed, and a reader follows', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC, PARTITION_COUNT)
  await using producer = createProducer(cluster.client)
  let sentCount = 0
  const send = (): Promise<unknown> =>
    Promise.all(
      Array.from({ length: STEP_COUNT }, () => {
        const number = sentCount++
        return producer.send({ topic: TOPIC, partition: number % PARTITION_COUNT, value: valueAt(number) })
      }),
    )
  const [paused, killed] = cluster.brokers
  await send()
  process.kill(paused!.pid, 'SIGSTOP')
  await send().finally(() => process.kill(paused!.pid, 'SIGCONT'))
  await send()
  await cluster.waitUntilHealthy()
  const rest = async (): Promise<void> => {
    await Promise.all([send(), killed!.kill()])
    await send()
    await cluster.restart(killed!.brokerId)
    await send()
  }
  await Promise.all([readAll(cluster, STEPS * STEP_COUNT), rest()])
  await cluster.waitUntilHealthy()
})
