/** Runs the commands of docs/deployment.md that install a broker's keys, and a broker as an unprivileged user. */
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { missingTool, until } from '@stratalog/test-support'
import type { ProcessCluster } from '../cluster/process-cluster.ts'
import { planSecured, securityPath, succeed } from '../cluster/security-fixture.ts'
import { waitForOutput } from '../command-process.ts'

const MAIN = fileURLToPath(new URL('../../main.ts', import.meta.url))
const GUIDE = readFileSync(new URL('../../../../docs/deployment.md', import.meta.url), 'utf8')
/** Stands for the user and group `stratalog`. */
const SERVICE_ID = 10_001

function asUser(id: number): string[] {
  return [`--reuid=${id}`, `--regid=${id}`, '--clear-groups']
}

function canRead(id: number, path: string): boolean {
  return spawnSync('setpriv', [...asUser(id), 'test', '-r', path]).status === 0
}

async function servedSerialNumber(cluster: ProcessCluster): Promise<string> {
  const port = Number(cluster.addressOf(1).split(':')[1])
  const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(securityPath(cluster, 'ca.pem')) })
  await once(socket, 'secureConnect')
  const { serialNumber } = socket.getPeerX509Certificate()!
  socket.destroy()
  return serialNumber
}

test('the service user reads the installed and the renewed keys, and other users cannot', async (t) => {
  if (process.getuid?.() !== 0) return t.skip('needs root to change the user')
  if (spawnSync('setpriv', ['--version']).status !== 0) return t.skip(missingTool('setpriv'))
  if (![MAIN, process.execPath].every((path) => canRead(SERVICE_ID, path))) return t.skip('needs a readable checkout')
  await using cluster = await planSecured(1)
  const [etc, data] = [join(cluster.path, 'etc'), join(cluster.path, 'data')]
  chmodSync(cluster.path, 0o755)
  mkdirSync(data, { mode: 0o700 })
  chownSync(data, SERVICE_ID, SERVICE_ID)
  const commands = GUIDE.match(/^install .* broker-1\/.*$/gm) ?? []
  const [install, renew] = commands.map((line) => (): void => {
    const command = line.replace('--group=stratalog', `--group=${SERVICE_ID}`).replace('/etc/stratalog', etc)
    execFileSync('sh', ['-c', command], { cwd: securityPath(cluster) })
  })
  assert.ok(install !== undefined && renew !== undefined)
  assert.equal(canRead(SERVICE_ID, securityPath(cluster, 'broker-1/broker.key')), false)

  install()
  const args = ['--conditions=typescript-source', MAIN, 'broker', '--config', `${etc}/broker.toml`, '--data', data]
  // The service user cannot read the test run's bundle.
  const env = { ...process.env, TEST_BUNDLE: undefined }
  const broker = spawn('setpriv', [...asUser(SERVICE_ID), process.execPath, ...args], { cwd: data, env })
  try {
    await waitForOutput(broker, /serves at/)
    await succeed(cluster, ['security', 'check'])
    await succeed(cluster, ['security', 'issue', '--renew', '--dir', securityPath(cluster)])
    renew()
    broker.kill('SIGHUP')
    const { serialNumber } = new X509Certificate(readFileSync(securityPath(cluster, 'broker-1/broker.pem')))
    await until(async () => (await servedSerialNumber(cluster)) === serialNumber, 'the new certificate is in use')
    for (const name of ['broker.key', 'admin.password']) assert.equal(canRead(SERVICE_ID + 1, `${etc}/${name}`), false)
  } finally {
    if (broker.kill('SIGTERM')) await once(broker, 'close')
  }
})
