/** The feature level of a new cluster, and how it is raised. Brokers act as the previous release by announcing a lower one. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { planDevCluster } from '../../cli/cluster/dev-topology.ts'
import { runCommand } from '../run-command.ts'

type Start = (index: number, dependencies?: { featureLevelMax?: number }) => Promise<TestBroker>

/** Returns a function that starts one of three controllers. */
async function threeControllers(t: TestContext): Promise<Start> {
  const plan = await planDevCluster({ brokerCount: 3, basePort: 0, host: '127.0.0.1' })
  return async (index, dependencies = {}) => {
    const { brokerId, settings } = plan[index]!
    const broker = await startTestBroker({ settings: { 'broker.id': brokerId, ...settings }, dependencies })
    t.after(() => broker.close({ timeoutMs: 0 }))
    return broker
  }
}

async function featureLevelOn({ bootstrap }: TestBroker): Promise<number> {
  await using client = createClient({ bootstrap })
  return (await client.admin.describeCluster()).featureLevel
}

test('a cluster has all features of its founding majority, and refuses an older latecomer', async (t) => {
  const start = await threeControllers(t)
  const founders = await Promise.all([start(0), start(1)])
  assert.equal(await featureLevelOn(founders[0]), 7)
  await assert.rejects(start(2, { featureLevelMax: 6 }), { message: /feature level 7/ })
  assert.equal(await featureLevelOn(await start(2)), 7)
})

test('the level is raised once every broker supports it, and is never lowered', async (t) => {
  const start = await threeControllers(t)
  const release: { featureLevelMax?: number } = { featureLevelMax: 6 }
  const brokers = await Promise.all([0, 1, 2].map((index) => start(index, release)))
  const upgrade = (...args: string[]) =>
    runCommand(['cluster', 'upgrade', '--output', 'json', ...args], { bootstrap: brokers[0]!.bootstrap })
  delete release.featureLevelMax
  for (const broker of brokers.slice(0, 2)) await broker.restart()
  const { code, message } = JSON.parse((await upgrade('--level', '7')).stderr).error
  assert.equal(code, 'FEATURE_UPDATE_FAILED')
  assert.match(message, /^feature level 7 cannot be enabled yet: broker 3 /)

  await brokers[2]!.restart()
  const change = { featureLevel: 7, previousFeatureLevel: 6 }
  await until(async () => (await upgrade('--level', '7', '--dry-run')).status === 0, 'all brokers support the level')
  assert.deepEqual(JSON.parse(String((await upgrade('--dry-run')).stdout)), { ...change, validateOnly: true })
  assert.deepEqual(JSON.parse(String((await upgrade()).stdout)), { ...change, validateOnly: false })
  assert.match((await upgrade('--level', '6')).stderr, /a level is never lowered/)

  await Promise.all(brokers.map((broker) => broker.stop()))
  await Promise.all(brokers.map((broker) => broker.restart()))
  assert.deepEqual(await Promise.all(brokers.map(featureLevelOn)), [7, 7, 7])
})
