/** The destination of `stratalog replay --into`: a topic, which is created if it does not exist. */
import type { Client } from '@stratalog/client'
import { clusterSource, type RecordSink, type ReplayManifest, type ReplayTopic, topicCopy } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { fallbackOn } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import { warningOfMisplacedKeys } from '../key/misplaced-keys.ts'
import type { OutputFormat } from '../output/failure.ts'
import { printWarning } from '../output/warning.ts'

export interface CopyTarget {
  readonly topic: string
  /** `null` uses the source's partition count, and each record then keeps its partition number. */
  readonly partitionCount: number | null
}

/**
 * Creates the sink that copies records into the target topic.
 * Errors: `USAGE` if the target is also a source of the replay; any error from the cluster.
 */
export async function createTopicSink(
  client: Client,
  target: CopyTarget,
  manifest: ReplayManifest,
  output: OutputFormat,
  signal: AbortSignal,
): Promise<RecordSink> {
  const { topic, partitionCount } = target
  const existingId = await findTopicId(client, topic, signal)
  // A topic from a bucket or a backup may be copied under its own name, into another cluster or after its deletion.
  const isSource = (source: ReplayTopic): boolean =>
    source.archive === undefined ? source.topic === topic : source.topicId === existingId
  if (manifest.topics.some(isSource)) {
    throw usageError(`${topic} is a source of this replay`, 'copy into another topic')
  }
  const partitions = manifest.topics.flatMap((source) => source.partitions.map(({ partition }) => partition))
  const sourcePartitionCount = Math.max(0, ...partitions) + 1
  if (existingId === null) {
    // Retention is unlimited, because a resumed replay compares the records that were already copied with the source.
    const configs = { 'retention.ms': '-1' }
    await client.admin.createTopic(
      { name: topic, partitionCount: partitionCount ?? sourcePartitionCount, configs },
      { signal },
    )
  }
  const sink = topicCopy({
    producer: createProducer(client, { onWarning: (warning) => printWarning(warning, output) }),
    topic,
    destination: clusterSource(client),
    partitioning: partitionCount === null ? 'same' : 'key',
    signal,
  })
  return partitionCount === null ? sink : warningOfMisplacedKeys(sink, manifest, output)
}

/** Returns null if the topic does not exist. */
async function findTopicId(client: Client, name: string, signal: AbortSignal): Promise<string | null> {
  const [topic] = await client.admin
    .describeTopics([name], { signal })
    .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
  return topic?.topicId.toString('hex') ?? null
}
