/**
 * Six brokers on which `partition recover` truncates partitions. Brokers 1 to 3 keep the metadata and the internal
 * topics. Broker 4 is stopped for a while, and so lags behind brokers 5 and 6, which are then lost.
 */
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { InProcessCluster } from './in-process-cluster.ts'
import { untilReplicasDeleted } from './removed-replicas.ts'

/** `lagging`: broker 4 survives without the newest records. `none`: the partition restarts empty. */
export type Survivor = 'lagging' | 'none'

const SURVIVOR_ID = 4
const LOST_IDS = [5, 6]
const SETTINGS = { 'offsets.topic.partitions': 2, 'group.heartbeat.interval.ms': 500 }

export function startSixBrokers(): Promise<InProcessCluster> {
  return InProcessCluster.start({ brokerCount: 6, bootstrapCount: 3, settingsOf: () => SETTINGS })
}

/** Creates a topic with one partition that will be truncated. */
export async function createTopic(cluster: InProcessCluster, name: string, survivor: Survivor): Promise<void> {
  await cluster.client.admin.createTopic({ name, partitionCount: 1, replicationFactor: 3 })
  const brokerIds = survivor === 'lagging' ? [...LOST_IDS, SURVIVOR_ID] : LOST_IDS
  await move(cluster, name, 0, brokerIds)
  const others = cluster.brokers.filter((_, index) => !brokerIds.includes(index + 1))
  await untilReplicasDeleted(others, `${name}-0`)
}

export async function writeValues(
  { client }: InProcessCluster,
  topic: string,
  values: readonly string[],
): Promise<void> {
  await using producer = createProducer(client)
  await Promise.all(values.map((value) => producer.send({ topic, value })))
}

/** Stops broker 4 once it has everything that was written so far. */
export async function beginLag(cluster: InProcessCluster): Promise<void> {
  const { admin } = cluster.client
  for (const { name, partitions } of await admin.listTopics({ includeInternal: true })) {
    for (const { partition, replicas } of partitions) {
      const isTruncated = !name.startsWith('__') && replicas.every((id) => id >= SURVIVOR_ID)
      if (!isTruncated && name !== '__cluster_metadata') await move(cluster, name, partition, [1, 2, 3])
    }
  }
  await until(async () => {
    const partitions = await admin.describePartitions()
    return partitions.every(({ replicas }) => new Set(replicas.map(({ logEndOffset }) => logEndOffset)).size === 1)
  }, 'all replicas to catch up')
  await cluster.brokers[SURVIVOR_ID - 1]!.stop()
}

/** Loses brokers 5 and 6, restarts broker 4, and recovers all partitions. Returns the output of `partition recover`. */
export async function recover(cluster: InProcessCluster): Promise<string> {
  await Promise.all(LOST_IDS.map((id) => cluster.brokers[id - 1]!.close({ timeoutMs: 0 })))
  await cluster.brokers[SURVIVOR_ID - 1]!.restart()
  return (await cluster.run(['partition', 'recover', '--allow-empty', '--yes'])).stdout
}

async function move(cluster: InProcessCluster, topic: string, partition: number, brokerIds: number[]): Promise<void> {
  await cluster.run(['partition', 'move', topic, String(partition), '--to', brokerIds.join(',')])
  await until(async () => {
    const [found] = await cluster.client.admin.describeTopics([topic])
    return String(found!.partitions[partition]!.replicas) === String(brokerIds)
  }, `${topic}-${partition} to move`)
}
