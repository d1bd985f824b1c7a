/** Forks of tiered topics. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { readCommitted } from './kafka-reads.ts'
import { bucketKeys, createTiered, readKeys, startTiered, writeKeys } from './tiering-fixture.ts'

const isForkPut = ({ kind, key }: { kind: string; key: string }): boolean => kind === 'put' && key.includes('/fork/')

suite('a fork', { concurrency: true }, () => {
  test('has the same records at the same offsets, and both topics continue separately', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    await createTiered(cluster, 't', { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-1' })
    const written = (await writeKeys(cluster, 't', 300)).slice(10)
    await cluster.client.admin.deleteRecords({ topic: 't', partition: 0, beforeOffset: 10 })
    await cluster.client.admin.addPartitions('t', 2)
    const release = cluster.faults.hold(isForkPut)
    const { status, stdout, stderr } = await runCommand(['topic', 'fork', 't', 'fork'], {
      bootstrap: cluster.bootstrap,
    })
    assert.deepEqual([status, String(stdout)], [0, 'forked topic t as fork with 2 partitions\n'], stderr)
    const send = async (topic: string): Promise<string> =>
      `${(await cluster.producer.send({ topic, partition: 0, key: topic, value: '' })).offset} ${topic}`
    assert.deepEqual([await cluster.offset('fork', 'earliest'), await cluster.offset('fork', 'latest')], [10, 300])
    const [inSource, inFork] = [await send('t'), await send('fork')]
    await cluster.restart()
    assert.deepEqual(await readKeys(cluster, 'fork'), [...written, inFork])
    assert.deepEqual(await readKeys(cluster, 't'), [...written, inSource])
    using kafka = await cluster.connectToLeader('fork')
    assert.equal((await readCommitted(kafka, 'fork', 10)).length, written.length + 1)
    release()
  })

  test("keeps a deleted source's objects until it has copied them, and can then be forked itself", async () => {
    let settings = {}
    await using cluster = await startTiered({ settingsOf: () => settings })
    const { admin } = cluster.client
    await createTiered(cluster, 't')
    const written = await writeKeys(cluster, 't', 100)
    const release = cluster.faults.hold((request) => isForkPut(request) && request.key.endsWith('.log'))
    await admin.forkTopic({ source: 't', name: 'fork' })
    await until(() => bucketKeys(cluster).some((key) => key.includes('/fork/')), 'the fork has a manifest')
    await assert.rejects(admin.forkTopic({ source: 'fork', name: 'second' }), /is still copying/)
    // While a fork is being created, only the delete delay protects the source's objects.
    settings = { 'remote.storage.delete.delay.ms': 1000 }
    await cluster.restart()
    await admin.deleteTopic('t', { permanent: true })
    const checksOfFork = (): number =>
      cluster.faults.requests.filter(({ kind, key }) => kind === 'list' && key.includes('/fork/')).length
    const checksBefore = checksOfFork()
    await until(() => checksOfFork() >= checksBefore + 2, 'the deletion has been postponed twice')
    assert.deepEqual(await readKeys(cluster, 'fork'), written)
    release()
    await until(() => bucketKeys(cluster).every((key) => !key.includes('/topics/t/')))
    await cluster.restart()
    written.push(...(await writeKeys(cluster, 'fork', 5)))
    await admin.forkTopic({ source: 'fork', name: 'second' })
    assert.deepEqual(await readKeys(cluster, 'second'), written)
  })

  test("accepts the schemas of its source's subjects, as does a topic that is undeleted under another name", async () => {
    await using cluster = await startTiered()
    const { admin, schemas } = cluster.client
    const valueWithSchema = async (subject: string, type: string): Promise<Buffer> => {
      const value = Buffer.alloc(6)
      value.writeInt32BE(await schemas.register(subject, { schema: `"${type}"` }), 1)
      return value
    }
    await createTiered(cluster, 't', { 'schema.validation': 'full' })
    await admin.forkTopic({ source: 't', name: 'fork' })
    await admin.forkTopic({ source: 'fork', name: 'second' })
    await admin.deleteTopic('t')
    await cluster.run(['topic', 'undelete', 't', '--as', 'renamed'])
    const [inherited, own] = [await valueWithSchema('t-value', 'int'), await valueWithSchema('fork-value', 'long')]
    for (const topic of ['fork', 'second', 'renamed']) await cluster.producer.send({ topic, value: inherited })
    for (const topic of ['fork', 'second']) await cluster.producer.send({ topic, value: own })
    await assert.rejects(cluster.producer.send({ topic: 'renamed', value: own }), { code: 'INVALID_RECORD' })
  })

  test('can be made over HTTP, of a topic that is tiered by default', async () => {
    await using cluster = await startTiered({
      settingsOf: () => ({ 'topic.defaults.remote.storage.enable': 'true' }),
    })
    await cluster.client.admin.createTopic({ name: 't', partitionCount: 1 })
    const written = await writeKeys(cluster, 't', 10)
    const response = await fetch(`http://${cluster.bootstrap}/v1/topics/t/forks`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ name: 'fork' }),
    })
    assert.equal(response.status, 201, await response.text())
    assert.deepEqual(await readKeys(cluster, 'fork'), written)
  })

  test('is refused, with the reason, for an unsuitable source, name or setting, or while the bucket is down', async () => {
    await using cluster = await startTiered()
    const { admin } = cluster.client
    await createTiered(cluster, 't')
    await admin.createTopic({ name: 'plain' })
    const refuses = (fork: object, code: string): Promise<void> =>
      assert.rejects(admin.forkTopic({ source: 't', name: 'fork', ...fork }), { code })
    await refuses({ source: 'unknown' }, 'UNKNOWN_TOPIC_OR_PARTITION')
    await refuses({ source: 'plain' }, 'INVALID_REQUEST')
    await refuses({ name: 'plain' }, 'TOPIC_ALREADY_EXISTS')
    await refuses({ configs: { 'remote.storage.enable': false } }, 'INVALID_CONFIG')
    await refuses({ replicationFactor: 2 }, 'INVALID_REPLICATION_FACTOR')
    await refuses({ configs: { 'cleanup.policy': 'compact', 'local.retention.ms': '-2' } }, 'INVALID_CONFIG')
    await admin.forkTopic({ source: 't', name: 'fork', validateOnly: true })
    cluster.faults.goDown()
    await assert.rejects(admin.forkTopic({ source: 't', name: 'fork' }), /the store is down/)
    assert.deepEqual(
      (await admin.listTopics()).map(({ name }) => name),
      ['plain', 't'],
    )
  })
})
