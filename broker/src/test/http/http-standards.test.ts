/** Tests standard HTTP behaviour: methods, paths, content codings, size limits, CORS and host names. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request as sendRequest } from 'node:http'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { deflateSync, gzipSync } from 'node:zlib'
import type { ApiError } from '@stratalog/proto/http-api'
import { issueCertificate } from '../../security/certificates/certificate.ts'
import { CertificateDirectory, newCertificateAuthority } from '../../testing/certificates.ts'
import { type HttpRequest, requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'

const PAGE = 'https://app.example'
const MIB = 1024 * 1024
const LIMITED = { timeout: 60_000 }

let broker: TestBroker
let consoleDirectory: string
before(async () => {
  consoleDirectory = mkdtempSync(join(tmpdir(), 'stratalog-pages-'))
  mkdirSync(join(consoleDirectory, 'assets'))
  for (const name of ['index.html', 'assets/a.js', 'assets/a.js.gz']) writeFileSync(join(consoleDirectory, name), name)
  broker = await startTestBroker({
    topics: ['coded', 'lines', 'limits'].map((name) => ({ name, partitionCount: 1 })),
    settings: { 'http.origins': `${PAGE}:443` },
    dependencies: { consoleDirectory },
  })
})
after(async () => {
  await broker.close()
  rmSync(consoleDirectory, { recursive: true })
})

function send(path: string, request: HttpRequest = {}): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, path, request)
}

function post(path: string, body: Uint8Array | string, coding: string): Promise<TestHttpResponse> {
  return send(`/v1/${path}`, { method: 'POST', body, headers: { 'content-encoding': coding } })
}

function errorOf({ json }: TestHttpResponse): ApiError {
  return json?.['error'] as ApiError
}

async function recordsOf(topic: string): Promise<{ value?: string; valueBase64?: string }[]> {
  const lines = (await send(`/v1/topics/${topic}/records.ndjson`)).text.split('\n')
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line))
}

function connectRaw(): Socket {
  return connect(broker.broker.address.port, '127.0.0.1')
}

test('a wrong method gets 405 and the allowed methods', LIMITED, async () => {
  for (const [method, path, status, allow] of [
    ['PUT', '/v1/topics', 405, 'GET, HEAD, POST, OPTIONS'],
    ['PROPFIND', '/v1/topics/coded?x=1', 405, 'GET, HEAD, DELETE, OPTIONS'],
    ['GET', '/v1/queues/mails/take', 405, 'POST, OPTIONS'],
    ['POST', '/livez', 405, 'GET, HEAD, OPTIONS'],
    ['POST', '/', 405, 'GET, HEAD, OPTIONS'],
    ['OPTIONS', '/v1/topics', 204, 'GET, HEAD, POST, OPTIONS'],
    ['PUT', '/v1/nothing', 404, undefined],
    ['OPTIONS', '/v1/nothing', 404, undefined],
  ] as const) {
    const response = await send(path, { method })
    assert.deepEqual([response.status, response.headers['allow']], [status, allow], `${method} ${path}`)
  }
})

test('HEAD completes for streams too, and the connection stays usable', LIMITED, async () => {
  const topic = '/v1/topics/coded'
  const paths = [topic, '/v1/events', `${topic}/tail`, `${topic}/live`, `${topic}/records.ndjson?follow=true`, '/']
  const socket = connectRaw()
  for (const path of paths) socket.write(`HEAD ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`)
  socket.write('GET /livez HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n')
  const parts = (await text(socket)).split('\r\n\r\n')
  const firstLines = parts.map((part) => part.split(/\r?\n/)[0])
  assert.deepEqual(firstLines, [...paths.map(() => 'HTTP/1.1 200 OK'), 'HTTP/1.1 200 OK', '{"status":"ok"}'])
})

test('paths are matched as sent', LIMITED, async () => {
  for (const [path, status] of [
    ['//x/v1/topics', 404],
    ['//v1/topics', 404],
    ['//', 404],
    ['/x/../v1/topics', 404],
    ['/v1/./topics', 404],
    ['/v1\\topics', 404],
    ['/v1', 404],
    ['/readyz/', 404],
    ['/assets/../index.html', 404],
    ['/v1/topics/%zz', 400],
    [`/v1/topics/${'x'.repeat(1001)}`, 414],
  ] as const) {
    const response = await send(path, { isRawPath: true })
    assert.deepEqual([response.status, typeof errorOf(response).code], [status, 'string'], path)
  }
  assert.equal((await send('/topics/a.b/partitions')).text, 'index.html')
  const asset = async (accepted: string) =>
    (await send('/assets/a.js', { headers: { 'accept-encoding': accepted } })).text
  assert.deepEqual([await asset('br, gzip;q=0.5'), await asset('gzip;q=0')], ['assets/a.js.gz', 'assets/a.js'])
})

test('every kind of body is decompressed', LIMITED, async () => {
  const kept = gzipSync('kept')
  for (const [path, body, coding] of [
    ['topics/coded/records', gzipSync('{"records":[{"value":"json"}]}'), 'gzip'],
    ['topics/coded/records.ndjson', deflateSync('{"value":"line"}'), 'deflate'],
    ['topics/coded/value', Buffer.concat([gzipSync('two '), gzipSync('members')]), 'X-GZIP'],
    ['topics/coded/value', 'plain', 'identity'],
    ['topics/coded/value?headers=content-encoding', kept, 'gzip'],
    ['cluster/upgrade?dryRun=true', gzipSync('{}'), 'gzip'],
    ['queues/mails', gzipSync('job'), 'gzip'],
  ] as const) {
    const response = await post(path, body, coding)
    assert.equal(response.status, 200, `${path}: ${response.text}`)
  }
  const values = (await recordsOf('coded')).map(({ value, valueBase64 }) => value ?? valueBase64)
  assert.deepEqual(values, ['json', 'line', 'two members', 'plain', kept.toString('base64')])
  assert.equal((await recordsOf('mails'))[0]?.value, 'job')
})

test('unknown codings, corrupt data and decompression bombs store nothing', LIMITED, async () => {
  const valid = gzipSync('{"value":"x"}')
  const bomb = Buffer.concat(Array(1000).fill(gzipSync(Buffer.alloc(MIB, 'x'))))
  for (const path of ['records', 'records.ndjson', 'value']) {
    for (const [body, coding, status, message] of [
      [valid, 'br', 415, /content-encoding "br" is not supported/],
      [valid, 'gzip, gzip', 415, /not supported/],
      ['not compressed', 'gzip', 400, /content-encoding gzip/],
      [valid.subarray(0, -4), 'gzip', 400, /unexpected end/],
      [Buffer.concat([deflateSync('{"value":"x"}'), valid]), 'deflate', 400, /other bytes follow/],
      [bomb, 'gzip', 413, /more than 8388608 bytes/],
    ] as const) {
      const response = await post(`topics/limits/${path}`, body, coding)
      assert.equal(response.status, status, `${path}: ${response.text}`)
      assert.match(errorOf(response).message, message)
      assert.equal(response.headers['accept-encoding'], status === 415 ? 'gzip, deflate' : undefined)
    }
  }
  assert.deepEqual(await recordsOf('limits'), [])
})

test('a compressed NDJSON body may expand beyond the limit of other bodies', LIMITED, async () => {
  const line = `{"value":"${'x'.repeat(100_000)}"}\n`
  const response = await post('topics/lines/records.ndjson', gzipSync(line.repeat(100)), 'gzip')
  assert.deepEqual(response.json, { writtenCount: 100 })
})

test('a client that sends all of an oversized body before it reads still gets the 413', LIMITED, async () => {
  const body = Buffer.alloc(24 * MIB)
  for (const [framing, end] of [
    [`content-length: ${body.length}\r\n\r\n`, ''],
    [`transfer-encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n`, '\r\n0\r\n\r\n'],
  ] as const) {
    const socket = connectRaw().pause()
    const head = `POST /v1/topics/limits/value HTTP/1.1\r\nhost: localhost\r\n${framing}`
    await new Promise((resolve) => socket.write(Buffer.concat([Buffer.from(head), body, Buffer.from(end)]), resolve))
    assert.match(await text(socket), /^HTTP\/1\.1 413 .*MESSAGE_TOO_LARGE/s)
  }
})

test('a request that cannot be parsed gets an error in the API format', LIMITED, async () => {
  for (const [request, expected] of [
    [`GET /v1/topics?x=${'x'.repeat(MIB)} HTTP/1.1\r\n\r\n`, /^HTTP\/1\.1 431 .*more than 16384 bytes/s],
    ['GET /v1/topics HTTP/1.1\r\nno colon\r\n\r\n', /^HTTP\/1\.1 400 .*INVALID_REQUEST/s],
  ] as const) {
    const socket = connectRaw().pause()
    await new Promise((resolve) => socket.write(request, resolve))
    assert.match(await text(socket), expected)
  }
})

test('a leadership transfer without another replica is a conflict, not a server error', LIMITED, async () => {
  const response = await send('/v1/topics/coded/partitions/0/leader', { method: 'PUT', body: {} })
  assert.deepEqual([response.status, errorOf(response).code], [409, 'ELIGIBLE_LEADERS_NOT_AVAILABLE'])
})

test('100 Continue is sent only for a body that will be read', LIMITED, async () => {
  for (const [length, expected] of [
    [2, [100, 200]],
    [9 * MIB, [413]],
  ] as const) {
    const headers = { expect: '100-continue', 'content-length': length }
    const url = `http://${broker.bootstrap}/v1/cluster/upgrade?dryRun=true`
    const request = sendRequest(url, { method: 'POST', headers, agent: false })
    const statuses: number[] = []
    request.once('continue', () => {
      statuses.push(100)
      request.end('{}')
    })
    const [response] = await once(request, 'response')
    await text(response)
    request.destroy()
    assert.deepEqual([...statuses, response.statusCode], expected)
  }
})

test('only an allowed origin passes the preflight, and it can read errors', LIMITED, async () => {
  const requested = { 'access-control-request-method': 'PATCH', 'access-control-request-headers': 'authorization' }
  const preflight = (origin: string) => send('/v1/settings', { method: 'OPTIONS', headers: { origin, ...requested } })
  const { status, headers } = await preflight(PAGE)
  assert.deepEqual(
    [status, headers['access-control-allow-origin'], headers['access-control-allow-headers']],
    [204, PAGE, 'authorization'],
  )
  assert.match(String(headers['access-control-allow-methods']), /PATCH/)
  const foreign = await preflight('https://other.example')
  assert.deepEqual([foreign.status, foreign.headers['access-control-allow-origin']], [403, undefined])
  for (const path of ['/v1/nothing', '/v1/topics/missing', '/v1/topics/%zz', '/v1/events', '/metrics']) {
    const { headers } = await send(path, { headers: { origin: PAGE } })
    assert.equal(headers['access-control-allow-origin'], PAGE, path)
    assert.match(String(headers['vary']), /Origin/, path)
  }
})

test("host names in the broker's certificate are accepted in the Host header", LIMITED, async () => {
  using files = new CertificateDirectory()
  const authority = newCertificateAuthority()
  const certify = (hosts: string[]): void => {
    const notAfter = new Date(Date.now() + 86_400_000)
    const issued = issueCertificate(authority, { subject: { commonName: 'b' }, hosts, usages: ['server'], notAfter })
    files.write({ cert: issued.certificate, key: issued.key, ca: authority.certificate })
  }
  certify(['stratalog.corp.example'])
  await using secured = await startTestBroker({ settings: { ...files.settings, tls: 'optional' } })
  const statusAt = async (host: string) =>
    (await requestHttp(secured.bootstrap, '/livez', { headers: { host } })).status
  for (const host of ['stratalog.corp.example:9400', 'Stratalog.corp.example.']) assert.equal(await statusAt(host), 200)
  for (const host of ['renewed.example', '.corp.example', 'x.stratalog.corp.example'])
    assert.equal(await statusAt(host), 421)
  certify(['renewed.example'])
  await secured.broker.reloadCertificates()
  assert.equal(await statusAt('renewed.example'), 200)
})

test('console.records=false hides records and jobs from browsers only', LIMITED, async () => {
  await using hiding = await startTestBroker({ settings: { 'console.records': false } })
  await requestHttp(hiding.bootstrap, '/v1/queues/mails', { method: 'POST', body: 'confidential' })
  const browsers = [{ 'x-requested-with': 'stratalog-console' }, { 'user-agent': 'Mozilla/5.0 (X11) Gecko/20100101' }]
  for (const path of ['topics/mails/search', 'topics/mails/live', 'topics/mails/records.ndjson', 'queues/mails/jobs']) {
    assert.equal((await requestHttp(hiding.bootstrap, `/v1/${path}`)).status, 200, path)
    for (const headers of browsers) {
      assert.equal((await requestHttp(hiding.bootstrap, `/v1/${path}`, { headers })).status, 403, path)
    }
  }
})

test('JSON with too many values is refused before it is parsed, unless it is the value of a record', async () => {
  const values = `[${'{},'.repeat(500_000)}{}]`
  const overLimit = /has more than 500000 array items and object members/
  const write = (record: string) => post('topics/limits/records', `{"records":[${record}]}`, 'identity')
  assert.match(errorOf(await post('topics', gzipSync(`{"name":${values}}`), 'gzip')).message, overLimit)
  assert.match(errorOf(await write(`{"value":1,"key":${values}}`)).message, overLimit)
  assert.match(errorOf(await write(`{"value":1,"headers":${values}}`)).message, overLimit)
  assert.match(errorOf(await write(values.slice(1, -1))).message, /the limit is 10000/)
  assert.match(errorOf(await write(`{"value":${values}`)).message, /the body is not JSON/)
  assert.equal((await write(`{"value":${values}}`)).status, 200)
  const schema = await send('/subjects/s/versions', { method: 'POST', body: `{"references":${values}}` })
  assert.match(String(schema.json?.['message']), overLimit)
})
