import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { inferSchemaType } from '../../cli/schema/schema-file.ts'
import { avroRecord, Cli, MONEY_PROTO, ORDER_PROTO, RegistryProxy } from './fixtures.ts'

const broker = await startTestBroker()
const cli = new Cli(broker.bootstrap)
after(() => broker[Symbol.asyncDispose]())

test('the type of a schema is inferred from its content', () => {
  const cases: [string, string | null][] = [
    [`// orders\n${MONEY_PROTO}`, 'PROTOBUF'],
    [avroRecord('A'), 'AVRO'],
    ['"string"', 'AVRO'],
    ['["null","long"]', 'AVRO'],
    ['{"type":"string","logicalType":"uuid"}', 'AVRO'],
    [`{"type":"array","items":${avroRecord('A')}}`, 'AVRO'],
    ['{"type":"array","items":"int","default":[]}', 'AVRO'],
    ['{"type":"array","items":{"type":"integer"}}', 'JSON'],
    ['{"type":"string","minLength":1}', 'JSON'],
    ['{"type":["string","null"]}', 'JSON'],
    ['{"properties":{}}', 'JSON'],
    ['true', 'JSON'],
    ['{"type":"string"}', null],
  ]
  for (const [text, type] of cases) assert.equal(inferSchemaType(text), type, text)
})

test('the output of get registers as the same version, in every format', async () => {
  await cli.text('schema register money', MONEY_PROTO)
  const schemas = [
    ['a', avroRecord('A', { name: 'note', type: 'string', doc: 'a "b", {c}\u0085' }), ''],
    ['j', '{"type":"object","properties":{"b":{},"2":{"maximum":9007199254740993},"1":{"enum":[]}}}', ''],
    ['p', ORDER_PROTO, ' --reference money.proto=money:1'],
  ]
  for (const [subject, schema, flags] of schemas) {
    const registered = await cli.json(`schema register ${subject}${flags}`, schema)
    const { stdout, stderr } = await cli.run(`schema get ${subject}`)
    assert.ok(String(stdout).split('\n').length > 5, 'the schema is indented')
    assert.match(stderr, new RegExp(`schema ${registered.id}, version 1 of ${subject}`))
    assert.equal(stderr.includes('--reference'), flags !== '')
    assert.deepEqual(await cli.json(`schema register ${subject}${flags}`, String(stdout)), registered)
    const { guid } = await cli.json(`schema get ${subject} --version 1`)
    for (const key of [registered.id, guid]) assert.equal(await cli.text(`schema get --id ${key}`), String(stdout))
  }
  assert.match(await cli.text('schema list'), /^SUBJECT +TYPE +VERSIONS +LATEST +ID\na +AVRO +1 +1 +2\nj +JSON /)
  assert.match(await cli.text('schema list p'), /1 +4 +PROTOBUF +money\.proto=money:1\n$/)
  assert.equal(await cli.text('completion words -- schema get mo'), 'money\n')
})

test('check and register report an incompatibility, and follow the compatibility level', async () => {
  using directory = new TemporaryDirectory()
  const path = directory.join('next.avsc')
  writeFileSync(path, Buffer.from(`\ufeff${avroRecord('C', { name: 'added', type: 'int' })}`, 'utf16le'))
  assert.match(await cli.text(`schema check c ${path}`), /no versions to compare/)
  await cli.text('schema register c', avroRecord('C'))
  assert.match(await cli.fails(`schema check c ${path}`, '', 1, /INCOMPATIBLE_SCHEMA/), /added/)
  const report = await cli.fails(`schema check c ${path} --json`, '', 1, /^\{"error"/)
  assert.equal(JSON.parse(report).isCompatible, false)
  await cli.fails(`schema register c ${path}`, '', 1, /INCOMPATIBLE_SCHEMA.*added/)
  assert.equal(await cli.text('schema compatibility c --set forward'), 'compatibility of c: FORWARD\n')
  assert.equal((await cli.json(`schema register c ${path}`)).version, 2)
  const inherited = { subject: 'c', compatibility: 'BACKWARD', isInherited: true }
  assert.deepEqual(await cli.json('schema compatibility c --unset'), inherited)
  assert.deepEqual(await cli.json('schema compatibility c --unset'), inherited)
  assert.match((await cli.run('schema compatibility misspelled --set full')).stderr, /NO_SUBJECT/)
  await cli.text('schema mode c --set readonly')
  await cli.fails('schema register c', avroRecord('Other'), 1, /read-only/)
  assert.equal(await cli.text('schema mode'), 'mode of the registry: READWRITE\n')
})

test('a deletion needs confirmation, is soft by default, and takes both steps with --permanent', async () => {
  const { id } = await cli.json('schema register d', avroRecord('D'))
  for (const name of ['b', 'c']) await cli.text('schema register d', avroRecord('D', { name, type: 'int', default: 0 }))
  await cli.fails('schema delete d', '', 2, /add --yes/)
  assert.deepEqual((await cli.json('schema delete d --version latest --permanent --yes')).versions, [3])
  assert.deepEqual((await cli.json('schema delete d --version 1 --yes')).versions, [1])
  await cli.fails('schema delete d --version 1 --yes', '', 3, /SCHEMA_NOT_FOUND/)
  assert.match(await cli.text('schema list d --deleted'), / 1 .*deleted\n +2 .*active\n$/)
  await cli.text('schema delete d --yes')
  await cli.text(`schema get --id ${id}`)
  assert.match(await cli.text('schema list --deleted'), /^d +AVRO +2 .* deleted$/m)
  const { status, stderr } = await cli.run('schema delete d --permanent --yes')
  assert.equal(status, 0)
  assert.match(stderr, /warning: SCHEMAS_REMOVED: .*can no longer be decoded/)
  await cli.fails(`schema get --id ${id}`, '', 3, /SCHEMA_NOT_FOUND/)
})

test('invalid input is rejected with its reason', async () => {
  await cli.fails('schema get', '', 2, /either a subject or --id/)
  await cli.fails('schema register x --reference money', '', 2, /NAME=SUBJECT:VERSION/)
  await cli.fails('schema register x', ' ', 1, /standard input is empty/)
  await cli.fails('schema register x', '{"type":', 1, /INVALID_SCHEMA/)
  await cli.fails('schema register x', ' '.repeat(2 ** 20 + 1), 1, /limit of 1048576 bytes/)
  await cli.fails('schema mode --set full', '', 2, /one of READWRITE/)
  await cli.fails('schema list --schema-registry-ca ca.pem', '', 2, /require --schema-registry/)
})

test('another registry receives the credentials, which are never printed', async () => {
  using proxy = await RegistryProxy.start(cli.registryUrl)
  const withUser = (credentials: string): string => proxy.url.replace('//', `//${credentials}@`)
  const env = { STRATALOG_SCHEMA_REGISTRY: proxy.url, STRATALOG_SCHEMA_REGISTRY_TOKEN: 'token' }
  proxy.intercept = () => [401, { error_code: 401, message: 'no \u001b[2J' }]
  await cli.run('schema list', '', env)
  const { stderr } = await cli.run(`schema list --schema-registry ${withUser('me:secret')}`, '', env)
  assert.match(stderr, /status 401: no \\u001b/)
  assert.doesNotMatch(stderr, /secret/)
  const sent = proxy.requests.map(({ headers }) => headers.authorization)
  assert.deepEqual(sent, ['Bearer token', `Basic ${btoa('me:secret')}`])
  for (const password of ['secret/x', 'secret,x', 'secret#x']) {
    const result = await cli.run(`schema list --schema-registry ${withUser(`me:${password}`)}`)
    assert.equal(result.status, 2)
    assert.doesNotMatch(result.stderr, /secret/)
  }
})
