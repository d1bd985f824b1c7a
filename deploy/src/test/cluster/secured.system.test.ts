/** A secured cluster as docs/security.md sets one up: from the files of `stratalog security init` alone. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { freePorts } from '@stratalog/broker/free-ports'
import { completes, eventually, NEVER_MS, TemporaryDirectory } from '@stratalog/test-support'
import { startCommand, waitForOutput } from '../command-process.ts'
import { runCommand } from '../run-command.ts'

const directory = new TemporaryDirectory()
const dir = directory.join('security')
const brokers: ChildProcess[] = []

async function run(args: readonly string[], input = '', profile = `${dir}/admin/client.env`) {
  const { status, stdout, stderr } = await runCommand(args, { input, env: { STRATALOG_PROFILE: profile } })
  return { status, stdout: String(stdout), stderr }
}

async function succeeds(args: readonly string[], input = '', profile?: string): Promise<string> {
  const { status, stdout, stderr } = await run(args, input, profile)
  assert.equal(status, 0, `${args.join(' ')}: ${stderr}`)
  return stdout
}

before(async () => {
  const ports = await freePorts(3)
  const addresses = ports.flatMap((port, index) => ['--broker', `${index + 1}=127.0.0.1:${port}`])
  await succeeds(['security', 'init', '--dir', dir, ...addresses], '', '')
  const start = async (brokerId: number): Promise<void> => {
    const config = `${dir}/broker-${brokerId}/broker.toml`
    const broker = startCommand(['broker', '--config', config, '--data', directory.join(`data-${brokerId}`)])
    brokers.push(broker)
    await waitForOutput(broker, /serves at/)
  }
  // An operator who starts the hosts one by one starts the last one late.
  await Promise.all([start(1), start(2)])
  await start(3)
})

after(async () => {
  const ended = brokers.filter(({ exitCode }) => exitCode === null).map((broker) => once(broker, 'close'))
  for (const broker of brokers) broker.kill('SIGTERM')
  await Promise.all(ended)
  directory[Symbol.dispose]()
})

test('the administrator creates, writes and reads, also with the threads of a replay', async () => {
  await succeeds(['topic', 'create', 'orders', '--partitions', '3', '--replication-factor', '3'])
  const lines = Array.from({ length: 300 }, (_, index) => `{"order":${index}}`)
  await succeeds(['produce', 'orders', '--quiet'], `${lines.join('\n')}\n`)
  const sorted = (text: string): string[] => text.trim().split('\n').toSorted()
  assert.deepEqual(sorted(await succeeds(['consume', 'orders', '--quiet'])), lines.toSorted())
  assert.equal(
    sorted(await succeeds(['replay', 'orders', '--parallel', '2', '--no-metadata-columns'])).length,
    lines.length,
  )
  await succeeds(['consume', 'orders', '--group', 'billing', '--quiet'])
})

test('the cluster reaches its desired state, although a controller started late', async () => {
  await eventually(async () => {
    const health = await succeeds(['cluster', 'health'])
    assert.match(health, /^tolerates the failure of: 1 broker/m)
    assert.doesNotMatch(health, /feature level/)
  })
})

test('every broker is secured', async () => {
  const rows: unknown[] = JSON.parse(await succeeds(['security', 'check', '--output', 'json']))
  assert.equal(rows.length, 3)
})

test('a rejected client receives the reason immediately', async () => {
  writeFileSync(directory.join('wrong'), 'wrong\n')
  const login = ['--login', 'admin', '--password-file', directory.join('wrong')]
  for (const command of [
    ['topic', 'list'],
    ['produce', 'orders'],
    ['consume', 'orders', '--follow'],
    ['consume', 'orders', '--group', 'billing', '--follow'],
  ]) {
    const { status, stderr } = await completes(
      run([...command, ...login, '--timeout', String(NEVER_MS)], 'x\n'),
      command.join(' '),
    )
    assert.equal(status, 1, stderr)
    assert.match(stderr, /error: SASL_AUTHENTICATION_FAILED/)
  }
  const bootstrap = ['--bootstrap', '127.0.0.1:1']
  assert.equal((await run(['topic', 'list', ...bootstrap, '--timeout', '2000'], '', '')).status, 5)
})

test('a client with a certificate is authorized by its ACLs', async () => {
  await succeeds(['security', 'issue', '--dir', dir, '--client', 'shop'])
  const shop = `${dir}/shop/client.env`
  const refused = await run(['produce', 'orders'], 'x\n', shop)
  assert.notEqual(refused.status, 0)
  assert.match(refused.stderr, /TOPIC_AUTHORIZATION_FAILED/)
  await succeeds(['acl', 'add', '--allow', 'CN=shop', '--producer', '--topic', 'orders'])
  await succeeds(['produce', 'orders', '--quiet'], 'x\n', shop)
})
