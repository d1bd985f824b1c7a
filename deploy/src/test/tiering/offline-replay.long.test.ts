/** `stratalog replay --data` on the tiered history and the backups of real brokers: options, S3, corruption and names. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { S3_TEST_ENV, startS3TestServer } from '@stratalog/bucket/testing'
import type { ReplayManifest, ReplaySummary } from '@stratalog/consumer'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { extract } from 'tar'
import { ARCHIVES } from '../compat/archives.ts'
import { createOfflineHistory, FIRST_TIMESTAMP } from './offline-history.ts'
import { copyToS3, filesIn, flipByte, offsetsAndKeys, replayed, run } from './offline-reads.ts'
import { bucketKeys, createTiered, readKeys, startTiered, waitUntilOffloaded, writeKeys } from './tiering-fixture.ts'

// Worker threads inherit the environment of the process.
Object.assign(process.env, S3_TEST_ENV)

const directory = new TemporaryDirectory()
after(() => directory[Symbol.dispose]())
const { bucket, backup, clusterPlan, consumed } = await createOfflineHistory(directory)
const between = (first: number, end: number): string[] =>
  consumed.filter((record) => Number(record.split(' ')[1]) >= first && Number(record.split(' ')[1]) < end)
const copyOf = (source: string, name: string): string => {
  cpSync(source, directory.join(name), { recursive: true })
  return directory.join(name)
}

test("the plan of a cluster runs on both, and a backup has a group's offsets", async () => {
  for (const data of [bucket, backup])
    assert.deepEqual(await replayed(['--plan', clusterPlan, '--data', data]), consumed)
  assert.deepEqual(await replayed(['orders', '--data', backup, '--from', 'group:billing']), consumed.slice(-5))
})

test('time bounds and filters apply to both', async () => {
  const range = ['--from', `@${FIRST_TIMESTAMP + 50}`, '--to', `@${FIRST_TIMESTAMP + 515}`, '--where', 'id>=60']
  for (const data of [bucket, backup]) {
    assert.deepEqual(await replayed(['orders', '--data', data, ...range]), between(60, 515))
  }
})

test('with --clamp, a topic is replayed although some partitions have no records in the bucket', async () => {
  const { stdout, stderr } = await run(['replay', 'sparse', '--data', bucket, '--clamp'])
  assert.deepEqual(offsetsAndKeys(stdout), ['0 only'])
  assert.match(stderr, /sparse \(id \w{32}\): the bucket may end before the log does/)
  await run(['replay', 'sparse', '--data', bucket, '--unsafe-to-log-end'], 2)
})

test('every file format has the same records and columns from both', async () => {
  for (const format of ['ndjson', 'csv', 'parquet', 'arrow']) {
    const hashesOf = async (data: string, name: string): Promise<string[]> => {
      const output = ['--format', format, '--out', directory.join(`${name}-${format}`), '--output', 'json']
      const summary: ReplaySummary = JSON.parse((await run(['replay', 'orders', '--data', data, ...output])).stdout)
      assert.equal(summary.recordCount, consumed.length)
      return summary.files.map(({ sha256 }) => sha256)
    }
    assert.deepEqual(await hashesOf(bucket, 'history'), await hashesOf(backup, 'backup'))
  }
})

test('an export from S3 fails with the error of the store, resumes, and only reads', async (t) => {
  const server = await startS3TestServer({ pageKeysMax: 2 })
  t.after(() => server.close())
  copyToS3(bucket, server, 'prod')
  copyToS3(backup, server, 'vault')
  const out = directory.join('export')
  const args = ['replay', 'orders', '--data', server.urlOf('prod'), '--split-size', '1MiB', '--out', out, '--resume']
  const denied = server.inject({ type: 'error', status: 403 }, { kind: 'get', key: /\.log$/, skipCount: 1 })
  assert.match((await run([...args, '--parallel', '1', '--skip-corrupt'], 1)).stderr, /AccessDenied/)
  denied.remove()
  server.inject({ type: 'wrong-bytes' }, { kind: 'get', key: /\.log$/, count: 1 })
  const summary: ReplaySummary = JSON.parse((await run([...args, '--parallel', '2', '--output', 'json'])).stdout)
  assert.ok(summary.splitCount > 1)
  assert.equal(summary.topics[0]!.archive?.kind, 'tiered')
  const exported = summary.files.flatMap(({ path }) => offsetsAndKeys(readFileSync(join(out, path), 'utf8')))
  assert.deepEqual(exported, consumed)
  assert.doesNotMatch(readFileSync(join(out, '_checkpoint.ndjson'), 'utf8'), /test-(secret|access)-key/)
  assert.deepEqual(await replayed(['orders', '--data', server.urlOf('vault')]), consumed)
  assert.deepEqual(new Set(server.requests.map(({ kind }) => kind)), new Set(['get', 'list']))
  server.accessKeyIds.clear()
  assert.match((await run([...args.slice(0, 4), '--dry-run'], 1)).stderr, /InvalidAccessKeyId/)
  const withSecret = await run(['replay', 'orders', '--data', server.url.replace('//', '//user:hunter2@')], 2)
  assert.doesNotMatch(withSecret.stderr, /hunter2/)
})

test('a corrupt object fails the replay, or is skipped and reported, in agreement with bucket verify', async () => {
  const data = copyOf(bucket, 'corrupt')
  const keys = filesIn(data).filter((key) => /orders.*\.log$/.test(key))
  for (const key of keys.filter((each) => readFileSync(join(data, each)).length > 500_000)) {
    flipByte(join(data, key), 400_000)
  }
  assert.match((await run(['replay', 'orders', '--data', data], 1)).stderr, /CORRUPT_MESSAGE.*\.log is corrupt/)
  const report = JSON.parse((await run(['bucket', 'verify', data, '--deep', '--json'], 6)).stdout)
  const lost: { startOffset: number; endOffset: number }[] = report.partitions[0].problems
  const isIntact = (record: string): boolean =>
    !lost.some(
      ({ startOffset, endOffset }) =>
        Number.parseInt(record, 10) >= startOffset && Number.parseInt(record, 10) < endOffset,
    )
  assert.deepEqual(await replayed(['orders', '--data', data, '--skip-corrupt'], 6), consumed.filter(isIntact))
})

test("a backup's missing file and modified manifest are reported", async () => {
  const data = copyOf(backup, 'corrupt-backup')
  rmSync(join(data, filesIn(data).find((key) => /orders.*\.log$/.test(key))!))
  assert.match((await run(['replay', 'orders', '--data', data], 1)).stderr, /CORRUPT_MESSAGE.*does not exist/)
  assert.deepEqual(await replayed(['orders', '--data', data, '--skip-corrupt'], 6), [])
  const path = join(data, 'backup.json')
  writeFileSync(path, readFileSync(path, 'utf8').replace('"logStartOffset": 7', '"logStartOffset": 0'))
  assert.match((await run(['replay', 'orders', '--data', data], 1)).stderr, /backup\.json is corrupt: its SHA-256/)
})

test('a backup of release 0.2.0 is read', async () => {
  using archive = new TemporaryDirectory()
  await extract({
    file: join(ARCHIVES, '0.2.0-stopped.tar.br'),
    cwd: archive.path,
    filter: (path) => !/^(\.\/)?data/.test(path),
  })
  assert.ok(existsSync(archive.join('backup')))
  const { stdout } = await run(['replay', 'ledger', '--data', archive.join('backup')])
  const records = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  const expected = readFileSync(archive.join('expected', 'ledger.txt'), 'utf8').trimEnd().split('\n')
  // The `native` records were produced after the backup.
  assert.deepEqual(
    records.map(({ offset, value }) => `${offset} ${value}`),
    expected.filter((line) => !line.includes('native')),
  )
})

test('a reused name requires a topic id, and an undeleted topic is found under its new name', async () => {
  await using cluster = await startTiered()
  const { admin } = cluster.client
  const data = ['--data', cluster.bucketPath]
  const connection = ['--bootstrap', cluster.bootstrap]
  const reused = directory.join('reused-backup')
  const create = async (count: number): Promise<{ id: string; records: string[] }> => {
    await createTiered(cluster, 't')
    const records = await writeKeys(cluster, 't', count)
    await waitUntilOffloaded(cluster, 't')
    await run(['backup', reused, ...connection])
    return { id: (await admin.describeTopics(['t']))[0]!.topicId.toString('hex'), records }
  }
  const first = await create(3)
  await admin.deleteTopic('t')
  const second = await create(2)
  for (const source of [data, ['--data', reused]]) {
    const { stderr } = await run(['replay', 't', ...source], 1)
    assert.ok(stderr.includes(first.id) && stderr.includes(second.id), stderr)
    assert.deepEqual(await replayed([first.id, ...source]), first.records)
  }
  await run(['replay', second.id, ...data, '--into', 't', ...connection], 2)
  await admin.deleteTopic('t', { permanent: true })
  await run(['replay', first.id, ...data, '--into', 't', ...connection])
  assert.deepEqual(await readKeys(cluster, 't'), first.records)
  await admin.undeleteTopic({ name: 't', newName: 'old' })
  first.records.push(...(await writeKeys(cluster, 'old', 1)))
  await waitUntilOffloaded(cluster, 'old')
  assert.deepEqual(await replayed(['old', ...data]), first.records)
  const plan: ReplayManifest = JSON.parse(
    (await run(['replay', first.id, ...data, '--dry-run', '--output', 'json'])).stdout,
  )
  assert.equal(plan.topics[0]!.topic, 'old')
  assert.match((await run(['replay', 't', ...data], 1)).stderr, /created as t, now named old/)
})

test('a fork is read and verified once it has a manifest', async () => {
  await using cluster = await startTiered()
  await createTiered(cluster, 't')
  const written = await writeKeys(cluster, 't', 100)
  await cluster.client.admin.forkTopic({ source: 't', name: 'fork' })
  await until(() => bucketKeys(cluster).some((key) => /\/fork\/.*manifests/.test(key)), 'the fork has a manifest')
  assert.deepEqual(await replayed(['fork', '--data', cluster.bucketPath]), written)
  await run(['bucket', 'verify', cluster.bucketPath, '--deep'])
})
