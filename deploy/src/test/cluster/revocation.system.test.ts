/** `security revoke` against three brokers that were set up by `security init`. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type TLSSocket } from 'node:tls'
import { Broker, loadConfig } from '@stratalog/broker'
import { freePorts } from '@stratalog/broker/free-ports'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'

const LIMIT = { timeout: 120_000 }
const directory = new TemporaryDirectory()
const dir = directory.join('security')
const brokers = new Map<number, Broker>()

async function run(...args: string[]) {
  const { status, stdout, stderr } = await runCommand(args, { env: { STRATALOG_PROFILE: `${dir}/admin/client.env` } })
  return { status, text: `${stdout}${stderr}` }
}

async function succeeds(...args: string[]): Promise<string> {
  const { status, text } = await run(...args)
  assert.equal(status, 0, `${args.join(' ')}: ${text}`)
  return text
}

async function fails(pattern: RegExp, ...args: string[]): Promise<void> {
  const { status, text } = await run(...args)
  assert.notEqual(status, 0, `${args.join(' ')}: ${text}`)
  assert.match(text, pattern)
}

const revoke = (...args: string[]): string[] => ['security', 'revoke', '--dir', dir, '--yes', ...args]
const issue = (...args: string[]) => succeeds('security', 'issue', '--dir', dir, ...args)
const addressOf = (brokerId: number): string => `127.0.0.1:${brokers.get(brokerId)!.address.port}`

async function start(brokerId: number): Promise<void> {
  const flags = { 'data.dir': directory.join(`data-${brokerId}`), 'log.level': 'silent', 'shutdown.grace.ms': 500 }
  brokers.set(brokerId, await Broker.start(loadConfig({ file: `${dir}/broker-${brokerId}/broker.toml`, flags })))
}

/** Validity times have a resolution of one second. */
const nextSecond = (): Promise<void> => delay(1001 - (Date.now() % 1000))

interface Visit {
  readonly socket: TLSSocket
  readonly isServed: boolean
  readonly isResumed: boolean
  readonly session: Buffer | undefined
}

/** Sends one HTTP request with the client certificate in `path`, and leaves the connection open. */
async function visit(brokerId: number, path: string, resumed?: Buffer): Promise<Visit> {
  const [cert, key, ca] = ['client.pem', 'client.key', 'ca.pem'].map((name) => readFileSync(`${path}/${name}`))
  const socket = connect({
    host: '127.0.0.1',
    port: brokers.get(brokerId)!.address.port,
    cert,
    key,
    ca,
    session: resumed,
  })
  let session: Buffer | undefined
  socket.on('session', (ticket) => {
    session = ticket
  })
  socket.on('error', () => socket.destroy())
  await once(socket, 'secureConnect')
  const isResumed = socket.isSessionReused()
  socket.write('GET /v1/topics HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n')
  const isServed = await new Promise<boolean>((resolve) => {
    socket.once('data', (head) => resolve(String(head).startsWith('HTTP/1.1 200')))
    socket.once('close', () => resolve(false))
  })
  return { socket, isServed, isResumed, session }
}

async function isServed(brokerId: number, path: string): Promise<boolean> {
  const result = await visit(brokerId, path)
  result.socket.destroy()
  return result.isServed
}

async function brokerStates(seenFrom: number): Promise<string> {
  const text = await succeeds('broker', 'list', '--output', 'json', '--bootstrap', addressOf(seenFrom))
  return (JSON.parse(text) as { state: string }[]).map(({ state }) => state).join(' ')
}

before(async () => {
  const addresses = (await freePorts(3)).flatMap((port, index) => ['--broker', `${index + 1}=127.0.0.1:${port}`])
  assert.equal((await runCommand(['security', 'init', '--dir', dir, ...addresses])).status, 0)
  await Promise.all([1, 2, 3].map(start))
  await succeeds('cluster', 'upgrade')
})

after(async () => {
  await Promise.all(Array.from(brokers.values(), (broker) => broker.stop()))
  directory[Symbol.dispose]()
})

test('a revoked client is refused on open, new and resumed connections, until that is undone', LIMIT, async (t) => {
  await issue('--client', 'alice', '--client', 'bob')
  const open = await Promise.all([1, 2, 3].map((brokerId) => visit(brokerId, `${dir}/alice`)))
  const other = await visit(1, `${dir}/bob`)
  t.after(() => other.socket.destroy())
  assert.ok(open.every((each) => each.isServed))
  const closed = open.map(({ socket }) => new Promise((resolve) => socket.once('close', resolve)))

  await succeeds(...revoke('--cert', `${dir}/alice/client.pem`))
  await Promise.all(closed)
  assert.equal(await isServed(2, `${dir}/alice`), false)
  const asAlice = ['--tls-cert', `${dir}/alice/client.pem`, '--tls-key', `${dir}/alice/client.key`]
  await fails(
    /BROKER_NOT_AVAILABLE[\s\S]*because it is revoked/,
    'topic',
    'list',
    '--tls-ca',
    `${dir}/ca.pem`,
    ...asAlice,
  )
  const resumed = await visit(1, `${dir}/alice`, open[0]!.session)
  assert.deepEqual([resumed.isResumed, resumed.isServed], [true, false])
  assert.equal(other.socket.destroyed, false)
  assert.match(await succeeds('security', 'revocations'), /key:[\da-f]{64} .*\(alice\)/)

  await brokers.get(3)!.stop()
  await start(3)
  assert.equal(await isServed(3, `${dir}/alice`), false)

  const unrevoke = ['security', 'unrevoke', '--client', 'alice', '--dir', dir, '--yes']
  assert.match(await succeeds(...unrevoke, '--dry-run'), /would remove/)
  await succeeds(...unrevoke)
  await until(() => isServed(3, `${dir}/alice`))
  assert.match(await succeeds('security', 'revocations'), /no certificate is revoked/)
})

test('--client revokes the replaced certificates too, but not a later one', LIMIT, async () => {
  await issue('--client', 'carol')
  cpSync(`${dir}/carol`, directory.join('carol-old'), { recursive: true })
  await issue('--client', 'carol')
  await succeeds(...revoke('--client', 'carol', '--bootstrap', addressOf(1)))
  assert.equal(await isServed(1, directory.join('carol-old')), false)
  assert.equal(await isServed(1, `${dir}/carol`), false)
  await nextSecond()
  await issue('--client', 'carol')
  assert.equal(await isServed(1, `${dir}/carol`), true)
})

test('concurrent revocations are all kept, and a restore adds those of a backup', LIMIT, async () => {
  await issue('--client', 'dave')
  const { serialNumber } = new X509Certificate(readFileSync(`${dir}/dave/client.pem`))
  await Promise.all([serialNumber, '0A:01', '0x0a02'].map((serial) => succeeds(...revoke('--serial', serial))))
  await succeeds('backup', directory.join('backup'))
  await succeeds('security', 'unrevoke', 'serial:a01', '--serial', serialNumber)
  await succeeds(...revoke('--serial', 'a03'))
  await succeeds('restore', directory.join('backup'), '--bootstrap', addressOf(1))
  const listing = await succeeds('security', 'revocations', '--bootstrap', addressOf(1))
  for (const serial of ['a01', 'a02', 'a03']) assert.match(listing, new RegExp(`serial:${serial} `))
  assert.equal(await isServed(1, `${dir}/dave`), false)
})

test('restored revocations of another CA do not affect the same names and serial numbers', LIMIT, async () => {
  const otherDir = directory.join('other-security')
  await issue('--client', 'erin')
  assert.equal((await runCommand(['security', 'init', '--dir', otherDir, '--broker', '3=127.0.0.1:9092'])).status, 0)
  await succeeds('security', 'issue', '--dir', otherDir, '--client', 'erin')
  const { serialNumber } = new X509Certificate(readFileSync(`${dir}/erin/client.pem`))
  const selection = ['--broker', '3', '--client', 'erin', '--serial', serialNumber]
  await succeeds('security', 'revoke', '--yes', '--dir', otherDir, ...selection, '--issuer', `${otherDir}/ca.pem`)
  await succeeds('backup', directory.join('other-backup'))
  await succeeds('security', 'unrevoke', ...selection)
  await succeeds('restore', directory.join('other-backup'), '--bootstrap', addressOf(3))
  assert.match(await succeeds('security', 'revocations', '--bootstrap', addressOf(3)), /name:broker-3@[\da-f]{24}:/)
  assert.equal(await isServed(3, `${dir}/erin`), true)
  assert.doesNotMatch(await succeeds('cluster', 'health', '--bootstrap', addressOf(3)), /revoked/)

  await succeeds(...revoke('--serial', serialNumber, '--issuer', `${dir}/ca.pem`, '--bootstrap', addressOf(3)))
  assert.equal(await isServed(3, `${dir}/erin`), false)
})

test('invalid input, and revocations that would cause a lockout or quorum loss, are rejected', LIMIT, async () => {
  const listing = await succeeds('security', 'revocations')
  await fails(/no certificate given/, ...revoke())
  await fails(/add --yes/, 'security', 'revoke', '--serial', 'ff')
  await fails(/invalid value "xyz" for --serial/, ...revoke('--serial', 'xyz'))
  await fails(/is not a certificate/, ...revoke('--cert', `${dir}/admin/client.key`))
  await fails(/is not a CA certificate/, ...revoke('--serial', 'ff', '--issuer', `${dir}/admin/client.pem`))
  await fails(/applies only to --serial/, ...revoke('--client', 'admin', '--issuer', `${dir}/ca.pem`))
  await fails(/is a CA certificate/, ...revoke('--cert', `${dir}/ca.pem`))
  await fails(/FILE_NOT_FOUND[\s\S]*--serial/, ...revoke('--client', 'unknown'))
  await fails(/no revocation of serial:ff/, 'security', 'unrevoke', '--serial', 'ff')
  await fails(/only be set for all brokers/, 'broker', 'config', '1', '--set', 'tls.revoked.certificates=serial:ff')
  const tls = [
    '--tls-ca',
    `${dir}/ca.pem`,
    '--tls-cert',
    `${dir}/admin/client.pem`,
    '--tls-key',
    `${dir}/admin/client.key`,
  ]
  await fails(/your own connection/, ...revoke('--client', 'admin', ...tls))
  await fails(/controllers would lose their quorum/, ...revoke('--broker', '1', '--broker', '2'))
  await succeeds('topic', 'create', 'single', '--partitions', '3', '--replication-factor', '1')
  await fails(/quorum would be lost for single-\d[\s\S]*drain 2 --force/, ...revoke('--broker', '2'))
  await succeeds('topic', 'delete', 'single', '--yes')
  assert.match(await succeeds(...revoke('--broker', '2', '--dry-run')), /can be revoked/)
  assert.equal(await succeeds('security', 'revocations'), listing)
})

test('the active controller can be revoked, and then refuses clients until that is undone', LIMIT, async () => {
  const { controllerId } = JSON.parse(await succeeds('cluster', 'info', '--output', 'json')) as { controllerId: number }
  const isRefusing = async (): Promise<boolean> =>
    /clients are refused/.test((await run('cluster', 'health', '--bootstrap', addressOf(controllerId))).text)
  await succeeds(...revoke('--broker', String(controllerId)))
  await until(isRefusing)
  // A client that knows only this broker learns the others from it.
  await succeeds('topic', 'list', '--bootstrap', addressOf(controllerId))
  await succeeds('security', 'unrevoke', '--broker', String(controllerId))
  await until(async () => !(await isRefusing()) && (await run('cluster', 'health')).status === 0)
  // Each pair of brokers reconnects after its own backoff, and a revocation counts only reachable brokers.
  for (const seenFrom of [1, 2, 3]) {
    await until(async () => (await brokerStates(seenFrom)) === 'running running running')
  }
})

test('a revoked broker is disconnected, and returns with a new certificate', LIMIT, async () => {
  await succeeds(...revoke('--broker', '2', '--bootstrap', addressOf(2)))
  for (const seenFrom of [1, 3]) {
    await until(async () => (await brokerStates(seenFrom)) === 'running unreachable running')
  }
  await until(async () => (await brokerStates(2)) === 'unreachable running unreachable')
  await fails(
    /in use by broker 3, and broker 2 is unreachable/,
    ...revoke('--broker', '3', '--bootstrap', addressOf(1)),
  )
  await succeeds('topic', 'create', 'meanwhile', '--replication-factor', '2', '--bootstrap', addressOf(1))

  await nextSecond()
  await issue('--broker', `2=${addressOf(2)}`)
  await brokers.get(2)!.reloadCertificates()
  await until(async () => /^meanwhile/m.test((await run('topic', 'list', '--bootstrap', addressOf(2))).text))
})
