import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ApiVersions, Metadata, Produce, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import { ANONYMOUS } from '../../service/request-context.ts'
import { NOT_AUTHENTICATED, type SaslSession, SaslState } from './sasl-state.ts'

const OFFERED = ['SCRAM-SHA-256', 'PLAIN']
const OPEN: SaslSession = { principal: ANONYMOUS, mechanism: null, endsAtMs: null, isOver: false }

function session(name: string, facts: Partial<SaslSession> = {}): SaslSession {
  return { principal: { kind: 'User', name }, mechanism: 'PLAIN', endsAtMs: 100_000, isOver: false, ...facts }
}

function loggedIn(facts: Partial<SaslSession> = {}): SaslState {
  const state = new SaslState(null, false)
  assert.equal(state.closeReasonFor(SaslHandshake.key), null)
  assert.deepEqual(state.handshake('PLAIN', OFFERED, 0), { error: 'NONE', startsAuthentication: true })
  assert.equal(state.onAuthenticated(session('alice', facts)), null)
  return state
}

test('a client that must authenticate is served one ApiVersions, then the SASL requests in order', () => {
  const state = new SaslState(null, false)
  assert.equal(state.closeReasonFor(Metadata.key), NOT_AUTHENTICATED)
  assert.match(state.closeReasonFor(SaslAuthenticate.key)!, /without a handshake/)
  assert.equal(state.closeReasonFor(ApiVersions.key), null)
  assert.match(state.closeReasonFor(ApiVersions.key)!, /second/)
  assert.equal(state.closeReasonFor(SaslHandshake.key), null)
  state.handshake('PLAIN', OFFERED, 0)
  for (const { key } of [ApiVersions, SaslHandshake, Produce])
    assert.match(state.closeReasonFor(key)!, /during authentication/)
  assert.equal(state.closeReasonFor(SaslAuthenticate.key), null)
  assert.equal(state.isServing, false)
  assert.equal(state.onAuthenticated(session('alice')), null)
  assert.equal(state.isServing, true)
  for (const { key } of [ApiVersions, ApiVersions, Produce]) assert.equal(state.closeReasonFor(key), null)
})

test('an unsupported mechanism ends authentication; names are case sensitive', () => {
  for (const mechanism of ['plain', 'OAUTHBEARER', '']) {
    const state = new SaslState(null, false)
    assert.deepEqual(state.handshake(mechanism, OFFERED, 0), {
      error: 'UNSUPPORTED_SASL_MECHANISM',
      startsAuthentication: false,
    })
    assert.match(state.closeReasonFor(SaslHandshake.key)!, /failed/)
  }
})

test('no request is served after a failed authentication', () => {
  const state = new SaslState(null, false)
  state.handshake('PLAIN', OFFERED, 0)
  state.onAuthenticationFailed()
  for (const { key } of [SaslAuthenticate, SaslHandshake, ApiVersions, Produce])
    assert.notEqual(state.closeReasonFor(key), null)
})

test('optional authentication must precede all other requests', () => {
  const served = new SaslState(OPEN, false)
  for (const { key } of [ApiVersions, ApiVersions, Metadata, SaslHandshake])
    assert.equal(served.closeReasonFor(key), null)
  assert.equal(served.handshake('PLAIN', OFFERED, 0).error, 'ILLEGAL_SASL_STATE')
  assert.equal(served.closeReasonFor(Produce.key), null)
  const late = new SaslState(session('from certificate', { mechanism: 'certificate' }), false)
  assert.equal(late.closeReasonFor(ApiVersions.key), null)
  assert.equal(late.handshake('PLAIN', OFFERED, 0).startsAuthentication, true)
  assert.notEqual(late.closeReasonFor(Produce.key), null)
  assert.equal(late.onAuthenticated(session('alice')), null)
  assert.equal(late.session?.principal.name, 'alice')
})

test('with authentication off, a handshake gets a response and changes nothing', () => {
  const state = new SaslState(OPEN, true)
  assert.equal(state.isServing, true)
  assert.deepEqual(state.handshake('PLAIN', [], 0), { error: 'ILLEGAL_SASL_STATE', startsAuthentication: false })
  assert.equal(state.closeReasonFor(Produce.key), null)
})

test('a session without a limit is not renewed; one with a limit at most once a second', () => {
  assert.equal(loggedIn({ endsAtMs: null }).handshake('PLAIN', OFFERED, 5_000).error, 'ILLEGAL_SASL_STATE')
  const state = loggedIn()
  assert.equal(state.handshake('PLAIN', OFFERED, 100).startsAuthentication, true)
  assert.equal(state.onAuthenticated(session('alice')), null)
  assert.equal(state.handshake('PLAIN', OFFERED, 1_099).error, 'ILLEGAL_SASL_STATE')
  assert.equal(state.closeReasonFor(Produce.key), null)
  assert.equal(state.handshake('PLAIN', OFFERED, 1_100).startsAuthentication, true)
})

test('re-authentication must use the same user and mechanism', () => {
  const state = loggedIn()
  state.handshake('PLAIN', OFFERED, 0)
  assert.equal(state.mechanismChangeError, null)
  assert.match(
    state.onAuthenticated(session('bob'))!,
    /Cannot change principals during re-authentication from User.alice: User.bob/,
  )
  assert.equal(state.session?.principal.name, 'alice')
  const other = loggedIn()
  assert.equal(other.handshake('SCRAM-SHA-256', OFFERED, 0).startsAuthentication, true)
  assert.match(other.mechanismChangeError!, /from PLAIN to SCRAM-SHA-256/)
})

test('after a session expires only re-authentication is served', () => {
  const state = loggedIn({ isOver: true })
  assert.match(state.closeReasonFor(Produce.key)!, /session has ended/)
  assert.match(state.closeReasonFor(ApiVersions.key)!, /session has ended/)
  assert.equal(state.closeReasonFor(SaslHandshake.key), null)
})
