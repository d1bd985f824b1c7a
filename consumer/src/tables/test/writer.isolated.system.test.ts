/** Table writers with worker threads, against a real broker, a directory and an S3 server. */
import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { openStore } from '@stratalog/bucket'
import { S3_TEST_ENV, type S3TestServer, startS3TestServer } from '@stratalog/bucket/testing'
import { type Client, createClient } from '@stratalog/client'
import { checkLocation, loadHead, parseTableLocation, type TableStorage } from '@stratalog/iceberg'
import { createProducer, type Producer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { runTableWriter, type TableEvent } from '../../index.ts'
import { adoptTable } from '../writer/adopt-table.ts'
import { readTable } from './read-table.ts'

interface Sender {
  send(record: { topic: string; partition: number; value: string }): Promise<unknown>
}

let broker: TestBroker
let s3: S3TestServer
let client: Client
let producer: Producer
let directory: string

before(async () => {
  Object.assign(process.env, S3_TEST_ENV)
  directory = mkdtempSync(join(tmpdir(), 'stratalog-tables-'))
  ;[broker, s3] = await Promise.all([startTestBroker(), startS3TestServer()])
  client = createClient({ bootstrap: broker.bootstrap })
  producer = createProducer(client)
})

after(async () => {
  await producer.close()
  await client.close()
  await Promise.all([broker.close(), s3.close()])
  rmSync(directory, { recursive: true, force: true })
})

interface TestTable extends TableStorage {
  /** The field `n` of the rows, sorted. */
  numbers(): Promise<number[]>
}

async function createTable(name: string, location = join(directory, name)): Promise<TestTable> {
  const configs = { 'table.location': location, 'table.commit.interval.ms': 100 }
  await client.admin.createTopic({ name, partitionCount: 2, replicationFactor: 1, configs })
  const { bucket, url } = parseTableLocation(location)
  const storage = { store: openStore(bucket), url }
  const numbers = async (): Promise<number[]> =>
    (await readTable(storage)).map((row) => Number(row['n'])).sort((a, b) => a - b)
  return { ...storage, numbers }
}

async function send(topic: string, numbers: readonly number[], sender: Sender = producer): Promise<void> {
  await Promise.all(numbers.map((n) => sender.send({ topic, partition: n % 2, value: JSON.stringify({ n }) })))
}

function runOnce(...topics: string[]): Promise<void> {
  return runTableWriter(client, { topics, once: true, parallelism: 1 })
}

function startWriter(name: string, topics: readonly string[]): AsyncDisposable & { readonly events: TableEvent[] } {
  const controller = new AbortController()
  const events: TableEvent[] = []
  const onEvent = (event: TableEvent): void => void events.push(event)
  const running = runTableWriter(client, { name, topics, parallelism: 1, onEvent, signal: controller.signal })
  return {
    events,
    [Symbol.asyncDispose]() {
      controller.abort()
      return running
    },
  }
}

function untilNumbers(table: TestTable, expected: readonly number[]): Promise<void> {
  return until(async () => String(await table.numbers()) === String(expected), `the rows ${expected}`)
}

test('other users cannot read a table, also an idle one of an earlier release', {
  skip: process.platform === 'win32' && 'no modes',
}, async () => {
  await createTable('private')
  const location = join(directory, 'private')
  await send('private', [1, 2])
  await runOnce('private')
  assert.equal(statSync(location).mode & 0o007, 0)
  chmodSync(location, 0o755)
  await runOnce('private')
  assert.equal(statSync(location).mode & 0o007, 0)
})

test('a table is backfilled and kept current, with committed records only, also of new partitions', async () => {
  const table = await createTable('live')
  await send('live', [0, 1])
  const aborted = producer.transaction(async (tx) => {
    await send('live', [100, 101], tx)
    throw new Error('aborted')
  })
  await assert.rejects(aborted, /aborted/)
  await using writer = startWriter('live', ['live'])
  await untilNumbers(table, [0, 1])
  await producer.transaction((tx) => send('live', [2, 3], tx))
  await client.admin.addPartitions('live', 3)
  await producer.send({ topic: 'live', partition: 2, value: '{"n":4}' })
  await broker.restart()
  await send('live', [5])
  await untilNumbers(table, [0, 1, 2, 3, 4, 5])
  assert.ok(!writer.events.some(({ type }) => type === 'gap'))
})

test('writers share the tables, and one takes over when the other leaves', async () => {
  const topics = Array.from({ length: 12 }, (_, index) => `shared-${index}`)
  const tables = await Promise.all(topics.map((topic) => createTable(topic)))
  const ownedBy = ({ events }: { readonly events: readonly TableEvent[] }): number =>
    events.reduce((count, { type }) => count + Number(type === 'started') - Number(type === 'stopped'), 0)
  await using first = startWriter('first', topics)
  await until(() => ownedBy(first) === topics.length)
  {
    await using second = startWriter('second', topics)
    await until(async () => (await client.admin.tables.list({ topics })).every(({ writerCount }) => writerCount === 2))
    const owners = (await client.admin.tables.list({ topics })).map(({ writerName }) => writerName)
    const secondCount = owners.filter((name) => name === 'second').length
    await until(() => ownedBy(second) === secondCount && ownedBy(first) === topics.length - secondCount)
  }
  await Promise.all(topics.map((topic) => send(topic, [7])))
  for (const table of tables) await untilNumbers(table, [7])
})

test('a commit whose response is lost, or that arrives after a later one, adds no duplicates', async () => {
  const table = await createTable('late', s3.urlOf('late'))
  await send('late', [0, 1])
  s3.inject({ type: 'lost-response' }, { kind: 'put', key: 'late/metadata/v2.metadata.json', count: 1 })
  await runOnce('late')
  await send('late', [2])
  const release = Promise.withResolvers<void>()
  const key = `late/metadata/v${(await loadHead(table.store))!.version + 1}.metadata.json`
  s3.inject({ type: 'hold', until: release.promise }, { kind: 'put', key, count: 1 })
  {
    await using _stalled = startWriter('stalled', ['late'])
    await until(() => s3.requests.some((request) => request.kind === 'put' && request.key === key))
  }
  await send('late', [3])
  await runOnce('late')
  release.resolve()
  await send('late', [4])
  await runOnce('late')
  assert.deepEqual(await table.numbers(), [0, 1, 2, 3, 4])
})

test('records that are deleted before they are read are recorded as a gap', async () => {
  const table = await createTable('trimmed')
  await send('trimmed', [0])
  await client.admin.deleteRecords({ topic: 'trimmed', partition: 0, beforeOffset: null })
  await runOnce('trimmed')
  await send('trimmed', [2, 4])
  await client.admin.deleteRecords({ topic: 'trimmed', partition: 0, beforeOffset: null })
  await send('trimmed', [6])
  await runOnce('trimmed')
  assert.deepEqual(await table.numbers(), [6])
  const { gaps, missedCount } = checkLocation(table, (await loadHead(table.store))!)
  assert.deepEqual([gaps.map(({ cause, partition }) => `${cause} ${partition}`), missedCount], [['deleted 0'], 2])
})

test('a re-created topic is reported, its table stays readable, and it can be adopted', async () => {
  const table = await createTable('again')
  await send('again', [0, 2, 4])
  await using writer = startWriter('again', ['again'])
  await untilNumbers(table, [0, 2, 4])
  await assert.rejects(adoptTable(client, 'again', 'start'), { code: 'INVALID_REQUEST' })
  await client.admin.deleteTopic('again')
  await createTable('again')
  await using newProducer = createProducer({ bootstrap: broker.bootstrap })
  await send('again', [6], newProducer)
  await until(() => writer.events.some((event) => event.type === 'failed' && event.error.code === 'TABLE_MISMATCH'))
  await until(async () => (await client.admin.tables.describe('again')).error?.hint.includes('table adopt') === true)
  await assert.rejects(runOnce('again'), { code: 'TABLE_MISMATCH', message: /re-created or restored/ })
  assert.deepEqual(await table.numbers(), [0, 2, 4])
  await adoptTable(client, 'again', 'start')
  await untilNumbers(table, [0, 2, 4, 6])
})

test('a location that is unwritable or has other files fails only its own table, until it is fixed', async () => {
  writeFileSync(join(directory, 'file'), '')
  mkdirSync(join(directory, 'occupied', 'data'), { recursive: true })
  const blocked = await createTable('blocked', join(directory, 'file', 'table'))
  await createTable('occupied')
  const healthy = await createTable('healthy')
  await Promise.all([send('blocked', [1]), send('healthy', [2])])
  await assert.rejects(runOnce('blocked', 'healthy'), { code: 'BUCKET_REQUEST_REJECTED', message: /ENOTDIR/ })
  assert.deepEqual(await healthy.numbers(), [2])
  await assert.rejects(runOnce('occupied'), { code: 'TABLE_MISMATCH', message: /which contains data\// })
  await assert.rejects(runOnce('unknown'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })

  await using writer = startWriter('blocked', ['blocked'])
  await until(() => writer.events.some(({ type }) => type === 'failed'))
  rmSync(join(directory, 'file'))
  await untilNumbers(blocked, [1])
})

test('invalid options are rejected', async () => {
  await assert.rejects(runTableWriter(client, { parallelism: 0 }), { message: /parallelism/ })
  await assert.rejects(runTableWriter(client, { topic: 'a' } as never), { message: /topic/ })
  await assert.rejects(runTableWriter(client, { name: '' }), { message: /name/i })
})
