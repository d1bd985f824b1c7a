/** Compacted topics with tiered storage. Their history is a mirror of the log. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { until } from '@stratalog/test-support'
import {
  bucketKeys,
  createTiered,
  readKeys,
  startTiered,
  type TieredCluster,
  waitUntilOffloaded,
  writeKeys,
} from './tiering-fixture.ts'

const COMPACTED = {
  'cleanup.policy': 'compact',
  'local.retention.ms': '-2',
  'max.compaction.lag.ms': '200',
  'delete.retention.ms': '0',
}
const SETTINGS = { 'log.cleaner.backoff.ms': 100, 'remote.storage.delete.delay.ms': 1000 }

async function latestValues({ client }: TieredCluster, topic: string): Promise<Record<string, string>> {
  await using consumer = createConsumer(client)
  const values: Record<string, string> = {}
  for await (const { key, value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
    if (value === null) delete values[String(key)]
    else values[String(key)] = String(value)
  }
  return values
}

async function put({ producer }: TieredCluster, values: Readonly<Record<string, string | null>>): Promise<void> {
  for (const [key, value] of Object.entries(values)) await producer.send({ topic: 't', key, value })
}

async function restored(source: TieredCluster): Promise<Record<string, string>> {
  await using target = await startTiered()
  await source.faults.withoutSweeps(() => target.run(['restore', source.bucketUrl, '--allow-incomplete']))
  return await latestValues(target, 't')
}

function bucketHas(cluster: TieredCluster, text: string): boolean {
  try {
    return bucketKeys(cluster).some((key) => readFileSync(join(cluster.bucketPath, key)).includes(text))
  } catch {
    // A sweep has deleted a listed file.
    return bucketHas(cluster, text)
  }
}

suite('a compacted topic', { concurrency: true }, () => {
  test('is not compacted before its upload, keeps its log on disk, and is restored without deleted keys', async () => {
    await using cluster = await startTiered({ settingsOf: () => SETTINGS })
    const { admin } = cluster.client
    await createTiered(cluster, 't', COMPACTED)
    await admin.createTopic({ name: 'untiered', partitionCount: 1, configs: COMPACTED })
    await put(cluster, { deleted: 'secret'.repeat(1000), kept: '1' })
    await admin.bucket.sync()
    cluster.faults.goDown()
    await put(cluster, { deleted: null, kept: '2' })
    for (let count = 0; count < 3; count++) await writeKeys(cluster, 'untiered', 1)
    await until(async () => (await readKeys(cluster, 'untiered')).length === 1, 'compaction has run')
    assert.equal((await readKeys(cluster, 't')).length, 4)
    cluster.faults.heal()
    await until(async () => (await readKeys(cluster, 't')).length === 1, 'the tombstone is removed')
    assert.deepEqual(await restored(cluster), { kept: '2' })
    await until(() => !bucketHas(cluster, 'secret'), 'the mirror is rewritten and swept', 90_000)
    assert.deepEqual(await restored(cluster), { kept: '2' })
    assert.equal(cluster.firstSegment(1, 't'), 0)
    await assert.rejects(admin.forkTopic({ source: 't', name: 'fork' }), /compacted topic needs its whole log/)
  })

  test('is uploaded again if it lost a tombstone while uploads were off', async () => {
    await using cluster = await startTiered({ settingsOf: () => SETTINGS })
    const { admin } = cluster.client
    await createTiered(cluster, 't', COMPACTED)
    await put(cluster, { deleted: '1', large: 'x'.repeat(10_000) })
    await admin.bucket.sync()
    await admin.alterTopicConfig('t', { set: { 'remote.log.copy.disable': 'true' } })
    await put(cluster, { deleted: null, last: '1' })
    await until(async () => (await readKeys(cluster, 't')).length === 2)
    await admin.alterTopicConfig('t', { set: { 'remote.log.copy.disable': 'false' } })
    await admin.bucket.sync()
    assert.deepEqual(Object.keys(await restored(cluster)), ['large', 'last'])
  })

  test('replaces an object that a lifecycle rule has deleted', async () => {
    await using cluster = await startTiered({ settingsOf: () => SETTINGS })
    await createTiered(cluster, 't', COMPACTED)
    await put(cluster, { first: 'needed' })
    await cluster.client.admin.bucket.sync()
    for (const key of bucketKeys(cluster).filter((each) => each.endsWith('.log'))) rmSync(join(cluster.bucketPath, key))
    await until(() => bucketHas(cluster, 'needed'), 'the mirror is rewritten', 90_000)
    assert.deepEqual(await restored(cluster), { first: 'needed' })
  })

  test('keeps its history if it has inherited tiering, even with remote.log.delete.on.disable', async () => {
    await using cluster = await startTiered({ settingsOf: () => SETTINGS })
    const { admin } = cluster.client
    await admin.alterBrokerConfig(null, { set: { 'topic.defaults.remote.storage.enable': 'true' } })
    const configs = { 'local.retention.ms': '0', 'remote.log.delete.on.disable': 'true' }
    await admin.createTopic({ name: 't', partitionCount: 1, configs })
    await put(cluster, { first: '1' })
    await waitUntilOffloaded(cluster, 't')
    await assert.rejects(admin.alterTopicConfig('t', { set: { 'cleanup.policy': 'compact' } }), /cannot be turned on/)
    await admin.alterBrokerConfig(null, { set: { 'topic.defaults.cleanup.policy': 'compact' } })
    await until(async () => /began under another cleanup\.policy/.test(await cluster.problems()))
    assert.deepEqual(await readKeys(cluster, 't'), ['0 first'])
  })

  test('is not compacted if a changed default has made it compacted after its records were offloaded', async () => {
    await using cluster = await startTiered({ settingsOf: () => SETTINGS })
    await createTiered(cluster, 't', { 'max.compaction.lag.ms': '200', 'delete.retention.ms': '0' })
    await put(cluster, { deleted: '1' })
    await waitUntilOffloaded(cluster, 't')
    await cluster.client.admin.alterBrokerConfig(null, { set: { 'topic.defaults.cleanup.policy': 'compact' } })
    await put(cluster, { deleted: null, last: '1' })
    await until(async () => /began under another cleanup\.policy/.test(await cluster.problems()))
    await cluster.client.admin.bucket.sync()
    assert.deepEqual(await readKeys(cluster, 't'), ['0 deleted', '1 deleted', '2 last'])
  })
})
