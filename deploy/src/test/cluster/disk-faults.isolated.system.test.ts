/** The syncs of one of three broker processes hang, and then work again. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { HANG_MS, KafkaWireClient, requestHttp, SyncDelays, WireClient } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { Metadata } from '@stratalog/kafka'
import { createProducer } from '@stratalog/producer'
import { HealthService } from '@stratalog/proto'
import { eventually, missingTool, TemporaryDirectory } from '@stratalog/test-support'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'
import { runCommand } from '../run-command.ts'

const NOT_SERVING = 2
const PARTITIONS = [0, 1, 2]
const GROUPS = Array.from({ length: 12 }, (_, index) => `group-${index}`)

test('a hung disk stops nothing that has other replicas, and is named', { timeout: 300_000 }, async (t) => {
  if (process.platform !== 'linux') return t.skip('needs Linux to delay syncs')
  if (spawnSync('cc', ['--version']).error) return t.skip(missingTool('cc'))
  using directory = new TemporaryDirectory()
  await using delays = await SyncDelays.install()
  await using cluster = await DevCluster.start({ brokerCount: 3, dataDir: directory.path, basePort: 0 })
  await using client = createClient({ bootstrap: cluster.bootstrap, logger: SILENT_LOGGER })
  const { admin } = client
  await admin.createTopic({ name: 'orders', partitionCount: PARTITIONS.length, replicationFactor: 3 })
  const leaderIds = async () => (await admin.describePartitions({ topics: ['orders'] })).map(({ leaderId }) => leaderId)
  const write = async (bootstrap: string): Promise<void> => {
    await using own = createClient({ bootstrap, logger: SILENT_LOGGER })
    await using producer = createProducer(own)
    const results = await Promise.all(
      PARTITIONS.map((partition) => producer.send({ topic: 'orders', partition, value: 'v' })),
    )
    assert.deepEqual(new Set(results.map(({ durability }) => durability)), new Set(['fsynced']))
    for (const groupId of GROUPS) {
      const [result] = await own.admin.commitOffsets(groupId, [{ topic: 'orders', partition: 0, offset: 0 }])
      assert.equal(result!.error, null)
    }
  }
  await write(cluster.bootstrap)
  const brokerId = (await admin.describeCluster()).controllerId!
  const { pid, address, dataDir } = cluster.broker(brokerId)
  const otherAddress = cluster.broker((brokerId % 3) + 1).address
  const cli = async (line: string, bootstrap = `${address},${otherAddress}`) => {
    const { status, stdout, stderr } = await runCommand(line.split(' '), { bootstrap })
    return { status, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') }
  }
  const succeeds = async (line: string): Promise<void> => {
    const { status, text } = await cli(line)
    assert.equal(status, 0, text)
  }
  await using resumption = new AsyncDisposableStack()
  resumption.defer(() => delays.set(pid, 0))

  await delays.set(pid, HANG_MS)
  // The first change finds the fault. The clients begin with the broker that has it.
  await succeeds('topic create later --partitions 3 --replication-factor 3')
  await write(address)
  await eventually(async () => assert.ok(!(await leaderIds()).includes(brokerId)))
  await succeeds('topic create latest --partitions 3 --replication-factor 2')
  const placed = (await admin.describePartitions({ topics: ['latest'] })).flatMap(({ replicas }) => replicas)
  assert.ok(placed.every((replica) => replica.brokerId !== brokerId))
  using kafka = await KafkaWireClient.connect(address)
  const { brokers } = await kafka.call(Metadata, 12, { topics: [{ name: 'orders' }] })
  assert.ok(brokers.length === 2 && brokers.every(({ nodeId }) => nodeId !== brokerId))

  // That broker knows no later topic. It denies none, and its address alone suffices to reach the others.
  assert.equal((await cli('topic create last', address)).status, 0)
  assert.match((await cli('topic list', address)).text, /\blast\b/)
  const post = { method: 'POST', body: { records: [{ value: 'v' }] } }
  assert.equal((await requestHttp(address, '/v1/topics/last/records', post)).status, 503)
  assert.equal((await requestHttp(address, '/v1/topics/last/records?limit=1')).status, 503)
  for (const path of ['/v1/queues', '/v1/tables', '/v1/tables/last', '/v1/deleted-topics'])
    assert.equal((await requestHttp(address, path)).status, 503, path)
  await assert.rejects(kafka.call(Metadata, 12, { topics: [{ name: 'last' }] }))

  const title = `The disk of broker ${brokerId} at ${dataDir} hangs`
  for (const command of ['cluster health', 'doctor']) {
    const { status, text } = await cli(command)
    assert.ok(status !== 0 && text.includes(title) && text.includes('writes still work'), text)
    assert.doesNotMatch(text, /ok disks/)
  }
  const readiness = await requestHttp(address, '/readyz')
  assert.ok(readiness.status === 503 && readiness.text.includes(dataDir), readiness.text)
  using grpc = new WireClient(address)
  assert.equal((await grpc.call(HealthService.check, {})).status, NOT_SERVING)
  assert.equal((await requestHttp(otherAddress, '/readyz')).status, 200)
  assert.ok(
    (await requestHttp(address, '/metrics')).text.includes(
      `stratalog_disk_fault{directory="${dataDir}",kind="hung"} 1`,
    ),
  )
  await succeeds(`broker drain ${brokerId}`)
  await succeeds(`broker undrain ${brokerId}`)

  await resumption.disposeAsync()
  await eventually(async () => assert.ok((await leaderIds()).includes(brokerId)))
  await eventually(() => succeeds('cluster health'))
  assert.equal((await requestHttp(address, '/readyz')).status, 200)

  // A shutdown does not wait for the disk for ever.
  await delays.set(pid, HANG_MS)
  await write(cluster.bootstrap)
  process.kill(pid, 'SIGTERM')
  assert.match(await cluster.broker(brokerId).exited, /SIGKILL/)
  await write(otherAddress)
})
