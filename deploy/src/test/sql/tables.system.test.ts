/** `stratalog sql` on topics with an Iceberg table. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { startS3TestServer } from '@stratalog/bucket/testing'
import { createProducer } from '@stratalog/producer'
import { parseSchema, RecordSchema } from '@stratalog/registry'
import { runCommand } from '../run-command.ts'
import { numbered, SqlBroker, type TestRecord } from './sql-broker.ts'

const DAY_MS = 86_400_000
let sql: SqlBroker

before(async () => {
  sql = await SqlBroker.start()
})
after(() => sql[Symbol.asyncDispose]())

/** Returns the table's location. */
async function createTable(topic: string, records: readonly TestRecord[], configs = {}): Promise<string> {
  const location = sql.directory.join(`${topic} [a=1]`)
  await sql.createTopic(topic, records, { 'table.location': location, ...configs })
  await sql.syncTable(topic)
  return location
}

function deleteAllRecords(topic: string): Promise<unknown> {
  return sql.client.admin.deleteRecords({ topic, partition: 0, beforeOffset: null })
}

test('a query reads the table and the newer records, each once, and reports what is missing', async () => {
  const location = await createTable('events', numbered(0, 3))
  await deleteAllRecords('events')
  await sql.send('events', [{ value: { n: 3, added: 'x' } }])
  await using producer = createProducer(sql.client)
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send({ topic: 'events', value: '{"n":99}' })
    throw new Error('abort')
  })
  await assert.rejects(aborted, /abort/)
  const both = await sql.query('select n, added from events')
  assert.deepEqual(
    both.rows,
    [0, 1, 2, 3].map((n) => ({ n, added: n === 3 ? 'x' : null })),
  )
  assert.deepEqual([both.reads[0]!.table!.fileCount, both.warnings], [1, []])
  assert.deepEqual(await sql.column('select n from events', '--no-table'), [3])

  await deleteAllRecords('events')
  await sql.send('events', [{ value: { n: 4.5 } }])
  for (const isCommitted of [false, true]) {
    if (isCommitted) await sql.syncTable('events')
    const refused = await runCommand(['sql', 'select n from events'], { bootstrap: sql.broker.bootstrap })
    assert.equal(refused.status, 6, refused.stderr)
    const { rows, warnings } = await sql.query('select n from events order by 1', '--allow-incomplete')
    assert.deepEqual(
      rows,
      [0, 1, 2, 4.5].map((n) => ({ n })),
    )
    assert.deepEqual(
      warnings.map(({ code }) => code),
      ['RECORDS_MISSING'],
    )
  }

  const copy = sql.directory.join('copy')
  cpSync(location, copy, { recursive: true })
  const offline = await runCommand([
    'sql',
    'select count(*) as n from events',
    '--data',
    copy,
    '--format',
    'csv',
    '--allow-incomplete',
  ])
  assert.equal(String(offline.stdout), 'n\n4\n', offline.stderr)
})

test('columns are matched by field id through additions, promotions and renames', async () => {
  const encode = async (type: string, added: readonly object[], value: object): Promise<TestRecord> => {
    const point = { type: 'record', name: 'Point', fields: [{ name: 'x', type }, ...added] }
    const fields = [
      { name: 'id', type },
      { name: 'at', type: ['null', point] },
      { name: 'path', type: { type: 'array', items: 'Point' } },
      { name: 'named', type: { type: 'map', values: 'Point' } },
    ]
    const schema = JSON.stringify({ type: 'record', name: 'Shape', fields })
    const id = await sql.client.schemas.register('shapes-value', { schema })
    const parsed = await parseSchema({ schemaType: 'AVRO', schema, dependencies: [] })
    return { value: new RecordSchema('AVRO', parsed).encoder(id)(value) }
  }
  const shape = (id: number, point: object) => ({ id, at: point, path: [point], named: { a: point } })
  const empty = { id: 0, at: null, path: [], named: {} }
  const location = await createTable('shapes', [
    await encode('int', [], empty),
    await encode('int', [], shape(1, { x: 1 })),
  ])
  const added = [{ name: 'y', type: 'string', default: '' }]
  await sql.send('shapes', [await encode('long', added, shape(2 ** 40, { x: 2 ** 40, y: 'b' }))])
  assert.deepEqual((await sql.query('select id, "at", path, named from shapes order by id')).rows, [
    empty,
    shape(1, { x: 1, y: '' }),
    shape(2 ** 40, { x: 2 ** 40, y: 'b' }),
  ])

  // Another engine swaps the names of two nested fields, and renames a column.
  await sql.syncTable('shapes')
  const version = Number(readFileSync(join(location, 'metadata', 'version-hint.text'), 'utf8'))
  const names: Record<string, string> = { x: 'y', y: 'x', id: 'code' }
  const text = readFileSync(join(location, 'metadata', `v${version}.metadata.json`), 'utf8')
  const renamed = text.replace(/"name":"(x|y|id)"/g, (_, name: string) => `"name":"${names[name]}"`)
  writeFileSync(join(location, 'metadata', `v${version + 1}.metadata.json`), renamed)
  assert.deepEqual((await sql.query('select code as id, "at", path, named from shapes order by code')).rows, [
    empty,
    shape(1, { y: 1, x: '' }),
    shape(2 ** 40, { y: 2 ** 40, x: 'b' }),
  ])
})

test('a table that cannot be used is replaced by a complete log, and is otherwise an error', async () => {
  const location = await createTable('broken', numbered(0, 2))
  const assertFallback = async (reason: RegExp, topic = 'broken'): Promise<void> => {
    const { rows, warnings } = await sql.query(`select count(*) as n from ${topic}`)
    assert.deepEqual([rows, warnings.map(({ code }) => code)], [[{ n: 2 }], ['TABLE_NOT_USED']])
    assert.match(warnings[0]!.message, reason)
  }
  await sql.createTopic('other', numbered(0, 2))
  const compacted = await createTable(
    'compacted',
    numbered(0, 2, () => ({ key: 'k' })),
    { 'cleanup.policy': 'compact' },
  )
  rmSync(join(compacted, 'data'), { recursive: true })
  assert.match((await sql.run('from compacted')).stderr, /OBJECT_NOT_FOUND.*\nhint: .*--no-table/)
  await sql.client.admin.deleteTopic('compacted', { permanent: true })
  await sql.client.admin.alterTopicConfig('other', { set: { 'table.location': compacted } })
  await assertFallback(/belongs to topic compacted/, 'other')

  const file = readdirSync(location, { recursive: true }).find((name) => String(name).endsWith('.parquet'))
  const path = join(location, String(file))
  writeFileSync(path, readFileSync(path).fill(0))
  await assertFallback(/\.parquet/)
  rmSync(path)
  await assertFallback(/\.parquet/)
  await deleteAllRecords('broken')
  const { status, stderr } = await sql.run('from broken')
  assert.match(stderr, /the table of broken cannot be used.*\nhint: .*--no-table/)
  assert.equal(status, 1)
  assert.deepEqual(await sql.column('select count(*) from broken', '--no-table'), [0])
})

test('before a table exists, its declared fields apply', async () => {
  const configs = { 'table.location': sql.directory.join('pending'), 'table.fields': 'n:double' }
  await sql.createTopic('pending', numbered(0, 1), configs)
  const { rows, warnings } = await sql.query('select typeof(n) as type from pending')
  assert.deepEqual([rows, warnings], [[{ type: 'DOUBLE' }], []])
})

test('only the files that a query needs are fetched from a bucket', async (t) => {
  const server = await startS3TestServer()
  t.after(() => server.close())
  const credentials = sql.directory.join('credentials')
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = server.env
  writeFileSync(credentials, `[default]\naws_access_key_id=${id}\naws_secret_access_key=${secret}\n`)
  const url = `${server.url}&credentials=file:${credentials}`
  const records = numbered(0, 3, (n) => ({ timestamp: Date.UTC(2026, 0, 1) + n * DAY_MS }))
  await createTable('remote', records, { 'table.location': url, 'retention.ms': '-1' })
  const denied = server.inject({ type: 'error', status: 403 }, { kind: 'get', key: /day=2026-01-0[13]/ })
  const query = "select n from remote where _timestamp = '2026-01-02'"
  assert.deepEqual(await sql.column(query), [1])
  assert.equal(String((await runCommand(['sql', query, '--data', url])).stdout), 'n\n1\n')
  assert.equal(denied.hitCount, 0)
  const { rows, warnings } = await sql.query('select count(*) as n from remote')
  assert.deepEqual([rows, warnings.map(({ code }) => code)], [[{ n: 3 }], ['TABLE_NOT_USED']])
})
