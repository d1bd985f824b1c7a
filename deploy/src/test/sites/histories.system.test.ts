/** Standbys, clients, table writers and backups that meet another history than the one they have followed. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { CuttablePeerNetwork, startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { avro, createKeyStore, createProducer, jsonSchema } from '@stratalog/producer'
import { completes, eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { runCommand } from '../run-command.ts'
import { idsAt } from '../table-commands/table-fixture.ts'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

const connect = (bootstrap: string): Client => createClient({ bootstrap, logger: SILENT_LOGGER })

async function write(bootstrap: string, ids: readonly number[], bytes = 0): Promise<void> {
  await using client = connect(bootstrap)
  await using producer = createProducer(client)
  for (const id of ids)
    await producer.send({ topic: 'orders', key: String(id), value: JSON.stringify({ id }).padEnd(bytes) })
}

async function replayed(args: readonly string[], bootstrap?: string): Promise<number[]> {
  const { stdout } = await runCommand(['replay', 'orders', ...args], bootstrap === undefined ? {} : { bootstrap })
  return (String(stdout).match(/.+/g) ?? []).map((line) => Number(JSON.parse(line).key))
}

/** Copies the data directory of a broker. The returned function puts the copy back, and starts the broker. */
async function snapshot(broker: TestBroker, path: string): Promise<() => Promise<void>> {
  await broker.stop()
  cpSync(broker.dataDir, path, { recursive: true })
  await broker.restart()
  return async () => {
    await broker.stop()
    rmSync(broker.dataDir, { recursive: true })
    cpSync(path, broker.dataDir, { recursive: true })
    await broker.restart()
  }
}

async function wipe(broker: TestBroker): Promise<void> {
  await broker.stop()
  for (const name of readdirSync(broker.dataDir)) rmSync(join(broker.dataDir, name), { recursive: true })
  await broker.restart()
}

async function startCuttable(): Promise<{ cluster: InProcessCluster; setCut: (isCut: boolean) => void }> {
  const networks: CuttablePeerNetwork[] = []
  let isCut = false
  const cluster = await startSites({
    dependenciesOf: () => ({
      aroundNetwork: (network) => {
        networks.push(new CuttablePeerNetwork(network, () => isCut))
        return networks.at(-1)!
      },
    }),
  })
  const setCut = (value: boolean): void => {
    isCut = value
    for (const network of networks) network.reportPeerChanges()
  }
  return { cluster, setCut }
}

describe('histories', { concurrency: true }, () => {
  test('a standby with rolled-back records is fenced, keeps them, and rejoins', async () => {
    using directory = new TemporaryDirectory()
    const { cluster, setCut } = await startCuttable()
    await using _ = cluster
    const [active, standby] = cluster.brokers as [TestBroker, TestBroker]
    await cluster.client.admin.createTopic({ name: 'orders', partitionCount: 1 })
    await write(active.bootstrap, [1])
    await caughtUp(cluster)
    const rollBack = await snapshot(active, directory.join('snapshot'))
    await write(active.bootstrap, [2, 3])
    await caughtUp(cluster)
    setCut(true)
    await rollBack()
    await write(active.bootstrap, [4, 5, 6])
    setCut(false)
    assert.match(String(await completes(standby.broker.removed, 'the fencing')), /has diverged.*site rejoin/)
    await standby.stop()
    const join1 = `join=${active.broker.config.settings['peer.listen']}`
    assert.equal((await runCommand(['site', 'rejoin', '--data', standby.dataDir, '--set', join1])).status, 0)
    const setAside = join(standby.dataDir, 'set-aside')
    const copy = join(setAside, readdirSync(setAside).find((name) => name.startsWith('fenced-'))!)
    assert.deepEqual(await replayed(['--data', copy, '--unsafe-to-log-end']), [1, 2, 3])
    await standby.restart()
    await until(async () => {
      const { notices } = await cluster.client.admin.describeCluster()
      return notices.some((notice) => notice.includes(setAside))
    }, 'a notice names the records')
    await switchTo(cluster, 'B')
    assert.deepEqual(await replayed([], cluster.bootstrap), [1, 4, 5, 6])
  })

  test('nothing follows a site that is cut off once the other is promoted', async () => {
    using directory = new TemporaryDirectory()
    const { cluster, setCut } = await startCuttable()
    await using _ = cluster
    const [table, backup] = [directory.join('table'), directory.join('backup')]
    await cluster.client.admin.createTopic({ name: 'orders', partitionCount: 1, configs: { 'table.location': table } })
    await using client = connect(cluster.bootstrap)
    await using running = createProducer(client)
    await running.send({ topic: 'orders', key: '1', value: '{"id":1}' })
    await caughtUp(cluster)
    setCut(true)
    await write(cluster.bootstrapOf('A'), [2, 3, 4])
    await cluster.run(['site', 'promote', 'B', '--yes'], { site: 'B' })
    await until(() => client.history.changeCount > 0, 'the running client notices the promotion')
    await running.send({ topic: 'orders', key: '5', value: '{"id":5}' })
    await write(cluster.bootstrap, [6])
    assert.deepEqual(await replayed([], cluster.bootstrapOf('B')), [1, 5, 6])

    await cluster.run(['table', 'run', '--once'], { site: 'B' })
    await cluster.run(['backup', backup], { site: 'B' })
    for (const args of [
      ['table', 'run', '--once'],
      ['backup', backup],
    ]) {
      const { status, stderr } = await runCommand(args, { bootstrap: cluster.bootstrapOf('A') })
      assert.notEqual(status, 0)
      assert.match(stderr, /promotion or recovery that this cluster has missed/)
    }
    assert.deepEqual(await idsAt(table), [1, 5, 6])
  })

  test('a promotion during the rebuild of a standby uses its complete previous copy', async () => {
    const settings = { 'log.cleaner.backoff.ms': 100, 'retention.check.ms': 100 }
    await using cluster = await startSites({ settingsOf: () => settings })
    const { admin } = cluster.client
    const configs = {
      'cleanup.policy': 'compact',
      'segment.ms': '100',
      'delete.retention.ms': '0',
      'min.cleanable.dirty.ratio': '0',
    }
    await admin.createTopic({ name: 'orders', partitionCount: 1, configs })
    const ids = Array.from({ length: 40 }, (_, id) => id)
    await write(cluster.bootstrap, ids, 100_000)
    await caughtUp(cluster)
    await cluster.stop('B')
    await using producer = createProducer(cluster.client)
    await producer.send({ topic: 'orders', key: '0', value: null })
    await until(async () => {
      await producer.send({ topic: 'orders', key: '1', value: 'filler' })
      return !(await replayed([], cluster.bootstrapOf('A'))).includes(0)
    }, 'the tombstone is removed')
    await cluster.run(['broker', 'config', '--set', 'replication.catch.up.bytes.per.second=50000'], { site: 'A' })
    await cluster.restart('B')
    const topics = join(cluster.brokers[1]!.dataDir, 'topics')
    await until(() => readdirSync(topics).some((name) => name.startsWith('orders-0.stale')), 'the rebuild begins')
    await cluster.stop('A')
    await cluster.run(['site', 'promote', 'B', '--yes'], { site: 'B' })
    assert.deepEqual(await replayed([], cluster.bootstrapOf('B')), ids)
  })

  test('a slow restore into a cluster with a standby site keeps its offsets, and gets its standby afterwards', async () => {
    using directory = new TemporaryDirectory()
    await using source = await startTestBroker({ topics: [{ name: 'orders', partitionCount: 1 }] })
    const ids = [1, 2, 3, 4, 5, 6]
    await write(source.bootstrap, ids, 600_000)
    await runCommand(['backup', directory.path], { bootstrap: source.bootstrap })
    await using cluster = await startSites()
    const { stderr } = await cluster.run(['restore', directory.path, '--rate-limit', '1MiB'])
    assert.doesNotMatch(stderr, /RESTORE_REPEATED|changed leaders/)
    await switchTo(cluster, 'B')
    assert.deepEqual(await replayed([], cluster.bootstrap), ids)
  })

  test('a restore writes nothing while a saved group has members', async () => {
    using directory = new TemporaryDirectory()
    await using source = await startTestBroker({ topics: ['orders'] })
    await write(source.bootstrap, [1])
    await using saving = connect(source.bootstrap)
    await saving.admin.commitOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }])
    await runCommand(['backup', directory.path], { bootstrap: source.bootstrap })
    await using target = await startTestBroker({ topics: ['other'] })
    await using client = connect(target.bootstrap)
    await using consumer = createConsumer(client)
    await consumer.subscribe({ group: 'billing', topics: ['other'], from: 'earliest' })
    const { status, stderr } = await runCommand(['restore', directory.path], { bootstrap: target.bootstrap })
    assert.deepEqual([status, (await client.admin.listTopics()).length], [6, 1])
    assert.match(stderr, /have members: billing/)
  })

  test('prefetched records are not decoded with the schemas of another cluster', async () => {
    using directory = new TemporaryDirectory()
    await using broker = await startTestBroker({ topics: [{ name: 'orders', partitionCount: 1 }] })
    const send = async (names: readonly string[], count: number): Promise<void> => {
      const schema = { type: 'record', name: 'Order', fields: names.map((name) => ({ name, type: 'int' })) }
      await using producer = createProducer({ bootstrap: broker.bootstrap }, { valueSerde: avro({ schema }) })
      for (let sent = 0; sent < count; sent++) await producer.send({ topic: 'orders', value: { id: 7, cents: 900 } })
    }
    // The other cluster is prepared first, so that the consumer never finds the topic missing.
    await send(['cents', 'id'], 2)
    const startOtherCluster = await snapshot(broker, directory.join('snapshot'))
    await wipe(broker)
    await broker.broker.createTopics([{ name: 'orders', partitionCount: 1 }])
    await send(['id', 'cents'], 3)
    await using client = connect(broker.bootstrap)
    await using consumer = createConsumer(client, { valueSerde: avro<object>(), onOutOfRange: 'earliest' })
    const records = (await consumer.assign({ topics: ['orders'], from: 'earliest' })).records()
    await records.next()
    await startOtherCluster()
    await client.admin.describeCluster()
    for (const _ of [1, 2]) assert.deepEqual({ ...(await records.next()).value?.value }, { id: 7, cents: 900 })
  })

  test('no schema id denotes two schemas for a client that outlives a rollback or its cluster', async () => {
    using directory = new TemporaryDirectory()
    await using broker = await startTestBroker({ topics: ['orders'] })
    await using client = connect(broker.bootstrap)
    const schemaOf = (title: string) => ({ title, type: 'object' })
    const register = async (title: string): Promise<number> => {
      await using other = connect(broker.bootstrap)
      return await other.schemas.register(title, { schemaType: 'JSON', schema: JSON.stringify(schemaOf(title)) })
    }
    await using running = createProducer(client, { valueSerde: jsonSchema({ schema: schemaOf('order') }) })
    const lastTitle = async (): Promise<string> => {
      const { partition, offset } = await eventually(() => running.send({ topic: 'orders', value: {} }))
      await using other = connect(broker.bootstrap)
      await using consumer = createConsumer(other)
      const partitions = [{ topic: 'orders', partition, offset }]
      for await (const { value } of await consumer.assign({ partitions, until: 'end' }))
        return JSON.parse((await other.schemas.schema(value!.readUInt32BE(1))).schema).title
      return 'none'
    }
    assert.equal(await lastTitle(), 'order')
    const rollBack = await snapshot(broker, directory.join('snapshot'))
    const lostId = await register('lost')
    await rollBack()
    assert.notEqual(await register('new'), lostId)

    await wipe(broker)
    await broker.broker.createTopics([{ name: 'orders' }])
    await register('takes the first id')
    assert.equal(await lastTitle(), 'order')
  })

  test('a version that a rollback has given to another record satisfies no condition', async () => {
    using directory = new TemporaryDirectory()
    await using broker = await startTestBroker({ topics: [{ name: 'stock', configs: { 'key.index': 'true' } }] })
    const post = (value: string, headers = {}): Promise<Response> =>
      fetch(`http://${broker.bootstrap}/v1/topics/stock/key?key=a`, {
        method: 'POST',
        headers: { ...headers, connection: 'close' },
        body: JSON.stringify({ records: [{ value }] }),
      })
    await using client = connect(broker.bootstrap)
    const store = createKeyStore(client)
    const kept = await store.append('stock', 'b', [{ value: 'kept' }])
    const rollBack = await snapshot(broker, directory.join('snapshot'))
    const etag = (await post('lost')).headers.get('etag')!
    const { version } = (await store.get('stock', 'a'))!
    await rollBack()
    assert.ok((await post('new')).headers.get('etag')!.startsWith(`"${version}-`), 'the version is used again')

    assert.equal((await post('x', { 'if-match': etag })).status, 412)
    const append = () => store.append('stock', 'a', [{ value: 'x' }], { ifVersion: version })
    await assert.rejects(append(), { code: 'VERSION_CONFLICT', message: /has lost records/ })
    assert.equal(String((await store.get('stock', 'a'))!.value), 'new')
    await append()
    await store.append('stock', 'b', [{ value: 'x' }], { ifVersion: kept.version })
  })

  test('a transaction does not commit without the records that a rollback has removed', async () => {
    using directory = new TemporaryDirectory()
    await using broker = await startTestBroker({
      topics: ['orders', 'bulk'].map((name) => ({ name, partitionCount: 1 })),
    })
    await using client = connect(broker.bootstrap)
    await using producer = createProducer(client, { bufferMemoryBytes: 4 << 20 })
    const logEndOf = async (topic: string): Promise<number> =>
      (await client.admin.describePartitions({ topics: [topic] }))[0]!.highWatermark!
    await producer.transaction(async (tx) => {
      for (const topic of ['orders', 'bulk']) await tx.send({ topic, key: '1', value: 'x' })
    })
    const rollBack = await snapshot(broker, directory.join('snapshot'))
    await write(broker.bootstrap, [2])
    const endBefore = await logEndOf('orders')
    const transaction = producer.transaction(
      async (tx) => {
        await tx.send({ topic: 'orders', key: '3', value: 'x' })
        // More than the buffer holds, so that the records are written now.
        for (let count = 0; count < 5; count++) await tx.send({ topic: 'bulk', value: Buffer.alloc(500_000) })
        await until(async () => (await logEndOf('orders')) > endBefore, 'the record is written')
        await rollBack()
      },
      { timeoutMs: 60_000 },
    )
    await assert.rejects(transaction, { code: 'TRANSACTION_ABORTED' })
    await write(broker.bootstrap, [4])
    await eventually(async () => assert.deepEqual(await replayed([], broker.bootstrap), [1, 4]))
  })

  test('a reader that continues in re-created topics waits for the topic of a new cluster', async () => {
    await using broker = await startTestBroker({ topics: [{ name: 'orders', partitionCount: 1 }] })
    await write(broker.bootstrap, [1])
    const warnings: string[] = []
    const logger = { ...SILENT_LOGGER, warn: (_: unknown, message: string) => void warnings.push(message) }
    await using client = createClient({ bootstrap: broker.bootstrap, logger })
    await using consumer = createConsumer(client, { onOutOfRange: 'earliest' })
    const records = (await consumer.assign({ topics: ['orders'], from: 'earliest' })).records()
    await records.next()
    await wipe(broker)
    await until(() => warnings.some((text) => text.includes('does not have topic orders')), 'the reader waits')
    await broker.broker.createTopics([{ name: 'orders', partitionCount: 1 }])
    await write(broker.bootstrap, [2])
    assert.equal(String((await records.next()).value?.key), '2')
  })
})
