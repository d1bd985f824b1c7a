/** `stratalog replay` of records with a schema: from a broker, from its directory, with another registry, and resumed. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { directorySource, type ReplaySummary } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { parseSchema, RecordSchema } from '@stratalog/registry'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { type CommandResult, runCommand } from './run-command.ts'

const ID = { name: 'id', type: 'long' }
const VERSIONS = [[ID], [ID, { name: 'day', type: ['null', { type: 'int', logicalType: 'date' }], default: null }]]
const DECODED = /"value":\{"id":9007199254740993\},"valueSchemaId":1\}/

let broker: Awaited<ReturnType<typeof startTestBroker>>

before(async () => {
  broker = await startTestBroker({ topics: [{ name: 'orders', partitionCount: 1 }] })
  await using client = createClient({ bootstrap: broker.bootstrap })
  const schemas = VERSIONS.map((fields) => JSON.stringify({ type: 'record', name: 'Order', fields }))
  for (const schema of schemas) await client.schemas.register('orders-value', { schema })
  const parsed = await parseSchema({ schemaType: 'AVRO', schema: schemas[0]!, dependencies: [] })
  const value = new RecordSchema('AVRO', parsed).encoder(1)({ id: 2n ** 53n + 1n })
  await using producer = createProducer(client)
  await producer.sendBatch([value, value.subarray(0, 7)].map((each) => ({ topic: 'orders', value: each })))
})
after(() => broker[Symbol.asyncDispose]())

function replay(...args: string[]): Promise<CommandResult> {
  return replayWith(0, ...args)
}

/** The second record cannot be decoded, so a filter or columns of fields give status 6. */
async function replayWith(status: number, ...args: string[]): Promise<CommandResult> {
  const result = await runCommand(['replay', 'orders', ...args], { bootstrap: broker.bootstrap })
  assert.equal(result.status, status, result.stderr)
  return result
}

function outputOf(directory: TemporaryDirectory): string {
  const partition = directory.join('topic=orders', 'part=0')
  return readFileSync(join(partition, readdirSync(partition)[0]!), 'utf8')
}

/** Edits the checkpoint's first line and removes the others, as if no split had been finished. */
function rewindCheckpoint(directory: TemporaryDirectory, edit: (header: string) => string): void {
  const path = directory.join('_checkpoint.ndjson')
  writeFileSync(path, `${edit(readFileSync(path, 'utf8').split('\n')[0]!)}\n`)
}

test('Parquet has the columns of all versions, and a record that cannot be decoded is reported', async () => {
  using out = new TemporaryDirectory()
  const { stdout, stderr } = await replayWith(6, '--format', 'parquet', '--out', out.path, '--output', 'json')
  const { form, undecodedCount, recordCount } = JSON.parse(String(stdout)) as ReplaySummary
  assert.deepEqual(form?.schema.fields, [
    { name: 'id', type: 'auto', dataType: { kind: 'int64' }, history: { keys: ['Order'], schemaId: 1 } },
    { name: 'day', type: 'auto', dataType: { kind: 'date' }, history: { keys: ['Order'], schemaId: 2 } },
    { name: '_type', type: 'auto', dataType: { kind: 'string' }, role: 'type' },
    { name: '_schema_id', type: 'auto', dataType: { kind: 'int32' }, role: 'schema-id' },
  ])
  assert.deepEqual({ undecodedCount, recordCount }, { undecodedCount: 1, recordCount: 2 })
  assert.ok(!readdirSync(out.path).includes('_SUCCESS'))
  assert.match(stderr, /RECORDS_NOT_DECODED.*1 value that cannot be decoded.*of orders-0: schema 1: field id/)
})

test('--no-decode keeps the bytes, and so does a copy that filters on decoded values', async () => {
  await replayWith(6, '--into', 'copy', '--where', 'id=9007199254740993')
  const original = await replay('--no-decode', '--quiet')
  const copy = await runCommand(['replay', 'copy', '--no-decode'], { bootstrap: broker.bootstrap })
  const valuesOf = ({ stdout }: CommandResult): string[] => String(stdout).match(/"valueBase64".*/g) ?? []
  assert.equal(original.stderr, '')
  assert.deepEqual(valuesOf(copy), [valuesOf(original)[0]])
  const conflict = await runCommand(['replay', 'orders', '--no-decode', '--schema-registry', 'http://127.0.0.1:1'])
  assert.match(conflict.stderr, /--no-decode and --schema-registry cannot be used together/)
})

test('a data directory has its schemas; without them, another registry can be given', async () => {
  await using source = directorySource(broker.dataDir)
  const isWritten = async (): Promise<boolean> => {
    const [bounds] = await source.bounds([{ topic: 'orders', partition: 0 }])
    return bounds!.visibleEnd >= 2 && (await (await source.schemas!())?.resolve(2)) != null
  }
  await until(() => isWritten().catch(() => false), 'the committed offsets are written')
  assert.match(String((await replay('--data', broker.dataDir)).stdout), DECODED)

  using data = new TemporaryDirectory()
  for (const name of ['committed-offset-checkpoint', 'topics'])
    cpSync(join(broker.dataDir, name), data.join(name), { recursive: true })
  rmSync(data.join('topics', '__stratalog_schemas-0'), { recursive: true })
  const { stdout, stderr } = await replay('--data', data.path)
  assert.match(String(stdout), /valueBase64/)
  assert.match(
    stderr,
    /2 values with an unknown schema id.*no replica of the schema registry.*\nhint: give --schema-registry/,
  )

  assert.match((await replay('--data', data.path, '--format', 'csv')).stderr, /SCHEMA_NOT_FOUND.*2 values/)
  for (const options of [['--columns', 'raw'], ['--no-decode']])
    assert.equal((await replay('--data', data.path, '--format', 'csv', '--quiet', ...options)).stderr, '')

  using out = new TemporaryDirectory()
  await replay('--data', data.path, '--out', out.path, '--schema-registry', `http://user:hunter2@${broker.bootstrap}`)
  assert.match(outputOf(out), DECODED)
  for (const name of ['_checkpoint.ndjson', '_summary.json'])
    assert.doesNotMatch(readFileSync(out.join(name), 'utf8'), /hunter2/)
})

test('a backup has its schemas', async () => {
  using backup = new TemporaryDirectory()
  const saved = await runCommand(['backup', backup.path], { bootstrap: broker.bootstrap })
  assert.equal(saved.status, 0, saved.stderr)
  const { stdout } = await replayWith(6, '--data', backup.path, '--format', 'csv', '--where', 'id>0')
  assert.match(String(stdout), /,id,day,_type,_schema_id\n.*,9007199254740993,,Order,\d+\n$/)
})

test('a resumed replay decodes as its first run did, also if that release could not decode', async () => {
  using out = new TemporaryDirectory()
  const options = ['--out', out.path, '--format', 'csv', '--fields', 'id', '--resume']
  await replayWith(6, ...options)
  const changed = await runCommand(['replay', 'orders', ...options, '--no-decode'], { bootstrap: broker.bootstrap })
  assert.match(changed.stderr, /CHECKPOINT_MISMATCH.*decode was true, and is false/)
  rewindCheckpoint(out, (header) => header)
  await replayWith(6, ...options)
  assert.match(outputOf(out), /,9007199254740993\n/)
  rewindCheckpoint(out, (header) => header.replace(',"decode":true', '').replace(',"envelopes":true', ''))
  await replay(...options, '--allow-absent-fields')
  assert.doesNotMatch(outputOf(out), /9007199254740993/)
})
