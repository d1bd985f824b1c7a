/** Recoveries stay visible in the CLI and the APIs, without failing the checks of a healthy cluster. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { runCommand } from '../run-command.ts'
import { untilReplicasDeleted } from './removed-replicas.ts'

test('a recovery is listed with its time, partitions and loss, also after a restart', async () => {
  await using site = await startBackupCluster(3)
  const { admin } = site.client
  await admin.createTopic({ name: 'orders', partitionCount: 1, replicationFactor: 3 })
  await admin.createTopic({ name: 'clicks', partitionCount: 1, replicationFactor: 1 })
  await site.run(['partition', 'move', 'clicks', '0', '--to', '2', '--wait'])
  await untilReplicasDeleted([site.brokers[0]!], 'clicks-0')
  await admin.produceRecords({ topic: 'orders', records: [{ value: 'a' }] })
  await site.run(['cluster', 'ready', '--wait', '1m'])
  assert.deepEqual((await admin.describeCluster()).incidents, [])
  await Promise.all(site.brokers.slice(1).map((broker) => broker.close({ timeoutMs: 0 })))
  const beforeMs = Date.now()
  const recovery = await site.run(['cluster', 'recover', '--lost', '2,3', '--allow-empty', '--yes', '--output', 'json'])
  const { plan } = JSON.parse(String(recovery.stdout))
  const { endOffset } = plan.partitions.find(({ topic }: { topic: string }) => topic === 'orders')

  const { incidents, causes } = await admin.describeCluster()
  assert.equal(incidents.length, 1)
  const { problem, partitions } = incidents[0]!
  assert.deepEqual(partitions, [
    { topic: 'clicks', partition: 0, endOffset: 0 },
    { topic: 'orders', partition: 0, endOffset },
  ])
  assert.deepEqual([problem.kind, problem.consequence, problem.severity], ['recovery', 'records-lost', 'urgent'])
  assert.ok(problem.sinceAtMs! >= beforeMs && problem.sinceAtMs! <= Date.now())
  assert.match(problem.text, new RegExp(`clicks-0 from offset 0 and orders-0 from offset ${endOffset}.* 2 and 3`))
  assert.equal(causes.find(({ title }) => /fewer replicas than desired/.test(title))?.consequence, 'at-risk')
  assert.match((await site.run(['partition', 'list', 'orders'])).stdout, / 1 \(3 desired\) /)

  await site.run(['topic', 'alter', 'orders', '--replication-factor', '1', '--wait'])
  await site.brokers[0]!.restart()
  const { bootstrap } = site.brokers[0]!
  await until(async () => (await runCommand(['cluster', 'health'], { bootstrap })).status === 0, 'a healthy cluster')
  await site.run(['cluster', 'ready'])
  assert.match(
    (await site.run(['cluster', 'health'])).stdout,
    /^healthy: .*\ntolerates .*\n\nurgent: A recovery may have lost records of 2 partitions and recent metadata changes, .* ago \(records lost\)\n/,
  )
  const json = JSON.parse((await site.run(['cluster', 'health', '--output', 'json'])).stdout)
  assert.deepEqual([json.healthy, json.problems, json.incidents], [true, [], incidents])
  const http = (await (await fetch(`http://${bootstrap}/v1/cluster`)).json()) as Record<string, unknown>
  assert.deepEqual([http['problems'], http['incidents']], [[], incidents])
})
