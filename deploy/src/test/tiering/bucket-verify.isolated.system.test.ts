/** `stratalog bucket verify` on a history with many small blocks, objects and pages, in an S3 server. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { directAccess, isPage, type ObjectEntry, openStore, parseBucketUrl, walkObjects } from '@stratalog/bucket'
import { FakeLeader, KEEP_ALL, MemoryStore, S3_TEST_ENV, startS3TestServer } from '@stratalog/bucket/testing'
import { until } from '@stratalog/test-support'
import type { VerifiedPartition } from '../../cli/bucket/verify-bucket.ts'
import { replayed, run } from './offline-reads.ts'

Object.assign(process.env, S3_TEST_ENV)

const DIRECTORY = `cluster/topics/orders/${'0'.repeat(32)}/0`

async function fixture(t: TestContext, batchCount: number) {
  const server = await startS3TestServer({ pageKeysMax: 7 })
  const store = openStore(parseBucketUrl(server.urlOf(`prod/${DIRECTORY}`)))
  t.after(() => Promise.all([store.close(), server.close()]))
  const leader = new FakeLeader(store)
  leader.append(batchCount)
  const { manifest } = await leader.upload()
  const objects: ObjectEntry[] = []
  for await (const object of walkObjects(manifest, directAccess(store).loadPage)) objects.push(object)
  const url = server.urlOf('prod')
  /** Returns the key and offsets of each problem. */
  const verify = async (status: number, ...args: string[]): Promise<unknown[]> => {
    const { stdout } = await run(['bucket', 'verify', url, '--output', 'json', ...args], status)
    const [{ problems }]: [VerifiedPartition] = JSON.parse(stdout).partitions
    return problems.map(({ key, startOffset, endOffset }) => [key.slice(DIRECTORY.length + 1), startOffset, endOffset])
  }
  const flipByte = async (key: string, position: number): Promise<void> => {
    const bytes = await store.get(key)
    bytes[position]! ^= 1
    await store.put(key, bytes)
  }
  return { server, store, leader, manifest, objects, url, verify, flipByte }
}

test('an intact history passes, and is only read', async (t) => {
  const { server, url, objects, verify } = await fixture(t, 40)
  server.requests.length = 0
  const { stdout } = await run(['bucket', 'verify', url, '--topic', 'orders'])
  assert.match(stdout, new RegExp(`orders +0{32} +0 +0 +120 +${objects.length} .* intact`))
  assert.ok(server.requests.every(({ key }) => !key.endsWith('.log')))
  assert.deepEqual(await verify(0, '--deep'), [])
  assert.ok(server.requests.every(({ kind }) => kind === 'get' || kind === 'list'))
  assert.match((await run(['bucket', 'verify', url, '--topic', 'other'], 3)).stderr, /has no topic other/)
  assert.match((await run(['bucket', 'verify', server.urlOf('other')], 3)).stderr, /has no tiered history/)
  server.inject({ type: 'error', status: 403 }, { kind: 'get', key: /\.log$/ })
  assert.match((await run(['bucket', 'verify', url, '--deep'], 1)).stderr, /AccessDenied/)
})

test('each lost range is named with its key and offsets', async (t) => {
  const { store, manifest, objects, url, verify, flipByte } = await fixture(t, 48)
  const page = manifest.entries.find(isPage)!
  const [missing, truncated, corrupt] = objects.slice(-4) as [ObjectEntry, ObjectEntry, ObjectEntry]
  await flipByte(page.key, 20)
  await store.delete(missing.key)
  await store.put(truncated.key, (await store.get(truncated.key)).subarray(0, truncated.blocks[0]![1] + 1))
  await flipByte(corrupt.key, corrupt.blocks[0]![1] + 7)
  const problems = [
    [page.key, page.startOffset, page.endOffset],
    [missing.key, missing.startOffset, missing.endOffset],
    [truncated.key, truncated.blocks[1]![0], truncated.endOffset],
  ]
  assert.deepEqual(await verify(6), problems)
  assert.deepEqual(await verify(6, '--deep'), [
    ...problems,
    [corrupt.key, corrupt.blocks[1]![0], corrupt.blocks[2]![0]],
  ])
  const { stdout, stderr } = await run(['bucket', 'verify', url], 6)
  const offsets = `${missing.startOffset} to ${missing.endOffset}`
  assert.ok(stdout.includes(`orders-0, offsets ${offsets}: ${DIRECTORY}/${missing.key}: it does not exist`), stdout)
  assert.match(stderr, /HISTORY_CORRUPT/)
})

test('a corrupt manifest is a problem, and so is a missing one unless the first upload is in progress', async (t) => {
  const { server, store, manifest, verify, flipByte } = await fixture(t, 2)
  const key = `manifests/${manifest.stamp}.json`
  await flipByte(key, 50)
  assert.deepEqual(await verify(6), [[key, null, null]])
  await store.delete(key)
  assert.deepEqual(await verify(0), [])
  for (const [name, object] of server.objects) server.objects.set(name, { ...object, modifiedMs: 0 })
  assert.deepEqual(await verify(6), [['manifests/', null, null]])
})

test('an object that a leader replaces during the audit is not reported', async (t) => {
  const { server, store, leader, objects, verify } = await fixture(t, 1)
  const { promise, resolve } = Promise.withResolvers<void>()
  const held = server.inject({ type: 'hold', until: promise }, { kind: 'get', key: objects[0]!.key })
  const verifying = verify(0, '--deep')
  await until(() => held.hitCount === 1)
  leader.append(1)
  await leader.upload()
  await store.delete(objects[0]!.key)
  resolve()
  assert.deepEqual(await verifying, [])
})

test('a fork that still borrows objects and pages is verified and replayed with them', async (t) => {
  const server = await startS3TestServer()
  t.after(() => server.close())
  const [sourceStore, forkStore] = [new MemoryStore(), new MemoryStore()]
  const source = new FakeLeader(sourceStore)
  source.append(150)
  const { pointer } = await source.upload()
  const origin = { directory: `cluster/topics/source/${'1'.repeat(32)}/0`, store: sourceStore, stamp: pointer.stamp }
  const fork = new FakeLeader(forkStore)
  Object.assign(fork, { origin, pointer, localStartOffset: pointer.endOffset, logEndOffset: pointer.endOffset })
  fork.elect()
  assert.ok((await fork.writer.runRound(KEEP_ALL)).pointer.isBorrowing)
  for (const [key, object] of sourceStore.objects) server.objects.set(`${origin.directory}/${key}`, object)
  for (const [key, object] of forkStore.objects) server.objects.set(`${DIRECTORY}/${key}`, object)
  const topicId = '0'.repeat(32)
  await run(['bucket', 'verify', server.url, '--topic', topicId, '--deep'])
  assert.equal((await replayed([topicId, '--data', server.url])).length, source.logEndOffset)
  const borrowed = [...sourceStore.objects.keys()].findLast((key) => key.endsWith('.log'))!
  server.objects.delete(`${origin.directory}/${borrowed}`)
  assert.ok((await run(['bucket', 'verify', server.url, '--topic', topicId], 6)).stdout.includes(borrowed))
})
