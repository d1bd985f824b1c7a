/**
 * The scenario `tiering-scale`: a partition of ten times the size of the brokers' disks, and the operations whose
 * duration must not depend on that size. It starts its own cluster.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { type Client, createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { z } from 'zod'
import { SmallDiskCluster } from '../../small-disk-cluster.ts'
import { withRetries } from '../../with-retries.ts'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { runLoad } from '../load/load-process.ts'
import { latencyFigures } from './latency.ts'
import { defineScenario, MEBIBYTE, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, measureEachTurn } from './turns.ts'

const parametersSchema = z.strictObject({ mebibytes: positiveInteger, ratePerSecond: positiveInteger })

const CLI = fileURLToPath(new URL('../../../../deploy/bin/stratalog.mjs', import.meta.url))
const TOPIC = 'large'
const VALUE_BYTES = 10 * 1024
const TOPIC_TO_DISK_RATIO = 10
const BROKER_IDS = [1, 2, 3, 4]
const RESTORED_PARTITION_COUNT = 100
const DISK_POLL_MS = 200
/** The local retention is the default, so only the lack of disk space removes segments. */
const TIERED = { 'remote.storage.enable': 'true' }

export const tieringScaleScenario = defineScenario(parametersSchema, ({ mebibytes, ratePerSecond }, context) =>
  measureEachTurn(context, () =>
    inScratchDirectory(context.outDirectory, async (directory): Promise<ContenderSample[]> => {
      const bytes = mebibytes * MEBIBYTE * context.scale
      const diskBytes = Math.round(bytes / TOPIC_TO_DISK_RATIO)
      await using cluster = await SmallDiskCluster.start({ directory, brokerCount: BROKER_IDS.length, diskBytes })
      await using client = createClient({ bootstrap: cluster.bootstrap })
      await client.admin.createTopic({ name: TOPIC, partitionCount: 1, replicationFactor: 3, configs: TIERED })
      const recordCount = Math.ceil(bytes / VALUE_BYTES)
      const load = {
        address: cluster.bootstrap,
        topic: TOPIC,
        partitionCount: 1,
        directory,
        recordCount,
        valueBytes: VALUE_BYTES,
      }
      let peakBytes = 0
      const poll = setInterval(async () => {
        peakBytes = Math.max(peakBytes, ...(await cluster.usedBytes()))
      }, DISK_POLL_MS)
      const writing = runLoad({ ...load, kind: 'paced-produce', ratePerSecond }, context.nodeFlags)
      const written = await writing.finally(() => clearInterval(poll))
      const read = await runLoad({ ...load, kind: 'consume' }, context.nodeFlags)
      const figures = {
        ...latencyFigures({ written, read: null }),
        readMegabytesPerSecond: loadFigures('read', read).readMegabytesPerSecond!,
        tierDiskPercent: (100 * peakBytes) / diskBytes,
        ...(await addReplica(cluster, client)),
        tierRestoreSeconds: await restore(cluster, client),
        tierForkSeconds: await secondsOf(() => fork(client)),
      }
      return [{ cell: 'one partition', figures }]
    }),
  ),
)

async function addReplica(cluster: SmallDiskCluster, { admin }: Client): Promise<ContenderSample['figures']> {
  const replicasNow = async () => (await admin.describeTopics([TOPIC]))[0]!.partitions[0]!.replicas
  const before = await replicasNow()
  const addedId = BROKER_IDS.find((id) => !before.includes(id))!
  const usedBytes = async (): Promise<number> => (await cluster.usedBytes())[addedId - 1]!
  const bytesBefore = await usedBytes()
  const tierReplicaSeconds = await secondsOf(async () => {
    await admin.movePartition({ topic: TOPIC, partition: 0, replicas: [...before.slice(0, 2), addedId] })
    await withRetries(async () => {
      if ((await replicasNow()).includes(before[2]!)) throw new Error('the move has not finished')
    })
  })
  return { tierReplicaSeconds, tierReplicaMebibytes: ((await usedBytes()) - bytesBefore) / MEBIBYTE }
}

async function fork(client: Client): Promise<void> {
  await using producer = createProducer(client)
  await client.admin.forkTopic({ source: TOPIC, name: 'fork' })
  await producer.send({ topic: 'fork', value: '' })
}

/** Returns the duration of the whole command, until a record is written to every restored partition. */
async function restore({ bootstrap, bucketUrl }: SmallDiskCluster, client: Client): Promise<number> {
  await using producer = createProducer(client)
  const partitionCount = RESTORED_PARTITION_COUNT
  const writeToAll = (topic: string, valueBytes: number): Promise<unknown> =>
    producer.sendBatch(
      Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition, value: Buffer.alloc(valueBytes) })),
    )
  await client.admin.createTopic({ name: 'wide', partitionCount, replicationFactor: 3, configs: TIERED })
  await writeToAll('wide', VALUE_BYTES)
  await client.admin.bucket.sync({ topic: 'wide' })
  return await secondsOf(async () => {
    const args = ['restore', bucketUrl, '--topic', 'wide', '--rename', 'wide=restored', '--bootstrap', bootstrap]
    await promisify(execFile)(process.execPath, [CLI, ...args])
    await writeToAll('restored', 1)
  })
}

async function secondsOf(work: () => Promise<void>): Promise<number> {
  const startedMs = performance.now()
  await work()
  return (performance.now() - startedMs) / MS_PER_SECOND
}
