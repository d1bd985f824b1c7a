/** The encryption options reach the writes of tiered storage, backups and tables. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { startS3TestServer } from '@stratalog/bucket/testing'
import { createTiered, startTiered, writeKeys } from '../tiering/tiering-fixture.ts'

test('tiered storage, a backup and a table are each written with their own key', async (t) => {
  const s3 = await startS3TestServer()
  t.after(() => s3.close())
  Object.assign(process.env, s3.env)
  const urlOf = (name: string): string => `${s3.urlOf(name)}&addressing=path&encryption=sse-kms&kms.key.id=${name}`
  await using cluster = await startTiered({
    settingsOf: () => ({
      'remote.storage.url': s3.urlOf('history'),
      'remote.storage.encryption': 'sse-kms',
      'remote.storage.kms.key.id': 'history',
      'remote.storage.kms.bucket.key': 'true',
    }),
  })
  await createTiered(cluster, 'orders', { 'table.location': urlOf('table') })
  await writeKeys(cluster, 'orders', 10)
  await cluster.run(['bucket', 'sync'])
  await cluster.run(['backup', urlOf('backup')])
  await cluster.run(['table', 'run', '--once', '--parallel', '1'])
  const puts = s3.requests.filter(({ kind }) => kind === 'put')
  assert.deepEqual(new Set(puts.map(({ kmsKeyId }) => kmsKeyId)), new Set(['history', 'backup', 'table']))
  for (const { key, encryption, kmsKeyId, usesBucketKey } of puts) {
    assert.deepEqual([encryption, kmsKeyId, usesBucketKey], ['aws:kms', key.split('/')[0], key.startsWith('history')])
  }
  const response = await fetch(`http://${cluster.bootstrap}/iceberg/v1/namespaces/topics/tables/orders`)
  assert.deepEqual(((await response.json()) as { readonly config: unknown }).config, {
    's3.endpoint': s3.endpoint,
    's3.path-style-access': 'true',
    's3.force-virtual-addressing': 'false',
    's3.sse.type': 'kms',
    's3.sse.key': 'table',
  })
})

test('a setting that cannot be honoured stops the broker at startup', async () => {
  const bucketUrl = 's3://logs?endpoint=http://127.0.0.1:1'
  const cases = [
    ['', 'remote.storage.encryption', 'sse-s3'],
    ['file:///history', 'remote.storage.encryption', 'sse-s3'],
    [bucketUrl, 'remote.storage.kms.key.id', 'key'],
    [bucketUrl, 'remote.storage.addressing', 'virtual-hosted'],
  ] as const
  for (const [url, name, value] of cases) {
    const settings = { 'remote.storage.url': url, [name]: value }
    await assert.rejects(startTestBroker({ settings }), { code: 'CONFIG_INVALID', message: new RegExp(name) })
  }
})
