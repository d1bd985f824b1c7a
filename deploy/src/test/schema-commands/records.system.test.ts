import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { avroRecord, Cli, MONEY_PROTO, ORDER_PROTO, RegistryProxy } from './fixtures.ts'

const broker = await startTestBroker()
const cli = new Cli(broker.bootstrap)
after(() => broker[Symbol.asyncDispose]())

const BIG = '{"id":9007199254740993}'
/** Schema 1, and the zigzag varint of 2^53 + 1. */
const BIG_BYTES = Buffer.from('00000000018280808080808020', 'hex')
const ids = { avro: 1, order: 3, json: 4, optional: 5 }
await cli.text('schema register avro', avroRecord('A'))
await cli.text('schema register money', MONEY_PROTO)
await cli.text('schema register order --reference money.proto=money:1', ORDER_PROTO)
await cli.text('schema register json', '{"type":"object","properties":{"n":{"type":"number"}}}')
await cli.text('schema register optional', '["null","string"]')

async function fill(topic: string, flags: string, ...lines: string[]): Promise<void> {
  await cli.text(`topic create ${topic} --partitions 1`)
  await cli.text(`produce ${topic} ${flags}`, lines.join('\n'))
}

test('produce encodes JSON, and consume decodes it in every format but raw', async () => {
  await fill('big', '--value-subject avro --key-schema-id 5 --key-separator =', `"k"=${BIG}`, '')
  for (const flags of ['--format raw', '--no-decode']) {
    assert.deepEqual((await cli.run(`consume big ${flags}`)).stdout, Buffer.concat([BIG_BYTES, Buffer.from('\n')]))
  }
  assert.equal(await cli.text('consume big'), `${BIG}\n`)
  assert.equal(await cli.text('consume big --group g'), `${BIG}\n`)
  assert.equal(await cli.text('consume big --format %k/%V/%v'), `"k"/${BIG.length}/${BIG}`)
  assert.equal(await cli.text('consume big --format %V'), String(BIG_BYTES.length))
  const line = await cli.text('consume big --format json')
  assert.ok(line.endsWith(`,"key":"k","keySchemaId":5,"value":${BIG},"valueSchemaId":1}\n`), line)
})

test('consume piped into produce reproduces the bytes, wherever the id is', async () => {
  const { guid } = await cli.json('schema get order')
  const idHeader = '[{"key":"__value_schema_id","valueBase64":"AAAAAAE="},{"key":"h","value":"1"}]'
  await fill(
    'mixed',
    '--format jsonl',
    `{"key":${BIG},"keySchemaId":${ids.avro},"value":{"id":"a","price":{"cents":5}},"valueSchemaId":${ids.order}}`,
    `{"value":{"order":9007199254740993},"valueSchemaId":${ids.order},"valueMessage":"Refund"}`,
    `{"value":{"order":1},"valueSchemaGuid":"${guid}","valueMessage":"Refund"}`,
    `{"valueBase64":"Dg==","headers":${idHeader}}`,
    `{"value":{"n": 1.10,"2":0,"1":0},"valueSchemaId":${ids.json}}`,
    `{"value":null,"valueSchemaId":${ids.optional}}`,
    '{"key":"tombstone","value":null}',
  )
  const printed = await cli.text('consume mixed --format json')
  const lines = printed.split('\n')
  assert.doesNotMatch(lines[0]!, /Message/)
  assert.match(lines[1]!, /"value":\{"order":9007199254740993\},"valueSchemaId":3,"valueMessage":"shop.Refund"/)
  assert.match(lines[2]!, new RegExp(`"valueSchemaGuid":"${guid}".*__value_schema_id`))
  assert.match(lines[3]!, /"value":\{"id":7\},"valueSchemaId":1,"headers"/)
  await fill('copy', '--format jsonl', printed)
  const stored = (topic: string): Promise<string> => cli.text(`consume ${topic} --format json --no-decode`)
  assert.equal((await stored('copy')).replaceAll('"copy"', '"mixed"'), await stored('mixed'))
})

test("a schema file is registered under the topic's subject, and an option overrides the lines", async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('b.avsc'), avroRecord('B'))
  writeFileSync(directory.join('key.avsc'), '"long"')
  const flags = `--value-schema-file ${directory.join('b.avsc')} --key-schema-file ${directory.join('key.avsc')}`
  const lines = [`{"value":${BIG},"valueSchemaId":999}`, JSON.stringify({ value: '{"id":2}' })]
  await fill('filed', `--format jsonl --key-field id ${flags}`, ...lines)
  await cli.text('produce filed --value-schema-version 1 --key-subject filed-key --key-field id', '{"id":3}')
  await cli.text('produce filed --value-subject order --value-message Refund', '{"order":4}')
  await cli.text('produce filed --value-subject avro --format jsonl', '{"value":null}')
  const expected = `9007199254740993=${BIG};2={"id":2};3={"id":3};={"order":4};=;`
  assert.equal(await cli.text('consume filed --format %k=%v;'), expected)
})

test('a line that does not match is reported with its field, after the earlier lines are sent', async () => {
  await fill('bad', '--value-subject avro')
  const fails = (flags: string, input: string, status: number, message: RegExp): Promise<string> =>
    cli.fails(`produce bad ${flags}`, input, status, message)
  await fails(
    '--value-subject avro',
    '{"id":1}\n{"id":1.5}',
    1,
    /line 2 .*field id: expected a 64-bit.*up to line 1 is/,
  )
  await fails('--value-subject avro', 'text', 1, /line 1 .*not JSON/)
  await fails('--value-subject json', '{"n":"1"}', 1, /line 1 .*field n/)
  await fails('--format jsonl', '{"value":1,"valueSchemaId":99}', 1, /line 1 .*no schema 99/)
  await fails('--format jsonl', '{"value":1,"valueSchemaGuid":"1"}', 1, /not a GUID/)
  await fails('--format jsonl', '{"value":1,"valueMessage":"A"}', 1, /no valueSchemaId/)
  await fails('--format jsonl --value-subject avro', '{"valueBase64":"AA=="}', 1, /only JSON/)
  await fails('--value-subject missing', '', 3, /SCHEMA_NOT_FOUND/)
  await fails('--value-subject order --value-message Gift', '', 3, /no Protobuf message "Gift"/)
  await fails('--key-subject avro', '', 2, /lines have no key/)
  await fails('--value-message Order', '', 2, /requires a schema/)
  assert.equal(await cli.text('consume bad'), '{"id":1}\n')
})

test('records that cannot be decoded keep their form, and cause one warning', async () => {
  const values = [BIG_BYTES, BIG_BYTES.subarray(0, 8), Buffer.of(0, 0, 0, 9, 9)].map((each) => each.toString('base64'))
  await fill('broken', '--format jsonl', ...values.map((valueBase64) => JSON.stringify({ valueBase64 })))
  const { status, stdout, stderr } = await cli.run('consume broken --format json --quiet')
  assert.equal(status, 0)
  const printed = String(stdout).trimEnd().split('\n')
  assert.deepEqual(
    printed.map((line) => JSON.parse(line).valueBase64),
    [undefined, values[1], values[2]],
  )
  assert.match(
    stderr,
    /^warning: NOT_DECODED: 2 records .* broken-0 at offset 1: it does not match schema 1.*\nhint: .*\n$/,
  )
})

test('a registry outage fails the command before the record, or delays it with --follow', async () => {
  using proxy = await RegistryProxy.start(cli.registryUrl)
  proxy.intercept = () => [503, {}]
  await fill('outage', '--format lines', 'plain')
  const consume = `consume outage --schema-registry ${proxy.url} --timeout 1000`
  assert.equal(await cli.text(`${consume} --format %k%v`), 'plain')
  assert.equal(proxy.requests.length, 0)
  await cli.text('produce outage --value-subject avro', BIG)
  const failure = /schema of outage-0 at offset 1 cannot be fetched/
  const outputs = await Promise.all(['', ' --group o'].map((flags) => cli.fails(consume + flags, '', 5, failure)))
  assert.deepEqual(outputs, ['plain\n', 'plain\n'])
  assert.equal(await cli.text('consume outage --group o'), `${BIG}\n`)
  const recoversAtMs = performance.now() + 1200
  proxy.intercept = () => (performance.now() < recoversAtMs ? [503, {}] : undefined)
  assert.equal(await cli.text(`${consume} --follow --count 2`), `plain\n${BIG}\n`)
})

test('queue commands encode and decode jobs, but get --value prints the bytes', async () => {
  await cli.text(`queue put jobs ${BIG} --value-subject avro --id first`)
  await cli.fails('queue put jobs {} --value-subject avro', '', 1, /line 1 of the arguments .*field id/)
  assert.deepEqual((await cli.run('queue get jobs first --value')).stdout, BIG_BYTES)
  for (const args of ['peek jobs', 'jobs jobs', 'get jobs first']) {
    assert.ok((await cli.text(`queue ${args}`)).includes(BIG), args)
  }
  assert.match(await cli.text('queue peek jobs --no-decode'), /binary data/)
  const taken = await cli.text('queue take jobs --wait 20s --output jsonl')
  assert.ok(taken.endsWith(`"value":${BIG},"valueSchemaId":1}\n`), taken)
  await cli.text('queue put again --format jsonl', taken)
  assert.equal(await cli.text('queue take again --wait 20s'), `${BIG}\n`)
})
