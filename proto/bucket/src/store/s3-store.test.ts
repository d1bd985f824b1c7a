/** The S3 store under the faults of the test server: error mapping, deadlines and retries. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { completes, NEVER_MS, testRandom, until } from '@stratalog/test-support'
import { type S3Fault, type S3TestServer, startS3TestServer } from '../testing/index.ts'
import { parseBucketUrl, type S3Location } from './bucket-location.ts'
import type { ObjectStore, RequestKind, RequestOptions } from './object-store.ts'
import { openStore } from './open-store.ts'
import { S3Store } from './s3-store.ts'

const { bytes: randomBytes } = testRandom('s3-store')
const BODY = randomBytes(1000)
/** More than the socket buffers hold. */
const LARGE_BODY = randomBytes(16 * 1024 * 1024)
const STALL_TIMEOUT_MS = 100
const KINDS: readonly RequestKind[] = ['put', 'get', 'list', 'delete']
const UNAVAILABLE = { code: 'BUCKET_UNAVAILABLE' }

interface Fixture {
  readonly server: S3TestServer
  readonly location: S3Location
  /** Makes one attempt per request. The server has the object `key`. */
  readonly store: ObjectStore
}

async function start(t: TestContext, stallTimeoutMs = NEVER_MS): Promise<Fixture> {
  const server = await startS3TestServer()
  server.objects.set('p/key', { body: BODY, modifiedMs: 0 })
  const location = parseBucketUrl(server.urlOf('p')) as S3Location
  const store = new S3Store(location, { env: server.env, stallTimeoutMs })
  t.after(() => store.close().then(() => server.close()))
  return { server, location, store }
}

function send(store: ObjectStore, kind: RequestKind, options: RequestOptions = {}): Promise<unknown> {
  if (kind === 'put') return store.put('key', BODY, options)
  return kind === 'list' ? store.list('', options) : store[kind]('key', options)
}

test('each error response is mapped for every kind of request, and none means "missing"', async (t) => {
  const { server, store } = await start(t)
  const cases: readonly (readonly [S3Fault, string, RegExp])[] = [
    [{ type: 'error', status: 503 }, 'BUCKET_UNAVAILABLE', /SlowDown \(HTTP 503\): Injected fault/],
    [{ type: 'error', status: 500 }, 'BUCKET_UNAVAILABLE', /InternalError/],
    [{ type: 'error', status: 429, code: 'TooManyRequests' }, 'BUCKET_UNAVAILABLE', /HTTP 429/],
    [{ type: 'error', status: 400, code: 'RequestTimeout' }, 'BUCKET_UNAVAILABLE', /RequestTimeout/],
    [{ type: 'error', status: 400, code: 'ThrottlingException' }, 'BUCKET_UNAVAILABLE', /ThrottlingException/],
    [{ type: 'error', status: 400, code: 'KMS.ThrottlingException' }, 'BUCKET_UNAVAILABLE', /ThrottlingException/],
    [{ type: 'error', status: 403 }, 'BUCKET_REQUEST_REJECTED', /AccessDenied \(HTTP 403\)/],
    [{ type: 'error', status: 400, code: 'ExpiredToken' }, 'BUCKET_REQUEST_REJECTED', /ExpiredToken/],
    [{ type: 'error', status: 404, code: 'NoSuchBucket' }, 'BUCKET_REQUEST_REJECTED', /NoSuchBucket/],
    [{ type: 'error', status: 301, code: 'PermanentRedirect' }, 'BUCKET_REQUEST_REJECTED', /PermanentRedirect/],
    [{ type: 'error', status: 507, code: 'StorageFull' }, 'BUCKET_REQUEST_REJECTED', /StorageFull/],
    [{ type: 'error', status: 500, code: 'NoSuchKey' }, 'BUCKET_UNAVAILABLE', /HTTP 500/],
    [{ type: 'raw-response', status: 404, body: '' }, 'BUCKET_REQUEST_REJECTED', /HTTP 404/],
    [{ type: 'raw-response', status: 404, body: 'page not found' }, 'BUCKET_REQUEST_REJECTED', /HTTP 404/],
    [{ type: 'raw-response', status: 403, body: '<html><p>No<br></html>' }, 'BUCKET_REQUEST_REJECTED', /HTTP 403/],
    [{ type: 'raw-response', status: 502, body: '<html>Bad Gateway</html>' }, 'BUCKET_UNAVAILABLE', /HTTP 502/],
  ]
  for (const [fault, code, message] of cases) {
    const injected = server.inject(fault)
    for (const kind of KINDS) await assert.rejects(send(store, kind), { code, message }, `${kind} ${message}`)
    assert.equal(injected.hitCount, KINDS.length)
    injected.remove()
  }
})

test('NoSuchKey in response to a PUT or LIST does not mean "missing"', async (t) => {
  const { server, store } = await start(t)
  server.inject({ type: 'error', status: 404, code: 'NoSuchKey' })
  for (const kind of ['put', 'list'] as const)
    await assert.rejects(send(store, kind), { code: 'BUCKET_REQUEST_REJECTED' })
  await store.delete('key')
})

test('an error names the request and the object, and has a hint', async (t) => {
  const { server, store } = await start(t)
  server.accessKeyIds.clear()
  await assert.rejects(store.get('key'), {
    message: 'GET s3://test-bucket/p/key failed: InvalidAccessKeyId (HTTP 403): The access key id is unknown.',
    hint: 'Check the access key and the secret key.',
  })
})

test('a refused connection is BUCKET_UNAVAILABLE, and TLS to a plaintext port is rejected with a hint', async (t) => {
  const { server, location, store } = await start(t)
  const tls = new S3Store({ ...location, endpoint: server.endpoint.replace('http', 'https') }, { env: server.env })
  await assert.rejects(tls.get('key'), { code: 'BUCKET_REQUEST_REJECTED', hint: /scheme/ })
  await tls.close()
  await server.close()
  for (const kind of KINDS) await assert.rejects(send(store, kind), { ...UNAVAILABLE, message: /ECONNREFUSED/ })
})

test('a status of 200 from a server that is not S3 does not pass for a stored object or an empty listing', async (t) => {
  const { server, store } = await start(t)
  for (const body of ['', 'OK', '<html><body>Maintenance</body></html>', '<Error><Code>SlowDown</Code></Error>']) {
    const injected = server.inject({ type: 'raw-response', status: 200, body })
    for (const kind of ['put', 'list'] as const) await assert.rejects(send(store, kind), UNAVAILABLE, `${kind} ${body}`)
    injected.remove()
  }
})

test('an incomplete listing is an error', async (t) => {
  const { server, store } = await start(t)
  const entry = '<Contents><Key>p/a</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>'
  const listing = (content: string): string => `<ListBucketResult>${content}</ListBucketResult>`
  const last = '<IsTruncated>false</IsTruncated>'
  const complete = listing(last + entry + entry.replace('p/a', 'p/b'))
  const bodies = [
    ...Array.from(complete.matchAll(/>(?!$)/g), ({ index }) => complete.slice(0, index + 1)),
    listing(`<IsTruncated>true</IsTruncated>${entry}`),
    listing('<IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>'),
    ...[/<Key>.*<\/Key>/, /<Size>.*<\/Size>/, /<Last.*Modified>/].map((field) =>
      listing(last + entry.replace(field, '')),
    ),
  ]
  for (const body of bodies) {
    server.inject({ type: 'raw-response', status: 200, body }, { count: 1 })
    await assert.rejects(store.list('', { token: 'same' }), UNAVAILABLE, body)
  }
  for (const type of ['invalid-xml', 'short-body'] as const) {
    server.inject({ type }, { count: 1 })
    await assert.rejects(store.list(''), UNAVAILABLE, type)
  }
  server.inject({ type: 'raw-response', status: 200, body: complete }, { count: 1 })
  assert.equal((await store.list('')).objects.length, 2)
})

test('a listing omits keys that no request could address', async (t) => {
  const { server, store } = await start(t)
  for (const key of ['p/', 'p/marker/', 'p//a', 'p/a\\b', 'p/../a'])
    server.objects.set(key, { body: BODY, modifiedMs: 0 })
  assert.deepEqual((await store.list('')).objects, [{ key: 'key', bytes: 1000, modifiedMs: 0 }])
  assert.deepEqual((await store.list('', { isShallow: true })).directories, ['marker/'])
})

test('a short body, an ignored range and a partial range are BUCKET_UNAVAILABLE', async (t) => {
  const { server, store } = await start(t)
  server.inject({ type: 'short-body' }, { count: 1 })
  await assert.rejects(store.get('key'), UNAVAILABLE)
  for (const type of ['short-body', 'ignored-range', 'partial-range'] as const) {
    for (const start of [0, 100]) {
      server.inject({ type }, { count: 1 })
      await assert.rejects(store.get('key', { range: { start, length: 500 } }), UNAVAILABLE, `${type} from ${start}`)
    }
  }
  assert.deepEqual(await store.get('key'), BODY)
})

test('a server that returns a range with status 200 is not supported', async (t) => {
  const { server, store } = await start(t)
  server.inject({ type: 'range-status' })
  await assert.rejects(store.get('key', { range: { start: 1, length: 5 } }), { code: 'BUCKET_REQUEST_REJECTED' })
})

test('the server refuses an upload that was corrupted in transit', async (t) => {
  const { server, store } = await start(t)
  server.inject({ type: 'wrong-bytes' })
  for (const body of [BODY, LARGE_BODY]) {
    await assert.rejects(store.put('new', body), { ...UNAVAILABLE, message: /BadDigest/ })
  }
  assert.equal(server.objects.has('p/new'), false)
})

test('an error response that arrives during an upload is reported', async (t) => {
  const { server, store } = await start(t)
  server.inject({ type: 'error', status: 403 })
  await assert.rejects(store.put('new', LARGE_BODY), { code: 'BUCKET_REQUEST_REJECTED' })
  await until(() => server.connectionCount === 0)
})

test('a request without progress times out, and closes its connection', async (t) => {
  const { server, store } = await start(t, STALL_TIMEOUT_MS)
  const timedOut = { ...UNAVAILABLE, message: /no progress for 100 ms/ }
  const injected = server.inject({ type: 'hold', until: Promise.withResolvers().promise })
  await Promise.all(KINDS.map((kind) => assert.rejects(completes(send(store, kind), kind), timedOut)))
  injected.remove()
  server.inject({ type: 'stalled-body' })
  const requests: Promise<unknown>[] = [store.get('key'), store.get('missing'), store.list('')]
  await Promise.all(requests.map((request) => assert.rejects(completes(request, 'a stalled response'), timedOut)))
  await until(() => server.connectionCount === 0)
})

test('a signal cancels a request at any stage, and closes its connection', async (t) => {
  const { server, store } = await start(t)
  const faults: readonly S3Fault[] = [
    { type: 'hold', until: Promise.withResolvers().promise },
    { type: 'stalled-body' },
  ]
  for (const fault of faults) {
    for (const kind of ['get', 'list'] as const) {
      const controller = new AbortController()
      const injected = server.inject(fault, { count: 1 })
      const request = send(store, kind, controller)
      await until(() => injected.hitCount === 1)
      controller.abort()
      await assert.rejects(completes(request, kind), { code: 'CANCELLED' })
    }
  }
  await until(() => server.connectionCount === 0)
})

test('a stalled upload or download is retried', async (t) => {
  const { server, location } = await start(t)
  const store = openStore(location, { env: server.env, stallTimeoutMs: 5 * STALL_TIMEOUT_MS })
  t.after(() => store.close())
  // After a success, retries are limited by time only. A busy machine may need several.
  await store.list('')
  server.objects.set('p/large', { body: LARGE_BODY, modifiedMs: 0 })
  const faults = (['put', 'get'] as const).map((kind) => server.inject({ type: 'stalled-body' }, { kind, count: 1 }))
  const [downloaded] = await completes(Promise.all([store.get('large'), store.put('new', LARGE_BODY)]), 'the retries')
  assert.ok(downloaded.equals(LARGE_BODY))
  assert.ok(server.objects.get('p/new')?.body.equals(LARGE_BODY))
  for (const { hitCount } of faults) assert.equal(hitCount, 1)
})

test('a PUT that has timed out stops sending, so reusing its buffer stores no wrong bytes', async (t) => {
  const { server, store } = await start(t, STALL_TIMEOUT_MS)
  const resume = Promise.withResolvers<void>()
  const injected = server.inject({ type: 'stalled-body', until: resume.promise })
  const body = Buffer.from(LARGE_BODY)
  await assert.rejects(store.put('new', body), { ...UNAVAILABLE, message: /no progress/ })
  body.fill(0)
  resume.resolve()
  await until(() => server.connectionCount === 0)
  assert.equal(server.objects.has('p/new'), false)
  injected.remove()
})

test('the server refuses a PUT whose buffer is overwritten while it is sent', async (t) => {
  const { server, store } = await start(t)
  const resume = Promise.withResolvers<void>()
  const injected = server.inject({ type: 'stalled-body', until: resume.promise })
  const body = Buffer.from(LARGE_BODY)
  const putting = store.put('new', body)
  await until(() => injected.hitCount === 1)
  body.fill(0)
  resume.resolve()
  await assert.rejects(putting, { ...UNAVAILABLE, message: /BadDigest/ })
  assert.equal(server.objects.has('p/new'), false)
})

test('a request whose response is lost is repeated with the same effect', async (t) => {
  const { server, location } = await start(t)
  const store = openStore(location, { env: server.env })
  t.after(() => store.close())
  for (const kind of KINDS) server.inject({ type: 'lost-response' }, { kind, count: 1 })
  await Promise.all([store.put('new', BODY), store.delete('key')])
  assert.deepEqual([...server.objects.keys()], ['p/new'])
  assert.deepEqual(server.requests.map(({ kind }) => kind).sort(), ['delete', 'delete', 'put', 'put'])
})
