/** `stratalog sql` on topics without tables: names, statements, output formats, errors, and offline sources. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { DUCKDB_PACKAGE, type DuckDbModule, loadDuckDb } from '../../sql/engine.ts'
import { splitStatements } from '../../sql/query/statements.ts'
import { startCommand, waitForOutput } from '../command-process.ts'
import { runCommand } from '../run-command.ts'
import { numbered, SqlBroker } from './sql-broker.ts'

const history = new TemporaryDirectory()
let sql: SqlBroker

before(async () => {
  sql = await SqlBroker.start({ 'remote.storage.url': pathToFileURL(history.path).href })
  await sql.createTopic('orders', [
    { value: '{"id":9007199254740993,"price":56,"to":{"city":"Oslo"},"note":"a\\u001b[0m\\nb"}', key: 'k' },
    { value: { id: 2, price: 56.24, to: { city: 'Rome' }, note: '' }, partition: 1 },
  ])
  await sql.createTopic('app.page-views', numbered(0, 3), {
    'remote.storage.enable': 'true',
    'remote.upload.interval.ms': '1000',
  })
  await sql.createTopic('Twin', numbered(0, 1))
  await sql.createTopic('twin', numbered(0, 2))
  await sql.createTopic('empty', [])
})
after(async () => {
  await sql[Symbol.asyncDispose]()
  history[Symbol.dispose]()
})

async function assertFails(args: readonly string[], status: number, pattern: RegExp): Promise<void> {
  const result = await sql.run(...args)
  assert.match(result.stderr, pattern)
  assert.equal(result.status, status, result.stderr)
}

test('a result is printed as a table, CSV or JSON', async () => {
  const query = 'select id, price, "to"->>\'city\' as city, note, _key from orders order by _partition'
  assert.equal(
    await sql.text(query),
    [
      '              id  price  city  note               _key',
      '9007199254740993     56  Oslo  a\\u001b[0m\\u000ab  k',
      '               2  56.24  Rome                     NULL\n',
    ].join('\n'),
  )
  assert.equal(
    await sql.text(query, '--format', 'csv'),
    'id,price,city,note,_key\n9007199254740993,56,Oslo,"a\u001b[0m\nb",k\n2,56.24,Rome,"",\n',
  )
  assert.equal(
    await sql.text('select id, "to" from orders order by 1', '--json'),
    '[\n  {"id":2,"to":{"city":"Rome"}},\n  {"id":9007199254740993,"to":{"city":"Oslo"}}\n]\n',
  )
  assert.equal(await sql.text('from empty', '--json'), '[]\n')
  assert.equal(await sql.text('from empty', '--format', 'csv'), '_partition,_offset,_timestamp,_key,_headers,_rest\n')
})

test('values keep their digits and their structure', async () => {
  const cases = [
    ['12345678901234567890.123456780::decimal(38, 9)', '12345678901234567890.123456780'],
    ['-170141183460469231731687303715884105727', '-170141183460469231731687303715884105727'],
    ["[1.1::float, 'nan', '-inf', null]", '[1.1,"NaN","-Infinity",null]'],
    ["timestamptz '2026-01-31 12:00:00.000001'", '"2026-01-31T12:00:00.000001Z"'],
    ["[timestamp '1969-12-31 23:59:59', 'infinity']", '["1969-12-31T23:59:59.000","infinity"]'],
    ["'2026-01-31 12:00:00.123456789'::timestamp_ns", '"2026-01-31T12:00:00.123456789"'],
    ["[timestamp_ms '2026-01-31 12:00:00.12', 'infinity']", '["2026-01-31T12:00:00.120","infinity"]'],
    ["[timestamp_s '1969-12-31 23:59:59', '-infinity']", '["1969-12-31T23:59:59.000","-infinity"]'],
    ["[chr(65279) || 'a', chr(65279) || 'a longer string']", '["\ufeffa","\ufeffa longer string"]'],
    ["{d: date '2026-01-31', b: '\\xff'::blob, i: interval 3 day}", '{"d":"2026-01-31","b":"/w==","i":"3 days"}'],
    ["map {1: [{a: '{\n}'::json}], 2: null}", '{"1":[{"a":{ }}],"2":null}'],
    ["[(1, 'a'), null]", '[[1,"a"],null]'],
    ["(union_value(n := 1), {a: true}::variant, [1, 2]::int[2], 'nan'::json)", '[1,{"a":true},[1,2],"nan"]'],
  ]
  const script = cases.map(([expression]) => `select ${expression} as v`).join(';')
  const lines = (await sql.text(script, '--format', 'ndjson')).trimEnd().split('\n')
  assert.deepEqual(
    lines,
    cases.map(([, json]) => `{"v":${json}}`),
  )
})

test('a key or a field keeps a leading byte order mark', async () => {
  await sql.createTopic('marked', [{ key: '\ufeffk', value: { text: '\ufeffv' } }])
  assert.deepEqual(await sql.column('select _key from marked; select text from marked'), ['\ufeffk', '\ufeffv'])
  await sql.client.admin.deleteTopic('marked')
})

test('topics are found in every kind of statement', async () => {
  const [csv, out] = [sql.directory.join('names.csv'), sql.directory.join('out.csv')]
  writeFileSync(csv, 'n,name\n1,one\n')
  const script = `
    select count(*) from "app.page-views" join ORDERS on n = id;
    with orders as (from orders where id = 2), twin as (select 1) select count(*) from orders, twin; -- a comment;
    select (select count(*) from main.orders) /* a /* nested; */ comment */;
    select name from "app.page-views" join '${csv}' using (n);
    copy (select n from twin order by n) to '${out}';
    select count(*) from (pivot twin on n using count(*) group by _offset);
    select count(*) from query_table('twin');
    select column_type from (describe orders) where column_name = 'price';
    select max from (summarize twin) where column_name = 'n';
    create table orders as from orders where id = 2; select count(*) from orders;
    create view v as from twin; select count(*) from v, twin t where t._offset = 0 or t.n = 0;`
  assert.deepEqual(await sql.column(script), [1, 1, 2, 'one', 2, 2, 'DOUBLE', '1', 1, 2])
  assert.equal(readFileSync(out, 'utf8'), 'n\n0\n1\n')
  assert.deepEqual(await sql.column('show tables'), ['Twin', 'app.page-views', 'empty', 'orders', 'twin'])
  assert.match(await sql.text('explain from orders'), /^┌.*\n│/)
})

test('topics that differ only in case are never confused', async () => {
  assert.deepEqual(await sql.column('select count(*) from Twin; select count(*) from twin'), [1, 2])
  assert.deepEqual(await sql.column('create table copied as from "Twin"; select count(*) from copied, twin'), [2])
  await assertFails(['from TWIN'], 1, /TWIN is ambiguous: there are the topics Twin and twin/)
  await assertFails(['from Twin a, twin b'], 1, /Twin and twin cannot be used together/)
  await assertFails(['create view v as from Twin; from v, twin'], 1, /cannot be used together/)
})

test('COPY writes no CSV to a file that is named for another format', async () => {
  const copy = (name: string): string => `copy (select 1 a, 2 b) to '${sql.directory.join(name)}'`
  await assertFails([copy('out.arrow')], 1, /comma-separated text to a \.arrow file/)
  await assertFails([copy('out.tsv')], 1, /DELIMITER/)
  await sql.text(`${copy('out.tsv')} (delimiter '\\t')`)
  assert.equal(readFileSync(sql.directory.join('out.tsv'), 'utf8'), 'a\tb\n1\t2\n')
})

test('semicolons in strings, names and comments do not end a statement', () => {
  const texts = [
    "select ';''', e'\\';', \"a;\"\"\"",
    'select $$;$$, $a$ $$; $a$, a$b$',
    'select 1 -- ;\n+ 1',
    "select ';",
  ]
  assert.deepEqual(
    splitStatements(`;${texts.join('; /* ; */ ;')}`).map(({ text }) => text),
    texts,
  )
})

test('statements come from a file or standard input', async () => {
  const file = sql.directory.join('query.sql')
  writeFileSync(file, '\ufeffselect 1 as a;\nselect 2 as b;\n')
  assert.equal(await sql.text('--file', file), 'a\n1\n\nb\n2\n')
  assert.equal(String((await runCommand(['sql'], { input: 'select 1 as a' })).stdout), 'a\n1\n')
  await assertFails(['-- nothing'], 2, /USAGE/)
  await assertFails(['select 1', '--file', file], 2, /a query and --file cannot be used together/)
  await assertFails(['--file', `${file}.absent`], 3, /FILE_NOT_FOUND/)
})

test('errors name their cause', async () => {
  await assertFails(['from oders'], 3, /there is no topic oders\nhint: Did you mean "orders"\?/)
  await assertFails(['pivot oders on id'], 3, /Did you mean "orders"/)
  await assertFails(['from app.page-views'], 1, /QUERY_FAILED: Parser Error.*double quotes/s)
  await assertFails(['select prize from orders limit 1'], 1, /QUERY_FAILED: Binder Error.*"prize".*"price"/s)
  await assertFails(["from orders where _timestamp > 'noon'::date"], 1, /QUERY_FAILED: Conversion Error/)
  await assertFails(['selec 1', '--json'], 1, /^\{"error":\{"code":"QUERY_FAILED"/)
  for (const statement of ['install httpfs', 'load spatial', 'set autoinstall_known_extensions = true']) {
    await assertFails([statement], 1, /an extension cannot be installed or loaded/)
  }
  await assertFails(['report.sql'], 1, /hint: To run a file, give --file/)
  await assertFails(['delete from orders'], 1, /hint: Topics are read-only/)
  await assertFails(['select _partition_id from orders'], 1, /hint: .*named _partition/)
  await assertFails(['from log.topics.orders'], 1, /hint: Name the topic alone/)
  await assertFails(['select st_point(1, 2)'], 1, /Only the extensions icu, json and parquet/)
  const { stderr } = await runCommand(['sql', 'select 1'], { env: { TMPDIR: sql.directory.join('absent') } })
  assert.match(stderr, /OUTPUT_FAILED: temporary files cannot be written.*\nhint: set TMPDIR/)
})

test('an error after the first rows is not taken for the end of the result', async () => {
  for (const from of ['range(20001) t(i)', 'range(20001) t(i) left join twin on i = n']) {
    const query = `set threads = 1; set streaming_buffer_size = '1KB'; select if(i < 20000, i, error('late')) from ${from}`
    const { status, stdout, stderr } = await sql.run(query, '--format', 'csv')
    assert.match(stderr, /QUERY_FAILED: Invalid Input Error: late/)
    assert.deepEqual([status, stdout.length > 0], [1, true])
  }
})

test('the error for a missing or unsupported DuckDB names the pinned package', async () => {
  const manifest = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'))
  assert.equal(DUCKDB_PACKAGE, `@duckdb/node-api@${manifest.devDependencies['@duckdb/node-api']}`)
  const absent = '@duckdb/absent'
  const hint = new RegExp(`npm install --save-exact ${DUCKDB_PACKAGE}`)
  await assert.rejects(
    loadDuckDb(() => import(absent)),
    { code: 'PACKAGE_MISSING', message: /is not installed/, hint },
  )
  await assert.rejects(
    loadDuckDb(async () => ({ version: () => 'v2.0.0' }) as DuckDbModule),
    { message: /DuckDB v2.0.0 is installed/, hint },
  )
})

test('a data directory, tiered history and a backup need no broker', async () => {
  const backup = sql.directory.join('backup')
  const saved = await runCommand(['backup', backup, '--topic', 'app.page-views'], { bootstrap: sql.broker.bootstrap })
  assert.equal(saved.status, 0, saved.stderr)
  for (const data of [backup, sql.broker.dataDir, history.path]) {
    const run = (query: string) => runCommand(['sql', query, '--data', data, '--format', 'csv'])
    const query = 'select sum(n) as total from "app.page-views" where _offset > 0'
    await until(async () => String((await run(query)).stdout) === 'total\n3\n', `${data} has the records`)
    assert.match((await run('from "app.page-view"')).stderr, /Did you mean "app.page-views"/)
  }
})

test('a corrupt batch fails the query, or is skipped with a warning and status 6', async () => {
  const data = sql.directory.join('corrupt')
  cpSync(join(sql.broker.dataDir, 'topics', 'twin-0'), join(data, 'topics', 'twin-0'), { recursive: true })
  const segment = join(data, 'topics', 'twin-0', `${'0'.repeat(20)}.log`)
  const args = ['sql', 'select count(*) as n from twin', '--data', data]
  await until(async () => {
    cpSync(join(sql.broker.dataDir, 'committed-offset-checkpoint'), join(data, 'committed-offset-checkpoint'))
    return String((await runCommand(args)).stdout) === 'n\n2\n'
  }, 'the committed offsets are written')
  const bytes = readFileSync(segment)
  writeFileSync(segment, bytes.fill(0, bytes.indexOf('{"n":1}'), bytes.indexOf('{"n":1}') + 1))
  assert.match((await runCommand(args)).stderr, /CORRUPT_MESSAGE.*\nhint: .*--skip-corrupt/)
  const { status, stdout, stderr } = await runCommand([...args, '--skip-corrupt'])
  assert.match(stderr, /RECORDS_SKIPPED: twin has 2 offsets skipped/)
  assert.deepEqual([status, String(stdout)], [6, 'n\n0\n'])
})

test('temporary files are removed after Ctrl-C, a closed pipe and kill -9', async () => {
  const temporary = sql.directory.join('tmp')
  mkdirSync(temporary)
  const options = { bootstrap: sql.broker.bootstrap, env: { TMPDIR: temporary } }
  const leftovers = (): string[] => readdirSync(temporary).filter((name) => name.startsWith('stratalog-sql-'))
  const start = async (query: string) => {
    const child = startCommand(['sql', `select 'started'; ${query}`, '--format', 'csv'], options)
    const exited = once(child, 'exit')
    await waitForOutput(child, /started\n/)
    return { child, exited }
  }
  const interrupted = await start('select sum(range + n) from range(1000000000000000), twin')
  const hasFiles = (): boolean => readdirSync(temporary, { recursive: true }).some((name) => /parquet$/.test(`${name}`))
  await until(hasFiles, 'the topic is converted')
  const [directory] = leftovers()
  assert.equal((await runCommand(['sql', 'select 1'], options)).status, 0)
  assert.deepEqual(leftovers(), [directory])
  interrupted.child.kill('SIGINT')
  assert.deepEqual([await interrupted.exited, leftovers()], [[130, null], []])

  // What that process would have left if it had been killed.
  mkdirSync(sql.directory.join('tmp', directory!, 'data'), { recursive: true })
  const piped = await start('from range(1000000000000000)')
  piped.child.stdout!.destroy()
  assert.deepEqual(await piped.exited, [0, null])
  assert.deepEqual(leftovers(), [])
})

test('a negative zero, a NUL in a name and a lone surrogate do not affect other values', async () => {
  await sql.client.admin.createTopic({ name: 'odd', partitionCount: 1 })
  await sql.send('odd', [{ value: { 'a\0b': 1, o: { n: 2, s: 'cut \ud83d' } } }])
  const { stdout } = await sql.run("select a_b, o->>'n' as n, -0.0::double as z from odd", '--format', 'csv')
  assert.equal(String(stdout).replaceAll('\r', ''), 'a_b,n,z\n1,2,-0\n')
})
