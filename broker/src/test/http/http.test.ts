/** Tests behaviour common to all HTTP requests: caller identity, rejections and termination. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { completes, NEVER_MS, temporaryDirectory } from '@stratalog/test-support'
import { basicAuthHeader, requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

function errorOf({ json }: TestHttpResponse): Readonly<Record<string, unknown>> {
  return (json?.['error'] ?? {}) as Readonly<Record<string, unknown>>
}

test('the client port serves HTTP alongside its other protocols', async () => {
  await using broker = await startTestBroker()
  const { bootstrap } = broker
  for (const path of ['/livez', '/readyz']) {
    const response = await requestHttp(bootstrap, path)
    assert.deepEqual([response.status, response.json], [200, { status: 'ok' }])
    assert.equal(response.headers['x-content-type-options'], 'nosniff')
  }
  const head = await requestHttp(bootstrap, '/livez', { method: 'HEAD' })
  assert.deepEqual([head.status, head.text, head.headers['content-length']], [200, '', '16'])
  const description = await requestHttp(bootstrap, '/v1/openapi.json')
  assert.equal(description.json?.['openapi'], '3.1.0')
  const missing = await requestHttp(bootstrap, '/v1/nothing')
  assert.deepEqual([missing.status, errorOf(missing)['code']], [404, 'RESOURCE_NOT_FOUND'])
})

test('an invalid request is rejected with the field and its limit', async () => {
  await using broker = await startTestBroker()
  const upgrade = (body: unknown, query = '') =>
    requestHttp(broker.bootstrap, `/v1/cluster/upgrade${query}`, { method: 'POST', body })
  const refusals: [TestHttpResponse, string, RegExp][] = [
    [await upgrade({ featureLevel: 'x' }), 'featureLevel', /must be "integer"/],
    [await upgrade({ featureLevel: 0 }), 'featureLevel', /0 is less than 1/],
    [await upgrade({ level: 1 }), 'level', /no such field/],
    [await upgrade('{'), 'body', /not JSON/],
    [await upgrade([]), '', /type must be "object"/],
    [await upgrade({}, '?dryrun=true'), 'dryrun', /did you mean dryRun/],
    [await upgrade({}, '?dryRun=yes'), 'dryRun', /type must be "boolean"/],
    [await upgrade({}, '?dryRun=true&dryRun=false'), 'dryRun', /twice/],
  ]
  for (const [response, field, message] of refusals) {
    const { code, details, message: text } = errorOf(response)
    assert.deepEqual([response.status, code], [400, 'INVALID_REQUEST'], response.text)
    assert.equal((details as { field: string }).field, field)
    assert.match(String(text), message)
  }
  const large = await upgrade(`{"featureLevel": ${' '.repeat(9 * 1024 * 1024)}1}`)
  assert.deepEqual([large.status, errorOf(large)['code']], [413, 'MESSAGE_TOO_LARGE'])
  assert.equal((await upgrade({}, '?dryRun=true')).status, 200)
})

test('cross-origin web pages cannot make changes', async () => {
  await using broker = await startTestBroker({
    settings: { 'http.origins': 'https://console.example,http://localhost:3000' },
  })
  const upgrade = (headers: Readonly<Record<string, string>>) =>
    requestHttp(broker.bootstrap, '/v1/cluster/upgrade', { method: 'POST', body: {}, headers })
  const own = `http://${broker.bootstrap}`
  assert.equal((await upgrade({ origin: own, 'sec-fetch-site': 'same-origin' })).status, 200)
  assert.equal((await upgrade({ origin: 'http://localhost:3000' })).status, 200)
  // Behind a proxy on the broker's host: who looks at the page may be anywhere.
  const proxied = await upgrade({ origin: 'https://console.example', host: 'console.example' })
  assert.equal(proxied.status, 403)
  assert.match(String(errorOf(proxied)['message']), /log in to make changes/)
  assert.equal((await upgrade({ origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' })).status, 403)
  assert.equal((await upgrade({ origin: 'null' })).status, 403)
  const shownTo = async (origin: string) =>
    (await requestHttp(broker.bootstrap, '/livez', { headers: { origin } })).headers['access-control-allow-origin']
  assert.equal(await shownTo('http://localhost:3000'), 'http://localhost:3000')
  assert.equal(await shownTo('https://evil.example'), undefined)
  assert.equal((await upgrade({ host: 'evil.example' })).status, 421)
  assert.equal((await requestHttp(broker.bootstrap, '/livez', { headers: { host: 'evil.example' } })).status, 421)
})

test('requests run as the user authenticated by header or session cookie', async (t) => {
  const directory = temporaryDirectory(t)
  const file = join(directory, 'password')
  await writeFile(file, 'secret')
  const settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': file }
  await using broker = await startTestBroker({ settings })
  const { bootstrap } = broker
  const quorum = (headers: Readonly<Record<string, string>> = {}) =>
    requestHttp(bootstrap, '/v1/cluster/quorum', { headers })
  assert.equal((await requestHttp(bootstrap, '/livez')).status, 200)
  const outsider = await quorum()
  const bearer = 'Bearer realm="stratalog"'
  assert.equal(outsider.status, 401)
  assert.equal(outsider.headers['www-authenticate'], `Basic realm="stratalog", charset="UTF-8", ${bearer}`)
  // A browser would answer a Basic challenge with its own password dialog.
  for (const browser of [{ 'sec-fetch-site': 'same-origin' }, { 'x-requested-with': 'stratalog-console' }]) {
    assert.equal((await quorum(browser)).headers['www-authenticate'], bearer)
  }
  assert.equal((await quorum(basicAuthHeader('admin', 'wrong'))).status, 401)
  assert.equal((await quorum(basicAuthHeader('admin', 'secret'))).status, 200)

  const session = await requestHttp(bootstrap, '/v1/session')
  assert.deepEqual(
    [session.json?.['user'], session.json?.['mustLogIn'], session.json?.['canLogIn']],
    [null, true, true],
  )
  const logIn = (password: string) =>
    requestHttp(bootstrap, '/v1/session', { method: 'POST', body: { user: 'admin', password } })
  assert.equal((await logIn('wrong')).status, 401)
  const login = await logIn('secret')
  assert.equal(login.json?.['user'], 'admin')
  const [cookie = ''] = login.headers['set-cookie'] as string[]
  assert.match(cookie, /; HttpOnly; SameSite=Strict$/)
  const headers = { cookie: cookie.replace(/;.*/, '') }
  assert.equal((await quorum(headers)).status, 200)
  assert.equal((await requestHttp(bootstrap, '/v1/session', { headers, method: 'DELETE' })).status, 204)
  assert.equal((await quorum(headers)).status, 401)
})

test('an incomplete request times out, and a stop does not wait for idle connections', async () => {
  await using broker = await startTestBroker({
    settings: { 'shutdown.grace.ms': NEVER_MS, 'connections.max.idle.ms': NEVER_MS },
  })
  const [host = '', port = ''] = broker.bootstrap.split(':')
  const half = connect(Number(port), host)
  half.write('GET /livez HTTP/1.1\r\nhost: local')
  assert.match(await text(half), /^HTTP\/1\.1 408 /)
  const idle = connect(Number(port), host)
  idle.write('GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n')
  await new Promise((resolve) => idle.once('data', resolve))
  await completes(broker.stop(), 'stop')
})
