/** Backup, verification and restore through the CLI with an S3 server, also while that server fails. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { type S3TestServer, startS3TestServer } from '@stratalog/bucket/testing'
import type { StateKind } from '@stratalog/proto'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { type CommandResult, runCommand } from '../run-command.ts'
import { startBackupCluster } from './backup-fixture.ts'
import { History } from './history.ts'
import { observe } from './observations.ts'
import { STEPS } from './steps.ts'

let server: S3TestServer
let site: InProcessCluster
before(async () => {
  ;[server, site] = await Promise.all([startS3TestServer({ pageKeysMax: 5 }), startBackupCluster()])
})
afterEach(() => server.clearFaults())
after(async () => {
  await site[Symbol.asyncDispose]()
  await server.close()
})

function attempt(args: readonly string[], cluster = site, env: Record<string, string> = {}): Promise<CommandResult> {
  return runCommand(args, { bootstrap: cluster.bootstrap, env: { ...server.env, ...env } })
}

async function run(args: readonly string[], cluster = site): Promise<CommandResult> {
  const result = await attempt(args, cluster)
  assert.equal(result.status, 0, result.stderr)
  return result
}

async function assertFails(args: readonly string[], status: number, error: RegExp): Promise<void> {
  const result = await attempt(args)
  assert.match(result.stderr, error)
  assert.equal(result.status, status, result.stderr)
}

function keysBelow(prefix: string): string[] {
  return [...server.objects.keys()].filter((key) => key.startsWith(`${prefix}/`)).sort()
}

function manifestText(prefix: string): string {
  return String(server.objects.get(`${prefix}/backup.json`)!.body)
}

/** The keys that the bucket must have when no run is in progress. */
function referencedKeys(prefix: string): string[] {
  const paths = [...manifestText(prefix).matchAll(/"path": "(.*)"/g)].map(([, path]) => path)
  return ['backup.json', ...paths].map((path) => `${prefix}/${path}`).sort()
}

async function put(topic: string, value: string): Promise<void> {
  await site.client.admin.produceRecords({ topic, partition: 0, records: [{ value }] })
}

/** Creates a topic with one record, and backs it up below a prefix of the same name. */
async function backUpNewTopic(topic: string): Promise<{ url: string; backupArgs: string[] }> {
  await site.client.admin.createTopic({ name: topic, partitionCount: 1 })
  await put(topic, 'first')
  const url = server.urlOf(topic)
  const backupArgs = ['backup', url, '--topic', topic]
  await run(backupArgs)
  return { url, backupArgs }
}

async function restoredValues(url: string, topic: string, copy: string): Promise<(string | null)[]> {
  await run(['restore', url, '--rename', `${topic}=${copy}`])
  return (await site.records(copy)).map(({ value }) => value)
}

test('every kind of state is saved to a bucket incrementally, and restored from it', async () => {
  await using source = await startBackupCluster()
  await using target = await startBackupCluster()
  const url = server.urlOf('all/kinds')
  const history = new History(source, 1)
  for (const [index, kind] of (Object.keys(STEPS) as StateKind[]).entries()) {
    await STEPS[kind](history)
    await history.endTransaction?.()
    history.endTransaction = null
    if (index % 4 === 0) await run(['backup', url], source)
  }
  const { stdout } = await run(['backup', url], source)
  assert.match(String(stdout), /^s3:\/\/test-bucket\/all\/kinds has .* users, ACLs and quotas/m)
  assert.deepEqual(keysBelow('all/kinds'), referencedKeys('all/kinds'))
  await run(['backup', 'verify', url])
  await run(['restore', url], target)
  await source.restart()
  await eventually(async () => assert.deepEqual(await observe(target), await observe(source)))
})

test('a run without new records neither reads nor writes record files', async () => {
  const { backupArgs } = await backUpNewTopic('idle')
  server.requests.length = 0
  await run(backupArgs)
  assert.deepEqual(
    server.requests.filter(({ key }) => key.endsWith('.log')),
    [],
  )
})

test('a bucket that is copied to a directory is a backup, which a file URL continues privately', async () => {
  await backUpNewTopic('copied')
  using directory = new TemporaryDirectory()
  for (const key of keysBelow('copied')) {
    mkdirSync(dirname(directory.join(key)), { recursive: true })
    writeFileSync(directory.join(key), server.objects.get(key)!.body)
  }
  const url = pathToFileURL(directory.join('copied')).href
  await put('copied', 'second')
  assert.match(String((await run(['backup', url, '--topic', 'copied'])).stdout), /added 1 record /)
  await run(['backup', 'verify', url])
  assert.deepEqual(await restoredValues(url, 'copied', 'copied-back'), ['first', 'second'])
  const logs = readdirSync(directory.path, { recursive: true, encoding: 'utf8' }).filter((name) => /\.log$/.test(name))
  assert.equal(logs.length, 1)
  const file = directory.join(logs[0]!)
  if (process.platform !== 'win32') assert.equal(statSync(file).mode & 0o077, 0)
  assert.match(String((await run(['segment', 'dump', file, '--records'])).stdout), /second/)
})

test('invalid locations and credentials fail with their cause, and no secret is printed', async () => {
  const url = server.urlOf('invalid')
  const cases = [
    [url.replace('s3://', 's3://key:hunter2@'), {}, 2, /must not contain credentials/],
    [`${url}&secret=hunter2`, {}, 2, /it has the parameter secret/],
    [`${url}&credentials=hunter2`, {}, 2, /must be env, aws or file:PATH/],
    ['gs://bucket/prefix', {}, 2, /the scheme gs is not supported/],
    ['', {}, 2, /the location of the backup is empty/],
    [url, { AWS_ACCESS_KEY_ID: '' }, 2, /there are no S3 credentials/],
    [url, { AWS_ACCESS_KEY_ID: 'other', AWS_SECRET_ACCESS_KEY: 'hunter2' }, 1, /InvalidAccessKeyId \(HTTP 403\)/],
    [url.replace(server.bucket, 'other-bucket'), {}, 1, /NoSuchBucket \(HTTP 404\)/],
  ] as const
  for (const command of [['backup'], ['backup', 'verify'], ['restore']]) {
    for (const [location, env, status, error] of cases) {
      const result = await attempt([...command, location], site, env)
      assert.match(result.stderr, error)
      assert.equal(result.status, status, result.stderr)
      assert.doesNotMatch(result.stderr + result.stdout, /hunter2/)
    }
  }
  await assertFails(['restore', url], 3, /FILE_NOT_FOUND: s3:\/\/test-bucket\/invalid\/backup.json does not exist/)
  server.objects.set('invalid/photos/1.jpg', { body: Buffer.from('x'), modifiedMs: 0 })
  await assertFails(['backup', url], 4, /OUTPUT_EXISTS.*contains photos\//)
  assert.deepEqual(keysBelow('invalid'), ['invalid/photos/1.jpg'])
})

test('a denied request is never taken for a missing backup or a lost file', async () => {
  const { url, backupArgs } = await backUpNewTopic('denied')
  await put('denied', 'second')
  const [manifest, keys] = [manifestText('denied'), keysBelow('denied')]
  const filters = [
    { kind: 'get', key: 'backup.json' },
    { kind: 'get', key: '.log' },
    { kind: 'list', key: 'topics/' },
    { kind: 'put', key: '.log' },
    { kind: 'put', key: '_leases/' },
  ] as const
  for (const filter of filters) {
    const fault = server.inject({ type: 'error', status: 403 }, filter)
    const denied = /^error: BUCKET_REQUEST_REJECTED.*AccessDenied/
    await assertFails(backupArgs, 1, denied)
    if (filter.kind === 'get') {
      await assertFails(['backup', 'verify', url], 1, denied)
      await assertFails(['restore', url, '--rename', 'denied=denied-copy'], 1, denied)
    }
    fault.remove()
    assert.deepEqual([manifestText('denied'), keysBelow('denied')], [manifest, keys])
  }
  await run(backupArgs)
  assert.deepEqual(await restoredValues(url, 'denied', 'denied-copy'), ['first', 'second'])
})

test('transient faults are retried', async () => {
  const { url, backupArgs } = await backUpNewTopic('flaky')
  await put('flaky', 'second')
  const faults = [
    server.inject({ type: 'error', status: 503 }, { kind: 'get', key: 'backup.json', count: 1 }),
    server.inject({ type: 'wrong-bytes' }, { kind: 'get', key: '.log', count: 1 }),
    server.inject({ type: 'wrong-bytes' }, { kind: 'put', key: '.log', count: 1 }),
    server.inject({ type: 'lost-response' }, { kind: 'put', key: 'backup.json', count: 1 }),
    server.inject({ type: 'lost-response' }, { kind: 'put', key: '_leases/', count: 1 }),
  ]
  assert.doesNotMatch((await run(backupArgs)).stderr, /warning/)
  faults.push(server.inject({ type: 'short-body' }, { kind: 'get', key: '.log', count: 1 }))
  assert.deepEqual(await restoredValues(url, 'flaky', 'flaky-copy'), ['first', 'second'])
  assert.ok(faults.every(({ hitCount }) => hitCount === 1))
  assert.deepEqual(keysBelow('flaky'), referencedKeys('flaky'))
})

test('server errors are retried from the first request on', async () => {
  const { url, backupArgs } = await backUpNewTopic('throttled')
  const commands = [
    [503, backupArgs],
    [500, ['backup', 'verify', url]],
    [503, ['restore', url, '--rename', 'throttled=throttled-copy']],
  ] as const
  for (const [status, args] of commands) {
    const fault = server.inject({ type: 'error', status }, { count: 3 })
    await run(args)
    assert.equal(fault.hitCount, 3)
  }
})

test('a deleted object is reported by verify, and copied again by the next run', async () => {
  const { url, backupArgs } = await backUpNewTopic('expired')
  server.objects.delete(keysBelow('expired').find((key) => key.endsWith('.log'))!)
  await assertFails(['backup', 'verify', url], 6, /BACKUP_DAMAGED: s3:\/\/test-bucket\/expired\/topics\/.* is missing/)
  assert.match((await run(backupArgs)).stderr, /FILE_LOST/)
  assert.deepEqual(await restoredValues(url, 'expired', 'expired-copy'), ['first'])
})

test('a second run is refused while the first one writes', async () => {
  const { backupArgs } = await backUpNewTopic('busy')
  await put('busy', 'second')
  const { promise, resolve } = Promise.withResolvers<void>()
  const held = server.inject({ type: 'hold', until: promise }, { kind: 'put', key: '.log' })
  const first = run(backupArgs)
  await until(() => held.hitCount > 0, 'the upload of the first run')
  await assertFails(backupArgs, 75, /OUTPUT_IN_USE: s3:\/\/test-bucket\/busy is being written by process \d+/)
  resolve()
  await first
  assert.deepEqual(keysBelow('busy'), referencedKeys('busy'))
})

test('a restore continues when a concurrent run replaces the file that it is about to read', async () => {
  const { url, backupArgs } = await backUpNewTopic('moving')
  await put('moving', 'second')
  const { promise, resolve } = Promise.withResolvers<void>()
  const held = server.inject({ type: 'hold', until: promise }, { kind: 'get', key: '.log', count: 1 })
  const restoring = restoredValues(url, 'moving', 'moving-copy')
  await until(() => held.hitCount > 0, 'the download of the restore')
  await run(backupArgs)
  resolve()
  assert.deepEqual(await restoring, ['first'])
})
