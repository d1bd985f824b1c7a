/** kafkajs, which ignores leader epochs, across a `cluster recover` that truncates the data and the internal topics. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { until } from '@stratalog/test-support'
import { type ISocketFactory, Kafka, logLevel, type Producer } from 'kafkajs'
import { startTestCluster } from 'stratalog/testing'

const topic = 'orders'
/** kafkajs retries a lost coordinator until it gives up and restarts the consumer. */
const MEMBER_RETRY = { retries: 5, maxRetryTime: 500 }
const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state']
const SCOPE = { includesControllers: true }

function valuesNamed(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${name} ${index}`)
}

async function beginTransaction(producer: Producer, values: readonly string[]) {
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: values.map((value) => ({ value })) })
  return transaction
}

async function moveInternalTopics({ admin }: Client, replicas: readonly number[]): Promise<void> {
  const describe = async () =>
    (await admin.describePartitions({ includeInternal: true })).filter((each) => INTERNAL_TOPICS.includes(each.topic))
  for (const { topic, partition } of await describe()) await admin.movePartition({ topic, partition, replicas })
  await until(async () => (await describe()).every((each) => each.replicas.length === replicas.length), 'the moves')
}

/** A broker keeps a removed replica until its leader has confirmed it as redundant, and a recovery would use it. */
async function untilInternalReplicasDeleted(dataDir: string): Promise<void> {
  const isInternal = (name: string): boolean => INTERNAL_TOPICS.some((each) => name.startsWith(each))
  await until(async () => !(await readdir(join(dataDir, 'topics'))).some(isInternal), 'the deletion of the replicas')
}

async function runRecovery(t: TestContext, keepsInternalTopics: boolean): Promise<void> {
  await using cluster = await startTestCluster({ topics: [topic], settings: { 'offsets.topic.partitions': 2 } })
  const survivor = cluster.brokers[2]!
  await using client = createClient({ bootstrap: survivor.bootstrap })
  const retry = { retries: 100, maxRetryTime: 500 }
  // Until the other brokers are lost, clients are sent to broker 1 instead of the survivor, which will be cut off.
  let isCutOff = false
  const socketFactory: ISocketFactory = ({ host, port, onConnect }) => {
    const isDiverted = isCutOff && port === survivor.broker.address.port
    return connect(isDiverted ? cluster.brokers[0]!.broker.address.port : port, host, onConnect)
  }
  const kafka = new Kafka({ brokers: cluster.bootstrap.split(','), logLevel: logLevel.NOTHING, retry, socketFactory })
  const connectProducer = async (): Promise<Producer> => {
    const producer = kafka.producer({ transactionalId: 'billing', idempotent: true, maxInFlightRequests: 1 })
    t.after(() => producer.disconnect())
    await producer.connect()
    return producer
  }
  if (keepsInternalTopics) {
    await (await connectProducer()).transaction()
    const admin = kafka.admin()
    await admin.connect()
    await admin.fetchOffsets({ groupId: 'readers', topics: [topic] }).finally(() => admin.disconnect())
  }
  // A drained broker leads nothing.
  await client.admin.drainBroker(3)
  isCutOff = true
  const received: string[] = []
  const member = kafka.consumer({
    groupId: 'readers',
    heartbeatInterval: 500,
    maxWaitTimeInMs: 200,
    retry: MEMBER_RETRY,
  })
  await member.connect()
  await member.subscribe({ topic, fromBeginning: true })
  await member.run({ eachMessage: async ({ message }) => void received.push(String(message.value)) })
  const [kept, open, lost, fresh] = [['kept'], ['open'], valuesNamed('lost', 30), valuesNamed('fresh', 60)]
  try {
    const producer = await connectProducer()
    await (await beginTransaction(producer, kept)).commit()
    await until(() => received.includes('kept'), 'the first record')
    if (!keepsInternalTopics) {
      await moveInternalTopics(client, [1, 2])
      await untilInternalReplicasDeleted(survivor.dataDir)
    }
    const interrupted = await beginTransaction(producer, open)
    await until(async () => {
      const partitions = await client.admin.describePartitions({ includeInternal: true })
      return partitions.every(({ leaderId, replicas }) => {
        return leaderId !== 3 && new Set(replicas.map(({ logEndOffset }) => logEndOffset)).size === 1
      })
    }, 'the survivor to be a follower that has caught up')

    // The survivor misses the commit, and a whole later transaction.
    cluster.cut(3)
    await interrupted.commit()
    await (await beginTransaction(producer, lost)).commit()
    await until(() => received.includes(lost.at(-1)!), 'the records that will be lost')
    await Promise.all(cluster.brokers.slice(0, 2).map((broker) => broker.close({ timeoutMs: 0 })))
    isCutOff = false
    const { planId } = await client.admin.recovery.plan(SCOPE)
    const { transactions } = await client.admin.recovery.run(SCOPE, planId)
    assert.deepEqual(
      transactions.map(({ transactionalId, outcome, isIncomplete, partitions }) => [
        transactionalId,
        outcome,
        isIncomplete,
        partitions,
      ]),
      [[keepsInternalTopics ? 'billing' : null, 'aborted', true, ['orders-0']]],
    )

    await assert.rejects(beginTransaction(producer, ['stale']), /epoch|fenced|producer/i)
    await (await beginTransaction(await connectProducer(), fresh)).commit()
    // The member may read on from its old position until it learns of its removal, and then reads the earlier records.
    await until(() => fresh.every((value) => received.includes(value)), 'all new records')
    await using consumer = createConsumer(client)
    const stored: string[] = []
    for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
      stored.push(String(value))
    }
    assert.deepEqual(stored, [...kept, ...fresh])
  } finally {
    await member.disconnect()
  }
}

const TIMEOUT = { timeout: 300_000 }
test('kafkajs skips and drops no new record after the internal topics were truncated', TIMEOUT, (t) =>
  runRecovery(t, true),
)
test('kafkajs skips and drops no new record after the internal topics were lost', TIMEOUT, (t) => runRecovery(t, false))
