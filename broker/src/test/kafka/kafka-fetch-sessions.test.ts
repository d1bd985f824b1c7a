/** Incremental fetch sessions over the public port of a real broker that enforces ACLs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Draft, Fetch, type FetchRequest, kafkaErrorName, Metadata, Produce } from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { clientBatch } from '../../testing/client-batches.ts'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import type { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startServedCore } from '../../testing/served-core.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import {
  ADMIN_CREDENTIALS,
  ADMIN_HEADERS,
  CaseContext,
  LONG_WAIT_MS,
  securedSettings,
  setAcl,
} from '../revocation/case-context.ts'

const ALICE = { user: 'alice', password: 'the first password' }
const ALL = { 0: 0, 1: 0, 2: 0 }
const WAITING = { maxWaitMs: LONG_WAIT_MS, minBytes: 1 }

type Options = Draft<FetchRequest> & { readonly version?: number; readonly forget?: number[] }

/** A client's side of one session, on one topic. */
class Session {
  client: KafkaWireClient
  readonly #topic: { readonly topic: string; readonly topicId: string }
  id = 0
  epoch = 0

  constructor(client: KafkaWireClient, topic: string, topicId: string) {
    this.client = client
    this.#topic = { topic, topicId }
  }

  /**
   * @param offsets by partition.
   * @returns the error of the request, or the partitions of its response.
   */
  async fetch(offsets: Record<number, number> = {}, { version = 17, forget = [], ...request }: Options = {}) {
    const name = version >= 13 ? { topicId: this.#topic.topicId } : { topic: this.#topic.topic }
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => {
      return { partition: Number(partition), fetchOffset, partitionMaxBytes: 1e6 }
    })
    const { errorCode, sessionId, responses } = await this.client.call(Fetch, version, {
      sessionId: this.id,
      sessionEpoch: this.epoch,
      topics: [{ ...name, partitions }],
      forgottenTopicsData: [{ ...name, partitions: forget }],
      ...request,
    })
    if (errorCode !== 0) return kafkaErrorName(errorCode)
    this.epoch = sessionId === 0 ? 0 : 1 + (sessionId === this.id ? this.epoch : 0)
    this.id = sessionId
    const found = responses.flatMap((topic) => topic.partitions)
    return found.map(({ partitionIndex, errorCode, highWatermark, records }) => {
      const state = errorCode === 0 ? `ends at ${highWatermark}` : kafkaErrorName(errorCode)
      return `${partitionIndex} ${state}${records?.length ? ' with records' : ''}`
    })
  }
}

test('fetch sessions', { timeout: 120_000 }, async (t) => {
  const limits = { 'max.incremental.fetch.session.cache.slots': 2, 'limits.fetch.session.partitions.max': 7 }
  await using broker = await startTestBroker({ settings: { ...(await securedSettings(t)), ...limits } })
  const admin = new ApiClient(broker.bootstrap, ADMIN_HEADERS)
  await admin.call('setPassword', { user: ALICE.user }, { password: ALICE.password })
  await setAcl(admin, 'allow', ['topic'])
  const scene = new CaseContext(broker, 'sessions', ALICE)
  t.after(() => scene.close())
  const writer = await scene.connectKafka(ADMIN_CREDENTIALS)
  const metric = async (name: string): Promise<number> => {
    const { text } = await requestHttp(broker.bootstrap, '/metrics', { headers: ADMIN_HEADERS })
    return Number(new RegExp(`^stratalog_${name} (.*)$`, 'm').exec(text)![1])
  }
  const produce = async (name: string, ...indexes: number[]): Promise<void> => {
    const topicData = [{ name, partitionData: indexes.map((index) => ({ index, records: clientBatch('a') })) }]
    await writer.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  }
  const sessionOn = async (name: string): Promise<Session> => {
    const { topicId } = (await writer.call(Metadata, 12, { topics: [{ name }] })).topics[0]!
    return new Session(await scene.connectKafka(), name, topicId)
  }
  /** Probes with the next epoch and a version without topic ids, which changes nothing. */
  const untilWaiting = async ({ id, epoch }: Session, topic: string): Promise<void> => {
    const probe = await sessionOn(topic)
    const request = { sessionId: id, sessionEpoch: epoch + 1, version: 12 }
    await until(
      async () => (await probe.fetch({}, request)) === 'FETCH_SESSION_TOPIC_ID_ERROR',
      'the start of the request',
    )
  }
  /** Runs `body` with an open session on a new topic whose partitions are idle. */
  const withSession = (name: string, body: (session: Session, topic: string) => Promise<void>, version = 17) =>
    t.test(name, async () => {
      const topic = name.replaceAll(/\W/g, '-')
      await admin.call('createTopic', {}, { name: topic, partitionCount: 3 })
      const session = await sessionOn(topic)
      assert.deepEqual(await session.fetch(ALL, { version }), ['0 ends at 0', '1 ends at 0', '2 ends at 0'])
      assert.deepEqual(await session.fetch({}, { version }), [])
      await body(session, topic)
      const { id: sessionId, epoch: sessionEpoch } = session
      await session.fetch({}, { sessionEpoch: -1 })
      assert.equal(await session.fetch({}, { sessionId, sessionEpoch }), 'FETCH_SESSION_ID_NOT_FOUND')
    })

  await withSession('wake for idle partitions and wait for enough bytes', async (session, topic) => {
    const waiting = session.fetch({}, { ...WAITING, minBytes: 2 * clientBatch('a').length })
    await untilWaiting(session, topic)
    await produce(topic, 2)
    await produce(topic, 1)
    assert.deepEqual(await waiting, ['2 ends at 1 with records', '1 ends at 1 with records'])
    assert.deepEqual(await session.fetch({ 1: 1 }), ['2 ends at 1 with records'])
    await produce(topic, 0)
    assert.deepEqual(await session.fetch({ 2: 1 }, { forget: [0] }), [])
  })

  await withSession('serve partitions in turn under the byte limit', async (session, topic) => {
    await produce(topic, 0, 1)
    assert.deepEqual(await session.fetch({}, { maxBytes: 1 }), ['0 ends at 1 with records', '1 ends at 1'])
    assert.deepEqual(await session.fetch({}, { maxBytes: 1 }), ['1 ends at 1 with records'])
    assert.deepEqual(await session.fetch({}, { maxBytes: 1 }), ['0 ends at 1 with records'])
  })

  await withSession('check epoch, topic ids and principal, and survive a reconnect', async (session, topic) => {
    assert.equal(await session.fetch({}, { sessionEpoch: 9 }), 'INVALID_FETCH_SESSION_EPOCH')
    assert.equal(await session.fetch({}, { version: 12 }), 'FETCH_SESSION_TOPIC_ID_ERROR')
    session.client = writer
    assert.equal(await session.fetch(), 'FETCH_SESSION_ID_NOT_FOUND')
    await writer.call(Fetch, 17, { sessionId: session.id, sessionEpoch: -1 })
    await produce(topic, 1)
    session.client = await scene.connectKafka()
    assert.deepEqual(await session.fetch(), ['1 ends at 1 with records'])
  })

  for (const [version, expected] of [
    [17, '0 INCONSISTENT_TOPIC_ID'],
    [12, '0 ends at 1 with records'],
  ] as const) {
    const body = async (session: Session, topic: string): Promise<void> => {
      const waiting = session.fetch({}, { ...WAITING, version, forget: [1, 2] })
      await admin.call('deleteTopic', { topic })
      assert.match(String(await waiting), /^0 (UNKNOWN_TOPIC_OR_PARTITION|NOT_LEADER_OR_FOLLOWER)$/)
      await admin.call('createTopic', {}, { name: topic, partitionCount: 1 })
      await produce(topic, 0)
      assert.deepEqual(await session.fetch({}, { version }), [expected])
    }
    await withSession(`report a deleted and re-created topic in version ${version}`, body, version)
  }

  await withSession('stay within the limits', async (session, topic) => {
    const [second, third] = [await sessionOn(topic), await sessionOn(topic)]
    await second.fetch(ALL)
    assert.deepEqual([await third.fetch({ 0: 0 }), third.id], [['0 ends at 0'], 0])
    assert.equal(await second.fetch({ 3: 0, 4: 0 }), 'FETCH_SESSION_ID_NOT_FOUND')
    assert.deepEqual(await session.fetch(), [])
    const names = ['fetch_sessions', 'fetch_session_partitions', 'fetch_session_evictions_total']
    assert.deepEqual(await Promise.all(names.map(metric)), [1, 3, 1])
    const topics = [{ topic: 'x'.repeat(1000), partitions: [{ partition: 0 }] }]
    assert.equal((await writer.call(Fetch, 12, { sessionEpoch: 0, topics })).sessionId, 0)
  })

  await withSession('stop at a revoked ACL, also for idle partitions', async (session, topic) => {
    const waiting = session.fetch({}, { ...WAITING, forget: [2] })
    await untilWaiting(session, topic)
    await setAcl(admin, 'deny', ['topic'])
    assert.deepEqual(await waiting, [])
    await produce(topic, 0)
    assert.deepEqual(await session.fetch({}, WAITING), ['0 TOPIC_AUTHORIZATION_FAILED', '1 TOPIC_AUTHORIZATION_FAILED'])
  })
})

test('a throttled response keeps the session, and the records follow after the wait', async (t) => {
  const { clock, core, connectKafka } = await startServedCore(t)
  await core.createTopic('t')
  const quota = { entity: { clientId: 'noisy' }, key: 'consumer_byte_rate', value: 100 } as const
  await core.controller.changeSecurity([{ type: 'quota-set', ...quota }])
  const [first, second] = [
    new Session(await connectKafka('noisy'), 't', ''),
    new Session(await connectKafka('noisy'), 't', ''),
  ]
  const version = 12
  for (const session of [first, second]) await session.fetch({ 0: 0 }, { version })
  await core.produce('t', clientBatch('a', { valueBytes: 5000 }))
  assert.deepEqual(await first.fetch({}, { version }), ['0 ends at 1 with records'])
  assert.deepEqual(await second.fetch({}, { version }), ['0 ends at 1'])
  await clock.advance(100_000)
  assert.deepEqual(await second.fetch({}, { version }), ['0 ends at 1 with records'])
})
