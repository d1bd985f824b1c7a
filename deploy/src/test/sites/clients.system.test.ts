/** Clients of a cluster with sites: reads in the standby site, a cut link, a switch and a promotion. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { CuttablePeerNetwork, KafkaWireClient } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { clusterSource, createConsumer } from '@stratalog/consumer'
import { ApiVersions, Fetch, FindCoordinator, Metadata } from '@stratalog/kafka'
import { createProducer } from '@stratalog/producer'
import { eventually, until } from '@stratalog/test-support'
import type { Site } from '../cluster/in-process-cluster.ts'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

const networks: CuttablePeerNetwork[] = []
let isCut = false
const cluster = await startSites({
  settingsOf: (brokerId) => ({ 'broker.rack': brokerId === 1 ? 'a' : 'b' }),
  dependenciesOf: () => ({
    aroundNetwork: (network) => {
      networks.push(new CuttablePeerNetwork(network, () => isCut))
      return networks.at(-1)!
    },
  }),
})
after(() => cluster[Symbol.asyncDispose]())
await cluster.client.admin.createTopic({ name: 'orders', partitionCount: 1 })
await createProducer(cluster.client).send({ topic: 'orders', value: 'first' })
await caughtUp(cluster)

function setCut(value: boolean): void {
  isCut = value
  for (const network of networks) network.reportPeerChanges()
}

function clientOf(...sites: Site[]): Client {
  return createClient({ bootstrap: sites.map((site) => cluster.bootstrapOf(site)), logger: SILENT_LOGGER })
}

async function bytesReadIn(site: Site): Promise<number> {
  const metrics = await (await fetch(`http://${cluster.bootstrapOf(site)}/metrics`)).text()
  return Number(/^stratalog_topic_bytes_out_total\S*"orders"\S* (\d+)/m.exec(metrics)?.[1] ?? 0)
}

test('replays and consumers with a rack read in the standby site', async () => {
  for (const command of [['replay'], ['consume', '--from', 'earliest', '--count', '1']]) {
    const before = await bytesReadIn('B')
    assert.match((await cluster.run([...command, 'orders', '--rack', 'b'])).stdout, /first/)
    await until(async () => (await bytesReadIn('B')) > before, 'a read in site B')
  }
  assert.equal(await bytesReadIn('A'), 0)
  assert.match((await cluster.run(['replay', 'orders', '--rack', 'elsewhere'])).stdout, /first/)
  await until(async () => (await bytesReadIn('A')) > 0, 'a read in site A')
  await cluster.run(['replay', 'orders', '--rack', 'b', '--read-from', 'leader'], { status: 2 })
  assert.throws(() => clusterSource(cluster.client, { rack: 'b', readFrom: 'leader' }), { code: 'INVALID_CONFIG' })
})

test('only a redirected Kafka client sees the standby as a replica, and never as in sync', async () => {
  using leader = await KafkaWireClient.connect(cluster.bootstrapOf('A'), null, 'reader')
  using standby = await KafkaWireClient.connect(cluster.bootstrapOf('B'), null, 'reader')
  using tool = await KafkaWireClient.connect(cluster.bootstrapOf('A'), null, 'tool')
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, partitionMaxBytes: 1e6 }] }]
  const fetchFrom = async (client: KafkaWireClient) =>
    (await client.call(Fetch, 12, { rackId: 'b', topics })).responses[0]!.partitions[0]!
  const replicasFor = async (client: KafkaWireClient): Promise<string> => {
    const [partition] = (await client.call(Metadata, 12, { topics: [{ name: 'orders' }] })).topics[0]!.partitions
    return `${partition!.replicaNodes}; in sync ${partition!.isrNodes}`
  }
  await eventually(async () => {
    assert.equal((await fetchFrom(leader)).preferredReadReplica, 2)
    assert.ok((await fetchFrom(standby)).records?.length)
  })
  await eventually(async () => assert.equal(await replicasFor(standby), '1,2; in sync 1'))
  assert.equal(await replicasFor(tool), '1; in sync 1')
})

test('a client prefers the active site if it lists it', async () => {
  await using both = clientOf('B', 'A')
  await using local = clientOf('B')
  for (const client of [both, local]) await client.metadata.refresh(['orders'])
  assert.equal((await both.admin.sites.describe()).brokerId, 1)
  assert.equal((await local.admin.sites.describe()).brokerId, 2)
})

test('clients leave a standby broker that is cut off', async (t) => {
  await cluster.client.groups.findCoordinator('group', {})
  await caughtUp(cluster)
  setCut(true)
  t.after(() => setCut(false))
  const uses: ((client: Client) => Promise<unknown>)[] = [
    (client) => client.admin.createTopic({ name: 'other', partitionCount: 1 }),
    (client) => createProducer(client).send({ topic: 'orders', value: 'second' }),
    async (client) => assert.deepEqual((await client.admin.listGroups()).errors, []),
    (client) => assert.rejects(client.admin.describeGroup('group'), { code: 'GROUP_ID_NOT_FOUND' }),
  ]
  await Promise.all(
    uses.map(async (use) => {
      await using client = clientOf('B', 'A')
      await use(client)
    }),
  )
  using first = await KafkaWireClient.connect(cluster.bootstrapOf('B'))
  await assert.rejects(first.call(Metadata, 12, { topics: [] }))
  using second = await KafkaWireClient.connect(cluster.bootstrapOf('B'))
  await assert.rejects(second.call(FindCoordinator, 4, { coordinatorKeys: ['group'] }))
  using third = await KafkaWireClient.connect(cluster.bootstrapOf('B'))
  await assert.rejects(third.call(ApiVersions, 0, {}))
})

test('a producer and a group member follow a cut link, a switch and a promotion', async () => {
  await using client = clientOf('B', 'A')
  await client.admin.createTopic({ name: 'followed', partitionCount: 1 })
  await caughtUp(cluster)
  const producer = createProducer(client)
  const consumer = createConsumer(client, { rack: 'b' })
  const subscription = await consumer.subscribe({ group: 'group', topics: ['followed'], from: 'earliest' })
  const received = new Set<string>()
  const reading = (async () => {
    for await (const { value } of subscription) received.add(String(value))
  })()
  const roundTrip = async (value: string): Promise<void> => {
    await producer.send({ topic: 'followed', value })
    await Promise.race([reading, until(() => received.has(value), value)])
  }
  await roundTrip('at first')
  // As after a slow response, which makes the client prefer the standby broker.
  client.markUnresponsive(client.metadata.peekLeader('followed', 0)!)
  setCut(true)
  await roundTrip('while the link is cut')
  setCut(false)
  await caughtUp(cluster)
  await switchTo(cluster, 'B')
  await roundTrip('after the switch')
  await caughtUp(cluster)
  await cluster.stop('B')
  await cluster.run(['site', 'promote', 'A', '--yes'], { site: 'A' })
  await roundTrip('after the promotion')
  assert.equal(received.size, 4)
  await consumer.close()
  await reading
})
