/** The failover of three broker processes. failures.system.test.ts has the other failures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

test('each broker in turn is killed under load; nothing is lost, and it catches up when it is back', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.waitForPreferredLeaders()
  for (const brokerId of [1, 2, 3]) {
    await cluster.whileSending(TOPIC, async () => {
      await cluster.broker(brokerId).kill()
      // One of the three is the active controller, whose election the request rides out.
      const quorum = await fetch(`http://${cluster.brokers[brokerId % 3]!.address}/v1/cluster/quorum`)
      assert.equal(quorum.status, 200, await quorum.text())
      await cluster.send(TOPIC, 200)
      await cluster.until(
        async () => {
          const [topic] = await cluster.client.admin.describeTopics([TOPIC])
          return topic!.partitions.every(({ leaderId }) => leaderId && leaderId !== brokerId)
        },
        () => `a partition has no other leader than broker ${brokerId}`,
      )
      await cluster.restart(brokerId)
      await cluster.waitUntilHealthy()
    })
  }
  await cluster.assertNoRecordLost(TOPIC)
})
