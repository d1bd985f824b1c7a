import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { MetadataCache, type MetadataResponse } from './metadata-cache.ts'
import type { TopicMetadata } from './topic-metadata.ts'

const broker = (id: number) => ({ brokerId: id, host: '127.0.0.1', port: 9400 + id })

function topicOf(name: string, leaderId: number | null, leaderEpoch = 1, id = 1): TopicMetadata {
  const partition = {
    partition: 0,
    leader: leaderId === null ? null : broker(leaderId),
    leaderId,
    leaderEpoch,
    replicas: [1],
    liveReplicas: [1],
    targetReplicas: [],
    error: null,
    logStartOffset: 0,
    visibleEnd: 0,
    highWatermark: 0,
    logBytes: 0,
    segmentCount: 1,
  }
  const topicId = Buffer.alloc(16, id)
  return { name, topicId, partitions: [partition], configs: {}, replicationFactor: 1, internal: false }
}

function setUp(respond: (topics: readonly string[], call: number) => Map<string, TopicMetadata | StratalogError>) {
  const calls: string[][] = []
  const describe = async (topics: readonly string[]): Promise<MetadataResponse> => {
    calls.push([...topics])
    const number = calls.length
    await new Promise((resolve) => setImmediate(resolve))
    return { topics: respond(topics, number), brokers: [broker(1)] }
  }
  return { cache: new MetadataCache(describe, () => 0), calls }
}

test('concurrent callers share one request, and later callers share one more', async () => {
  const { cache, calls } = setUp((topics) => new Map(topics.map((name) => [name, topicOf(name, 1)])))
  const first = Promise.all([cache.topic('a'), cache.topic('b'), cache.leader('a', 0)])
  await Promise.resolve()
  await Promise.resolve()
  const later = Promise.all([cache.refresh(['a']), cache.refresh(['c']), cache.refresh(['a'])])
  await first
  await later
  assert.deepEqual(calls, [
    ['a', 'b'],
    ['a', 'c'],
  ])
  await cache.topic('a')
  assert.equal(calls.length, 2)
})

test('a topic that does not exist is an error, is forgotten, and can appear later', async () => {
  const missing = new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', 'topic a does not exist')
  const { cache } = setUp((_, call) => new Map([['a', call === 1 ? missing : topicOf('a', 1)]]))
  await assert.rejects(cache.topic('a'), missing)
  assert.equal(cache.peekError('a'), missing)
  assert.equal((await cache.topic('a')).name, 'a')
  assert.equal(cache.peekError('a'), null)
  await assert.rejects(cache.leader('a', 5), { code: 'UNKNOWN_TOPIC_OR_PARTITION', message: /0\.\.0.*partition 5/ })
})

test('a leader is never replaced by one with a lower epoch, unless the topic was re-created', async () => {
  const responses = [topicOf('a', 1, 5), topicOf('a', 2, 4), topicOf('a', 3, 1, 2)]
  const { cache } = setUp((_, call) => new Map([['a', responses[call - 1]!]]))
  await cache.topic('a')
  assert.equal(cache.applyLeader('a', 0, { leader: broker(9), leaderEpoch: 3 }), false)
  assert.equal(cache.applyLeader('a', 0, { leader: broker(8), leaderEpoch: 6 }), true)
  await cache.refresh(['a'])
  assert.equal(cache.peekLeader('a', 0)?.brokerId, 8)
  await cache.refresh(['a'])
  assert.equal(cache.peekLeader('a', 0)?.brokerId, 3)
})

test('only the requested partitions of a large topic are refreshed', async () => {
  const leaders = [1, 1, 1]
  const requested: (readonly number[])[] = []
  let id = 1
  const cache = new MetadataCache(async ([name = ''], _signal, { partitions = [] } = {}) => {
    requested.push(partitions)
    const all = leaders.map((leaderId, partition) => {
      const topic = topicOf(name, leaderId, leaderId)
      return { ...topic.partitions[0]!, partition }
    })
    const some = all.filter(({ partition }) => partitions.length === 0 || partitions.includes(partition))
    return { topics: new Map([[name, { ...topicOf(name, 1, 1, id), partitions: some }]]), brokers: [] }
  })
  await cache.refreshPartitions('a', [2])
  leaders.fill(2)
  await Promise.all([cache.refreshPartitions('a', [0]), cache.refreshPartitions('a', [2])])
  assert.deepEqual(requested, [[], [0, 2]])
  const known = [0, 1, 2].map((partition) => cache.peekLeader('a', partition)?.brokerId)
  assert.deepEqual(known, [2, 1, 2])
  id = 2
  await cache.refreshPartitions('a', [1])
  assert.equal(cache.peek('a'), undefined, 'the re-created topic is dropped from the cache')
  await cache.refreshPartitions('a', [1])
  assert.equal(cache.peek('a')?.partitions.length, 3)
})

test('added partitions stay known when a broker that lags describes the topic', async () => {
  const old = topicOf('a', 1)
  const { cache } = setUp(() => new Map([['a', old]]))
  await cache.topic('a')
  cache.applyTopic({ ...old, partitions: [old.partitions[0]!, { ...old.partitions[0]!, partition: 1 }] })
  await cache.refresh(['a'])
  assert.equal(cache.peek('a')?.partitions.length, 2)
})

test('a partition without a leader is LEADER_NOT_AVAILABLE, and listeners are notified of changes', async () => {
  const { cache, calls } = setUp(() => new Map([['a', topicOf('a', null)]]))
  const heard: string[] = []
  const stop = cache.onChange((topic) => heard.push(topic))
  await assert.rejects(cache.leader('a', 0), { code: 'LEADER_NOT_AVAILABLE' })
  assert.equal(calls.length, 2)
  stop()
  await cache.refresh(['a'])
  assert.deepEqual(heard, ['a', 'a'])
})

test('a failed request fails only its callers; abort and close end the wait', async () => {
  let failures = 1
  const describe = async (topics: readonly string[]): Promise<MetadataResponse> => {
    if (failures-- > 0) throw new StratalogError('BROKER_NOT_AVAILABLE')
    return { topics: new Map(topics.map((name) => [name, topicOf(name, 1)])), brokers: [] }
  }
  const cache = new MetadataCache(describe, () => 0)
  await assert.rejects(cache.topic('a'), { code: 'BROKER_NOT_AVAILABLE' })
  assert.equal((await cache.topic('a')).name, 'a')
  await assert.rejects(cache.topic('b', { signal: AbortSignal.abort() }), { code: 'CANCELLED' })
  cache.close()
  await assert.rejects(cache.refresh(['a']), { code: 'CLIENT_CLOSED' })
})

test('a leader that is known only from a hint is added to the brokers', async () => {
  const { cache } = setUp(() => new Map([['a', topicOf('a', 1)]]))
  await cache.topic('a')
  cache.applyLeader('a', 0, { leader: broker(4), leaderEpoch: 2 })
  assert.deepEqual(cache.brokers, [broker(1), broker(4)])
})

test('a large cache forgets the topics and errors that are no longer used', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const { cache } = setUp((topics) => new Map(topics.filter((name) => name !== 'gone').map((n) => [n, topicOf(n, 1)])))
  await cache.refresh(['gone', 'steady', ...Array.from({ length: 100 }, (_, index) => `old-${index}`)])
  assert.notEqual(cache.peekError('gone'), null)
  for (const name of ['new-1', 'new-2']) {
    nowMs += 300_000
    await cache.topic(name)
    assert.equal(cache.peekLeader('steady', 0)?.brokerId, 1)
  }
  assert.deepEqual([cache.peek('old-0'), cache.peekError('gone')], [undefined, null])
  assert.equal(cache.peek('new-1')?.name, 'new-1')
  assert.equal((await cache.topic('old-0')).name, 'old-0')
})
