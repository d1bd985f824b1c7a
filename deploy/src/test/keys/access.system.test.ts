/** Permissions and quotas apply to each operation of an open key stream. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient, createKeyStore } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { current, historyOf, INDEXED, replace } from './key-fixture.ts'

test('revoked permissions and a removed user take effect on an open stream', async () => {
  using directory = new TemporaryDirectory()
  const password = 'a password for tests'
  writeFileSync(directory.join('password'), password)
  const settings = {
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    'super.password.file': directory.join('password'),
  }
  await using broker = await startTestBroker({ settings, topics: [{ name: 't', configs: INDEXED }] })
  await using client = createClient({ bootstrap: broker.bootstrap, auth: { user: 'admin', password } })
  const { security } = client.admin
  const acl = { resourceType: 'topic', name: 't', principal: 'User:shop' } as const
  await security.setPassword('shop', password)
  await security.createAcls([{ ...acl, operation: 'all' }])
  await using store = createKeyStore({ bootstrap: broker.bootstrap, auth: { user: 'shop', password } })
  await replace(store, 't', 'k', 'x')
  await security.createAcls([{ ...acl, operation: 'read', permission: 'deny' }])
  const denied = { code: 'TOPIC_AUTHORIZATION_FAILED' }
  await assert.rejects(store.get('t', 'k'), denied)
  await assert.rejects(historyOf(store, 't', 'k'), denied)
  await assert.rejects(store.append('t', 'k', [{ value: 'y' }], { ifVersion: 0 }), denied)
  assert.equal((await store.append('t', 'k', [{ value: 'y' }])).version, 1)
  await security.removeUser('shop')
  await assert.rejects(store.append('t', 'k', [{ value: 'z' }]), { code: 'SASL_AUTHENTICATION_FAILED' })
})

test('reads and appends count towards quotas', async () => {
  await using site = await startBackupCluster()
  await site.client.admin.createTopic({ name: 't', configs: INDEXED })
  await site.run(['quota', 'set', '--client-defaults', '--producer-byte-rate', '1KiB', '--consumer-byte-rate', '1KiB'])
  const store = createKeyStore(site.client)
  assert.equal(await replace(store, 't', 'k', 'x'.repeat(500_000)), await current(store, 't', 'k'))
  await assert.rejects(store.get('t', 'k', { timeoutMs: 1000 }), { code: 'THROTTLING_QUOTA_EXCEEDED' })
  await assert.rejects(store.append('t', 'k', [{ value: 'y' }], { timeoutMs: 1000 }), {
    code: 'THROTTLING_QUOTA_EXCEEDED',
  })
})

test('concurrent reads of more than the fetch memory all complete', async () => {
  await using site = await startBackupCluster(1, { 'limits.fetch.outstanding.bytes': 8 * 2 ** 20 })
  await site.client.admin.createTopic({ name: 't', configs: INDEXED })
  const store = createKeyStore(site.client)
  await replace(store, 't', 'k', 'x'.repeat(500_000))
  const sizes = await Promise.all(Array.from({ length: 100 }, async () => (await store.get('t', 'k'))?.value.length))
  assert.deepEqual(sizes, Array(100).fill(500_000))
})
