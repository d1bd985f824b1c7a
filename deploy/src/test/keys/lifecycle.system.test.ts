/** Versions through compaction, retention, failures, tiering, backups and recoveries. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { createKeyStore } from '@stratalog/producer'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import kafkajs from 'kafkajs'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { createTiered, startTiered, waitUntilOffloaded } from '../tiering/tiering-fixture.ts'
import { conflictAt, current, historyOf, INDEXED, replace } from './key-fixture.ts'

const RETAINED = { onIncomplete: 'ignore' } as const

const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.ms': '100',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
}

async function start(configs = {}, brokerCount = 1) {
  const site = await startBackupCluster(brokerCount)
  await site.client.admin.createTopic({ name: 't', partitionCount: 1, configs: { ...INDEXED, ...configs } })
  const broker = site.brokers[0]!
  return Object.assign(site, {
    store: createKeyStore(site.client),
    broker,
    indexPath: join(broker.dataDir, 'key-index'),
  })
}

suite('keys', { concurrency: true }, () => {
  test('of other partitions do not wait for an open transaction after a restart', async () => {
    await using site = await start()
    await site.client.admin.createTopic({ name: 'users', partitionCount: 3, configs: INDEXED })
    const version = await replace(site.store, 'users', 'b', 'x')
    const kafka = new kafkajs.Kafka({ brokers: [site.bootstrap], logLevel: kafkajs.logLevel.NOTHING })
    const createPartitioner = kafkajs.Partitioners.DefaultPartitioner
    const producer = kafka.producer({ transactionalId: 'open', transactionTimeout: 600_000, createPartitioner })
    await producer.connect()
    await (await producer.transaction()).send({ topic: 'users', messages: [{ key: 'a', value: 'inside' }] })
    await producer.disconnect()
    await site.broker.restart()
    assert.equal(await current(site.store, 'users', 'b'), version)
  })

  test('survive compaction, a deleted index and a corrupt one', async () => {
    await using site = await start(COMPACTED)
    const { store, broker, indexPath } = site
    for (const value of ['a', 'b']) await replace(store, 't', 'kept', value)
    for (const value of ['a', null]) await replace(store, 't', 'deleted', value)
    await until(async () => {
      await replace(store, 't', 'filler', 'x')
      return (await site.records('t')).every(({ key }) => key !== 'deleted')
    }, 'the tombstone is removed')
    const check = async (): Promise<void> => {
      assert.deepEqual([await current(store, 't', 'kept'), await current(store, 't', 'deleted')], ['1 b', 'absent'])
      assert.deepEqual(
        [await historyOf(store, 't', 'kept', RETAINED), await historyOf(store, 't', 'deleted', RETAINED)],
        [['1 b'], []],
      )
      await assert.rejects(store.append('t', 'deleted', [{ value: 'x' }], { ifVersion: 2 }), conflictAt('absent'))
    }
    const overwrite = (pattern: RegExp) => (): void => {
      const names = readdirSync(indexPath).filter((name) => pattern.test(name))
      assert.ok(names.length > 0)
      for (const name of names) writeFileSync(join(indexPath, name), Buffer.alloc(4096, 7))
    }
    await check()
    for (const damage of [
      () => {},
      overwrite(/\.ldb$/),
      overwrite(/^MANIFEST/),
      overwrite(/\.log$/),
      () => rmSync(indexPath, { recursive: true }),
    ]) {
      await broker.stop()
      damage()
      await broker.restart()
      await check()
    }
  })

  test('expire with their records', async () => {
    await using site = await start({ 'retention.ms': '3600000' })
    assert.equal(await replace(site.store, 't', 'k', 'x'), await current(site.store, 't', 'k'))
    site.passTime(30 * 24 * 3_600_000)
    await until(async () => (await site.store.get('t', 'k')) === null, 'the key has expired')
    await assert.rejects(site.store.append('t', 'k', [{ value: 'y' }], { ifVersion: 0 }), conflictAt('absent'))
    assert.deepEqual([await replace(site.store, 't', 'k', 'y')], await historyOf(site.store, 't', 'k', RETAINED))
  })

  test('follow a topic that is undeleted, re-created, or without its index for a while', async () => {
    await using site = await start()
    const { store, client } = site
    await replace(store, 't', 'k', 'old')
    await client.admin.deleteTopic('t')
    await assert.rejects(store.get('t', 'k'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await site.run(['topic', 'undelete', 't'])
    assert.equal(await current(store, 't', 'k'), '0 old')
    await client.admin.deleteTopic('t', { permanent: true })
    await client.admin.createTopic({ name: 't', partitionCount: 3, configs: INDEXED })
    assert.deepEqual([await replace(store, 't', 'k', 'new')], await historyOf(store, 't', 'k'))
    await client.admin.alterTopicConfig('t', { set: { 'key.index': 'false' } })
    await until(() => !existsSync(site.indexPath), 'the index is deleted')
    await site.producer.send({ topic: 't', key: 'k', value: 'unindexed' })
    await client.admin.alterTopicConfig('t', { set: INDEXED })
    assert.equal(await current(store, 't', 'k'), '1 unindexed')
  })

  test('keep their versions in an incremental backup', async () => {
    using directory = new TemporaryDirectory()
    await using site = await start()
    const written = [await replace(site.store, 't', 'k', 'a')]
    await site.run(['backup', directory.path])
    await site.restart()
    written.push(await replace(site.store, 't', 'k', 'b'))
    await site.run(['backup', directory.path])
    await using target = await startBackupCluster()
    await target.run(['restore', directory.path])
    const store = createKeyStore(target.client)
    written.push(await replace(store, 't', 'k', 'c'))
    assert.deepEqual(await historyOf(store, 't', 'k'), written)
  })

  test('are not read from the index of another history of the log', async () => {
    using directory = new TemporaryDirectory()
    await using site = await start()
    const { store, broker, indexPath } = site
    const copy = async (...pairs: [string, string][]): Promise<void> => {
      await broker.stop()
      for (const [from, to] of pairs) {
        rmSync(to, { recursive: true, force: true })
        cpSync(from, to, { recursive: true })
      }
      await broker.restart()
    }
    await replace(store, 't', 'k', 'kept')
    await copy([broker.dataDir, directory.join('snapshot')])
    assert.deepEqual([await replace(store, 't', 'lost', 'x')], await historyOf(store, 't', 'lost'))
    await copy([indexPath, directory.join('index')], [directory.join('snapshot'), broker.dataDir])
    const written = await replace(store, 't', 'k', 'new')
    await copy([directory.join('index'), indexPath])
    assert.deepEqual([await current(store, 't', 'k'), await current(store, 't', 'lost')], [written, 'absent'])
  })

  test('survive a rolling restart and moves, and follow a recovery that loses records', async () => {
    await using site = await start({}, 3)
    const { store, brokers } = site
    const written: string[] = []
    for (const broker of brokers) {
      await broker.stop()
      written.push(await replace(store, 't', 'k', 'during a restart'))
      await broker.restart()
    }
    for (const to of ['2,3', '1', '1,2,3']) {
      written.push(await replace(store, 't', 'k', `before the move to ${to}`))
      await site.run(['partition', 'move', 't', '0', '--to', to, '--wait'])
    }
    await site.broker.stop()
    await replace(store, 't', 'k', 'lost')
    await Promise.all(brokers.slice(1).map((broker) => broker.close({ timeoutMs: 0 })))
    const listeners = ['--set', 'listen=127.0.0.1:0', '--set', 'peer.listen=127.0.0.1:0']
    await site.run(['cluster', 'recover', '--lost', '2,3', '--yes', '--data', site.broker.dataDir, ...listeners])
    await site.broker.restart()
    written.push(await replace(store, 't', 'k', 'recovered'))
    assert.deepEqual(await historyOf(store, 't', 'k'), written)
  })

  test('are read from the bucket, also in a fork', async () => {
    await using cluster = await startTiered()
    const store = createKeyStore(cluster.client)
    await createTiered(cluster, 't')
    await cluster.producer.send({ topic: 't', key: 'k', value: 'cold' })
    await waitUntilOffloaded(cluster, 't')
    await cluster.client.admin.alterTopicConfig('t', { set: INDEXED })
    const written = ['0 cold', await replace(store, 't', 'k', 'later')]
    await waitUntilOffloaded(cluster, 't')
    await cluster.client.admin.forkTopic({ source: 't', name: 'fork' })
    assert.deepEqual(await historyOf(store, 'fork', 'k'), written)
    await cluster.restart()
    const inFork = await replace(store, 'fork', 'k', 'forked')
    assert.deepEqual(await historyOf(store, 'fork', 'k'), [...written, inFork])
    assert.deepEqual(await historyOf(store, 't', 'k'), written)
  })
})
