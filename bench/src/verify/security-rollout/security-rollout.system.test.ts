/**
 * Secures an open cluster while clients write and read, following the steps in docs/security.md.
 *
 * A deep run starts each broker in its own process, whose log is kept after a failure.
 */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { parseEnv } from 'node:util'
import type { Client } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { IS_DEEP } from '@stratalog/test-support'
import { outputOf } from '../kafka-compat/run-process.ts'
import { type Brokers, startInProcess, startProcesses } from './brokers.ts'
import {
  type ConnectionSettings,
  openClient,
  openKafkaSender,
  openStratalogSender,
  SteadyReader,
  SteadyWriter,
} from './steady-clients.ts'

type Settings = Readonly<Record<string, string>>

const ROOT = join(import.meta.dirname, '../../../..')
const COMMAND = [process.execPath, join(ROOT, 'deploy/bin/stratalog.mjs')]
const [TOPIC, GROUP] = ['orders', 'billing']
const DEADLINE_MS = 180_000

const directory = await mkdtemp(join(tmpdir(), 'stratalog-change-over-'))
const files = join(directory, 'security')
const profile = join(files, 'admin/client.env')
let hasPassed = false
test.after(async () => {
  if (hasPassed || !IS_DEEP) await rm(directory, { recursive: true })
  else console.error(`the brokers' logs are in ${directory}/data`)
})

function stratalog(args: readonly string[], input = ''): Promise<string> {
  const env = { STRATALOG_FROM_SOURCE: '1', STRATALOG_PROFILE: profile }
  return outputOf([...COMMAND, ...args], { env, input })
}

/** The values of each rolling restart. */
async function readSteps(): Promise<readonly Settings[]> {
  const page = await readFile(join(ROOT, 'docs/security.md'), 'utf8')
  const lines = page.split('\n')
  const begin = lines.findIndex((line) => line.startsWith('| Restart |'))
  const cellsOf = (line = ''): string[] => [...line.matchAll(/\| `([^`]+)`(?= \|)/g)].map(([, text = '']) => text)
  const names = cellsOf(lines[begin])
  const rows = lines.slice(begin + 2, lines.indexOf('', begin)).map(cellsOf)
  return rows.map((row) => Object.fromEntries(names.map((name, index) => [name, row[index] ?? ''])))
}

/** The second half of a broker's settings file. */
async function readSecurity(brokerId: number): Promise<Settings> {
  const own = join(files, `broker-${brokerId}`)
  const [, security = ''] = (await readFile(join(own, 'broker.toml'), 'utf8')).split('# Authentication and')
  const settings = [...security.matchAll(/^(\S+) = "(.*)"$/gm)]
  return Object.fromEntries(
    settings.map(([, name = '', value = '']) => [name, name.endsWith('.file') ? resolve(own, value) : value]),
  )
}

async function until(condition: () => Promise<string | null> | string | null): Promise<void> {
  const deadlineMs = performance.now() + DEADLINE_MS
  for (;;) {
    const missing = await condition()
    if (missing === null) return
    assert.ok(performance.now() < deadlineMs, missing)
    await delay(100)
  }
}

async function healthy({ admin }: Client): Promise<void> {
  await until(async () => {
    const problems = await admin.describeCluster().then((cluster) => cluster.problems, String)
    return problems.length === 0 ? null : `the cluster is not healthy: ${problems}`
  })
}

async function restartAll(brokers: Brokers, step: Settings, client: Client): Promise<void> {
  for (const brokerId of brokers.addresses.keys()) {
    await brokers.restart(brokerId, { ...(await readSecurity(brokerId)), ...step })
    await healthy(client)
  }
}

async function readAll(access: ConnectionSettings): Promise<readonly string[]> {
  await using client = openClient(access)
  await using consumer = createConsumer(client)
  const values: string[] = []
  for await (const { value } of await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })) {
    values.push(String(value))
  }
  return values
}

/**
 * Creates the cluster's security files.
 * @returns the administrator's connection settings.
 */
async function initSecurity({ addresses }: Brokers, { admin }: Client): Promise<ConnectionSettings> {
  const { clusterId } = await admin.describeCluster()
  const hosts = Array.from(addresses, ([brokerId, address]) => ['--broker', `${brokerId}=${address}`])
  await stratalog(['security', 'init', '--dir', files, '--cluster-id', clusterId, ...hosts.flat()])
  const variables = parseEnv(await readFile(profile, 'utf8'))
  const {
    STRATALOG_BOOTSTRAP: bootstrap = '',
    STRATALOG_TLS_CA: ca = '',
    STRATALOG_PASSWORD: password = '',
  } = variables
  return { bootstrap, secured: { ca, user: 'admin', password } }
}

/**
 * Creates a user that may write and read.
 * @returns its connection settings.
 */
async function addUser({ admin }: Client, { bootstrap, secured }: ConnectionSettings): Promise<ConnectionSettings> {
  const [user, password] = ['app', 'secret of app']
  await admin.security.setPassword(user, password)
  const to = (resourceType: 'topic' | 'group', name: string, operation: 'read' | 'write' | 'describe') =>
    ({
      resourceType,
      name,
      pattern: 'literal',
      principal: `User:${user}`,
      permission: 'allow',
      host: '*',
      operation,
    }) as const
  await admin.security.createAcls([to('topic', TOPIC, 'write'), to('topic', TOPIC, 'read'), to('group', GROUP, 'read')])
  return { bootstrap, secured: { ca: secured?.ca ?? '', user, password } }
}

test('an open cluster is secured by rolling restarts, and no client fails or misses a record', async () => {
  await using brokers = await (IS_DEEP ? startProcesses : startInProcess)(join(directory, 'data'))
  const open: ConnectionSettings = { bootstrap: [...brokers.addresses.values()].join(',') }
  await using outsider = openClient(open)
  await healthy(outsider)
  await outsider.admin.upgradeCluster()
  await outsider.admin.createTopic({ name: TOPIC, partitionCount: 3, replicationFactor: 3 })
  const administrator = await initSecurity(brokers, outsider)

  const clients = [
    new SteadyWriter('own', TOPIC, openStratalogSender),
    new SteadyWriter('kafkajs', TOPIC, openKafkaSender),
    new SteadyReader(TOPIC, GROUP),
  ] as const
  await using _stopped = {
    [Symbol.asyncDispose]: async () => void (await Promise.allSettled(clients.map((each) => each.stop()))),
  }
  for (const each of clients) await each.start(open)

  const [first, ...others] = await readSteps()
  await restartAll(brokers, first!, outsider)
  await using client = openClient(administrator)
  const notices = async (): Promise<string> => (await client.admin.describeCluster()).notices.join('\n')
  assert.match(await notices(), /clients connected without TLS: 127\.0\.0\.1/)
  assert.match(await notices(), /clients connected without authentication: 127\.0\.0\.1/)
  const user = await addUser(client, administrator)
  for (const each of clients) {
    await each.stop()
    await each.start(user)
  }
  await outsider.close()
  await until(async () => /clients connected without.*/.exec(await notices())?.[0] ?? null)

  for (const step of others) await restartAll(brokers, step, client)
  await stratalog(['security', 'check', '--timeout', '30000'])
  assert.equal(await notices(), '')

  const [own, kafkajs, reader] = clients
  await Promise.all([own.stop(), kafkajs.stop()])
  const acknowledged = [...own.acknowledged, ...kafkajs.acknowledged].toSorted()
  await until(() => (reader.values.length >= acknowledged.length ? null : 'the group has not read everything'))
  await reader.stop()
  assert.deepEqual(reader.values.toSorted(), acknowledged)
  assert.deepEqual((await readAll(user)).toSorted(), acknowledged)
  hasPassed = true
})
