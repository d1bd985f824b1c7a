/** The procedures of docs/security.md, docs/deployment.md and docs/upgrades.md, followed on broker processes. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { ProcessCluster } from './process-cluster.ts'
import { attempt, BROKER_IDS, planSecured, securityPath, succeed, writeCertificate } from './security-fixture.ts'

const WAIT_UNTIL_READY = ['cluster', 'ready', '--wait', '2m']
/** A certificate is valid from an hour before it is issued, so one with this validity is due for renewal at once. */
const DUE_VALIDITY_MS = 15 * 60_000

/** Runs `change`, and checks that every partition keeps its records and accepts new ones. */
async function withRecords(cluster: ProcessCluster, change: () => Promise<void>): Promise<void> {
  const produce = async (): Promise<void> => {
    for (const partition of ['0', '1', '2']) {
      await succeed(cluster, ['produce', 'orders', '--quiet', '--partition', partition], { input: 'x\n' })
    }
  }
  await succeed(cluster, ['topic', 'create', 'orders', '--partitions', '3'])
  await produce()
  await change()
  await produce()
  assert.equal(await succeed(cluster, ['consume', 'orders', '--quiet']), 'x\n'.repeat(6))
}

/** Options to authenticate with a password. Use them without a profile. */
function loginOptions(cluster: ProcessCluster, user: string, password: string, brokerId: number): string[] {
  const file = join(cluster.path, `${user}.password`)
  writeFileSync(file, `${password}\n`)
  const connection = ['--bootstrap', cluster.addressOf(brokerId), '--tls-ca', securityPath(cluster, 'ca.pem')]
  return [...connection, '--login', user, '--password-file', file]
}

async function assertAdminPassword(cluster: ProcessCluster, password: string): Promise<void> {
  const original = readFileSync(securityPath(cluster, 'broker-1/admin.password'), 'utf8').trim()
  for (const brokerId of BROKER_IDS) {
    await succeed(cluster, ['user', 'list', ...loginOptions(cluster, 'admin', password, brokerId)], { env: {} })
    const { text } = await attempt(cluster, ['user', 'list', ...loginOptions(cluster, 'admin', original, brokerId)], {
      env: {},
    })
    assert.match(text, /SASL_AUTHENTICATION_FAILED/)
  }
}

test('a rolling restart completes while the cluster has a warning', async () => {
  await using cluster = await planSecured()
  for (const brokerId of BROKER_IDS) writeCertificate(cluster, brokerId, DUE_VALIDITY_MS)
  await cluster.deployAll()
  await withRecords(cluster, async () => {
    for (const brokerId of BROKER_IDS) {
      await succeed(cluster, ['broker', 'drain', String(brokerId), '--wait'])
      await cluster.broker(brokerId).stop()
      const notReady = await attempt(cluster, ['cluster', 'ready'])
      assert.equal(notReady.status, 6, notReady.text)
      assert.match(notReady.text, new RegExp(`broker ${brokerId} is unreachable`))
      await Promise.all([succeed(cluster, WAIT_UNTIL_READY), cluster.deploy(brokerId)])
      await succeed(cluster, ['broker', 'undrain', String(brokerId)])
    }
  })
  const health = await attempt(cluster, ['cluster', 'health'])
  assert.equal(health.status, 6)
  assert.match(health.text, /certificate.* expires/)
})

test('a lost administrator password is replaced with the CA key', async () => {
  await using cluster = await planSecured()
  await cluster.deployAll()
  await succeed(cluster, ['user', 'add', 'admin', '--replace'], { input: 'the lost password\n' })
  assert.match((await attempt(cluster, ['user', 'list'])).text, /SASL_AUTHENTICATION_FAILED/)

  await succeed(cluster, ['security', 'issue', '--client', 'admin', '--dir', securityPath(cluster)])
  await succeed(cluster, ['user', 'add', 'admin', '--replace'], { input: 'the new password\n' })
  await assertAdminPassword(cluster, 'the new password')
})

test('a lost administrator password is replaced by restarting one broker', async () => {
  await using cluster = await planSecured()
  const settings = { 'tls.client.certificates': 'none' }
  await cluster.deployAll({ settings })
  await succeed(cluster, ['user', 'add', 'admin', '--replace'], { input: 'the lost password\n' })

  const asRescue = loginOptions(cluster, 'rescue', 'a temporary password', 2)
  const rescueSettings = { 'super.users': 'User:rescue;User:admin', 'super.password.file': asRescue.at(-1)! }
  await cluster.deploy(2, { settings: { ...settings, ...rescueSettings } })
  await succeed(cluster, ['user', 'add', 'admin', '--replace', ...asRescue], { env: {}, input: 'the new password\n' })
  await cluster.deploy(2, { settings })
  const asAdmin = loginOptions(cluster, 'admin', 'the new password', 2)
  await succeed(cluster, ['user', 'remove', 'rescue', '--yes', ...asAdmin], { env: {} })
  await assertAdminPassword(cluster, 'the new password')
  assert.match((await attempt(cluster, ['user', 'list', ...asRescue], { env: {} })).text, /SASL_AUTHENTICATION_FAILED/)
})

/** Only Linux has loopback addresses other than 127.0.0.1 by default. */
const NEEDS_LINUX = { skip: process.platform !== 'linux' && 'needs the address 127.0.0.2' }

async function assertMoved(cluster: ProcessCluster, brokerIds: readonly number[]): Promise<void> {
  await succeed(cluster, ['security', 'check'])
  const list = await succeed(cluster, ['broker', 'list'])
  for (const brokerId of brokerIds) assert.ok(list.includes(cluster.addressOf(brokerId, '127.0.0.2')), list)
}

test('brokers move to new addresses one at a time', NEEDS_LINUX, async () => {
  await using cluster = await planSecured()
  await cluster.deployAll()
  await withRecords(cluster, async () => {
    for (const brokerId of BROKER_IDS) {
      await succeed(cluster, ['broker', 'drain', String(brokerId), '--wait'])
      await cluster.broker(brokerId).stop()
      const broker = `${brokerId}=${cluster.addressOf(brokerId, '127.0.0.2')}`
      await succeed(cluster, ['security', 'issue', '--broker', broker, '--dir', securityPath(cluster)])
      await cluster.deploy(brokerId)
      await succeed(cluster, WAIT_UNTIL_READY)
      await succeed(cluster, ['broker', 'undrain', String(brokerId)])
      await assertMoved(cluster, [brokerId])
    }
  })
})

test('all brokers move to new addresses together', NEEDS_LINUX, async () => {
  await using cluster = await planSecured()
  await cluster.deployAll()
  await withRecords(cluster, async () => {
    await cluster.stop()
    const brokers = BROKER_IDS.flatMap((id) => ['--broker', `${id}=${cluster.addressOf(id, '127.0.0.2')}`])
    await succeed(cluster, ['security', 'issue', ...brokers, '--dir', securityPath(cluster)])
    await cluster.deployAll()
    await succeed(cluster, WAIT_UNTIL_READY)
    await assertMoved(cluster, BROKER_IDS)
  })
})
