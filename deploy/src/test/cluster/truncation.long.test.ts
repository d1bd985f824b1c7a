/**
 * Clients that run while `partition recover` truncates their partitions. All scenarios share one recovery. Each is a
 * generator with its own topic: it writes what survives, yields, writes what is lost, yields, and checks the result.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { KafkaWireClient } from '@stratalog/broker/testing'
import {
  type ConsumerOptions,
  clusterSource,
  createConsumer,
  createQueue,
  planReplay,
  type ResetEvent,
  readSplit,
} from '@stratalog/consumer'
import { Fetch, OffsetForLeaderEpoch } from '@stratalog/kafka'
import { createProducer, type Producer, type Transaction } from '@stratalog/producer'
import type { TableGap } from '@stratalog/proto'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { startCommand } from '../command-process.ts'
import { readTableColumn } from '../table-column.ts'
import type { InProcessCluster } from './in-process-cluster.ts'
import { beginLag, createTopic, recover, type Survivor, startSixBrokers, writeValues } from './truncation-fixture.ts'

type Scenario = (topic: string, survivor: Survivor) => AsyncGenerator<void, void>

const TIMEOUT = { timeout: 300_000 }
const SMALL_BUFFER = { bufferMemoryBytes: 64 * 1024, batchBytesMax: 1024 }
const KEPT = ['kept 0', 'kept 1']
/** More than the control batches of a recovery, so that new records reuse offsets. */
const LOST = Array.from({ length: 20 }, (_, index) => `lost ${index}`)
/** More than were lost, so that the log grows past the readers' positions. */
const FRESH = Array.from({ length: 40 }, (_, index) => `fresh ${index}`)

let world: InProcessCluster
let recoveryReport: string
const starts: (() => Promise<AsyncGenerator<void, void>>)[] = []

function scenario(name: string, body: Scenario, survivors: readonly Survivor[] = ['lagging', 'none']): void {
  for (const survivor of survivors) {
    const topic = `topic${starts.length}`
    let steps: AsyncGenerator<void, void>
    starts.push(async () => {
      await createTopic(world, topic, survivor)
      steps = body(topic, survivor)
      return steps
    })
    test(`${name} (survivor: ${survivor})`, TIMEOUT, async () => assert.equal((await steps.next()).done, true))
  }
}

/** The values that a reader receives in the background, and the error that ends it. */
function collect(records: AsyncIterable<{ readonly value: unknown }>) {
  const values: string[] = []
  const ended = (async () => {
    for await (const { value } of records) values.push(String(value))
  })()
  ended.catch(() => undefined)
  const reach = (value: string | undefined) => until(() => values.includes(value!), `the record ${value}`)
  return { values, ended, reach }
}

async function valuesOf(topic: string): Promise<string[]> {
  await using consumer = createConsumer(world.client)
  const { values, ended } = collect(await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
  await ended
  return values
}

async function* readAcrossRecovery(topic: string, options: ConsumerOptions, from: 'earliest' | 'latest') {
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  const consumer = createConsumer(world.client, options)
  const subscription = await consumer.assign({ topics: [topic], from })
  const resets: ResetEvent[] = []
  let isConnected = false
  subscription.on('reset', (event) => resets.push(event))
  subscription.on('connected', () => {
    isConnected = true
  })
  const reader = collect(subscription)
  await (from === 'earliest' ? reader.reach(LOST.at(-1)) : until(() => isConnected, 'the first response'))
  yield
  await writeValues(world, topic, FRESH)
  return { ...reader, resets, [Symbol.asyncDispose]: () => consumer.close() }
}

for (const from of ['earliest', 'latest'] as const) {
  scenario(`an assigned consumer that started at ${from} fails with the truncation`, async function* (topic) {
    await using reader = yield* readAcrossRecovery(topic, {}, from)
    await assert.rejects(reader.ended, { code: 'OFFSET_OUT_OF_RANGE', message: /was truncated at offset/ })
  })
}

scenario('the policy `latest` resumes at the truncation', async function* (topic) {
  await using reader = yield* readAcrossRecovery(topic, { onOutOfRange: 'latest' }, 'earliest')
  await reader.reach(FRESH.at(-1))
  assert.deepEqual(reader.values, [...KEPT, ...LOST, ...FRESH])
  assert.deepEqual(
    reader.resets.map(({ error }) => error.metadata['reason']),
    ['truncated'],
  )
})

scenario('a running group member reads every new record', async function* (topic) {
  await using consumer = createConsumer(world.client)
  const subscription = await consumer.subscribe({ group: topic, topics: [topic], from: 'earliest' })
  const reader = collect(subscription)
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  await reader.reach(LOST.at(-1))
  await subscription.commit()
  yield
  await writeValues(world, topic, FRESH)
  await Promise.race([reader.reach(FRESH.at(-1)), reader.ended])
  assert.deepEqual(reader.values, [...KEPT, ...LOST, ...FRESH])
})

scenario('a stopped group resumes at the truncation, also after a stale commit', async function* (topic) {
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  const subscribe = async () => {
    const consumer = createConsumer(world.client)
    const reader = collect(await consumer.subscribe({ group: topic, topics: [topic], from: 'earliest' }))
    return { ...reader, [Symbol.asyncDispose]: () => consumer.close() }
  }
  {
    await using first = await subscribe()
    await first.reach(LOST.at(-1))
  }
  const [stale] = await world.client.admin.fetchOffsets(topic)
  yield
  assert.match(recoveryReport, new RegExp(`${topic}\\b.*${topic}\\b.*\\b${stale!.offset}\\b`))
  await writeValues(world, topic, FRESH)
  {
    await using second = await subscribe()
    await second.reach(FRESH.at(-1))
    assert.deepEqual(second.values, FRESH)
  }
  await world.client.admin.deleteGroup(topic)
  const commit = { topic, partition: 0, offset: stale!.offset!, leaderEpoch: stale!.leaderEpoch! }
  await world.client.groups.commitOffsets(topic, [commit], null)
  await using third = await subscribe()
  await Promise.race([third.reach(FRESH.at(-1)), third.ended])
  assert.deepEqual(third.values, FRESH)
})

scenario('a queue worker gets every new job, and a lost job cannot be acknowledged', async function* (topic) {
  await using queue = createQueue<string>(world.client, topic)
  const handled: string[] = []
  const finish = async (count: number): Promise<void> => {
    for (const target = handled.length + count; handled.length < target;) {
      for (const job of await queue.take({ count: 1, waitMs: 20_000 })) {
        await job.done()
        handled.push(job.value)
      }
    }
  }
  await queue.putMany(KEPT)
  await finish(KEPT.length)
  yield
  await queue.putMany(LOST)
  await finish(LOST.length - 1)
  const [held] = await queue.take({ count: 1, waitMs: 20_000 })
  yield
  await writeValues(
    world,
    topic,
    FRESH.map((value) => JSON.stringify(value)),
  )
  await assert.rejects(held!.done(), { code: 'LOCK_LOST' })
  await finish(FRESH.length)
  assert.deepEqual(handled, [...KEPT, ...LOST.slice(0, -1), ...FRESH])
})

scenario('a replay does not mix the old log with the new one', async function* (topic) {
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  const source = clusterSource(world.client)
  const { splits } = await planReplay(source, { topics: [topic] })
  yield
  await writeValues(world, topic, FRESH)
  const readAll = async (): Promise<void> => {
    for (const split of splits) for await (const _ of readSplit(source, split));
  }
  await assert.rejects(readAll(), { code: 'OFFSET_OUT_OF_RANGE', message: /truncated/ })
})

/** Checks that a table keeps the lost records, has the new ones at the reused offsets, and records the truncation. */
async function* writeTableAcrossRecovery(topic: string, survivor: Survivor, isWriterRunning: boolean) {
  using directory = new TemporaryDirectory()
  const set = { 'table.location': directory.path, 'table.commit.interval.ms': '100' }
  await world.client.admin.alterTopicConfig(topic, { set })
  const writer = isWriterRunning
    ? startCommand(['table', 'run', topic, '--quiet'], { bootstrap: world.bootstrap })
    : null
  process.once('exit', () => writer?.kill('SIGKILL'))
  const catchUp = async (last: string | undefined): Promise<void> => {
    if (writer === null) await world.run(['table', 'run', topic, '--once'])
    await until(
      async () => (await readTableColumn(directory.path, 'value')).values.includes(last!),
      `the row ${last}`,
      120_000,
    )
  }
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  await catchUp(LOST.at(-1))
  const [old] = await world.client.admin.listOffsets([{ topic, partition: 0, position: 'latest' }])
  yield
  await writeValues(world, topic, FRESH)
  await catchUp(FRESH.at(-1))
  writer?.kill('SIGKILL')
  const { values, gaps } = await readTableColumn(directory.path, 'value')
  assert.deepEqual(values, [...KEPT, ...LOST, ...FRESH].sort())
  assert.deepEqual(
    gaps.map(({ cause }) => cause),
    ['truncated'],
  )
  const [{ startOffset, endOffset }] = gaps as [TableGap]
  assert.ok(endOffset >= old!.offset! && startOffset <= old!.offset! - LOST.length)
  assert.equal(startOffset >= KEPT.length, survivor === 'lagging')
}

scenario('a running table writer records the truncation, and adds every new record', (topic, survivor) =>
  writeTableAcrossRecovery(topic, survivor, true),
)

scenario('a table writer that starts after the log has grown back detects the truncation', (topic, survivor) =>
  writeTableAcrossRecovery(topic, survivor, false),
)

scenario('a Kafka consumer receives the diverging epoch and its end offset', async function* (topic, survivor) {
  await writeValues(world, topic, KEPT)
  yield
  await writeValues(world, topic, LOST)
  const [old] = await world.client.admin.listOffsets([{ topic, partition: 0, position: 'latest' }])
  yield
  const { host, port } = await world.client.metadata.refresh([topic]).then(() => world.client.metadata.leader(topic, 0))
  using kafka = await KafkaWireClient.connect(`${host}:${port}`)
  const divergence = async (): Promise<number> => {
    const partitions = [{ partition: 0, leaderEpoch: old!.leaderEpoch! }]
    const epochs = await kafka.call(OffsetForLeaderEpoch, 4, { replicaId: -1, topics: [{ topic, partitions }] })
    const { errorCode, endOffset } = epochs.topics[0]!.partitions[0]!
    const position = {
      partition: 0,
      fetchOffset: old!.offset!,
      lastFetchedEpoch: old!.leaderEpoch!,
      partitionMaxBytes: 1e6,
    }
    const request = { maxWaitMs: 0, minBytes: 1, maxBytes: 1e6, topics: [{ topic, partitions: [position] }] }
    const fetched = (await kafka.call(Fetch, 12, request)).responses[0]!.partitions[0]!
    assert.deepEqual([errorCode, fetched.errorCode, fetched.divergingEpoch.endOffset], [0, 0, endOffset])
    return endOffset
  }
  assert.ok((await divergence()) < old!.offset!)
  await writeValues(world, topic, FRESH)
  await using consumer = createConsumer(world.client)
  const from = { offset: await divergence() }
  const reader = collect(await consumer.assign({ topics: [topic], from, until: 'end' }))
  await reader.ended
  assert.deepEqual(reader.values, FRESH, survivor)
})

scenario(
  'an idempotent producer continues, after one clear error if it notices the loss',
  async function* (topic, survivor) {
    await using producer = createProducer(world.client)
    for (const value of KEPT) await producer.send({ topic, value })
    yield
    for (const value of LOST) await producer.send({ topic, value })
    yield
    if (survivor === 'lagging') {
      const expected = { code: 'OUT_OF_ORDER_SEQUENCE_NUMBER', message: /has lost records/ }
      await assert.rejects(producer.send({ topic, value: 'refused' }), expected)
    }
    for (const value of FRESH) await producer.send({ topic, value })
    assert.deepEqual(await valuesOf(topic), [...(survivor === 'lagging' ? KEPT : []), ...FRESH])
  },
)

/**
 * Begins a transaction that is too large for the producer's buffer, and waits until its records are in the topics.
 * @returns a function that commits it.
 */
async function beginTransaction(producer: Producer, topics: readonly string[], value: string) {
  const mayCommit = Promise.withResolvers<void>()
  const headers = { padding: Buffer.alloc(SMALL_BUFFER.bufferMemoryBytes * 0.6) }
  const work = async (tx: Transaction): Promise<void> => {
    for (const topic of topics) await tx.send({ topic, value, headers })
    await mayCommit.promise
  }
  const ended = producer.transaction(work, { timeoutMs: 600_000 })
  for (const topic of topics) {
    await using consumer = createConsumer(world.client, { isolation: 'uncommitted' })
    await collect(await consumer.assign({ topics: [topic], from: 'earliest' })).reach(value)
  }
  return (): Promise<void> => {
    mayCommit.resolve()
    return ended
  }
}

scenario('a transaction that has lost records does not commit, and the next one does', async function* (topic) {
  const intact = `${topic}-intact`
  await world.client.admin.createTopic({ name: intact, partitionCount: 1, replicationFactor: 4 })
  await using producer = createProducer(world.client, SMALL_BUFFER)
  const sendToBoth = (value: string) => {
    return producer.transaction((tx) => tx.sendBatch([topic, intact].map((name) => ({ topic: name, value }))))
  }
  await sendToBoth('kept')
  yield
  const commit = await beginTransaction(producer, [topic, intact], 'interrupted')
  yield
  await assert.rejects(commit(), { code: 'TRANSACTION_ABORTED' })
  await sendToBoth('fresh')
  for (const name of [topic, intact]) await until(async () => (await valuesOf(name)).includes('fresh'), 'the commit')
  assert.deepEqual(await valuesOf(intact), ['kept', 'fresh'])
})

scenario(
  'a transaction whose commit marker was lost is committed again, and reported',
  async function* (topic) {
    await using producer = createProducer(world.client, SMALL_BUFFER)
    const commit = await beginTransaction(producer, [topic], 'kept')
    yield
    await commit()
    await until(async () => (await valuesOf(topic)).length > 0, 'the marker')
    yield
    assert.deepEqual(await valuesOf(topic), ['kept'])
    assert.match(recoveryReport, new RegExp(`committed.*${topic}-0|${topic}-0.*committed`))
  },
  ['lagging'],
)

before(async () => {
  world = await startSixBrokers()
  const scenarios = await Promise.all(starts.map((start) => start()))
  const advance = () => Promise.all(scenarios.map((steps) => steps.next()))
  await advance()
  await beginLag(world)
  await advance()
  recoveryReport = await recover(world)
}, TIMEOUT)
after(() => world?.[Symbol.asyncDispose]())
