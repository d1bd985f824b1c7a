/** Backup and restore of topics and settings in the situations that the random histories do not reach. */
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { clusterSource } from '@stratalog/consumer'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { BackupWriter } from '../../backup/backup-writer.ts'
import { backUpPartition } from '../../backup/partition-backup.ts'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { type CommandOutput, runCommand } from '../run-command.ts'
import { runIncomplete, startBackupCluster } from './backup-fixture.ts'
import { History } from './history.ts'
import { readManifest } from './test-storage.ts'
import { COMPACTED_TOPIC_CONFIGS, openTransaction } from './topic-steps.ts'

let source: InProcessCluster
let target: InProcessCluster
before(async () => {
  ;[source, target] = await Promise.all([
    startBackupCluster(1, { 'topic.defaults.retention.ms': -1 }),
    startBackupCluster(),
  ])
})
after(async () => {
  await source[Symbol.asyncDispose]()
  await target[Symbol.asyncDispose]()
})

async function put(topic: string, key: string, value: string | null): Promise<void> {
  await source.client.admin.produceRecords({ topic, partition: 0, records: [{ key, value }] })
}

async function contents(site: InProcessCluster, topic: string): Promise<string[]> {
  return (await site.records(topic)).filter(({ key }) => key !== 'filler').map(({ key, value }) => `${key}=${value}`)
}

async function compactTo(topic: string, expected: readonly string[]): Promise<void> {
  await eventually(async () => {
    await put(topic, 'filler', 'x')
    assert.deepEqual(await contents(source, topic), expected)
  })
}

async function configOf({ client }: InProcessCluster, topic: string, key: string): Promise<string | undefined> {
  return (await client.admin.describeTopicConfig(topic)).find((entry) => entry.key === key)?.value
}

test('a deleted key is restored only with --with-deleted, and not after --prune', async () => {
  using directory = new TemporaryDirectory()
  await source.client.admin.createTopic({ name: 'people', partitionCount: 1, configs: COMPACTED_TOPIC_CONFIGS })
  await put('people', 'ann', 'secret address')
  await put('people', 'bob', '1')
  await source.run(['backup', directory.path, '--topic', 'people'])
  await target.run(['restore', directory.path, '--rename', 'people=standby'])
  await put('people', 'ann', null)
  await compactTo('people', ['bob=1'])
  await source.run(['backup', directory.path, '--topic', 'people'])
  await target.run(['restore', directory.path])
  await target.run(['restore', directory.path])
  assert.deepEqual(await contents(target, 'people'), ['bob=1'])
  // The earlier restore has the deleted key, and this backup has no tombstone for it.
  for (const dryRun of [['--dry-run'], []]) {
    const args = ['restore', directory.path, '--rename', 'people=standby', '--bootstrap', target.bootstrap, ...dryRun]
    assert.match((await runCommand(args)).stderr, /TOPIC_ALREADY_EXISTS: standby-0 has a record at offset 0/)
  }
  await target.run(['restore', directory.path, '--with-deleted', '--rename', 'people=before'])
  assert.deepEqual(await contents(target, 'before'), ['ann=secret address', 'bob=1'])
  await source.run(['backup', directory.path, '--topic', 'people', '--prune'])
  await source.run(['backup', 'verify', directory.path])
  const logs = readdirSync(directory.path, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.log'),
  )
  assert.ok(logs.length > 0 && logs.every((name) => !readFileSync(directory.join(name)).includes('secret address')))
})

test('a key is saved although compaction replaces it with a record beyond the planned end', async () => {
  using directory = new TemporaryDirectory()
  await source.client.admin.createTopic({ name: 'hot', partitionCount: 1, configs: COMPACTED_TOPIC_CONFIGS })
  await source.run(['backup', directory.path, '--topic', 'hot'])
  await put('hot', 'tea', 'old')
  const plannedEnd = 1
  await put('hot', 'tea', 'new')
  await compactTo('hot', ['tea=new'])
  await using writer = new BackupWriter(BackupStorage.open(directory.path))
  const manifest = (await writer.open())!
  const topic = manifest.topics[0]!
  const ignore = (): void => undefined
  const events = { onRead: ignore, onFile: async () => undefined, onMissed: ignore, onLostFile: ignore }
  const { signal } = new AbortController()
  const context = {
    writer,
    source: clusterSource(source.client),
    signal,
    limiter: null,
    skipCorrupt: false,
    ...events,
  }
  assert.equal(await backUpPartition(source.client, context, topic, topic.partitions[0]!, plannedEnd), true)
  await writer.save(manifest)
  await target.run(['restore', directory.path])
  assert.deepEqual(await contents(target, 'hot'), ['tea=new'])
})

test('a backup waits for an open transaction that hides acknowledged records, or reports it', async () => {
  using directory = new TemporaryDirectory()
  const { name } = await source.client.admin.createTopic({ name: 'ledger', partitionCount: 1 })
  const end = await openTransaction(new History(source, 1), name)
  await put(name, 'acknowledged', '1')
  const early = await runIncomplete(source, ['backup', directory.path, '--topic', name, '--transaction-wait', '1ms'])
  assert.match(early.stderr, /TRANSACTION_OPEN: ledger-0 is saved only up to offset 0/)
  assert.match((await runIncomplete(target, ['restore', directory.path, '--dry-run'])).stderr, /TRANSACTION_OPEN/)
  await runIncomplete(source, ['backup', 'verify', directory.path])
  const replay = ['replay', name, '--data', directory.path]
  assert.match((await runCommand(replay)).stderr, /^error: OFFSET_NOT_AVAILABLE.*a transaction is open/)
  await source.run([...replay, '--clamp'])
  const query = ['sql', `select count(*) as n from ${name}`, '--data', directory.path]
  const refused = await runCommand(query)
  assert.deepEqual([refused.status, String(refused.stdout)], [1, ''])
  assert.match(refused.stderr, /the backup is incomplete.*\nhint: .*--allow-incomplete/)
  assert.equal((await source.run([...query, '--allow-incomplete'])).stdout, 'n\n0\n')
  const waiting = source.run(['backup', directory.path, '--topic', name, '--transaction-wait', '5m'])
  await eventually(async () => assert.equal((await source.client.admin.transactions.list()).transactions.length, 1))
  await end(false)
  assert.doesNotMatch((await waiting).stderr, /warning/)
  assert.doesNotMatch((await target.run(['restore', directory.path])).stderr, /TRANSACTION_OPEN/)
  assert.deepEqual(await contents(target, name), ['acknowledged=1'])
  const period = [...replay, '--to', `@${new Date(Date.now() + 1000).toISOString()}`]
  assert.match(
    (await runCommand(period)).stderr,
    /^error: OFFSET_NOT_AVAILABLE.*before the end of the period.*--clamp/ms,
  )
  assert.match((await source.run([...period, '--clamp'])).stdout, /acknowledged/)
})

test('a restore can be repeated when a partition ends with a transaction', async () => {
  using directory = new TemporaryDirectory()
  const { name: topic } = await source.client.admin.createTopic({ name: 'invoices', partitionCount: 1 })
  await source.producer.transaction((tx) => tx.send({ topic, key: 'a', value: '1' }))
  await source.run(['backup', directory.path, '--topic', topic])
  await target.run(['restore', directory.path])
  await target.run(['restore', directory.path])
  assert.deepEqual(await contents(target, topic), ['a=1'])
})

test('a topic with a gap from an earlier restore does not count as restored by a complete backup', async () => {
  using directory = new TemporaryDirectory()
  const [partial, complete] = [directory.join('partial'), directory.join('complete')]
  const { name: topic } = await source.client.admin.createTopic({ name: 'gapped', partitionCount: 1 })
  await put(topic, 'a', '1')
  await source.run(['backup', partial, '--topic', topic])
  await put(topic, 'b', 'x'.repeat(1000))
  await put(topic, 'c', '3')
  await source.run(['backup', complete, '--topic', topic])
  await source.client.admin.deleteRecords({ topic, partition: 0, beforeOffset: 2 })
  await runIncomplete(source, ['backup', partial, '--topic', topic])
  await runIncomplete(target, ['restore', partial, '--with-deleted'])
  const { stderr } = await runCommand(['restore', complete], { bootstrap: target.bootstrap })
  assert.match(stderr, /TOPIC_ALREADY_EXISTS: gapped-0 lacks 1 of the backup's records/)
})

test('a topic that exists before the restore gets the saved settings, but keeps its own overrides', async () => {
  using directory = new TemporaryDirectory()
  const configs = { 'segment.ms': '60000', 'max.message.bytes': '2000' }
  await source.client.admin.createTopic({ name: 'early', partitionCount: 1, configs })
  await target.client.admin.createTopic({ name: 'early', partitionCount: 1, configs: { 'segment.ms': '70000' } })
  await source.run(['backup', directory.path, '--topic', 'early'])
  const { stderr } = await target.run(['restore', directory.path])
  assert.match(stderr, /SETTING_PINNED: retention\.ms=-1 is now a setting of early/)
  assert.match(stderr, /SETTINGS_KEPT.*early segment\.ms=70000 \(backup: 60000\)/)
  const keys = ['retention.ms', 'max.message.bytes', 'segment.ms']
  assert.deepEqual(await Promise.all(keys.map((key) => configOf(target, 'early', key))), ['-1', '2000', '70000'])
})

test("Kafka's settings are restored, also those without an effect and into a topic that exists", async () => {
  using directory = new TemporaryDirectory()
  const configs = { 'retention.ms': '9223372036854775807', 'cleanup.policy': '', 'min.insync.replicas': '3' }
  const names = ['mirrored', 'prepared']
  for (const name of names) await source.client.admin.createTopic({ name, partitionCount: 1, configs })
  await target.client.admin.createTopic({ name: 'prepared', partitionCount: 1 })
  await source.run(['backup', directory.path, '--topic', 'mirrored', '--topic', 'prepared'])
  await target.run(['restore', directory.path])
  for (const name of names) {
    for (const [key, value] of Object.entries(configs)) assert.equal(await configOf(target, name, key), value, key)
  }
})

test('a restored default does not change the retention of topics that are not in the backup', async () => {
  using directory = new TemporaryDirectory()
  await using other = await startBackupCluster()
  await other.client.admin.alterBrokerConfig(null, { set: { 'topic.defaults.retention.ms': '60000' } })
  await other.client.admin.createTopic({ name: 'brief', partitionCount: 1 })
  await other.run(['backup', directory.path])
  await target.client.admin.createTopic({ name: 'bystander', partitionCount: 1 })
  assert.match(
    (await target.run(['restore', directory.path])).stderr,
    /SETTINGS_SKIPPED.*topic\.defaults\.retention\.ms/,
  )
  assert.equal(await configOf(target, 'bystander', 'retention.ms'), '604800000')
  assert.equal(await configOf(target, 'brief', 'retention.ms'), '60000')
})

test('a setting that a backup stores under another name is restored', async () => {
  using directory = new TemporaryDirectory()
  await using other = await startBackupCluster()
  const { admin } = other.client
  const key = 'replay.background.bytes.per.second'
  await admin.alterBrokerConfig(null, { set: { [key]: '7000000' } })
  await admin.createTopic({ name: 'paced', partitionCount: 1 })
  await other.run(['backup', directory.path])
  assert.match(readFileSync(join(directory.path, 'backup.json'), 'utf8'), /replay\.beside\.live\.bytes\.per\.second/)
  await admin.alterBrokerConfig(null, { unset: [key] })
  await other.run(['restore', directory.path])
  assert.equal((await admin.describeBrokerConfig(null)).find((entry) => entry.key === key)?.value, '7000000')
})

test('a restore that conflicts with one partition writes to none, and creates no other topic', async () => {
  using directory = new TemporaryDirectory()
  for (const name of ['a-free', 'taken']) await source.client.admin.createTopic({ name, partitionCount: 2 })
  await put('taken', 'saved', '1')
  await source.run(['backup', directory.path, '--topic', 'a-free', '--topic', 'taken'])
  await target.client.admin.createTopic({ name: 'taken', partitionCount: 2 })
  await target.producer.send({ topic: 'taken', partition: 1, key: 'own', value: '1' })
  await target.run(['restore', directory.path], { status: 4 })
  assert.deepEqual(await contents(target, 'taken'), ['own=1'])
  assert.ok((await target.topics()).every(({ name }) => name !== 'a-free'))
})

test('restoring deleted records fails in place, and succeeds under another name with retention lifted', async () => {
  using directory = new TemporaryDirectory()
  const { admin } = source.client
  const { name: topic } = await admin.createTopic({ name: 'trimmed', partitionCount: 1 })
  for (const key of ['a', 'b', 'c']) await put(topic, key, '1')
  await source.run(['backup', directory.path, '--topic', topic])
  assert.match((await source.run(['restore', directory.path])).stdout, /3 records \(0 written by this run\)/)
  await admin.deleteRecords({ topic, partition: 0, beforeOffset: 2 })
  const { stderr } = await source.run(['restore', directory.path], { status: 4 })
  assert.match(stderr, /trimmed-0 starts at offset 2[\s\S]*--rename/)
  await admin.alterTopicConfig(topic, { set: { 'retention.bytes': '10', 'retention.ms': '3600000' } })
  await source.run(['backup', directory.path, '--topic', topic])
  const restored = await source.run(['restore', directory.path, '--with-deleted', '--rename', 'trimmed=recovered'])
  assert.match(restored.stderr, /RETENTION_LIFTED.*retention.bytes=10 and retention.ms=3600000/)
  assert.equal(await configOf(source, 'recovered', 'retention.bytes'), '-1')
  assert.deepEqual(await contents(source, 'recovered'), ['a=1', 'b=1', 'c=1'])
})

test('records that were deleted between two runs fail every command, until they are accepted or pruned', async () => {
  using directory = new TemporaryDirectory()
  const { admin } = source.client
  const { name: topic } = await admin.createTopic({ name: 'missed', partitionCount: 1 })
  const backup = ['backup', directory.path, '--topic', topic]
  await source.run(backup)
  for (const key of ['a', 'b', 'c']) await put(topic, key, '1')
  await admin.deleteRecords({ topic, partition: 0, beforeOffset: 2 })
  for (const args of [backup, backup, ['backup', 'verify', directory.path], ['restore', directory.path]]) {
    const { stdout, stderr } = await runIncomplete(args[0] === 'backup' ? source : target, [
      ...args,
      '--output',
      'json',
    ])
    assert.match(stderr, /RECORDS_MISSED.*offsets 0 to 1 of missed-0/)
    assert.equal(JSON.parse(stdout).isComplete, false)
  }
  assert.deepEqual(await contents(target, topic), ['c=1'])
  const replay = ['replay', topic, '--data', directory.path]
  assert.match((await runCommand(replay)).stderr, /^error: OFFSET_NOT_AVAILABLE.*offsets 0 to 1 of missed-0/)
  await source.run([...replay, '--from', '2'])
  await source.run([...backup, '--allow-incomplete'])
  assert.match((await source.run(backup)).stderr, /RECORDS_MISSED/)
  await runIncomplete(source, ['backup', 'verify', directory.path])
  await source.run(['backup', 'verify', directory.path, '--allow-incomplete'])
  await source.run([...backup, '--prune'])
  await source.run(['backup', 'verify', directory.path])
})

test('the deletion of saved records, and of the control batches after them, is no omission', async () => {
  using directory = new TemporaryDirectory()
  await using site = await startBackupCluster()
  const { admin } = site.client
  const { name: topic } = await admin.createTopic({ name: 'idle', partitionCount: 1 })
  await site.producer.send({ topic, value: 'saved' })
  await site.run(['backup', directory.path])
  await site.restart()
  await admin.alterTopicConfig(topic, { set: { 'retention.ms': '1', 'segment.ms': '50' } })
  await eventually(async () => assert.deepEqual(await site.records(topic), []))
  assert.equal((await site.run(['backup', directory.path, '--quiet'])).stderr, '')
})

for (const fault of ['missing', 'corrupt']) {
  test(`a ${fault} file keeps only its topic from being restored, and the next run copies it again`, async () => {
    using directory = new TemporaryDirectory()
    const [broken, intact] = [`${fault}-broken`, `${fault}-intact`]
    for (const topic of [broken, intact]) {
      await source.client.admin.createTopic({ name: topic, partitionCount: 1 })
      await put(topic, 'a', '1')
      await source.client.admin.commitOffsets(fault, [{ topic, partition: 0, offset: 1 }])
    }
    const backUp = (): Promise<CommandOutput> =>
      source.run(['backup', directory.path, '--topic', broken, '--topic', intact])
    await backUp()
    const file = directory.join((await readManifest(directory.path)).topics[0]!.partitions[0]!.files[0]!.path)
    if (fault === 'missing') rmSync(file)
    else writeFileSync(file, readFileSync(file).fill(1, 7, 8))
    const { stderr } = await target.run(['restore', directory.path], { status: 6 })
    assert.match(stderr, new RegExp(`BACKUP_DAMAGED: topic ${broken}`))
    assert.deepEqual(
      (await target.client.admin.fetchOffsets(fault)).map(({ topic }) => topic),
      [intact],
    )
    await put(broken, 'b', '2')
    assert.match((await backUp()).stderr, /FILE_LOST/)
    assert.equal((await source.run(['backup', 'verify', directory.path])).stderr, '')
    await target.run(['restore', directory.path])
    assert.deepEqual(await contents(target, broken), ['a=1', 'b=2'])
  })
}

test('a replay of a data directory does not omit records beyond the checkpoint of committed offsets', async () => {
  using directory = new TemporaryDirectory()
  await using site = await startBackupCluster()
  const [broker] = site.brokers
  await site.client.admin.createTopic({ name: 'tail', partitionCount: 1 })
  const checkpoint = join(broker!.dataDir, 'committed-offset-checkpoint')
  await site.producer.send({ topic: 'tail', value: 'first' })
  await broker!.stop()
  copyFileSync(checkpoint, directory.join('earlier'))
  await broker!.restart()
  await site.producer.send({ topic: 'tail', value: 'acknowledged just before a crash' })
  await broker!.stop()
  const replay = (...args: string[]): Promise<CommandOutput> =>
    site.run(['replay', 'tail', '--data', broker!.dataDir, ...args])
  assert.doesNotMatch((await replay()).stderr, /warning/)
  copyFileSync(directory.join('earlier'), checkpoint)
  await assert.rejects(replay(), /error: OFFSET_NOT_AVAILABLE.*tail-0 only up to offset 1/)
  assert.doesNotMatch(String((await replay('--clamp')).stdout), /just before a crash/)
  assert.match(String((await replay('--unsafe-to-log-end')).stdout), /just before a crash/)
})

test('a restore into the original topic re-creates deleted groups, and leaves other offsets unchanged', async () => {
  using directory = new TemporaryDirectory()
  const { admin } = source.client
  const { name: topic } = await admin.createTopic({ name: 'original', partitionCount: 1 })
  await put(topic, 'a', '1')
  for (const group of ['rewound', 'deleted']) await admin.commitOffsets(group, [{ topic, partition: 0, offset: 1 }])
  await source.run(['backup', directory.path, '--topic', topic])
  await source.run(['group', 'seek', 'rewound', '--to', 'earliest', '--yes'])
  await admin.deleteGroup('deleted')
  assert.match((await source.run(['restore', directory.path])).stderr, /TOPICS_UNCHANGED.*original/)
  const offsetOf = async (group: string): Promise<number | null> => (await admin.fetchOffsets(group))[0]!.offset
  assert.deepEqual([await offsetOf('rewound'), await offsetOf('deleted')], [0, 1])
})

test('topics that cannot be created fail a dry run, and a restore before it creates any', async () => {
  using directory = new TemporaryDirectory()
  for (const name of ['first', 'second']) await source.client.admin.createTopic({ name, partitionCount: 1 })
  await source.run(['backup', directory.path, '--topic', 'first', '--topic', 'second'])
  const cases = [
    [['--dry-run', '--replication-factor', '3'], /INVALID_REPLICATION_FACTOR[\s\S]*--replication-factor/],
    [['--rename', 'second=a/b'], /INVALID_TOPIC/],
    [['--rename', 'second=x', '--rename', 'second=y'], /renamed only once/],
  ] as const
  for (const [args, error] of cases) {
    const { status, stderr } = await runCommand(['restore', directory.path, '--bootstrap', target.bootstrap, ...args])
    assert.equal(status, 2, stderr)
    assert.match(stderr, error)
  }
  assert.ok((await target.topics()).every(({ name }) => name !== 'first'))
})

test('a replication factor that nobody chose is restored as a default, so the topic grows with its cluster', async () => {
  using directory = new TemporaryDirectory()
  await source.client.admin.createTopic({ name: 'unchosen', partitionCount: 1 })
  await source.client.admin.createTopic({ name: 'chosen', partitionCount: 1, replicationFactor: 1 })
  await source.run(['backup', directory.path, '--topic', 'unchosen', '--topic', 'chosen'])
  await using grown = await startBackupCluster(3)
  await grown.run(['restore', directory.path])
  const restored = (await grown.topics()).map(({ name, replicationFactor }) => `${name} ${replicationFactor}`)
  assert.deepEqual(restored.sort(), ['chosen 1', 'unchosen 3'])
})

test('a first run accepts leftovers of a failed 0.2.0 run, and lost+found', async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('users-0123456789abcdef.json'), '[]\n')
  mkdirSync(directory.join('lost+found'))
  await source.run(['backup', directory.path, '--no-access'])
  assert.deepEqual(
    readdirSync(directory.path)
      .filter((name) => name !== 'topics')
      .sort(),
    ['backup.json', 'lost+found'],
  )
})

test('a cluster that was re-created with the same id does not continue the backup', async () => {
  using directory = new TemporaryDirectory()
  await using first = await startBackupCluster(1, { 'cluster.id': 'production' })
  await using second = await startBackupCluster(1, { 'cluster.id': 'production' })
  await first.client.admin.createTopic({ name: 'precious', partitionCount: 1 })
  await first.run(['backup', directory.path])
  const { stderr } = await second.run(['backup', directory.path, '--prune'], { status: 2 })
  assert.match(stderr, /BACKUP_MISMATCH.*founding id/)
})

test('records that only a follower has deleted are saved from the leader', async () => {
  using directory = new TemporaryDirectory()
  await using site = await startBackupCluster(3)
  const { admin } = site.client
  const partitionCount = 6
  await admin.createTopic({ name: 'uneven', partitionCount, replicationFactor: 3 })
  for (let partition = 0; partition < partitionCount; partition++) {
    await site.producer.send({ topic: 'uneven', partition, value: 'kept' })
  }
  await admin.alterBrokerConfig(2, { set: { 'topic.defaults.retention.ms': '1000' } })
  site.passTime(60_000)
  for (let partition = 0; partition < partitionCount; partition++) {
    const replica = join(site.brokers[1]!.dataDir, 'topics', `uneven-${partition}`)
    await eventually(async () => assert.ok(!readdirSync(replica).includes(`${'0'.repeat(20)}.log`)))
  }
  const { partitions } = (await site.topics()).find(({ name }) => name === 'uneven')!
  const ledByOthers = partitions.filter(({ leaderId }) => leaderId !== 2).length
  const { stdout } = await site.run(['backup', directory.path, '--topic', 'uneven', '--output', 'json'])
  assert.equal(JSON.parse(stdout).total.recordCount, ledByOthers)
})
