/** Upsert tables against a real broker whose log loses records. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { openStore } from '@stratalog/bucket'
import { type Client, createClient } from '@stratalog/client'
import { parseTableLocation } from '@stratalog/iceberg'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { createConsumer, runTableWriter, type TableEvent } from '../../index.ts'
import { adoptTable } from '../writer/adopt-table.ts'
import { readTable } from './read-table.ts'

const directory = new TemporaryDirectory()
const events: TableEvent[] = []
let broker: TestBroker
let client: Client

before(async () => {
  broker = await startTestBroker({ settings: { 'log.cleaner.backoff.ms': 100 } })
  client = createClient({ bootstrap: broker.bootstrap })
})

after(async () => {
  await client.close()
  await broker.close()
  directory[Symbol.dispose]()
})

async function createTopic(name: string, more: Record<string, string> = {}): Promise<void> {
  const configs = { 'table.location': directory.join(name), 'table.mode': 'upsert', ...more }
  await client.admin.createTopic({ name, partitionCount: 1, replicationFactor: 1, configs })
}

async function send(topic: string, values: Record<string, object | null>): Promise<void> {
  await using producer = createProducer({ bootstrap: broker.bootstrap })
  for (const [key, value] of Object.entries(values))
    await producer.send({ topic, key, value: value && JSON.stringify(value) })
}

/** Brings the table up to date, and returns its rows. */
async function written(topic: string): Promise<string[]> {
  await runTableWriter(client, {
    topics: [topic],
    once: true,
    onIncomplete: 'ignore',
    parallelism: 1,
    onEvent: (event) => events.push(event),
  })
  const { bucket, url } = parseTableLocation(directory.join(topic))
  return (await readTable({ store: openStore(bucket), url })).map((row) => `${row['_key']}=${row['n']}`).sort()
}

test('a missed tombstone deletes its row, but rows that retention has removed from the log stay', async () => {
  await createTopic('missed', {
    'cleanup.policy': 'compact,delete',
    'delete.retention.ms': '0',
    'max.compaction.lag.ms': '100',
    'min.cleanable.dirty.ratio': '0.01',
  })
  await send('missed', { old: { n: 1 } })
  await written('missed')
  await client.admin.deleteRecords({ topic: 'missed', partition: 0, beforeOffset: null })
  await send('missed', { gone: { n: 2 }, kept: { n: 3 } })
  await written('missed')
  await send('missed', { gone: null })
  await until(async () => {
    await send('missed', { other: { n: 4 } })
    await using consumer = createConsumer(client)
    for await (const { key } of await consumer.assign({ topics: ['missed'], from: 'earliest', until: 'end' })) {
      if (String(key) === 'gone') return false
    }
    return true
  }, 'compaction has removed the tombstone')
  assert.deepEqual(await written('missed'), ['kept=3', 'old=1', 'other=4'])
})

test('aborted records change nothing, and those of an adopted topic replace rows with later offsets', async () => {
  await createTopic('adopted')
  await send('adopted', { a: { n: 1 }, b: { n: 1 }, c: { n: 1 } })
  await using producer = createProducer(client)
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send({ topic: 'adopted', key: 'a', value: null })
    throw new Error('aborted')
  })
  await assert.rejects(aborted, /aborted/)
  assert.deepEqual(await written('adopted'), ['a=1', 'b=1', 'c=1'])
  await client.admin.deleteTopic('adopted')
  await createTopic('adopted')
  await send('adopted', { c: { n: 2 }, b: null })
  await adoptTable(client, 'adopted', 'start')
  assert.deepEqual(await written('adopted'), ['a=1', 'c=2'])
})

test('an unchanged value that follows a lost update makes the table diverge', async () => {
  await createTopic('lost', { 'table.envelope': 'debezium' })
  await send('lost', { a: { op: 'c', after: { n: 'first' } } })
  await written('lost')
  await send('lost', { a: { op: 'u', after: { n: 'second' } } })
  await client.admin.deleteRecords({ topic: 'lost', partition: 0, beforeOffset: null })
  await send('lost', { a: { op: 'u', after: { n: '__debezium_unavailable_value' } } })
  assert.deepEqual(await written('lost'), ['a=first'])
  assert.ok(events.some((event) => event.type === 'diverged' && event.topic === 'lost'))
  await assert.rejects(runTableWriter(client, { topics: ['lost'], once: true, parallelism: 1 }), /has diverged/)
})
