/**
 * Tests the contents of ShareFetch responses, and the handling of records that do not fit. Topics allow one attempt, so
 * a miscounted one is fatal.
 */
import assert from 'node:assert/strict'
import { after, before, type TestContext, test } from 'node:test'
import {
  AlterShareGroupOffsets,
  CreateTopics,
  DeleteRecords,
  DeleteShareGroupOffsets,
  type Draft,
  EndTxn,
  Fetch,
  FindCoordinator,
  IncrementalAlterConfigs,
  InitProducerId,
  KAFKA_ERRORS,
  Metadata,
  Produce,
  ShareAcknowledge,
  ShareFetch,
  type ShareFetchRequest,
  ShareGroupHeartbeat,
} from '@stratalog/kafka'
import { NEVER_MS, until } from '@stratalog/test-support'
import { dataBatch } from '../../testing/batches.ts'
import { clientBatch } from '../../testing/client-batches.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'

const MIB = 1024 * 1024
const BATCH = dataBatch({ baseOffset: 0, valueBytes: 1000 })
const OPTIONS = { timeout: 120_000 }

let broker: TestBroker
before(async () => {
  broker = await startTestBroker({ settings: { 'limits.fetch.outstanding.bytes': 4 * MIB } })
})
after(() => broker?.close())

async function connect(t: TestContext): Promise<KafkaWireClient> {
  const client = await KafkaWireClient.connect(broker.bootstrap)
  t.after(() => client[Symbol.dispose]())
  return client
}

async function write(client: KafkaWireClient, name: string, index: number, batch = BATCH): Promise<void> {
  const topicData = [{ name, partitionData: [{ index, records: [batch] }] }]
  const { responses } = await client.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0)
}

/** @param counts records by partition, each in its own batch. */
async function createTopic(
  client: KafkaWireClient,
  name: string,
  counts: readonly number[],
  attempts = 1,
): Promise<void> {
  const configs = Object.entries({
    'queue.attempts': `${attempts}`,
    'retention.ms': '-1',
    'max.message.bytes': `${32 * MIB}`,
  })
  const topic = { name, numPartitions: counts.length, replicationFactor: 1 }
  const topics = [{ ...topic, configs: configs.map(([key, value]) => ({ name: key, value })) }]
  assert.equal((await client.call(CreateTopics, 7, { topics, timeoutMs: 60_000 })).topics[0]!.errorCode, 0)
  for (const [index, count] of counts.entries()) for (let i = 0; i < count; i++) await write(client, name, index)
}

/**
 * Sets the start offsets of the group with the topic's name.
 * @param offsets by partition.
 * @returns the error codes of the partitions.
 */
async function startAt(client: KafkaWireClient, name: string, offsets: readonly number[]): Promise<number[]> {
  const partitions = offsets.map((startOffset, partitionIndex) => ({ partitionIndex, startOffset }))
  let codes: number[] | undefined
  await until(async () => {
    await client.call(FindCoordinator, 6, { coordinatorKeys: [name] })
    const topics = [{ topicName: name, partitions }]
    const { responses } = await client.call(AlterShareGroupOffsets, 0, { groupId: name, topics })
    codes = responses[0]?.partitions.map(({ errorCode }) => errorCode)
    return codes !== undefined
  }, 'the coordinator')
  return codes!
}

async function queueOf(name: string): Promise<Record<'readyCount' | 'takenCount' | 'waitingWorkerCount', number>> {
  return JSON.parse((await requestHttp(broker.bootstrap, `/v1/queues/${name}`)).text)
}

/** A member of the group with the topic's name. Its fetches return `PARTITION@OFFSET#DELIVERY_COUNT` for each record. */
async function openMember(t: TestContext, name: string) {
  const client = await connect(t)
  const { topicId, partitions } = (await client.call(Metadata, 12, { topics: [{ name }] })).topics[0]!
  const topics = [{ topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex })) }]
  const fields = { groupId: name, memberId: 'm', topics, maxWaitMs: NEVER_MS, maxBytes: MIB, maxRecords: 100 }
  let shareSessionEpoch = 0
  const fetch = async (limits: Draft<ShareFetchRequest> = {}): Promise<string[]> => {
    const response = await client.call(ShareFetch, 2, { ...fields, shareSessionEpoch: shareSessionEpoch++, ...limits })
    assert.equal(response.errorCode, 0)
    return (response.responses[0]?.partitions ?? []).flatMap(({ partitionIndex, errorCode, acquiredRecords }) => {
      assert.equal(errorCode, 0)
      return acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) => {
        const length = lastOffset - firstOffset + 1
        return Array.from({ length }, (_, index) => `${partitionIndex}@${firstOffset + index}#${deliveryCount}`)
      })
    })
  }
  const accept = async (offset: number): Promise<void> => {
    const acknowledgementBatches = [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] }]
    const acknowledged = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
    const request = { ...fields, shareSessionEpoch: shareSessionEpoch++, topics: acknowledged }
    assert.equal((await client.call(ShareAcknowledge, 2, request)).responses[0]!.partitions[0]!.errorCode, 0)
  }
  const close = () => client.call(ShareAcknowledge, 2, { ...fields, shareSessionEpoch: -1, topics: [] })
  return { client, fetch, accept, close }
}

async function begin(t: TestContext, name: string, counts: readonly number[], attempts = 1) {
  const client = await connect(t)
  await createTopic(client, name, counts, attempts)
  await startAt(client, name, Array(counts.length).fill(0))
  return await openMember(t, name)
}

test('only the first batch may exceed max_bytes, over all partitions', OPTIONS, async (t) => {
  const member = await begin(t, 'limited', [4, 4, 4])
  const received: string[] = []
  for (let turn = 0; received.length < 12; turn++) {
    const [maxBytes, countMax] = turn % 2 === 0 ? [1, 1] : [3 * BATCH.length - 1, 2]
    const records = await member.fetch({ maxBytes })
    assert.ok(records.length >= 1 && records.length <= countMax, `${records} in ${maxBytes} bytes`)
    received.push(...records)
  }
  for (const partition of [0, 1, 2]) {
    const expected = [0, 1, 2, 3].map((offset) => `${partition}@${offset}#1`)
    assert.deepEqual(
      received.filter((record) => record.startsWith(`${partition}@`)),
      expected,
    )
  }
})

test('records of open and aborted transactions are delivered only with read_uncommitted', OPTIONS, async (t) => {
  const name = 'isolated'
  const member = await begin(t, name, [0], 5)
  const client = await connect(t)
  const setIsolation = async (value: string): Promise<void> => {
    const configs = [{ name: 'share.isolation.level', value, configOperation: 0 }]
    const resources = [{ resourceType: 32, resourceName: name, configs }]
    assert.equal((await client.call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode, 0)
  }
  const beginTransaction = async () => {
    let identity = { producerId: -1, producerEpoch: -1 }
    await until(async () => {
      await client.call(FindCoordinator, 6, { keyType: 1, coordinatorKeys: [name] })
      const response = await client.call(InitProducerId, 5, { transactionalId: name, transactionTimeoutMs: 600_000 })
      identity = { producerId: response.producerId, producerEpoch: response.producerEpoch }
      return response.errorCode === 0
    }, 'a producer id')
    const records = clientBatch('value', { ...identity, baseSequence: 0, transactional: true })
    const topicData = [{ name, partitionData: [{ index: 0, records }] }]
    const { responses } = await client.call(Produce, 12, {
      transactionalId: name,
      acks: -1,
      timeoutMs: 10_000,
      topicData,
    })
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
    assert.equal(errorCode, 0)
    const end = async (committed: boolean): Promise<void> => {
      assert.equal((await client.call(EndTxn, 5, { transactionalId: name, ...identity, committed })).errorCode, 0)
    }
    return { offset: baseOffset, end }
  }
  const receive = async (): Promise<string[]> => {
    for (;;) {
      const records = await member.fetch()
      if (records.length > 0) return records
    }
  }

  const first = await beginTransaction()
  assert.deepEqual(await member.fetch({ maxWaitMs: 0 }), [])
  await setIsolation('read_uncommitted')
  assert.deepEqual(await receive(), [`0@${first.offset}#1`])
  await member.accept(first.offset)
  await first.end(false)
  const aborted = await beginTransaction()
  await aborted.end(false)
  assert.deepEqual(await receive(), [`0@${aborted.offset}#1`])
  await member.accept(aborted.offset)

  // The broker has read this record ahead when the level changes.
  const hidden = await beginTransaction()
  await setIsolation('read_committed')
  await hidden.end(false)
  const committed = await beginTransaction()
  await committed.end(true)
  assert.deepEqual(await receive(), [`0@${committed.offset}#1`])
})

test('records that do not fit into a response are available to other members', OPTIONS, async (t) => {
  const slow = await begin(t, 'unsent', [3])
  assert.deepEqual(await slow.fetch({ maxBytes: 1 }), ['0@0#1'])
  assert.deepEqual(await (await openMember(t, 'unsent')).fetch(), ['0@1#1', '0@2#1'])
})

test('a fetch whose connection closes while it waits uses no attempt', OPTIONS, async (t) => {
  const gone = await begin(t, 'closed', [0])
  const other = await openMember(t, 'closed')
  gone.fetch().catch(() => undefined)
  await until(async () => (await queueOf('closed')).waitingWorkerCount === 1, 'the wait')
  gone.client[Symbol.dispose]()
  await write(other.client, 'closed', 0)
  assert.deepEqual(await other.fetch(), ['0@0#1'])
})

test('a record that crashes its consumer is delivered alone, and is the only dead letter', OPTIONS, async (t) => {
  let member = await begin(t, 'poison', [3], 4)
  const responses: string[] = []
  while (responses.length < 6) {
    const records = await member.fetch()
    responses.push(records.join(' '))
    if (records.some((record) => record.startsWith('0@1#'))) {
      member.client[Symbol.dispose]()
      member = await openMember(t, 'poison')
    } else await member.accept(Number.parseInt(records[0]!.slice(2), 10))
  }
  assert.deepEqual(responses.slice(0, 2), ['0@0#1 0@1#1 0@2#1', '0@0#2 0@1#2 0@2#2'])
  assert.deepEqual(responses.slice(2).sort(), ['0@0#3', '0@1#3', '0@1#4', '0@2#3'])
  await until(async () => (await queueOf('poison.dead')).readyCount === 1, 'the dead letter')
  await until(async () => (await queueOf('poison')).takenCount === 0, 'the end of the last attempt')
  assert.equal((await queueOf('poison')).readyCount, 0)
})

test('records of separate fetches that are lost together are not dead-lettered', OPTIONS, async (t) => {
  const gone = await begin(t, 'separate', [2])
  for (const offset of [0, 1]) assert.deepEqual(await gone.fetch({ maxRecords: 1 }), [`0@${offset}#1`])
  gone.client[Symbol.dispose]()
  const member = await openMember(t, 'separate')
  for (const offset of [0, 1]) {
    assert.deepEqual(await member.fetch(), [`0@${offset}#1`])
    await member.accept(offset)
  }
})

test('records of a member that closes its session are not isolated', OPTIONS, async (t) => {
  let member = await begin(t, 'clean', [2], 3)
  for (const count of [1, 2, 3]) {
    assert.deepEqual(await member.fetch(), [`0@0#${count}`, `0@1#${count}`])
    await member.close()
    member.client[Symbol.dispose]()
    member = await openMember(t, 'clean')
  }
  await until(async () => (await queueOf('clean.dead')).readyCount === 2, 'the dead letters')
})

test('no record is locked while its response waits for memory', OPTIONS, async (t) => {
  const member = await begin(t, 'starved', [3])
  assert.deepEqual(await member.fetch({ maxRecords: 1 }), ['0@0#1'])
  const stalled = await connect(t)
  await createTopic(stalled, 'large', [0])
  await write(stalled, 'large', 0, dataBatch({ baseOffset: 0, valueBytes: 24 * MIB }))
  stalled.socket.pause()
  const topics = [{ topic: 'large', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: MIB }] }]
  stalled.call(Fetch, 12, { maxBytes: MIB, topics }).catch(() => undefined)
  await until(() => broker.broker.fetchMemory.usedBytes > 4 * MIB, 'the exhaustion of the memory')
  const fetching = member.fetch()
  await until(() => broker.broker.fetchMemory.waitingCount > 0, 'the wait for memory')
  await until(async () => (await queueOf('starved')).takenCount === 1, 'the return of the unsent records')
  stalled[Symbol.dispose]()
  assert.deepEqual(await fetching, ['0@1#1', '0@2#1'])
})

test('records that were deleted after the coordinator read them are skipped', OPTIONS, async (t) => {
  const member = await begin(t, 'deleted', [4])
  assert.deepEqual(await member.fetch({ maxRecords: 1 }), ['0@0#1'])
  const topics = [{ name: 'deleted', partitions: [{ partitionIndex: 0, offset: 3 }] }]
  await member.client.call(DeleteRecords, 2, { topics, timeoutMs: 10_000 })
  assert.deepEqual(await member.fetch(), ['0@3#1'])
})

test('a start offset creates the group, and survives a restart', OPTIONS, async (t) => {
  const client = await connect(t)
  await createTopic(client, 'started', [3])
  const deleted = await client.call(DeleteShareGroupOffsets, 0, { groupId: 'started', topics: [] })
  assert.notEqual(deleted.errorCode, 0)
  assert.deepEqual(await startAt(client, 'started', [2, 0]), [0, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION])
  await broker.restart()
  const again = await connect(t)
  const join = { groupId: 'started', memberId: 'm', subscribedTopicNames: ['started'] }
  await until(async () => (await again.call(ShareGroupHeartbeat, 1, join)).errorCode === 0, 'the join')
  assert.deepEqual(await (await openMember(t, 'started')).fetch(), ['0@2#1'])
})
