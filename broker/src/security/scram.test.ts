import assert from 'node:assert/strict'
import { createHash, createHmac } from 'node:crypto'
import { test } from 'node:test'
import { type ScramVerifier, saltPassword, scramVerifierOf } from '@stratalog/proto'
import { AuthenticationError, ScramServer, verifyPassword } from './scram.ts'

const MECHANISM = 'SCRAM-SHA-256'
const SALT = { salt: Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64'), iterations: 4096 }
const verifier: ScramVerifier = scramVerifierOf(MECHANISM, await saltPassword(MECHANISM, 'pencil', SALT), SALT)

function login(serverNonce = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'): ScramServer {
  return new ScramServer({ mechanism: MECHANISM, serverNonce, verifierOfUser: () => verifier })
}

const FIRST = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO'
const NONCE = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
const PROOF = 'dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ='

test('the exchange of RFC 7677', () => {
  const exchange = login()
  assert.equal(String(exchange.begin(Buffer.from(FIRST))), `r=${NONCE},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`)
  const { user, response } = exchange.finish(Buffer.from(`c=biws,r=${NONCE},p=${PROOF}`))
  assert.equal(user, 'user')
  assert.equal(String(response), 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=')
})

test('a client that repeats its own nonce is accepted, as librdkafka before 2.6.1 does', async () => {
  const exchange = login()
  const serverFirst = exchange.begin(Buffer.from(FIRST))
  const last = `c=biws,r=${NONCE.slice(0, 20)}${NONCE}`
  const clientKey = createHmac('sha256', await saltPassword(MECHANISM, 'pencil', SALT))
    .update('Client Key')
    .digest()
  const signature = createHmac('sha256', verifier.storedKey)
    .update(`${FIRST.slice(3)},${serverFirst},${last}`)
    .digest()
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
  assert.equal(exchange.finish(Buffer.from(`${last},p=${proof}`)).user, 'user')
})

test('passwords are checked against the same verifier', async () => {
  assert.equal(await verifyPassword(MECHANISM, 'pencil', verifier), true)
  assert.equal(await verifyPassword(MECHANISM, 'Pencil', verifier), false)
})

test('a last message with another nonce, binding or proof fails', () => {
  const bad = {
    'a longer nonce': `c=biws,r=${NONCE}x,p=${PROOF}`,
    'a shorter nonce': `c=biws,r=${NONCE.slice(1)},p=${PROOF}`,
    'the nonce of an earlier login': `c=biws,r=rOprNGfwEbeRWgbNEkqO3rfcNHYJY1ZVvWVs7j,p=${PROOF}`,
    'the nonce of the server alone': `c=biws,r=${NONCE.slice(20)},p=${PROOF}`,
    'another binding': `c=eSws,r=${NONCE},p=${PROOF}`,
    'no proof': `c=biws,r=${NONCE}`,
    'an empty proof': `c=biws,r=${NONCE},p=`,
    'another proof': `c=biws,r=${NONCE},p=${PROOF.replace('d', 'e')}`,
  }
  for (const [what, last] of Object.entries(bad)) {
    const exchange = login()
    exchange.begin(Buffer.from(FIRST))
    assert.throws(() => exchange.finish(Buffer.from(last)), AuthenticationError, what)
    assert.throws(
      () => exchange.finish(Buffer.from(`c=biws,r=${NONCE},p=${PROOF}`)),
      AuthenticationError,
      'the exchange has already ended',
    )
  }
  assert.throws(() => login().finish(Buffer.from(`c=biws,r=${NONCE},p=${PROOF}`)), AuthenticationError)
})

test('the user name is decoded from the first message, and invalid first messages are rejected', () => {
  const users: string[] = []
  const begin = (text: string): Buffer =>
    new ScramServer({
      mechanism: MECHANISM,
      serverNonce: 's',
      verifierOfUser: (user) => {
        users.push(user)
        return verifier
      },
    }).begin(Buffer.from(text))
  begin('n,,n=a=2Cb=3Dc,r=x')
  begin('y,,n=plain,r=x')
  begin('n,a=same,n=same,r=x,other=extension')
  assert.deepEqual(users, ['a,b=c', 'plain', 'same'])
  for (const text of [
    'p=tls-unique,,n=user,r=x',
    'n,a=other,n=user,r=x',
    'n,,n=a=2cb,r=x',
    'n,,m=ext,n=user,r=x',
    'n,,n=user,r=x,m=ext',
    'n,,n=user,r=x,tokenauth=true',
    'n,,n=user,r=',
    'n,,n=user',
    '',
  ]) {
    assert.throws(() => begin(text), AuthenticationError, text)
  }
})

test('a client that computes its own proof is authenticated, with either digest', async () => {
  for (const [mechanism, hash] of [
    ['SCRAM-SHA-256', 'sha256'],
    ['SCRAM-SHA-512', 'sha512'],
  ] as const) {
    const salted = await saltPassword(mechanism, 'geheim ü', SALT)
    const exchange = new ScramServer({
      mechanism,
      serverNonce: 'server',
      verifierOfUser: () => scramVerifierOf(mechanism, salted, SALT),
    })
    const first = String(exchange.begin(Buffer.from('n,,n=ü,r=client')))
    const signed = `n=ü,r=client,${first},c=biws,r=clientserver`
    const clientKey = createHmac(hash, salted).update('Client Key').digest()
    const signature = createHmac(hash, createHash(hash).update(clientKey).digest()).update(signed).digest()
    const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')
    assert.equal(exchange.finish(Buffer.from(`c=biws,r=clientserver,p=${proof}`)).user, 'ü')
  }
})
