/** A standby site whose brokers have other settings than the active one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { createClient } from '@stratalog/client'
import { eventually, temporaryDirectory } from '@stratalog/test-support'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

const RETENTION = 'topic.defaults.retention.ms'

test('the longest retention applies in both sites, until the last file that has it changes', async () => {
  const retentions = [-1, 3000]
  await using cluster = await startSites({ settingsOf: (id) => ({ [RETENTION]: retentions[id - 1]! }) })
  await cluster.client.admin.createTopic({ name: 'ledger' })
  await switchTo(cluster, 'B')
  await using client = createClient({ bootstrap: cluster.bootstrapOf('B') })
  const retention = async (): Promise<string | undefined> =>
    (await client.admin.describeTopicConfig('ledger')).find(({ key }) => key === 'retention.ms')?.value
  assert.equal(await retention(), '-1')
  const { stdout } = await cluster.run(['cluster', 'health'])
  assert.match(
    stdout,
    /^notice: topic.defaults.retention.ms is -1 on broker 1, but 3000 on broker 2\. All brokers use -1/m,
  )
  retentions[0] = 3000
  await cluster.stop('A')
  await cluster.restart('A')
  await eventually(async () => assert.equal(await retention(), '3000'))
})

test('a switch is refused until the site can read the tiered history', async (t) => {
  const [own, other] = [temporaryDirectory(t), temporaryDirectory(t)].map((path) => pathToFileURL(path).href)
  const urls = [own!, own!]
  await using cluster = await startSites({ settingsOf: (id) => ({ 'remote.storage.url': urls[id - 1]! }) })
  await cluster.client.admin.createTopic({ name: 'orders', configs: { 'remote.storage.enable': 'true' } })
  const restartStandbyWith = async (url: string): Promise<void> => {
    urls[1] = url
    await cluster.stop('B')
    await cluster.restart('B')
    await caughtUp(cluster)
  }
  await using client = createClient({ bootstrap: cluster.bootstrapOf('A') })
  await restartStandbyWith('')
  await assert.rejects(client.admin.sites.switch('B'), /broker 2 has no remote.storage.url/)
  await restartStandbyWith(other!)
  await assert.rejects(client.admin.sites.switch('B'), /broker 2 cannot use the bucket/)
  await restartStandbyWith(own!)
  await switchTo(cluster, 'B')
})
