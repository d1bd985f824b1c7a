/** A cluster of real processes grows and shrinks under load, controllers included. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { runCommand } from '../run-command.ts'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

test('one broker grows to five and shrinks to three others, without a failed write or a lost record', async () => {
  await using cluster = await ProcessCluster.start(1)
  await using joined = new AsyncDisposableStack()
  const { admin } = cluster.client
  let { bootstrap } = cluster.brokers
  const run = async (...args: string[]): Promise<string> => {
    const { status, stdout, stderr } = await runCommand(args, { bootstrap })
    assert.equal(status, 0, `${stdout}${stderr}`)
    return String(stdout)
  }
  const start = async (brokerId: number): Promise<void> => {
    const broker = await BrokerProcess.start({
      brokerId,
      dataDir: cluster.dataDir(brokerId),
      logPath: join(cluster.path, `broker-${brokerId}.log`),
      host: '127.0.0.1',
      port: 0,
      settings: { join: cluster.brokers.peerAddresses.join(','), 'broker.host': `host-${brokerId}` },
    })
    joined.defer(() => broker.stop())
    bootstrap = broker.address
  }
  const settlesWith = async (controllerIds: readonly number[]): Promise<void> => {
    let state = ''
    await cluster.until(
      async () => {
        const { voters } = await admin.describeQuorum()
        const { problems, partitions, tolerance } = await admin.describeCluster()
        state = `${voters.map(({ brokerId }) => brokerId).sort()} ${problems} ${partitions.moving} ${tolerance?.hosts}`
        return state === `${controllerIds}  0 1`
      },
      () => `the voters, problems, moves and tolerated hosts are ${state}`,
    )
  }
  await admin.createTopic({ name: TOPIC, partitionCount: 3 })
  await admin.commitOffsets('billing', [{ topic: TOPIC, partition: 0, offset: 0 }])
  await admin.createTopic({ name: 'ledger', partitionCount: 2 })
  await using producer = createProducer(cluster.client)
  const transfer = (): Promise<void> =>
    producer.transaction((tx) => tx.sendBatch([0, 1].map((partition) => ({ topic: 'ledger', partition, value: 'x' }))))
  await transfer()
  assert.match(await run('cluster', 'health'), /^tolerates the failure of: 0 brokers, 0 hosts$/m)
  await cluster.whileSending(TOPIC, async () => {
    for (const brokerId of [2, 3]) await start(brokerId)
    await transfer()
    await settlesWith([1, 2, 3])
    for (const brokerId of [4, 5]) await start(brokerId)
    await run('broker', 'config', '--set', 'controller.count=5')
    await settlesWith([1, 2, 3, 4, 5])
    for (const brokerId of ['1', '2']) await run('broker', 'decommission', brokerId, '--yes', '--wait')
    await settlesWith([3, 4, 5])
  })
  await cluster.assertNoRecordLost(TOPIC)
  await transfer()
  await cluster.until(
    async () => (await run('consume', 'ledger', '--quiet')) === 'x\n'.repeat(6),
    () => 'the three transactions are not read once each',
  )
  assert.match(
    await run('cluster', 'health'),
    /^healthy: 3 brokers up.*\ntolerates the failure of: 1 broker, 1 host\nnotice: the cluster has 3 of its 5 controllers.*\n$/,
  )
})
