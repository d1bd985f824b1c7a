import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestAuthentication } from '../testing/authentication.ts'
import { TokenIssuer } from '../testing/token-issuer.ts'
import type { Mechanism } from './sasl-exchange.ts'
import { AuthenticationError } from './scram.ts'

const SAME_USER_ONLY = /authorization id that is different from username/

async function start(t: { after(task: () => void): void }) {
  const issuer = new TokenIssuer()
  const { api, setPassword } = await authenticationWith(issuer)
  t.after(() => api.close())
  const first = async (mechanism: Mechanism, text: string) => await api.beginSasl(mechanism).next(Buffer.from(text))
  return { issuer, api, setPassword, first }
}

async function authenticationWith(issuer: TokenIssuer) {
  const authentication = new TestAuthentication({
    auth: 'required',
    tokens: {
      issuer: 'https://issuer.example',
      audiences: ['stratalog'],
      userClaim: 'sub',
      clockSkewMs: 0,
      refreshMs: 3_600_000,
      readKeys: async () => issuer.keys,
    },
  })
  await authentication.setPassword('alice', 'secret')
  return { api: authentication.api, setPassword: authentication.setPassword.bind(authentication) }
}

test('no mechanism lets a user act as another', async (t) => {
  const { issuer, first } = await start(t)
  const token = issuer.tokenFor('alice')
  const messages: readonly (readonly [Mechanism, (authorizationId: string) => string])[] = [
    ['PLAIN', (id) => `${id}\0alice\0secret`],
    ['SCRAM-SHA-256', (id) => `n,${id === '' ? '' : `a=${id}`},n=alice,r=x`],
    ['SCRAM-SHA-512', (id) => `n,${id === '' ? '' : `a=${id}`},n=alice,r=x`],
    ['OAUTHBEARER', (id) => `n,${id === '' ? '' : `a=${id}`},\u0001auth=Bearer ${token}\u0001\u0001`],
  ]
  for (const [mechanism, message] of messages) {
    for (const id of ['', 'alice']) {
      const { login } = await first(mechanism, message(id))
      if (!mechanism.startsWith('SCRAM')) assert.equal(login?.user, 'alice')
    }
    for (const id of ['admin', 'Alice', 'alice ']) {
      await assert.rejects(first(mechanism, message(id)), (error) => {
        assert.ok(error instanceof AuthenticationError, String(error))
        assert.match(error.message, SAME_USER_ONLY)
        return true
      })
    }
  }
})

test('a rejected token gets a response without an error, and authentication fails on the next message', async (t) => {
  const { api } = await start(t)
  const exchange = api.beginSasl('OAUTHBEARER')
  const token = new TokenIssuer().tokenFor('alice')
  const { response, login } = await exchange.next(Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`))
  assert.deepEqual([String(response), login], ['{"status":"invalid_token"}', null])
  await assert.rejects(async () => await exchange.next(Buffer.from('\u0001')), AuthenticationError)
})
