/** One of each kind of state that a cluster holds besides plain records, and a check that it has survived. */
import assert from 'node:assert/strict'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { PARTITION_COUNT, TOPIC } from './record-ledger.ts'
import type { RecoveryCluster } from './recovery-cluster.ts'

const GROUP = 'billing'
const QUEUE = 'emails'
const TRANSACTIONAL_TOPIC = 'payments'
const RETENTION_MS = '86400001'
const COMMITTED_OFFSET = 7

export async function createTopic({ client }: RecoveryCluster): Promise<void> {
  const configs = { 'retention.ms': RETENTION_MS }
  await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3, configs })
}

/** Call it after writing records. It resolves when all replicas have the state. */
export async function createState(cluster: RecoveryCluster): Promise<void> {
  const { client } = cluster
  await client.admin.commitOffsets(GROUP, [{ topic: TOPIC, partition: 1, offset: COMMITTED_OFFSET }])
  await cluster.run(['user', 'add', 'shop'], { input: 'a long enough password\n' })
  await cluster.run(['acl', 'add', '--allow', 'shop', '--operation', 'write', '--topic', TOPIC])
  {
    await using queue = createQueue<string>(client, QUEUE, { partitionCount: 1 })
    await queue.putMany(['finished', 'unfinished'])
    await (await queue.take()).done()
    await queue.put('delayed', { delayMs: 3_600_000 })
  }
  await client.admin.createTopic({ name: TRANSACTIONAL_TOPIC, partitionCount: 2, replicationFactor: 3 })
  await using producer = createProducer(client)
  await producer.transaction(
    async (tx) => {
      await tx.send({ topic: TRANSACTIONAL_TOPIC, partition: 0, value: 'debit' })
      await tx.send({ topic: TRANSACTIONAL_TOPIC, partition: 1, value: 'credit' })
    },
    { visible: true },
  )
  await cluster.run(['cluster', 'ready', '--wait', '3m'])
}

export async function verifyState(cluster: RecoveryCluster): Promise<void> {
  const { client } = cluster
  const [topic] = await client.admin.describeTopics([TOPIC])
  assert.equal(topic?.configs['retention.ms'], RETENTION_MS)
  const offsets = (await client.admin.fetchOffsets(GROUP)).map(({ partition, offset }) => [partition, offset])
  assert.deepEqual(offsets, [[1, COMMITTED_OFFSET]])
  assert.match(await cluster.run(['user', 'list']), /^shop /m)
  assert.match(await cluster.run(['acl', 'list', '--topic', TOPIC]), /shop .*write/)
  await using queue = createQueue<string>(client, QUEUE)
  assert.equal((await queue.stats()).scheduled, 1)
  const job = await queue.take()
  assert.equal(job.value, 'unfinished')
  await job.done()
  await using consumer = createConsumer(client)
  const payments = await consumer.assign({ topics: [TRANSACTIONAL_TOPIC], from: 'earliest', until: 'end' })
  const values: string[] = []
  for await (const { value } of payments) values.push(String(value))
  assert.deepEqual(values.sort(), ['credit', 'debit'])
}
