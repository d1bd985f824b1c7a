/** How idle topics notice that the bucket has lost objects, and what keeps an operator from losing more. */
import assert from 'node:assert/strict'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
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

const ON_DISK = { 'local.retention.ms': '-2' }

function removeObject(cluster: TieredCluster, topic: string): string {
  const key = bucketKeys(cluster).find((each) => each.includes(`/topics/${topic}/`) && each.endsWith('.log'))!
  rmSync(join(cluster.bucketPath, key))
  return join(cluster.bucketPath, key)
}

suite('an idle tiered topic', { concurrency: true }, () => {
  test('is uploaded again by `bucket sync` and `cluster health` while the disks have it', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't', ON_DISK)
    await createTiered(cluster, 'compacted', { ...ON_DISK, 'cleanup.policy': 'compact' })
    const topics = ['t', 'compacted']
    const written = await Promise.all(topics.map((topic) => writeKeys(cluster, topic, 10)))
    await cluster.run(['bucket', 'sync'])
    for (const command of ['bucket sync', 'cluster health']) {
      rmSync(cluster.bucketPath, { recursive: true })
      await cluster.run(command.split(' '))
      for (const topic of topics) removeObject(cluster, topic)
      await cluster.run(command.split(' '))
    }
    await using target = await startTiered()
    await target.run(['restore', cluster.bucketUrl])
    assert.deepEqual(await Promise.all(topics.map((topic) => readKeys(target, topic))), written)
  })

  test('fails both commands if only the bucket had the records', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await writeKeys(cluster, 't', 10)
    await waitUntilOffloaded(cluster, 't')
    removeObject(cluster, 't')
    assert.match(
      (await cluster.run(['cluster', 'health'], { status: 6 })).stdout,
      /that the manifest names are missing/,
    )
    await assert.rejects(cluster.client.admin.bucket.sync(), { code: 'OBJECT_NOT_FOUND' })
    rmSync(cluster.bucketPath, { recursive: true })
    assert.match((await cluster.run(['cluster', 'health'], { status: 6 })).stdout, /has no manifest/)
    await assert.rejects(cluster.client.admin.bucket.sync(), /has no manifest/)
  })

  test('replaces a missing object before it removes the segment', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't', ON_DISK)
    const written = await writeKeys(cluster, 't', 10)
    await cluster.client.admin.bucket.sync()
    const path = removeObject(cluster, 't')
    await cluster.client.admin.alterTopicConfig('t', { set: { 'local.retention.ms': '0' } })
    await waitUntilOffloaded(cluster, 't')
    assert.ok(existsSync(path))
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('loses its history to a script only with a warning that names the offsets', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't', { 'remote.log.delete.on.disable': 'true' })
    await createTiered(cluster, 'whole', { ...ON_DISK, 'remote.log.delete.on.disable': 'true' })
    await writeKeys(cluster, 't', 10)
    await waitUntilOffloaded(cluster, 't')
    const disable = (topic: string): string[] => ['topic', 'alter', topic, '--config', 'remote.storage.enable=false']
    assert.equal((await cluster.run(disable('whole'))).stderr, '')
    assert.match((await cluster.run(disable('t'))).stderr, /HISTORY_DELETED.*permanently deletes .*t-0: offsets 0 to 9/)
    await until(async () => (await cluster.offset('t', 'earliest')) >= 10)
  })
})
