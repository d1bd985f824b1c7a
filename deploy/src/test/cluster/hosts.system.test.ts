/** Operator scenarios through the CLI: hosts that die, are replaced, or start without their disk. */
import assert from 'node:assert/strict'
import { readFile, rename, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { BrokerProcess, BrokerStartError } from '../../cli/cluster/broker-process.ts'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

async function logOf(broker: BrokerProcess): Promise<Record<string, unknown>[]> {
  const text = await readFile(broker.logPath, 'utf8')
  return text
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as Record<string, unknown>)
}

test('a broker that has joined restarts with the same settings, and a dead host is replaced at its old address', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 300)
  const joined = await cluster.join(4)
  await joined.stop()
  await cluster.join(4)
  const dead = cluster.broker(2)
  await dead.kill()
  const { stdout } = await cluster.run(['broker', 'decommission', '2', '--yes', '--wait', '--output', 'json'])
  assert.deepEqual([JSON.parse(stdout).removed, JSON.parse(stdout).broker], [true, null])

  const fifth = await cluster.join(5, { 'peer.listen': dead.peerAddress })
  const { admin } = cluster.client
  await cluster.until(async () => {
    const { brokers } = await admin.describeCluster()
    return brokers.length === 4 && brokers.every(({ state }) => state === 'running')
  }, 'not all brokers are up')
  // A broker that starts again knows its settings before it knows the cluster.
  await cluster.broker(1).stop()
  await cluster.restart(1)
  await cluster.waitUntilHealthy()
  await admin.movePartition({ topic: TOPIC, partition: 0, replicas: [5, 1, 3] })
  await cluster.waitUntilHealthy()
  await cluster.send(TOPIC, 300)
  await cluster.assertNoRecordLost(TOPIC)
  const broken = (await logOf(fifth)).filter(({ msg }) => msg === 'the connection to a broker was lost')
  assert.ok(broken.length <= 1, `one broker was stopped, and connections broke ${broken.length} times`)
})

test('a broker with an unmounted disk is refused if it has the only replica, else rebuilt and reported', async () => {
  await using cluster = await ProcessCluster.start()
  const { admin } = cluster.client
  await cluster.createTopic(TOPIC)
  await admin.createTopic({ name: 'only', partitionCount: 3, replicationFactor: 1 })
  await cluster.send('only', 300)
  const directory = cluster.dataDir(2)
  await cluster.broker(2).stop()
  await rename(directory, `${directory}.unmounted`)
  await assert.rejects(cluster.restart(2), (error) => {
    assert.ok(error instanceof BrokerStartError, String(error))
    assert.equal(error.code, 'REGISTRATION_REFUSED')
    assert.match(error.message, /new data directory.* only-\d: mount the disk/)
    return true
  })
  await rm(directory, { recursive: true })
  await rename(`${directory}.unmounted`, directory)
  await cluster.restart(2)
  await cluster.waitUntilHealthy()
  await cluster.assertNoRecordLost('only')

  await admin.deleteTopic('only')
  await cluster.broker(2).stop()
  await rm(directory, { recursive: true })
  await cluster.restart(2)
  await cluster.waitUntilHealthy()
  const logs = await Promise.all(cluster.brokers.map(logOf))
  assert.ok(logs[1]!.some(({ msg }) => /previous data directory of this broker is gone/.test(String(msg))))
  const leaders = [logs[0]!, logs[2]!].filter((log) =>
    log.some(({ msg }) => /a broker has started without its previous data directory/.test(String(msg))),
  )
  assert.equal(leaders.length, 1, 'only the active controller logs the lost data directory')
})

test('two brokers that swap addresses are discovered, although the settings have the old addresses', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 300)
  const [first, second, third] = cluster.brokers
  const controllers = [first, second, third].map((each) => `${each!.brokerId}@${each!.peerAddress}`).join(',')
  await Promise.all([second!.stop(), third!.stop()])
  const moved = await Promise.all(
    [
      [second!, third!],
      [third!, second!],
    ].map(([broker, other]) =>
      BrokerProcess.start({
        brokerId: broker!.brokerId,
        dataDir: broker!.dataDir,
        logPath: broker!.logPath,
        host: broker!.host,
        port: broker!.port,
        settings: { controllers, 'peer.listen': other!.peerAddress },
      }),
    ),
  )
  try {
    await cluster.waitUntilHealthy()
    await cluster.send(TOPIC, 300)
    await cluster.assertNoRecordLost(TOPIC)
  } finally {
    await Promise.all(moved.map((each) => each.stop()))
  }
})
