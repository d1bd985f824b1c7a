/** What operators see of sites: in the CLI, the admin client, the HTTP API, health checks and metrics. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { eventually } from '@stratalog/test-support'
import type { Site } from '../cluster/in-process-cluster.ts'
import { runCommand } from '../run-command.ts'
import { caughtUp, startSites } from './site-fixture.ts'

const cluster = await startSites()
const { admin } = cluster.client
after(() => cluster[Symbol.asyncDispose]())

const run = async (args: string, site: Site = 'A'): Promise<string> =>
  (await cluster.run(args.split(' '), { site })).stdout
const get = async (path: string): Promise<string> =>
  await (await fetch(`http://${cluster.bootstrapOf('A')}${path}`)).text()
const write = (): Promise<unknown> =>
  admin.produceRecords({ topic: 'orders', partition: 0, records: [{ value: 'x'.repeat(5000) }] })

test('a cluster without sites says so, and cannot be switched', async () => {
  await using broker = await startTestBroker({ topics: ['orders'] })
  const { bootstrap } = broker
  assert.match(String((await runCommand(['site', 'status'], { bootstrap })).stdout), /has no sites/)
  assert.match((await runCommand(['site', 'switch', 'B'], { bootstrap })).stderr, /INVALID_REQUEST.*site/)
  for (const subject of ['broker', 'partition']) {
    const { stdout } = await runCommand([subject, 'list', '--output', 'json'], { bootstrap })
    assert.doesNotMatch(String(stdout), /"site|"standby/)
  }
})

test('the status names the brokers that have no site yet', async () => {
  await using partial = await startSites({
    brokerCount: 2,
    standbyCount: 0,
    settingsOf: (brokerId) => (brokerId === 2 ? { 'broker.site': '' } : {}),
  })
  assert.match((await partial.run(['site', 'status'])).stderr, /broker.site is not set on broker 2/)
})

test('sites and standby replicas are listed', async () => {
  await admin.createTopic({ name: 'orders', partitionCount: 1 })
  await write()
  await caughtUp(cluster)
  await eventually(async () => {
    assert.match(
      await run('site status', 'B'),
      /active site: +A, broker 1\nstandby site: +B, broker 2\nlag: +0 ms, 0 B/,
    )
    assert.match(await run('broker list'), /SITE.*\n.* A .*\n.* B \(standby\)/)
    for (const args of ['partition list', 'topic describe orders']) assert.match(await run(args), /STANDBY.*\n.* 2 +ok/)
    assert.match(await run('partition status orders'), /in sync: +1 of 1\n.* standby /s)
    assert.deepEqual(JSON.parse(await get('/v1/sites')).standby, (await admin.sites.describe()).standby)
    assert.match(await get('/v1/cluster'), /"site":"B","isStandby":true/)
    assert.match(await get('/v1/topics/orders/partitions/0'), /"standbys":\[\{"brokerId":2/)
  })
})

test('arguments are validated, and abort signals honoured', async () => {
  for (const site of ['C', '']) await assert.rejects(admin.sites.switch(site), { code: 'INVALID_REQUEST' })
  await assert.rejects(admin.sites.switch(7 as never), { code: 'INVALID_CONFIG' })
  await assert.rejects(admin.sites.describe({ timeout: 1 } as never), /timeout/)
  await assert.rejects(admin.sites.switch('B', { signal: AbortSignal.abort() }), /abort/i)
  await cluster.run(['site', 'switch', 'b'], { status: 2 })
  assert.equal(await run('site switch A'), 'site A is active\n')
})

test('a lost standby is its own problem, and does not block a restart of the active site', async () => {
  await cluster.stop('B')
  await write()
  await eventually(async () => {
    assert.match(
      await run('site status'),
      /\(2 unreachable for .*\norders-0 +2 +[1-9].* [1-9][\d.]* \w*B +unreachable/s,
    )
    const metrics = await get('/metrics')
    assert.match(metrics, /^stratalog_standby_lag_bytes\S* [1-9]/m)
    assert.match(metrics, /^stratalog_standby_lag_seconds\S* [0.]*[1-9]/m)
    assert.match(metrics, /^stratalog_standby_peer_up\S* 0$/m)
    assert.match(metrics, /^stratalog_partitions_under_replicated\S* 0$/m)
    assert.doesNotMatch(metrics, /^stratalog_peer_up/m)
  })
  await eventually(async () => {
    assert.match(await run('cluster health'), /^healthy: 1 broker up.*warning: Broker 2 of standby site B cannot/s)
  })
  await cluster.restart('A')
  assert.match(await run('cluster ready --wait 1m'), /^ready: 1 broker up/)
  assert.match(await get('/readyz'), /ok/)
  assert.equal((await admin.sites.describe()).standby?.lagMs, null)
  await cluster.restart('B')
  await caughtUp(cluster)
})

test('a standby broker that cannot reach the active site reports an unknown lag', async () => {
  await cluster.stop('A')
  await eventually(async () => {
    assert.match(await run('site status', 'B'), /\(1 unreachable.*\nlag: +unknown\n.*may still accept writes/s)
  })
  const health = await cluster.run(['cluster', 'health'], { site: 'B', status: 6 })
  assert.match(health.stdout, /Standby site B cannot reach the active site A/)
  await cluster.restart('A')
  await caughtUp(cluster)
})

test('the status points to the runbook if no broker serves clients', async () => {
  await cluster.stop('B')
  const { stderr } = await cluster.run(['site', 'status', '--timeout', '200'], { site: 'B', status: 5 })
  assert.match(stderr, /The active site is lost/)
  await cluster.restart('B')
  await caughtUp(cluster)
})

test('a switch is started over HTTP, resumed by the CLI, and listed in the change history', async () => {
  const response = await fetch(`http://${cluster.bootstrapOf('A')}/v1/sites/switch`, {
    method: 'POST',
    body: '{"site":"B"}',
  })
  assert.equal(response.status, 204)
  assert.equal(await run('site switch B'), 'site B is active\n')
  await eventually(async () => {
    const changes = await get('/v1/cluster/changes')
    assert.match(changes, /The switch to site B/)
    assert.match(changes, /Site B is active/)
  })
})
