/** `stratalog import`, with another Stratalog cluster as the Kafka source. The long test `kafka-import` uses Apache Kafka. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, readdirSync, rmSync } from 'node:fs'
import { suite, test } from 'node:test'
import { createConsumer } from '@stratalog/consumer'
import { ShareGroupHeartbeat } from '@stratalog/kafka'
import { createProducer } from '@stratalog/producer'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { findOmissions } from '../../kafka-import/import-checks.ts'
import { connectToCoordinator, startBackupCluster } from '../backup/backup-fixture.ts'
import { startCommand, waitForOutput } from '../command-process.ts'
import { RegistryProxy } from '../schema-commands/fixtures.ts'

const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.ms': '50',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
}

async function start(hasBucket = false) {
  const directory = new TemporaryDirectory()
  const kafka = await startBackupCluster(1, { 'topic.defaults.retention.ms': 3_600_000_000 })
  const target = await startBackupCluster(1, hasBucket ? { 'remote.storage.url': `file://${directory.path}` } : {})
  const site = {
    kafka,
    target,
    async run(flags: string, expectedStatus = 0): Promise<string> {
      const args = ['import', '--from', kafka.bootstrap, '--stage', directory.path, ...flags.split(' ').filter(Boolean)]
      const { stdout, stderr } = await target.run(args, { status: expectedStatus })
      return `${stdout}${stderr}`
    },
    /** Runs `--follow` until it has caught up, and kills it. */
    async follow(): Promise<void> {
      const args = ['import', '--from', kafka.bootstrap, '--stage', directory.path, '--follow']
      const child = startCommand(args, { bootstrap: target.bootstrap })
      const closed = once(child, 'close')
      try {
        await waitForOutput(child, /caught up/)
        assert.match(await site.run('--finish', 75), /another import is using/)
      } finally {
        child.kill('SIGKILL')
        await closed
      }
    },
    async create(name: string, configs = {}, partitionCount = 1): Promise<void> {
      await kafka.client.admin.createTopic({ name, partitionCount, configs })
    },
    async put(topic: string, ...keys: string[]): Promise<void> {
      await using producer = createProducer(kafka.client)
      for (const key of keys) await producer.send({ topic, key, value: `${key} ${Date.now()}`, headers: { key } })
    },
    async assertSame(topic: string): Promise<void> {
      assert.deepEqual(await target.records(topic), await kafka.records(topic))
    },
    stagedFiles: (): string[] =>
      readdirSync(directory.path, { recursive: true, encoding: 'utf8' }).filter((name) => name.startsWith('import-')),
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all([kafka[Symbol.asyncDispose](), target[Symbol.asyncDispose]()])
      directory[Symbol.dispose]()
    },
  }
  return site
}

suite('import', { concurrency: 2 }, () => {
  for (const hasBucket of [false, true]) {
    test(`copies records, settings, groups, ACLs, quotas and schemas ${hasBucket ? 'into the bucket' : 'to the disks'}`, async () => {
      await using site = await start(hasBucket)
      const { admin, schemas } = site.kafka.client
      await site.create('orders', { 'message.timestamp.type': 'LogAppendTime' }, 2)
      await site.create('empty')
      await site.kafka.producer.sendBatch(
        [...'abcdefgh'].map((key) => ({ topic: 'orders', partition: 0, key, value: key })),
      )
      await site.kafka.producer.transaction(async (transaction) =>
        transaction.send({ topic: 'orders', partition: 1, value: 'kept' }),
      )
      await admin.deleteRecords({ topic: 'orders', partition: 0, beforeOffset: 3 })
      await admin.commitOffsets('billing', [{ topic: 'orders', partition: 0, offset: 5, metadata: 'note' }])
      await admin.security.createAcls([
        { resourceType: 'topic', name: 'orders', principal: 'User:ann', operation: 'read' },
      ])
      await admin.security.setQuotas({ user: 'ann' }, { set: { producer_byte_rate: 1000 } })
      const id = await schemas.register('orders-value', { schema: '"string"' })
      const registry = `--from-registry http://${site.kafka.bootstrap}`
      assert.match(
        await site.run(`--dry-run ${registry}`),
        /orders +2 .*\nand 1 group, 1 ACL, 1 quota, 1 schema change/,
      )
      assert.deepEqual([await site.target.topics(), site.stagedFiles()], [[], []])
      assert.match(await site.run(registry), /imported and verified 2 topics.*user add` for ann/s)
      await site.assertSame('orders')
      const target = site.target.client
      const [offset] = await target.admin.fetchOffsets('billing')
      assert.deepEqual([offset!.offset, offset!.metadata], [5, 'note'])
      assert.equal((await site.target.topics())[1]!.configs['retention.ms'], '3600000000')
      assert.deepEqual(await target.admin.security.listQuotas(), await admin.security.listQuotas())
      assert.deepEqual(await target.admin.security.listAcls({}), await admin.security.listAcls({}))
      assert.equal((await target.schemas.schema(id)).schema, '"string"')
      await site.target.producer.send({ topic: 'orders', value: 'new' })
      await site.target.run(['group', 'seek', 'billing', '--topic', 'orders', '--to', 'earliest', '--yes'])
      await site.target.run(['acl', 'remove', '--user', 'ann', '--topic', 'orders', '--operation', 'read', '--yes'])
      await eventually(async () => assert.doesNotMatch(await site.run('--finish'), /again later/))
      assert.equal((await target.admin.fetchOffsets('billing'))[0]!.offset, 3)
      assert.deepEqual(await target.admin.security.listAcls({}), [])
      assert.deepEqual(
        site.stagedFiles().filter((name) => name.endsWith('.log')),
        [],
      )
      assert.equal((await site.target.records('orders')).length, 7)
      await site.put('orders', 'late')
      assert.match(await site.run('--finish', 6), /has changed in Kafka since its cutover/)
    })
  }

  test('refuses records with schema ids without their registry', async () => {
    await using site = await start()
    await site.create('payments')
    const id = await site.kafka.client.schemas.register('payments-value', { schema: '"int"' })
    await site.kafka.producer.send({ topic: 'payments', value: Buffer.from([0, 0, 0, 0, id, 14]) })
    assert.match(await site.run('', 6), /records name schema ids in payments: give --from-registry/)
    await site.run('--no-schemas --dry-run')
    assert.equal(await site.target.client.schemas.register('other-value', { schema: '"long"' }), id)
    assert.match(await site.run('--no-schemas', 6), /the target's own schemas would decode the records of payments/)
    assert.deepEqual(await site.target.topics(), [])
    assert.match(await site.run('--allow-incomplete'), /verified 1 topic.*would decode/s)
  })

  test('refuses to omit a share group or a schema', async () => {
    await using site = await start()
    await site.create('jobs')
    await site.put('jobs', 'a')
    await site.kafka.client.schemas.register('jobs-value', { schema: '"int"' })
    using registry = await RegistryProxy.start(`http://${site.kafka.bootstrap}`)
    registry.intercept = async (request, forward) =>
      request.startsWith('GET /subjects/jobs-value/versions/1')
        ? [200, { ...((await forward())[1] as object), schema: '"unknown"' }]
        : undefined
    const withSchemas = `--from-registry ${registry.url}`
    assert.match(await site.run(withSchemas, 6), /these schemas cannot be copied: jobs-value.*--allow-incomplete/s)
    using coordinator = await connectToCoordinator(site.kafka, 'workers')
    await eventually(async () => {
      for (const memberEpoch of [0, -1]) {
        const request = { groupId: 'workers', memberId: 'member', memberEpoch, subscribedTopicNames: ['jobs'] }
        assert.equal((await coordinator.call(ShareGroupHeartbeat, 1, request)).errorCode, 0)
      }
    })
    assert.match(await site.run('--no-schemas', 6), /share groups is not copied: workers.*--allow-incomplete/s)
    assert.deepEqual(await site.target.topics(), [])
    assert.match(await site.run(`${withSchemas} --allow-incomplete`), /verified 1 topic.*workers.*jobs-value/s)
  })

  // A Stratalog cluster cannot have such ACLs, so it cannot be the source.
  test('refuses to omit an ACL that denies, or ACLs that it may not read', () => {
    const omissionsOf = (
      principal: string,
      host: string,
      permission: 'allow' | 'deny',
      denied: string[] = [],
    ): string => {
      const acl = {
        resourceType: 'topic',
        name: 'a',
        pattern: 'literal',
        operation: 'read',
        principal,
        host,
        permission,
      } as const
      return findOmissions([], { acls: [acl], quotas: [], users: [], denied }).join()
    }
    assert.match(omissionsOf('Group:interns', '*', 'deny'), /ACLs are not supported.*Group:interns from \* on topic a/)
    assert.match(omissionsOf('User:ann', 'laptop.example', 'deny'), /ACLs are not supported.*from laptop.example/)
    assert.match(omissionsOf('User:ann', '*', 'deny', ['ACLs']), /^the user of the import may not read .* ACLs$/)
    assert.equal(omissionsOf('User:ann', '10.0.0.0/8', 'deny'), '')
    assert.equal(omissionsOf('Group:interns', '*', 'allow'), '')
  })

  test('refuses while Kafka is in use, and moves one service at a time', async () => {
    await using site = await start()
    for (const name of ['a', 'b']) await site.create(name)
    await site.put('a', 'x')
    await site.kafka.client.admin.commitOffsets('reader', [{ topic: 'a', partition: 0, offset: 1 }])
    await site.kafka.client.admin.commitOffsets('other', [{ topic: 'b', partition: 0, offset: 0 }])
    await using consumer = createConsumer(site.kafka.client)
    await consumer.subscribe({ group: 'other', topics: ['b'], from: 'earliest' })
    assert.match(await site.run('', 6), /these groups have members: other/)
    assert.match(await site.run('--topic c*', 3), /Kafka has no topic c\*/)
    await site.run('--group reader')
    assert.deepEqual(
      (await site.target.topics()).map(({ name }) => name),
      ['a'],
    )
    await consumer.close()
    let isProducing = true
    const producing = (async () => {
      while (isProducing) await site.put('b', 'x')
    })()
    assert.match(await site.run('--finish', 6), /producers are writing to b/)
    isProducing = false
    await producing
    await site.target.client.admin.createTopic({ name: 'b', partitionCount: 2 })
    assert.match(await site.run('--dry-run', 6), /b exists in the target with 2 partitions/)
    await site.target.client.admin.deleteTopic('b')
    assert.match(await site.run(''), /2 topics, 2 groups/)
  })

  test('names the settings that an existing topic keeps, and takes the longest name', async () => {
    await using site = await start()
    for (const name of ['a', 'b'.repeat(249)]) await site.create(name, { 'retention.ms': '-1' })
    await site.target.client.admin.createTopic({ name: 'a', partitionCount: 1, configs: { 'retention.ms': '60000' } })
    assert.match(await site.run(''), /verified 2 topics.* a retention.ms=60000 \(Kafka: -1\)/s)
  })

  test('notices a topic that was re-created or grown, and tombstones that are gone', async () => {
    await using site = await start()
    const { admin } = site.kafka.client
    await site.create('keys', COMPACTED)
    for (const name of ['again', 'grown']) await site.create(name)
    for (const name of ['keys', 'again', 'grown']) await site.put(name, 'revoked', 'kept')
    await site.follow()
    await site.kafka.producer.send({ topic: 'keys', key: 'revoked', value: null })
    await until(async () => {
      await site.put('keys', 'filler')
      return (await site.kafka.records('keys')).every(({ key }) => key !== 'revoked')
    }, 'the tombstone is removed')
    await admin.deleteTopic('again')
    await site.create('again')
    await admin.addPartitions('grown', 3)
    for (const name of ['again', 'grown']) await site.put(name, ...'abcdef')
    const output = await site.run('--finish')
    assert.match(output, /again is copied again.*keys-0 is copied again/s)
    for (const name of ['again', 'grown']) await site.assertSame(name)
    assert.deepEqual([...new Set((await site.target.records('keys')).map(({ key }) => key))], ['kept', 'filler'])
  })

  test('notices a log that has gone back in time', async () => {
    await using site = await start()
    await site.create('orders')
    await site.put('orders', 'a')
    using snapshot = new TemporaryDirectory()
    const [broker] = site.kafka.brokers
    const replace = async (from: string, to: string): Promise<void> => {
      await broker!.stop()
      rmSync(to, { recursive: true })
      cpSync(from, to, { recursive: true })
      await broker!.restart()
    }
    await replace(broker!.dataDir, snapshot.path)
    await site.put('orders', 'lost', 'too')
    await site.follow()
    await replace(snapshot.path, broker!.dataDir)
    await site.put('orders', ...'bcdef')
    assert.match(await site.run('--finish'), /orders-0 is copied again/)
    await site.assertSame('orders')
  })
})
