/** Console sessions on three brokers: each broker accepts them, and each notices their end. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { USER_LOGOUTS_MAX } from '../../service/security/console-logouts.ts'
import {
  basicAuthHeader,
  type HttpRequest,
  requestHttp,
  type TestHttpResponse,
} from '../../testing/clients/http-request.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const LIMITED = { timeout: 120_000 }
const ADMIN = basicAuthHeader('admin', 'secret')
const NOBODY = [null, null, null]

let cluster: TestCluster
let directory: string
let settings: Readonly<Record<string, string>>
before(async () => {
  directory = mkdtempSync(join(tmpdir(), 'stratalog-sessions-'))
  writeFileSync(join(directory, 'password'), 'secret')
  settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': join(directory, 'password') }
  cluster = await startTestCluster({ settings })
})
after(async () => {
  await cluster.close()
  rmSync(directory, { recursive: true })
})

function send(broker: number, path: string, request: HttpRequest): Promise<TestHttpResponse> {
  return requestHttp(cluster.brokers[broker]!.bootstrap, `/v1/${path}`, request)
}

/** @returns the cookie. */
async function logIn(user: string, password: string, bootstrap = cluster.brokers[0]!.bootstrap): Promise<string> {
  const response = await requestHttp(bootstrap, '/v1/session', { method: 'POST', body: { user, password } })
  assert.equal(response.status, 200, response.text)
  return String(response.headers['set-cookie']).replace(/;.*/, '')
}

/** The user of a cookie at each broker. */
function usersOf(cookie: string): Promise<unknown[]> {
  return Promise.all([0, 1, 2].map(async (i) => (await send(i, 'session', { headers: { cookie } })).json?.['user']))
}

function waitForUser(cookie: string, user: string | null): Promise<void> {
  return until(async () => (await usersOf(cookie)).every((each) => each === user), `the session is of ${user}`)
}

test('a session ends everywhere when the password changes or the user is removed', LIMITED, async () => {
  const change = async (request: HttpRequest) =>
    assert.equal((await send(0, 'users/ann', { ...request, headers: ADMIN })).status, 204)
  await change({ method: 'PUT', body: { password: 'first' } })
  const first = await logIn('ann', 'first')
  await waitForUser(first, 'ann')
  await change({ method: 'PUT', body: { password: 'second' } })
  await waitForUser(first, null)
  const second = await logIn('ann', 'second')
  await waitForUser(second, 'ann')
  await change({ method: 'DELETE' })
  await waitForUser(second, null)
  await change({ method: 'PUT', body: { password: 'second' } })
  assert.deepEqual(await usersOf(second), NOBODY, 'a new user of the same name and password has no old sessions')
})

test(
  'a second login ends the session that it replaces, and its cookie is Secure behind chained proxies',
  LIMITED,
  async () => {
    const cookie = await logIn('admin', 'secret')
    const headers = { cookie, 'x-forwarded-proto': 'HTTPS, http' }
    const second = await send(1, 'session', { method: 'POST', body: { user: 'admin', password: 'secret' }, headers })
    assert.match(String(second.headers['set-cookie']), /; Secure$/)
    await waitForUser(cookie, null)
    await waitForUser(String(second.headers['set-cookie']).replace(/;.*/, ''), 'admin')
  },
)

test('a tampered cookie is not a valid session', LIMITED, async () => {
  const [name, payload = '', signature] = (await logIn('admin', 'secret')).split(/[=.]/)
  const claims = JSON.parse(Buffer.from(payload, 'base64url').toString())
  const longer = Buffer.from(JSON.stringify({ ...claims, expiresAtMs: claims.expiresAtMs + 1 })).toString('base64url')
  for (const token of [`${longer}.${signature}`, payload, `${payload}.`, 'bnVsbA.x', 'x']) {
    assert.deepEqual(await usersOf(`${name}=${token}`), NOBODY, token)
  }
})

test('a logout ends one session and its streams at all brokers, also at one that was down', LIMITED, async () => {
  const [cookie, other] = [await logIn('admin', 'secret'), await logIn('admin', 'secret')]
  const stream = await fetch(`http://${cluster.brokers[0]!.bootstrap}/v1/events`, { headers: { cookie } })
  assert.equal(stream.status, 200)
  await cluster.brokers[2]!.stop()
  assert.equal((await send(1, 'session', { method: 'DELETE', headers: { cookie } })).status, 204)
  await stream.text()
  await cluster.brokers[2]!.restart()
  assert.deepEqual(await usersOf(cookie), NOBODY)
  assert.deepEqual(await usersOf(other), ['admin', 'admin', 'admin'])
})

test('a logout outlasts the restart of all brokers', LIMITED, async () => {
  const [cookie, other] = [await logIn('admin', 'secret'), await logIn('admin', 'secret')]
  assert.equal((await send(1, 'session', { method: 'DELETE', headers: { cookie } })).status, 204)
  await Promise.all(cluster.brokers.map((broker) => broker.stop()))
  await Promise.all(cluster.brokers.map((broker) => broker.restart()))
  assert.deepEqual(await usersOf(cookie), NOBODY)
  assert.deepEqual(await usersOf(other), ['admin', 'admin', 'admin'])
})

test('further logouts do not revive a session, and a session expires after 12 hours', LIMITED, async () => {
  await using broker = await startTestBroker({ settings })
  const session = (cookie: string, method = 'GET') =>
    requestHttp(broker.bootstrap, '/v1/session', { method, headers: { cookie } })
  const cookies: string[] = []
  for (let i = 0; i < USER_LOGOUTS_MAX + 2; i++) {
    cookies.push(await logIn('admin', 'secret', broker.bootstrap))
    broker.passTime(1)
  }
  const kept = cookies.pop()!
  for (const cookie of cookies) await session(cookie, 'DELETE')
  assert.equal((await session(cookies[0]!)).json?.['user'], null)
  assert.equal((await session(kept)).json?.['user'], 'admin')
  broker.passTime(12 * 3_600_000)
  assert.equal((await session(kept)).json?.['user'], null)
})

test('a password is accepted without TLS only from a trusted proxy that terminated TLS', LIMITED, async (t) => {
  await using broker = await startTestBroker({ settings: { ...settings, 'http.trusted.proxies': '::1,10.1.0.0/16' } })
  // Loopback connections may always send passwords, so these appear to come from another host.
  let address = '10.1.2.3'
  const { emit } = Server.prototype
  t.mock.method(Server.prototype, 'emit', function (this: Server, event: string, ...rest: object[]) {
    if (event === 'connection' && (this.address() as AddressInfo | null)?.port === broker.broker.address.port) {
      Object.defineProperty(rest[0], 'remoteAddress', { value: address })
    }
    return Reflect.apply(emit, this, [event, ...rest])
  })
  const logInBy = (scheme: string) =>
    requestHttp(broker.bootstrap, '/v1/session', {
      method: 'POST',
      body: { user: 'admin', password: 'secret' },
      headers: { 'x-forwarded-proto': scheme },
    })
  const scrape = (headers: Readonly<Record<string, string>>) => requestHttp(broker.bootstrap, '/metrics', { headers })
  assert.match(String((await logInBy('https')).headers['set-cookie']), /; Secure$/)
  assert.equal((await scrape({ ...ADMIN, 'x-forwarded-proto': 'https' })).status, 200)
  assert.equal((await logInBy('http')).status, 401)
  const direct = await scrape(ADMIN)
  assert.deepEqual([direct.status, direct.headers['www-authenticate']], [401, 'Bearer realm="stratalog"'])
  address = '10.2.0.1'
  assert.equal((await logInBy('https')).status, 401)
})

test('http.trusted.proxies must list addresses or ranges', async () => {
  for (const list of ['proxy.example', '10.0.0.0/33', '0.0.0.0/0', '10.0.0.1,']) {
    await assert.rejects(startTestBroker({ settings: { 'http.trusted.proxies': list } }), /http\.trusted\.proxies/)
  }
})
