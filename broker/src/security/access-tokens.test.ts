import assert from 'node:assert/strict'
import { createHmac, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { AccessTokens, readTokenMessage } from './access-tokens.ts'
import { TOKEN_ALGORITHMS } from './json-web-token.ts'
import { AuthenticationError } from './scram.ts'

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const other = generateKeyPairSync('ec', { namedCurve: 'P-256' })

const clock = new ManualClock()
const nowS = Math.floor(clock.nowMs() / 1000)
const CLAIMS = { iss: 'https://issuer', aud: ['other', 'stratalog'], sub: 'alice', iat: nowS, exp: nowS + 600 }

function part(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

function token(claims: object = {}, header: object = {}, key: KeyObject = ec.privateKey): string {
  const signed = `${part({ alg: 'ES256', kid: 'ec', ...header })}.${part({ ...CLAIMS, ...claims })}`
  const options = key.asymmetricKeyType === 'ec' ? ({ key, dsaEncoding: 'ieee-p1363' } as const) : { key }
  return `${signed}.${sign('sha256', Buffer.from(signed), options).toString('base64url')}`
}

const jwk = (key: KeyObject, facts: object) => ({ ...key.export({ format: 'jwk' }), ...facts })
const KEYS = [
  jwk(rsa.publicKey, { kid: 'rsa', use: 'sig', alg: 'RS256' }),
  jwk(ec.publicKey, { kid: 'ec' }),
  { kty: 'oct', kid: 'shared', k: 'c2VjcmV0' },
  { kty: 'EC', kid: 'broken', crv: 'P-256', x: 'AA', y: 'AA' },
]

async function start(keys: object[] = KEYS) {
  const reads: object[][] = []
  const source = { keys, isDown: false, delay: Promise.resolve() }
  const tokens = new AccessTokens({
    issuer: 'https://issuer',
    audiences: ['stratalog'],
    userClaim: 'sub',
    clockSkewMs: 30_000,
    refreshMs: 3_600_000,
    clock,
    logger: { warn: () => undefined },
    readKeys: async () => {
      reads.push(source.keys)
      await source.delay
      if (source.isDown) throw new Error('down')
      return JSON.stringify({ keys: source.keys })
    },
  })
  // Waits for the first read.
  await tokens.check(token())
  return { tokens, source, reads }
}

test('a valid token yields its user and expiry', async () => {
  const { tokens } = await start()
  const good = { user: 'alice', expiresAtMs: CLAIMS.exp * 1000 }
  assert.deepEqual(await tokens.check(token()), good)
  assert.deepEqual(await tokens.check(token({ aud: 'stratalog', nbf: nowS + 20 })), good)
  assert.deepEqual(await tokens.check(token({}, { kid: undefined })), good)
  assert.deepEqual(await tokens.check(token({}, { alg: 'RS256', kid: 'rsa' }, rsa.privateKey)), good)
  tokens.close()
})

test('a token without an audience is accepted for the client that it was issued to', async () => {
  const { tokens } = await start()
  for (const claim of ['client_id', 'azp'])
    assert.ok('user' in (await tokens.check(token({ aud: undefined, [claim]: CLAIMS.aud }))))
  tokens.close()
})

test('invalid tokens are rejected', async () => {
  const { tokens } = await start()
  const unsigned = `${part({ alg: 'none' })}.${part(CLAIMS)}.`
  const shared = `${part({ alg: 'HS256', kid: 'ec' })}.${part(CLAIMS)}`
  const publicKey = ec.publicKey.export({ format: 'pem', type: 'spki' })
  const bad: Record<string, string> = {
    'for another audience': token({ aud: 'other' }),
    'without an audience': token({ aud: undefined }),
    'of another client': token({ aud: undefined, client_id: 'other' }),
    'of this client, for another audience': token({ aud: 'other', client_id: CLAIMS.aud }),
    'from another issuer': token({ iss: 'https://issuer/' }),
    'with an unknown key': token({}, { kid: 'new' }),
    'signed with another key': token({}, {}, other.privateKey),
    'with another algorithm than the key': token({}, { alg: 'RS256', kid: 'ec' }, rsa.privateKey),
    'with another algorithm than the key is for': token({}, { alg: 'PS256', kid: 'rsa' }, rsa.privateKey),
    'not signed': unsigned,
    'with an empty signature': `${unsigned}AA`,
    'with the public key as a shared secret': `${shared}.${createHmac('sha256', publicKey).update(shared).digest('base64url')}`,
    'with a critical extension': token({}, { crit: ['exp'] }),
    'not valid yet': token({ nbf: nowS + 60 }),
    'from the future': token({ iat: nowS + 60 }),
    'expired, however little': token({ exp: nowS }),
    'without an end': token({ exp: undefined }),
    'without a beginning': token({ iat: undefined }),
    'without a user': token({ sub: undefined }),
    'with a number as user': token({ sub: 7 }),
    'with another body': token().replace(/\.[^.]+\./, `.${part({ ...CLAIMS, sub: 'root' })}.`),
    'in pieces': 'a.b',
    'no JSON': 'a.b.c',
    'a list': `${Buffer.from('[]').toString('base64url')}.${part(CLAIMS)}.AA`,
  }
  for (const [what, text] of Object.entries(bad)) assert.ok('refusal' in (await tokens.check(text)), what)
  tokens.close()
})

test('an unknown key triggers a reload at most every ten seconds; cached keys stay if it fails', async () => {
  const { tokens, source, reads } = await start([KEYS[0]!])
  assert.ok('refusal' in (await tokens.check(token())))
  assert.equal(reads.length, 1, 'the keys were just loaded')
  source.keys = KEYS
  await clock.advance(10_000)
  const responses = await Promise.all([token(), token(), token()].map((each) => tokens.check(each)))
  assert.ok(responses.every((response) => 'user' in response))
  assert.equal(reads.length, 2)
  source.isDown = true
  await clock.advance(10_000)
  assert.ok('refusal' in (await tokens.check(token({}, { kid: 'new' }))))
  assert.ok('user' in (await tokens.check(token())))
  assert.equal(reads.length, 3)
  tokens.close()
})

test('every listed algorithm is accepted, also from a file of whole key pairs', async () => {
  for (const alg of TOKEN_ALGORITHMS) {
    const pair = alg.startsWith('R') || alg.startsWith('P') ? rsa : await generateKeyPair(alg, { extractable: true })
    const { tokens } = await start([{ ...(await exportJWK(pair.privateKey)), key_ops: ['sign'] }])
    const signed = await new SignJWT(CLAIMS).setProtectedHeader({ alg }).sign(pair.privateKey)
    assert.deepEqual(await tokens.check(signed), { user: 'alice', expiresAtMs: CLAIMS.exp * 1000 }, alg)
    tokens.close()
  }
})

test('a token without a key id is tried with each key; unusable keys verify nothing', async () => {
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 })
  const { tokens } = await start([KEYS[3]!, jwk(other.publicKey, {}), KEYS[1]!, jwk(weak.publicKey, { kid: 'weak' })])
  const refusalOf = async (text: string) => JSON.stringify(await tokens.check(text))
  assert.ok('user' in (await tokens.check(token({}, { kid: undefined }))))
  assert.match(await refusalOf(token({ aud: 'other' }, { kid: undefined })), /another audience/)
  assert.match(await refusalOf(token({}, { kid: 'broken' })), /key is malformed/)
  assert.match(await refusalOf(token({}, { alg: 'RS256', kid: 'weak' }, weak.privateKey)), /2048 bits/)
  tokens.close()
})

test('a key server that hangs delays only tokens whose key is not cached', async () => {
  const { tokens, source, reads } = await start()
  const response = Promise.withResolvers<void>()
  source.delay = response.promise
  source.keys = [...KEYS, jwk(other.publicKey, { kid: 'new' })]
  await clock.advance(10_000)
  const waiting = tokens.check(token({}, { kid: 'new' }, other.privateKey))
  while (reads.length < 2) await clock.advance(1)
  assert.ok('user' in (await tokens.check(token())))
  response.resolve()
  assert.ok('user' in (await waiting))
  tokens.close()
})

test('a key that is rotated under the same id is picked up', async () => {
  const { tokens, source } = await start()
  source.keys = [jwk(other.publicKey, { kid: 'ec' })]
  await clock.advance(10_000)
  assert.ok('user' in (await tokens.check(token({}, {}, other.privateKey))))
  assert.ok('refusal' in (await tokens.check(token())))
  tokens.close()
})

test('an OAUTHBEARER message is parsed, and malformed ones are rejected', () => {
  const read = (text: string) => readTokenMessage(Buffer.from(text.replaceAll('^', '\u0001')))
  assert.deepEqual(read('n,,^auth=Bearer a.b-c_d^^'), { token: 'a.b-c_d', authorizationId: '' })
  assert.deepEqual(read('n,a=x=2Cy,^extension=1^auth=bearer  t^^'), { token: 't', authorizationId: 'x,y' })
  for (const text of [
    '',
    '^',
    'n,,^auth=Bearer ^^',
    'n,,^auth=Basic t^^',
    'y,,^auth=Bearer t^^',
    'n,,^auth=Bearer t^',
  ]) {
    assert.throws(() => read(text), AuthenticationError, text)
  }
})
