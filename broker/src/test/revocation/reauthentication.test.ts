/** Which re-authentications extend an open gRPC stream on a real broker. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { HealthService, MetadataService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { basicAuthHeader } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { ADMIN_HEADERS, ISSUER, securedSettings } from './case-context.ts'

const SESSION_MS = 600_000
const TIMEOUT = { timeout: 60_000 }
const PASSWORD = 'the password of alice'

type Headers = Readonly<Record<string, string>>

const bearer = (user: string, lifetimeMs: number): Headers => ({
  authorization: `Bearer ${ISSUER.tokenFor(user, lifetimeMs)}`,
})

async function start(t: TestContext, settings: Record<string, number> = {}) {
  const broker = await startTestBroker({ settings: { ...(await securedSettings(t)), ...settings } })
  const grpc = new WireClient(broker.bootstrap)
  const otherConnection = new WireClient(broker.bootstrap)
  t.after(async () => {
    grpc[Symbol.dispose]()
    otherConnection[Symbol.dispose]()
    await broker.close()
  })
  const admin = new ApiClient(broker.bootstrap, ADMIN_HEADERS)
  await admin.call('setPassword', { user: 'alice' }, { password: PASSWORD })
  const openStreams = (count: number) => until(() => broker.broker.watchedCallCount === count, `${count} open streams`)
  const open = (id: string, headers: Headers, client = grpc) =>
    client.watch(MetadataService.watchTopics, {}, { ...headers, 'stratalog-session-id': id })
  const renew = (id: string, headers: Headers, client = grpc) =>
    client.call(HealthService.check, {}, { ...headers, 'stratalog-session-id': id, 'stratalog-reauthenticate': 'true' })
  return { broker, admin, otherConnection, openStreams, open, renew }
}

test('only a valid token of the same user, client and connection extends a stream', TIMEOUT, async (t) => {
  const { broker, otherConnection, openStreams, open, renew } = await start(t)
  const [first, second] = [bearer('alice', SESSION_MS), bearer('alice', 3 * SESSION_MS)]
  open('renewed', first)
  open('not renewed', first)
  open('on the other connection', first, otherConnection)
  await openStreams(3)
  await renew('renewed', second)
  await renew('renewed', first)
  await renew('not renewed', bearer('bob', 3 * SESSION_MS))
  await renew('not renewed', basicAuthHeader('alice', PASSWORD))
  await renew('not renewed', second, otherConnection)
  await assert.rejects(renew('not renewed', { authorization: 'Bearer invalid' }))
  broker.passTime(SESSION_MS)
  await renew('not renewed', second)
  await openStreams(1)
  broker.passTime(2 * SESSION_MS)
  await openStreams(0)
})

test('a password extends a stream beyond connections.max.reauth.ms until the user is removed', TIMEOUT, async (t) => {
  const { broker, admin, openStreams, open, renew } = await start(t, { 'connections.max.reauth.ms': SESSION_MS })
  const alice = basicAuthHeader('alice', PASSWORD)
  open('renewed', alice)
  open('not renewed', alice)
  await openStreams(2)
  broker.passTime(SESSION_MS / 2)
  await renew('renewed', alice)
  broker.passTime(SESSION_MS / 2)
  await openStreams(1)
  await admin.call('removeUser', { user: 'alice' })
  await openStreams(0)
})
