/** Promotions, recoveries and `site rejoin` on a cluster with sites. The failure suite follows the runbook with processes. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseMetaProperties } from '@stratalog/broker'
import { createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { eventually, until } from '@stratalog/test-support'
import type { InProcessCluster, Site } from '../cluster/in-process-cluster.ts'
import { runCommand } from '../run-command.ts'
import { caughtUp, startSites } from './site-fixture.ts'

async function write({ client }: InProcessCluster, value: string): Promise<void> {
  await using producer = createProducer(client)
  await producer.send({ topic: 'orders', partition: 0, value })
}

/** The second partition stays empty. */
async function createOrders(cluster: InProcessCluster): Promise<void> {
  // Replicas are placed only on brokers that are connected.
  await caughtUp(cluster)
  await cluster.client.admin.createTopic({ name: 'orders', partitionCount: 2 })
  await write(cluster, 'first')
  await caughtUp(cluster)
}

async function stop({ brokers }: InProcessCluster, ...brokerIds: number[]): Promise<void> {
  await Promise.all(brokerIds.map((id) => brokers[id - 1]!.broker.stop({ graceMs: 0 })))
}

async function replayed(args: readonly string[], bootstrap?: string): Promise<string[]> {
  const { stdout } = await runCommand(['replay', 'orders', ...args], bootstrap === undefined ? {} : { bootstrap })
  return (String(stdout).match(/.+/g) ?? []).map((line) => JSON.parse(line).value)
}

/** Waits until this broker is the only voter and controller, and checks the records. */
async function assertServes(cluster: InProcessCluster, brokerId: number, values: readonly string[]): Promise<void> {
  const { admin } = cluster.client
  await eventually(async () => {
    const groups = (await admin.describePartitions({ topics: ['orders'] })).map(({ replicas }) => replicas)
    for (const voters of [...groups, (await admin.describeQuorum()).voters])
      assert.deepEqual(
        voters.map((each) => each.brokerId),
        [brokerId],
      )
  })
  await write(cluster, 'last')
  assert.deepEqual(await replayed([], cluster.bootstrap), [...values, 'last'])
}

async function promote(cluster: InProcessCluster, site: Site, ...options: string[]): Promise<string> {
  return (await cluster.run(['site', 'promote', site, '--yes', ...options], { site })).stdout
}

/** Repeats a promotion that is refused because a survivor has needed more than five seconds to start. */
async function onceConnected(promotion: () => Promise<string>): Promise<string> {
  let output = ''
  await until(
    async () => {
      output = await promotion().catch(String)
      return !/cannot be reached/.test(output)
    },
    () => output,
  )
  return output
}

/** Starts the test at once, because these mostly wait: each plan gives the lost brokers five seconds to connect. */
function concurrentTest(name: string, run: () => Promise<void>): void {
  const running = run()
  running.catch(() => undefined)
  test(name, () => running)
}

concurrentTest(
  'a sole broker is replaced by its standby, and rejoins although the command was interrupted',
  async () => {
    await using cluster = await startSites()
    const old = cluster.brokers[0]!
    const rejoin = () => runCommand(['site', 'rejoin', '--data', old.dataDir])
    await cluster.run(['topic', 'create', 'deleted'])
    await cluster.run(['topic', 'delete', 'deleted', '--yes'])
    await createOrders(cluster)
    await assert.rejects(promote(cluster, 'B'), /site switch B/)
    assert.match((await rejoin()).stderr, /is in use/)
    await cluster.stop('A')
    assert.match((await rejoin()).stderr, /is not fenced/)
    await assert.rejects(cluster.run(['cluster', 'recover', '--yes']), /site promote B/)
    assert.match(await promote(cluster, 'B'), /deleted can no longer be undeleted.*does not cancel it/s)
    assert.match(await promote(cluster, 'B'), /nothing to recover.*search the logs/s)
    await assert.rejects(cluster.run(['topic', 'undelete', 'deleted']), /cannot be undeleted|no deleted topic/)
    await assertServes(cluster, 2, ['first'])
    assert.equal((await cluster.client.admin.describeCluster()).incidents?.length, 1)

    // A sole controller may finish starting before it is fenced.
    const reason = await old.restart().then(
      () => old.broker.removed,
      (error: unknown) => error,
    )
    assert.match(String(reason), /decommissioned/)
    await old.stop()
    const { directoryId } = parseMetaProperties(await readFile(join(old.dataDir, 'meta.properties'), 'utf8'))!
    const setAside = join(old.dataDir, 'set-aside', `fenced-${directoryId}`)
    await mkdir(join(setAside, 'topics', 'obstacle'), { recursive: true })
    assert.match((await rejoin()).stderr, /cannot rejoin/)
    await assert.rejects(old.restart(), /is fenced/)
    await rm(join(setAside, 'topics'), { recursive: true })
    assert.equal((await rejoin()).status, 0)
    // This is the state before the last step.
    await writeFile(join(old.dataDir, 'fenced'), '')
    assert.equal((await rejoin()).status, 0)
    assert.ok(!existsSync(join(old.dataDir, 'topics')))
    assert.deepEqual(await replayed(['--data', setAside, '--unsafe-to-log-end']), ['first'])
    await old.restart()
    await cluster.run(['site', 'switch', 'A'])
    await assertServes(cluster, 1, ['first', 'last'])
  },
)

concurrentTest('a survivor of the old site contributes newer metadata and records, and becomes a standby', async () => {
  await using cluster = await startSites({ brokerCount: 3 })
  await createOrders(cluster)
  await stop(cluster, 4, 3)
  // The new topic must be placed on brokers 1 and 2.
  await eventually(async () =>
    assert.deepEqual((await cluster.client.admin.sites.describe()).sites[0]?.unreachableBrokerIds, [3]),
  )
  await cluster.client.admin.createTopic({ name: 'later', replicationFactor: 2 })
  await write(cluster, 'second')
  await stop(cluster, 2)
  // A leader would replicate to the standby, so the survivor restarts too.
  await stop(cluster, 1)
  const starting = cluster.brokers[0]!.restart()
  const settings = [
    '--set',
    'broker.site=B',
    '--set',
    `peer.listen=${cluster.brokers[3]!.broker.config.settings['peer.listen']}`,
    '--set',
    'listen=127.0.0.1:0',
  ]
  const args = ['site', 'promote', 'B', '--yes', '--lost', '2,3', '--data', cluster.brokers[3]!.dataDir, ...settings]
  const output = await onceConnected(() => runCommand(args).then(({ stdout, stderr }) => `${stdout}${stderr}`))
  assert.match(output, /from broker 1;.*later-0.*Site B is active/s)
  await Promise.all([starting, cluster.restart('B')])
  await assertServes(cluster, 4, ['first', 'second'])
  await caughtUp(cluster)
})

concurrentTest('with two standby replicas, a standby broker may be down', async () => {
  await using cluster = await startSites({
    standbyCount: 2,
    settingsOf: () => ({ 'standby.replicas': 2 }),
  })
  await createOrders(cluster)
  await stop(cluster, 1, 2)
  await assert.rejects(promote(cluster, 'B', '--lost', '1'), /broker 2 cannot be reached/)
  await promote(cluster, 'B', '--lost', '1,2')
  await assertServes(cluster, 3, ['first'])
  const absent = cluster.brokers[1]!
  await assert.rejects(absent.restart(), /decommissioned/)
  assert.equal((await runCommand(['site', 'rejoin', '--data', absent.dataDir])).status, 0)
  await absent.restart()
})

concurrentTest(
  'offsets, jobs and a transaction that are ahead of a lagging standby are corrected and reported',
  async () => {
    await using cluster = await startSites({ standbyCount: 2 })
    const { client } = cluster
    await createOrders(cluster)
    await client.admin.commitOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }])
    await caughtUp(cluster)
    const lagging = cluster
      .brokersOf('B')
      .find(({ dataDir }) => !existsSync(join(dataDir, 'topics', '__consumer_offsets-0')))!
    const runJobs = async (prefix: string): Promise<void> => {
      await using queue = createQueue<string>(client, 'jobs', { partitionCount: 2 })
      const keys = [...'abcdefgh']
      for (const key of keys) await queue.put(prefix, { key })
      for (const _ of keys) {
        const job = await queue.take()
        assert.equal(job.value, prefix)
        await job.done()
      }
    }
    await runJobs('replicated')
    {
      await using producer = createProducer(client)
      // This creates the transaction log while both standby brokers are up.
      await producer.transaction(
        async (tx) => {
          for (const partition of [0, 1]) await tx.send({ topic: 'orders', partition, value: 'whole' })
        },
        { visible: true },
      )
      await producer.transaction(
        async (tx) => {
          // A transaction is sent before its commit only beyond 16 MiB.
          const value = 'x'.repeat(600_000)
          for (let index = 0; index < 30; index++) await tx.send({ topic: 'orders', partition: index % 2, value })
          await eventually(async () => {
            for (const { logBytes } of await client.admin.describePartitions({ topics: ['orders'] }))
              assert.ok(logBytes > 1000)
          })
          await caughtUp(cluster)
          await lagging.stop()
        },
        { visible: true },
      )
      for (const partition of [0, 1]) {
        const { offset } = await producer.send({ topic: 'orders', partition, value: 'read' })
        await client.admin.commitOffsets('billing', [{ topic: 'orders', partition, offset: offset + 1 }])
      }
    }
    await runJobs('partly lost')
    await eventually(async () => {
      const { standby } = await client.admin.sites.describe()
      assert.ok(standby?.worstPartitions.every(({ brokerId }) => cluster.brokers[brokerId! - 1] === lagging))
    })
    await cluster.stop('A')
    const [report] = await Promise.all([onceConnected(() => promote(cluster, 'B', '--lost', '1')), lagging.restart()])
    assert.match(report, /2 group offsets lowered.*billing +orders-.*jobs +jobs-.*1 incomplete.*INCOMPLETE/s)
    await runJobs('at reused offsets')
  },
)

for (const [command, lostId, survivorId] of [
  ['cluster', 1, 2],
  ['partition', 2, 1],
] as const) {
  concurrentTest(`${command} recover uses a standby replica, and moves the voter to the active site`, async () => {
    await using cluster = await startSites({ brokerCount: 2 })
    await caughtUp(cluster)
    await cluster.client.admin.createTopic({ name: 'orders', replicationFactor: 1 })
    await cluster.run(['partition', 'move', 'orders', '0', '--to', String(lostId), '--wait'])
    await write(cluster, 'first')
    await caughtUp(cluster)
    await stop(cluster, lostId)
    await cluster.run([command, 'recover', '--yes'], { site: 'B' })
    await assertServes(cluster, survivorId, ['first'])
    await caughtUp(cluster)
  })
}

for (const [lost, promoted, brokerId] of [
  ['A', 'B', 2],
  ['B', 'A', 1],
] as const) {
  concurrentTest(`site ${lost} is lost after a switch has moved the partitions`, async () => {
    await using cluster = await startSites()
    const { admin } = cluster.client
    await createOrders(cluster)
    await admin.sites.switch('B')
    await eventually(async () => assert.equal((await admin.describePartitions({ topics: ['orders'] }))[0]!.leaderId, 2))
    await cluster.stop(lost)
    await promote(cluster, promoted)
    await assertServes(cluster, brokerId, ['first'])
  })
}

concurrentTest('a promoted site reaches the desired replicas and controllers by itself', async () => {
  await using cluster = await startSites({ brokerCount: 3, standbyCount: 3 })
  await createOrders(cluster)
  await cluster.stop('A')
  await onceConnected(() => promote(cluster, 'B'))
  await eventually(async () => {
    const { tolerance, problems } = await cluster.client.admin.describeCluster()
    assert.deepEqual([tolerance?.brokers, problems], [1, []])
  })
})
