/** Tiered topics across crashes, outages of the bucket, and lost objects. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mock, suite, test } from 'node:test'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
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

const objectPathOf = (cluster: TieredCluster): string =>
  join(cluster.bucketPath, bucketKeys(cluster).find((key) => key.endsWith('.log'))!)

suite('tiered storage under failures', { concurrency: true }, () => {
  test('an upload that stops at any request is completed after the restart, without new writes', async () => {
    await using cluster = await startTiered()
    // A first round lists the manifests, writes and checks the object, and writes the manifest.
    const stops = ['list manifests/', 'put .log', 'get .log', 'put .json']
    const topics = stops.map((_, index) => `t${index}`)
    const stopped = new Set<string>()
    for (const topic of topics) await createTiered(cluster, topic)
    cluster.faults.hold(({ kind, key }) => {
      const index = topics.findIndex((topic) => key.includes(`/topics/${topic}/`))
      const [stopKind, suffix = ''] = stops[index]?.split(' ') ?? []
      return kind === stopKind && key.endsWith(suffix) && Boolean(stopped.add(topics[index]!))
    })
    const written = await Promise.all(topics.map((topic) => writeKeys(cluster, topic, 10)))
    await until(() => stopped.size === topics.length)
    await cluster.brokers[0]!.stop()
    cluster.faults.heal()
    await cluster.brokers[0]!.restart()
    for (const [index, topic] of topics.entries()) {
      await waitUntilOffloaded(cluster, topic)
      assert.deepEqual(await readKeys(cluster, topic), written[index])
    }
  })

  test('a restart with the bucket down keeps the log start, and the read error ends with the outage', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    await createTiered(cluster, 't')
    const written = await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    cluster.faults.goDown()
    await cluster.restart()
    assert.equal(await cluster.offset('t', 'earliest'), 0)
    const reading = readKeys(cluster, 't')
    await until(async () => /reading from the bucket fails/.test(await cluster.problems()))
    cluster.faults.heal()
    assert.deepEqual(await reading, written)
    await until(async () => !/reading from the bucket fails/.test(await cluster.problems()))
  })

  test('a consumer that waits for the bucket logs the cause', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await writeKeys(cluster, 't', 10)
    await waitUntilOffloaded(cluster, 't')
    const path = objectPathOf(cluster)
    renameSync(path, `${path}.moved`)
    const lines: string[] = []
    const log = (details: object, message?: string): void => void lines.push(`${JSON.stringify(details)} ${message}`)
    await using client = createClient({
      bootstrap: cluster.bootstrap,
      logger: { ...SILENT_LOGGER, warn: log, info: log },
    })
    await using consumer = createConsumer(client)
    await consumer.assign({ topics: ['t'], from: 'earliest' })
    await until(() => lines.some((line) => /BUCKET_NOT_READABLE.*\.log does not exist/.test(line)))
    const refreshes = mock.method(client.metadata, 'refresh').mock
    await until(() => refreshes.callCount() >= 3, 'three retries')
    assert.equal(lines.filter((line) => /BUCKET_NOT_READABLE|can be read again/.test(line)).length, 1)
    renameSync(`${path}.moved`, path)
    await until(() => lines.some((line) => line.includes('t-0 can be read again')))
  })

  test('nothing is uploaded to a directory that is no longer mounted', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    const written = await writeKeys(cluster, 't', 10)
    await waitUntilOffloaded(cluster, 't')
    const mounted = `${cluster.bucketPath}.mounted`
    renameSync(cluster.bucketPath, mounted)
    mkdirSync(cluster.bucketPath, { recursive: true })
    written.push(...(await writeKeys(cluster, 't', 10)))
    await until(async () => /has no manifest/.test(await cluster.problems()))
    assert.deepEqual(
      bucketKeys(cluster).filter((key) => key.includes('/topics/')),
      [],
    )
    rmSync(cluster.bucketPath, { recursive: true })
    renameSync(mounted, cluster.bucketPath)
    await waitUntilOffloaded(cluster, 't')
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('records with future timestamps are uploaded on time, and leave the disk by its size limit', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't', { 'local.retention.ms': '-2', 'local.retention.bytes': '0' })
    const record = { topic: 't', value: Buffer.alloc(600_000), timestamp: Date.now() + 30 * 60_000 }
    for (let count = 0; count < 4; count++) await cluster.producer.send(record)
    await until(async () => (await cluster.offset('t', 'pending')) === 4 && cluster.firstSegment(1, 't')! >= 2)
    assert.equal((await readKeys(cluster, 't')).length, 4)
  })

  test('a missing object is found by the sweep, and uploaded again from the log', async () => {
    await using cluster = await startTiered({ settingsOf: () => ({ 'remote.storage.delete.delay.ms': 1000 }) })
    await createTiered(cluster, 't', { 'local.retention.ms': '-1' })
    await writeKeys(cluster, 't', 10)
    await cluster.client.admin.bucket.sync()
    const path = objectPathOf(cluster)
    rmSync(path)
    await until(() => existsSync(path))
    await cluster.faults.withoutSweeps(() => cluster.run(['bucket', 'verify', cluster.bucketUrl, '--deep']))
    await until(async () => !/tiered storage/.test(await cluster.problems()))
  })

  test('a corrupt object that a reader needs is uploaded again by a follower that still has its records', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    await createTiered(cluster, 't')
    // A follower that cannot read the manifest removes no segments.
    const followerId = 1 + ((await cluster.leaderId('t')) % 3)
    cluster.faults.hold(({ brokerId, key }) => brokerId === followerId && key.includes('/manifests/'))
    const written = await writeKeys(cluster, 't', 10)
    await cluster.client.admin.bucket.sync()
    await waitUntilOffloaded(cluster, 't')
    for (const key of bucketKeys(cluster).filter((each) => each.endsWith('.log'))) {
      writeFileSync(join(cluster.bucketPath, key), 'wrong', { flag: 'r+' })
    }
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })
})
