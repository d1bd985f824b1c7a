import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { createClient } from '@stratalog/client'
import { TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { planDevCluster } from '../../cli/cluster/dev-topology.ts'
import { runCommand } from '../run-command.ts'

test('a cluster starts at level 1 while its third controller is unknown, and can be upgraded once it joins', async () => {
  using directory = new TemporaryDirectory()
  const plan = await planDevCluster({ brokerCount: 3, basePort: 0, host: '127.0.0.1' })
  const start = (index: number): Promise<BrokerProcess> => {
    const { brokerId, port, settings } = plan[index]!
    const dataDir = join(directory.path, `broker-${brokerId}`)
    return BrokerProcess.start({ brokerId, dataDir, host: '127.0.0.1', port, logPath: `${dataDir}.log`, settings })
  }
  let brokers: readonly BrokerProcess[] = await Promise.all([start(0), start(1)])
  try {
    const upgrade = (...args: string[]) => {
      const bootstrap = brokers.map(({ address }) => address).join(',')
      return runCommand(['cluster', 'upgrade', '--output', 'json', ...args], { bootstrap })
    }
    const early = await upgrade('--dry-run')
    const { code, message } = JSON.parse(early.stderr).error
    assert.equal(code, 'FEATURE_UPDATE_FAILED')
    assert.match(
      message,
      /^feature level 4 cannot be enabled yet: broker 3, a controller, has never been up: start it$/,
    )

    brokers = [...brokers, await start(2)]
    const change = { featureLevel: 4, previousFeatureLevel: 1 }
    assert.deepEqual(JSON.parse(String((await upgrade('--dry-run')).stdout)), { ...change, validateOnly: true })
    assert.deepEqual(JSON.parse(String((await upgrade()).stdout)), { ...change, validateOnly: false })
    assert.match((await upgrade('--level', '1')).stderr, /a level is never lowered/)

    await Promise.all(brokers.map((broker) => broker.stop()))
    brokers = await Promise.all(brokers.map((broker) => broker.restart()))
    for (const { address } of brokers) {
      await using client = createClient({ bootstrap: address })
      const { featureLevel, brokers: described } = await client.admin.describeCluster()
      assert.equal(featureLevel, 4)
      assert.deepEqual(new Set(described.map(({ featureLevelMax }) => featureLevelMax)), new Set([4]))
    }
  } finally {
    await Promise.all(brokers.map((broker) => broker.stop()))
  }
})
