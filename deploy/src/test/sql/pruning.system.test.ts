/** `stratalog sql` reads only what a query needs, and that never changes the result. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import { numbered, SqlBroker } from './sql-broker.ts'

const START_MS = Date.UTC(2026, 0, 1)
const HOUR_MS = 3_600_000
const KEEP = { 'retention.ms': '-1' }
let sql: SqlBroker

before(async () => {
  sql = await SqlBroker.start()
  const random = testRandom('timestamps')
  // Timestamps are whole hours, which rise with the offsets but are often out of order. Record 59 is the last one in
  // the table, and gives it a fourth day with any seed.
  const records = numbered(0, 90, (n) => ({
    partition: n % 3,
    timestamp: START_MS + (n + random.integer(n === 59 ? 30 : 0, 30)) * HOUR_MS,
  }))
  await sql.createTopic('log', [{ value: { n: -1 }, partition: 2, timestamp: START_MS }], KEEP)
  await sql.createTopic('mixed', [{ value: { n: -1 }, partition: 2, timestamp: START_MS }], {
    ...KEEP,
    'table.location': sql.directory.join('mixed'),
  })
  for (let start = 0; start < records.length; start += 15) {
    for (const topic of ['log', 'mixed']) await sql.send(topic, records.slice(start, start + 15))
    if (start === 15 || start === 45) await sql.syncTable('mixed')
  }
  const nowMs = Date.now()
  const large = numbered(0, 6000, (n) => ({ partition: n % 2, timestamp: n < 5000 ? START_MS : nowMs }))
  await sql.createTopic('large', large.with(3000, { value: { n: 3000, rare: true }, timestamp: START_MS }), KEEP)
})
after(() => sql[Symbol.asyncDispose]())

const timeText = fc.integer({ min: -2, max: 125 }).map((hours) => new Date(START_MS + hours * HOUR_MS).toISOString())
const numberUpTo = (max: number) =>
  fc
    .tuple(fc.integer({ min: -1, max }), fc.constantFrom('', '', '.5', '::double', ' + 1', '::float'))
    .map((parts) => parts.join(''))
const VALUES = {
  _partition: numberUpTo(3),
  _offset: numberUpTo(35),
  _timestamp: fc
    .tuple(timeText, fc.constantFrom('', '::timestamp', '::date', '::timestamptz - interval 1 microsecond'))
    .map(([text, suffix]) => `'${text}'${suffix}`),
  '_timestamp::date': timeText.map((text) => `'${text.slice(0, 10)}'`),
}

function conditionOn(aliases: readonly string[]): fc.Arbitrary<string> {
  const operator = fc.constantFrom('=', '<', '<=', '>', '>=', '<>')
  const comparisons = Object.entries(VALUES).map(([name, value]) =>
    fc.tuple(fc.constantFrom(...aliases), operator, value, value, fc.nat(9)).map(([alias, op, x, y, form]) => {
      const column = `${alias}${name}`
      const forms = [
        `${column} between ${x} and ${y}`,
        `${column} in (${x}, ${y})`,
        `${column} is null`,
        `${x} ${op} ${column}`,
      ]
      return forms[form] ?? `${column} ${op} ${x}`
    }),
  )
  const combine = (part: fc.Arbitrary<string>): fc.Arbitrary<string> =>
    fc
      .tuple(part, fc.constantFrom('and', 'and', 'or', 'and not', 'or not'), part)
      .map(([a, op, b]) => `(${a} ${op} ${b})`)
  const simple = fc.oneof(...comparisons)
  return fc.oneof(simple, combine(simple), combine(fc.oneof(simple, combine(simple))))
}

const topic = fc.constantFrom('log', 'mixed')
const JOINS = ['', 'left', 'right', 'full']
const query = fc.oneof(
  fc.tuple(topic, conditionOn(['', 'a.'])).map(([name, where]) => `select n from ${name} a where ${where}`),
  fc
    .tuple(topic, topic, fc.constantFrom(...JOINS), conditionOn(['a.', 'b.']), conditionOn(['a.', 'b.']))
    .map(
      ([a, b, join, on, where]) =>
        `select a.n, b.n from ${a} a ${join} join ${b} b on a.n = b.n + 7 and ${on} where ${where}`,
    ),
  fc.tuple(topic, conditionOn(['']), conditionOn([''])).map(([name, first, second]) => {
    return `select n from ${name} where ${first} union all select -n from ${name} where ${second}`
  }),
)

/** Queries in which a condition on a built-in name must not restrict the topic. */
const TRAPS = [
  'select n from (select n, n as _offset from log) where _offset > 50',
  'select n from (select * replace (n as _offset) from log) where _offset > 50',
  'select n from log t(_offset, _partition) where _offset = 1',
  'with log as (select n, 1 as _partition from log) select n from log where _partition = 1',
  'select n, r from (select *, rank() over (order by n) as r from log) where _partition = 1',
  'select n, rank() over (order by n) from log qualify _partition = 1',
  'select n from (from log order by n limit 5) where _partition = 1',
  'select a.n, b.n from log a asof join mixed b on a.n >= b.n where b._partition = 1',
  'select a.n from log a anti join mixed b on a.n = b.n and a._partition = 1',
  'select n from log where _partition = 1 and n < (select avg(n) from log)',
  'select n from log a where exists (from mixed where a._partition = 1 and n = a.n + 1)',
  'select log.n from log, (select 1 as _partition) a join (select 1 as _partition) b using (_partition) where _partition = 1',
  'select n from log where _offset < n / 4',
  "select n from log, (select date '2020-01-01' as current_date) where _timestamp > current_date",
  "select count(*) from log, query_table('log') other where log._partition = 1",
]

async function assertSameResults(queries: readonly string[], setup = ''): Promise<void> {
  const statements = queries.map((text) => `select list(q order by q) from (${text}) q`)
  const expected = await sql.column(setup + statements.join(';'), '--no-prune')
  // In one script, a topic that a statement has read completely would not be pruned for later ones.
  for (const [index, text] of statements.entries())
    assert.deepEqual(await sql.column(setup + text), [expected[index]], text)
}

test('pruning does not change the result of a random query', async () => {
  const setup = fc.constantFrom('', "set TimeZone = 'Asia/Kolkata';")
  await fc.assert(fc.property(fc.array(query, { minLength: 12, maxLength: 12 }), setup, assertSameResults), {
    numRuns: 2,
    endOnFailure: true,
  })
})

test('pruning does not change the result where names are shadowed or rows depend on others', async () => {
  await assertSameResults(TRAPS)
  await assertSameResults(['select count(*) from v, log where log._partition = 1'], 'create view v as from log;')
})

test('conditions and limits reduce what is read', async () => {
  const offsets = await sql.client.admin.listOffsets([{ topic: 'large', partition: 0, position: 'latest' }])
  const endOffset = offsets[0]!.visibleEnd
  const cases: readonly (readonly [string, number, number])[] = [
    ['from large where _partition = 0', 3000, endOffset],
    ['from large l join range(1) on _offset between 10 and 19 where l._partition in (1, 7)', 10, 10],
    ['from large where (_partition = 0 and _offset = 5) or (_partition = 1 and _offset = 2000)', 2, 2],
    ['from large where _timestamp > now() - interval 1 hour', 1000, 1000],
    ['from large where _timestamp::date >= current_date - 1', 1000, 1000],
    ['select n from large where _timestamp > now() + interval 1 day', 0, 0],
    ['from large limit 10', 10, 2048],
  ]
  for (const [text, rowCount, offsetCount] of cases) {
    const { rows, reads } = await sql.query(text)
    assert.deepEqual([rows.length, reads[0]!.log.offsetCount], [rowCount, offsetCount], text)
  }
  const { reads } = await sql.query("from mixed where _timestamp < '2026-01-02'")
  assert.equal(reads[0]!.table!.fileCount, 1)
  assert.ok(reads[0]!.table!.totalFileCount > 3)
  const copied = await sql.run(`copy (from large where _offset = 5) to '${sql.directory.join('out.csv')}'`, '--verbose')
  assert.match(
    copied.stderr,
    /^large: read 2 of 6,00\d log offsets in 2 partitions .*1,024 offsets to find the columns\n$/,
  )
})

test('a limit does not cut the input of aggregates, window functions or a sort', async () => {
  const script = `
    select count(*) from large limit 1;
    select round(geomean(if(_partition = 0, 1, 4))) from large limit 1;
    select count(*) over () from large limit 1;
    select n from large order by n desc limit 1;
    select distinct on (_partition) 0 from large limit 2`
  const results: unknown[] = []
  for (const text of script.split(';')) results.push(...(await sql.column(text)))
  assert.deepEqual(results, [6000, 2, 6000, 5999, 0, 0])
})

test('more is read if a limit is not reached, or if a column is in neither the selection nor the sample', async () => {
  assert.deepEqual(await sql.column('select n from large where n > 5997 limit 2'), [5998, 5999])
  assert.deepEqual(await sql.column('select count(rare) from large where _partition = 1'), [0])
  const { rows, warnings } = await sql.query('select column_name from (describe large) offset 6')
  assert.deepEqual([rows, warnings], [[{ column_name: 'n' }, { column_name: 'rare' }], []])
})

test('omitting the columns that a query does not name never changes its result', async () => {
  const value = (n: number): object => ({ n, Name: `é${n % 3}`, user: { id: n % 2 }, note: n % 4 === 0 ? null : 'x' })
  await sql.createTopic(
    'wide',
    [0, 1, 2, 3, 4, 5].map((n) => ({ key: `k${n}`, value: value(n) })),
  )
  const queries = [
    'select count(*) from wide',
    'select max(_key), max(_offset) from wide',
    'select name, count(note), sum(user.id::int) from wide group by all order by all',
    'select w from wide w order by _offset',
    'select n, name.upper(), w.note.upper(), _key.length() from wide w order by n',
    "select count(*) from wide where note.upper() = 'X'",
    'select #8 from wide order by _offset',
    "select max(columns('N.*')) from wide",
    'select count(*) from wide a join wide b using (note)',
    'select count(*) from wide a natural join (select 1 as n) b',
    'select sum(g) from wide t(a, b, c, d, e, f, g)',
    'select count(*) from (select distinct * exclude (_offset, _timestamp, _key, n) from wide)',
    'select count(*) from wide where list_bool_or(list_transform([1, 2], x -> x = n))',
  ]
  for (const query of queries) assert.equal(await sql.text(query), await sql.text(query, '--no-prune'), query)
})
