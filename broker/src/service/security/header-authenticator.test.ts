import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { TestAuthentication } from '../../testing/authentication.ts'
import { memoryConnection } from '../../testing/memory-stream-call.ts'
import { TokenIssuer } from '../../testing/token-issuer.ts'
import type { ClientConnection } from '../request-context.ts'
import type { AuthenticationRules } from './authentication-api.ts'
import { HeaderAuthenticator } from './header-authenticator.ts'

const basic = (user: string, password: string): string =>
  `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`

async function start(rules: Partial<AuthenticationRules> = {}, connection: Partial<ClientConnection> = {}) {
  const authentication = new TestAuthentication({ auth: 'required', ...rules })
  await authentication.setPassword('alice', 'a:b')
  const headers = new HeaderAuthenticator(authentication.api, SYSTEM_CLOCK)
  const caller = { connection: { ...memoryConnection(1), ...connection }, clientId: '' }
  return { authentication, sessionOf: (header: string | null) => headers.sessionOf(caller, header) }
}

const refused = (reason: RegExp) => (error: unknown) => {
  assert.ok(isStratalogError(error, 'SASL_AUTHENTICATION_FAILED'), String(error))
  assert.match(error.message, reason)
  return true
}

test('a header is checked once for a connection, until the user changes', async () => {
  const { authentication, sessionOf } = await start()
  const header = basic('alice', 'a:b')
  const first = sessionOf(header)
  assert.equal(sessionOf(header), first, 'concurrent calls share the check')
  assert.equal((await first).principal.name, 'alice')
  assert.equal(sessionOf(header), await first)
  assert.equal(authentication.auditEvents.length, 1)
  await authentication.setPassword('bob', 'secret')
  assert.equal(sessionOf(header), await first)
  authentication.removeUser('alice')
  await assert.rejects(async () => await sessionOf(header), refused(/Invalid username or password/))
})

test('an invalid header fails, even if the connection has other credentials', async () => {
  const certificatePrincipal = { kind: 'User', name: 'certified' } as const
  const { sessionOf } = await start({ auth: 'optional' }, { certificatePrincipal })
  assert.equal((await sessionOf(null)).principal.name, 'certified')
  const bad = {
    [basic('alice', 'a')]: /Invalid username or password/,
    [basic('nobody', 'a:b')]: /Invalid username or password/,
    [basic('', '')]: /give a user name and a password/,
    'Basic !': /give a user name and a password/,
    'Bearer a.b.c': /tokens are not accepted here/,
    'Digest abc': /must be "Basic/,
    '': /must be "Basic/,
  }
  for (const [header, reason] of Object.entries(bad)) {
    await assert.rejects(async () => await sessionOf(header), refused(reason), header)
  }
})

test('a call without a header is rejected if authentication is required, and ANONYMOUS otherwise', async () => {
  const strict = await start()
  await assert.rejects(async () => await strict.sessionOf(null), refused(/requires authentication/))
  for (const auth of ['optional', 'off'] as const) {
    assert.equal((await (await start({ auth })).sessionOf(null)).principal.name, 'ANONYMOUS')
  }
  assert.equal((await (await start({ auth: 'off' })).sessionOf('nonsense')).principal.name, 'ANONYMOUS')
})

test('passwords are accepted over TLS, or from the same host', async () => {
  const header = basic('alice', 'a:b')
  const distant = { clientAddress: '10.0.0.1:5000' }
  const open = await start({}, distant)
  await assert.rejects(async () => await open.sessionOf(header), refused(/over TLS only/))
  const encrypted = await start({}, { ...distant, isEncrypted: true })
  assert.equal((await encrypted.sessionOf(header)).principal.name, 'alice')
})

test('a cached token is rejected once its key is revoked', async (t) => {
  let issuer = new TokenIssuer()
  const rules = { issuer: 'https://issuer.example', audiences: ['stratalog'], userClaim: 'sub', clockSkewMs: 1000 }
  const tokens = { ...rules, refreshMs: 20, readKeys: async () => issuer.keys }
  const { authentication, sessionOf } = await start({ tokens, mechanisms: ['OAUTHBEARER'] })
  t.after(() => authentication.api.close())
  const header = `Bearer ${issuer.tokenFor('service')}`
  for (const _ of ['verified', 'remembered']) assert.equal((await sessionOf(header)).principal.name, 'service')
  const { tokenKeysVersion } = authentication.api
  issuer = new TokenIssuer('second')
  await until(() => authentication.api.tokenKeysVersion !== tokenKeysVersion, 'the refresh of the keys')
  await assert.rejects(async () => await sessionOf(header), refused(/unknown key/))
})
