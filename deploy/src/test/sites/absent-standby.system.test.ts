/** The active site while the standby site, which has half of the brokers, is gone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { completes, eventually, NEVER_MS } from '@stratalog/test-support'
import { caughtUp, startSites } from './site-fixture.ts'

for (const count of [1, 3]) {
  test(`writes, expiry and controlled shutdown need no standby, with sites of ${count}`, async () => {
    await using cluster = await startSites({
      brokerCount: count,
      standbyCount: count,
      settingsOf: () => ({ 'retention.check.ms': 100 }),
    })
    const { admin } = cluster.client
    const configs = { 'retention.ms': '1', 'segment.ms': '1', 'min.insync.replicas': String(count) }
    await admin.createTopic({ name: 'orders', partitionCount: 1, configs })
    await caughtUp(cluster)
    const writeAndExpire = async (): Promise<number> => {
      await using producer = createProducer(cluster.client)
      const { offset } = await producer.send({ topic: 'orders', value: 'x' })
      return await eventually(async () => {
        const [partition] = await admin.describePartitions({ topics: ['orders'] })
        assert.ok(partition!.logStartOffset! > offset)
        assert.deepEqual(partition!.problems, [])
        return partition!.leaderId!
      })
    }
    await cluster.stop('B')
    const leader = cluster.brokers[(await writeAndExpire()) - 1]!
    await completes(leader.broker.stop({ graceMs: NEVER_MS }), 'the shutdown of the leader')
    await cluster.stop('A')
    await cluster.restart('A')
    await writeAndExpire()
  })
}
