/** A cluster with a bucket in which faults can be injected, and what the tests do with its tiered topics. */
import { existsSync, readdirSync } from 'node:fs'
import { until } from '@stratalog/test-support'
import { InProcessCluster, type InProcessOptions } from '../cluster/in-process-cluster.ts'
import { FaultyBucket } from './faulty-bucket.ts'

export type TieredCluster = InProcessCluster & { readonly faults: FaultyBucket }

/** A topic that uploads within a second, and keeps nothing on disk that is uploaded. */
export const TIERED: Readonly<Record<string, string>> = {
  'remote.storage.enable': 'true',
  'remote.upload.interval.ms': '1000',
  'local.retention.ms': '0',
  'retention.ms': '-1',
  'segment.bytes': String(1024 * 1024),
}

export async function startTiered(
  options: Pick<InProcessOptions, 'brokerCount' | 'settingsOf'> = {},
): Promise<TieredCluster> {
  const faults = new FaultyBucket()
  const cluster = await InProcessCluster.start({
    ...options,
    hasBucket: true,
    settingsOf: (id) => ({ 'retention.check.ms': 100, 'offsets.topic.partitions': 1, ...options.settingsOf?.(id) }),
    dependenciesOf: (id) => ({ aroundBucket: (bucket) => faults.wrap(id, bucket) }),
  })
  return Object.assign(cluster, { faults })
}

/** Creates a tiered topic with one partition. */
export async function createTiered(
  { client }: InProcessCluster,
  name: string,
  configs: Readonly<Record<string, string>> = {},
  replicationFactor?: number,
): Promise<void> {
  const topic = { name, partitionCount: 1, configs: { ...TIERED, ...configs } }
  await client.admin.createTopic(replicationFactor === undefined ? topic : { ...topic, replicationFactor })
}

/** Writes records, and returns them as {@link readKeys} does. */
export function writeKeys(
  { producer }: InProcessCluster,
  topic: string,
  count: number,
  valueBytes = 1000,
): Promise<string[]> {
  const sending = Array.from({ length: count }, async (_, index) => {
    const { offset } = await producer.send({ topic, key: `k${index}`, value: Buffer.alloc(valueBytes, index) })
    return `${offset} k${index}`
  })
  return Promise.all(sending)
}

/** Reads the committed records, each as its offset and key. */
export async function readKeys(cluster: InProcessCluster, topic: string): Promise<string[]> {
  return (await cluster.records(topic)).map(({ offset, key }) => `${offset} ${key}`)
}

/** Waits until all records that the topic has now are only in the bucket, as far as its leader is concerned. */
export async function waitUntilOffloaded(cluster: InProcessCluster, topic: string): Promise<void> {
  const end = await cluster.offset(topic, 'latest')
  await until(async () => (await cluster.offset(topic, 'earliestLocal')) >= end, `${topic} is offloaded up to ${end}`)
}

/** The paths of the topics' files, relative to the bucket. */
export function bucketKeys(cluster: InProcessCluster): string[] {
  try {
    return (readdirSync(cluster.bucketPath, { recursive: true }) as string[])
      .filter((key) => /\/topics\/.*\.(log|json)$/.test(key))
      .sort()
  } catch {
    // A directory was removed during the listing.
    return existsSync(cluster.bucketPath) ? bucketKeys(cluster) : []
  }
}
