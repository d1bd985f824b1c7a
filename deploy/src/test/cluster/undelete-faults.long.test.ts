/** Undeleting topics and changing their replicas while broker processes fail, run low on disk space or leave. */
import assert from 'node:assert/strict'
import { readdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

async function startWithRecords(brokerCount = 3): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(brokerCount)
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 90)
  return cluster
}

async function cli(cluster: ProcessCluster, line: string): Promise<void> {
  await cluster.run(line.split(' '))
}

function directoriesOf(cluster: ProcessCluster, brokerId: number): Promise<string[]> {
  return readdir(join(cluster.dataDir(brokerId), 'topics'))
}

/** Returns the generations of the topic's replicas on each broker, as `BROKER:GENERATION`. */
async function generationsOf({ client }: ProcessCluster, topic: string): Promise<string[]> {
  const replicas = (await client.admin.describePartitions({ topics: [topic] })).flatMap((each) => each.replicas)
  return [...new Set(replicas.map(({ brokerId, generation }) => `${brokerId}:${generation}`))].sort()
}

/** Restarts a broker with a disk reserve so large that its disk counts as low, while it still accepts writes. */
async function makeDiskLow(cluster: ProcessCluster, brokerId: number): Promise<void> {
  const { bavail, bsize } = await statfs(cluster.path)
  await cluster.broker(brokerId).stop()
  await cluster.restart(brokerId, { 'disk.reserve.bytes': String(Math.floor(bavail * bsize * 0.8)) })
}

test('a broker that was down during the deletion, the reuse of the name and the undeletion keeps its replicas', async () => {
  await using cluster = await startWithRecords()
  const { admin } = cluster.client
  await cluster.waitUntilHealthy()
  await cluster.broker(3).kill()
  await admin.deleteTopic(TOPIC)
  await admin.createTopic({ name: TOPIC, partitionCount: 3, replicationFactor: 2 })
  await admin.undeleteTopic({ name: TOPIC, newName: 'restored' })
  await cluster.send('restored', 30)
  await cluster.restart(3)
  await cluster.waitUntilHealthy()
  assert.deepEqual((await directoriesOf(cluster, 3)).sort(), ['restored-0', 'restored-1', 'restored-2'])
  assert.deepEqual(await generationsOf(cluster, 'restored'), ['1:0', '2:0', '3:0'])
  await cluster.broker(1).kill()
  await cluster.assertNoRecordLost('restored')
})

test('a deleted topic and its group offsets survive a crash of all brokers', async () => {
  await using cluster = await startWithRecords()
  const { admin } = cluster.client
  await admin.commitOffsets('billing', [{ topic: TOPIC, partition: 0, offset: 5 }])
  await admin.deleteTopic(TOPIC)
  await Promise.all([1, 2, 3].map((id) => cluster.broker(id).kill()))
  await Promise.all([1, 2, 3].map((id) => cluster.restart(id)))
  await cluster.waitUntilHealthy()
  assert.deepEqual(await admin.fetchOffsets('billing'), [])
  await admin.undeleteTopic({ name: TOPIC })
  await cluster.assertNoRecordLost(TOPIC)
  assert.equal((await admin.fetchOffsets('billing'))[0]?.offset, 5)
})

test('a broker that has reclaimed its files does not vote for a replica that lacks records', async () => {
  await using cluster = await startWithRecords()
  const { admin } = cluster.client
  // Only brokers 1 and 2 receive the last records, and then broker 2 reclaims them.
  await cluster.broker(3).stop()
  await cluster.send(TOPIC, 30)
  await admin.deleteTopic(TOPIC)
  await cluster.restart(3)
  await makeDiskLow(cluster, 2)
  await cluster.until(
    async () => (await directoriesOf(cluster, 2)).length === 0,
    'broker 2 has not reclaimed its files',
  )
  assert.deepEqual((await admin.listDeletedTopics())[0]?.lostBrokerIds, [2])
  await cluster.broker(1).stop()
  // The call waits several election timeouts for leaders.
  await admin.undeleteTopic({ name: TOPIC })
  const leaderIds = (await admin.describePartitions({ topics: [TOPIC] })).map(({ leaderId }) => leaderId)
  assert.deepEqual(leaderIds, [null, null, null])
  await cluster.restart(1)
  await cluster.broker(2).stop()
  await cluster.restart(2, { 'disk.reserve.bytes': '-1' })
  await cluster.waitUntilHealthy()
  assert.deepEqual(await generationsOf(cluster, TOPIC), ['1:0', '2:1', '3:0'])
  await cluster.assertNoRecordLost(TOPIC)
})

test('a topic is purged everywhere once a majority has reclaimed it, or its grace period has expired', async () => {
  await using cluster = await startWithRecords()
  const { admin } = cluster.client
  const waitUntilPurged = (): Promise<void> =>
    cluster.until(
      async () => (await directoriesOf(cluster, 1)).length + (await admin.listDeletedTopics()).length === 0,
      'the topic was not purged',
    )
  await admin.alterBrokerConfig(null, { set: { 'retention.deleted.topics.ms': 1000 } })
  await admin.deleteTopic(TOPIC)
  await waitUntilPurged()
  await admin.alterBrokerConfig(null, { unset: ['retention.deleted.topics.ms'] })
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 30)
  await admin.deleteTopic(TOPIC)
  for (const brokerId of [2, 3]) await makeDiskLow(cluster, brokerId)
  await waitUntilPurged()
})

test('the replicas of a broker that was decommissioned during the grace period are replaced', async () => {
  await using cluster = await startWithRecords(4)
  await cluster.waitUntilHealthy()
  await cluster.client.admin.deleteTopic(TOPIC)
  await cli(cluster, 'broker decommission 4 --yes --wait')
  await cluster.client.admin.undeleteTopic({ name: TOPIC })
  await cluster.waitUntilHealthy()
  const [topic] = await cluster.client.admin.describeTopics([TOPIC])
  for (const { replicas } of topic!.partitions) assert.deepEqual([...replicas].sort(), [1, 2, 3])
  await cluster.assertNoRecordLost(TOPIC)
})

test('an incremental backup omits a deleted topic, and continues it once it is undeleted', async () => {
  await using cluster = await startWithRecords()
  const { admin } = cluster.client
  const directory = join(cluster.path, 'backup')
  await cli(cluster, `backup ${directory}`)
  await admin.deleteTopic(TOPIC)
  await cli(cluster, `backup ${directory}`)
  await admin.undeleteTopic({ name: TOPIC, newName: 'restored' })
  await cluster.send('restored', 30)
  await cli(cluster, `backup ${directory}`)
  await cli(cluster, `backup verify ${directory}`)
  await admin.deleteTopic('restored', { permanent: true })
  await cli(cluster, `restore ${directory}`)
  await cluster.assertNoRecordLost('restored')
})

test('a transaction that was open during the deletion has the same outcome in the undeleted topic', async () => {
  await using cluster = await ProcessCluster.start()
  const { admin } = cluster.client
  const topics = [TOPIC, 'payments']
  for (const topic of topics) await cluster.createTopic(topic, 1)
  await using producer = createProducer(cluster.client, { bufferMemoryBytes: 64 * 1024 })
  const [outcome] = await Promise.allSettled([
    producer.transaction(async (transaction) => {
      await transaction.send({ topic: TOPIC, value: 'transactional' })
      // These records exceed the buffer, so the record above is written before the deletion.
      for (let count = 0; count < 200; count++) await transaction.send({ topic: 'payments', value: ' '.repeat(1024) })
      await cluster.until(
        async () => (await admin.describePartitions({ topics: [TOPIC] }))[0]!.logBytes > 0,
        'the transaction has not written its record',
      )
      await admin.deleteTopic(TOPIC)
    }),
  ])
  await admin.undeleteTopic({ name: TOPIC })
  await using consumer = createConsumer(cluster.client)
  for (const topic of topics) {
    await admin.produceRecords({ topic, records: [{ value: Buffer.from('last') }] })
    let transactionalCount = 0
    for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest' })) {
      if (String(value) === 'last') break
      transactionalCount++
    }
    assert.equal(transactionalCount > 0, outcome.status === 'fulfilled', topic)
  }
})

test('no record is lost while the replication factor is lowered and raised under load', async () => {
  await using cluster = await startWithRecords()
  await cluster.whileSending(TOPIC, async () => {
    for (const factor of [1, 3, 2]) await cli(cluster, `topic alter ${TOPIC} --replication-factor ${factor} --wait`)
  })
  await cluster.waitUntilHealthy()
  await cluster.assertNoRecordLost(TOPIC)
})

test('when brokers on other hosts join, balancing moves the replicas to different hosts', async () => {
  await using cluster = await startWithRecords()
  await Promise.all([4, 5].map((brokerId) => cluster.join(brokerId, { 'peer.listen': `127.0.0.${brokerId}:0` })))
  await cluster.createTopic('later')
  await cluster.until(async () => {
    const partitions = (await cluster.client.admin.listTopics()).flatMap((topic) => topic.partitions)
    return partitions.every(({ replicas }) => replicas.includes(4) && replicas.includes(5))
  }, 'some replicas still share a host')
  await cluster.assertNoRecordLost(TOPIC)
})
