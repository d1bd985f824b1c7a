/** `stratalog replay --into`: settings, subjects, the state of keys, catching up, and copies into another cluster. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { clusterSource, replay, topicCopy, watch } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

type Broker = Awaited<ReturnType<typeof startTestBroker>>
type Row = readonly [key: string, value: string | Buffer | null, partition?: number, timestamp?: number]

let broker: Broker
let client: Client

before(async () => {
  broker = await startTestBroker({})
  client = createClient({ bootstrap: broker.bootstrap })
})
after(async () => {
  await client.close()
  await broker[Symbol.asyncDispose]()
})

async function run(args: string, status = 0, target = broker): Promise<string> {
  const result = await runCommand(args.split(' '), { bootstrap: target.bootstrap })
  assert.equal(result.status, status, result.stderr)
  return status === 0 ? String(result.stdout) : result.stderr
}

async function send(topic: string, rows: readonly Row[]): Promise<void> {
  await using producer = createProducer(client)
  await producer.sendBatch(
    rows.map(([key, value, partition, timestamp]) => ({ topic, key, value, partition, timestamp })),
  )
}

async function read(args: string, target = broker): Promise<string[]> {
  const lines = (await run(`replay ${args} --quiet`, 0, target)).split('\n').filter(Boolean)
  return lines.map((line) => JSON.parse(line)).map(({ key, value }) => `${key}=${JSON.stringify(value)}`)
}

function avro(...names: string[]): { schema: string } {
  return {
    schema: JSON.stringify({ type: 'record', name: 'Payment', fields: names.map((name) => ({ name, type: 'int' })) }),
  }
}

test('a copy gets the settings and subjects, but no table and no more in-sync replicas than it has', async () => {
  using tables = new TemporaryDirectory()
  const kept = { 'cleanup.policy': 'compact', 'key.index': 'true', 'retention.ms': '86400000' }
  await client.admin.createTopic({ name: 'customers', partitionCount: 2, configs: kept })
  await send('customers', [['a', 'written before the validation']])
  const id = await client.schemas.register('customers-value', avro('n'))
  const later = { 'schema.validation': 'id', 'message.timestamp.type': 'LogAppendTime' }
  await client.admin.alterTopicConfig('customers', {
    set: { ...later, 'min.insync.replicas': '2', 'table.location': tables.path },
  })
  await run('replay customers --into customers-8 --partitions 8')
  const own = (await client.admin.describeTopicConfig('customers-8')).filter(({ source }) => source === 'topic')
  assert.deepEqual(Object.fromEntries(own.map(({ key, value }) => [key, value])), {
    ...kept,
    ...later,
    'min.insync.replicas': '1',
  })
  assert.equal((await client.schemas.version('customers-8-value')).id, id)
  assert.deepEqual(await read('customers-8'), await read('customers'))
  assert.match(await run('replay customers --into customers-8 --partitions 4', 2), /already has 8 partitions/)
})

test('a key with records in several partitions keeps its order, and an append catches up', async () => {
  using state = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'moved', partitionCount: 2 })
  await send('moved', [
    ['k', '1', 1, 1000],
    ['k', '2', 0, 2000],
    ['k', '3', 1, 3000],
  ])
  const copy = `replay moved --into moved-3 --partitions 3 --checkpoint ${state.path} --append`
  await run(copy)
  await run(copy)
  await send('moved', [
    ['k', '4', 1, 4000],
    ['k', null, 0, 5000],
  ])
  await run(copy)
  assert.deepEqual(await read('moved-3'), ['k="1"', 'k="2"', 'k="3"', 'k="4"', 'k=null'])
  await send('moved-3', [['k', 'from a producer that has switched']])
  await send('moved', [['k', 'outdated', 0]])
  assert.match(await run(copy, 2), /CHECKPOINT_MISMATCH/)
})

test('a topic that has grown is copied with its keys together, unless it has lost records', async () => {
  await client.admin.createTopic({ name: 'grown', partitionCount: 2, configs: { 'keys.moved': 'true' } })
  await send('grown', [
    ['k', 'old', 0, 1000],
    ['k', null, 1, 2000],
  ])
  await run('replay grown --into whole --partitions 2')
  assert.equal((await client.metadata.topic('whole')).configs['keys.moved'], undefined)
  await run('topic delete-records grown --partition 1 --before end --yes')
  assert.match(
    await run('replay grown --into revived --partitions 2', 1),
    /grown-1 has lost records.*\nhint: .*--skip-deleted/,
  )
})

/** Deletes a key of partition 0, and waits until compaction has removed its tombstone. */
async function loseTombstone(topic: string, key: string): Promise<void> {
  await send(topic, [[key, null, 0]])
  const set = { 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0', 'delete.retention.ms': '0' }
  await client.admin.alterTopicConfig(topic, { set })
  await until(async () => {
    await send(topic, [['filler', '1', 0]])
    return !(await read(topic)).includes(`${key}=null`)
  }, 'the tombstone is removed')
}

for (const topic of ['moved-keys', 'key-schemas']) {
  test(`lost tombstones fail the readers and copies of a topic with ${topic}`, async () => {
    await client.admin.createTopic({ name: topic, partitionCount: 2, configs: { 'cleanup.policy': 'compact' } })
    await send(topic, [['k', 'old', 1]])
    await loseTombstone(topic, 'k')
    if (topic === 'moved-keys') await client.admin.alterTopicConfig(topic, { set: { 'keys.moved': 'true' } })
    else for (const schema of [avro('id', 'n'), avro('id')]) await client.schemas.register(`${topic}-key`, schema)
    await assert.rejects(watch(client, topic), { code: 'INVALID_PARTITIONS' })
    assert.match(await run(`sql from"${topic}" --latest`, 6), /deleted keys/)
    assert.match(await run(`replay ${topic} --into ${topic}-2`, 1), /has lost records/)
    await run(`replay ${topic} --into ${topic}-3 --skip-deleted`)
  })
}

test('an append fails if tombstones were removed before it read them', async () => {
  using directory = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'erased', partitionCount: 1, configs: { 'cleanup.policy': 'compact' } })
  await send('erased', [['k', 'old']])
  const appends = [`--out ${directory.join('files')}`, `--into erased-2 --checkpoint ${directory.join('copy')}`]
  for (const target of appends) await run(`replay erased ${target} --append`)
  await loseTombstone('erased', 'k')
  for (const target of appends) {
    for (const _ of [1, 2]) assert.match(await run(`replay erased ${target} --append`, 1), /has lost records/)
    await run(`replay erased ${target} --append --skip-deleted`)
  }
})

test('a start time makes no superseded value current', async () => {
  await client.admin.createTopic({ name: 'late', partitionCount: 1, configs: { 'cleanup.policy': 'compact' } })
  await send('late', [
    ['a', '1', 0, 1_700_200_000_000],
    ['a', '2', 0, 1_700_000_000_000],
    ['b', '1', 0, 1_700_000_000_000],
  ])
  for (const option of ['--from', '--after']) {
    await run(`replay late ${option} @1700100000000 --into late${option}`)
    assert.deepEqual(await read(`late${option}`), ['a="1"', 'a=null'])
  }
})

test('a watch has one entry for the spellings of a JSON key', async () => {
  await client.admin.createTopic({ name: 'spelled', partitionCount: 1 })
  await send(
    'spelled',
    ['{"a": 1.0}', '{"a":1}', '2.0', '2'].map((key) => [key, key]),
  )
  await using keys = await watch(client, 'spelled')
  assert.deepEqual([keys.size, String(keys.get('{"a": 1.0}'))], [3, '{"a":1}'])
})

test('an append finishes an interrupted copy first, and leaves the producer open', async () => {
  using state = new TemporaryDirectory()
  for (const name of ['long', 'long-copy']) await client.admin.createTopic({ name, partitionCount: 3 })
  for (let n = 0; n < 12; n++) await send('long', [[`k${n % 5}`, String(n), n % 3, 1000 + n]])
  await using producer = createProducer(client)
  const source = clusterSource(client)
  const copy = (sendCountMax: number): Promise<unknown> => {
    const sendBatch: typeof producer.sendBatch = async (records) => {
      const results = await producer.sendBatch(records)
      if (--sendCountMax === 0) throw new Error('interrupted')
      return results
    }
    const sink = topicCopy({ producer: { sendBatch }, topic: 'long-copy', destination: source, partitioning: 'key' })
    return replay({
      source,
      plan: { topics: ['long'], splitBytes: 150 },
      sink,
      checkpointDir: state.path,
      append: true,
    })
  }
  await assert.rejects(copy(2), /interrupted/)
  await send('long', [['k0', '12', 0, 2000]])
  await copy(-1)
  const copied = await read('long-copy')
  assert.deepEqual(copied.toSorted(), (await read('long')).sort())
  assert.deepEqual(
    copied.filter((row) => row.startsWith('k0')),
    ['k0="0"', 'k0="5"', 'k0="10"', 'k0="12"'],
  )
})

test('a filter makes no old value current, also across appends', async () => {
  using state = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'profiles', partitionCount: 1, configs: { 'cleanup.policy': 'compact' } })
  await send('profiles', [
    ['ann', '{"n":1}'],
    ['bob', '{"n":1}'],
    ['eve', '{"n":2}'],
    ['ann', null],
  ])
  const copy = `replay profiles --where n=1 --into ones --checkpoint ${state.path} --append`
  await run(copy)
  await send('profiles', [['bob', '{"n":2}']])
  await run(copy)
  assert.deepEqual((await read('ones')).slice(2), ['ann=null', 'bob=null'])
})

test('a copy into another cluster brings its schemas, or fails before it writes a record', async () => {
  using backup = new TemporaryDirectory()
  await client.admin.createTopic({ name: 'payments', partitionCount: 1 })
  await client.schemas.register('money', { schema: '{"type":"enum","name":"Unit","symbols":["cent"]}' })
  const references = [{ name: 'Unit', subject: 'money', version: 1 }]
  const fields = [
    { name: 'account', type: 'int' },
    { name: 'unit', type: 'Unit' },
  ]
  const id = await client.schemas.register('payments-value', {
    schema: JSON.stringify({ type: 'record', name: 'Payment', fields }),
    references,
  })
  const otherId = await client.schemas.register('com.example.Refund', avro('cents'))
  await send('payments', [
    ['a', Buffer.of(0, 0, 0, 0, id, 14, 0)],
    ['b', Buffer.of(0, 0, 0, 0, otherId, 2)],
  ])
  await run(`backup ${backup.path} --topic payments`)
  for (const source of [backup.path, broker.dataDir]) {
    await using empty = await startTestBroker({})
    await run(`replay payments --data ${source} --into payments`, 0, empty)
    assert.deepEqual(await read('payments', empty), ['a={"account":7,"unit":"cent"}', 'b={"cents":1}'])
  }
  await using used = await startTestBroker({})
  await using usedClient = createClient({ bootstrap: used.bootstrap })
  for (let n = 1; n <= id; n++) await usedClient.schemas.register(`other-${n}`, avro('cents', `field${n}`))
  const copy = `replay payments --data ${backup.path} --into payments`
  assert.match(await run(copy, 1, used), /another schema with the id.*\nhint: .*--no-decode/)
  assert.deepEqual(await read('payments', used), [])
  await run(`${copy} --no-decode`, 0, used)
})
