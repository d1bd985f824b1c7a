/** `broker decommission` of a broker that is still running. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { requestHttp, startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'
import { runCommand } from '../run-command.ts'

const LIMIT = { timeout: 120_000 }
const decommission = (brokerId: number, bootstrap: string) =>
  runCommand(['broker', 'decommission', String(brokerId), '--yes', '--wait'], { bootstrap })

test('a decommissioned broker exits, and the command that talks to it completes', LIMIT, async () => {
  using directory = new TemporaryDirectory()
  const settings = { 'log.level': 'info', 'shutdown.grace.ms': '2000' }
  await using cluster = await DevCluster.start({ brokerCount: 3, dataDir: directory.path, basePort: 0, settings })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  const events: string[] = []
  const supervised = cluster.supervise(({ kind, brokerId }) => events.push(`${kind} ${brokerId}`))
  const { controllerId } = await client.admin.describeCluster()
  const leaving = cluster.broker(controllerId!)

  const { status, stdout, stderr } = await decommission(leaving.brokerId, leaving.address)
  assert.equal(status, 0, stderr)
  assert.match(String(stdout), /has left the cluster/)
  assert.equal(await leaving.exited, 'ended with status 78')
  assert.match(await readFile(leaving.logPath, 'utf8'), /error: BROKER_DECOMMISSIONED: broker \d was decommissioned/)
  await assert.rejects(leaving.restart(), { code: 'REGISTRATION_REFUSED', message: /BROKER_DECOMMISSIONED/ })

  await client.admin.createTopic({ name: 'orders', partitionCount: 3, replicationFactor: 2 })
  await using producer = createProducer(client)
  await Promise.all(
    Array.from({ length: 10 }, (_, n) => producer.send({ topic: 'orders', partition: n % 3, value: 'x' })),
  )
  await cluster.stop()
  await supervised
  assert.deepEqual(events, [`decommissioned ${leaving.brokerId}`])
})

test('a broker that was partitioned or stopped during its removal learns of it from its peers', LIMIT, async () => {
  await using cluster = await startTestCluster({ brokerCount: 5 })
  const [first, , , partitioned, stopped] = cluster.brokers
  cluster.cut(4)
  await stopped!.stop()
  for (const { status, stderr } of await Promise.all([4, 5].map((id) => decommission(id, first!.bootstrap)))) {
    assert.equal(status, 0, stderr)
  }
  assert.equal((await requestHttp(partitioned!.bootstrap, '/readyz')).status, 200)

  cluster.heal()
  const { code, message } = await partitioned!.broker.removed
  assert.equal(code, 'BROKER_DECOMMISSIONED')
  assert.match(message, /according to broker [123]/)
  const isListening = () => requestHttp(partitioned!.bootstrap, '/livez').then(Boolean, () => false)
  while (await isListening());
  await assert.rejects(stopped!.restart(), { code: 'REGISTRATION_REFUSED', message: /BROKER_DECOMMISSIONED/ })
})
