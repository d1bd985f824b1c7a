/** Real brokers, started from the rendered chart, follow the procedures of docs/kubernetes.md. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { test } from 'node:test'
import { renderChart } from './chart.ts'
import { BASE, READY, restartAndBackUp, skip } from './pod-procedures.ts'
import { brokerHost, Pods, podNetwork } from './pods.ts'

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
