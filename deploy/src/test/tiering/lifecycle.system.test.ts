/** A tiered topic's settings, retention, deletion and backup. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { suite, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { TIERED, TieredCluster } from './tiered-cluster.ts'

const SHORT_DELAY = { settingsOf: () => ({ 'remote.storage.delete.delay.ms': 1000 }) }
const objectsOf = (cluster: TieredCluster): string[] => cluster.keys().filter((key) => key.endsWith('.log'))

suite('the lifecycle of a tiered topic', { concurrency: true }, () => {
  test('an invalid URL prevents the start, and a topic needs a bucket that works', async () => {
    await assert.rejects(startTestBroker({ settings: { 'remote.storage.url': 'gs://logs' } }), {
      code: 'CONFIG_INVALID',
      message: /remote\.storage\.url.*the scheme gs is not supported/,
    })
    await using plain = await startTestBroker()
    await using client = createClient({ bootstrap: plain.bootstrap, logger: SILENT_LOGGER })
    await assert.rejects(client.admin.createTopic({ name: 't', configs: TIERED }), {
      code: 'INVALID_CONFIG',
      message: /broker 1 has no remote\.storage\.url/,
    })
    await using cluster = await TieredCluster.start()
    cluster.faults.goDown()
    await assert.rejects(cluster.createTopic('t'), { code: 'INVALID_CONFIG', message: /the store is down/ })
  })

  test('settings that contradict each other are rejected', async () => {
    await using cluster = await TieredCluster.start()
    const rejects = (change: Promise<unknown>, message: RegExp) =>
      assert.rejects(change, { code: 'INVALID_CONFIG', message })
    await rejects(cluster.createTopic('t', { 'cleanup.policy': 'compact' }), /keeps its whole log on disk/)
    await rejects(
      cluster.createTopic('t', { 'retention.ms': '5', 'local.retention.ms': '6' }),
      /must not exceed retention\.ms/,
    )
    await rejects(
      cluster.createTopic('t', { 'retention.bytes': '5', 'local.retention.bytes': '-1' }),
      /retention\.bytes/,
    )
    await cluster.createTopic('t')
    const { admin } = cluster.client
    await rejects(admin.alterTopicConfig('t', { set: { 'cleanup.policy': 'compact,delete' } }), /cannot be turned on/)
    await rejects(admin.alterTopicConfig('t', { set: { 'remote.log.copy.disable': 'true' } }), /must be -2/)
    await rejects(admin.alterTopicConfig('t', { unset: ['remote.storage.enable'] }), /delete\.on\.disable=true/)
  })

  test('total retention removes objects, and frees the disk while the bucket is down', async () => {
    await using cluster = await TieredCluster.start(SHORT_DELAY)
    await cluster.createTopic('t', { 'retention.ms': '3600000' })
    await cluster.write('t', 100)
    await cluster.waitUntilOffloaded('t')
    cluster.faults.goDown()
    await cluster.write('t', 100)
    await until(async () => /t-0: uploading fails: the store is down/.test(await cluster.problems()))
    assert.match(await cluster.problems(), /"at-risk","title":"Broker \d: tiered storage has stopped uploading/)
    assert.equal(cluster.firstSegment(1, 't'), 100)
    cluster.brokers[0]!.passTime(2 * 3_600_000)
    await until(() => cluster.firstSegment(1, 't') === 200)
    assert.equal(await cluster.offset('t', 'earliest'), 200)
    cluster.faults.heal()
    await until(() => objectsOf(cluster).length === 0)
    assert.doesNotMatch(await cluster.problems(), /tiered storage/)
  })

  test('disabling deletes the history, and enabling again leaves no gap', async () => {
    await using cluster = await TieredCluster.start(SHORT_DELAY)
    await cluster.createTopic('t', { 'remote.log.delete.on.disable': 'true' })
    await cluster.write('t', 100)
    await cluster.waitUntilOffloaded('t')
    await cluster.client.admin.alterTopicConfig('t', { set: { 'remote.storage.enable': 'false' } })
    const written = await cluster.write('t', 100)
    assert.deepEqual(await cluster.records('t'), written)
    await until(() => objectsOf(cluster).length === 0)
    await cluster.client.admin.alterTopicConfig('t', { set: { 'remote.storage.enable': 'true' } })
    written.push(...(await cluster.write('t', 100)))
    await cluster.waitUntilOffloaded('t')
    assert.deepEqual(await cluster.records('t'), written)
  })

  test('history survives an undeletion under another name, and goes with the permanent deletion', async () => {
    await using cluster = await TieredCluster.start(SHORT_DELAY)
    const { admin } = cluster.client
    await cluster.createTopic('t')
    const written = await cluster.write('t', 100)
    await cluster.waitUntilOffloaded('t')
    await admin.deleteTopic('t')
    await cluster.createTopic('t')
    await admin.undeleteTopic({ name: 't', newName: 'old' })
    await cluster.restart()
    written.push(...(await cluster.write('old', 10)))
    const recreated = await cluster.write('t', 5)
    await Promise.all(['t', 'old'].map((topic) => cluster.waitUntilOffloaded(topic)))
    assert.deepEqual(await cluster.records('old'), written)
    const oldId = (await admin.describeTopics(['old']))[0]!.topicId.toString('hex')
    cluster.faults.goDown()
    await admin.deleteTopic('old', { permanent: true })
    await cluster.restart()
    cluster.faults.heal()
    await until(() => cluster.keys().every((key) => !key.includes(oldId)))
    assert.deepEqual(await cluster.records('t'), recreated)
  })

  test('an emptied bucket stops uploads with a report, until the missing records are deleted', async () => {
    await using cluster = await TieredCluster.start()
    await cluster.createTopic('t')
    await cluster.write('t', 100)
    await cluster.waitUntilOffloaded('t')
    rmSync(cluster.bucketPath, { recursive: true })
    await cluster.restart()
    const written = await cluster.write('t', 10)
    await until(async () => /has no manifest, but manifest \S+ had offsets 0 to 99/.test(await cluster.problems()))
    assert.deepEqual([await cluster.offset('t', 'earliest'), cluster.keys()], [0, []])
    await cluster.client.admin.deleteRecords({ topic: 't', partition: 0, beforeOffset: 100 })
    await cluster.waitUntilOffloaded('t')
    assert.deepEqual(await cluster.records('t'), written)
  })

  test('a backup has the records that are only in the bucket, and a restore tiers them again', async () => {
    using directory = new TemporaryDirectory()
    await using source = await TieredCluster.start()
    await using target = await TieredCluster.start()
    await source.createTopic('t')
    const run = async ({ bootstrap }: TieredCluster, command: string): Promise<void> => {
      const { status, stderr } = await runCommand([command, directory.path], { bootstrap })
      assert.equal(status, 0, stderr)
    }
    const written: string[] = []
    for (let count = 0; count < 2; count++) {
      written.push(...(await source.write('t', 100)))
      await source.restart()
      await source.waitUntilOffloaded('t')
      await run(source, 'backup')
    }
    await run(target, 'restore')
    await target.waitUntilOffloaded('t')
    assert.deepEqual(await target.records('t'), written)
  })
})
