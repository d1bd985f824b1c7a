/** Restores from tiered history. random-history.system.test.ts covers every kind of state. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { BackupService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import type { BucketRequest } from './faulty-bucket.ts'
import {
  bucketKeys,
  createTiered,
  readKeys,
  startTiered,
  type TieredCluster,
  waitUntilOffloaded,
  writeKeys,
} from './tiering-fixture.ts'

const HOUR_MS = 3_600_000
const SHORT_DELAY = { 'remote.storage.delete.delay.ms': 1000 }
const RARE_UPLOADS = { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-1' }
const isObjectPut = ({ kind, key }: BucketRequest): boolean => kind === 'put' && key.endsWith('.log')
const isTopicPut = ({ kind, key }: BucketRequest): boolean => kind === 'put' && /\/topics\/.*\.(log|json)$/.test(key)
const isObjectGet = ({ kind, key }: BucketRequest): boolean => kind === 'get' && key.endsWith('.log')

function startWithBucketOf({ bucketUrl }: TieredCluster, settings: object = {}): Promise<TieredCluster> {
  return startTiered({ settingsOf: () => ({ 'remote.storage.url': bucketUrl, ...settings }) })
}

suite('a restore from tiered history', { concurrency: 4 }, () => {
  for (const [moment, isHeld] of [
    ['before its first manifest', isTopicPut],
    ['while it copies', isObjectPut],
  ] as const) {
    test(`needs no copy in the same bucket, can be repeated, and outlives the deletion of its source ${moment}`, async () => {
      let settings = {}
      await using source = await startTiered({ settingsOf: () => settings })
      await createTiered(source, 't')
      await writeKeys(source, 't', 100)
      await using producer = createProducer(source.client)
      await producer.transaction((transaction) => transaction.send({ topic: 't', key: 'last', value: '' }))
      const written = await readKeys(source, 't')
      await source.run(['bucket', 'sync'])
      const { clusterId } = await source.client.admin.describeCluster()
      await using target = await startWithBucketOf(source)
      const release = target.faults.hold(isHeld)
      for (let count = 0; count < 2; count++) await target.run(['restore', source.bucketUrl, '--cluster-id', clusterId])
      assert.deepEqual(await readKeys(target, 't'), written)

      const hasManifest = (): boolean => bucketKeys(source).some((key) => !key.startsWith(clusterId))
      await until(() => hasManifest() === (isHeld === isObjectPut))
      // While the command runs, only the delete delay protects the source's objects.
      settings = SHORT_DELAY
      await source.restart()
      written.push(...(await writeKeys(target, 't', 1)))
      await source.client.admin.deleteTopic('t', { permanent: true })
      const checkCount = (): number => source.faults.requests.filter(({ key }) => key.endsWith('/borrowers/')).length
      const countBefore = checkCount()
      await until(() => checkCount() >= countBefore + 3, 'the deletion has been postponed')
      assert.ok(bucketKeys(source).some((key) => key.startsWith(clusterId) && key.endsWith('.log')))
      release()
      await until(() => bucketKeys(source).every((key) => !key.startsWith(clusterId)))
      await target.restart()
      assert.deepEqual(await readKeys(target, 't'), written)
    })
  }

  test('keeps no objects for a restored topic that was deleted before its first manifest', async () => {
    let settings = {}
    await using source = await startTiered({ settingsOf: () => settings })
    await createTiered(source, 't')
    await writeKeys(source, 't', 10)
    await source.run(['bucket', 'sync'])
    await using target = await startWithBucketOf(source, SHORT_DELAY)
    target.faults.hold(isTopicPut)
    await target.run(['restore', source.bucketUrl])
    settings = SHORT_DELAY
    await source.restart()
    for (const cluster of [source, target]) await cluster.client.admin.deleteTopic('t', { permanent: true })
    await until(() => bucketKeys(source).length === 0)
  })

  test('gives a replication factor that nobody chose the default of the new cluster', async () => {
    await using source = await startTiered()
    await createTiered(source, 'chosen', {}, 1)
    await createTiered(source, 'unchosen')
    await source.run(['bucket', 'sync'])
    await using target = await startTiered({ brokerCount: 3 })
    await target.run(['restore', source.bucketUrl])
    const topics = await target.client.admin.describeTopics(['chosen', 'unchosen'])
    assert.deepEqual(
      topics.map(({ replicationFactor }) => replicationFactor),
      [1, 3],
    )
  })

  test('lowers min.insync.replicas with the replication factor, so that the topic accepts writes', async () => {
    await using source = await startTiered({ brokerCount: 3 })
    await createTiered(source, 't', { 'min.insync.replicas': '3' })
    await source.run(['bucket', 'sync'])
    await using target = await startTiered()
    const { stderr } = await target.run(['restore', source.bucketUrl])
    assert.match(stderr, /SETTING_ADJUSTED.*min.insync.replicas of t is now 1/)
    assert.deepEqual(await writeKeys(target, 't', 1), await readKeys(target, 't'))
  })

  test('lowers offsets beyond the uploaded records, and names what it lacks', async () => {
    await using source = await startTiered()
    const { admin } = source.client
    await createTiered(source, 't', RARE_UPLOADS)
    await createTiered(source, 'other')
    await admin.createTopic({ name: 'plain' })
    await admin.security.setPassword('alice', 'password')
    const written = await writeKeys(source, 't', 10)
    await admin.bucket.sync({ topic: 't' })
    await admin.alterTopicConfig('t', { set: { 'remote.log.copy.disable': 'true' } })
    await writeKeys(source, 't', 5)
    await admin.commitOffsets('readers', [{ topic: 't', partition: 0, offset: 15 }])
    await admin.bucket.sync({ topic: 'other' })
    await using target = await startTiered()
    const { stderr } = await target.run(['restore', source.bucketUrl], { status: 6 })
    await target.run(['restore', source.bucketUrl, '--allow-incomplete'])
    for (const warning of [
      /OFFSETS_LOWERED.*t-0 from 15 to 10/,
      /NOT_TIERED.*plain/,
      /UPLOADS_OFF.* t /,
      /USERS_NOT_SAVED/,
    ]) {
      assert.match(stderr, warning)
    }
    assert.deepEqual(await readKeys(target, 't'), written)
    assert.equal((await target.client.admin.fetchOffsets('readers'))[0]?.offset, 10)
    assert.deepEqual(await target.client.admin.security.listUsers(), [])
    assert.match(
      (await runCommand(['replay', 't', '--data', source.bucketUrl])).stderr,
      /^error: .*uploads of t were off/,
    )
  })

  test('keeps the earliest offset when the deleted records were followed by control batches', async () => {
    await using source = await startTiered()
    const { admin } = source.client
    const policies = { plain: 'delete', compacted: 'compact,delete' }
    for (const [topic, policy] of Object.entries(policies)) {
      await admin.createTopic({ name: topic, partitionCount: 1, configs: { 'cleanup.policy': policy } })
      await writeKeys(source, topic, 8)
      await admin.deleteRecords({ topic, partition: 0, beforeOffset: 8 })
      await until(() => source.firstSegment(1, topic) === 9, 'the segment with the deletion request is deleted')
      await writeKeys(source, topic, 1)
      await admin.alterTopicConfig(topic, { set: { 'remote.storage.enable': 'true' } })
    }
    await source.run(['bucket', 'sync'])
    const assertResumes = async (cluster: TieredCluster): Promise<void> => {
      for (const topic of Object.keys(policies)) {
        assert.equal(await cluster.offset(topic, 'earliest'), 8, topic)
        assert.deepEqual(await readKeys(cluster, topic), ['9 k0'], topic)
      }
    }
    source.faults.requests.length = 0
    await assertResumes(source)
    assert.deepEqual(source.faults.requests.filter(isObjectGet), [], 'all records are on the disk')
    for (const start of [() => startTiered(), () => startWithBucketOf(source)]) {
      await using target = await start()
      await target.run(['restore', source.bucketUrl])
      await assertResumes(target)
    }
  })

  test('counts retention from the restore, and accepts settings that a changed default has made invalid', async () => {
    await using source = await startTiered()
    const { admin } = source.client
    const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': String(24 * HOUR_MS) }
    await admin.createTopic({ name: 't', partitionCount: 1, configs })
    await admin.alterBrokerConfig(null, { set: { 'topic.defaults.retention.ms': String(HOUR_MS) } })
    const written = await writeKeys(source, 't', 10)
    await source.run(['bucket', 'sync'])
    await using target = await startWithBucketOf(source)
    target.brokers[0]!.passTime(2 * HOUR_MS)
    assert.match((await target.run(['restore', source.bucketUrl])).stderr, /SETTING_ADJUSTED/)
    const added = await writeKeys(target, 't', 1)
    await target.run(['bucket', 'sync'])
    assert.deepEqual(await readKeys(target, 't'), [...written, ...added])
    target.brokers[0]!.passTime(2 * HOUR_MS)
    await until(async () => (await target.offset('t', 'earliest')) >= written.length)
  })

  test('reports a missing object, and a fork that loses one still uploads its new records', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await writeKeys(cluster, 't', 10)
    await waitUntilOffloaded(cluster, 't')
    await cluster.run(['bucket', 'sync'])
    const release = cluster.faults.hold(({ key }) => key.includes('/fork/'))
    await cluster.client.admin.forkTopic({ source: 't', name: 'fork' })
    for (const key of bucketKeys(cluster).filter((each) => each.endsWith('.log'))) rmSync(join(cluster.bucketPath, key))
    release()
    const { stderr } = await cluster.run(['restore', cluster.bucketUrl, '--topic', 't', '--rename', 't=copy'], {
      status: 6,
    })
    assert.match(stderr, /\.log is missing/)
    await until(async () => /copying the borrowed objects fails/.test(await cluster.problems()))
    await writeKeys(cluster, 'fork', 1)
    await waitUntilOffloaded(cluster, 'fork')
  })

  test('goes to the disks of a cluster without a bucket, but only on request', async () => {
    await using source = await startTiered()
    await createTiered(source, 't')
    const written = await writeKeys(source, 't', 100)
    await source.run(['bucket', 'sync'])
    await using target = await startTiered({ settingsOf: () => ({ 'remote.storage.url': '' }) })
    assert.match((await target.run(['restore', source.bucketUrl], { status: 2 })).stderr, /--no-remote-storage/)
    await target.run(['restore', source.bucketUrl, '--no-remote-storage'])
    assert.deepEqual(await readKeys(target, 't'), written)
  })

  test('brings back a permanently deleted topic within the delete delay', async () => {
    await using cluster = await startTiered()
    for (const name of ['t', 'other']) await createTiered(cluster, name)
    const written = await writeKeys(cluster, 't', 100)
    await cluster.run(['bucket', 'sync'])
    await cluster.client.admin.deleteTopic('t', { permanent: true })
    await cluster.run(['bucket', 'sync'])
    await cluster.run(['restore', cluster.bucketUrl, '--topic', 't'])
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('asks which cluster to restore, even if a new one has reused the cluster id', async () => {
    const settings = { 'cluster.id': 'prod' }
    await using source = await startTiered({ settingsOf: () => settings })
    await createTiered(source, 't')
    const written = await writeKeys(source, 't', 10)
    await source.run(['bucket', 'sync'])
    await using target = await startWithBucketOf(source, settings)
    await createTiered(target, 'new')
    await target.run(['bucket', 'sync'])
    const { foundingId } = await source.client.admin.describeCluster()
    const { stderr } = await target.run(['restore', source.bucketUrl], { status: 2 })
    assert.ok(stderr.includes('several clusters') && stderr.includes(foundingId!), stderr)
    await target.run(['restore', source.bucketUrl, '--cluster-id', foundingId!])
    assert.deepEqual(await readKeys(target, 't'), written)
  })

  test('cannot make a broker read outside the history in its bucket', async () => {
    await using cluster = await startTiered()
    const history = { clusterId: 'c', directoryName: 't', topicId: '0'.repeat(32), stamps: ['0000000001-0000000000'] }
    const attach = (changes: object) =>
      cluster.client.call(BackupService.attachHistory, {
        name: 't',
        configs: { 'remote.storage.enable': 'true' },
        ...history,
        ...changes,
      })
    for (const changes of [{ clusterId: '..' }, { directoryName: '..' }, { topicId: 'x' }, { stamps: ['../x'] }]) {
      await assert.rejects(attach(changes), { code: 'INVALID_REQUEST', message: /is malformed/ })
    }
    await assert.rejects(attach({}), { code: 'OBJECT_NOT_FOUND' })
    assert.deepEqual(await cluster.client.admin.listTopics(), [])
  })
})
