/** `stratalog import` from sources that differ from a plain Kafka cluster, which a proxy imitates. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { DescribeConfigs, DescribeGroups, DescribeLogDirs, Fetch, KAFKA_ERRORS, OffsetFetch } from '@stratalog/kafka'
import { stampBatch } from '@stratalog/proto/records'
import { TemporaryDirectory } from '@stratalog/test-support'
import { KafkaCluster } from '../../kafka-import/kafka-cluster.ts'
import { PartitionReader } from '../../kafka-import/partition-reader.ts'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { KafkaProxy } from './kafka-proxy.ts'

const OLDER_VERSIONS = {
  Redpanda: { Metadata: 8, ListOffsets: 4, Fetch: 11, ListGroups: 4, DescribeUserScramCredentials: -1 },
  'Event Hubs': { Metadata: 5, ListOffsets: 2, Fetch: 6, ListGroups: 1, DescribeGroups: 1, OffsetFetch: 3 },
}

async function start(stack: AsyncDisposableStack, topics = ['orders'], configs = {}) {
  const [source, target] = [stack.use(await startBackupCluster(1)), stack.use(await startBackupCluster(1))]
  const [proxy, stage] = [stack.use(await KafkaProxy.start(source.bootstrap)), stack.use(new TemporaryDirectory())]
  for (const topic of topics) {
    await source.client.admin.createTopic({ name: topic, partitionCount: 1, configs })
    for (const key of 'abc') await source.producer.send({ topic, key, value: key.repeat(10_000) })
  }
  await source.client.admin.commitOffsets('billing', [{ topic: 'orders', partition: 0, offset: 2 }])
  const run = async (flags: string, expectedStatus = 0): Promise<string> => {
    const args = ['import', '--from', proxy.address, '--stage', stage.path, ...flags.split(' ').filter(Boolean)]
    const { stdout, stderr } = await target.run(args, { status: expectedStatus })
    return `${stdout}${stderr}`
  }
  return { source, target, proxy, run }
}

function setConfig(proxy: KafkaProxy, key: string, value: string): void {
  proxy.change(DescribeConfigs, ({ results }) =>
    Object.assign(results[0]!.configs.find(({ name }) => name === key)!, { value }),
  )
}

for (const [name, versions] of Object.entries(OLDER_VERSIONS)) {
  test(`the request versions of ${name} suffice, and tombstones may be kept forever`, async () => {
    await using stack = new AsyncDisposableStack()
    const { source, target, proxy, run } = await start(stack, ['orders'], { 'cleanup.policy': 'compact' })
    proxy.limitVersions(versions)
    setConfig(proxy, 'delete.retention.ms', '-1')
    const consumer = stack.use(createConsumer(source.client))
    await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })
    // This request describes only classic groups, but Event Hubs has no others.
    let groupState = 'Stable'
    proxy.change(DescribeGroups, ({ groups }) => Object.assign(groups[0]!, { groupState }))
    assert.match(await run('', 6), /these groups have members: billing/)
    await consumer.close()
    groupState = 'Empty'
    await run('')
    assert.deepEqual(await target.records('orders'), await source.records('orders'))
    assert.equal((await target.topics())[0]!.configs['delete.retention.ms'], String(Number.MAX_SAFE_INTEGER))
    assert.equal((await target.client.admin.fetchOffsets('billing'))[0]!.offset, 2)
  })
}

test('a new leader epoch is a truncation only if it has replaced the last batch that was read', async () => {
  await using stack = new AsyncDisposableStack()
  const { proxy } = await start(stack)
  const address = { host: '127.0.0.1', port: Number(proxy.address.split(':')[1]) }
  const kafka = stack.use(new KafkaCluster([address], { tls: null, sasl: null }, new AbortController().signal))
  await kafka.refresh()
  const reader = new PartitionReader(kafka, kafka.topics.get('orders')!, 0, 1)
  const readWith = (offset: number, epochs: readonly number[]): Promise<unknown> => {
    proxy.change(Fetch, ({ responses }, { topics }) => {
      const { fetchOffset } = topics[0]!.partitions[0]!
      stampBatch(responses[0]!.partitions[0]!.records!, 0, fetchOffset, epochs[fetchOffset]!)
    })
    return reader.read(offset, 3)
  }
  for (const offset of [0, 1]) await readWith(offset, [1, 2])
  await assert.rejects(readWith(2, [1, 3, 3]), /orders-0 was truncated in Kafka/)
})

test("only the source's own and excluded topics are skipped, and their consumers block nothing", async () => {
  await using stack = new AsyncDisposableStack()
  const { source, target, run } = await start(stack, ['orders', '__connect-offsets', '_confluent-metrics', 'audit'])
  await source.client.admin.commitOffsets('monitor', [{ topic: 'audit', partition: 0, offset: 1 }])
  for (const group of ['monitor', 'without-offsets'])
    await stack.use(createConsumer(source.client)).subscribe({ group, topics: ['audit'], from: 'earliest' })
  for (const flags of ['--exclude aud* --dry-run', '--exclude aud*'])
    assert.match(await run(flags), /these topics are not copied: _confluent-metrics(,| and) audit/)
  assert.deepEqual((await target.topics()).map(({ name }) => name).sort(), ['__connect-offsets', 'orders'])
})

test("another team's group is an omission unless the groups are named, and a failed read is repeated", async () => {
  await using stack = new AsyncDisposableStack()
  const { source, target, proxy, run } = await start(stack)
  await source.client.admin.commitOffsets('payroll', [{ topic: 'orders', partition: 0, offset: 0 }])
  const denial = { topics: [], errorCode: KAFKA_ERRORS.GROUP_AUTHORIZATION_FAILED }
  proxy.change(OffsetFetch, (response, { groupId }) => groupId === 'payroll' && Object.assign(response, denial))
  let count = 0
  const failure = { records: null, errorCode: KAFKA_ERRORS.UNKNOWN_SERVER_ERROR }
  proxy.change(Fetch, ({ responses }) => count++ % 3 === 0 && Object.assign(responses[0]!.partitions[0]!, failure))
  assert.match(await run('--topic orders', 6), /may not read the offsets of these groups.*payroll/)
  await run('--group billing')
  assert.deepEqual(await target.records('orders'), await source.records('orders'))
})

test('the size of a tiered topic is estimated, and one that Kafka does not tell is unknown', async () => {
  await using stack = new AsyncDisposableStack()
  const { proxy, run } = await start(stack)
  proxy.change(DescribeLogDirs, (response) => Object.assign(response, { results: [] }))
  assert.match(await run('--dry-run'), /orders +1 +3 +\? .*writes at least/s)
  setConfig(proxy, 'remote.storage.enable', 'true')
  assert.match(await run('--dry-run'), /orders +1 +3 +~(29|30)\.?\d* KiB.*writes about/s)
})
