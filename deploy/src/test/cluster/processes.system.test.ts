/** `stratalog broker --processes`: one host whose number of brokers is raised and lowered. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { reservePorts } from '@stratalog/broker/free-ports'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { runProcess } from '../command-process.ts'
import { runCommand } from '../run-command.ts'

interface ListedBroker {
  readonly brokerId: number
  readonly pid: number
  readonly state: string
}

test('a host gains a process, restarts it, reports on both, and loses it again', async (t) => {
  using directory = new TemporaryDirectory()
  const { ports, release } = await reservePorts(2, '127.0.0.1', 2)
  t.after(release)
  const bootstrap = `127.0.0.1:${ports[0]}`
  const logPath = directory.join('log')
  const start = async (count: number): Promise<AsyncDisposable> => {
    const settings = {
      'peer.listen': `127.0.0.1:${ports[1]}`,
      'broker.processes': String(count),
      'broker.host': 'node-a',
    }
    const options = { brokerId: 1, dataDir: directory.join('data'), host: '127.0.0.1', port: ports[0]!, logPath }
    const service = await BrokerProcess.start({ ...options, settings })
    return { [Symbol.asyncDispose]: () => service.stop() }
  }
  const run = async (command: string, input = ''): Promise<string> => {
    const { status, stdout, stderr } = await runCommand(command.split(' '), { bootstrap, input })
    assert.equal(status, 0, stderr)
    return String(stdout)
  }
  const list = async (): Promise<ListedBroker[]> => JSON.parse(await run('broker list --output json'))
  const get = (path: string): Promise<Response> => fetch(`http://${bootstrap}${path}`)
  {
    await using _ = await start(1)
    await run('topic create old')
    await run('produce old', 'a\n')
    await assert.rejects(start(2), { code: 'DATA_DIRECTORY_IN_USE' })
    assert.ok(!existsSync(directory.join('data', 'process-1001')))
  }
  {
    await using _ = await start(2)
    await run('topic create new --partitions 4 --replication-factor 1')
    await run('produce new', 'b\n')
    assert.match(await run('broker list'), /^ +1 .* node-a .*\n +1001 .* node-a /m)
    const metrics = await (await get('/metrics')).text()
    assert.deepEqual(
      metrics.match(/^stratalog_has_controller\S*/gm),
      [1, 1001].map((id) => `stratalog_has_controller{broker="${id}"}`),
    )

    const { pid } = (await list())[1]!
    process.kill(pid, 'SIGSTOP')
    const paused = await get('/readyz').finally(() => process.kill(pid, 'SIGKILL'))
    assert.deepEqual([paused.status, /broker 1001 of this host is not ready/.test(await paused.text())], [503, true])
    await eventually(async () => assert.equal((await get('/readyz')).status, 200))
    assert.match(readFileSync(logPath, 'utf8'), /"process":1001,"reason":"it was ended by SIGKILL"/)

    const refused = await runCommand(['broker', 'drain', '--host', 'node-a'], { bootstrap })
    assert.match(refused.stderr, /QUORUM_WOULD_BE_LOST/)
    assert.match(await run('broker drain --host node-a --force'), /broker 1001 is drained.*\nbroker 1 is drained/)
    await run('broker undrain --host node-a')
  }
  {
    await using _ = await start(1)
    assert.match(readFileSync(logPath, 'utf8'), /still a member/)
    await run('broker decommission 1001 --yes --wait')
    await eventually(async () => readFileSync(directory.join('data', 'process-1001', 'fenced')))
    await eventually(async () => assert.equal((await get('/readyz')).status, 200))
  }
  assert.doesNotMatch(readFileSync(logPath, 'utf8'), /it ended with status/)
  await using _ = await start(1)
  assert.deepEqual(
    (await list()).map(({ brokerId }) => brokerId),
    [1],
  )
  assert.deepEqual([await run('consume old'), await run('consume new')], ['a\n', 'b\n'])
})

test('the service fails if it has to kill a process that does not stop', async (t) => {
  using directory = new TemporaryDirectory()
  const { ports, release } = await reservePorts(2, '127.0.0.1', 2)
  t.after(release)
  const settings = { 'peer.listen': `127.0.0.1:${ports[1]}`, 'broker.processes': '2', 'shutdown.grace.ms': '1000' }
  const paths = { dataDir: directory.join('data'), logPath: directory.join('log') }
  const service = await BrokerProcess.start({
    brokerId: 1,
    host: '127.0.0.1',
    port: ports[0]!,
    settings,
    ...paths,
    stopTimeoutMs: 60_000,
  })
  try {
    const pid = await eventually(async () => {
      const { stdout } = await runCommand(['broker', 'list', '--output', 'json'], { bootstrap: service.address })
      const [, second] = JSON.parse(String(stdout)) as ListedBroker[]
      assert.ok(second?.pid)
      return second.pid
    })
    process.kill(pid, 'SIGSTOP')
  } finally {
    await service.stop()
  }
  assert.match(await service.exited, /status 1$/)
})

test("a secured host's certificate identifies all its processes, or the host does not start", async (t) => {
  using directory = new TemporaryDirectory()
  const { ports, release } = await reservePorts(1, '127.0.0.1', 103)
  t.after(release)
  const init = ['security', 'init', '--broker', `1=localhost:${ports[0]}`, '--processes', '2', '--dir', directory.path]
  assert.equal((await runCommand(init)).status, 0)
  const flags = ['--config', directory.join('broker-1', 'broker.toml')]
  const dataDir = directory.join('data')
  const settings = { 'peer.listen': `127.0.0.1:${ports[0]! + 100}` }
  const options = { brokerId: 1, dataDir, host: '127.0.0.1', port: ports[0]!, logPath: directory.join('log') }
  const service = await BrokerProcess.start({ ...options, settings, flags })
  try {
    const checked = await runCommand(['security', 'check', '--profile', directory.join('admin', 'client.env')])
    assert.match(String(checked.stdout), /1001/, checked.stderr)
    assert.equal(checked.status, 0)
  } finally {
    await service.stop()
  }
  const { status, stderr } = await runProcess(['broker', ...flags, '--data', dataDir, '--processes', '3'])
  assert.match(stderr, /broker 2001: .*broker-2001\..*security issue --broker \S+ --processes/)
  assert.equal(status, 78)
})

test('a host outlives a missing disk, and its stopped brokers are verified and recovered together', async (t) => {
  using directory = new TemporaryDirectory()
  const { ports, release } = await reservePorts(4, '127.0.0.1', 3)
  t.after(release)
  const [bootstrap, peer, , otherPeer] = ports.map((port) => `127.0.0.1:${port}`) as [string, string, string, string]
  const [first, second, logPath] = [directory.join('a'), directory.join('b'), directory.join('log')]
  const common = { host: '127.0.0.1', logPath }
  await using stack = new AsyncDisposableStack()
  const settings = { 'peer.listen': peer, join: otherPeer, 'broker.processes': '3', 'data.extra.dirs': second }
  const options = { ...common, brokerId: 2, dataDir: first, port: ports[0]!, settings }
  const [controller, service] = await Promise.all([
    BrokerProcess.start({
      ...common,
      brokerId: 1,
      dataDir: directory.join('c'),
      port: ports[2]!,
      settings: { 'peer.listen': otherPeer },
    }),
    BrokerProcess.start(options),
  ])
  stack.defer(() => controller.kill())
  stack.defer(() => service.stop())
  await runCommand('topic create t --partitions 4 --replication-factor 1'.split(' '), { bootstrap })
  await runCommand(['produce', 't', '--partition', '0'], { bootstrap, input: 'a\n' })
  await service.stop()

  renameSync(second, `${second}.unmounted`)
  const stopping = new AbortController()
  const degraded = BrokerProcess.start(options, stopping.signal).catch(() => null)
  try {
    await eventually(async () => assert.match(readFileSync(logPath, 'utf8'), /"process":1002.*REGISTRATION_REFUSED/))
    await eventually(async () => assert.equal((await fetch(`http://${bootstrap}/livez`)).status, 200))
  } finally {
    stopping.abort()
    await degraded
  }
  rmSync(second, { recursive: true })
  renameSync(`${second}.unmounted`, second)

  await controller.kill()
  assert.match(String((await runCommand(['backup', 'verify', first])).stdout), /process-2002\/metadata/)
  const flags = Object.entries({ ...settings, 'broker.id': '2', listen: bootstrap }).flatMap((pair) => [
    '--set',
    pair.join('='),
  ])
  const planned = await runProcess(['cluster', 'recover', '--dry-run', '--output', 'json', '--data', first, ...flags])
  assert.equal(planned.status, 0, planned.stderr)
  assert.deepEqual(JSON.parse(String(planned.stdout)).plan.lostBrokerIds, [1])
})

test('revoking the certificate of a host names all its brokers before the confirmation', async () => {
  using directory = new TemporaryDirectory()
  const dir = ['--dir', directory.join('security')]
  await runCommand(['security', 'init', '--broker', '2=localhost:9400', '--processes', '2', ...dir])
  const { stderr } = await runCommand(['security', 'revoke', '--broker', '2', ...dir])
  assert.match(stderr, /brokers 2, 1002 share this certificate/)
})
