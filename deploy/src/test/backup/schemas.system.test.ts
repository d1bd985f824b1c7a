/** Backup and restore of the schema registry. The random histories check that a restored registry is exact. */
import assert from 'node:assert/strict'
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/client'
import { bucketSource } from '@stratalog/consumer'
import { SchemasService } from '@stratalog/proto'
import { TemporaryDirectory } from '@stratalog/test-support'
import type { BackupOptions } from '../../backup/backup-run.ts'
import { BackupStorage } from '../../backup/backup-storage.ts'
import { BackupWriter } from '../../backup/backup-writer.ts'
import { type BackupReport, takeBackup } from '../../backup/take-backup.ts'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { flipByte } from '../tiering/offline-reads.ts'
import { runIncomplete, startBackupCluster } from './backup-fixture.ts'
import { avroSchema, issueSchemaId, registerAddress, valueWithSchema } from './schema-steps.ts'
import { readManifest } from './test-storage.ts'

let source: InProcessCluster
before(async () => {
  source = await startBackupCluster(1, { 'super.users': 'User:ANONYMOUS', auth: 'optional', authorization: 'on' })
})
after(() => source[Symbol.asyncDispose]())

/** Creates the topic if necessary, and writes a record with a new schema. Returns its id. */
async function write(topic: string, doc = topic): Promise<number> {
  const { admin, schemas } = source.client
  if ((await source.topics()).every(({ name }) => name !== topic)) {
    await admin.createTopic({ name: topic, partitionCount: 1 })
  }
  const id = await schemas.register(`${topic}-value`, avroSchema(doc))
  await admin.produceRecords({ topic, partition: 0, records: [{ value: valueWithSchema(id) }] })
  return id
}

/** Returns the text of a schema as a replay of the backup finds it. */
async function savedSchema(path: string, id: number): Promise<string | undefined> {
  await using replaySource = bucketSource(path)
  return (await (await replaySource.schemas!())?.resolve(id))?.schema
}

function schemaFiles({ path }: TemporaryDirectory): string[] {
  return readdirSync(path).filter((name) => name.startsWith('schemas-'))
}

async function assertFails(cluster: InProcessCluster, args: string[], status: number, error: RegExp): Promise<void> {
  assert.match((await cluster.run(args, { status })).stderr, error)
}

async function backUpDirectly(path: string, topic: string, options: Partial<BackupOptions>): Promise<BackupReport> {
  await using writer = new BackupWriter(BackupStorage.open(path))
  const ignore = (): void => undefined
  return await takeBackup(source.client, writer, {
    topics: [topic],
    withAccess: false,
    withSettings: false,
    withSchemas: true,
    prune: false,
    parallelism: 1,
    bytesPerSecondMax: null,
    skipCorrupt: false,
    transactionWaitMs: 0,
    signal: new AbortController().signal,
    onProgress: ignore,
    onLostFile: ignore,
    ...options,
  })
}

test('a backup without schemas has no file for them', async () => {
  using directory = new TemporaryDirectory()
  await source.run(['backup', directory.path])
  assert.deepEqual(schemaFiles(directory), [])
  await using replaySource = bucketSource(directory.path)
  assert.equal(await replaySource.schemas!(), null)
})

test('--topic restores its subjects with their references, and reserves the other ids', async () => {
  using directory = new TemporaryDirectory()
  await write('orders')
  await source.client.schemas.register('orders-value', avroSchema('2', [await registerAddress(source)]))
  const lastId = await write('clicks')
  await source.client.schemas.setCompatibility(null, 'FULL')
  const saved = await source.run(['backup', directory.path, '--topic', 'orders'])
  assert.match(saved.stdout, /1 topic, .* 4 schemas/)
  await using target = await startBackupCluster()
  const { schemas } = target.client
  const { stdout, stderr } = await target.run(['restore', directory.path, '--topic', 'orders'])
  assert.match(stdout, /3 schemas/)
  assert.doesNotMatch(stderr, /warning/)
  assert.deepEqual(await schemas.subjects(), ['address', 'orders-value'])
  assert.equal(await schemas.compatibility(null), 'BACKWARD')
  assert.equal(await issueSchemaId(target), lastId + 1)

  await schemas.deleteVersion('orders-value', 2)
  const repeated = await target.run(['restore', directory.path, '--topic', 'orders', '--all-schemas'])
  assert.match(repeated.stderr, /SCHEMAS_KEPT.*: deletion state of orders-value version 2\n/)
  assert.deepEqual(await schemas.version('clicks-value'), await source.client.schemas.version('clicks-value'))
  await assertFails(target, ['restore', directory.path, '--all-schemas', '--no-schemas'], 2, /contradicts/)
})

test('a replay of a backup finds the other versions of a subject, for their columns', async () => {
  using directory = new TemporaryDirectory()
  const ids = [await write('evolving', 'first'), await write('evolving', 'second')]
  await source.run(['backup', directory.path, '--topic', 'evolving'])
  await using replaySource = bucketSource(directory.path)
  const schemas = (await replaySource.schemas!())!
  await schemas.resolve(ids[0]!)
  assert.deepEqual(await schemas.subjectsOf?.(ids[0]!), ['evolving-value'])
  assert.deepEqual(await schemas.idsOf?.('evolving-value'), ids)
})

test('a conflicting id is found before anything is written, also by a dry run', async () => {
  using directory = new TemporaryDirectory()
  await write('conflict')
  await source.run(['backup', directory.path])
  await using target = await startBackupCluster()
  assert.equal(await issueSchemaId(target), 1)
  for (const flags of [[], ['--dry-run', '--bootstrap', target.bootstrap]]) {
    await assertFails(target, ['restore', directory.path, ...flags], 4, /SCHEMA_CONFLICT: Schema 1 cannot be restored/)
  }
  assert.deepEqual([await target.topics(), await target.client.schemas.subjects()], [[], ['new']])
  const withoutSchemas = ['restore', directory.path, '--no-schemas']
  await assertFails(target, withoutSchemas, 4, /name the schema id 1, for which this cluster has another schema/)
  await target.run([...withoutSchemas, '--allow-incomplete'])
  assert.equal((await target.records('conflict')).length, 1)
})

test('--topic restores the other subjects that its records use, and no other schema gets their id', async () => {
  using directory = new TemporaryDirectory()
  const { admin, schemas } = source.client
  const id = await schemas.register('com.example.Payment', avroSchema('payment'))
  const { name: topic } = await admin.createTopic({ name: 'by-record-name', partitionCount: 1 })
  await admin.produceRecords({ topic, partition: 0, records: [{ value: valueWithSchema(id) }] })
  await source.run(['backup', directory.join('whole'), '--topic', topic])
  await source.run(['backup', directory.join('bare'), '--topic', topic, '--no-schemas'])
  await using target = await startBackupCluster()
  await target.run(['restore', directory.join('whole'), '--no-schemas'])
  assert.equal(await issueSchemaId(target), id + 1)
  await target.run(['restore', directory.join('whole'), '--topic', topic])
  assert.deepEqual(await target.client.schemas.subjects(), ['com.example.Payment', 'new'])
  await assertFails(target, ['restore', directory.join('bare'), '--rename', `${topic}=bare`], 4, /SCHEMA_CONFLICT/)
})

test('the restore of a backup without schemas reserves the ids that its records name', async () => {
  using directory = new TemporaryDirectory()
  await write('unsaved')
  await source.run(['backup', directory.join('stale'), '--topic', 'unsaved'])
  const id = await write('unsaved', 'later')
  for (const name of ['stale', 'bare']) {
    await source.run(['backup', directory.join(name), '--topic', 'unsaved', '--no-schemas'])
    await using target = await startBackupCluster()
    await target.run(['restore', directory.join(name)])
    assert.equal(await issueSchemaId(target), id + 1, name)
  }
})

test('an interrupted run has the schemas of the records that it has saved', async () => {
  using directory = new TemporaryDirectory()
  await write('interrupted')
  await source.run(['backup', directory.path, '--topic', 'interrupted'])
  const id = await write('interrupted', 'later')
  const onProgress: BackupOptions['onProgress'] = ({ donePartitionCount }) => {
    if (donePartitionCount > 0) throw new StratalogError('CANCELLED')
  }
  await assert.rejects(backUpDirectly(directory.path, 'interrupted', { onProgress }), { code: 'CANCELLED' })
  assert.equal((await readManifest(directory.path)).topics[0]!.partitions[0]!.endOffset, 2)
  assert.match((await savedSchema(directory.path, id))!, /later/)
})

test('a run that cannot read the registry keeps the saved one, and reports it until a run succeeds', async (t) => {
  using directory = new TemporaryDirectory()
  const path = directory.join('backup')
  const { client } = source
  const id = await write('limited')
  await source.run(['backup', path, '--topic', 'limited'])
  writeFileSync(directory.join('password'), 'a long enough password')
  await client.admin.security.setPassword('ann', 'a long enough password')
  await client.admin.security.createAcls([
    { resourceType: 'topic', name: 'limited', principal: 'User:ann', operation: 'all' },
  ])
  const login = ['--login', 'ann', '--password-file', directory.join('password')]
  const asAnn = ['backup', path, '--topic', 'limited', ...login]
  assert.doesNotMatch((await source.run([...asAnn, '--no-schemas'])).stderr, /schemas/)
  assert.match((await runIncomplete(source, asAnn)).stderr, /NOT_AUTHORIZED: schemas were not saved/)
  assert.match((await runIncomplete(source, ['backup', 'verify', path])).stderr, /schemas were not saved/)

  const error = new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE')
  const call = client.call.bind(client)
  t.mock.method(client, 'call', (...args: Parameters<typeof call>) =>
    args[0].path === SchemasService.export.path ? Promise.reject(error) : call(...args),
  )
  assert.partialDeepStrictEqual((await backUpDirectly(path, 'limited', {})).omissions, [
    { code: 'INCOMPLETE', part: 'schemas' },
  ])
  assert.match((await savedSchema(path, id))!, /limited/)
  await source.run(['backup', path, '--topic', 'limited'])
  assert.doesNotMatch((await source.run(['backup', 'verify', path])).stderr, /warning/)
})

test('a permanently deleted schema stays until --prune, and returns with its deleted topic', async () => {
  using directory = new TemporaryDirectory()
  const { admin, schemas } = source.client
  const oldId = await write('gone', 'old')
  await source.run(['backup', directory.path])
  await admin.deleteTopic('gone', { permanent: true })
  for (const permanent of [false, true]) await schemas.deleteSubject('gone-value', { permanent })
  const newId = await schemas.register('gone-value', avroSchema('reused version'))
  for (let count = 0; count < 2; count++) await source.run(['backup', directory.path])
  assert.match((await savedSchema(directory.path, oldId))!, /old/)
  await source.run(['restore', directory.path, '--no-access'])
  assert.equal(await schemas.resolve(oldId), null)
  for (let count = 0; count < 2; count++) {
    assert.doesNotMatch((await source.run(['restore', directory.path, '--topic', 'gone'])).stderr, /SCHEMA/)
  }
  assert.match((await schemas.schema(oldId)).schema, /old/)
  assert.deepEqual(await schemas.versions('gone-value', { deleted: true }), [1, 2])
  assert.equal((await schemas.version('gone-value')).id, newId)
  await schemas.deleteVersion('gone-value', 2, { permanent: true })
  await source.run(['backup', directory.path, '--prune'])
  assert.equal(await savedSchema(directory.path, oldId), undefined)
  assert.equal(schemaFiles(directory).length, 1)
})

test('a corrupt file fails verification and restore, and the next run replaces it', async () => {
  using directory = new TemporaryDirectory()
  const id = await write('corrupt')
  await source.run(['backup', directory.path, '--topic', 'corrupt'])
  const file = directory.join(schemaFiles(directory)[0]!)
  flipByte(file, 30)
  for (const command of [['backup', 'verify'], ['restore']]) {
    await assertFails(source, [...command, directory.path], 6, /BACKUP_DAMAGED.*schemas-\w+\.jsonl is corrupt/)
  }
  await assert.rejects(savedSchema(directory.path, id), (error) => isStratalogError(error, 'INVALID_SCHEMA'))
  rmSync(file)
  await source.run(['backup', directory.path, '--topic', 'corrupt'])
  await source.run(['backup', 'verify', directory.path])
})

test('a topic with validation is restored under a name that has no subject', async () => {
  using directory = new TemporaryDirectory()
  await write('checked')
  await source.client.admin.alterTopicConfig('checked', { set: { 'schema.validation': 'full' } })
  await source.run(['backup', directory.path, '--topic', 'checked'])
  assert.doesNotMatch((await source.run(['restore', directory.path])).stderr, /NO_SUBJECT/)
  for (const flags of [[], ['--no-schemas']]) {
    const { stderr } = await source.run(['restore', directory.path, '--rename', 'checked=copy', ...flags])
    assert.match(stderr, /NO_SUBJECT.*: copy-value\n/)
  }
  assert.deepEqual(await source.records('copy'), await source.records('checked'))
})

test('a large registry is saved incrementally, and a restore that fails resumes before any record', async () => {
  using directory = new TemporaryDirectory()
  let id = 0
  for (let count = 0; count < 5; count++) id = await write('large', String(count).repeat(600_000))
  await source.run(['backup', directory.path, '--topic', 'large'])
  const inodes = (): number[] => schemaFiles(directory).map((name) => statSync(directory.join(name)).ino)
  const firstInodes = inodes()
  await using replaySource = bucketSource(directory.path)
  const resolver = (await replaySource.schemas!())!
  const lastId = await write('large', 'small')
  await source.run(['backup', directory.path, '--topic', 'large'])
  assert.deepEqual([firstInodes.length, inodes().filter((inode) => firstInodes.includes(inode)).length], [3, 2])
  assert.match((await resolver.resolve(lastId))!.schema, /small/)

  await using target = await startBackupCluster(1, { 'schema.registry.bytes.max': 1_000_000 })
  await assertFails(target, ['restore', directory.path], 1, /schemas could not be restored: The registry is full/)
  assert.deepEqual(await target.topics(), [])
  await target.client.admin.alterBrokerConfig(null, { set: { 'schema.registry.bytes.max': '9000000' } })
  assert.equal(await issueSchemaId(target), lastId + 1)
  await target.run(['restore', directory.path])
  assert.deepEqual(await target.client.schemas.schema(id), await source.client.schemas.schema(id))
})
