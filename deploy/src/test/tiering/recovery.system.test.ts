/** The bucket as a survivor of a disaster. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { createTiered, readKeys, startTiered, waitUntilOffloaded, writeKeys } from './tiering-fixture.ts'

const COMPACTED = { 'cleanup.policy': 'compact', 'local.retention.ms': '-2' }

suite('a recovery of tiered topics', { concurrency: true }, () => {
  test('continues from the bucket if that is ahead of the surviving replica', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    const { admin } = cluster.client
    const topics = ['ahead', 'compacted', 'behind']
    await createTiered(cluster, 'ahead')
    await createTiered(cluster, 'compacted', COMPACTED)
    await createTiered(cluster, 'behind', { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-2' })
    const written = await Promise.all(topics.map((topic) => writeKeys(cluster, topic, 5)))
    await admin.bucket.sync()
    written[2]!.push(...(await writeKeys(cluster, 'behind', 5)))
    await cluster.run(['consume', 'ahead', '--group', 'readers', '--quiet'])
    await cluster.run(['cluster', 'ready', '--wait', '2m'])
    await cluster.brokers[0]!.stop()
    for (const index of [0, 1]) {
      const topic = topics[index]!
      written[index]!.push(...(await writeKeys(cluster, topic, 5)))
      await cluster.producer.transaction((tx) => tx.send({ topic, key: 'tx', value: 'x' }))
      await until(async () => (await readKeys(cluster, topic)).length > written[index]!.length)
      written[index] = await readKeys(cluster, topic)
      const offset = Number.parseInt(written[index].at(-1)!, 10)
      await until(async () => (await admin.bucket.sync({ topic }))[0]!.remoteEndOffset > offset)
    }
    await Promise.all(cluster.brokers.slice(1).map((broker) => broker.stop()))

    const { dataDir } = cluster.brokers[0]!
    const recover = ['cluster', 'recover', '--lost', '2,3', '--data', dataDir, '--allow-empty', '--yes']
    const settings = ['listen=127.0.0.1:0', `peer.listen=${cluster.peerAddresses[0]}`].flatMap((each) => [
      '--set',
      each,
    ])
    const { stderr } = await cluster.run([...recover, ...settings], { status: 1 })
    assert.match(stderr, /the bucket may have records of \w+-0 .* no remote\.storage\.url[\s\S]*--ignore-bucket/)
    const { stdout } = await cluster.run([...recover, ...settings, '--set', `remote.storage.url=${cluster.bucketUrl}`])
    assert.match(stdout, /ahead-0 +1 +bucket[\s\S]*behind-0 +1 +replica[\s\S]*compacted-0 +1 +bucket/)
    assert.match(stdout, /0 group offsets lowered/)
    assert.ok(existsSync(join(dataDir, 'set-aside')))

    await cluster.brokers[0]!.restart()
    await cluster.reconnect()
    for (const [index, topic] of topics.entries()) {
      assert.deepEqual(await readKeys(cluster, topic), written[index])
      written[index]!.push(...(await writeKeys(cluster, topic, 1)))
    }
    await cluster.run(['bucket', 'sync'])
    await cluster.run(['bucket', 'verify', cluster.bucketUrl, '--deep'])
    await waitUntilOffloaded(cluster, 'ahead')
    assert.deepEqual(await readKeys(cluster, 'ahead'), written[0])
    assert.doesNotMatch(await cluster.problems(), /tiered storage/)
  })

  test('needs no replica, also for a fork that has copied nothing, but does not pass over an outage', async () => {
    await using cluster = await startTiered({ brokerCount: 2 })
    const { admin } = cluster.client
    await admin.balance.pause()
    await admin.drainBroker(1, { force: true })
    await createTiered(cluster, 't', {}, 1)
    const written = await writeKeys(cluster, 't', 20)
    cluster.faults.hold(({ kind, key }) => kind === 'put' && key.includes('/topics/fork/'))
    await admin.forkTopic({ source: 't', name: 'fork' })
    await admin.drainBroker(1, { undo: true })
    await cluster.brokers[1]!.stop()

    const recover = ['partition', 'recover', '--lost', '2', '--yes']
    cluster.faults.goDown()
    assert.match((await cluster.run(recover, { status: 1 })).stderr, /cannot be read: the store is down/)
    assert.match((await cluster.run([...recover, '--ignore-bucket'], { status: 2 })).stderr, /would lose all records/)
    cluster.faults.heal()
    await cluster.run(recover)
    for (const topic of ['t', 'fork']) {
      const later = await writeKeys(cluster, topic, 1)
      await admin.bucket.sync({ topic })
      assert.deepEqual(await readKeys(cluster, topic), [...written, ...later])
    }
  })
})
