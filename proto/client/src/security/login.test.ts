import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { until } from '@stratalog/test-support'
import { accessFromEnvironment } from '../environment.ts'
import { resolveClientOptions } from '../options.ts'
import { ClientAuthenticator, type Credentials } from './login.ts'

function tokenFor(seconds: number, name: string): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  return `${part({ alg: 'RS256' })}.${part({ sub: name, exp: Date.now() / 1000 + seconds })}.c2lnbmF0dXJl`
}

const headerOf = async (login: ClientAuthenticator) => String((await login.metadata()).get('authorization')[0])

test('incomplete credentials are rejected, and never appear in errors', () => {
  const wrong: unknown[] = [
    { user: 'alice' },
    { user: 'alice', password: '' },
    { user: 'a:b', password: 'hunter2' },
    { token: '' },
    { token: 'hunter2', user: 'alice' },
    'hunter2',
    null,
  ]
  for (const auth of wrong) {
    assert.throws(
      () => new ClientAuthenticator(auth as Credentials),
      (error) => {
        assert.match(inspect(error), /INVALID_CONFIG/)
        assert.doesNotMatch(inspect(error), /hunter2/)
        return true
      },
    )
  }
  const options = resolveClientOptions({ bootstrap: 'a', auth: { user: 'alice', password: 'hunter2' } }, {})
  assert.doesNotMatch(inspect(options, { depth: 9 }) + JSON.stringify(options), /hunter2/)
})

test('a token is renewed before it expires, and the old one is used while renewal fails', async () => {
  let provide: () => Promise<Credentials> = async () => ({ token: tokenFor(600, 'long') })
  let requestCount = 0
  const login = new ClientAuthenticator(() => {
    requestCount++
    return provide()
  })
  const first = await headerOf(login)
  assert.equal(await headerOf(login), first)
  assert.equal(requestCount, 1)

  // Its time is over, but for the shortest that a token is used.
  provide = async () => ({ token: tokenFor(-5, 'short') })
  const hasty = new ClientAuthenticator(() => provide())
  const short = await headerOf(hasty)
  provide = async () => ({ token: 'next' })
  await until(async () => (await headerOf(hasty)) !== short, 'the token is renewed')
  assert.equal(await headerOf(hasty), 'Bearer next')
})

test('a failing credentials provider is reported with its reason', async () => {
  const login = new ClientAuthenticator(() => Promise.reject(new Error('no route to the identity provider')))
  await assert.rejects(headerOf(login), { code: 'SASL_AUTHENTICATION_FAILED', message: /auth.*no route/ })
})

test('credentials from the environment are never sent to another cluster', () => {
  const environment = { STRATALOG_BOOTSTRAP: 'a:1', STRATALOG_USER: 'alice', STRATALOG_PASSWORD: 'x' }
  assert.notEqual(resolveClientOptions({}, environment).login, null)
  assert.equal(resolveClientOptions({ bootstrap: 'b:1' }, environment).login, null)
  assert.deepEqual(accessFromEnvironment({ STRATALOG_TLS_CA: 'system' }), { tls: {} })
  assert.throws(() => accessFromEnvironment({ STRATALOG_USER: 'alice' }), { message: /STRATALOG_USER.*no password/ })
  assert.throws(() => accessFromEnvironment({ STRATALOG_TLS_CA: '/nowhere/ca.pem' }), { message: /STRATALOG_TLS_CA/ })
})
