/**
 * Opens every streaming or waiting operation of every protocol on a real broker, and then revokes the user's access.
 */
import assert from 'node:assert/strict'
import { request } from 'node:http'
import { type TestContext, test } from 'node:test'
import { GroupsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { basicAuthHeader } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster } from '../../testing/test-cluster.ts'
import {
  ADMIN_HEADERS,
  CaseContext,
  type Credentials,
  ISSUER,
  type RevocationCase,
  securedSettings,
  setAcl,
} from './case-context.ts'
import { GRPC_CASES } from './grpc-cases.ts'
import { HTTP_CASES, HTTP_TAKE } from './http-cases.ts'
import { KAFKA_CASES, prepareShareFetch } from './kafka-cases.ts'

const CASES = [...HTTP_CASES, ...KAFKA_CASES, ...GRPC_CASES]
const PASSWORD_CASES = CASES.filter(({ needsToken }) => !needsToken)
const ALICE = { user: 'alice', password: 'the first password' }
const TOKEN_MS = 600_000
const TIMEOUT = { timeout: 120_000 }
/** Shorter than the waits of the cases, so only a revocation can end them in time. */
const OUTCOME_MS = 15_000

interface Trigger {
  readonly cases: readonly RevocationCase[]
  readonly credentials: Credentials
  readonly revoke: (admin: ApiClient, broker: TestBroker) => unknown
  readonly expected: string
}

/** Creates the user, with every permission, and waits for the group coordinator. */
async function setUp(broker: TestBroker): Promise<ApiClient> {
  const admin = new ApiClient(broker.bootstrap, ADMIN_HEADERS)
  await admin.call('setPassword', { user: ALICE.user }, { password: ALICE.password })
  await setAcl(admin, 'allow', ['topic', 'group', 'cluster'])
  using grpc = new WireClient(broker.bootstrap)
  await grpc.call(GroupsService.findCoordinator, { groupId: 'any' }, ADMIN_HEADERS)
  await admin.call('createTopic', {}, { name: 'first' })
  await admin.call('describeQueue', { queue: 'first' })
  return admin
}

async function newScene(
  t: TestContext,
  broker: TestBroker,
  name: string,
  credentials: Credentials,
): Promise<CaseContext> {
  const scene = new CaseContext(broker, name, credentials)
  t.after(() => scene.close())
  await scene.admin.call('createTopic', {}, { name, partitionCount: 1 })
  return scene
}

function inTime(outcome: Promise<string>): Promise<string> {
  return Promise.race([
    outcome,
    new Promise<string>((resolve) => setTimeout(resolve, OUTCOME_MS, 'still open').unref()),
  ])
}

async function assertJobIsNotLost({ admin, name }: CaseContext): Promise<void> {
  await until(async () => (await admin.call('describeQueue', { queue: name })).waitingWorkerCount === 0, 'no waiter')
  // On a busy machine, the partition may be electing a leader. The job has not been written then.
  const tryPut = (): Promise<boolean> =>
    admin.call('putJob', { queue: name }).then(
      () => true,
      (error: Error) => (error.message.includes('LEADER_NOT_AVAILABLE') ? false : Promise.reject(error)),
    )
  await until(tryPut, 'a leader')
  const { jobs } = await admin.call('takeJobs', { queue: name, waitMs: OUTCOME_MS })
  assert.deepEqual(
    jobs.map(({ attempt }) => attempt),
    [1],
    `the job of ${name}`,
  )
}

async function run(t: TestContext, { cases, credentials, revoke, expected }: Trigger): Promise<void> {
  await using broker = await startTestBroker({ settings: await securedSettings(t) })
  const admin = await setUp(broker)
  const scenes = await Promise.all(cases.map((_, i) => newScene(t, broker, `case-${i}`, credentials)))
  const openers = await Promise.all(cases.map(({ prepare }, i) => prepare(scenes[i]!)))
  const watched = (count: number, what: string) => until(() => broker.broker.watchedCallCount === count, what)
  const connectionCount = scenes.reduce((sum, { kafkaConnectionCount }) => sum + kafkaConnectionCount, 0)
  await watched(connectionCount, 'the end of the preparations')
  const labels = cases.map(({ operation, variant = '' }) => `${operation} ${variant}`)
  const outcomes: Promise<string>[] = []
  const ended: string[] = []
  for (const [i, open] of openers.entries()) {
    const { outcome } = await open()
    outcomes.push(outcome)
    void outcome.then((text) => ended.push(`${labels[i]}: ${text}`))
    await until(
      () => ended.length > 0 || broker.broker.watchedCallCount === connectionCount + i + 1,
      `the start of ${labels[i]}`,
    )
    assert.equal(ended[0], undefined, 'ended before the revocation')
  }

  await revoke(admin, broker)
  for (const scene of scenes) scene.isRevoked = true

  const actual = await Promise.all(outcomes.map(inTime))
  assert.deepEqual(
    actual.flatMap((outcome, i) => (outcome === expected ? [] : `${labels[i]}: ${outcome}`)),
    [],
  )
  await Promise.all(scenes.filter((_, i) => cases[i]!.takesJobs).map(assertJobIsNotLost))
  for (const scene of scenes) scene.close()
  await watched(0, 'the release of every call')
}

for (const resource of ['topic', 'group'] as const) {
  test(`a denial on the ${resource} ends every operation that needs it`, TIMEOUT, (t) =>
    run(t, {
      cases: CASES.filter(({ needs }) => needs.includes(resource)),
      credentials: { token: ISSUER.tokenFor(ALICE.user, TOKEN_MS) },
      revoke: (admin) => setAcl(admin, 'deny', [resource]),
      expected: `${resource.toUpperCase()}_AUTHORIZATION_FAILED`,
    }),
  )
}

test('removing the user ends every operation', TIMEOUT, (t) =>
  run(t, {
    cases: PASSWORD_CASES,
    credentials: ALICE,
    revoke: (admin) => admin.call('removeUser', { user: ALICE.user }),
    expected: 'SESSION_ENDED',
  }),
)

test('changing the password ends every operation', TIMEOUT, (t) =>
  run(t, {
    cases: PASSWORD_CASES,
    credentials: ALICE,
    revoke: (admin) => admin.call('setPassword', { user: ALICE.user }, { password: 'the second password' }),
    expected: 'SESSION_ENDED',
  }),
)

test('the expiry of the token ends every operation', TIMEOUT, (t) =>
  run(t, {
    cases: CASES,
    credentials: { token: ISSUER.tokenFor(ALICE.user, TOKEN_MS) },
    revoke: (_, broker) => broker.passTime(TOKEN_MS),
    expected: 'SESSION_ENDED',
  }),
)

test('a change that concerns another user leaves a wait open', TIMEOUT, async (t) => {
  await using broker = await startTestBroker({ settings: await securedSettings(t) })
  const admin = await setUp(broker)
  const scene = await newScene(t, broker, 'jobs', ALICE)
  const taking = new ApiClient(broker.bootstrap, scene.headers).call('takeJobs', { queue: 'jobs', waitMs: 60_000 })
  await until(async () => (await admin.call('describeQueue', { queue: 'jobs' })).waitingWorkerCount === 1, 'the wait')
  await admin.call('setPassword', { user: 'bob' }, { password: 'another password' })
  await setAcl(admin, 'deny', ['cluster'])
  await admin.call('putJob', { queue: 'jobs' })
  assert.equal((await taking).jobs.length, 1)
})

test('a JSON body that is completed after its user was removed has no effect', TIMEOUT, async (t) => {
  await using broker = await startTestBroker({ settings: await securedSettings(t) })
  const admin = await setUp(broker)
  await until(() => broker.broker.watchedCallCount === 0, 'the end of the preparations')
  const headers = { ...basicAuthHeader(ALICE.user, ALICE.password), 'content-type': 'application/json' }
  const sent = request(`http://${broker.bootstrap}/v1/topics`, { method: 'POST', headers, agent: false })
  const status = new Promise((resolve) => sent.once('response', (response) => resolve(response.resume().statusCode)))
  sent.write('{"name":')
  await until(() => broker.broker.watchedCallCount === 1, 'the authentication')
  await admin.call('removeUser', { user: ALICE.user })
  sent.end('"late"}')
  assert.equal(await status, 401)
  assert.equal((await admin.callExpectingError('describeTopic', { topic: 'late' })).status, 404)
})

test('a revocation also ends the wait at a coordinator on another broker', TIMEOUT, async (t) => {
  await using cluster = await startTestCluster({ settings: await securedSettings(t) })
  const admin = await setUp(cluster.brokers[0]!)
  const scenes: CaseContext[] = []
  const outcomes: Promise<string>[] = []
  for (const [i, broker] of cluster.brokers.entries()) {
    for (const prepare of [HTTP_TAKE.prepare, prepareShareFetch]) {
      const scene = await newScene(t, broker, `queue-${scenes.length}`, ALICE)
      // The preferred replica would take the leadership back, and so end a share fetch.
      const partition = { topic: scene.name, partition: 0 }
      await admin.call('movePartition', partition, { replicas: [0, 1, 2].map((step) => 1 + ((i + step) % 3)) })
      await admin.call('transferLeadership', partition, { brokerId: i + 1 })
      outcomes.push((await (await prepare(scene))()).outcome)
      await until(
        async () => (await admin.call('describeQueue', { queue: scene.name })).waitingWorkerCount === 1,
        'the wait',
      )
      scenes.push(scene)
    }
  }
  await setAcl(admin, 'deny', ['topic'])
  assert.deepEqual(new Set(await Promise.all(outcomes.map(inTime))), new Set(['TOPIC_AUTHORIZATION_FAILED']))
  await Promise.all(scenes.map(assertJobIsNotLost))
})
