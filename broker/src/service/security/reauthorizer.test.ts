import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { whileAuthorized } from '../../security/call-authorization.ts'
import { TestAuthentication } from '../../testing/authentication.ts'
import { memoryConnection, memoryContext } from '../../testing/memory-stream-call.ts'

const SESSION_MS = 60_000

function start() {
  const clock = new ManualClock()
  const { api } = new TestAuthentication({ auth: 'required', sessionMsMax: SESSION_MS }, clock)
  const context = memoryContext(memoryConnection(1))
  const session = api.openSession(context, { user: 'alice', mechanism: 'PLAIN', expiresAtMs: null, credential: null })
  return { clock, context, session, reauthorizer: api.reauthorizer }
}

test('a call is revoked at the moment its session expires, and no timer remains', async () => {
  const { clock, context, session, reauthorizer } = start()
  const codes: string[] = []
  reauthorizer.watch(context, session).onRevoked(({ code }) => codes.push(code))
  await clock.advance(SESSION_MS - 1)
  assert.equal(codes.length, 0)
  await clock.advance(1)
  assert.deepEqual([codes, reauthorizer.openCount, clock.timerCount], [['SESSION_ENDED'], 0, 0])
})

test('the session limit of a request counts from the request, not from the cached authentication', async () => {
  const { clock, context, session, reauthorizer } = start()
  await clock.advance(SESSION_MS - 1)
  const authorization = reauthorizer.watch(context, session.forRequest())
  await clock.advance(SESSION_MS - 1)
  assert.equal(authorization.revocation, null)
  await clock.advance(1)
  assert.notEqual(authorization.revocation, null)
})

test('a veto ends every open call once, the last listener first, even if a listener throws', () => {
  const { context, session, reauthorizer } = start()
  const heard: string[] = []
  reauthorizer.watch(context, session).onRevoked(() => assert.fail('a faulty listener'))
  const authorization = reauthorizer.watch(context, session)
  for (const name of ['protocol', 'handler']) authorization.onRevoked(({ code }) => heard.push(`${name} ${code}`))
  reauthorizer.addVeto(() => new StratalogError('SHUTTING_DOWN'))
  reauthorizer.recheck()
  authorization.recheck()
  assert.deepEqual(heard, ['handler SHUTTING_DOWN', 'protocol SHUTTING_DOWN'])
  assert.equal(reauthorizer.watch(context, session).revocation?.code, 'SHUTTING_DOWN')
})

test('a result that arrives after the expiry but before its timer is not delivered', async () => {
  const { clock, context, session, reauthorizer } = start()
  const wait = Promise.withResolvers<string>()
  const undelivered: string[] = []
  const call = { authorization: reauthorizer.watch(context, session) }
  const result = whileAuthorized(call, wait.promise, (job) => undelivered.push(job))
  clock.suspend(SESSION_MS)
  wait.resolve('job')
  await assert.rejects(result, { code: 'SESSION_ENDED' })
  assert.deepEqual(undelivered, ['job'])
})
