/** Tests broker-side schema validation through each way of writing, and how subjects relate to their topics. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { KafkaWireClient, requestHttp, startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { kafkaErrorName, Metadata, Produce } from '@stratalog/kafka'
import { createProducer } from '@stratalog/producer'
import { FetchService, QueuesService, StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { schemaPrefix } from '@stratalog/registry'
import { until } from '@stratalog/test-support'

const ORDER = JSON.stringify({
  type: 'object',
  properties: { total: { type: 'number', minimum: 0 } },
  required: ['total'],
})

let cluster: TestCluster
let client: Client

before(async () => {
  cluster = await startTestCluster({ settings: { 'schema.registry.bytes.max': 256 * 1024 } })
  client = createClient({ bootstrap: cluster.bootstrap })
})
after(async () => {
  await client.close()
  await cluster.close()
})

/** Creates a topic and its subject, and returns the schema's id. */
async function createTopic(name: string, configs: Record<string, string>, schema = ORDER): Promise<number> {
  await client.admin.createTopic({ name, partitionCount: 1, configs })
  return await client.schemas.register(`${name}-value`, { schemaType: 'JSON', schema })
}

function framed(id: number, value: unknown): Buffer {
  return Buffer.concat([schemaPrefix(id, undefined), Buffer.from(JSON.stringify(value))])
}

/** Sends the values together, and returns `ok` or the error's message for each. */
async function outcomesOf(topic: string, values: readonly (Buffer | string | null)[], options = {}): Promise<string[]> {
  await using producer = createProducer(client, options)
  const describe = (error: unknown): string =>
    error instanceof StratalogError ? `${error.code}: ${error.message}` : 'bug'
  return await Promise.all(values.map((value) => producer.send({ topic, value }).then(() => 'ok', describe)))
}

async function storedValues(topic: string): Promise<string[]> {
  const { partitions } = await client.call(FetchService.fetchRecords, {
    partitions: [{ topic, partition: 0, offset: 0 }],
    maxRecords: 10_000,
  })
  return (partitions[0]!.records ?? []).map(({ value }) =>
    Buffer.from(value ?? [])
      .subarray(5)
      .toString(),
  )
}

test('mode id accepts only the ids of the subject, and does not read the payload', async () => {
  const id = await createTopic('by-id', { 'schema.validation': 'id' })
  const otherId = await client.schemas.register('elsewhere', { schema: '"string"' })
  const outcomes = await outcomesOf('by-id', [
    framed(id, 'anything'),
    null,
    'plain',
    framed(otherId, 1),
    framed(9999, 1),
  ])
  assert.deepEqual(outcomes.slice(0, 2), ['ok', 'ok'])
  assert.match(outcomes[2]!, /^INVALID_RECORD: .*the value has no schema id/)
  assert.match(outcomes[3]!, new RegExp(`schema ${otherId}, which is not a version of subject 'by-id-value'`))
  assert.match(outcomes[4]!, /schema 9999/)
})

test('only the invalid records of a batch fail, and the others are written once and in order', async () => {
  for (const options of [{}, { compression: 'zstd' }, { idempotent: false }]) {
    const topic = `mixed-${Object.keys(options)}`
    const id = await createTopic(topic, { 'schema.validation': 'full' })
    const totals = Array.from({ length: 700 }, (_, index) => (index % 3 === 1 ? -index : index))
    const outcomes = await outcomesOf(
      topic,
      totals.map((total) => framed(id, { total })),
      options,
    )
    for (const [index, total] of totals.entries()) {
      assert.match(
        outcomes[index]!,
        total >= 0 ? /^ok$/ : new RegExp(`^INVALID_RECORD: .*field total: .* got ${total}$`),
      )
    }
    const stored = (await storedValues(topic)).map((text) => JSON.parse(text).total)
    // Without idempotence, a batch in flight may overtake a retried one.
    if ('idempotent' in options) stored.sort((a, b) => a - b)
    assert.deepEqual(
      stored,
      totals.filter((total) => total >= 0),
    )
  }
})

test('a Kafka produce response reports the record index and the field, also for keys and ids in headers', async () => {
  const id = await createTopic('kafka', { 'schema.validation': 'full', 'schema.key.validation': 'id' })
  const { guid } = await client.schemas.version('kafka-value')
  using first = await KafkaWireClient.connect(cluster.brokers[0]!.bootstrap)
  let leaderId = -1
  await until(async () => {
    leaderId =
      (await first.call(Metadata, 12, { topics: [{ name: 'kafka' }] })).topics[0]!.partitions[0]?.leaderId ?? -1
    return leaderId > 0
  }, 'a leader')
  using leader = await KafkaWireClient.connect(cluster.brokers[leaderId - 1]!.bootstrap)
  const builder = new RecordBatchBuilder({ codec: 'gzip' })
  const headers = [{ key: '__value_schema_id', value: schemaPrefix(guid!, undefined) }]
  builder.append({ value: '{"total":1}', headers })
  builder.append({ value: '{}', headers })
  builder.append({ key: 'plain', value: framed(id, { total: 1 }) })
  const topicData = [{ name: 'kafka', partitionData: [{ index: 0, records: builder.buildSync() }] }]
  const { responses } = await leader.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  const { errorCode, recordErrors } = responses[0]!.partitionResponses[0]!
  assert.equal(kafkaErrorName(errorCode), 'INVALID_RECORD')
  assert.deepEqual(
    recordErrors.map(({ batchIndex }) => batchIndex),
    [1, 2],
  )
  assert.match(recordErrors[0]!.batchIndexErrorMessage!, /field total/)
  assert.match(recordErrors[1]!.batchIndexErrorMessage!, /the key has no schema id/)
  assert.deepEqual(await storedValues('kafka'), [])
})

test('HTTP writes and delayed jobs are validated', async () => {
  const id = await createTopic('other-paths', { 'schema.validation': 'full' })
  const records = [1, -1].map((total) => ({ valueBase64: framed(id, { total }).toString('base64') }))
  for (const { bootstrap } of cluster.brokers) {
    const { status, json } = await requestHttp(bootstrap, '/v1/topics/other-paths/records', {
      method: 'POST',
      body: { records },
    })
    const [valid, invalid] = (json!['records'] as { error: { message: string } }[]).map(({ error }) => error.message)
    assert.equal(status, 400)
    assert.match(valid!, /^the record was not written, because another record/)
    assert.match(invalid!, /^the record violates .* field total/)
  }
  const delay = (total: number) =>
    client.call(QueuesService.delayJobs, { queue: 'other-paths', jobs: [{ value: framed(id, { total }), delayMs: 1 }] })
  await assert.rejects(delay(-1), { code: 'INVALID_RECORD', message: /field total/ })
  await delay(7)
  await until(async () => (await storedValues('other-paths')).includes('{"total":7}'), 'the delayed job')
})

test('a subject outlives its topic, and a deleted version stops being accepted', async () => {
  const configs = { 'schema.validation': 'id' }
  const id = await createTopic('recreated', configs)
  await client.admin.deleteTopic('recreated')
  await client.admin.createTopic({ name: 'recreated', partitionCount: 1, configs })
  assert.deepEqual(await outcomesOf('recreated', [framed(id, 1)]), ['ok'])
  await client.schemas.deleteSubject('recreated-value')
  await until(async () => (await outcomesOf('recreated', [framed(id, 1)]))[0] !== 'ok', 'the rejection')
  assert.equal((await client.schemas.schema(id)).schemaType, 'JSON')
  await client.admin.alterTopicConfig('recreated', { set: { 'schema.validation': 'off' } })
  await until(async () => (await outcomesOf('recreated', ['plain']))[0] === 'ok', 'the new setting')
})

test('rejected records and the size of the registry are in the metrics', async () => {
  const pages = await Promise.all(cluster.brokers.map(({ bootstrap }) => requestHttp(bootstrap, '/metrics')))
  const text = pages.map((page) => page.text).join('')
  assert.match(text, /^stratalog_schema_validation_rejected_records_total [1-9]/m)
  assert.match(text, /^stratalog_schema_registry_bytes [1-9]/m)
  assert.match(text, /^stratalog_schema_registry_bytes_max 262144/m)
})

test('a full registry rejects new schemas until others are deleted permanently', async () => {
  const large = (doc: string) => ({ schema: JSON.stringify({ type: 'string', note: doc.repeat(150_000) }) })
  const id = await client.schemas.register('first', large('a'))
  const expected = { code: 'SCHEMA_REQUEST_REJECTED', message: /schema\.registry\.bytes\.max is 262144/ }
  await assert.rejects(client.schemas.register('second', large('b')), expected)
  assert.equal(await client.schemas.register('first', large('a')), id)
  await client.schemas.deleteSubject('first')
  await client.schemas.deleteSubject('first', { permanent: true })
  assert.equal(await client.schemas.register('second', large('b')), id + 1)
})
