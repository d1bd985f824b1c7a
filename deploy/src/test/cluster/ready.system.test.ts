/** `stratalog cluster ready`, with brokers in this process. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'

test('the cluster is not ready while a replica is cut off or a broker is down', async () => {
  await using cluster = await startTestCluster({ topics: [{ name: 'orders', partitionCount: 3 }] })
  const { bootstrap } = cluster.brokers[0]!
  const ready = (...options: string[]) => runCommand(['cluster', 'ready', ...options], { bootstrap })
  assert.equal(String((await ready('--wait', '1m')).stdout), 'ready: 3 brokers up, 3 partitions in sync\n')

  // Broker 1 reaches both others, so it reports all brokers as up.
  cluster.cut(2, [3])
  await until(async () => /^error: UNHEALTHY: \d partitions? under-replicated/.test((await ready()).stderr))
  cluster.heal()

  await cluster.brokers[2]!.stop()
  const { status, stderr } = await ready('--wait', '1s')
  assert.equal(status, 6)
  assert.match(stderr, /^error: UNHEALTHY: broker 3 is unreachable/m)
  await cluster.brokers[2]!.restart()
  assert.equal(JSON.parse(String((await ready('--wait', '1m', '--output', 'json')).stdout)).ready, true)
})
