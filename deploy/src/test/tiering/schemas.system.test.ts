/** The schema registry in the cluster manifest: uploads, restores, offline replay and verification. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import {
  type ClusterManifest,
  listClusterManifests,
  openStore,
  parsePathOrUrl,
  readClusterManifest,
} from '@stratalog/bucket'
import { bucketSource } from '@stratalog/consumer'
import { RECOVERY_ID_GAP } from '@stratalog/registry/state'
import { until } from '@stratalog/test-support'
import { avroSchema, issueSchemaId, valueWithSchema } from '../backup/schema-steps.ts'
import { flipByte, run } from './offline-reads.ts'
import { createTiered, startTiered, type TieredCluster, writeKeys } from './tiering-fixture.ts'

const RARE_UPLOADS = { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-1' }

/** Writes a record with a new schema, and returns its id. */
async function write({ client }: TieredCluster, topic: string, doc: string): Promise<number> {
  const id = await client.schemas.register(`${topic}-value`, avroSchema(doc))
  await client.admin.produceRecords({ topic, partition: 0, records: [{ value: valueWithSchema(id) }] })
  return id
}

async function manifestOf({ bucketUrl }: TieredCluster): Promise<ClusterManifest> {
  const store = openStore(parsePathOrUrl(bucketUrl))
  try {
    return await readClusterManifest(store, (await listClusterManifests(store))[0]!.key)
  } finally {
    await store.close()
  }
}

/** Returns the text of a schema as a replay of the topic finds it. */
async function savedSchema(
  { bucketUrl }: TieredCluster,
  topic: string | null,
  id: number,
): Promise<string | undefined> {
  await using source = bucketSource(bucketUrl)
  const resolver = await source.schemas!()
  if (topic !== null) await source.topic(topic)
  return (await resolver?.resolve(id))?.schema
}

suite('schemas in tiered history', { concurrency: true }, () => {
  test('are uploaded soon after a change and only then, verified, and removed when replaced', async () => {
    await using cluster = await startTiered({ settingsOf: () => ({ 'remote.storage.delete.delay.ms': 1000 }) })
    const { admin, schemas } = cluster.client
    await createTiered(cluster, 't', RARE_UPLOADS)
    await writeKeys(cluster, 't', 1)
    await admin.bucket.sync()
    assert.equal((await manifestOf(cluster)).schemas, undefined)
    await write(cluster, 't', 'first')
    await admin.bucket.sync()
    const first = (await manifestOf(cluster)).schemas!
    await createTiered(cluster, 'other', RARE_UPLOADS)
    await admin.bucket.sync()
    assert.deepEqual((await manifestOf(cluster)).schemas, first)
    assert.equal(cluster.faults.requests.filter(({ kind, key }) => kind === 'put' && key === first.path).length, 1)

    const id = await schemas.register('t-value', avroSchema('second'))
    await until(async () => (await savedSchema(cluster, null, id)) !== undefined, 'the new schema is uploaded')
    let round = 0
    await until(async () => {
      await admin.alterTopicConfig('other', { set: { 'segment.ms': String(86_400_000 + round++) } })
      await admin.bucket.sync()
      return !existsSync(join(cluster.bucketPath, first.path))
    }, 'the replaced file is removed')
    const verify = (status = 0) =>
      cluster.faults.withoutSweeps(() => run(['bucket', 'verify', cluster.bucketUrl], status))
    assert.match((await verify()).stdout, /has 2 intact schemas/)
    flipByte(join(cluster.bucketPath, (await manifestOf(cluster)).schemas!.path), 30)
    assert.match((await verify(6)).stderr, /\.jsonl is corrupt/)
    await cluster.restart()
    await admin.bucket.sync()
    await verify()
  })

  test('are restored with a gap in the ids, except in their own cluster', async () => {
    await using source = await startTiered()
    await createTiered(source, 't', RARE_UPLOADS)
    const id = await write(source, 't', 'first')
    await source.run(['bucket', 'sync'])
    await using target = await startTiered()
    for (let count = 0; count < 2; count++) await target.run(['restore', source.bucketUrl])
    assert.deepEqual(await target.client.schemas.schema(id), await source.client.schemas.schema(id))
    assert.equal(await issueSchemaId(target), id + RECOVERY_ID_GAP + 1)
    await source.run(['restore', source.bucketUrl, '--topic', 't', '--rename', 't=copy'])
    assert.equal(await issueSchemaId(source), id + 1)
  })

  test("a replay uses the registry of its topic's cluster, even if another one has reused the cluster id", async () => {
    await using first = await startTiered({ settingsOf: () => ({ 'cluster.id': 'prod' }) })
    const settingsOf = () => ({ 'cluster.id': 'prod', 'remote.storage.url': first.bucketUrl })
    await using second = await startTiered({ settingsOf })
    for (const [topic, cluster] of Object.entries({ first, second })) {
      await createTiered(cluster, topic, RARE_UPLOADS)
      assert.equal(await write(cluster, topic, topic), 1)
      await cluster.run(['bucket', 'sync'])
    }
    for (const topic of ['first', 'second']) assert.ok((await savedSchema(first, topic, 1))!.includes(topic))
    await assert.rejects(savedSchema(first, null, 1), { code: 'INVALID_SCHEMA', message: /different schemas/ })
  })

  test('survive a new controller that cannot reach the registry, and do not delay its manifest', async () => {
    // Broker 1 is the only controller, and the registry needs both brokers.
    await using cluster = await startTiered({ brokerCount: 2 })
    const { admin } = cluster.client
    await createTiered(cluster, 't', RARE_UPLOADS)
    const id = await write(cluster, 't', 'first')
    await admin.bucket.sync()
    await Promise.all(cluster.brokers.map((broker) => broker.stop()))
    await cluster.brokers[0]!.restart()
    await until(async () => (await manifestOf(cluster)).omissions.some(({ part }) => part === 'schemas'))
    assert.match((await savedSchema(cluster, 't', id))!, /first/)
    assert.match((await run(['bucket', 'verify', cluster.bucketUrl], 6)).stdout, /registry was unavailable/)
    assert.match((await run(['restore', cluster.bucketUrl, '--dry-run'], 6)).stderr, /INCOMPLETE: the schema registry/)
    await cluster.brokers[1]!.restart()
    await admin.bucket.sync()
    assert.deepEqual((await manifestOf(cluster)).omissions, [])
  })
})
