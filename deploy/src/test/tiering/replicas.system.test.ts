/** Tiered storage with several replicas: elections, new replicas, and brokers that cannot use the bucket. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { clientBatch } from '@stratalog/broker/testing'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { produce } from './kafka-reads.ts'
import {
  createTiered,
  readKeys,
  startTiered,
  type TieredCluster,
  waitUntilOffloaded,
  writeKeys,
} from './tiering-fixture.ts'

const BROKER_IDS = [1, 2, 3]

async function lead(cluster: TieredCluster, topic: string, brokerId: number): Promise<void> {
  await eventually(() => cluster.client.admin.transferLeader(topic, 0, brokerId))
}

suite('tiered replicas', { concurrency: true }, () => {
  test('leadership moves back and forth during uploads; every replica trims, and every record is read once', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    await createTiered(cluster, 't')
    const written: string[] = []
    for (const held of ['.log', '.json', '.log']) {
      const isHeld = ({ kind, key }: { kind: string; key: string }): boolean => kind === 'put' && key.endsWith(held)
      cluster.faults.requests.length = 0
      const release = cluster.faults.hold(isHeld)
      written.push(...(await writeKeys(cluster, 't', 300, 5000)))
      // An election may have replaced the leader during the writes.
      let leaderId = 0
      await until(async () => {
        leaderId = await cluster.leaderId('t')
        return cluster.faults.requests.some((request) => request.brokerId === leaderId && isHeld(request))
      })
      await lead(cluster, 't', (leaderId % 3) + 1)
      release()
    }
    const end = await cluster.offset('t', 'latest')
    await until(() => BROKER_IDS.every((brokerId) => cluster.firstSegment(brokerId, 't')! >= end))
    for (const brokerId of BROKER_IDS) {
      await lead(cluster, 't', brokerId)
      assert.deepEqual(await readKeys(cluster, 't'), written)
    }
  })

  test('a new replica copies only the tail, and still knows producers and deletions', async () => {
    await using cluster = await startTiered({ brokerCount: 2 })
    await createTiered(cluster, 't', { 'local.retention.ms': '-1' }, 1)
    const source = await cluster.leaderId('t')
    const target = 3 - source
    const batch = (producerEpoch: number, baseSequence: number): Buffer =>
      clientBatch('r', { recordCount: 10, producerId: 7, producerEpoch, baseSequence })
    using first = await cluster.connectToLeader('t')
    assert.deepEqual([await produce(first, 't', batch(0, 0)), await produce(first, 't', batch(1, 0))], [0, 10])
    await until(async () => (await cluster.offset('t', 'pending')) === 20)
    cluster.faults.hold(({ kind }) => kind === 'put')
    await cluster.client.admin.deleteRecords({ topic: 't', partition: 0, beforeOffset: 5 })
    await cluster.client.admin.movePartition({ topic: 't', partition: 0, replicas: [target] })
    await until(() => cluster.firstSegment(source, 't') === null)
    assert.equal(cluster.firstSegment(target, 't'), 20)
    for (const restarts of [false, true]) {
      if (restarts) await cluster.restart()
      using kafka = await cluster.connectToLeader('t')
      assert.equal(await produce(kafka, 't', batch(1, 0)), 10, 'a retry gets its first offset')
      assert.equal(await produce(kafka, 't', batch(0, 10)), 'INVALID_PRODUCER_EPOCH')
      assert.deepEqual([await cluster.offset('t', 'earliest'), await cluster.offset('t', 'latest')], [5, 20])
      assert.equal((await readKeys(cluster, 't')).length, 15)
    }
  })

  test('a broker with another bucket trims nothing, as follower or leader, and reports why', async () => {
    using other = new TemporaryDirectory()
    let strayId = 0
    const strayUrl = pathToFileURL(join(other.path, 'bucket')).href
    const settingsOf = (brokerId: number) => (brokerId === strayId ? { 'remote.storage.url': strayUrl } : {})
    await using cluster = await startTiered({ brokerCount: 3, settingsOf })
    await createTiered(cluster, 't')
    const leaderId = await cluster.leaderId('t')
    strayId = (leaderId % 3) + 1
    await cluster.brokers[strayId - 1]!.restart()
    await assert.rejects(createTiered(cluster, 'u'), {
      code: 'INVALID_CONFIG',
      message: /does not see what another broker/,
    })
    const written = await writeKeys(cluster, 't', 100)
    await waitUntilOffloaded(cluster, 't')
    await until(async () => /cannot be read, so no segments are removed/.test(await cluster.problems()))

    await lead(cluster, 't', strayId)
    written.push(...(await writeKeys(cluster, 't', 100)))
    const end = await cluster.offset('t', 'latest')
    await until(async () => (await cluster.offset('t', 'pending')) === end)
    await lead(cluster, 't', leaderId)
    await waitUntilOffloaded(cluster, 't')
    assert.equal(cluster.firstSegment(strayId, 't'), 0)
    assert.deepEqual(await readKeys(cluster, 't'), written)
  })

  test('idle partitions are only checked after a restart, and nothing is written', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    for (const topic of ['empty', 'uploaded', 'busy']) await createTiered(cluster, topic)
    await writeKeys(cluster, 'uploaded', 10)
    await until(() => BROKER_IDS.every((brokerId) => cluster.firstSegment(brokerId, 'uploaded')! >= 10))
    cluster.faults.requests.length = 0
    await cluster.restart()
    await cluster.leaderId('uploaded')
    // Two uploads of another topic take several ticks.
    for (let count = 0; count < 2; count++) {
      await writeKeys(cluster, 'busy', 1)
      await waitUntilOffloaded(cluster, 'busy')
    }
    const requests = cluster.faults.requests.filter(({ key }) => !key.includes('/busy/') && !key.includes('/cluster/'))
    assert.ok(requests.every(({ kind }) => kind === 'list' || kind === 'get'))
    // A check takes four requests, and each broker may have led.
    assert.ok(requests.length > 0 && requests.length <= 5 * BROKER_IDS.length, JSON.stringify(requests))
  })
})
