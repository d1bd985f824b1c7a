/** Backup and restore of topics and settings in the situations that the random histories do not reach. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { clusterSource } from '@stratalog/consumer'
import { BackupFolder } from '../../backup/backup-folder.ts'
import { backUpPartition } from '../../backup/partition-backup.ts'
import { runCommand } from '../run-command.ts'
import { TemporaryFolder } from '../temporary-folder.ts'
import { History } from './history.ts'
import { eventually, Site } from './site.ts'
import { COMPACTED, openTransaction } from './topic-steps.ts'

let source: Site
let target: Site
before(async () => {
  ;[source, target] = await Promise.all([Site.start(1, { 'topic.defaults.retention.ms': -1 }), Site.start()])
})
after(async () => {
  await source[Symbol.asyncDispose]()
  await target[Symbol.asyncDispose]()
})

async function put(topic: string, key: string, value: string | null): Promise<void> {
  await source.client.admin.produceRecords({ topic, partition: 0, records: [{ key, value }] })
}

async function contents(site: Site, topic: string): Promise<string[]> {
  return (await site.records(topic)).filter(({ key }) => key !== 'filler').map(({ key, value }) => `${key}=${value}`)
}

async function compactTo(topic: string, expected: readonly string[]): Promise<void> {
  await eventually(async () => {
    await put(topic, 'filler', 'x')
    assert.deepEqual(await contents(source, topic), expected)
  })
}

async function configOf({ client }: Site, topic: string, key: string): Promise<string | undefined> {
  return (await client.admin.describeTopicConfig(topic)).find((entry) => entry.key === key)?.value
}

test('a deleted key comes back only with --with-deleted, and not after --prune', async () => {
  using directory = new TemporaryFolder()
  await source.client.admin.createTopic({ name: 'people', partitionCount: 1, configs: COMPACTED })
  await put('people', 'ann', 'secret address')
  await put('people', 'bob', '1')
  await source.run('backup', directory.path, '--topic', 'people')
  await put('people', 'ann', null)
  await compactTo('people', ['bob=1'])
  await source.run('backup', directory.path, '--topic', 'people')
  await target.run('restore', directory.path)
  assert.deepEqual(await contents(target, 'people'), ['bob=1'])
  await target.run('restore', directory.path, '--with-deleted', '--rename', 'people=before')
  assert.deepEqual(await contents(target, 'before'), ['ann=secret address', 'bob=1'])
  await source.run('backup', directory.path, '--topic', 'people', '--prune')
  await source.run('backup', 'verify', directory.path)
  const logs = readdirSync(directory.path, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.log'),
  )
  assert.ok(logs.length > 0 && logs.every((name) => !readFileSync(directory.join(name)).includes('secret address')))
})

test('a key is saved although compaction replaces it with a record beyond the planned end', async () => {
  using directory = new TemporaryFolder()
  await source.client.admin.createTopic({ name: 'hot', partitionCount: 1, configs: COMPACTED })
  await source.run('backup', directory.path, '--topic', 'hot')
  await put('hot', 'tea', 'old')
  const plannedEnd = 1
  await put('hot', 'tea', 'new')
  await compactTo('hot', ['tea=new'])
  const folder = new BackupFolder(directory.path)
  const manifest = folder.read()
  const topic = manifest.topics[0]!
  const ignore = (): void => undefined
  const events = { onRead: ignore, onFile: ignore, onMissed: ignore }
  const { signal } = new AbortController()
  const context = { folder, source: clusterSource(source.client), signal, limiter: null, skipCorrupt: false, ...events }
  assert.equal(await backUpPartition(context, topic, topic.partitions[0]!, plannedEnd), true)
  folder.save(manifest)
  await target.run('restore', directory.path)
  assert.deepEqual(await contents(target, 'hot'), ['tea=new'])
})

test('a backup waits for an open transaction that hides acknowledged records, or reports it', async () => {
  using directory = new TemporaryFolder()
  const { name } = await source.client.admin.createTopic({ name: 'ledger', partitionCount: 1 })
  const end = await openTransaction(new History(source, 1), name)
  await put(name, 'acknowledged', '1')
  const early = await source.run('backup', directory.path, '--topic', name, '--transaction-wait', '1ms')
  assert.match(early.stderr, /TRANSACTION_OPEN: ledger-0 is saved only up to offset 0/)
  assert.match((await target.run('restore', directory.path, '--dry-run')).stderr, /TRANSACTION_OPEN/)
  const waiting = source.run('backup', directory.path, '--topic', name, '--transaction-wait', '5m')
  await eventually(async () => assert.equal((await source.client.admin.transactions.list()).transactions.length, 1))
  await end(false)
  assert.doesNotMatch((await waiting).stderr, /warning/)
  assert.doesNotMatch((await target.run('restore', directory.path)).stderr, /TRANSACTION_OPEN/)
  assert.deepEqual(await contents(target, name), ['acknowledged=1'])
})

test('a restore can be repeated when a partition ends with a transaction', async () => {
  using directory = new TemporaryFolder()
  const { name: topic } = await source.client.admin.createTopic({ name: 'invoices', partitionCount: 1 })
  await source.producer.transaction((tx) => tx.send({ topic, key: 'a', value: '1' }))
  await source.run('backup', directory.path, '--topic', topic)
  await target.run('restore', directory.path)
  await target.run('restore', directory.path)
  assert.deepEqual(await contents(target, topic), ['a=1'])
})

test('a topic that was created before the restore gets the saved settings, except those that it has itself', async () => {
  using directory = new TemporaryFolder()
  const configs = { 'segment.ms': '60000', 'max.message.bytes': '2000' }
  await source.client.admin.createTopic({ name: 'early', partitionCount: 1, configs })
  await target.client.admin.createTopic({ name: 'early', partitionCount: 1, configs: { 'segment.ms': '70000' } })
  await source.run('backup', directory.path, '--topic', 'early')
  const { stderr } = await target.run('restore', directory.path)
  assert.match(stderr, /SETTING_PINNED: retention\.ms=-1 is now a setting of early/)
  assert.match(stderr, /SETTINGS_KEPT.*early segment\.ms=70000 \(backup: 60000\)/)
  const keys = ['retention.ms', 'max.message.bytes', 'segment.ms']
  assert.deepEqual(await Promise.all(keys.map((key) => configOf(target, 'early', key))), ['-1', '2000', '70000'])
})

test('a restored default does not change the retention of topics that are not in the backup', async () => {
  using directory = new TemporaryFolder()
  await using other = await Site.start()
  await other.client.admin.alterBrokerConfig(null, { set: { 'topic.defaults.retention.ms': '60000' } })
  await other.client.admin.createTopic({ name: 'brief', partitionCount: 1 })
  await other.run('backup', directory.path)
  await target.client.admin.createTopic({ name: 'bystander', partitionCount: 1 })
  assert.match((await target.run('restore', directory.path)).stderr, /SETTINGS_SKIPPED.*topic\.defaults\.retention\.ms/)
  assert.equal(await configOf(target, 'bystander', 'retention.ms'), '604800000')
  assert.equal(await configOf(target, 'brief', 'retention.ms'), '60000')
})

test('a first run accepts what a failed run of release 0.2.0 has left, and lost+found', async () => {
  using directory = new TemporaryFolder()
  writeFileSync(directory.join('users-0123456789abcdef.json'), '[]\n')
  mkdirSync(directory.join('lost+found'))
  await source.run('backup', directory.path, '--no-access')
  assert.deepEqual(
    readdirSync(directory.path)
      .filter((name) => name !== 'topics')
      .sort(),
    ['backup.json', 'lost+found'],
  )
})

test('a cluster that was founded again with the same id does not continue the backup', async () => {
  using directory = new TemporaryFolder()
  await using first = await Site.start(1, { 'cluster.id': 'production' })
  await using second = await Site.start(1, { 'cluster.id': 'production' })
  await first.client.admin.createTopic({ name: 'precious', partitionCount: 1 })
  await first.run('backup', directory.path)
  const { status, stderr } = await runCommand(['backup', directory.path, '--prune'], { bootstrap: second.bootstrap })
  assert.equal(status, 2)
  assert.match(stderr, /BACKUP_MISMATCH.*founding id/)
})
