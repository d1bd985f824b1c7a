/** `stratalog sql` fails or warns where a result may not mean what it seems to. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { eventually, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { SqlBroker, type TestRecord } from './sql-broker.ts'

const BY_OFFSET = 'qualify row_number() over (partition by _key order by _offset desc) = 1'
const BY_TIME = 'qualify row_number() over (partition by _key order by _timestamp desc, _offset desc) = 1'
let sql: SqlBroker

before(async () => {
  sql = await SqlBroker.start({ 'log.cleaner.backoff.ms': '100', 'retention.check.ms': '100' })
})
after(() => sql[Symbol.asyncDispose]())

async function warningsOf(query: string): Promise<string[]> {
  return (await sql.query(query)).warnings.map(({ code }) => code)
}

async function assertFails(query: string, message: RegExp): Promise<void> {
  const { status, stdout, stderr } = await sql.run(query)
  assert.deepEqual([status, String(stdout)], [1, ''], query)
  assert.match(stderr, message, query)
}

async function createTable(topic: string, records: readonly TestRecord[], configs = {}): Promise<void> {
  await sql.createTopic(topic, records, { 'table.location': sql.directory.join(topic), ...configs })
  await sql.syncTable(topic)
}

test('numbers in a text column, until their type is declared', async () => {
  await createTable('prices', [{ value: { price: 9 } }, { value: { price: 10 } }])
  await sql.send('prices', [{ value: { price: 'n/a' } }])
  await sql.syncTable('prices')
  assert.deepEqual((await sql.query('select max(price) as price from prices')).rows, [{ price: 10 }])
  await sql.send('prices', [{ value: { price: 'on request' } }])
  await sql.syncTable('prices')
  await assertFails('select max(price) from prices', /column "price" of prices has numbers/)
  assert.deepEqual(await warningsOf('select count(*) from prices'), [])
  await sql.client.admin.alterTopicConfig('prices', { set: { 'table.fields': 'price:int64' } })
  for (const isRewritten of [false, true]) {
    if (isRewritten) await sql.syncTable('prices')
    const { rows, warnings } = await sql.query('select max(price) as price from prices')
    assert.deepEqual([rows, warnings.map(({ code }) => code)], [[{ price: 10 }], ['VALUES_IN_REST']])
    assert.match(warnings[0]!.message, /results that use "price" lack those values/)
  }
})

test('numbers are not compared as text', async () => {
  const values = [9, 100, 'no reviews'].map((rating, n) => ({
    value: {
      n,
      rating,
      amount: n === 2 ? '12' : rating,
      item: { price: n === 2 ? 1.5 : rating, size: n, city: `c${n}` },
    },
  }))
  await sql.createTopic('shops', values)
  for (const query of [
    'select rating from shops order by rating',
    'select n, rating from shops order by 2',
    'select rating from shops order by all',
    "from shops where RATING > '50'",
    "from shops where rating between '1' and '50'",
    'select arg_max(n, s.rating) from shops s',
    'select rank() over (order by rating) from shops',
    "select max(r) from (select coalesce(rating, '0') as r from shops)",
    'with t(r) as (select rating from shops) select min(r) from t',
    'select rating as rating from shops order by rating',
    'select max(columns(*)) from shops',
    'summarize shops',
    'select * from (select rating from shops) order by 1',
    'pivot shops on n using max(rating)',
    'create table copied as from shops; select max(rating) from copied',
    'select max(item.price) from shops',
    "from shops order by item->>'$.size'",
    "from shops where item['price'] > 1",
  ]) {
    await assertFails(query, /(rating|price|size)" of shops has numbers.*\nhint: .*try_cast/)
  }
  for (const [query, expected] of [
    ['select max(amount) from shops', 100],
    ['select max(try_cast(rating as double)) from shops', 100],
    ['select try_cast(rating as int) as rating from shops order by rating desc', 100],
    ['select max(rating) from (select try_cast(rating as int) as rating from shops)', 100],
    ['select max(rating::text) from shops', 'no reviews'],
    ['select arg_max(rating, n) from shops', 'no reviews'],
    ["select rating from shops where rating <> '9' group by 1 order by count(rating), min(n)", '100'],
    ['select n, * from shops order by 1', 0],
    ['with t as (select n from shops) select * from t order by 1', 0],
    ["select max(item->>'city') from shops", 'c2'],
    ['select max(item.price::double) from shops where item.size > 0', 100],
  ] as const) {
    assert.equal((await sql.column(query))[0], expected, query)
  }
})

test('times are compared as text only if that gives their order', async () => {
  const values = [
    { n: 1, t: '2020-01-01T12:34:00+05:00', utc: '2020-01-01T07:34:00.000Z', east: '2020-01-01T12:00:00+05:00' },
    { n: 2, t: '2020-01-01T09:34:00+00:00', utc: '2020-01-01T09:34:00.500Z', east: '2020-01-01T14:00:00+05:00' },
  ]
  await sql.createTopic(
    'visits',
    values.map((value) => ({ value: { ...value, item: { t: value.t } } })),
  )
  for (const query of [
    'select max(t) from visits',
    'select v.t as seen from visits v order by seen',
    "from visits where t > '2020-01-01T09:00:00Z'",
    "from visits where east between '2020-01-01T06:00:00Z' and '2020-01-01T08:00:00Z'",
    "from visits where '2020-01-01T09:34:00Z' <= utc",
    "from visits where utc > '2020-01-01 09:00:00'",
    'from visits where east < utc',
    "select min(item->>'t') from visits",
    'summarize visits',
    'pivot visits on n using max(t)',
    'create table copied as from visits; select max(t) from copied',
  ]) {
    await assertFails(query, /of visits is text, so times such as .*\nhint: .*::timestamptz/)
  }
  for (const [query, expected] of [
    ['select arg_max(n, t::timestamptz) from visits', [2]],
    ["select n from visits where t::timestamptz > '2020-01-01T09:00:00Z'", [2]],
    ["select arg_max(n, (item->>'t')::timestamptz) from visits", [2]],
    ['select arg_max(n, t::text) from visits', [1]],
    ['select n from visits order by east desc, utc', [2, 1]],
    ["select n from visits where utc >= '2020-01-01T07:34:00' and utc < '2020-01-01T09:00:00Z'", [1]],
    ["select n from visits where east >= '2020-01-01' order by n", [1, 2]],
  ] as const) {
    assert.deepEqual(await sql.column(query), expected, query)
  }
})

test('a name that may mean two fields is an error', async () => {
  await sql.createTopic('cases', [{ value: { Id: 1, id: 2, _offset: 7, _partition: 8 } }])
  await assertFails('select id from cases', /column id of cases is ambiguous.*\nhint: .*"id_".*"Id"/)
  await assertFails('select _offset from cases', /ambiguous/)
  await assertFails('select id.abs() from cases', /ambiguous/)
  await assertFails('select _partition from cases', /ambiguous/)
  const { rows } = await sql.query('select Id, id_, "_offset", _offset_ from cases')
  assert.deepEqual(rows, [{ Id: 1, id_: 2, _offset: 0, _offset_: 7 }])
})

test('a column that is null for a value is an error, unless the query refers to _rest', async () => {
  await sql.createTopic('names', [{ value: { name: 'Ann', n: 1 } }, { value: { name: 'B\ud83d', n: 2 } }])
  await assertFails('select count(name) from names', /column name of names is null.*\nhint: .*_rest/)
  assert.deepEqual(await sql.column('select count(name) from names where _rest is null'), [1])
  assert.deepEqual(await sql.column('select max(n) from names'), [2])
})

test('the greatest offset of a key that has changed its partition', async () => {
  const records = [0, 0, 1].map((partition, n) => ({ key: 'k', partition, timestamp: Date.now() + n, value: { n } }))
  await sql.createTopic('moved', records)
  assert.deepEqual(await warningsOf(`select n from moved ${BY_OFFSET}`), ['KEYS_IN_SEVERAL_PARTITIONS'])
  const { rows, warnings } = await sql.query(`select n from moved ${BY_TIME}`)
  assert.deepEqual([rows, warnings], [[{ n: 2 }], []])
})

test('offsets that an adopted topic reuses', async () => {
  const record = (n: number): TestRecord => ({ key: 'k', timestamp: Date.now() + n, value: { n } })
  await createTable('again', [record(0), record(1)])
  await sql.client.admin.deleteTopic('again', { permanent: true })
  await sql.createTopic('again', [record(2)], { 'table.location': sql.directory.join('again') })
  const adopted = await runCommand(['table', 'adopt', 'again', '--from', 'start'], { bootstrap: sql.broker.bootstrap })
  assert.equal(adopted.status, 0, adopted.stderr)
  assert.deepEqual(await warningsOf(`select n from again ${BY_OFFSET}`), ['OFFSETS_REUSED'])
  assert.deepEqual(await sql.column(`select n from again ${BY_TIME}`), [2])
  for (const isCommitted of [false, true]) {
    if (isCommitted) await sql.syncTable('again')
    assert.deepEqual(await sql.column('select n from again', '--latest'), [2])
  }
})

const COMPACTED = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '0',
  'max.compaction.lag.ms': '100',
  'min.cleanable.dirty.ratio': '0.01',
}

/** Creates a table with the key `ann`, whose tombstone compaction then removes from the log. */
async function loseTombstone(topic: string, mode: string): Promise<void> {
  await createTable(topic, [{ key: 'ann', value: { n: 0 } }], { ...COMPACTED, 'table.mode': mode })
  await sql.send(topic, [{ key: 'ann', value: null }])
  await until(async () => {
    await sql.send(topic, [{ key: 'bob', value: { n: 1 } }])
    return !(await sql.column(`select _key from ${topic}`, '--no-table', '--no-latest')).includes('ann')
  })
}

test('a tombstone that an upsert table has missed still deletes its key', async () => {
  await loseTombstone('members', 'upsert')
  const { rows, warnings } = await sql.query('select _key from members')
  assert.deepEqual([rows, warnings], [[{ _key: 'bob' }], []])
  await sql.syncTable('members')
  assert.deepEqual(await warningsOf('from members'), [])
})

test('a tombstone that compaction removes before the table has it', async () => {
  await loseTombstone('users', 'append')
  assert.deepEqual(await warningsOf('from users'), ['TOMBSTONES_MISSING'])
  await sql.syncTable('users')
  assert.deepEqual(await warningsOf('from users'), ['TOMBSTONES_MISSING'])
  // The broker caches the summary of a table for a second.
  await eventually(async () => {
    const { contents } = await sql.client.admin.tables.describe('users')
    assert.deepEqual(
      contents?.gaps.map(({ cause }) => cause),
      ['compacted'],
    )
  })

  await sql.client.admin.alterTopicConfig('users', { set: { 'table.location': sql.directory.join('users-2') } })
  await sql.syncTable('users')
  assert.deepEqual(await warningsOf('from users'), [])
})
