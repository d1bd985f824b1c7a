/** `stratalog replay` and `consume` with nested and misspelt fields, precise times and binary records, against a real broker. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { clusterSource, type ReplaySummary, replay, topicCopy } from '@stratalog/consumer'
import { createProducer, type ProducerRecord } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { type CommandResult, runCommand } from './run-command.ts'

/** A zero byte, a schema id, and Avro that happens to be valid UTF-8. */
const FRAMED = Buffer.from('00000000070a7573657231', 'hex')
const AT = '2026-01-31T12:00:00.123456Z'

let broker: Awaited<ReturnType<typeof startTestBroker>>

before(async () => {
  broker = await startTestBroker()
  await fill('events', [
    { partition: 0, value: JSON.stringify({ id: 1, at: AT }) },
    { partition: 1, value: JSON.stringify({ id: 2, user: { city: 'Porto' } }) },
  ])
  await fill('framed', [{ key: FRAMED, value: FRAMED, headers: [{ key: 'h', value: FRAMED }] }])
})
after(() => broker[Symbol.asyncDispose]())

async function fill(topic: string, records: readonly Omit<ProducerRecord, 'topic'>[]): Promise<void> {
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: topic, partitionCount: 2 })
  await using producer = createProducer(client)
  await producer.sendBatch(records.map((record) => ({ topic, ...record })))
}

async function ok(...args: string[]): Promise<CommandResult> {
  const result = await runCommand(args, { bootstrap: broker.bootstrap })
  assert.equal(result.status, 0, result.stderr)
  return result
}

async function failure(...args: string[]): Promise<string> {
  const { status, stderr } = await runCommand(args, { bootstrap: broker.bootstrap })
  assert.notEqual(status, 0)
  return stderr
}

test('a field that no split has is an error, unless it is allowed', async () => {
  const fields = ['--fields', 'id,amuont,user.city,at:timestamp', '--no-metadata-columns']
  const args = ['replay', 'events', '--format', 'csv', ...fields, '--parallel', '2', '--quiet']
  assert.match(await failure(...args), /no record has the field "amuont"\n.*--allow-absent-fields/)
  const { stdout } = await ok(...args, '--allow-absent-fields')
  assert.equal(String(stdout), `id,amuont,user.city,at\n1,,,${AT}\n2,,Porto,\n`)
})

test('a condition that applies to no record is an error, but not one that merely matches nothing', async () => {
  const args = ['replay', 'events', '--parallel', '1', '--where', 'user.city=Faro']
  await ok(...args)
  assert.match(await failure(...args, '--where', 'user.zip=1'), /no record has the field "user.zip" of the filter\n/)
  assert.match(await failure(...args, '--where', 'id="1"'), /no record has a value in "id" of the type/)
})

test('the summary of files has the absent fields and the sampled precision, also after a resume', async () => {
  using directory = new TemporaryDirectory()
  const out = directory.join('out')
  const args = [
    'replay',
    'events',
    '--format',
    'parquet',
    '--fields',
    'at:timestamp,amuont',
    '--out',
    out,
    '--parallel',
    '1',
  ]
  await failure(...args)
  assert.ok(!existsSync(`${out}/_SUCCESS`))
  assert.match(await failure(...args, '--resume'), /"amuont"/)
  await ok(...args, '--resume', '--allow-absent-fields')
  const { absentFields, misfits, form } = JSON.parse(readFileSync(`${out}/_summary.json`, 'utf8')) as ReplaySummary
  assert.deepEqual([absentFields, misfits, form?.schema.fields[0]?.precision], [['amuont'], [], 6])
})

test('keys, values and headers with a schema id are binary in every output', async () => {
  const base64 = FRAMED.toString('base64')
  const { stdout: csv } = await ok('replay', 'framed', '--format', 'csv', '--parallel', '1')
  assert.ok(String(csv).includes(`,${base64},${base64},`), String(csv))
  const { stdout: text, stderr } = await ok(
    'replay',
    'framed',
    '--format',
    'csv',
    '--columns',
    'text',
    '--parallel',
    '1',
  )
  assert.equal(text.includes(0), false)
  assert.match(stderr, /key: 1 with invalid UTF-8/)
  const { stdout: replayed } = await ok('replay', 'framed', '--parallel', '1')
  const { stdout: consumed } = await ok('consume', 'framed', '--format', 'json')
  for (const line of [replayed, consumed]) {
    const { keyBase64, valueBase64, headers } = JSON.parse(String(line))
    assert.deepEqual([keyBase64, valueBase64, headers], [base64, base64, [{ key: 'h', valueBase64: base64 }]])
  }
})

test('binary values without a prefix make the columns raw, though most are valid UTF-8', async () => {
  const protobuf = (number: number): Buffer => Buffer.from(number < 128 ? [8, number] : [8, number, 1])
  await fill(
    'protobuf',
    Array.from({ length: 20 }, (_, index) => ({ value: protobuf(109 + index) })),
  )
  const { stdout } = await ok('replay', 'protobuf', '--format', 'csv', '--parallel', '1')
  assert.ok(String(stdout).includes(`,${protobuf(109).toString('base64')},`), String(stdout))
})

test('a copy into a topic rejects a producer without acknowledgements', async () => {
  await fill('copy', [])
  await using client = createClient({ bootstrap: broker.bootstrap })
  const source = clusterSource(client)
  await using producer = createProducer(client, { acks: 'none' })
  const sink = topicCopy({ producer, topic: 'copy', destination: source, partitioning: 'same' })
  await assert.rejects(replay({ source, plan: { topics: ['events'] }, sink, parallelism: 1 }), {
    code: 'INVALID_CONFIG',
  })
})
