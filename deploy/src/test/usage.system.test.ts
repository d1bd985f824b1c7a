import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runProcess } from './command-process.ts'
import { runCommand } from './run-command.ts'

/** Nothing listens on port 1, and connecting to it fails at once. */
const NOWHERE = '127.0.0.1:1'

test('help names every command and exit status', async () => {
  const { status, stdout, stderr } = await runCommand(['--help'])
  assert.equal(status, 0)
  assert.equal(stderr, '')
  for (const word of [
    'broker',
    'dev',
    'topic',
    'produce',
    'consume',
    'replay',
    'sql',
    'group',
    'user',
    'acl',
    'quota',
    'cluster',
    'segment',
    'Exit status:',
  ]) {
    assert.match(String(stdout), new RegExp(word))
  }
})

test('the launcher runs the same command', async () => {
  const launcher = fileURLToPath(new URL('../../bin/stratalog.mjs', import.meta.url))
  const env = { ...process.env, STRATALOG_FROM_SOURCE: '1' }
  const { stdout } = await promisify(execFile)(process.execPath, [launcher, '--version'], { env })
  assert.match(stdout, /^\d+\.\d+\.\d+\n$/)
  await assert.rejects(promisify(execFile)(process.execPath, [launcher, 'nonsense'], { env }), { code: 2 })
})

test('a usage error gives status 2 and a hint', async () => {
  const wrong: [string[], RegExp][] = [
    [[], /USAGE: no command given/],
    [['topik'], /USAGE: unknown command 'topik' \(Did you mean topic\?\)/],
    [['topic', 'create', 'x', '--partitons', '2'], /unknown option '--partitons' \(Did you mean --partitions\?\)/],
    [['topic', 'create', 'x', '--partitions', '0'], /integer from 1 to 10000/],
    [['topic', 'create', 'x', '--config', 'novalue'], /<key=value>' is invalid. It must be key=value/],
    [['topic', 'list', '--password=open-sesame'], /unknown option '--password'/],
    [['topic', 'list', '-zopen-sesame'], /unknown option '-z'/],
    [['user', 'add', 'ann', 'open-sesame'], /but got 2\.$/m],
    [['topic', 'delete', 'x'], /add --yes/],
    [['topic', 'alter', 'x'], /nothing to change/],
    [['consume', 'x', '--from', 'yesterday'], /--from "yesterday" is not a position/],
    [['consume', 'x', '--format', '%q'], /unknown placeholder %q/],
    [['consume'], /no topic given/],
    [['consume', 'x', 'y'], /several topics requires --group/],
    [['consume', '--pattern', 'x.*'], /--pattern requires --group/],
    [['consume', 'x', '--instance-id', 'a'], /--instance-id requires --group/],
    [['consume', '--group', 'g'], /no topic given/],
    [['consume', 'x', '--group', 'g', '--partition', '1'], /--partition cannot be used with --group/],
    [['consume', 'x', '--group', 'g', '--until', 'latest'], /--until cannot be used with --group/],
    [['consume', 'x', '--group', 'g', '--from', '5'], /--from with an offset cannot be used with --group/],
    [['replay'], /no topic given/],
    [['replay', 'x', '--from', 'yesterday'], /--from "yesterday" is not a position/],
    [['replay', 'x', 'x'], /a topic is given twice/],
    [['replay', 'x', '--splits', '2', '--split-size', '1m'], /--splits and --split-size cannot be used together/],
    [['replay', 'x', '--split-size', 'big'], /must be a number of bytes/],
    [['replay', 'x', '--format', 'parquet'], /parquet cannot be written to standard output/],
    [['replay', 'x', '--format', 'avro'], /ndjson, csv, parquet, arrow/],
    [['replay', 'x', '--resume'], /--resume requires a directory/],
    [['replay', 'x', '--out', 'a', '--into', 'b'], /--out and --into cannot be used together/],
    [['replay', 'x', '--into', 'b', '--fields', 'a'], /--fields cannot be used/],
    [['replay', 'x', '--into', 'b', '--resume'], /--resume with --into needs --checkpoint/],
    [['replay', 'x', '--partitions', '3'], /--partitions requires --into/],
    [['replay', 'x', '--data', 'd', '--read-from', 'any'], /--read-from cannot be used with --data/],
    [['replay', 'x', '--unsafe-to-log-end'], /--unsafe-to-log-end requires --data/],
    [['replay', 'x', '--after', 'noon'], /--after "noon" is not a time/],
    [['replay', 'x', '--fields', 'a:int64', '--columns', 'raw'], /--fields requires JSON columns/],
    [['group', 'list', '--state', 'asleep'], /one of empty, assigning, reconciling, stable/],
    [['group', 'describ', 'g'], /unknown command 'describ' \(Did you mean describe\?\)/],
    [['group', 'lag', 'g', '--max-time', '5'], /must be a duration/],
    [['group', 'seek', 'g'], /required option '--to <position>'/],
    [['group', 'seek', 'g', '--to', 'yesterday'], /invalid value "yesterday" for --to/],
    [['group', 'seek', 'g', '--to', 'earliest', '--topic', 'x:3-1'], /invalid value "x:3-1" for --topic/],
    [['group', 'delete', 'g'], /group g was not deleted/],
    [['produce', 'x', '--key-separator', ':', '--format', 'jsonl'], /--key-separator requires --format lines/],
    [['produce', 'x', '--header', 'novalue'], /is not key=value/],
    [['user', 'add', 'a', '--password', 'secret'], /can read the arguments/],
    [['acl', 'add', '--allow', 'a', '--topic', 't'], /no operation given/],
    [['acl', 'remove'], /no filter given/],
    [['quota', 'set', '--user', 'a'], /no limit given/],
    [['dev', '--brokers', '0'], /integer from 1 to 100/],
  ]
  for (const [args, complaint] of wrong) {
    const { status, stderr } = await runCommand(args, { bootstrap: NOWHERE })
    assert.equal(status, 2, `${args.join(' ')}: ${stderr}`)
    assert.match(stderr, complaint)
    assert.match(stderr, /^hint: ./m)
  }
})

test('an unreachable cluster gives status 5, also with JSON output', async () => {
  const plain = await runProcess(['topic', 'list', '--timeout', '2000'], { bootstrap: NOWHERE })
  assert.equal(plain.status, 5)
  assert.match(plain.stderr, /^error: BROKER_NOT_AVAILABLE: .*127\.0\.0\.1:1/)
  const json = await runCommand(['cluster', 'health', '--timeout', '2000', '--output', 'json'], { bootstrap: NOWHERE })
  assert.equal(json.status, 5)
  assert.equal(String(json.stdout), '')
  const { error } = JSON.parse(json.stderr)
  assert.equal(error.code, 'BROKER_NOT_AVAILABLE')
  assert.equal(error.exitStatus, 5)
})

test('a broker that cannot start reports the cause: configuration, directory or port', async () => {
  using directory = new TemporaryDirectory()
  const start = (...args: string[]) => runProcess(['broker', '--listen', '127.0.0.1:0', ...args])
  const unknown = await start('--data', directory.join('a'), '--set', 'open.file.max=3')
  assert.equal(unknown.status, 78)
  assert.match(unknown.stderr, /error: CONFIG_INVALID: .*open\.file\.max.*did you mean open\.files\.max/)
  const foreign = await start('--data', fileURLToPath(new URL('.', import.meta.url)))
  assert.equal(foreign.status, 73)
  assert.match(foreign.stderr, /error: DATA_DIRECTORY_FOREIGN: /)
  const server = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const { port } = server.address() as { port: number }
  const taken = await runProcess(['broker', '--data', directory.join('b'), '--listen', `127.0.0.1:${port}`])
  server.close()
  assert.equal(taken.status, 75)
  assert.match(taken.stderr, new RegExp(`error: PORT_IN_USE: .*${port}`))
})

test('a local cluster whose majority cannot start reports the cause and exits', { timeout: 60_000 }, async () => {
  using directory = new TemporaryDirectory()
  for (const name of ['broker-2', 'broker-3']) {
    mkdirSync(directory.join(name))
    writeFileSync(join(directory.join(name), 'letter.txt'), '')
  }
  const { status, stderr } = await runProcess(['dev', '--data', directory.path, '--port', '0'])
  assert.equal(status, 73)
  assert.match(stderr, /error: DATA_DIRECTORY_FOREIGN: .*broker-[23]/)
})

test('every setting and its source can be printed', async () => {
  const { status, stdout } = await runProcess(['broker', '--print-config', '--data', 'somewhere'], {
    env: { STRATALOG_LOG__LEVEL: 'warn' },
  })
  assert.equal(status, 0)
  assert.match(String(stdout), /^data\.dir = "somewhere" {2}# flag$/m)
  assert.match(String(stdout), /^log\.level = "warn" {2}# environment variable STRATALOG_LOG__LEVEL$/m)
})
