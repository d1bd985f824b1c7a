/** `stratalog sql` on the current rows of keys: `--latest`, upsert tables and delete files. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { openStore } from '@stratalog/bucket'
import { parseTableLocation } from '@stratalog/iceberg'
import { ForeignEngine, testContext } from '@stratalog/iceberg/testing'
import { DELETE_CONTENT } from '@stratalog/iceberg/write'
import { testSeedRange } from '@stratalog/test-support'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { runCommand } from '../run-command.ts'
import { numbered, SqlBroker, type TestRecord } from './sql-broker.ts'

const UPSERT = { 'table.mode': 'upsert' }
const PLACEHOLDER = '__debezium_unavailable_value'
let sql: SqlBroker

before(async () => {
  sql = await SqlBroker.start()
})
after(() => sql[Symbol.asyncDispose]())

/** Returns the table's location. */
async function createTable(name: string, configs: Record<string, string>): Promise<string> {
  const location = sql.directory.join(`${name} [a=1]`)
  await sql.client.admin.createTopic({ name, partitionCount: 3, configs: { 'table.location': location, ...configs } })
  return location
}

async function offlineRows(query: string, data: string, ...args: string[]): Promise<unknown> {
  const { status, stdout, stderr } = await runCommand(['sql', query, '--data', data, '--format', 'json', ...args])
  assert.equal(status, 0, stderr)
  return JSON.parse(String(stdout))
}

async function valuesAndWarnings(...args: string[]): Promise<unknown[][]> {
  const { rows, warnings } = await sql.query(...args)
  return [rows.flatMap(Object.values), warnings.map(({ code }) => code)]
}

for (const mode of ['append', 'upsert']) {
  test(`field order, decimal scale and time precision do not distinguish the keys of an ${mode} table`, async () => {
    const topic = `keys_${mode}`
    await createTable(topic, { 'table.mode': mode })
    const equal = [
      ['{"a":1,"b":"\\",x"}', '{"b":"\\",x","a":1}'],
      ['{"a": [1.0, "x y"], "b": null}', '{"a":[1,"x y"]}'],
      ['[ 1,\t2 ]', '[1,2]'],
      ['{"a":10}', '{"a":10.00}'],
      ['{"a":2}', '{"b":null,"c":null,"a":2.0,"d":null}'],
      ['{"a":{"b":null,"c":1}}', '{"a":{"c":1}}'],
      ['{"a":-1.50}', '{"a":-1.5}'],
      ['{"a":"2020-01-01T00:00:00.120Z"}', '{"a":"2020-01-01T00:00:00.120000Z"}'],
    ]
    const distinct = [
      ['7.0', '7'],
      ['{"a":"1.10"}', '{"a":"1.1"}'],
      ['1.10', '1.1'],
      ['{user, 1}', '{user,1}'],
      ['["a, 1.0"]', '["a,1"]'],
      ['{"a":"\\",\\"b\\":null"}', '{"a":"\\""}'],
      ['{"a":1}', '{"a":100}'],
    ]
    for (const n of [0, 1]) {
      await sql.syncTable(topic)
      await sql.send(
        topic,
        [...equal, ...distinct].map((keys) => ({ key: keys[n]!, partition: 0, value: { n } })),
      )
    }
    const [keys] = await valuesAndWarnings(`select _key from ${topic} where n = 0 order by _offset`, '--latest')
    assert.deepEqual(
      keys,
      distinct.map(([key]) => key),
    )
  })

  test(`random changes equal a model, in an ${mode} table and in the log`, async () => {
    for (const seed of testSeedRange(1)) {
      const random = seededRandom(seed)
      const below = (end: number): number => Math.floor(random() * end)
      const topic = `${mode}_${seed}`
      const location = await createTable(topic, { 'table.mode': mode })
      const model = new Map<string, { _key: string; _partition: number; n: number }>()
      const query = `select _key, _partition, file_row_number::double as n from ${topic}`
      let timestamp = Date.now()
      // The column changes its type twice, and has the name of one of DuckDB's virtual columns.
      for (const convert of [Number, Number, (n: number) => n + 0.5, String]) {
        const records = Array.from({ length: 40 }, (): TestRecord => {
          const [key, partition, n] = [`k${below(50)}`, below(3), convert(below(1000))]
          const value = below(4) === 0 ? null : { file_row_number: n }
          if (value === null) model.delete(key)
          else model.set(key, { _key: key, _partition: partition, n: Number(n) })
          return { key, partition, value, timestamp: timestamp++ }
        })
        await sql.send(topic, records)
        const expected = [...model.keys()].sort().map((key) => model.get(key)!)
        const partition = below(3)
        const checkPartition = async (...args: string[]): Promise<void> => {
          const { rows } = await sql.query(`${query} where _partition = ${partition} order by 1`, '--latest', ...args)
          assert.deepEqual(
            rows,
            expected.filter((row) => row._partition === partition),
          )
        }
        assert.deepEqual((await sql.query(`${query} order by 1`, '--latest')).rows, expected)
        await checkPartition('--no-table')
        await checkPartition()
        await sql.syncTable(topic)
        await checkPartition()
        assert.deepEqual(await offlineRows(`${query} order by 1`, location, '--latest'), expected)
      }
    }
  })
}

test('limits, conditions and timestamps do not bring back a replaced row, also in a backup', async () => {
  const nowMs = Date.now()
  const records = numbered(0, 3000, (n) => ({ key: n < 10 ? 'gone' : 'k', timestamp: nowMs - n }))
  await sql.createTopic('long', [...records, { key: 'gone', value: null }, { value: { n: -1 } }])
  assert.match((await sql.run('from long', '--latest')).stderr, /^error.*omit 1 record without a key/)
  const latest = ['--latest', '--allow-incomplete']
  assert.deepEqual(await valuesAndWarnings('select n from long limit 1', ...latest), [[2999], ['INCOMPLETE']])
  assert.deepEqual(await sql.column('select n from long where _offset < 100', ...latest), [])
  const backup = sql.directory.join('backup')
  const saved = await runCommand(['backup', backup, '--topic', 'long'], { bootstrap: sql.broker.bootstrap })
  assert.equal(saved.status, 0, saved.stderr)
  assert.deepEqual(await offlineRows('select n from long', backup, ...latest), [{ n: 2999 }])
})

test('keys are compared without their schemas', async () => {
  const keyOf = (type: string): string =>
    JSON.stringify({ schema: { type: 'struct', fields: [{ field: 'id', type }] }, payload: { id: 1 } })
  await sql.createTopic(
    'typed',
    numbered(0, 2, (n) => ({ key: keyOf(n === 0 ? 'int32' : 'int64') })),
  )
  assert.deepEqual(await sql.column('select n from typed', '--latest'), [1])
})

test('Debezium events give the same rows from the table, its tail and the log', async () => {
  let lsn = 100
  const event = (op: string, id: number | null, body?: string): TestRecord => ({
    ...(id !== null && { key: JSON.stringify({ id }), partition: id % 3 }),
    value: { before: null, after: body ? { id, body } : null, source: { connector: 'postgresql', lsn: lsn++ }, op },
  })
  const location = await createTable('docs', { ...UPSERT, 'table.envelope': 'debezium' })
  const steps: [TestRecord[], string[]][] = [
    [
      [event('r', 1, 'a'), event('r', 2, 'b'), event('c', 4, 'c')],
      ['a', 'b', 'c'],
    ],
    [
      [event('u', 1, PLACEHOLDER), event('d', 2)],
      ['a', 'c'],
    ],
    [[event('c', 5, 'd'), event('t', null), event('c', 7, 'e'), event('u', 7, PLACEHOLDER)], ['e']],
  ]
  const query = 'from docs order by id'
  for (const [records, bodies] of steps) {
    await sql.send('docs', records)
    const { rows, warnings } = await sql.query(query)
    assert.deepEqual([rows.map((row) => row['body']), warnings], [bodies, []])
    assert.deepEqual((await sql.query(query, '--no-table')).rows, rows)
    await sql.syncTable('docs')
    assert.deepEqual(await offlineRows(query, location), rows)
  }
  assert.deepEqual(await sql.column('select count(op) from docs', '--no-latest'), [9])
  await sql.createTopic(
    'bare',
    steps.flatMap(([records]) => records),
  )
  assert.deepEqual(await sql.column('select body from bare', '--latest', '--envelope', 'debezium'), ['e'])
  assert.match((await sql.run('from bare', '--envelope', 'debezium')).stderr, /--envelope needs --latest/)
  assert.match((await runCommand(['sql', query, '--data', location, '--no-latest'])).stderr, /table\.mode=upsert/)
})

test('a value that Debezium never sent fails a query', async () => {
  const update = { key: '{"id":1}', value: { op: 'u', after: { id: 1, body: PLACEHOLDER } } }
  await sql.createTopic('unsent', [update], { ...UPSERT, 'table.envelope': 'debezium' })
  assert.equal((await sql.run('from unsent', '--latest')).status, 6)
  const accepted = await valuesAndWarnings('select id from unsent', '--latest', '--allow-incomplete')
  assert.deepEqual(accepted, [[1], ['VALUES_UNAVAILABLE']])
})

test('a query keeps its meaning when the log is read in place of the table', async () => {
  const tables = { upserted: UPSERT, expiring: { 'table.retention.ms': '3600000' } }
  for (const [topic, configs] of Object.entries(tables)) {
    const location = await createTable(topic, configs)
    await sql.send(
      topic,
      numbered(0, 2, (n) => ({ key: 'k', timestamp: Date.now() - (1 - n) * 7_200_000 })),
    )
    assert.deepEqual(await valuesAndWarnings(`select n from ${topic}`), [[1], []])
    await sql.syncTable(topic)
    assert.deepEqual(await valuesAndWarnings(`select n from ${topic}`), [[1], []])
    rmSync(`${location}/data`, { recursive: true })
    assert.deepEqual(await valuesAndWarnings(`select n from ${topic}`), [[1], ['TABLE_NOT_USED']])
  }
})

test("another engine's position deletes are applied, and its equality deletes are rejected", async (t) => {
  const location = sql.directory.join('foreign')
  await sql.createTopic('edited', [], { 'table.location': location })
  const timestamp = Date.now()
  for (const start of [0, 3]) {
    await sql.send(
      'edited',
      numbered(start, start + 3, () => ({ timestamp })),
    )
    await sql.syncTable('edited')
  }
  const { bucket, url } = parseTableLocation(location)
  const store = openStore(bucket)
  t.after(() => store.close())
  const engine = new ForeignEngine({ ...testContext(store), url })
  const path = sql.directory.join('deletes.parquet')
  await sql.text(`copy (
    select replace(filename, '${location}', '${url}') as file_path, file_row_number as pos
    from read_parquet('${location}/data/**/*.parquet') where n % 2 = 1
  ) to '${path}'`)
  await engine.deleteRows(readFileSync(path))
  assert.deepEqual(await valuesAndWarnings('select n from edited order by 1'), [[0, 2, 4], []])
  await sql.send('edited', [{ value: { n: 6.5 } }])
  assert.deepEqual(await valuesAndWarnings('select n from edited order by 1'), [[0, 2, 4, 6.5], []])
  await engine.deleteRows(readFileSync(path), DELETE_CONTENT.equality)
  assert.match((await sql.run('from edited')).stderr, /TABLE_MISMATCH.*has equality delete files/)
})

test('conditions on time are right in a table with other partitions', async () => {
  await createTable('tenants', { 'table.partition.by': 'n' })
  await sql.send('tenants', numbered(0, 2))
  await sql.syncTable('tenants')
  assert.deepEqual(await sql.column("select n from tenants where _timestamp > '2020-01-01' order by 1"), [0, 1])
})
