/** The client libraries report a revocation with its typed error, and do not retry indefinitely. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { startTestBroker, TokenIssuer } from '@stratalog/broker/testing'
import { type Client, type ClientOptions, createClient } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { isStratalogError } from '@stratalog/proto'

const ADMIN = { user: 'admin', password: 'the password of the admin' }
const ALICE = { user: 'alice', password: 'the password of alice' }
const TIMEOUT = { timeout: 60_000 }
const issuer = new TokenIssuer()

const aclOn = (resourceType: 'topic' | 'group') =>
  ({ resourceType, name: '*', principal: 'User:alice', operation: 'all' }) as const

async function start(t: TestContext, auth: NonNullable<ClientOptions['auth']>) {
  const directory = mkdtempSync(join(tmpdir(), 'stratalog-revoked-'))
  writeFileSync(join(directory, 'password'), ADMIN.password)
  writeFileSync(join(directory, 'keys'), issuer.keys)
  const settings = {
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    'super.password.file': join(directory, 'password'),
    'offsets.topic.partitions': 1,
    ...issuer.settings(join(directory, 'keys')),
  }
  const broker = await startTestBroker({ settings, topics: ['events'] })
  const admin = createClient({ bootstrap: broker.bootstrap, auth: ADMIN })
  const client = createClient({ bootstrap: broker.bootstrap, auth })
  t.after(async () => {
    await Promise.all([admin.close(), client.close()])
    await broker.close()
    rmSync(directory, { recursive: true })
  })
  await admin.admin.security.setPassword(ALICE.user, ALICE.password)
  await admin.admin.security.createAcls([aclOn('topic'), aclOn('group')])
  return { broker, admin, client }
}

function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'no error',
    (error: unknown) => (isStratalogError(error) ? error.code : String(error)),
  )
}

/** Starts a worker, a take, a consumer and a producer, revokes their access, and returns the error of each. */
async function errorsAfter(client: Client, revoke: () => Promise<unknown>): Promise<readonly string[]> {
  await using producer = createProducer(client)
  await using consumer = createConsumer(client)
  await using worker = createQueue<string>(client, 'jobs')
  await using taker = createQueue<string>(client, 'other-jobs')
  const [worked, consumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  await Promise.all([producer.send({ topic: 'events', value: 'first' }), worker.put('first'), taker.put('first')])
  await (await taker.take()).done()
  const open = [
    worker.run({ handler: () => worked.resolve() }),
    taker.take(),
    consumer.run({ group: 'readers', topics: ['events'], from: 'earliest', handler: () => consumed.resolve() }),
  ].map(codeOf)
  await Promise.all([worked.promise, consumed.promise])
  await revoke()
  return await Promise.all([...open, codeOf(producer.send({ topic: 'events', value: 'late' }))])
}

test('an ACL denial stops workers, consumers and producers with the authorization error', TIMEOUT, async (t) => {
  const { admin, client } = await start(t, ALICE)
  const deny = () => admin.admin.security.createAcls([{ ...aclOn('topic'), permission: 'deny' }])
  assert.deepEqual(await errorsAfter(client, deny), Array(4).fill('TOPIC_AUTHORIZATION_FAILED'))
})

test('removing the user stops workers, consumers and producers with the authentication error', TIMEOUT, async (t) => {
  const { admin, client } = await start(t, () => ALICE)
  const remove = () => admin.admin.security.removeUser(ALICE.user)
  assert.deepEqual(await errorsAfter(client, remove), Array(4).fill('SASL_AUTHENTICATION_FAILED'))
})

test('a job and a request survive token expiry if the client renews its tokens in time', TIMEOUT, async (t) => {
  const lifetimeMs = 4_000
  const thirdToken = Promise.withResolvers<void>()
  let tokenCount = 0
  const { client } = await start(t, () => {
    if (++tokenCount === 3) thirdToken.resolve()
    return { token: issuer.tokenFor(ALICE.user, tokenCount < 3 ? lifetimeMs : 600_000) }
  })
  await using queue = createQueue<string>(client, 'requests')
  const stop = new AbortController()
  const working = queue.run({
    signal: stop.signal,
    handler: async (job) => {
      // The first token has expired by then.
      await thirdToken.promise
      return { attempt: job.attempt, isAborted: job.signal.aborted }
    },
  })
  try {
    assert.deepEqual(await queue.request('long'), { attempt: 1, isAborted: false })
  } finally {
    stop.abort()
    thirdToken.resolve()
    await working
  }
})

test('a request whose token expires while it waits is not put a second time', TIMEOUT, async (t) => {
  let lifetimeMs = 600_000
  const { broker, client } = await start(t, () => ({ token: issuer.tokenFor(ALICE.user, lifetimeMs) }))
  await using queue = createQueue<string>(client, 'requests')
  await queue.put('creates the queue')
  const outcome = codeOf(queue.request('once'))
  while ((await queue.stats()).ready < 2) await pause(5)
  broker.passTime(lifetimeMs)
  lifetimeMs *= 2
  assert.equal(await outcome, 'SESSION_ENDED')
  assert.equal((await queue.stats()).ready, 2)
})

test('the schedule of a token owner runs without a stored user', TIMEOUT, async (t) => {
  const { broker, admin, client } = await start(t, () => ({ token: issuer.tokenFor(ALICE.user, 600_000) }))
  await using queue = createQueue<string>(client, 'reports')
  await queue.put('report', { everyMs: 60_000 })
  await admin.admin.security.removeUser(ALICE.user)
  const { ready } = await queue.stats()
  broker.passTime(60_000)
  while ((await queue.stats()).ready < Math.max(ready, 1) + 1) await pause(5, null, { signal: t.signal })
})
