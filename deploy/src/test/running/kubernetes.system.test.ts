/** Real brokers, started from the rendered chart, follow the procedures of docs/kubernetes.md. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { renderChart, resourceOf, runTool, type Strings, toolSkipReason } from './chart.ts'
import { API_SERVER_PORT, brokerHost, CLIENT_POD, Pods, podNetwork } from './pods.ts'
import { IMAGE, START_MS, sandboxSkipReason } from './sandbox.ts'
import { HOST, type SandboxNetwork } from './sandbox-network.ts'

const skip = sandboxSkipReason() ?? toolSkipReason('helm', 'openssl')

const BASE = { backup: { enabled: true, claimName: 'backups' } }
const READY = 'stratalog cluster ready --wait 3m'

/** Writes 100 records before each restart, and checks that the backup job saves them all. */
async function restartAndBackUp(pods: Pods): Promise<void> {
  await pods.runJob('stratalog topic create orders')
  for (const id of [2, 1, 0]) {
    await pods.runJob(`${READY}; seq 100 | stratalog produce orders`)
    assert.equal(await pods.brokers[id]!.stop(), 0)
    await pods.startBrokers(id)
  }
  await pods.runJob(READY)
  await pods.runJob()
  assert.match(
    await pods.runJob('stratalog cluster health; stratalog backup verify /backup/stratalog'),
    /orders +3 +300 .* intact/,
  )
}

async function assertUnsafeUpgradesAreRefused(pods: Pods): Promise<void> {
  const check = (values: object, plan: object = {}) => pods.checkUpgrade(values, { oldCount: 3, ...plan })
  await assert.rejects(check({ settings: { 'topic.defaults.retension.ms': 1 } }), /did you mean/)
  const tieredStorage = { url: 's3://history', credentialsSecret: 'keys' }
  await assert.rejects(check({ tieredStorage, settings: { 'remote.storage.endpoint': 'host:9000' } }), /endpoint must/)
  // Only a broker that has caught up reports the cluster's members.
  const patient = { readyCount: 3, waitMs: 120_000 }
  await assert.rejects(check({ replicas: 1, controllers: 1 }, patient), /cannot shrink below 3/)
  await assert.rejects(check({ replicas: 4 }, { ...patient, claimedIds: [3] }), /delete pvc .* data-stratalog-3/)
  await assert.rejects(check({}, { before: { hasBucket: true } }), /keep tieredStorage.url/)
  await assert.rejects(check({}, { before: { site: 'east' } }), /keep broker.site at east/)
  await assert.rejects(check({}, { before: { securityStep: 3 }, readyCount: 3 }), /migrationStep/)
  await check({}, { before: { securityStep: 1 }, readyCount: 3 })
  await check({}, { namespace: 'unreachable' })
  await assert.rejects(check({}, { namespace: 'unreachable', readyCount: 3 }), /reaches none/)
  await pods.brokers[2]!.stop()
  await check({})
  await pods.startBrokers(2)
  await pods.brokers[0]!.stop()
  await assert.rejects(check({}), /would stop stratalog-2 while stratalog-0 runs no broker/)
  await check({}, { restarts: false })
  await pods.startBrokers(0)
}

test('plain pods survive a rolling restart, take a backup, and recover from two lost volumes', { skip }, async () => {
  await using network = await podNetwork()
  const pods = new Pods(network, renderChart(BASE))
  await pods.startBrokers(0, 1, 2)
  const list = await pods.runJob('stratalog broker list')
  for (const id of [0, 1, 2]) assert.match(list, new RegExp(`${brokerHost(id)}:9400 +node-${id} +zone-${id} .*running`))
  pods.resources = renderChart({ ...BASE, joinOnly: true })
  await restartAndBackUp(pods)
  await assertUnsafeUpgradesAreRefused(pods)

  pods.resources = renderChart({ ...BASE, joinOnly: true, maintenance: true })
  for (const id of [0, 1]) {
    await pods.brokers[id]!.stop('SIGKILL')
    rmSync(network.volume(`data-stratalog-${id}`), { recursive: true })
  }
  const survivor = await pods.createBroker(2)
  await survivor.waitForOutput('in maintenance')
  const { status, text } = survivor.run(
    'stratalog cluster recover --config /etc/stratalog/broker.toml --lost 0,1 --yes'.split(' '),
  )
  assert.equal(status, 0, text)
  assert.equal(await survivor.stop(), 0)
  pods.resources = renderChart({ ...BASE, joinOnly: true })
  await pods.startBrokers(0, 1, 2)
  assert.match(
    await pods.runJob(`${READY}; kcat -b stratalog:9400 -C -t orders -e -q | wc -l`),
    /3 brokers up.*\n300\n/s,
  )
})

async function secretOf(dir: string, args: readonly string[], ids: readonly number[]): Promise<Strings> {
  const brokers = ids.flatMap((id) => ['--broker', `${id}=${brokerHost(id)}:9400,stratalog,${HOST}`])
  const issued = await runCommand(['security', ...args, '--dir', dir, ...brokers])
  assert.equal(issued.status, 0, issued.stderr)
  const { stdout } = await runCommand(['security', 'kubernetes-secret', '--dir', dir, '--name', 'keys'])
  const { metadata, data } = JSON.parse(String(stdout))
  assert.equal(metadata.name, 'keys')
  return Object.fromEntries(Object.entries(data as Strings).map(([key, value]) => [key, atob(value)]))
}

test('secured pods do the same, serve external clients, and accept a fourth pod', { skip }, async () => {
  await using network = await podNetwork()
  const external = { enabled: true, type: 'NodePort', host: HOST }
  const pods = new Pods(network, renderChart({ ...BASE, external, security: { enabled: true, secret: 'keys' } }))
  const secret = await secretOf(network.volume('security'), ['init', '--cluster-id', 'stratalog'], [0, 1, 2])
  pods.secrets['keys'] = secret
  const keysOf = (...args: Parameters<Pods['optionsOf']>): unknown[] =>
    Object.values(pods.optionsOf(...args).files!).filter((text) => String(text).includes('PRIVATE KEY'))
  assert.deepEqual(keysOf(resourceOf(pods.resources, 'StatefulSet').spec.template, 'stratalog-1'), [
    secret['broker-1.broker.key'],
  ])
  assert.deepEqual(keysOf(resourceOf(pods.resources, 'CronJob').spec.jobTemplate.spec.template), [])
  await pods.startBrokers(0, 1, 2)
  await restartAndBackUp(pods)
  await assert.rejects(
    pods.runJob('unset STRATALOG_USER STRATALOG_PASSWORD_FILE; stratalog topic list'),
    /SASL_AUTHENTICATION_FAILED/,
  )
  assert.equal(pods.brokers[0]!.run(IMAGE.healthCheck).status, 0)
  await pods.checkUpgrade({ external, security: { enabled: true } }, { oldCount: 3, waitMs: START_MS })

  await pods.publishNodePorts()
  const login = `sasl.mechanism=PLAIN\nsasl.username=admin\nsasl.password=${secret['broker-0.admin.password']}`
  const files = {
    '/ca.pem': secret['broker-0.ca.pem']!,
    '/kcat.conf': `security.protocol=SASL_SSL\nssl.ca.location=/ca.pem\n${login}`,
  }
  assert.deepEqual(await network.kcat(HOST, 'host:30400', '-F /kcat.conf', files), [
    'host:30401',
    'host:30402',
    'host:30403',
  ])

  pods.secrets['keys'] = await secretOf(network.volume('security'), ['issue'], [3])
  await pods.startBrokers(3)
  assert.match(await pods.runJob(READY), /4 brokers up/)
})

test('a running cluster is secured in steps, and a new one is restored from its backup', { skip }, async () => {
  await using network = await podNetwork()
  const values = { ...BASE, replicas: 1, controllers: 1 }
  const pods = new Pods(network, renderChart(values))
  await pods.startBrokers(0)
  const { clusterId } = JSON.parse(await pods.runJob('stratalog cluster health --output json'))
  pods.secrets['stratalog-brokers'] = await secretOf(
    network.volume('security'),
    ['init', '--cluster-id', clusterId],
    [0],
  )
  for (const migrationStep of [1, 2, 0]) {
    await network.kcat(CLIENT_POD, 'stratalog:9400')
    pods.resources = renderChart({ ...values, security: { enabled: true, clusterId, migrationStep } })
    await pods.startBrokers(0)
  }
  await pods.runJob()
  await pods.brokers[0]!.stop()
  rmSync(network.volume('data-stratalog-0'), { recursive: true })
  pods.resources = renderChart({
    ...values,
    security: { enabled: true, clusterId },
    backup: { ...BASE.backup, restore: true },
  })
  await pods.startBrokers(0)
  assert.match(await pods.runJob(), /\b3 records/)
})

/** Returns the data of a TLS Secret with a self-signed certificate. */
function certificateFor(network: SandboxNetwork, names: string): Strings {
  const key = network.volume('tls.key')
  const options = '-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=test'.split(' ')
  const certificate = runTool('openssl', ['req', ...options, '-keyout', key, '-addext', `subjectAltName=${names}`])
  return { 'tls.crt': certificate, 'tls.key': readFileSync(key, 'utf8'), 'ca.crt': certificate }
}

const API_SERVER = `
  https.createServer({ cert: process.env.CERT, key: process.env.KEY }, ({ url, headers }, response) => {
    response.statusCode = headers.authorization === 'Bearer a-token' ? 200 : 403
    response.end(JSON.stringify({ metadata: { labels: { 'topology.kubernetes.io/zone': 'zone-of-' + path.basename(url) } } }))
  }).listen(${API_SERVER_PORT}, () => console.log('listening'))`

test('pods read their zone from the node, share a certificate, and write history and tables', { skip }, async () => {
  await using network = await podNetwork()
  const values = {
    ...BASE,
    replicas: 2,
    controllers: 1,
    security: {
      enabled: true,
      sharedCertificateSecret: 'tls',
      adminPasswordSecret: 'admin',
      plaintextInside: true,
      superUsers: ['User:ANONYMOUS'],
    },
    tieredStorage: { url: 'file:///lake/history' },
    tableWriter: { enabled: true, userSecret: 'admin' },
    settings: {
      'topic.defaults.table.location': 'file:///lake/{topic}',
      'topic.defaults.table.commit.interval.ms': 1000,
    },
    extraVolumes: [{ name: 'lake', persistentVolumeClaim: { claimName: 'lake' } }],
    extraVolumeMounts: [{ name: 'lake', mountPath: '/lake' }],
  }
  const pods = new Pods(network, renderChart(values, '1.28.0'))
  const api = certificateFor(network, `IP:${network.addressOf(HOST)}`)
  const environment = { CERT: api['tls.crt']!, KEY: api['tls.key']! }
  await network.start(HOST, { command: ['node', '-e', API_SERVER], environment }).waitForOutput('listening')
  pods.secrets['tls'] = certificateFor(
    network,
    'DNS:stratalog,DNS:*.stratalog-brokers.default.svc,DNS:*.stratalog.stratalog',
  )
  pods.secrets['admin'] = { username: 'admin', password: 'a-password' }
  pods.secrets['api-access'] = { 'ca.crt': api['ca.crt']!, token: 'expired' }
  await assert.rejects(pods.createBroker(0), /cannot take the rack from node node-0: HTTP 403/)
  pods.secrets['api-access'] = { 'ca.crt': api['ca.crt']!, token: 'a-token' }
  await pods.startBrokers(0, 1)
  const create = 'stratalog topic create from-client --config remote.storage.enable=true'
  assert.match(await pods.runJob(`${create}; stratalog broker list`), /zone-of-node-0.*zone-of-node-1/s)
  await network.kcat(CLIENT_POD, 'stratalog:9400')
  const writer = network.start(CLIENT_POD, pods.optionsOf(resourceOf(pods.resources, 'Deployment').spec.template))
  await pods.runJob('stratalog bucket sync from-client')
  await until(
    () => runTool('find', [network.volume('lake'), '-name', '*.parquet']) !== '',
    () => writer.output,
    START_MS,
  )
})
