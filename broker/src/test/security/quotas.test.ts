/**
 * Tests quotas on the client port in both protocols, on a manual clock. While the clock is stopped, a client gets only
 * its current allowance.
 */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { CreateTopics, DeleteTopics, Fetch, Heartbeat, KAFKA_ERRORS, Produce } from '@stratalog/kafka'
import { FetchService, ProduceService } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { type ManualClock, settled } from '@stratalog/test-support/manual-clock'
import type { QuotaKey } from '../../security/quota-check.ts'
import { clientBatch } from '../../testing/client-batches.ts'
import type { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startServedCore } from '../../testing/served-core.ts'

const MIB = 1024 * 1024
const LIMIT = 10_000
const MEASURED_MS = 60_000
const BATCH = clientBatch('a', { valueBytes: 7_000 })

async function start(t: TestContext, key: QuotaKey, value = LIMIT) {
  const served = await startServedCore(t)
  await served.core.createTopic('t')
  await served.core.controller.changeSecurity([{ type: 'quota-set', entity: { clientId: 'noisy' }, key, value }])
  return served
}

/** Fails unless the rate is within 10 % of the limit. */
function assertAtLimit(bytes: number, elapsedMs: number): void {
  const rate = (bytes * 1_000) / elapsedMs
  assert.ok(rate >= 0.9 * LIMIT && rate <= 1.1 * LIMIT, `${rate} bytes per second`)
}

/**
 * Asks again and again, and measures from the first wait on: what was not used before is free.
 * @param ask
 * @returns the bytes that it moved, and for how long the client should wait.
 * @param askOther what another client does meanwhile.
 */
async function assertRate(
  clock: ManualClock,
  ask: () => Promise<{ readonly bytes: number; readonly throttleMs: number }>,
  askOther: () => Promise<{ readonly throttleMs: number }>,
): Promise<void> {
  let throttleMs = 0
  while (throttleMs === 0) throttleMs = (await ask()).throttleMs
  await clock.advance(throttleMs)
  const startMs = clock.nowMs()
  let bytes = 0
  let response = ask()
  while (clock.nowMs() - startMs < MEASURED_MS) {
    const found = await response
    bytes += found.bytes
    let hasResponse = false
    response = ask()
    void response.then(() => {
      hasResponse = true
    })
    assert.equal((await askOther()).throttleMs, 0, 'other clients are not throttled')
    await settled()
    assert.equal(hasResponse, found.throttleMs === 0, 'nothing is read from the client while it is throttled')
    await clock.advance(found.throttleMs)
  }
  assertAtLimit(bytes, clock.nowMs() - startMs)
  await clock.advance((await response).throttleMs)
}

test('a Kafka client that writes over its quota is throttled, and others are not', async (t) => {
  const { clock, connectKafka } = await start(t, 'producer_byte_rate')
  const produce = async (client: KafkaWireClient) => {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: BATCH }] }]
    const { responses, throttleTimeMs } = await client.call(Produce, 9, { acks: -1, timeoutMs: 10_000, topicData })
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0)
    return { bytes: BATCH.length, throttleMs: throttleTimeMs }
  }
  const noisy = await connectKafka('noisy')
  const other = await connectKafka('other')
  await assertRate(
    clock,
    () => produce(noisy),
    () => produce(other),
  )
})

test('a Kafka client that reads over its quota is throttled on all its connections, and others are not', async (t) => {
  const { clock, core, connectKafka } = await start(t, 'consumer_byte_rate')
  for (let i = 0; i < 150; i++) await core.produce('t', Buffer.from(BATCH))
  const fetch = async (client: KafkaWireClient, fetchOffset: number) => {
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 50_000 }] }]
    const response = await client.call(Fetch, 12, { maxWaitMs: 0, minBytes: 1, maxBytes: MIB, topics })
    const { errorCode, records } = response.responses[0]!.partitions[0]!
    assert.equal(errorCode, 0)
    return { records: records ?? Buffer.alloc(0), throttleMs: response.throttleTimeMs }
  }
  const noisy = await connectKafka('noisy')
  const second = await connectKafka('noisy')
  const other = await connectKafka('other')
  let offset = 0
  await assertRate(
    clock,
    async () => {
      const { records, throttleMs } = await fetch(noisy, offset)
      for (const { header } of iterateBatches(records)) offset = header.lastOffset + 1
      return { bytes: records.length, throttleMs }
    },
    () => fetch(other, 0),
  )
  const { throttleMs } = await fetch(noisy, 1)
  const refused = await fetch(second, 1)
  assert.equal(refused.records.length, 0)
  assert.ok(refused.throttleMs > 0 && refused.throttleMs <= throttleMs)
})

test('a member of a group on the same connection can heartbeat in time', async (t) => {
  const { clock, connectKafka } = await start(t, 'producer_byte_rate')
  const client = await connectKafka('noisy')
  const heartbeat = () => client.call(Heartbeat, 4, { groupId: 'g', memberId: 'm', generationId: 1 })
  await heartbeat()
  const partitionData = [{ index: 0, records: clientBatch('a', { valueBytes: 150_000 }) }]
  const produced = await client.call(Produce, 9, {
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name: 't', partitionData }],
  })
  assert.equal(produced.throttleTimeMs, 2_000)
  for (const throttleMs of [2_000, 1_000]) {
    const response = heartbeat()
    await clock.advance(2_000)
    assert.ok(Math.abs((await response).throttleTimeMs - throttleMs) < 100)
  }
})

test('a produce stream over its quota receives a throttle time and is not read during it', async (t) => {
  const { clock, connectGrpc } = await start(t, 'producer_byte_rate')
  let correlationId = 0
  const open = (clientId: string) => {
    const stream = connectGrpc(clientId).stream(ProduceService.produceStream)
    return async () => {
      const id = ++correlationId
      const seen = stream.received.length
      stream.send({ batches: [{ correlationId: id, topic: 't', partition: 0, recordBatch: BATCH }] })
      const ack = await stream.next(({ acks }) => acks.find((each) => Number(each.correlationId) === id), 'an answer')
      assert.equal(ack.error ?? null, null)
      const throttleMs = Math.max(0, ...stream.received.slice(seen).map((message) => message.throttleMs))
      return { bytes: BATCH.length, throttleMs }
    }
  }
  await assertRate(clock, open('noisy'), open('other'))
})

test('a fetch stream over its quota gets its batches at that rate', async (t) => {
  const { clock, core, connectGrpc } = await start(t, 'consumer_byte_rate')
  for (let i = 0; i < 150; i++) await core.produce('t', Buffer.from(BATCH))
  const open = (clientId: string) => {
    const stream = connectGrpc(clientId).stream(FetchService.fetchStream)
    stream.send({ starts: [{ handle: 1, topic: 't', partition: 0, offset: 0, creditBytes: 8 * MIB }] })
    return () => {
      let bytes = 0
      for (const { data } of stream.received) for (const { recordBatches } of data) bytes += recordBatches?.length ?? 0
      return bytes
    }
  }
  const bytesOfOther = open('other')
  await until(() => bytesOfOther() >= 150 * BATCH.length, 'all batches of the other client')
  const bytesOfNoisy = open('noisy')
  await until(() => bytesOfNoisy() >= 10 * LIMIT, 'what was not used before')
  await settled()
  const startBytes = bytesOfNoisy()
  for (let elapsedMs = 0; elapsedMs < MEASURED_MS; elapsedMs += 1_000) {
    await clock.advance(1_000)
    // One batch may be over the limit, and one may be on its way.
    const due = startBytes + (elapsedMs / 1_000) * LIMIT - 2 * BATCH.length
    await until(() => bytesOfNoisy() >= due, 'the batches of the last second')
  }
  assertAtLimit(bytesOfNoisy() - startBytes, MEASURED_MS)
})

test('partition mutations over the quota are rejected, or applied and throttled for old API versions', async (t) => {
  const { clock, connectKafka } = await start(t, 'controller_mutation_rate', 1)
  const client = await connectKafka('noisy')
  const create = async (version: number, names: readonly string[]) => {
    const topics = names.map((name) => ({ name, numPartitions: 6, replicationFactor: 1 }))
    const { topics: responses, throttleTimeMs } = await client.call(CreateTopics, version, {
      topics,
      timeoutMs: 10_000,
    })
    return { errors: responses.map(({ errorCode }) => errorCode), throttleTimeMs }
  }
  const { THROTTLING_QUOTA_EXCEEDED } = KAFKA_ERRORS
  assert.deepEqual(await create(7, ['a', 'b', 'c']), {
    errors: [0, 0, THROTTLING_QUOTA_EXCEEDED],
    throttleTimeMs: 2_000,
  })
  await clock.advance(2_000)
  assert.deepEqual(await create(5, ['c']), { errors: [0], throttleTimeMs: 6_000 })
  await clock.advance(6_000)
  const topics = ['a', 'b'].map((name) => ({ name }))
  const { responses, throttleTimeMs } = await client.call(DeleteTopics, 6, { topics, timeoutMs: 10_000 })
  assert.deepEqual(
    responses.map(({ errorCode }) => errorCode),
    [0, THROTTLING_QUOTA_EXCEEDED],
  )
  assert.equal(throttleTimeMs, 6_000)
})
