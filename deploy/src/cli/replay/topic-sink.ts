/** The destination of `stratalog replay --into`: a topic, which is created with the source's settings if it is missing. */
import type { Client } from '@stratalog/client'
import { clusterSource, type RecordSink, type ReplayManifest, type ReplaySource, topicCopy } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { fallbackOn, isStratalogError, StratalogError } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'

export interface CopyTarget {
  readonly topic: string
  /** `null` uses the source's partition count, and each record then keeps its partition number. */
  readonly partitionCount: number | null
}

/** Its disposal applies the settings that the copy itself must not be subject to. */
export interface TopicDestination extends AsyncDisposable {
  readonly sink: RecordSink
  /** Whether this copy creates the topic, or an earlier run has. Otherwise its settings are not changed. */
  readonly isOwned: boolean
  /** Creates or checks the topic. Errors: `USAGE` if it is a source or has another partition count; the cluster's. */
  prepare(manifest: ReplayManifest): Promise<void>
}

type Configs = Record<string, string>

/** These would reject or change old records. */
const DEFERRED_KEY = /^(message\.timestamp\.|schema\.|queue\.max\.records$)/
/** These decide which records are kept, so another cluster's defaults must not replace them. */
const RETENTION_KEYS = ['cleanup.policy', 'retention.ms', 'retention.bytes']
/** A table belongs to one topic. */
const TABLE_KEYS = ['table.location', 'table.catalog']
const TIERING_KEY = /^(remote|local\.retention)\./
const MIN_INSYNC_REPLICAS = 'min.insync.replicas'

/** @param wasOwned the `isOwned` of the first run; undefined in that run. */
export async function openTopicDestination(
  client: Client,
  source: ReplaySource,
  { topic, partitionCount }: CopyTarget,
  { wasOwned, signal }: { wasOwned: boolean | undefined; signal: AbortSignal },
): Promise<TopicDestination> {
  const { admin } = client
  const describe = async () =>
    (await admin.describeTopics([topic], { signal }).catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', [])))[0]
  const isOwned = wasOwned ?? (await describe()) === undefined
  const producer = createProducer(client)
  const partitioning = partitionCount === null ? 'same' : 'key'
  let deferred: Configs = {}
  return {
    sink: topicCopy({ producer, topic, destination: clusterSource(client), partitioning, signal }),
    isOwned,
    async prepare(manifest) {
      const existing = await describe()
      // A topic from another source may be copied under its own name, into another cluster or after its deletion.
      if (manifest.topics.some(({ topicId }) => topicId === existing?.topicId.toString('hex'))) {
        throw usageError(`${topic} is a source of this replay`, 'copy into another topic')
      }
      const sourceCount = Math.max(...manifest.topics.map(({ partitions }) => (partitions.at(-1)?.partition ?? 0) + 1))
      const count = existing?.partitions.length ?? partitionCount ?? sourceCount
      if (count !== (partitionCount ?? count)) {
        throw usageError(`${topic} already has ${count} partitions`, `give --partitions ${count}, or another topic`)
      }
      if (partitionCount === null && count > sourceCount && existing?.configs['cleanup.policy']?.includes('compact')) {
        const message = `${topic} is compacted and has more partitions than the source, so its keys belong in other ones`
        throw usageError(message, `give --partitions ${count}`)
      }
      if (!isOwned) return
      const { [MIN_INSYNC_REPLICAS]: inSyncCount, ...settings } = await settingsOf(source, manifest, signal)
      // Partitioning by key brings the records of each key together again.
      if (partitioning === 'key') delete settings['keys.moved']
      const [configs, later]: [Configs, Configs] = [{}, {}]
      for (const [key, value] of Object.entries(settings)) (DEFERRED_KEY.test(key) ? later : configs)[key] = value
      if (existing === undefined) {
        const { replicationFactor } = await admin.createTopic(
          { name: topic, partitionCount: count, configs },
          { signal },
        )
        const set = { [MIN_INSYNC_REPLICAS]: String(Math.min(Number(inSyncCount), replicationFactor)) }
        if (inSyncCount !== undefined) await admin.alterTopicConfig(topic, { set }, { signal })
      } else if (Object.keys(later).length > 0) {
        await admin.alterTopicConfig(topic, { unset: Object.keys(later) }, { signal })
      }
      deferred = later
    },
    async [Symbol.asyncDispose]() {
      await producer.close()
      if (Object.keys(deferred).length > 0) await admin.alterTopicConfig(topic, { set: deferred })
    },
  }
}

/** Returns the settings that all source topics share. Records are kept indefinitely unless their retention is known. */
async function settingsOf(source: ReplaySource, { topics }: ReplayManifest, signal: AbortSignal): Promise<Configs> {
  const all: Configs[] = []
  for (const topic of topics) {
    const { configs = {}, inheritedConfigs = {} } = (await source.settings?.(topic, { signal }).catch(withHint)) ?? {}
    const inheritedKeys = configs['key.index'] === 'true' ? ['cleanup.policy'] : RETENTION_KEYS
    const inherited = Object.entries(inheritedConfigs).filter(([key]) => inheritedKeys.includes(key))
    // Another cluster may have no bucket.
    const own = Object.entries(configs).filter(
      ([key, value]) =>
        !(TABLE_KEYS.includes(key) && value !== '') && (source.kind === 'cluster' || !TIERING_KEY.test(key)),
    )
    all.push(Object.fromEntries([...inherited, ...own]))
  }
  const shared = Object.entries(all[0]!).filter(([key, value]) => all.every((each) => each[key] === value))
  return { 'retention.ms': '-1', ...Object.fromEntries(shared) }
}

function withHint(cause: unknown): never {
  if (!isStratalogError(cause, 'TOPIC_AUTHORIZATION_FAILED')) throw cause
  const hint = 'Copying the settings needs DescribeConfigs on the source. Or create the destination first.'
  throw new StratalogError(cause.code, cause.message, { cause, hint })
}
