/** The procedures for a broker process whose disk is older than the cluster, or whose data cannot be repaired. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { Cli } from '../compat/cli.ts'
import { runCommand } from '../run-command.ts'

/** Copies the data directory of a running broker at one instant, as a disk snapshot does. */
function takeSnapshot(cluster: ProcessCluster, brokerId: number): string {
  const { pid } = cluster.broker(brokerId)
  const snapshot = join(cluster.path, 'snapshot')
  process.kill(pid, 'SIGSTOP')
  try {
    cpSync(cluster.dataDir(brokerId), snapshot, { recursive: true })
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  return snapshot
}

/** Flips a bit where the store's log first names the topic. */
function corruptStore(dataDir: string, topic: string): void {
  const name = readdirSync(join(dataDir, 'level')).find((each) => each.endsWith('.log'))!
  const path = join(dataDir, 'level', name)
  const bytes = readFileSync(path)
  assert.ok(bytes.includes(topic))
  bytes[bytes.indexOf(topic)]! ^= 4
  writeFileSync(path, bytes)
}

for (const hasRestarted of [true, false]) {
  test(`one broker of three is restored from a snapshot of ${hasRestarted ? 'an earlier' : 'its last'} run`, async () => {
    await using cluster = await ProcessCluster.start()
    const { client } = cluster
    await cluster.createTopic('orders')
    await cluster.send('orders', 100)
    const snapshot = takeSnapshot(cluster, 3)
    if (hasRestarted) {
      await cluster.broker(3).stop()
      await cluster.restart(3)
    }
    await cluster.createTopic('later')
    await cluster.whileSending('orders', async () => {
      await cluster.send('orders', 100)
      await cluster.waitForPreferredLeaders()
      await cluster.broker(3).kill()
      rmSync(cluster.dataDir(3), { recursive: true })
      cpSync(snapshot, cluster.dataDir(3), { recursive: true })
      await cluster.send('orders', 100)
      await cluster.restart(3)
      await cluster.waitForPreferredLeaders()
    })
    // The restored broker leads a partition, and is now needed for every majority.
    await cluster.broker(1).kill()
    await cluster.send('orders', 30)
    await cluster.assertNoRecordLost('orders')
    assert.equal((await client.admin.describeTopics(['later'])).length, 1)
  })
}

test('the logs of a broker with a corrupt store are used by a recovery', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic('orders')
  await cluster.send('orders', 100)
  await cluster.waitUntilReplicated()
  await Promise.all(cluster.brokers.map((broker) => broker.kill()))
  corruptStore(cluster.dataDir(3), 'orders')
  const verified = await runCommand(['backup', 'verify', cluster.dataDir(3)])
  assert.equal(verified.status, 6)
  assert.match(`${verified.stdout}${verified.stderr}`, /the key-value store is corrupt/)
  const settings = [`peer.listen=${cluster.peerAddresses[2]}`, `listen=${cluster.broker(3).address}`]
  const options = ['--data', cluster.dataDir(3), ...settings.flatMap((each) => ['--set', each]), '--yes']
  const recovered = await runCommand(['cluster', 'recover', ...options])
  assert.equal(recovered.status, 0, `${recovered.stdout}${recovered.stderr}`)
  await cluster.restart(3)
  await cluster.assertNoRecordLost('orders')
})

test('a sole broker without its metadata log refuses to start, and its records can be saved', async () => {
  await using cluster = await ProcessCluster.start(1)
  const cli = new Cli(cluster.bootstrap)
  await cli.run(['topic', 'create', 'orders'])
  await cli.run(['produce', 'orders'], 'kept\n')
  await cluster.broker(1).stop()
  rmSync(join(cluster.dataDir(1), 'metadata'), { recursive: true })
  await assert.rejects(cluster.restart(1), { code: 'DATA_DIRECTORY_CORRUPT', hint: /stratalog replay TOPIC --data/ })
  assert.match(await cli.run(['replay', 'orders', '--data', cluster.dataDir(1)]), /kept/)
})
