/** Every release can restore a backup written by the first release that had the command. */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

const ARCHIVE = fileURLToPath(new URL('../../testdata/backup-1', import.meta.url))
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

let broker: TestBroker
before(async () => {
  broker = await startTestBroker()
})
after(() => broker.close())

async function run(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(args, { bootstrap: broker.bootstrap })
  assert.equal(status, 0, stderr)
  return stdout.toString()
}

test('format 1: files, records, offsets, groups, users and ACLs', async () => {
  assert.match((await runCommand(['backup', 'verify', ARCHIVE])).stderr, /OLD_BACKUP/)
  await run('backup', 'verify', ARCHIVE)
  await run('restore', ARCHIVE)
  const lines = (await run('consume', 'orders', '--partition', '0', '--format', 'json')).trim().split('\n')
  const records = lines.map((line) => JSON.parse(line) as Record<string, unknown>)
  const place = { topic: 'orders', partition: 0 }
  const expected = CODECS.flatMap((codec, index) => [
    { ...place, offset: 2 * index, timestamp: 1_600_000_000_000, key: `k-${codec}`, value: `first in ${codec}` },
    { ...place, offset: 2 * index + 1, timestamp: 1_600_000_000_001, key: null, value: null },
  ])
  assert.deepEqual(
    records.map(({ headers: _, ...record }) => record),
    expected,
  )
  assert.deepEqual(records[8]!['headers'], [{ key: 'codec', value: 'zstd' }])
  await using client = createClient({
    bootstrap: broker.bootstrap,
    auth: { user: 'alice', password: 'secret-of-alice' },
  })
  const { admin } = client
  assert.equal((await admin.describeTopics(['orders']))[0]!.configs['retention.ms'], '-1')
  const [second] = await admin.listOffsets([{ topic: 'orders', partition: 1, position: 'latest' }])
  assert.deepEqual([second!.logStartOffset, second!.visibleEnd], [2, 5])
  const offsets = await admin.fetchOffsets('readers')
  assert.deepEqual(offsets.map(({ partition, offset }) => [partition, offset]).sort(), [
    [0, 3],
    [1, 3],
  ])
  assert.equal((await admin.security.listAcls()).length, 3)
  assert.deepEqual(await admin.security.listQuotas(), [
    { entity: { user: 'alice' }, quotas: { producer_byte_rate: 1_000_000 } },
  ])
})

test('a directory that is not a backup, or belongs to another cluster, is left unchanged', async () => {
  using directory = new TemporaryDirectory()
  cpSync(ARCHIVE, directory.join('other'), { recursive: true })
  const cases: readonly (readonly [string[], number, RegExp])[] = [
    [['backup', directory.join('other')], 2, /BACKUP_MISMATCH.*ea1bca81/],
    [['backup', directory.path], 4, /OUTPUT_EXISTS.*it contains other/],
    [['restore', directory.path], 3, /FILE_NOT_FOUND.*backup\.json/],
    [['restore', ARCHIVE, '--topic', 'order'], 3, /the backup has no topic order/],
    [['restore', ARCHIVE, '--rename', 'a=b'], 2, /--rename names a/],
    [['backup', directory.join('new'), '--topic', 'nope'], 3, /there is no topic nope/],
  ]
  for (const [args, status, text] of cases) {
    const result = await runCommand(args, { bootstrap: broker.bootstrap })
    assert.equal(result.status, status, `${args.join(' ')}: ${result.stderr}`)
    assert.match(result.stderr, text)
  }
  await run('backup', 'verify', directory.join('other'))
})

test('read permission suffices to back up a topic and its offsets; users need Alter on the cluster', async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('admin'), 'the word of the admin')
  writeFileSync(directory.join('alice'), 'secret-of-alice')
  const login = { 'super.users': 'User:admin', 'super.password.file': directory.join('admin') }
  await using secured = await startTestBroker({ settings: { auth: 'required', authorization: 'on', ...login } })
  const runAs = async (user: string, ...args: string[]) => {
    const as = ['--login', user, '--password-file', directory.join(user)]
    return await runCommand([...args, ...as], { bootstrap: secured.bootstrap })
  }
  const restored = await runAs('admin', 'restore', ARCHIVE)
  assert.equal(restored.status, 0, restored.stderr)
  const refused = await runAs('alice', 'backup', directory.join('all'))
  assert.equal(refused.status, 1)
  assert.match(refused.stderr, /CLUSTER_AUTHORIZATION_FAILED[\s\S]*--no-access/)
  const saved = await runAs(
    'alice',
    'backup',
    directory.join('orders'),
    '--topic',
    'orders',
    '--allow-incomplete',
    '--output',
    'json',
  )
  assert.equal(saved.status, 0, saved.stderr)
  const { added, total, hasUsers } = JSON.parse(saved.stdout.toString())
  assert.deepEqual([added.recordCount, total.groupCount, hasUsers], [13, 1, false])
  const denied = await runAs('alice', 'restore', directory.join('orders'), '--rename', 'orders=mine')
  assert.match(denied.stderr, /AUTHORIZATION_FAILED/)
})
