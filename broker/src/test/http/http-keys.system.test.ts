/** Keys over HTTP. Each request goes to the next of three brokers, so most are forwarded. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { ApiError, Record as JsonRecord, KeyIndexPartition } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { callAndValidate } from '../../testing/described-api.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

type Headers = Record<string, string>

const TOPIC = { name: 'stock', partitionCount: 2, settings: { 'key.index': 'true' } }
const ONE = { records: [{ value: 'x' }] }

let cluster: TestCluster
let requestCount = 0

const address = (): string => cluster.brokers[requestCount++ % 3]!.bootstrap
const recordOf = ({ json }: TestHttpResponse): JsonRecord => json!['record'] as JsonRecord
const recordsOf = ({ json }: TestHttpResponse): JsonRecord[] => json!['records'] as JsonRecord[]
const errorOf = ({ json }: TestHttpResponse): ApiError => json!['error'] as ApiError
const outcomeOf = ({ status, headers }: TestHttpResponse): unknown[] => [status, headers['etag']]

function send(method: string, path: string, headers: Headers = {}, body?: unknown): Promise<TestHttpResponse> {
  return callAndValidate(address(), `/v1/topics/stock/${path}`, { method, headers, body })
}

before(async () => {
  cluster = await startTestCluster()
  await requestHttp(address(), '/v1/topics', { method: 'POST', body: TOPIC })
  await until(async () => {
    const partitions = (await send('GET', 'key-index')).json!['partitions'] as KeyIndexPartition[] | undefined
    return partitions?.filter(({ state }) => state === 'ready').length === 2
  }, 'the index')
})
after(() => cluster[Symbol.asyncDispose]())

test('one of several conditional writers wins, and the others get its entity tag', async () => {
  const path = 'key?key=race'
  assert.deepEqual(outcomeOf(await send('POST', path, { 'if-match': '*' }, ONE)), [412, undefined])
  let condition: Headers = { 'if-none-match': '*' }
  for (let round = 0; round < 2; round++) {
    const responses = await Promise.all([1, 2, 3].map(() => send('POST', path, condition, ONE)))
    const current = await send('GET', path)
    const etag = String(current.headers['etag'])
    assert.deepEqual(
      responses.map(outcomeOf).sort(),
      [200, 412, 412].map((status) => [status, etag]),
    )
    assert.deepEqual(outcomeOf(await send('DELETE', path, condition)), [412, etag])
    condition = { 'if-match': round === 0 ? `"${current.json!['version']}"` : etag }
  }
  assert.deepEqual(outcomeOf(await send('DELETE', path, condition)), [200, undefined])
  const absent = await send('GET', path)
  assert.deepEqual([absent.status, errorOf(absent).code], [404, 'RESOURCE_NOT_FOUND'])
})

test('a read evaluates lists, weak tags and both headers', async () => {
  const etag = String((await send('POST', 'key?key=read', {}, ONE)).headers['etag'])
  const cases: [Headers, number][] = [
    [{ 'if-none-match': `"a,b", W/${etag}` }, 304],
    [{ 'if-none-match': '*' }, 304],
    [{ 'if-none-match': '"999"' }, 200],
    [{ 'if-match': `"999",${etag}` }, 200],
    [{ 'if-match': `W/${etag}` }, 412],
    [{ 'if-match': '"999"', 'if-none-match': etag }, 412],
  ]
  for (const [headers, status] of cases) {
    const response = await send('GET', 'key?key=read', headers)
    assert.deepEqual(outcomeOf(response), [status, etag], JSON.stringify(headers))
    assert.equal(response.headers['cache-control'], 'no-store')
    assert.equal('content-length' in response.headers, status !== 304)
  }
  assert.equal((await send('GET', 'key?key=read', { 'if-match': '1' })).status, 400)
})

test('an invalid request names its field and writes nothing', async () => {
  const rejects = async (field: string, path: string, headers: Headers = {}, body: object = ONE): Promise<void> => {
    const response = await send('POST', path, headers, body)
    assert.deepEqual([response.status, errorOf(response)?.details?.['field']], [400, field], response.text)
  }
  const path = 'key?key=bad'
  for (const tag of ['', '1', '"01"', 'W/"1"', '"1", "2"', '"9007199254740993"'])
    await rejects('if-match', path, { 'if-match': tag })
  await rejects('if-none-match', path, { 'if-none-match': '"1"' })
  await rejects('if-none-match', path, { 'if-none-match': '*', 'if-match': '*' })
  await rejects('if-match', 'key/history', { 'if-match': '*' }, { key: 'bad' })
  await rejects('key', 'key')
  await rejects('key', 'key?key=%FF')
  await rejects('key', 'key/lookup', {}, { key: '\ud800' })
  await rejects('keyBase64', `${path}&keyBase64=`)
  await rejects('acks', path, {}, { ...ONE, acks: 'leader' })
  await rejects('records', path, {}, { records: [] })
  await rejects('records', path, {}, { records: [{ partition: 0, value: 1 }] })
  await rejects('records.0.key', path, {}, { records: [{ key: 'other', value: 1 }] })
  assert.deepEqual(recordsOf(await send('GET', 'key/history?key=bad')), [])
})

test('any key is addressable', async () => {
  const names = [...['', '.', '..', 'a/b', 'é +&%'].map((key) => ({ key })), { keyBase64: '+/8=' }]
  for (const name of names) {
    const value = `key?${new URLSearchParams(name)}`
    await send('POST', 'records', {}, { records: [{ ...name, value }] })
    assert.equal(recordOf(await send('GET', value)).value, value)
    assert.equal((await send('DELETE', value, { 'if-match': '*' })).status, 200)
  }
  const key = 'k'.repeat(100_000)
  await send('POST', 'key', { 'if-none-match': '*' }, { records: [{ key, value: 'long' }] })
  assert.equal(recordOf(await send('POST', 'key/lookup', {}, { key })).value, 'long')
  assert.equal(recordsOf(await send('POST', 'key/history', {}, { key })).length, 1)
})

test('a history is paged, and has tombstones and the trace context', async () => {
  const traceparent = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`
  await send('POST', 'key?key=paged', { traceparent }, { records: ['a', null, 'c'].map((value) => ({ value })) })
  const first = await send('GET', 'key/history?key=paged&limit=2')
  const last = await send('GET', `key/history?key=paged&fromVersion=${first.json!['nextVersion']}`)
  assert.deepEqual(
    [first, last].map((page) => recordsOf(page).map(({ value }) => value)),
    [['a', null], ['c']],
  )
  assert.equal(last.json!['nextVersion'], null)
  assert.deepEqual(recordsOf(last)[0]!.headers, [{ key: 'traceparent', value: traceparent }])
})

test('keys and values are encoded and decoded with schemas', async () => {
  await requestHttp(address(), '/subjects/id/versions', { method: 'POST', body: { schema: '"long"' } })
  const path = 'key?key=9007199254740993&keySubject=id'
  await send('POST', `${path}&valueSubject=id`, {}, { records: [{ value: 7 }] })
  assert.match((await send('GET', `${path}&decode=json`)).text, /"key":9007199254740993,"keySchemaId":1,"value":7,/)
  assert.equal(errorOf(await send('GET', 'key?key=true&keySubject=id')).code, 'INVALID_RECORD')
})

for (const [setting, value, readStatus] of [
  ['console.records', false, 403],
  ['console.mode', 'read-only', 200],
] as const) {
  test(`${setting}=${value} restricts a page of an allowed origin`, async () => {
    const origin = 'https://page.example'
    await using broker = await startTestBroker({ settings: { [setting]: value, 'http.origins': origin } })
    const call = (method: string, path: string, headers: Headers, body?: object): Promise<TestHttpResponse> =>
      requestHttp(broker.bootstrap, `/v1/topics${path}`, { method, headers, body })
    await call('POST', '', {}, TOPIC)
    await call('POST', '/stock/key?key=k', {}, ONE)
    for (const path of ['key', 'key/history'])
      assert.equal((await call('GET', `/stock/${path}?key=k`, { origin })).status, readStatus)
    for (const method of ['POST', 'DELETE'])
      assert.equal((await call(method, '/stock/key?key=k', { origin })).status, 403)
    const index = await call('GET', '/stock/key-index', { origin })
    assert.equal(index.status, 200)
    assert.match(String(index.headers['access-control-expose-headers']), /etag/)
    const requested = { origin, 'access-control-request-method': 'POST', 'access-control-request-headers': 'if-match' }
    assert.equal((await call('OPTIONS', '/stock/key', requested)).headers['access-control-allow-headers'], 'if-match')
  })
}

test('the unconditional routes of an indexed topic reject a condition', async () => {
  for (const path of ['records', 'records.ndjson', 'value?key=k']) {
    const request = { method: 'POST', headers: { 'if-match': '"0"' }, body: ONE }
    assert.match(errorOf(await requestHttp(address(), `/v1/topics/stock/${path}`, request)).message, /if-match/)
  }
})

test('the entity tag of a deleted topic does not match in its successor, but a bare version does', async () => {
  await using broker = await startTestBroker()
  const call = (method: string, path: string, headers: Headers = {}, body?: unknown): Promise<TestHttpResponse> =>
    requestHttp(broker.bootstrap, `/v1/topics${path}`, { method, headers, body })
  const create = async (): Promise<string> => {
    await call('POST', '', {}, TOPIC)
    return String((await call('POST', '/stock/key?key=a', {}, ONE)).headers['etag'])
  }
  const former = await create()
  await call('DELETE', '/stock')
  const etag = await create()
  assert.deepEqual(outcomeOf(await call('GET', '/stock/key?key=a', { 'if-none-match': former })), [200, etag])
  assert.deepEqual(outcomeOf(await call('POST', '/stock/key?key=a', { 'if-match': former }, ONE)), [412, etag])
  assert.equal((await call('POST', '/stock/key?key=a', { 'if-match': '"0"' }, ONE)).status, 200)
})
