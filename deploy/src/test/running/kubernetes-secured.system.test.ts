/** Real brokers, started from the rendered chart with security enabled. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderChart, resourceOf } from './chart.ts'
import { BASE, READY, restartAndBackUp, secretOf, skip } from './pod-procedures.ts'
import { Pods, podNetwork } from './pods.ts'
import { IMAGE, START_MS } from './sandbox.ts'
import { HOST } from './sandbox-network.ts'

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
