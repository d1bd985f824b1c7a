/** Tests `produce` and `queue put` with CSV and JSON arrays: keys, schemas, resuming, and the output of `replay`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { avroRecord, Cli } from './schema-commands/fixtures.ts'

const directory = new TemporaryDirectory()
let broker: TestBroker
let cli: Cli

before(async () => {
  broker = await startTestBroker()
  cli = new Cli(broker.bootstrap)
})
after(async () => {
  await broker.close()
  directory[Symbol.dispose]()
})

function file(name: string, text: string): string {
  writeFileSync(directory.join(name), text)
  return directory.join(name)
}

/** Produces to a new topic, and returns its values. */
async function produce(topic: string, options: string, input = ''): Promise<string[]> {
  await cli.text(`topic create ${topic} --partitions 1`)
  await cli.text(`produce ${topic} ${options}`, input)
  return (await cli.text(`consume ${topic}`)).trimEnd().split('\n')
}

test('rows get keys and headers, and a column has one type in all files', async () => {
  const files = `--file ${file('a.csv', 'id,n\n007,1\n')} --file ${file('b.tsv', 'n\tid\n2\t8\n')}`
  const values = await produce('rows', `--format csv --key-field id --header from=sheet ${files}`)
  assert.deepEqual(values, ['{"id":"007","n":1}', '{"n":2,"id":"8"}'])
  assert.match(await cli.text('consume rows --format json'), /"key":"007".*"value":"sheet"/)
  await cli.fails('produce rows --separator tab', '', 2, /--separator requires --format csv/)
  await cli.fails('produce rows --format csv --key-field ID', 'id\n1\n', 2, /has no column "ID"/)
  await cli.text('queue put sheet-jobs --format csv', 'to,n\nann,1\n')
  assert.match(await cli.text('queue take sheet-jobs --wait 10s'), /"to":"ann","n":1/)
})

test('a schema converts the cells, and decides what an empty one means', async () => {
  const avro = avroRecord(
    'Row',
    { name: 'zip', type: 'string' },
    { name: 'note', type: ['string', 'null'], default: 'none' },
    { name: 'n', type: 'int', default: 7 },
    { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 6, scale: 2 } },
    { name: 'tags', type: { type: 'array', items: 'int' } },
  )
  const options = `--format csv --value-schema-file ${file('row.avsc', avro)}`
  const input = 'id;zip;note;n;price;tags\n9007199254740993;10115;1;2;1.019,90;[1]\n2;;;;5;[]\n'
  const values = await produce('avro', `${options} --decimal-separator comma`, input)
  assert.match(
    values[0]!,
    /^{"id":"?9007199254740993"?,"zip":"10115","note":"1","n":2,"price":"?1019.90"?,"tags":\[1]}$/,
  )
  assert.match(values[1]!, /"zip":"","note":null,"n":7,/)
  assert.deepEqual(
    await produce('avro-copy', options, await cli.text('replay avro --format csv --no-metadata-columns')),
    values,
  )
  await cli.fails(`produce avro ${options}`, 'id,zpi\n1,2\n', 1, /line 1 has the column "zpi", which the schema lacks/)

  const properties = { id: { type: 'string' }, price: { type: 'number' }, paid: { type: 'boolean' } }
  const json = `--format csv --value-schema-file ${file('row.json', JSON.stringify({ type: 'object', properties }))}`
  assert.deepEqual(await produce('json', json, 'id,price,paid,more\n1,1.10,1,2\n2,,,\n'), [
    '{"id":"1","price":1.10,"paid":true,"more":2}',
    '{"id":"2","more":null}',
  ])
  const proto = file('row.proto', 'syntax = "proto3"; message Row { string id = 1; double n = 2; }')
  const key = `--key-field id --key-schema-file ${file('key.avsc', '"string"')}`
  const messages = await produce('proto', `--format csv --value-schema-file ${proto} ${key}`, 'id,n\n1,NaN\n2,\n')
  assert.deepEqual(messages, ['{"id":"1","n":"NaN"}', '{"id":"2","n":0}'])
})

test('the CSV of replay is read back, also for spreadsheets', async () => {
  const lines = [
    '{"code":"007","n":-1.5,"note":"=1+1","ok":true,"text":"a,\\"b\\"\\r\\nc"}',
    '{"code":"1e5","n":null,"note":"\'quoted\'","ok":false,"text":""}',
  ]
  await produce('source', '--format lines', lines.join('\n'))
  for (const [index, flag] of [' --no-spreadsheet', ' --spreadsheet'].entries()) {
    const csv = await cli.text(`replay source --format csv${flag}`)
    const values = await produce(`copy-${index}`, `--format csv${flag}`, csv)
    const fieldsOf = (text: string): unknown =>
      JSON.parse(text, (name, value) => (name.startsWith('_') ? undefined : value))
    assert.deepEqual(values.map(fieldsOf), lines.map(fieldsOf))
  }
})

test('a JSON array resumes after an item, and other formats point to its option', async () => {
  const array = JSON.stringify([{ id: 1 }, { name: 'x' }, { id: 3 }], null, 2)
  assert.deepEqual(await produce('items', '--format json-array --key-field id --skip-lines 2', array), ['{"id":3}'])
  const resume = /item 2 \(line 5\) has no field "id".*up to item 1 is acknowledged.*--skip-lines 1/s
  await cli.fails('produce items --format json-array --key-field id', array, 1, resume)
  for (const options of ['--format jsonl', '--key-field id']) {
    for (const input of [array, '[{"id":1}]'])
      await cli.fails(`produce items ${options}`, input, 1, /--format json-array/)
  }
  await cli.fails('produce items', array, 1, /--format json-array.*--format lines/)
  await cli.text('produce items --format lines', array)
  await cli.text('produce items', '[2026-01-31] started\n')
})

test('the name of each file decides its format, and a key does not depend on its layout', async () => {
  const files = [
    file('c.csv', 'id\n1\n\n'),
    file('d.json', '[{"id": [2, 3]}]'),
    file('e.jsonl', '\r\n{"id": [2, 3]}\r\n'),
  ]
  const options = files.map((path) => `--file ${path}`).join(' ')
  assert.deepEqual(await produce('named', `--key-field id ${options}`), ['{"id":1}', '{"id":[2,3]}', '{"id": [2, 3]}'])
  assert.equal(await cli.text('consume named --format %k;'), '1;[2,3];[2,3];')
  await cli.fails(`produce named --file ${file('f.jsonl', '{"id":1}\n{"id"\n')}`, '', 1, /line 2 of \S+ is not JSON/)
  await cli.fails('produce named', await cli.text('consume named --format json'), 1, /--format jsonl/)
  assert.deepEqual(await produce('tabs', `-K \\t --file ${file('g.tsv', 'a\t1\n')}`), ['1'])
})

test('a job cannot choose its timestamp, but an exported record becomes a job', async () => {
  await cli.fails('queue put timed --format jsonl', '{"value":"x","timestamp":5}', 1, /has a timestamp or a partition/)
  await cli.text('queue put timed --format jsonl', '{"partition":0,"offset":3,"timestamp":5,"value":"x"}')
})
