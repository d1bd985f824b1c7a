/** Real brokers, started from the rendered chart: its options for securing in steps, restoring, zones and tables. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { renderChart, resourceOf, runTool, type Strings } from './chart.ts'
import { BASE, secretOf, skip } from './pod-procedures.ts'
import { API_SERVER_PORT, CLIENT_POD, Pods, podNetwork } from './pods.ts'
import { START_MS } from './sandbox.ts'
import { HOST, type SandboxNetwork } from './sandbox-network.ts'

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
