/** The tiered history and the backup that a real broker leaves behind. */
import { cpSync } from 'node:fs'
import { openTransaction, WireClient } from '@stratalog/broker/testing'
import { createProducer } from '@stratalog/producer'
import { TransactionsService } from '@stratalog/proto'
import { type TemporaryDirectory, until } from '@stratalog/test-support'
import { run } from './offline-reads.ts'
import {
  bucketKeys,
  createTiered,
  readKeys,
  startTiered,
  TIERED,
  type TieredCluster,
  waitUntilOffloaded,
} from './tiering-fixture.ts'

export const FIRST_TIMESTAMP = 1_700_000_000_000
export const DELETED_END = 7

/** Writes uncompressed and compressed batches, and committed and aborted transactions. Each key is its record's number. */
async function fill(cluster: TieredCluster): Promise<void> {
  let count = 0
  const next = (padBytes: number) => {
    const id = count++
    const value = JSON.stringify({ id, pad: 'x'.repeat(padBytes) })
    return { topic: 'orders', key: String(id), value, timestamp: FIRST_TIMESTAMP + id }
  }
  for (const compression of ['none', 'gzip', 'zstd', 'lz4', 'snappy'] as const) {
    await using producer = createProducer(cluster.client, { compression })
    await Promise.all(Array.from({ length: 100 }, () => producer.send(next(compression === 'none' ? 30_000 : 100))))
  }
  using wire = new WireClient(cluster.bootstrap)
  for (let round = 0; round < 2; round++) {
    const aborted = await openTransaction(wire, 'orders')
    await cluster.producer.transaction(async (transaction) => {
      await Promise.all(Array.from({ length: 10 }, () => transaction.send(next(10))))
    })
    const endings = [{ transaction: aborted, commit: false, partitions: [{ topic: 'orders', partition: 0 }] }]
    await wire.call(TransactionsService.end, { endings })
  }
  await cluster.client.admin.deleteRecords({ topic: 'orders', partition: 0, beforeOffset: DELETED_END })
  await cluster.producer.send(next(10))
}

export interface OfflineHistory {
  /** The paths of the bucket, of the backup, and of a plan for `orders` that was made from the cluster. */
  readonly bucket: string
  readonly backup: string
  readonly clusterPlan: string
  /** The offset and key of each record that a consumer read from `orders`. */
  readonly consumed: readonly string[]
}

/**
 * Starts a broker, fills its bucket, and stops it. The group `billing` has not read the last five records of `orders`,
 * and the topic `sparse` has one record in the last of its three partitions.
 */
export async function createOfflineHistory(directory: TemporaryDirectory): Promise<OfflineHistory> {
  await using cluster = await startTiered()
  const [bucket, backup, clusterPlan] = [
    directory.join('bucket'),
    directory.join('backup'),
    directory.join('plan.json'),
  ]
  const { admin } = cluster.client
  await createTiered(cluster, 'orders')
  await admin.createTopic({ name: 'sparse', partitionCount: 3, configs: TIERED })
  await cluster.producer.send({ topic: 'sparse', partition: 2, key: 'only', value: '' })
  await fill(cluster)
  await waitUntilOffloaded(cluster, 'orders')
  await until(() => bucketKeys(cluster).some((key) => /sparse.*\/2\/manifests/.test(key)))
  const consumed = await readKeys(cluster, 'orders')
  const connection = ['--bootstrap', cluster.bootstrap]
  await run([
    'group',
    'seek',
    'billing',
    '--yes',
    '--topic',
    'orders',
    '--to',
    consumed.at(-5)!.split(' ')[0]!,
    ...connection,
  ])
  await run(['backup', backup, ...connection])
  await run(['replay', 'orders', '--dry-run', '--splits', '2', '--save-plan', clusterPlan, ...connection])
  await cluster.brokers[0]!.stop()
  cpSync(cluster.bucketPath, bucket, { recursive: true })
  return { bucket, backup, clusterPlan, consumed }
}
