/** The subcommands of `stratalog queue` that put, inspect and administer jobs, against a real broker. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createQueue } from '@stratalog/consumer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { type JobData, QueueCommands } from './queue-commands.ts'
import { runCommand } from './run-command.ts'

const LIMITED = { timeout: 120_000 }
const broker = await startTestBroker()
after(() => broker.close())
const { bootstrap } = broker
const cli = new QueueCommands(bootstrap)

test('jobs are put, shown, taken and purged', LIMITED, async () => {
  assert.equal(await cli.text('put pages', 'one\ntwo\nthree\n'), 'put 3 jobs into pages\n')
  assert.match(await cli.text('peek pages'), /0@1 +0 .* "two"/)
  assert.equal(await cli.text('take pages --wait 10s'), 'one\n')
  assert.match(await cli.text('list'), /^pages +pages +active +2 +0 +0 +0 +0 /m)
  const limited = await cli.run('jobs pages --count 1 --output jsonl')
  assert.equal(JSON.parse(String(limited.stdout)).value, 'two')
  assert.match(limited.stderr, /TRUNCATED/)
  assert.equal(await cli.text('purge pages --yes'), 'pages is empty\n')
  assert.equal(await cli.text('take pages'), '')
})

test('bytes are kept by put, peek, get and take, and through JSON', LIMITED, async () => {
  const lines = [Buffer.of(0xff, 0, 0x0d, 0xc3), Buffer.from('a\u2028b'), Buffer.alloc(0)]
  const input = Buffer.concat(lines.flatMap((line) => [line, Buffer.from('\n')]))
  await cli.text('put bytes --header origin=test --encoding binary', input)
  assert.deepEqual((await cli.run('get bytes 0@0 --value')).stdout, lines[0])
  assert.match(await cli.text('peek bytes'), /4 B of binary data/)
  await cli.text('put copies --format jsonl', await cli.text('jobs bytes --output jsonl'))
  const [copy] = await cli.json('peek copies')
  assert.deepEqual([copy!.valueBase64, copy!.headers], ['/wANww==', [{ key: 'origin', value: 'test' }]])
  assert.deepEqual((await cli.run('take copies --count 3 --wait 10s')).stdout, input)
})

test('put reads files, encodings and keys as produce does, in input order', LIMITED, async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('jobs.txt'), Buffer.from('\ufeffskipped\r\na:Müller\r\nb:2\r\na:3\r\n', 'utf16le'))
  await cli.text(['put', 'keyed', '--file', directory.join('jobs.txt'), '--key-separator', ':', '--skip-lines', '1'])
  const jobs = (await cli.json('jobs keyed')).map(({ key, value }) => `${key} ${value}`)
  assert.deepEqual(jobs, ['a Müller', 'b 2', 'a 3'])
})

test('an invalid line stops put after the earlier jobs, and the error reports where to resume', LIMITED, async () => {
  const { status, stderr } = await cli.run('put partial --format jsonl', '{"value":1}\n{"value":2}\n{"value":null}\n')
  assert.equal(status, 1)
  assert.match(stderr, /line 3 has the value null; everything up to line 2 is acknowledged\n.*--skip-lines 2/)
  assert.equal((await cli.json('jobs partial')).length, 2)
})

test('contradictory options are usage errors', LIMITED, async () => {
  const commands = [
    'put usage --id one',
    'put usage job --format jsonl',
    'put usage job --backoff-max 5s',
    'put usage job --header a=1 --header a=2',
    'put usage --key a --key-field id',
    'rate-limit usage 10',
    'rate-limit usage 0/s',
    'bind usage',
    'run usage --job-timeout 0s -- true',
  ]
  for (const command of commands) assert.equal((await cli.run(command, 'a\nb\n')).status, 2, command)
  assert.deepEqual(await cli.waitForJobs('usage', 0), [])
})

test('commands that do not put or take jobs report a missing queue and create nothing', LIMITED, async () => {
  const commands = ['stats', 'peek', 'jobs', 'schedules', 'retry-dead', 'pause', 'resume']
  const withArguments = ['get % 0@0', 'remove % 0@0', 'purge % --yes', 'rate-limit % 1/s', 'unbind % --all']
  for (const command of [...commands.map((name) => `${name} %`), ...withArguments]) {
    const { status, stderr } = await cli.run(command.replace('%', 'typo'))
    assert.equal(status, 3, command)
    assert.match(stderr, /queue 'typo' does not exist/)
  }
  await cli.text('put viewed job')
  for (const command of ['stats', 'peek', 'jobs']) await cli.text(`${command} viewed --group typo`)
  for (const kind of ['topic', 'group']) {
    assert.doesNotMatch(String((await runCommand([kind, 'list'], { bootstrap })).stdout), /typo/)
  }
})

test('schedules and delayed jobs are found and removed by the ids that put prints', LIMITED, async () => {
  const printed = await cli.text(['put', 'later', 'digest', '--cron', '0 8 1 1 *', '--time-zone', 'Europe/Berlin'])
  const [, schedule] = /^id: (.+)\nput 1 job into later\n$/.exec(printed)!
  const { ids, count } = await cli.json<{ ids: string[]; count: number }>('put later --delay 1h', 'a\nb\n')
  assert.deepEqual([ids.length, count], [2, 2])
  assert.match(await cli.text('schedules later'), /0 8 1 1 \* \(Europe\/Berlin\) +\d{4}-01-01T07:00:00.000Z/)
  assert.deepEqual((await cli.json('jobs later --state delayed')).map(({ id }) => id).sort(), ids.toSorted())
  assert.equal((await cli.json<JobData>(`get later ${ids[1]}`)).value, 'b')
  const { status, stdout, stderr } = await cli.run(['remove', 'later', schedule!, 'unknown', ...ids])
  assert.deepEqual([status, String(stdout)], [3, 'removed 3 jobs from later\n'])
  assert.match(stderr, /no unfinished job unknown/)
  assert.equal((await cli.json<{ scheduled: number }>('stats later')).scheduled, 0)
  assert.match(await cli.text('stats later'), /^scheduled: +0$/m)
})

test('jobs show their state, progress and error; dead letters are redriven or removed', LIMITED, async () => {
  await cli.text('put states 1 2 3 4 5')
  await using queue = createQueue({ bootstrap }, 'states')
  const error = new RangeError('too far')
  for (let count = 0; count < 3; count++) await (await queue.take()).fail(error)
  await (await queue.take()).retry({ delayMs: 3_600_000, error: new Error('not yet') })
  await (await queue.take()).progress({ page: 3 })
  assert.match(await cli.text('jobs states --state delayed'), /^0@3 +delayed .* not yet$/m)
  assert.match(await cli.text('get states 0@4'), /state: +taken\n.*progress: +\{"page":3\}/s)
  await cli.waitForJobs('states --state dead', 3)
  assert.match(await cli.text('jobs states --state dead'), /^0@0 +states +1 .* RangeError: too far$/m)
  const [, stack = ''] = (await cli.text('get states 0@0 --dead')).split('error:\n  RangeError: too far\nstack:\n')
  assert.ok(stack.includes(error.stack!.split('\n')[1]!.trim()), stack)
  assert.equal(await cli.text('redrive states 0@1'), 'put 1 dead letter back into states\n')
  assert.equal((await cli.run('redrive states 0@1')).status, 3)
  assert.equal(await cli.text('remove states 0@0 --dead'), 'removed 1 dead letter from states\n')
  assert.equal(await cli.text('retry-dead states'), 'put 1 dead letter back into states\n')
  const ready = await cli.waitForJobs('states --state ready', 2)
  assert.deepEqual(
    ready.map(({ value }) => value),
    ['2', '3'],
  )
})

test('a group is bound, paused and rate-limited, and stats shows it', LIMITED, async () => {
  await cli.text('bind orders --group eu --header urgent')
  assert.equal(await cli.text('bind orders --group eu --key orders.eu.#'), 'group eu of orders has 2 bindings\n')
  await cli.text('put orders --key-separator :', 'orders.us.1:skipped\norders.eu.1:by key\n')
  await cli.text('put orders by-header --header urgent=yes')
  assert.match((await cli.run('pause orders --group ue')).stderr, /NEW_GROUP: group ue has not used orders/)
  assert.doesNotMatch((await cli.run('pause orders --group eu')).stderr, /NEW_GROUP/)
  await cli.text('bind limited --group eu --key eu')
  assert.match((await cli.run('rate-limit limited 1/1s')).stderr, /NEW_GROUP: group limited .* all jobs will wait/)
  await cli.text('rate-limit orders 100/5m --group eu')
  assert.deepEqual((await cli.json<{ controls: object }>('stats orders --group eu')).controls, {
    paused: true,
    rateLimit: { max: 100, periodMs: 300_000 },
    bindings: [{ headers: { urgent: null } }, { key: 'orders.eu.#' }],
  })
  assert.match(await cli.text('stats orders --group eu'), /paused: +yes\n.*binding: +--key 'orders.eu.#'/s)
  assert.equal(await cli.text('take orders --group eu'), '')
  await cli.text('resume orders --group eu')
  await cli.text('rate-limit orders none --group eu')
  for (const value of ['by key', 'by-header']) {
    assert.equal(await cli.text('take orders --group eu --wait 30s'), `${value}\n`)
  }
  assert.equal((await cli.run('unbind orders --group eu --key other')).status, 3)
  assert.equal(await cli.text('unbind orders --group eu --header urgent'), 'group eu of orders has 1 binding\n')
  assert.match(await cli.text('unbind orders --group eu --all'), /receives all jobs/)
  const narrowing = await cli.run('bind orders --key orders.eu.# --key orders.us.#')
  assert.deepEqual([narrowing.status, /has 3 waiting jobs/.test(narrowing.stderr)], [2, true])
  await cli.text('bind orders --key orders.eu.# --key orders.us.# --yes')
  await cli.waitForJobs('orders', 2)
})
