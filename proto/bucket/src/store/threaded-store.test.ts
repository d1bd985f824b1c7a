/** What the worker thread adds to a store. conformance.test.ts covers its requests. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { after, test } from 'node:test'
import { promisify } from 'node:util'
import { completes, NEVER_MS, testRandom, until } from '@stratalog/test-support'
import { startS3TestServer } from '../testing/index.ts'
import { parseBucketUrl } from './bucket-location.ts'
import type { AttemptReport } from './retrying-store.ts'
import { openThreadedStore } from './threaded-store.ts'

const BODY = testRandom('threaded-store').bytes(512 * 1024)
const NO_RESPONSE = { type: 'hold', until: Promise.withResolvers().promise } as const

const server = await startS3TestServer()
const reports: AttemptReport[] = []
const store = openThreadedStore(parseBucketUrl(server.url), {
  env: server.env,
  stallTimeoutMs: NEVER_MS,
  onAttempt: (report) => reports.push(report),
})

after(() => store.close().then(() => server.close()))

test('retries are reported, and send the original bytes even if the caller reuses its buffer', async () => {
  server.inject({ type: 'error', status: 503 }, { count: 1 })
  const body = Buffer.from(BODY)
  const putting = store.put('copied', body)
  body.fill(0)
  await putting
  assert.ok(server.objects.get('copied')?.body.equals(BODY))
  assert.deepEqual(reports, [
    { kind: 'put', outcome: 'unavailable', bytes: 0 },
    { kind: 'put', outcome: 'ok', bytes: BODY.length },
  ])
})

test('mayTransfer moves a large buffer to the thread, but never a pooled one', async () => {
  const [large, small] = [Buffer.from(BODY), Buffer.from('small')]
  const { poolSize } = Buffer
  Buffer.poolSize = 4 << 20
  const pooled = Buffer.allocUnsafe(100_000).fill(1)
  const puts = [large, small, pooled].map((body) => store.put(`bytes-${body.length}`, body, { mayTransfer: true }))
  Buffer.poolSize = poolSize
  await Promise.all(puts)
  assert.deepEqual([large.length, String(small), pooled.length], [0, 'small', 100_000])
})

test('an error keeps its code, message, hint and metadata', async () => {
  server.inject({ type: 'error', status: 403 }, { count: 1 })
  await assert.rejects(store.get('key'), {
    code: 'BUCKET_REQUEST_REJECTED',
    message: /^GET s3:\/\/test-bucket\/key failed: AccessDenied/,
    hint: /s3:GetObject/,
    metadata: { url: 's3://test-bucket/key', storeCode: 'AccessDenied', status: '403' },
  })
})

test('a stuck request delays no other, and its signal cancels it', async () => {
  const injected = server.inject(NO_RESPONSE, { count: 1 })
  const controller = new AbortController()
  const stuck = store.get('key', controller)
  await until(() => injected.hitCount === 1)
  await completes(store.delete('key'), 'the other request')
  controller.abort()
  await assert.rejects(completes(stuck, 'the cancellation'), { code: 'CANCELLED' })
})

test('close() cancels requests in flight and later ones, and closes the connections', async () => {
  const injected = server.inject(NO_RESPONSE, { count: 1 })
  const stuck = assert.rejects(store.get('key'), { code: 'CANCELLED' })
  await until(() => injected.hitCount === 1)
  await completes(Promise.all([store.close(), stuck]), 'close()')
  await assert.rejects(store.list(''), { code: 'CANCELLED' })
  await until(() => server.connectionCount === 0)
})

test('the thread keeps a script alive only while it has requests', async () => {
  const script = `
    import { openThreadedStore, parseBucketUrl } from ${JSON.stringify(import.meta.resolve('../index.ts'))}
    await openThreadedStore(parseBucketUrl(${JSON.stringify(server.url)})).put('script', Buffer.from('ran'))`
  const args = ['--conditions=typescript-source', '--input-type=module', '--eval', script]
  const running = promisify(execFile)(process.execPath, args, { env: { ...process.env, ...server.env } })
  assert.equal((await completes(running, 'the script')).stderr, '')
  assert.equal(String(server.objects.get('script')?.body), 'ran')
})
