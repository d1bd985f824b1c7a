/** Authorization and quotas in the standby site. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { basicAuthHeader } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import type { Site } from '../cluster/in-process-cluster.ts'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

const password = 'a password for tests'
const directory = new TemporaryDirectory()
writeFileSync(directory.join('password'), password)
const cluster = await startSites({
  client: { auth: { user: 'admin', password } },
  settingsOf: (brokerId) => ({
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    'super.password.file': directory.join('password'),
    'broker.rack': `rack-${brokerId}`,
  }),
})
const { admin } = cluster.client
after(async () => {
  await cluster[Symbol.asyncDispose]()
  directory[Symbol.dispose]()
})

const connect = (user: string, site: Site): Client =>
  createClient({ bootstrap: cluster.bootstrapOf(site), auth: { user, password }, logger: SILENT_LOGGER })

async function get(site: Site, path: string): Promise<string> {
  const headers = basicAuthHeader('admin', password)
  return await (await fetch(`http://${cluster.bootstrapOf(site)}${path}`, { headers })).text()
}

test('a read in the standby site counts towards quotas, and ends when its permission is revoked', async () => {
  const acl = { resourceType: 'topic', name: 'orders', principal: 'User:shop', operation: 'read' } as const
  await admin.createTopic({ name: 'orders', partitionCount: 1 })
  await admin.security.setPassword('shop', password)
  await admin.security.createAcls([acl])
  await admin.security.setQuotas({ user: 'shop' }, { set: { consumer_byte_rate: 100_000 } })
  await caughtUp(cluster)
  await using client = connect('shop', 'A')
  await using consumer = createConsumer(client, { rack: 'rack-2' })
  const records = (await consumer.assign({ topics: ['orders'], from: 'earliest' }))[Symbol.asyncIterator]()
  await eventually(async () => {
    await admin.produceRecords({ topic: 'orders', partition: 0, records: [{ value: 'x'.repeat(100_000) }] })
    await records.next()
    assert.match(await get('B', '/metrics'), /^stratalog_throttled_total\S* [1-9]/m)
  })
  await admin.security.createAcls([{ ...acl, permission: 'deny' }])
  await assert.rejects(records.next(), { code: 'TOPIC_AUTHORIZATION_FAILED' })
})

test('a standby broker checks who may see and switch sites, and the change history names the user', async () => {
  await using shop = connect('shop', 'B')
  await assert.rejects(shop.admin.sites.describe(), { code: 'CLUSTER_AUTHORIZATION_FAILED' })
  await assert.rejects(shop.admin.sites.switch('B'), { code: 'CLUSTER_AUTHORIZATION_FAILED' })
  await switchTo(cluster, 'B')
  await eventually(async () => {
    assert.match(await get('B', '/v1/cluster/changes'), /"user":"[^"]*admin","text":"The switch to site B/)
  })
})

test('a standby broker with stale metadata still describes the sites', async () => {
  await admin.alterBrokerConfig(null, { set: { 'metadata.max.staleness.ms': '5000' } })
  await caughtUp(cluster)
  await using connected = connect('admin', 'A')
  // This makes the standby broker apply the change.
  await connected.admin.sites.describe()
  await cluster.stop('B')
  await eventually(async () => assert.match(await get('A', '/readyz'), /stale/i))
  await using client = connect('admin', 'A')
  const { sites, standby } = await client.admin.sites.describe()
  assert.deepEqual([sites[0]?.unreachableBrokerIds, standby?.lagMs], [[2], null])
})
