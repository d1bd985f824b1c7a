import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { type FaultFilter, type S3Fault, type S3TestServer, startS3TestServer } from '../testing/index.ts'
import { parseBucketUrl, type S3Location } from './bucket-location.ts'
import { checkStore } from './check-store.ts'
import { S3Store } from './s3-store.ts'

const DENIED: S3Fault = { type: 'error', status: 403 }
const EMPTY_LISTING = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>'

async function start(t: TestContext): Promise<{ readonly server: S3TestServer; readonly store: S3Store }> {
  const server = await startS3TestServer()
  const store = new S3Store(parseBucketUrl(server.url) as S3Location, { env: server.env, stallTimeoutMs: NEVER_MS })
  t.after(() => store.close().then(() => server.close()))
  return { server, store }
}

const CASES: readonly (readonly [defect: string, S3Fault, FaultFilter, check: string, message: RegExp])[] = [
  ['is read-only', DENIED, { kind: 'put' }, 'PUT stores an object', /AccessDenied/],
  ['returns wrong bytes', { type: 'wrong-bytes' }, { kind: 'get' }, 'GET returns the same bytes', /fails the check/],
  ['ignores ranges', { type: 'ignored-range' }, {}, 'GET returns a range', /requested 3000 bytes/],
  [
    'omits one PUT from a listing',
    { type: 'raw-response', status: 200, body: EMPTY_LISTING },
    { kind: 'list', skipCount: 3, count: 1 },
    'LIST shows every completed PUT',
    /fails the check/,
  ],
  [
    'ignores a DELETE',
    { type: 'raw-response', status: 204, body: '' },
    { kind: 'delete', count: 1 },
    'DELETE removes an object',
    /fails the check/,
  ],
  ['denies a missing key', DENIED, { kind: 'get', skipCount: 2 }, 'GET reports a missing object', /AccessDenied/],
]

for (const [defect, fault, filter, check, message] of CASES) {
  test(`a store that ${defect} fails "${check}", and no object is left`, async (t) => {
    const { server, store } = await start(t)
    server.inject(fault, filter)
    const results = await checkStore(store, 'checks')
    assert.equal(results.at(-1)?.name, check)
    assert.match(results.at(-1)?.error?.message ?? '', message)
    assert.ok(results.slice(0, -1).every(({ error }) => error === null))
    assert.deepEqual([...server.objects.keys()], [])
  })
}

test('a cancelled check returns even if the store no longer responds', async (t) => {
  const { server, store } = await start(t)
  const injected = server.inject({ type: 'hold', until: Promise.withResolvers().promise }, { skipCount: 1 })
  const controller = new AbortController()
  const checking = checkStore(store, 'checks', controller)
  await until(() => injected.hitCount === 1)
  controller.abort()
  await assert.rejects(completes(checking, 'the cancellation'), { code: 'CANCELLED' })
})
