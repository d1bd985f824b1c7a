/** A tiered topic's settings, retention, deletion and backup. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { suite, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import {
  bucketKeys,
  createTiered,
  readKeys,
  startTiered,
  TIERED,
  type TieredCluster,
  waitUntilOffloaded,
  writeKeys,
} from './tiering-fixture.ts'

const SHORT_DELAY = { settingsOf: () => ({ 'remote.storage.delete.delay.ms': 1000 }) }
const objectsOf = (cluster: TieredCluster): string[] => bucketKeys(cluster).filter((key) => key.endsWith('.log'))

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
    await using cluster = await startTiered()
    cluster.faults.goDown()
    await assert.rejects(createTiered(cluster, 't'), { code: 'INVALID_CONFIG', message: /the store is down/ })
  })

  test('settings that contradict each other are rejected', async () => {
    await using cluster = await startTiered()
    const rejects = (change: Promise<unknown>, message: RegExp) =>
      assert.rejects(change, { code: 'INVALID_CONFIG', message })
    await rejects(createTiered(cluster, 't', { 'cleanup.policy': 'compact' }), /keeps its whole log on disk/)
    await rejects(
      createTiered(cluster, 't', { 'retention.ms': '5', 'local.retention.ms': '6' }),
      /must not exceed retention\.ms/,
    )
    await rejects(
      createTiered(cluster, 't', { 'retention.bytes': '5', 'local.retention.bytes': '-1' }),
      /retention\.bytes/,
    )
    await createTiered(cluster, 't')
    const { admin } = cluster.client
    await rejects(admin.alterTopicConfig('t', { set: { 'cleanup.policy': 'compact,delete' } }), /cannot be turned on/)
    await rejects(admin.alterTopicConfig('t', { set: { 'remote.log.copy.disable': 'true' } }), /must be -2/)
    await rejects(admin.alterTopicConfig('t', { unset: ['remote.storage.enable'] }), /delete\.on\.disable=true/)
  })

  test('total retention removes objects, and frees the disk while the bucket is down', async () => {
    await using cluster = await startTiered(SHORT_DELAY)
    await createTiered(cluster, 't', { 'retention.ms': '3600000' })
    await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    cluster.faults.goDown()
    await writeKeys(cluster, 't', 100)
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
    await using cluster = await startTiered(SHORT_DELAY)
    await createTiered(cluster, 't', { 'remote.log.delete.on.disable': 'true' })
    await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    await cluster.client.admin.alterTopicConfig('t', { set: { 'remote.storage.enable': 'false' } })
    const written = await writeKeys(cluster, 't', 100)
    assert.deepEqual(await readKeys(cluster, 't'), written)
    await until(() => objectsOf(cluster).length === 0)
    await cluster.client.admin.alterTopicConfig('t', { set: { 'remote.storage.enable': 'true' } })
    written.push(...(await writeKeys(cluster, 't', 100)))
    await waitUntilOffloaded(cluster, 't')
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('history survives an undeletion under another name, and goes with the permanent deletion', async () => {
    await using cluster = await startTiered(SHORT_DELAY)
    const { admin } = cluster.client
    await createTiered(cluster, 't')
    const written = await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    await admin.deleteTopic('t')
    await createTiered(cluster, 't')
    await admin.undeleteTopic({ name: 't', newName: 'old' })
    await cluster.restart()
    written.push(...(await writeKeys(cluster, 'old', 10)))
    const recreated = await writeKeys(cluster, 't', 5)
    await Promise.all(['t', 'old'].map((topic) => waitUntilOffloaded(cluster, topic)))
    assert.deepEqual(await readKeys(cluster, 'old'), written)
    const oldId = (await admin.describeTopics(['old']))[0]!.topicId.toString('hex')
    cluster.faults.goDown()
    await admin.deleteTopic('old', { permanent: true })
    await cluster.restart()
    cluster.faults.heal()
    await until(() => bucketKeys(cluster).every((key) => !key.includes(oldId)))
    assert.deepEqual(await readKeys(cluster, 't'), recreated)
  })

  test('an emptied bucket stops uploads with a report, until the missing records are deleted', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    rmSync(cluster.bucketPath, { recursive: true })
    await cluster.restart()
    const written = await writeKeys(cluster, 't', 10)
    await until(async () => /has no manifest, but manifest \S+ had offsets 0 to 99/.test(await cluster.problems()))
    assert.deepEqual([await cluster.offset('t', 'earliest'), bucketKeys(cluster)], [0, []])
    await cluster.client.admin.deleteRecords({ topic: 't', partition: 0, beforeOffset: 100 })
    await waitUntilOffloaded(cluster, 't')
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('a backup has the records that are only in the bucket, and a restore tiers them again', async () => {
    using directory = new TemporaryDirectory()
    await using source = await startTiered()
    await using target = await startTiered()
    await createTiered(source, 't')
    const written: string[] = []
    for (let count = 0; count < 2; count++) {
      written.push(...(await writeKeys(source, 't', 100)))
      await source.restart()
      await waitUntilOffloaded(source, 't')
      await source.run(['backup', directory.path])
    }
    await target.run(['restore', directory.path])
    await waitUntilOffloaded(target, 't')
    assert.deepEqual(await readKeys(target, 't'), written)
  })
})
