/** `update`, and the warnings about keys that expire, are misplaced, or have lost their history. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { createClient, jsonSerde, SILENT_LOGGER, STRING_SERDE } from '@stratalog/client'
import { createKeyStore, createProducer } from '@stratalog/producer'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { runCommand } from '../run-command.ts'
import { INDEXED } from './key-fixture.ts'

const site = await startBackupCluster()
const codes: string[] = []
const logger = { ...SILENT_LOGGER, warn: (details: object) => void codes.push((details as { code: string }).code) }
const client = createClient({ bootstrap: site.bootstrap, logger })
const store = createKeyStore(client, { valueSerde: jsonSerde<number>() })
after(async () => {
  await client.close()
  await site[Symbol.asyncDispose]()
})

async function create(name: string, configs: Record<string, string> = { 'retention.ms': '-1' }): Promise<void> {
  await site.client.admin.createTopic({ name, partitionCount: 1, configs: { ...INDEXED, ...configs } })
}

async function warningsOf(command: string): Promise<string> {
  return (await runCommand(command.split(' '), { bootstrap: site.bootstrap })).stderr
}

test('concurrent updates lose nothing, and have few conflicts', async () => {
  await create('counters')
  await using other = createKeyStore(client, { valueSerde: jsonSerde<number>() })
  let callCount = 0
  const increment = (count: number | null): number => {
    callCount++
    return (count ?? 0) + 1
  }
  await Promise.all(Array.from({ length: 200 }, (_, n) => [store, other][n % 2]!.update('counters', 'a', increment)))
  assert.equal((await store.get('counters', 'a'))?.value, 200)
  assert.ok(callCount < 400, `${callCount} calls`)
})

test('an update keeps, deletes, fails and times out without blocking its key', async () => {
  await create('values')
  const written = await store.update('values', 'a', () => 1)
  assert.deepEqual(await store.update('values', 'a', async () => undefined), written)
  await assert.rejects(
    store.update('values', 'a', () => assert.fail('refused')),
    /refused/,
  )
  const never = (): Promise<number> => new Promise(() => {})
  await assert.rejects(store.update('values', 'a', never, { timeoutMs: 200 }), { code: 'REQUEST_TIMED_OUT' })
  assert.deepEqual(await store.update('values', 'a', () => null), { value: null, version: 'absent' })
})

test('an update that changes its argument and returns nothing reports the stored value', async () => {
  await create('lists')
  await using lists = createKeyStore(client, { valueSerde: jsonSerde<number[]>() })
  const written = await lists.update('lists', 'a', () => [1])
  assert.deepEqual(await lists.update('lists', 'a', (list) => void list!.push(2)), written)
})

test('an update does not round a decimal that it has only read', async () => {
  await create('amounts')
  await using texts = createKeyStore(client, { valueSerde: STRING_SERDE })
  await using amounts = createKeyStore(client, { valueSerde: jsonSerde<Record<string, number>>() })
  await texts.append('amounts', 'a', [{ value: '{"n":1,"amount":12345678901234567.89,"rate":0.10000000000000001}' }])
  await assert.rejects(
    amounts.update('amounts', 'a', (value) => ({ ...value, n: 2 })),
    {
      code: 'SERIALIZATION_FAILED',
      message: /12345678901234567\.89/,
    },
  )
  const { value } = await amounts.update('amounts', 'a', (stored) => ({ ...stored, amount: 5 }))
  assert.deepEqual(value, { n: 1, amount: 5, rate: 0.1 })
})

test('a history that another replica has compacted says so', async () => {
  await create('states', { 'cleanup.policy': 'compact', 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0' })
  await store.append('states', 'ann', [{ value: 1 }, { value: 2 }])
  await until(async () => {
    await store.append('states', 'filler', [{ value: 0 }])
    return (await Array.fromAsync(store.history('states', 'ann', { onIncomplete: 'ignore' }))).length === 1
  }, 'compaction')
  await site.run(['topic', 'alter', 'states', '--set', 'cleanup.policy=delete', '--set', 'retention.ms=-1'])
  using backup = new TemporaryDirectory()
  await site.run(['backup', backup.path, '--topic', 'states'])
  await site.run(['topic', 'delete', 'states', '--yes'])
  await site.run(['restore', backup.path, '--topic', 'states'])
  await assert.rejects(Array.fromAsync(store.history('states', 'ann', { onIncomplete: 'fail' })), {
    code: 'OFFSET_OUT_OF_RANGE',
  })
})

test('a history that retention has cut says so', async () => {
  await create('events')
  for (const value of [1000, -5]) await store.append('events', 'ann', [{ value }])
  const [first, second] = await Array.fromAsync(store.history('events', 'ann', { onIncomplete: 'fail' }))
  await client.admin.deleteRecords({ topic: 'events', partition: 0, beforeOffset: second!.version })
  const read = (options: object): Promise<unknown> => Array.fromAsync(store.history('events', 'ann', options))
  await assert.rejects(read({ fromVersion: first!.version }), { code: 'OFFSET_OUT_OF_RANGE' })
  codes.length = 0
  for (const options of [{ fromVersion: second!.version }, { onIncomplete: 'ignore' }, { onIncomplete: 'warn' }])
    await read(options)
  assert.deepEqual(codes, ['HISTORY_INCOMPLETE'])
  await site.run(['key', 'history', 'events', 'ann', '--allow-incomplete'])
  await assert.rejects(site.run(['key', 'history', 'events', 'ann']), /OFFSET_OUT_OF_RANGE/)
  const url = `http://${site.bootstrap}/v1/topics/events/key/history?key=ann`
  assert.deepEqual([(await fetch(url)).ok, (await fetch(`${url}&allowIncomplete=true`)).ok], [false, true])
})

test('no retention is inherited, and a chosen one is kept closely', async () => {
  await client.admin.createTopic({ name: 'inherited', configs: { 'key.index': 'true' } })
  const described = await client.admin.describeTopicConfig('inherited')
  assert.equal(described.find(({ key }) => key === 'retention.ms')?.value, '-1')
  await create('requests', { 'retention.ms': '3600000' })
  for (let count = 0; count < 8; count++) {
    await store.append('requests', `request ${count}`, [{ value: 1 }])
    site.passTime(600_000)
  }
  await until(async () => (await store.get('requests', 'request 0')) === null, 'the expiry')
  assert.notEqual(await store.get('requests', 'request 7'), null)
})

test('enabling the index warns, and deleting misplaced keys needs --force', async () => {
  await client.admin.createTopic({ name: 'orders', partitionCount: 2 })
  const producer = createProducer(client)
  for (const partition of [0, 1]) await producer.send({ topic: 'orders', partition, key: 'a', value: '1' })
  assert.match(await warningsOf('topic alter orders --set key.index=true'), /murmur2_random/)
  await until(async () => (await store.describeIndex('orders')).some(({ state }) => state === 'misplaced'), 'the index')
  const deletion = 'topic delete-records orders --partition 0 --before end --yes'
  const { status, stderr } = await runCommand(deletion.split(' '), { bootstrap: site.bootstrap })
  assert.notEqual(status, 0)
  assert.match(stderr, /older value.*\nhint: .*--force/)
  assert.equal(await warningsOf(`${deletion} --force`), '')
})
