/** A cluster of real processes grows and shrinks under load, controllers included. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { expectCommand } from '../run-command.ts'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

test('one broker grows to five and shrinks to three others, without a failed write or a lost record', async () => {
  await using cluster = await ProcessCluster.start(1)
  const { admin } = cluster.client
  let { bootstrap } = cluster
  const run = async (...args: string[]): Promise<string> => (await expectCommand(args, { bootstrap })).stdout
  const start = async (brokerId: number): Promise<void> => {
    bootstrap = (await cluster.join(brokerId, { 'broker.host': `host-${brokerId}` })).address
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
    'the three transactions are not read once each',
  )
  assert.match(
    await run('cluster', 'health'),
    /^healthy: 3 brokers up.*\ntolerates the failure of: 1 broker, 1 host\nnotice: the cluster has 3 of its 5 controllers.*\n$/,
  )
})
