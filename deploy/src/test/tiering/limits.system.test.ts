/** Reads from the bucket count against quotas, end with their permission, and can be aborted. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { Fetch } from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { createTiered, startTiered, type TieredCluster, waitUntilOffloaded, writeKeys } from './tiering-fixture.ts'

const isObjectGet = ({ kind, key }: { kind: string; key: string }): boolean => kind === 'get' && key.endsWith('.log')

async function startOffloaded(settings: Record<string, string> = {}): Promise<TieredCluster> {
  const cluster = await startTiered({ settingsOf: () => settings })
  await createTiered(cluster, 't')
  await writeKeys(cluster, 't', 500)
  await waitUntilOffloaded(cluster, 't')
  cluster.faults.requests.length = 0
  return cluster
}

suite('a read from the bucket', { concurrency: true }, () => {
  test("counts against the consumer's quota", async () => {
    await using cluster = await startOffloaded()
    await cluster.client.admin.security.setQuotas({ clientId: null }, { set: { consumer_byte_rate: 10_000 } })
    using kafka = await cluster.connectToLeader('t')
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e6 }] }]
    const { throttleTimeMs } = await kafka.call(Fetch, 12, { maxWaitMs: 10_000, minBytes: 1, maxBytes: 1e6, topics })
    assert.ok(throttleTimeMs > 0 && cluster.faults.requests.some(isObjectGet))
  })

  test('ends when its permission is revoked during the download', async () => {
    await using cluster = await startOffloaded({
      auth: 'optional',
      authorization: 'on',
      'super.users': 'User:ANONYMOUS',
    })
    const { security } = cluster.client.admin
    const acl = { principal: 'User:alice', resourceType: 'topic', name: 't', operation: 'read' } as const
    await security.setPassword('alice', 'password')
    await security.createAcls([acl])
    const auth = { user: 'alice', password: 'password' }
    await using client = createClient({ bootstrap: cluster.bootstrap, auth, logger: SILENT_LOGGER })
    await using consumer = createConsumer(client)
    const release = cluster.faults.hold(isObjectGet)
    const reading = assert.rejects(
      async () => {
        for await (const _ of await consumer.assign({ topics: ['t'], from: 'earliest' }))
          assert.fail('a record was read')
      },
      { code: 'TOPIC_AUTHORIZATION_FAILED' },
    )
    await until(() => cluster.faults.requests.some(isObjectGet))
    await security.deleteAcls([acl])
    release()
    await reading
  })

  test("delays neither a consumer's close nor a broker's stop, and a fork can be aborted", async () => {
    await using cluster = await startOffloaded()
    cluster.faults.hold(() => true)
    const consumer = createConsumer(cluster.client)
    const reading = (await consumer.assign({ topics: ['t'], from: 'earliest' }))[Symbol.asyncIterator]().next()
    await until(() => cluster.faults.requests.some(({ kind }) => kind === 'get'))
    await consumer.close()
    assert.equal((await reading).done, true)
    const forking = cluster.client.admin.forkTopic({ source: 't', name: 'fork' }, { signal: AbortSignal.timeout(100) })
    await assert.rejects(forking, { code: 'CANCELLED' })
    await cluster.brokers[0]!.stop()
  })
})
