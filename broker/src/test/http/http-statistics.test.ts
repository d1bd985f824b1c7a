/** Tests the statistics that a broker reports for topics whose partitions other brokers lead. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ApiClient } from '../../testing/clients/api-client.ts'
import type { TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

let cluster: TestCluster
let brokers: readonly TestBroker[]
let clients: ApiClient[]
before(async () => {
  cluster = await startTestCluster()
  brokers = cluster.brokers
  clients = brokers.map(({ bootstrap }) => new ApiClient(bootstrap))
})
after(() => cluster[Symbol.asyncDispose]())

/** Asks until the answer fits: brokers remember theirs for some seconds. */
async function eventually<Reply>(ask: () => Promise<Reply>, fits: (response: Reply) => boolean): Promise<Reply> {
  const deadline = performance.now() + 60_000
  for (;;) {
    const response = await ask()
    if (fits(response)) return response
    assert.ok(performance.now() < deadline, JSON.stringify(response).slice(0, 2000))
    await new Promise((resolve) => setTimeout(resolve, 500))
  }
}

/** 50 KB to each partition. */
async function write(topic: string): Promise<void> {
  const records = Array.from({ length: 300 }, (_, i) => ({ value: 'x'.repeat(1000) as never, partition: i % 6 }))
  await clients[2]!.call('writeRecords', { topic }, { records })
}

test('any broker reports the total writes and storage of all brokers', async () => {
  const topic = 'spread'
  await clients[0]!.call('createTopic', {}, { name: topic, partitionCount: 6, replicationFactor: 3 })
  const { partitions } = await clients[1]!.call('listPartitions', { topic })
  assert.equal(new Set(partitions.map(({ leaderId }) => leaderId)).size, 3)
  const isBusy = (rate: number | null): boolean => (rate ?? 0) > 0
  for (const client of clients) {
    await eventually(
      async () => {
        await write(topic)
        const [whole, parts] = await Promise.all([
          client.call('describeTopic', { topic }),
          client.call('listPartitions', { topic }),
        ])
        return { whole, rates: parts.partitions.map(({ bytesInPerSecond }) => bytesInPerSecond) }
      },
      ({ whole, rates }) => isBusy(whole.recordsInPerSecond) && (whole.logBytes ?? 0) > 300_000 && rates.every(isBusy),
    )
  }
})

test('a partition of another broker shows its replicas on disk, and what retention would delete on all of them', async () => {
  const topic = 'spread'
  const details = await clients[0]!.call('describePartition', { topic, partition: 1 })
  const { flushedEndOffsets, highWatermark, replicas, leaders } = details
  assert.equal(replicas.length, 3)
  assert.ok(Object.values(flushedEndOffsets).filter((end) => end === highWatermark).length >= 2)
  assert.equal(leaders.at(-1)?.leaderId, details.leaderId)
  const change = { set: { 'retention.ms': '1' } }
  const { deletedBytes } = await clients[0]!.call('changeTopicSettings', { topic, dryRun: true }, change)
  assert.ok(deletedBytes! > 900_000, `${deletedBytes}`)
})

test('the partitions of a lost broker get new leaders, and the loss is listed in the changes', async () => {
  const topic = 'spread'
  await brokers[2]!.stop()
  const { topics } = await eventually(
    () => clients[0]!.call('listTopics', { q: topic }),
    ({ topics }) => topics[0]!.hasProblem && topics[0]!.logBytes !== null,
  )
  assert.ok(topics[0]!.logBytes! > 300_000)
  const { changes } = await eventually(
    () => clients[0]!.call('listChanges'),
    ({ changes }) => changes.some(({ text }) => text === 'Broker 3 became unreachable'),
  )
  assert.ok(
    changes.some(({ text }) => /^\d+ partitions? got a new leader$/.test(text)),
    JSON.stringify(changes),
  )
  await brokers[2]!.restart()
  await eventually(
    () => clients[0]!.call('listChanges'),
    (response) => response.changes.some(({ text }) => text === 'Broker 3 can be reached again'),
  )
})

test('traffic from before an outage is not reported as current', async () => {
  const topic = 'spread'
  const client = clients[0]!
  await eventually(
    async () => {
      await client.call('writeRecords', { topic }, { records: [{ value: 'x' as never }] })
      return await client.call('describeTopic', { topic })
    },
    ({ recordsInPerSecond }) => (recordsInPerSecond ?? 0) > 0,
  )
  await Promise.all([brokers[1]!.stop(), brokers[2]!.stop()])
  const { partitions } = await eventually(
    () => client.call('listPartitions', { topic }),
    (response) => response.partitions.every(({ leaderId }) => leaderId === null),
  )
  assert.deepEqual(new Set(partitions.map(({ recordsInPerSecond }) => recordsInPerSecond)), new Set([null]))
  const { recordsInPerSecond, bytesInPerSecond, hasProblem } = await client.call('describeTopic', { topic })
  assert.deepEqual([recordsInPerSecond, bytesInPerSecond, hasProblem], [null, null, true])
})
